import type { ReactNode } from 'react';
import { maxNoteLength, type Note } from '../../src/contracts/notes/note.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { describeEffect, formatSubject } from '../../src/views/notes/notes.ts';
import { api } from '../api/client.ts';
import { useClusters } from '../api/tenancy.ts';
import { useNotifications } from '../app/notifications.tsx';
import { useCurrentUser } from '../app/session.ts';
import { type DialogForm, EditDialog, type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';

const effects = [
  {
    value: 'false',
    label: describeEffect({ informational: false }),
    description: 'No plan for this service runs unattended.',
  },
  {
    value: 'true',
    label: describeEffect({ informational: true }),
    description: 'The approval rules alone decide what runs unattended.',
  },
];

const listContentFields = (note?: Note): Field[] => [
  {
    name: 'text',
    label: 'Note',
    description: 'What an approver should know before this service is changed.',
    initial: note?.text,
    multiline: true,
    required: true,
    validate: (text) => (text.trim().length > maxNoteLength ? `Use at most ${maxNoteLength} characters.` : undefined),
  },
  { name: 'informational', label: 'Effect', initial: String(note?.informational ?? false), choices: effects },
];

const toContent = ({ text = '', informational }: FormValues) => ({ text, informational: informational === 'true' });

const places = { kubernetes: 'Kubernetes', aws: 'AWS', probed: 'A service manifest' };

function listSubjectFields(place: string, clusters: readonly string[]): Field[] {
  if (place === places.aws) return [{ name: 'arn', label: 'ARN', required: true }];
  if (place === places.probed) return [{ name: 'service', label: 'Service', required: true }];
  return [
    { name: 'cluster', label: 'Cluster', options: clusters, initial: clusters[0], required: true },
    { name: 'namespace', label: 'Namespace', required: true },
    { name: 'workload', label: 'Workload', description: 'Leave it empty for everything in the namespace.' },
  ];
}

/** Adds the note on a service that has none. Projects own only what is in a cluster. */
export function AddNoteDialog({ onClose }: { onClose(): void }): ReactNode {
  const clusters = useClusters().data?.map(({ id }) => id) ?? [];
  const { notify } = useNotifications();
  const initial = places.kubernetes;
  const placeFields: Field[] = getProjectLimit(useCurrentUser())
    ? []
    : [{ name: 'place', label: 'Where the service is', options: Object.values(places), initial }];
  const listFields = ({ place = initial }: FormValues) => [
    ...placeFields,
    ...listSubjectFields(place, clusters),
    ...listContentFields(),
  ];
  async function submit({ place: _place, ...values }: FormValues): Promise<void> {
    const { warnings } = await api.call('save-note', { body: { ...values, ...toContent(values) }, mustBeNew: true });
    if (warnings) notify({ type: 'warning', header: 'The note was saved', content: warnings.join(' ') });
  }
  return <FormDialog title="Add note" fields={listFields} submit={submit} onClose={onClose} />;
}

/** Edits the latest version of a note. */
export function EditNoteDialog({ note, onClose }: { note: Note; onClose(): void }): ReactNode {
  async function load(): Promise<DialogForm> {
    const { body, etag } = await api.callWithEtag('get-note', { params: { note: note.id } });
    const { cluster, namespace, workload, arn, service } = body;
    const subject = { cluster, namespace, workload, arn, service };
    return {
      version: etag,
      changedBy: body.by,
      fields: listContentFields(body),
      submit: (values) => api.call('save-note', { body: { ...subject, ...toContent(values) }, ifMatch: etag }),
    };
  }
  return <EditDialog title={`Note on ${formatSubject(note)}`} submitLabel="Save note" load={load} onClose={onClose} />;
}
