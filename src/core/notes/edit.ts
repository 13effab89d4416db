import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { maxNoteCount, maxNoteLength, type Note, NoteInput, toNoteResource } from '../../contracts/notes/note.ts';
import { getCallerScope } from '../../contracts/tenancy/project.ts';
import { sanitizeText } from '../../text/text.ts';
import { formatSubject } from '../../views/notes/notes.ts';
import { assertTenantWide, authorizeTarget } from '../platform/access/tenancy/projects.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, schemas, upsertItem } from '../platform/store/schemas.ts';
import { assertVersion, type Precondition, toEtag } from '../platform/store/versions.ts';
import { listNotes } from './lookup.ts';
import { deriveNoteId, findNoteGroup } from './subjects.ts';

type NotePorts = Pick<Ports, 'store' | 'clock' | 'inventory'>;

/** @throws MendgateError `NotFound`, which is the same for the note of another project as for none. */
export async function requireNote(store: Store, user: User, id: string): Promise<Note> {
  const note = (await listNotes(store, getCallerScope(user))).find((item) => item.id === id);
  if (note !== undefined) return note;
  throw new MendgateError('NotFound', `note ${id} not found`, 'Run `mendgate notes list` to see your notes.');
}

/**
 * Creates or replaces the note on a subject, and writes nothing if it already has this content.
 *
 * @throws MendgateError `Forbidden` outside the user's projects, `NotFound` for an unknown cluster, or `Unprocessable`
 * if the tenant has too many notes.
 */
export async function saveNote(
  ports: NotePorts,
  user: User,
  input: NoteInput,
  precondition: Precondition,
): Promise<Note> {
  const { store, clock } = ports;
  const { tenant } = user;
  if (input.cluster === undefined) assertTenantWide(user, 'a note on an AWS resource or a probed service');
  await authorizeTarget(ports, user, input);
  const content = { ...input, text: cleanText(input.text) };
  let saved: Note | undefined;
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadForChange(store, tenant, input, precondition);
    saved = stored?.value;
    if (saved && listContent(saved) === listContent(content)) return { output: null };
    if (stored === undefined) await assertRoom(store, tenant);
    const version = (stored?.value.version ?? 0) + 1;
    const at = clock.now();
    saved = { id: deriveNoteId(input), ...content, version, by: user.id, at };
    const detail = { version, text: saved.text, informational: saved.informational };
    return {
      output: null,
      writes: [upsertItem(schemas.note, getKey(tenant, input), stored, saved)],
      log: [{ at, actor: { kind: 'user', id: user.id }, event: 'note_saved', subject: formatSubject(input), detail }],
    };
  });
  return saved as Note;
}

/** Deletes a note of the user's projects, and returns it. */
export async function deleteNote(
  { store, clock }: NotePorts,
  user: User,
  id: string,
  precondition: Precondition,
): Promise<Note> {
  const { tenant } = user;
  const note = await requireNote(store, user, id);
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadForChange(store, tenant, note, precondition);
    if (stored === undefined) return { output: null };
    const actor = { kind: 'user', id: user.id } as const;
    return {
      output: null,
      writes: [deleteItem(stored)],
      log: [{ at: clock.now(), actor, event: 'note_deleted', subject: formatSubject(note), detail: {} }],
    };
  });
  return note;
}

/** Masking can lengthen a text, and the removal of control characters can empty it. */
function cleanText(text: string): string {
  const cleaned = NoteInput.shape.text.safeParse(redactText(sanitizeText(text))).data;
  if (cleaned !== undefined) return cleaned;
  throw new MendgateError(
    'InvalidInput',
    `text: must have 1 to ${maxNoteLength} characters once secrets are masked and control characters are removed`,
    'Nothing was saved. Leave the secrets out of the note.',
  );
}

const listContent = (note: NoteInput): string => JSON.stringify([formatSubject(note), note.text, note.informational]);

const getKey = (tenant: string, note: NoteInput) =>
  keys.note(tenant, findNoteGroup(note.cluster, toNoteResource(note)) ?? '', deriveNoteId(note));

async function loadForChange(store: Store, tenant: string, note: NoteInput, precondition: Precondition) {
  const stored = await loadItem(store, schemas.note, getKey(tenant, note));
  const record = { tenant, type: 'the note on', name: formatSubject(note), etag: toEtag(stored?.value) } as const;
  await assertVersion(store, precondition, record);
  return stored;
}

async function assertRoom(store: Store, tenant: string): Promise<void> {
  if ((await listNotes(store, { tenant, projects: 'all' })).length < maxNoteCount) return;
  throw new MendgateError(
    'Unprocessable',
    `there are already ${maxNoteCount} notes`,
    'Delete one that is out of date.',
  );
}
