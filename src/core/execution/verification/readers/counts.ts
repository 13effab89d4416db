// Measures requests as a metrics source counts them. Counts of a short slot do not lag as a rate over minutes does.

import * as z from 'zod';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import { addSeconds } from '../../../../contracts/common/time.ts';
import type { Indicator, Measurement, WatchedWorkload } from '../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { toGapReason } from '../../../diagnosis/collect/run-queries.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { listCallers } from '../../../evidence/metrics/serving-workloads.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { OwnQueries } from '../../../platform/ports/evidence-sources.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import { findOwnQueries } from '../../request-queries/select.ts';
import { excuseSlowStart, measureRequests, slotSeconds } from '../slots.ts';
import { addMeasurements, selectBefore, sumTotals } from '../timeline.ts';
import { blameSilence } from './hanging-release.ts';
import { findHealthChecks, type HealthChecks } from './health-checks.ts';
import { measureRejections } from './rejections.ts';
import {
  assertClockAfterStart,
  findIndicator,
  getEarlierPeriods,
  getUnreadPeriod,
  inspect,
  listOwnIndicators,
  type Period,
  type Round,
  recordSample,
  toElapsed,
  toUnreadable,
} from './round.ts';
import {
  countGroup,
  countRejections,
  dropUntelling,
  failSlowAnswers,
  findBaseline,
  RouteBaseline,
  type RouteSlot,
  selectCalmer,
} from './route-counts.ts';
import { type RouteGroup, recordAnswers, toRoute } from './routes.ts';
import { measureSilentRoutes, recordTraffic } from './silent-routes.ts';
import { listReadyPods, listServiceNames, listWatched } from './workloads.ts';

/** A sample can reach its source this much later than its step. */
const maxDelaySeconds = 120;
/** What is usual needs only enough detail to show the pauses of a scheduled client. */
const usualSlotSeconds = 60;
/** Common steps divide this time, so that the last slot before the fix ends with it. */
const alignmentSeconds = 60;
const hourSeconds = 3600;

/** One metric of one source. The first of its indicators stores it. */
const Counter = z.object({
  source: z.string(),
  name: z.string(),
  baseline: RouteBaseline,
});
type Counter = z.infer<typeof Counter>;
type Counted = Pick<Counter, 'source' | 'name'> & { slots: RouteSlot[] };

/** A watched workload as it is now. */
interface Workload extends WatchedWorkload {
  own: OwnQueries | undefined;
  services: string[];
  checks: HealthChecks;
  isServing: boolean;
  hasReleasedCaller: boolean;
}

/** Measures the counted requests of the workloads with one relation, if any source can count or has counted. */
export async function readCounts(round: Round, relation: WatchedWorkload['relation']): Promise<Indicator[]> {
  const workloads = listWatched(round, relation);
  // A source that has been removed must be missed, so its indicators are continued.
  const hasCounted = listOwnIndicators(round).length > 0;
  if (workloads.length === 0 || !(hasCounted || (await round.cluster.canCountRequests()))) return [];
  const counted = (await Promise.all(workloads.map((workload) => readWorkload(round, workload)))).flat();
  const silent = counted.flatMap((indicator) => listSilentRoutes(round, indicator));
  return [...counted, ...(await Promise.all(silent.map((indicator) => blameSilence(round, indicator, counted))))];
}

function listSilentRoutes(round: Round, { id, relation, resource, state }: Indicator): Indicator[] {
  const traffic = Counter.safeParse(state).data?.baseline.traffic;
  return traffic && resource && relation === 'affected'
    ? measureSilentRoutes(round, traffic, { id: `routes of ${id}`, resource })
    : [];
}

/** Says whether a workload's requests are counted, and whether slow answers count among those that failed. */
export function describeCounts({ indicators }: Round, object: Resource): { isCounted: boolean; isTimed: boolean } {
  const own = indicators.filter(({ id }) => id.startsWith(`${getId(object)} `));
  return {
    isCounted: own.some(({ measurements }) => sumTotals(measurements) > 0),
    isTimed: listCounters(own).some(({ baseline }) => baseline.routes.failed.length * baseline.slowSeconds.length > 0),
  };
}

const getId = (object: Resource, ...parts: string[]): string => ['counts', toTargetKey(object), ...parts].join(' ');
const listCounters = (indicators: readonly Indicator[]): Counter[] =>
  indicators.flatMap(({ state }) => Counter.safeParse(state).data ?? []);
const findCounted = (all: readonly Counted[], { source, name }: Omit<Counted, 'slots'>): Counted | undefined =>
  all.find((item) => item.source === source && item.name === name);

async function readWorkload(round: Round, watched: WatchedWorkload): Promise<Indicator[]> {
  const { object, relation } = watched;
  const previous = listOwnIndicators(round).filter(
    ({ kind, resource }) => kind === 'requests' && resource && isSameObject(resource, object),
  );
  const known = previous.filter(({ id }) => id !== getId(object));
  const [unread] = (known.length > 0 ? known : [{ measurements: [] }])
    .flatMap(({ measurements }) => getUnreadPeriod(round, measurements) ?? [])
    .sort((a, b) => a.from - b.from);
  try {
    assertClockAfterStart(round);
    const workload = await inspectWorkload(round, watched);
    const latest = unread ? await count(round, workload, unread) : [];
    const counters = listCounters(known);
    const isNew = (counted: Counted) => !counters.some((counter) => findCounted([counted], counter));
    const hasFailedBefore = known.length < previous.length;
    const isIncomplete = round.isBeforeFix || hasFailedBefore || latest.some(isNew);
    const added = isIncomplete ? await readBefore(round, workload, latest, isNew) : [];
    const indicators = [...known, ...added];
    if (unread === undefined) return indicators;
    return listCounters(indicators).flatMap((counter) =>
      measureSince({ ...round, indicators }, workload, counter, findCounted(latest, counter)?.slots ?? [], unread),
    );
  } catch (error) {
    const name = `the counted requests to ${formatResource(object)}`;
    const failure = toUnreadable(toGapReason(error));
    // Until a source has answered, one indicator stands in for those that it may have.
    if (known.length === 0)
      return [recordSample(round, { id: getId(object), name, resource: object, kind: 'requests', relation }, failure)];
    const unknown = unread ? [{ ...unread, ...failure }] : [];
    return known.map((item) => ({ ...item, measurements: addMeasurements(item.measurements, unknown) }));
  }
}

async function inspectWorkload(round: Round, watched: WatchedWorkload): Promise<Workload> {
  const own = await findOwnQueries(round, watched.object);
  return inspect(round, watched.object, (cluster, view) => {
    const services = view ? listServiceNames(cluster, view) : [];
    const hasReleasedCaller = (round.subject.release?.others ?? []).some(
      (other) => view !== undefined && listCallers(cluster, view).some((caller) => isSameObject(caller, other)),
    );
    const isServing = listReadyPods(view).length > 0;
    return { ...watched, own, services, checks: findHealthChecks(view), isServing, hasReleasedCaller };
  });
}

/** Measures the time before the fix for the counters that have no indicators yet. */
async function readBefore(
  round: Round,
  workload: Workload,
  latest: readonly Counted[],
  isNew: (counted: Counted) => boolean,
): Promise<Indicator[]> {
  const periods = getEarlierPeriods(round);
  const period = {
    from: alignmentSeconds * Math.floor(periods.baseline.from / alignmentSeconds),
    to: periods.baseline.to,
  };
  const [usual, before] = await Promise.all([
    count(round, workload, periods.usual, usualSlotSeconds),
    count(round, workload, period),
  ]);
  const recent = [...before, ...latest.filter((counted) => !findCounted(before, counted))];
  // If only the usual time has requests, the source has gone stale or the workload is down.
  return (recent.length > 0 ? recent : usual).filter(isNew).flatMap((counted) => {
    const slots = findCounted(before, counted)?.slots ?? [];
    const earlier = findCounted(usual, counted)?.slots ?? [];
    const baseline = findBaseline(
      round.subject.release ? selectCalmer(earlier, slots) : earlier,
      slots,
      workload.checks,
    );
    const counter = { source: counted.source, name: counted.name, baseline };
    const timed = failSlowAnswers(slots, baseline.slowSeconds);
    return toIndicators(round, workload, counter, slots, (group) =>
      measureRequests([], countGroup(timed, group, baseline.routes, workload.checks), baseline[group]),
    );
  });
}

/** Continues a counter's indicators with the slots of a period after the fix. */
function measureSince(
  round: Round,
  workload: Workload,
  counter: Counter,
  slots: readonly RouteSlot[],
  period: Period,
): Indicator[] {
  const { object, relation, checks, isServing } = workload;
  const { source, name } = counter;
  const end = Math.max(period.from, ...new Set(slots.map(({ to }) => to)));
  const baseline = {
    ...counter.baseline,
    routes: recordAnswers(counter.baseline.routes, slots),
    traffic: recordTraffic(counter.baseline.traffic, slots, end),
  };
  // A workload without ready pods has nothing to report. Its availability says whether that is bad.
  const unreported = {
    is: isServing ? ('unknown' as const) : ('pending' as const),
    omitsName: true as const,
    message: `are no longer reported by source ${source}`,
  };
  const step =
    getStep(slots) ?? findIndicator(round, getGroupId(workload, counter, getGroups(counter)[0]))?.stepSeconds;
  const isStale = period.to - end > (step ?? slotSeconds) + maxDelaySeconds;
  const stale = { from: end, to: period.to, ...unreported };

  return toIndicators(round, workload, { source, name, baseline }, slots, (group, previous) => {
    const earlier = selectBefore(previous, period.from);
    const canFallSilent = relation !== 'control' && group === getGroups(counter)[0];
    const silence = canFallSilent
      ? { ...unreported, message: `have stopped, according to source ${source}` }
      : undefined;
    function measure(counted: readonly RouteSlot[]): Measurement[] {
      const counts = countGroup(counted, group, baseline.routes, checks);
      const telling = group === 'failed' ? dropUntelling(counts, baseline, checks) : counts;
      return measureRequests(earlier, telling, { ...baseline[group], silence });
    }
    const timed = measure(failSlowAnswers(slots, baseline.slowSeconds));
    const measured =
      relation === 'control'
        ? timed
        : excuseSlowStart(timed, measure(slots), round.rollout.effectAt ?? 0, formatResource(object));
    return [...earlier, ...measured, ...(isStale ? [stale] : [])];
  });
}

const getGroups = ({ baseline }: Counter): [RouteGroup, ...RouteGroup[]] =>
  baseline.routes.failed.length > 0 ? ['failed', 'others'] : ['others'];
const getGroupId = ({ object }: Workload, { source, name }: Counter, group: RouteGroup): string =>
  getId(object, source, name, group);
const getStep = ([slot]: readonly RouteSlot[]): number | undefined => slot && Math.round(slot.to - slot.from);

/** Only the routes that failed can confirm a recovery. The others can object, once they have had a request. */
function toIndicators(
  round: Round,
  workload: Workload,
  counter: Counter,
  slots: readonly RouteSlot[],
  measure: (group: RouteGroup, previous: readonly Measurement[]) => Measurement[],
): Indicator[] {
  const groups = getGroups(counter).flatMap((group, index): Indicator[] => {
    const id = getGroupId(workload, counter, group);
    const previous = findIndicator(round, id);
    const measurements = measure(group, previous?.measurements ?? []);
    if (index > 0 && sumTotals(measurements) === 0) return [];
    const stepSeconds = getStep(slots) ?? previous?.stepSeconds;
    const includesChecks = round.subject.release !== undefined && slots.some(({ route }) => route === '');
    const checksPerSecond = includesChecks
      ? workload.checks.getMaxCount(hourSeconds) / hourSeconds
      : previous?.checksPerSecond;
    return [
      {
        id,
        reader: round.reader,
        name: formatGroup(workload, counter, group),
        resource: workload.object,
        kind: 'requests',
        relation: workload.relation,
        ...(group === 'failed' && { isWork: true }),
        // A slot counts from the last sample before it, which can be from before the fix took effect.
        ...(stepSeconds !== undefined && { stepSeconds, lagSeconds: stepSeconds }),
        ...(checksPerSecond !== undefined && { checksPerSecond }),
        ...(index === 0 && { state: counter }),
        measurements,
      },
    ];
  });
  const { object, relation, checks, hasReleasedCaller } = workload;
  if (round.subject.release === undefined || relation !== 'affected') return groups;
  const id = getId(object, counter.source, counter.name);
  const source = { id, resource: object, stepSeconds: groups[0]?.stepSeconds, hasReleasedCaller };
  return [...groups, ...measureRejections(round, source, countRejections(slots, checks))];
}

function formatGroup({ object }: Workload, { baseline }: Counter, group: RouteGroup): string {
  const [route, ...others] = baseline.routes.failed;
  const workload = formatResource(object);
  if (!route) return `the counted requests to ${workload}`;
  if (group === 'others') return `the counted requests to the other routes of ${workload}`;
  const more = others.length > 1 ? `${others.length} more routes` : others[0];
  return `the counted requests to ${route}${more ? ` and ${more}` : ''} of ${workload}`;
}

/**
 * Counts the requests of a period. The times of the slots are on the timeline.
 *
 * @throws MendgateError if a source fails, or returns counts that are impossible.
 */
async function count(round: Round, workload: Workload, period: Period, seconds = slotSeconds): Promise<Counted[]> {
  const { namespace = '', name } = workload.object;
  const toInstant = (time: number) => addSeconds(round.now, time - round.elapsedSeconds);
  const range = { from: toInstant(period.from), to: toInstant(period.to) };
  const query = {
    namespace,
    workload: name,
    services: workload.services,
    range,
    slotSeconds: seconds,
    own: workload.own,
  };
  return (await round.cluster.countRequests(query)).map(({ slots, ...counter }) => {
    const impossible = slots.find(
      ({ total, failed, rejected = 0 }) => !(failed >= 0 && failed <= total && total + rejected < Infinity),
    );
    if (impossible)
      throw new MendgateError(
        'Unavailable',
        `source ${counter.source} reports that ${impossible.failed} of ${impossible.total} requests failed`,
        'Check the source.',
      );
    const routes = new Map([...new Set(slots.map(({ route }) => route))].map((r) => [r, toRoute(redactText(r ?? ''))]));
    const onTimeline = slots.map(({ from, to, route, ...counts }) => ({
      ...counts,
      from: toElapsed(round, from),
      to: toElapsed(round, to),
      route: routes.get(route) ?? '',
    }));
    return { ...counter, slots: onTimeline };
  });
}
