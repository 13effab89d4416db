import { type Instant, secondsBetween, toInstant, toMillis } from '../../../contracts/common/time.ts';
import {
  type AlertRecord,
  getAlertState,
  hasFiringAlerts,
  type Incident,
} from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { Answer, Rediagnosis } from '../../../contracts/incidents/rediagnosis.ts';
import { findLatestChange } from '../../evidence/history/list-changes.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { indexes, keys } from '../../platform/store/keys.ts';
import { iterateList, loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import type { SweepShare } from '../../platform/store/visit-in-turn.ts';
import { requireIncident } from '../transitions.ts';

type SchedulePorts = Pick<Ports, 'store' | 'checkJobs'>;

/** Per incident. Without changes, the checks last about four days. */
const limits = { checks: 100, changeChecks: 20, restarts: 5, knownFindings: 150 };
/** On AWS, the jobs of one sweep run at the same time, and each occupies a Lambda instance. */
export const sweepLimits = { jobs: 100, incidentsPerJob: 25 };
const intervalSeconds = { min: 60, max: 3840 };
/** While pods are starting, the interval doubles only after this many checks. */
const earlyChecksPerInterval = 4;
/** The shortest time between two checks of a flapping incident. It doubles after this many, because each stores evidence. */
const returnInterval = { seconds: 120, checks: 100 };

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

/**
 * Queues a job for each namespace with incidents that are due, or that has changed. No workflow runs for a check. The
 * incidents that have been due the longest go first, and the others stay due.
 */
export async function queueDueChecks(ports: SchedulePorts, share: SweepShare): Promise<void> {
  const { store } = ports;
  const { tenant, now, onError } = share;
  const scheduled: Stored<Rediagnosis>[] = [];
  for await (const stored of iterateList(store, schemas.rediagnosis, { list: indexes.rediagnoses(tenant), limit: 100 }))
    scheduled.push(stored);
  scheduled.sort((a, b) => toMillis(a.value.nextAt ?? now) - toMillis(b.value.nextAt ?? now));
  let jobs = 0;
  for (const group of Map.groupBy(scheduled, ({ value }) => `${value.cluster}/${value.namespace}`).values()) {
    if (jobs === sweepLimits.jobs || share.isSpent()) return;
    const { cluster, namespace = '' } = group[0]?.value ?? {};
    const change = cluster && (await findLatestChange(store, { tenant, cluster }, namespace).catch(onError));
    const changedAt = change ? change.at : '';
    const incidents: string[] = [];
    for (const stored of group.filter(({ value }) => (value.nextAt ?? now) <= now || isNewChange(value, changedAt)))
      if (
        incidents.length < sweepLimits.incidentsPerJob &&
        (await claimCheck(store, stored, now, changedAt).catch(onError))
      )
        incidents.push(stored.value.incident);
    if (incidents.length === 0) continue;
    jobs += 1;
    await ports.checkJobs.send(JSON.stringify({ tenant, incidents, since: now })).catch(async (error: unknown) => {
      for (const id of incidents) await postponeCheck(store, { tenant, id }, now);
      throw error;
    });
  }
}

/**
 * Builds the write that claims a check for the latest return of a flapping alert. The check takes the place of an
 * investigation, and starts one if the diagnosis has changed. Returns undefined if none is due.
 */
export async function claimReturnCheck(store: Store, incident: Incident, alerts: readonly AlertRecord[], now: Instant) {
  const stored = await loadRediagnosis(store, incident);
  if (stored === undefined || stored.value.restarts >= limits.restarts) return undefined;
  const { count = 0, at } = stored.value.returnChecks ?? {};
  const isUnchecked = (alert: AlertRecord) =>
    getAlertState(alert) === 'firing' && (alert.returns?.at(-1)?.at ?? '') > (at ?? '');
  const minSeconds = returnInterval.seconds * 2 ** Math.floor(count / returnInterval.checks);
  if (!alerts.some(isUnchecked) || (at !== undefined && secondsBetween(at, now) < minSeconds)) return undefined;
  return updateItem(schemas.rediagnosis, stored, { ...stored.value, returnChecks: { count: count + 1, at: now } });
}

/** Makes a check that could not run due again, unless the incident's checks have stopped. It does not count as a check. */
export async function postponeCheck(store: Store, incident: Pick<Incident, 'tenant' | 'id'>, nextAt: Instant) {
  const stored = await loadRediagnosis(store, incident);
  if (stored?.value.nextAt === undefined) return;
  const { checks, round } = stored.value;
  const next = { ...stored.value, nextAt, checks: Math.max(0, checks - 1), round: Math.max(0, round - 1) };
  await store.write([updateItem(schemas.rediagnosis, stored, next)]);
}

const isNewChange = ({ changesUntil, changeChecks }: Rediagnosis, changedAt: Instant): boolean =>
  changedAt > changesUntil && changeChecks < limits.changeChecks;

/** Schedules the following check, and returns whether this one should run. It does not if the index was out of date. */
async function claimCheck(store: Store, stored: Stored<Rediagnosis>, now: Instant, changedAt: Instant) {
  const { checks, changeChecks, round } = stored.value;
  const current = (await requireIncident(store, stored.value)).value;
  // An incident whose alerts have resolved has a schedule of its own.
  if (current.status === 'open' || current.status === 'running' || current.resolution) return false;
  if (hasEnded(current.status) || (current.status === 'escalated' && !hasFiringAlerts(current))) {
    await store.write([updateItem(schemas.rediagnosis, stored, { ...stored.value, nextAt: undefined })]);
    return false;
  }
  // The effect of a change can take minutes to show, so the intervals start again.
  const progress = isNewChange(stored.value, changedAt)
    ? { round: 0, changesUntil: changedAt, changeChecks: changeChecks + 1 }
    : { round: round + 1 };
  const next = scheduleNext({ ...stored.value, ...progress, checks: checks + 1 }, now);
  return (await store.write([updateItem(schemas.rediagnosis, stored, next)])).ok;
}
