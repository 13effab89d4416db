import type { Note } from '../../contracts/notes/note.ts';
import { getCallerScope } from '../../contracts/tenancy/project.ts';
import { formatSubject } from '../../views/notes/notes.ts';
import { listUnseenWorkloads } from '../approvals/policy-review/seen-names.ts';
import { deleteNote, requireNote, saveNote } from '../notes/edit.ts';
import { listNotes } from '../notes/lookup.ts';
import type { Store } from '../platform/ports/storage.ts';
import { toEtag } from '../platform/store/versions.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for the notes on services. */
export const noteHandlers = defineHandlers('notes', {
  'list-notes': async ({ store }, { user }) => ok({ items: await listNotes(store, getCallerScope(user)) }),
  'get-note': async ({ store }, { user, params }) => {
    const note = await requireNote(store, user, params.note);
    return ok(note, { etag: toEtag(note) });
  },
  'save-note': async (ports, { user, body, precondition }) => {
    const note = await saveNote(ports, user, body, precondition);
    const isUnseen = note.version === 1 && (await isUnseenWorkload(ports.store, user.tenant, note));
    const warnings = [`Mendgate has not seen the workload ${formatSubject(note)}, so check the spelling.`];
    return ok({ ...note, ...(isUnseen && { warnings }) }, { etag: toEtag(note) });
  },
  'delete-note': async (ports, { user, params, precondition }) => {
    const note = await deleteNote(ports, user, params.note, precondition);
    return ok(note, { etag: toEtag(note) });
  },
});

/** A note with a misspelled name protects nothing. It is saved, because its workload may not be deployed yet. */
async function isUnseenWorkload(store: Store, tenant: string, { cluster, namespace, workload }: Note) {
  if (cluster === undefined || workload === undefined) return false;
  const kinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'Rollout'];
  const candidates = kinds.map((kind) => ({ cluster, resource: { kind, namespace, name: workload } }));
  return (await listUnseenWorkloads(store, tenant, candidates)).length === kinds.length;
}
