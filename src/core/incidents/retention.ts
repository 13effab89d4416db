import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { EventName } from '../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { loadTenants } from '../platform/access/tenancy/tenants.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { incidentPartition, indexes, keys, llmPartition, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems, parseList } from '../platform/store/read.ts';
import { deleteItem, parseItem, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';

type RetentionPorts = Pick<Ports, 'clock' | 'store' | 'settings' | 'objects'>;

/** The time per sweep, which is divided equally so that one tenant's backlog delays no other. */
const budgetSeconds = 20;
/** The incidents of a page are pruned concurrently. */
const pageSize = 20;
const writeBatchSize = 100;
/** LLM call records are large, and a DynamoDB transaction is limited to 4 MB. */
const largeItemBatchSize = 10;
const daySeconds = 86_400;
/** The field of an audit entry that has the hash of stored evidence. */
const objectFields: Partial<Record<EventName, string>> = {
  evidence_collected: 'sha256',
  incident_diagnosed: 'input',
  preconditions_revalidated: 'evidence',
};

/** Returns the time up to which a tenant's working data has expired, or undefined if it is kept forever. */
export async function getExpiryCutoff(
  settings: Ports['settings'],
  tenant: string,
  now: Instant,
): Promise<Instant | undefined> {
  const { retentionDays } = (await settings.read(tenant, 'workflow')).value;
  return retentionDays === undefined ? undefined : addSeconds(now, -retentionDays * daySeconds);
}

/**
 * Deletes the evidence, changes, step receipts, LLM calls, questions and summary of incidents past the retention period. Audit
 * logs, alerts, findings, plans, citations, decisions and operations are kept. The next call continues a backlog.
 */
export async function pruneEndedIncidents(ports: RetentionPorts, tenant: string, now: Instant): Promise<void> {
  const { clock, store, settings } = ports;
  const before = await getExpiryCutoff(settings, tenant, now);
  if (before === undefined) return;
  const startedAt = clock.now();
  const seconds = budgetSeconds / ((await loadTenants(store, tenant)).items.length + 1);
  for (const prunePage of [pruneDeferredPage, pruneNextPage]) {
    let count = await prunePage(ports, tenant, before);
    while (count > 0 && secondsBetween(startedAt, clock.now()) < seconds)
      count = await prunePage(ports, tenant, before);
  }
}

/** Visits each incident once, in the order of opening. Returns the number visited. */
async function pruneNextPage(ports: RetentionPorts, tenant: string, before: Instant): Promise<number> {
  const { store } = ports;
  const key = keys.retentionCursor(tenant);
  const checkpoint = await loadItem(store, schemas.retentionCursor, key);
  const from = checkpoint?.value.cursor ?? '0';
  const { items } = await store.queryIndex({
    list: indexes.incidents(tenant),
    range: { from, to: '~' },
    limit: pageSize,
  });
  const old: string[] = [];
  for (const { value } of parseList(schemas.incident, items)) {
    const { id, openedAt } = value;
    if (openedAt > before) break;
    if (id !== from) old.push(id);
  }
  const cursor = old.at(-1);
  if (cursor === undefined) return 0;
  const deferrals = await Promise.all(old.map((id) => pruneOrDefer(ports, { tenant, id }, before)));
  await store.write([...deferrals.flat(), upsertItem(schemas.retentionCursor, key, checkpoint, { tenant, cursor })]);
  return old.length;
}

/** Revisits the incidents that were still in use at their last visit. Returns the number visited. */
async function pruneDeferredPage(ports: RetentionPorts, tenant: string, before: Instant): Promise<number> {
  const { store } = ports;
  const { pk } = keys.retentionCursor(tenant);
  const { items } = await store.query({ pk, prefix: prefixes.retentionDeferral, limit: pageSize });
  const due = items
    .map((item) => parseItem(schemas.retentionDeferral, item))
    .filter(({ value }) => value.cutoff <= before);
  if (due.length === 0) return 0;
  const deferrals = await Promise.all(
    due.map(({ value }) => pruneOrDefer(ports, { tenant, id: value.incident }, before)),
  );
  await store.write([...due.map(deleteItem), ...deferrals.flat()]);
  return due.length;
}

/** Prunes an incident, or returns the write that schedules another visit. */
async function pruneOrDefer(
  ports: RetentionPorts,
  { tenant, id }: Pick<Incident, 'tenant' | 'id'>,
  before: Instant,
): Promise<Write[]> {
  const { store } = ports;
  // The index is eventually consistent, so reload the incident.
  const incident = (await loadItem(store, schemas.incident, keys.incident(tenant, id)))?.value;
  if (incident === undefined) return [];
  const isActive = (await store.get(keys.active(tenant, id))) !== undefined;
  if (isActive || incident.updatedAt > before) {
    const cutoff = isActive ? addSeconds(before, daySeconds) : incident.updatedAt;
    const key = keys.retentionDeferral(tenant, cutoff, id);
    return [upsertItem(schemas.retentionDeferral, key, undefined, { incident: id, cutoff })];
  }
  await deleteEvidence(ports, incident);
  await deleteItems(store, {
    pk: incidentPartition(tenant, id),
    prefix: keys.incidentChanges(tenant, id).sk,
    limit: 1,
  });
  await deleteItems(store, { pk: llmPartition(tenant, id), limit: largeItemBatchSize });
  await deleteItems(store, { pk: incidentPartition(tenant, id), prefix: prefixes.receipt, limit: writeBatchSize });
  return [];
}

async function deleteEvidence({ store, objects }: RetentionPorts, { tenant, id }: Incident): Promise<void> {
  if (objects.remove === undefined) return;
  const checks = await loadItem(store, schemas.rediagnosis, keys.rediagnosis(tenant, id));
  for (const sha256 of checks?.value.evidence ?? []) objects.remove(sha256);
  // Nothing would delete the evidence of later checks.
  if (checks)
    await store.write([updateItem(schemas.rediagnosis, checks, { ...checks.value, evidence: [], nextAt: undefined })]);
  for (const { value } of await loadItems(store, schemas.log, incidentPartition(tenant, id), prefixes.log)) {
    const field = objectFields[value.event];
    const sha256 = field && value.detail[field];
    if (typeof sha256 === 'string') objects.remove(sha256);
  }
}

async function deleteItems(store: Store, query: { pk: string; prefix?: string; limit: number }): Promise<void> {
  for (;;) {
    const { items } = await store.query(query);
    if (items.length === 0) return;
    await store.write(items.map(({ pk, sk, rev }) => ({ remove: { pk, sk }, when: rev })));
  }
}
