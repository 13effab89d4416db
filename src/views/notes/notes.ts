import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import { type Note, type NoteSubject, toNoteResource } from '../../contracts/notes/note.ts';
import type { Freeze, Policy } from '../../contracts/remediation/policy.ts';
import { formatCount, sanitizeLine } from '../../text/text.ts';
import { formatAwsLocation, nameResource } from '../common/resource.ts';
import { type Entry, type Readers, toEntries } from '../decision/section.ts';

/** Names a subject where its location is known: `search`, `namespace shop` or `Lambda Function orders`. */
export function nameSubject(subject: NoteSubject): string {
  const resource = toNoteResource(subject);
  return subject.service ?? (resource.kind === 'Namespace' ? `namespace ${resource.name}` : nameResource(resource));
}

/** Identifies a subject: `prod/shop/search`, `prod/shop`, an ARN or the name of a probed service. */
export const formatSubject = ({ cluster, namespace, workload, arn, service }: NoteSubject): string =>
  arn ?? service ?? [cluster, namespace, workload].filter(Boolean).join('/');

/** Says what a note means for the plans of its subject. */
export const describeEffect = ({ informational }: Pick<Note, 'informational'>): string =>
  informational ? 'Information only' : 'Plans need approval';

/** An email or a chat message has limited room. Users see every note. */
const maxNotesInMessage = 5;

/**
 * Lists notes as the words of teammates. Each is one line, so that it cannot imitate another part of the view.
 *
 * @param getName - Returns the name to show for a user ID.
 */
export function describeNotes(
  notes: readonly Note[] = [],
  readers: Readers = 'users',
  getName = (id: string) => id,
): Entry[] {
  const shown = readers === 'users' ? notes : notes.slice(0, maxNotesInMessage);
  const omitted = notes.length - shown.length;
  const warning = omitted > 0 && `This message leaves out ${formatCount(omitted, 'note')}. Read the rest in Mendgate.`;
  return [
    ...shown.map((note) => ({
      label: `Note on ${nameSubject(note)} by ${getName(note.by)}`,
      remark: { at: note.at },
      lines: [sanitizeLine(note.text)],
    })),
    ...toEntries('There are more notes', warning, { level: 'warning' }),
  ];
}

/** Lists the notes of an open incident that none of its requests shows. */
export function describeIncidentNotes({ incident, overview, approvalRequests }: IncidentDetails): Entry[] {
  const shown = approvalRequests.flatMap(({ notes = [] }) => notes.map(({ id }) => id));
  return hasEnded(incident.status) ? [] : describeNotes(overview.notes?.filter(({ id }) => !shown.includes(id)));
}

/** Returns the policy condition that selects the plans for a subject, as the console's editor of conditions writes it. */
export function toSubjectCondition(subject: NoteSubject): string {
  const resource = toNoteResource(subject);
  const values = {
    cluster: subject.cluster ?? formatAwsLocation(resource),
    namespace: subject.namespace ?? resource.namespace,
    name: resource.kind === 'Namespace' ? undefined : resource.name,
  };
  return Object.entries(values)
    .flatMap(([field, value]) => (value === undefined ? [] : `target.${field} == ${quoteCelString(value)}`))
    .join(' && ');
}

/** Writes a text as a string of a policy condition. */
export const quoteCelString = (text: string): string =>
  /^[\w .:/@-]*$/.test(text) ? `'${text}'` : JSON.stringify(text);

/** Lists the freezes that are for exactly one subject. Wider ones can apply to it too. */
export const listFreezesOf = (subject: NoteSubject, policy: Policy | undefined): Freeze[] =>
  policy?.freezes?.filter(({ when }) => when === toSubjectCondition(subject)) ?? [];

/** Names a new freeze of a subject. A policy allows 100 characters. */
export const nameFreeze = (subject: NoteSubject): string => formatSubject(subject).slice(-100);
