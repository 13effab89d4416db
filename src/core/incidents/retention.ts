import { toMendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Page, Ports, Store } from '../ports.ts';
import { incidentPartition, indexes, keys, llmPartition, prefixes } from '../store/keys.ts';
import { loadItem, loadItems } from '../store/read.ts';
import { deleteItem, parseItem, schemas, upsertItem } from '../store/schemas.ts';

/** Limits each sweep so that a large backlog does not delay current work. */
const incidentsPerSweep = 10;
const writeBatchSize = 100;
/** LLM call records are large, and a DynamoDB transaction is limited to 4 MB. */
const largeItemBatchSize = 10;
const daySeconds = 86_400;

/** The retention cutoff, and the digests of the pruned incidents' cluster state, which the caller can now delete. */
export type PruneResult = { before: Instant; evidenceDigests: string[] };

/**
 * Deletes the idempotency records and the LLM calls, questions and summary of incidents past the retention period,
 * once an hour. Audit logs, alerts, findings, plans, citations, decisions and operations are kept.
 *
 * @returns Undefined if it is not the first minute of the hour or no retention period is set.
 */
export async function pruneEndedIncidents(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  tenant: string,
  now: Instant,
): Promise<PruneResult | undefined> {
  // The sweep runs every minute and the next hour makes up for a missed one, so the last run time is not stored.
  if (now.slice(14, 16) !== '00') return undefined;
  const { retentionDays } = (await settings.read(tenant, 'workflow')).value;
  if (retentionDays === undefined) return undefined;
  const before = addSeconds(now, -retentionDays * daySeconds);
  const key = keys.retentionCursor(tenant);
  const checkpoint = await loadItem(store, schemas.retentionCursor, key);
  const page = await listOldestIncidents(store, tenant, checkpoint?.value.cursor);
  const incidents = page.items.map((item) => parseItem(schemas.incident, item).value);
  const old = incidents.filter(({ openedAt }) => openedAt <= before);
  const evidenceDigests: string[] = [];
  for (const incident of old) evidenceDigests.push(...(await pruneIncident(store, incident, before)));
  // Do not advance past an incident that is too recent. Old incidents that are still active are skipped.
  if (page.cursor !== undefined && old.length === incidents.length)
    await store.write([upsertItem(schemas.retentionCursor, key, checkpoint, { tenant, cursor: page.cursor })]);
  return { before, evidenceDigests };
}

/** Lists incidents oldest first, restarting from the beginning if the cursor is invalid. */
async function listOldestIncidents(store: Store, tenant: string, cursor: string | undefined): Promise<Page> {
  const query = { list: indexes.incidents(tenant), limit: incidentsPerSweep };
  if (cursor === undefined) return store.queryIndex(query);
  try {
    return await store.queryIndex({ ...query, cursor });
  } catch (thrown) {
    // Another version wrote this cursor. Pruning is idempotent, so restarting is safe.
    if (toMendgateError(thrown).code !== 'InvalidInput') throw thrown;
    return store.queryIndex(query);
  }
}

async function pruneIncident(store: Store, incident: Incident, before: Instant): Promise<string[]> {
  const { tenant, id } = incident;
  const pk = incidentPartition(tenant, id);
  // The index is eventually consistent, so reload the incident.
  const storedIncident = await loadItem(store, schemas.incident, keys.incident(tenant, id));
  const active = await loadItem(store, schemas.active, keys.active(tenant, id));
  if (storedIncident === undefined || storedIncident.value.updatedAt > before || active !== undefined) return [];
  await deletePartition(store, llmPartition(tenant, id));
  const receipts = await loadItems(store, schemas.receipt, pk, prefixes.receipt);
  if (receipts.length === 0) return [];
  const evidenceDigests = (await loadItems(store, schemas.log, pk, prefixes.log)).flatMap(
    ({ value: { event, detail } }) => {
      const sha256 =
        event === 'evidence_collected'
          ? detail.sha256
          : event === 'preconditions_revalidated'
            ? detail.evidence
            : undefined;
      return typeof sha256 === 'string' ? [sha256] : [];
    },
  );
  for (let offset = 0; offset < receipts.length; offset += writeBatchSize)
    await store.write(receipts.slice(offset, offset + writeBatchSize).map(deleteItem));
  return evidenceDigests;
}

async function deletePartition(store: Store, pk: string): Promise<void> {
  for (;;) {
    const { items } = await store.query({ pk, limit: largeItemBatchSize });
    if (items.length === 0) return;
    await store.write(items.map(({ sk, rev }) => ({ remove: { pk, sk }, when: rev })));
  }
}
