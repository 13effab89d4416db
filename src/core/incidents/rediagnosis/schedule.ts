import { type Instant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import { hasEnded } from '../../../contracts/incidents/filter.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Answer, Rediagnosis } from '../../../contracts/incidents/rediagnosis.ts';
import { hasFiringAlerts } from '../../alerts/incoming.ts';
import { findLatestChange } from '../../evidence/history/list-changes.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Item, Store, Write } from '../../platform/ports/storage.ts';
import { indexes, keys } from '../../platform/store/keys.ts';
import { queueStart } from '../../platform/store/outbox.ts';
import { iterateIndex, loadItem, parseList } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { isWaitingForUser } from '../reconcile.ts';
import { requireIncident } from '../transitions.ts';

type SchedulePorts = Pick<Ports, 'store' | 'settings' | 'clock'>;

/** Per incident. Without changes, the checks last about four days. */
const limits = { checks: 100, changeChecks: 20, restarts: 5, knownFindings: 150 };
const intervalSeconds = { min: 60, max: 3840 };
/** While pods are starting, the interval doubles only after this many checks. */
const earlyChecksPerInterval = 4;

/** Loads the state of an incident's checks. There is none before its first diagnosis. */
export const loadRediagnosis = (store: Store, { tenant, id }: Pick<Incident, 'tenant' | 'id'>) =>
  loadItem(store, schemas.rediagnosis, keys.rediagnosis(tenant, id));

/** Due times are multiples of the interval, so that the incidents of a storm are checked together and share a read. */
function scheduleNext(state: Rediagnosis, now: Instant): Rediagnosis {
  if (state.checks >= limits.checks || state.restarts >= limits.restarts) return { ...state, nextAt: undefined };
  const doublings = state.answer.isTooEarly ? Math.floor(state.round / earlyChecksPerInterval) : state.round;
  const interval = 1000 * Math.min(intervalSeconds.min * 2 ** doublings, intervalSeconds.max);
  return { ...state, nextAt: toInstant(Math.round(toMillis(now) / interval + 1) * interval) };
}

/** Builds the writes that store an investigation's answer from evidence read at `at`, and schedule its first check. */
export async function scheduleChecks(store: Store, incident: Incident, answer: Answer, at: Instant): Promise<Write[]> {
  const { tenant, id, cluster, namespace, source, notExamined, updatedAt } = incident;
  // Probes have their own schedule.
  if (source === 'probe' || notExamined !== undefined) return [];
  const stored = await loadRediagnosis(store, incident);
  const known = new Set([...answer.findings, ...(stored?.value.knownFindings ?? [])]);
  const state: Rediagnosis = {
    ...(stored?.value ?? { tenant, incident: id, checks: 0, changeChecks: 0, restarts: 0, evidence: [] }),
    cluster,
    namespace,
    answer,
    knownFindings: [...known].slice(0, limits.knownFindings),
    differsSince: undefined,
    lastAt: at,
    changesUntil: at,
    round: 0,
  };
  return [upsertItem(schemas.rediagnosis, keys.rediagnosis(tenant, id), stored, scheduleNext(state, updatedAt))];
}

/** Starts a check of each incident that is due, or whose namespace has changed. One failure does not block the rest. */
export async function queueDueChecks(
  ports: SchedulePorts,
  { tenant, now }: { tenant: string; now: Instant },
  onError: (error: unknown) => void,
): Promise<void> {
  const items: Item[] = [];
  for await (const item of iterateIndex(ports.store, { list: indexes.rediagnoses(tenant), limit: 100 }))
    items.push(item);
  const scheduled = parseList(schemas.rediagnosis, items);
  for (const group of Map.groupBy(scheduled, ({ value }) => `${value.cluster}/${value.namespace}`).values()) {
    const { cluster, namespace = '' } = group[0]?.value ?? {};
    const change = cluster && (await findLatestChange(ports.store, { tenant, cluster }, namespace).catch(onError));
    const changedAt = change ? change.at : '';
    const due = group.filter(({ value }) => (value.nextAt ?? now) <= now || isNewChange(value, changedAt));
    for (const stored of due) await queueCheck(ports, stored, { now, changedAt, sharedBy: due.length }).catch(onError);
  }
}

const isNewChange = ({ changesUntil, changeChecks }: Rediagnosis, changedAt: Instant): boolean =>
  changedAt > changesUntil && changeChecks < limits.changeChecks;

/** The writes have no effect if the index was out of date. The next sweep then decides again. */
async function queueCheck(
  ports: SchedulePorts,
  stored: Stored<Rediagnosis>,
  { now, changedAt, sharedBy }: { now: Instant; changedAt: Instant; sharedBy: number },
): Promise<void> {
  const { store } = ports;
  const { tenant, incident, checks, changeChecks, round } = stored.value;
  const current = (await requireIncident(store, stored.value)).value;
  if (current.status === 'open' || current.status === 'running') return;
  if (hasEnded(current.status) || (current.status === 'escalated' && !hasFiringAlerts(current))) {
    await store.write([updateItem(schemas.rediagnosis, stored, { ...stored.value, nextAt: undefined })]);
    return;
  }
  // The effect of a change can take minutes to show, so the intervals start again.
  const progress = isNewChange(stored.value, changedAt)
    ? { round: 0, changesUntil: changedAt, changeChecks: changeChecks + 1 }
    : { round: round + 1 };
  const next = scheduleNext({ ...stored.value, ...progress, checks: checks + 1 }, now);
  const id = `${incident}-check-${next.checks}`;
  const input = { groupWaitSeconds: 0, check: { since: now, sharedBy } };
  const start = queueStart({ id, tenant, incident, at: now, machine: 'investigation', input });
  const starts = (await isWaitingForUser(ports, current)) ? [start] : [];
  await store.write([updateItem(schemas.rediagnosis, stored, next), ...starts]);
}
