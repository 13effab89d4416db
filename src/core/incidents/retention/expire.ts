// Deletes what has outlived its retention period. The next call continues a backlog.

import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import { loadTenants } from '../../platform/access/tenancy/tenants.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../../platform/store/commit.ts';
import { indexes, keys, prefixes } from '../../platform/store/keys.ts';
import { iterateIndex, iterateList, loadItem, parseList } from '../../platform/store/read.ts';
import { createItem, deleteItem, parseItem, schemas, upsertItem } from '../../platform/store/schemas.ts';
import { hasTemporaryChangeSince } from '../../temporary-changes/records.ts';
import {
  type DeletionPorts,
  deleteContent,
  deleteItems,
  deleteQuestions,
  isInUse,
  releaseObject,
} from './delete-content.ts';
import { completeErasure, immediately } from './erase.ts';
import { lifetimes, type Period } from './lifetimes.ts';

type RetentionPorts = DeletionPorts & Pick<Ports, 'clock' | 'settings'>;
/** The time up to which each period's data has expired. Absent if it is kept forever. */
type Cutoffs = Record<Period, Instant | undefined>;

/** The time per sweep, which is divided equally so that one tenant's backlog delays no other. */
const budgetSeconds = 20;
/** The incidents of a page are handled concurrently. */
const pageSize = 20;
const daySeconds = 86_400;

/** Returns the times up to which a tenant's data has expired. */
export async function getExpiryCutoffs(settings: Ports['settings'], tenant: string, now: Instant): Promise<Cutoffs> {
  const { retentionDays, incidentRetentionDays } = (await settings.read(tenant, 'workflow')).value;
  const before = (from: Instant, days: number | undefined) =>
    days === undefined ? undefined : addSeconds(from, -days * daySeconds);
  // Incidents expire together once a day, because removing their documents wakes the search collection on AWS.
  const incident = before(`${now.slice(0, 10)}T00:00:00.000Z`, incidentRetentionDays);
  const evidence = before(now, retentionDays) ?? incident;
  return { incident, evidence: incident && evidence && incident > evidence ? incident : evidence };
}

/**
 * Completes erasures, and deletes a tenant's expired evidence, incidents and other records.
 *
 * @param retentionTime - The result of `readRetentionTime`, from which the age of data is measured.
 * @throws The first error, after the other stages have run.
 */
export async function applyRetention(ports: RetentionPorts, tenant: string, retentionTime: Instant): Promise<void> {
  const { clock, store, settings } = ports;
  const cutoffs = await getExpiryCutoffs(settings, tenant, retentionTime);
  const now = clock.now();
  const seconds = budgetSeconds / ((await loadTenants(store, tenant)).items.length + 1);
  const deferred = iterateDeferred(ports, tenant, cutoffs.evidence ?? immediately, now);
  const stages = [
    async () => (await deferred.next()).value ?? 0,
    () => deleteAgedRecords(ports, tenant, { ...cutoffs, expiry: retentionTime }),
    async () => (cutoffs.evidence ? visitNext(ports, tenant, cutoffs.evidence) : 0),
    async () => (cutoffs.incident ? deleteIncidents(ports, tenant, cutoffs.incident, now) : 0),
  ];
  const errors: unknown[] = [];
  for (const runPage of stages) {
    try {
      let count = await runPage();
      while (count > 0 && secondsBetween(now, clock.now()) < seconds) count = await runPage();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

/** Deletes a page of each type that has its own index. Returns the number deleted. */
async function deleteAgedRecords(
  ports: RetentionPorts,
  tenant: string,
  cutoffs: Cutoffs & { expiry: Instant },
): Promise<number> {
  const { store } = ports;
  let count = 0;
  for (const lifetime of Object.values(lifetimes)) {
    if (!('after' in lifetime)) continue;
    const { after, list, getTime } = lifetime;
    const cutoff = cutoffs[after];
    if (cutoff === undefined) continue;
    // Without a range, each page is read and paid for, also if nothing is due.
    const query = getTime ? { limit: 2 } : { limit: 100, range: { from: '0', to: `${cutoff}#~` } };
    let deleted = 0;
    for await (const item of iterateIndex(store, { list: list(tenant), ...query })) {
      if ((getTime && getTime(item) > cutoff) || deleted >= 100) break;
      if (item.type === schemas.deadLetter.type) await releaseObject(ports, String(item.body.raw));
      if (item.type === schemas.privateThread.type) await deleteQuestions(store, tenant, item);
      // The index can be behind, and a record that has changed is not due.
      if ((await store.write([{ remove: { pk: item.pk, sk: item.sk }, when: item.rev }])).ok) deleted += 1;
    }
    count += deleted;
  }
  return count;
}

/** Visits each incident once, in the order of opening. Returns the number visited. */
async function visitNext(ports: RetentionPorts, tenant: string, before: Instant): Promise<number> {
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

/** Visits the incidents that are to be erased, or were still in use at their last visit. Yields the size of each page. */
async function* iterateDeferred(ports: RetentionPorts, tenant: string, before: Instant, now: Instant) {
  const { store } = ports;
  const { pk } = keys.retentionCursor(tenant);
  // An erasure stays listed until `repeatUntil`, so each page starts after the previous one.
  let after: string | undefined;
  for (;;) {
    const query = { pk, prefix: prefixes.retentionDeferral, limit: pageSize, ...(after && { after }) };
    const { items } = await store.query(query);
    const due = items
      .map((item) => parseItem(schemas.retentionDeferral, item))
      .filter(({ value }) => value.cutoff <= before);
    if (due.length === 0) return;
    const ids = new Set(due.map(({ value }) => value.incident));
    const deferrals = await Promise.all([...ids].map((id) => pruneOrDefer(ports, { tenant, id }, before)));
    const done = due.filter(({ value }) => (value.repeatUntil ?? now) <= now);
    if (done.length > 0) await store.write([...done.map(deleteItem), ...deferrals.flat()]);
    after = items.at(-1)?.sk;
    yield due.length;
  }
}

/** Deletes the evidence of an incident, or returns the write that schedules another visit. */
async function pruneOrDefer(
  ports: RetentionPorts,
  ref: Pick<Incident, 'tenant' | 'id'>,
  before: Instant,
): Promise<Write[]> {
  const incident = await loadIncident(ports.store, ref);
  if (incident === undefined) return [];
  const isNeeded = await isInUse(ports.store, incident);
  if (incident.erasedAt !== undefined) await completeErasure(ports, incident);
  else if (!isNeeded && incident.updatedAt <= before) await deleteContent(ports, incident, 'evidence');
  else return buildDeferral(ports.store, ref, isNeeded ? addSeconds(before, daySeconds) : incident.updatedAt);
  return [];
}

/** Builds the write that has an incident visited once evidence from `cutoff` has expired, unless that is scheduled. */
export async function buildDeferral(
  store: Store,
  { tenant, id }: Pick<Incident, 'tenant' | 'id'>,
  cutoff: Instant,
): Promise<Write[]> {
  const key = keys.retentionDeferral(tenant, cutoff, id);
  return (await store.get(key)) ? [] : [createItem(schemas.retentionDeferral, key, { incident: id, cutoff })];
}

/** Reloads an incident, because the index is eventually consistent. */
const loadIncident = async (store: Store, { tenant, id }: Pick<Incident, 'tenant' | 'id'>) =>
  (await loadItem(store, schemas.incident, keys.incident(tenant, id)))?.value;

/** Deletes a page of ended incidents with their audit logs. Returns the number deleted. */
async function deleteIncidents(ports: RetentionPorts, tenant: string, before: Instant, now: Instant): Promise<number> {
  const { store } = ports;
  const due: Incident[] = [];
  for await (const { value } of iterateList(store, schemas.incident, { list: indexes.incidents(tenant), limit: 2 })) {
    if (value.openedAt > before || due.length === pageSize) break;
    const found = hasEnded(value.status) && value.updatedAt <= before ? await loadIncident(store, value) : undefined;
    if (found === undefined || found.updatedAt > before || (await isInUse(store, found))) continue;
    if (!(await hasTemporaryChangeSince(store, tenant, found.id, before))) due.push(found);
  }
  if (due.length === 0) return 0;
  // Without this entry, the anchors and signed heads would show the logs as missing.
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    log: [buildSystemEntry('sweep', now, 'incidents_expired', before, { incidents: due.map(({ id }) => id) })],
  }));
  await Promise.all(
    due.map(async (incident) => {
      const remaining = await deleteContent(ports, incident, 'incident', due);
      // The incident record goes last, so that an interrupted deletion is found again.
      const isIncident = ({ type }: { type: string }) => Number(type === schemas.incident.type);
      await deleteItems(
        store,
        remaining.toSorted((a, b) => isIncident(a) - isIncident(b)),
      );
    }),
  );
  return due.length;
}
