// Loads and changes the records. They are in the partition of their incident, and so share its project and its erasure.
import type { Instant } from '../../contracts/common/time.ts';
import type { AuditEntryDraft, EventName } from '../../contracts/incidents/audit-log.ts';
import type { TemporaryChange, TemporaryEnd } from '../../contracts/remediation/temporary-change.ts';
import { describeEnd } from '../../views/remediation/temporary-change.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { listItems } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';

/** Identifies a temporary change. */
export type TemporaryRef = Pick<TemporaryChange, 'tenant' | 'incident' | 'id'>;
/** Who changes a record, and when. */
export type Origin = Pick<AuditEntryDraft, 'at' | 'actor'>;
/** The writes and audit entries that change a record. */
export type Update = { writes: Write[]; log: AuditEntryDraft[] };

/** The parts of the index. The ended changes sort first, by the time of their end. */
export const ranges = { ended: { from: '0', to: '9~' }, open: { from: 'open', to: '~' } } as const;

/** Loads the temporary changes of an incident, including those that have ended. */
export const loadTemporaryChanges = (store: Store, tenant: string, incident: string) =>
  listItems(store, schemas.temporaryChange, incidentPartition(tenant, incident), prefixes.temporaryChange);

/** Whether an incident has a temporary change that is open or has ended after a time. Its undo and its log need the incident. */
export const hasTemporaryChangeSince = async (store: Store, tenant: string, incident: string, time: Instant) =>
  (await loadTemporaryChanges(store, tenant, incident)).some(({ value: { end } }) => !end || end.at > time);

/** Builds an audit entry about a change. */
export const buildEntry = (origin: Origin, event: EventName, { id, title }: TemporaryChange, message: string) => ({
  ...origin,
  event,
  subject: id,
  detail: { message: `${title}. ${message}` },
});

/** Builds the update that takes a change off the list. */
export function buildEnd(stored: Stored<TemporaryChange>, ending: Omit<TemporaryEnd, 'at'>, origin: Origin): Update {
  const end = { ...ending, at: origin.at };
  return {
    writes: [updateItem(schemas.temporaryChange, stored, { ...stored.value, end, remindAt: undefined })],
    log: [buildEntry(origin, 'temporary_change_ended', stored.value, describeEnd(end))],
  };
}
