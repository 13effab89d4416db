import type { Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { OutboxRow } from '../../../contracts/store/items.ts';
import type { Store, Write } from '../ports/storage.ts';
import { deriveId } from './hash.ts';
import { keys } from './keys.ts';
import { loadItem } from './read.ts';
import { createItem, schemas, upsertItem } from './schemas.ts';

/** A pending notification about a change to an incident. */
export type Announcement = Extract<OutboxRow, { kind: 'announce' }>;

/**
 * Builds the outbox row that notifies users of a change to an incident.
 *
 * @param key - Distinguishes announcements of the same event at the same time.
 */
export function queueAnnouncement(
  { tenant, id: incident }: Pick<Incident, 'tenant' | 'id'>,
  key: string | number,
  content: Pick<
    Announcement,
    | 'at'
    | 'event'
    | 'alsoFor'
    | 'isUpdate'
    | 'audience'
    | 'users'
    | 'channels'
    | 'except'
    | 'pullRequest'
    | 'approvalRequest'
    | 'news'
  >,
): Write {
  const id = deriveId(incident, 'announce', content.event, content.at, key);
  const row: Announcement = {
    kind: 'announce',
    id,
    tenant,
    incident,
    ...content,
    attempts: 0,
    sent: [],
    refused: [],
  };
  return createItem(schemas.outbox, keys.outbox(tenant, incident, id), row);
}

type Start = Omit<Extract<OutboxRow, { kind: 'start' }>, 'kind' | 'name'> & { name?: string };

/** Builds the outbox row that starts a workflow execution, by default named after the row. Its input gets the incident. */
export function queueStart({ name, input, ...row }: Start): Write {
  const { id, tenant, incident } = row;
  const start: OutboxRow = { kind: 'start', ...row, name: name ?? id, input: { ...input, tenant, incident } };
  return createItem(schemas.outbox, keys.outbox(tenant, incident, id), start);
}

/** Builds the outbox row that indexes or summarizes an incident. `cause` tells the rows of one moment apart. */
export function queueFollowUp(
  kind: 'index' | 'summarize',
  { tenant, incident, at }: { tenant: string; incident: string; at: Instant },
  cause: string | number,
): Write {
  const id = deriveId(incident, kind, cause, at);
  return createItem(schemas.outbox, keys.outbox(tenant, incident, id), { id, tenant, incident, at, kind });
}

/** An incident has at most one row of this kind. */
export const reconciliationId = 'reconcile';

/** Builds the outbox write that closes, reopens or reinvestigates an incident if its alerts call for it. */
export async function queueReconciliation(
  store: Store,
  { tenant, incident, now }: { tenant: string; incident: string; now: Instant },
): Promise<Write> {
  const id = reconciliationId;
  const key = keys.outbox(tenant, incident, id);
  const existing = await loadItem(store, schemas.outbox, key);
  return upsertItem(schemas.outbox, key, existing, { kind: 'reconcile', id, tenant, incident, at: now });
}
