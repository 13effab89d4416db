// Which metrics of a resource have left their usual level, and since when.

import type { Datapoints } from '../../../contracts/aws/evidence.ts';
import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import type { Signal, SignalRole } from '../../../contracts/aws/resource-types/resource-type.ts';
import { awsKinds } from '../../../contracts/aws/resources.ts';
import { addSeconds, type Instant, secondsBetween, toInstant, toMillis } from '../../../contracts/common/time.ts';
import { minLimitShare, type ObservationOf } from '../../../contracts/diagnosis/observation.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { foldName } from '../../alerts/labels.ts';
import { compareWithBaseline } from '../metrics/changes.ts';
import { type Baseline, computeBaseline } from '../metrics/metric.ts';
import { listLimits, type MetricLimit } from './limits.ts';
import { findDataEnd, listMetricQueries, median, sum } from './metrics.ts';
import { findRevertBeforeRelease } from './undone-edits.ts';
import { percentageName } from './units.ts';
import type { AwsView } from './view.ts';

/** A metric that has left its usual level around the time of an alert. */
export interface MovedSignal {
  name: string;
  /** Absent for a metric that the resource's type does not define, unless its name and its values show the role. */
  role: SignalRole | undefined;
  /** The start of the first minute in which it differed. */
  since: Instant;
  /** When it reached `after`, if it moved gradually. */
  until?: Instant | undefined;
  before: number;
  after: number;
  factor: number;
  /** Set if `after` is not the present value. */
  ended?: ObservationOf<'signal'>['ended'];
  /** The limit on it, if it is near that or if requests are throttled. */
  limit?: MetricLimit;
  /** Set if it has reached its limit, and more requests fail in the way that the limit makes them. */
  failsAtLimit?: boolean;
  /** Whether it moved in the direction that is bad for its role. It is false for a weak signal. */
  isWorse: boolean;
  /** Set if the move is small or is over. It is shown, but no plan may rest on it. */
  isWeak?: true;
  /** Set if it is a percentage that has reached its limit, or a reserve that has fallen to nearly zero. */
  isExhausted?: boolean;
  /** Set if it is exhausted or at its limit, if it is a surge of traffic, or if it is a large move of a metric without a role. */
  standsOut?: boolean;
}

/** What the comparison reads of a resource. */
type MetricsView = Pick<AwsView, 'ref' | 'state' | 'settings' | 'metrics' | 'at' | 'evidence'>;

/** A failure is assumed to have begun at most this long before its alert. */
export const maxAlertDelaySeconds = 1800;
/** CloudWatch publishes a datapoint up to this late. */
const publishingDelaySeconds = 300;
/** A level has not returned if it is usual for only this many datapoints in a row. */
const maxPause = 2;
const minBaselinePoints = 3;
const latestPoints = 3;
/** Fewer failures than this happen in any service. */
const minFailures = 3;
/** A queue holds a few messages for a few seconds at any time. */
const minBacklog = 10;
const minFactor = 1.5;
const busyPercent = 50;
const highPercent = 80;
const fullPercent = 90;
/** A move is nearly complete within this share of its end, and has begun at `startShare`. */
const margin = 0.05;
const startShare = 0.01;
/** A move that takes this long is gradual. A reserve drains for longer, unlike a throughput that stops with a failure. */
const minSeconds = { gradual: 300, draining: 900 };
/** Load varies by less than this within hours. */
export const minSurgeFactor = 2;
const minUnknownFactor = 3;
/** A slow or early move is compared with this many datapoints at the start of the period. */
const initialPoints = 15;
/** The alert's own metric is known to matter, so a smaller move counts. */
const minAlertingFactor = 1.05;
/** A signal without a newer datapoint does not describe the present. */
const staleSeconds = 900;

const worseDirections: Record<SignalRole, 'up' | 'down' | undefined> = {
  traffic: undefined,
  work: 'down',
  capacity: 'down',
  errors: 'up',
  throttles: 'up',
  latency: 'up',
  backlog: 'up',
  usage: 'up',
};

/** Whether a role counts requests that failed. */
const isFailureRole = (role: SignalRole | undefined): boolean => role === 'errors' || role === 'throttles';

const isSymptomRole = (role: SignalRole | undefined): boolean =>
  isFailureRole(role) || role === 'latency' || role === 'backlog';

/** Whether the clients of a resource notice a signal. Less work or more usage may be no fault. */
export const isSymptom = ({ role, isWorse }: MovedSignal): boolean => isWorse && isSymptomRole(role);

/** Whether a metric is one that the alerts are about. Datadog writes `ReadIOPS` as `aws.rds.read_iops`. */
export const isAlertMetric = ({ alertMetrics }: AwsView['evidence'], key: string): boolean =>
  alertMetrics.some((name) => key.split(' ')[0] === name || isSameMetric(name, key));

/** Whether a Datadog metric, such as `aws.applicationelb.httpcode_target_5xx`, is a CloudWatch metric of that service. */
export function isSameMetric(datadogName: string, name: string): boolean {
  const simplify = (text: string) => foldName(text).replace(/(?<=.)count$/, '');
  return datadogName.split('.').slice(2).map(simplify).includes(simplify(name));
}

/** Lists all metrics of a resource that have moved. Of those that stand out, the one that moved first is first. */
export function listMovedSignals(view: MetricsView): MovedSignal[] {
  const signals = new Map(Object.entries(findResourceType(view.ref.kind)?.signals ?? {}));
  // The metrics of a function's versions move with every release.
  const ofVersions = [...listMetricQueries(view.ref, view.state).keys()].filter((key) => !signals.has(key));
  const moves = Object.keys(view.metrics)
    .filter((name) => !ofVersions.includes(name))
    .flatMap((name) => compareSignal(view, name, signals.get(name)) ?? []);
  const limited = listLimits(view).flatMap((limit) => compareWithLimit(view, limit, moves) ?? []);
  return [...new Map([...moves, ...limited].map((move) => [move.name, move])).values()].sort(
    (a, b) =>
      getRank(a) - getRank(b) ||
      (a.standsOut && b.standsOut && secondsBetween(b.since, a.since)) ||
      b.factor - a.factor,
  );
}

const getRank = ({ failsAtLimit, isExhausted, isWeak, standsOut }: MovedSignal): number =>
  [failsAtLimit, isExhausted, standsOut && !isWeak, !isWeak, standsOut, true].indexOf(true);

/** One metric, prepared for comparison. */
interface Series {
  name: string;
  role: SignalRole | undefined;
  /** Set if the resource's type defines it. */
  isDefined: boolean;
  isCount: boolean;
  points: Datapoints;
  /** The time of the last datapoint, if the series has stopped. A count without data is zero, and so never stops. */
  endedAt: Instant | undefined;
  /** The values well before the alert, in ascending order. */
  usual: number[];
  baseline: Baseline;
  /** When a change was undone, if another one has been made since. */
  revertedAt: Instant | undefined;
}

function compareSignal(view: MetricsView, name: string, signal: Signal | undefined): MovedSignal | undefined {
  const { alertedAt = view.at } = view.evidence;
  const read = view.metrics[name] ?? [];
  const start = addSeconds(alertedAt, -maxAlertDelaySeconds);
  // An unknown metric that appears only with the failure is a count of something that did not happen before.
  const isAlerting = isAlertMetric(view.evidence, name);
  const hasHistory = isAlerting || Object.values(view.metrics).some(([first]) => first && first.at < start);
  const isNew = !signal && hasHistory && read.every(({ at, value }) => at >= start && Number.isInteger(value));
  const isCount = isNew || signal?.statistic === 'Sum' || signal?.statistic === 'SampleCount';
  const points = isCount ? fillWithZeros(read, isNew || isFailureRole(signal?.role), view.at) : read;
  const endedAt = isCount ? undefined : findDataEnd(points, view.at);
  const earlier = selectUsual(points, alertedAt);
  const isDefined = signal !== undefined;
  const revertedAt = findRevertBeforeRelease(view.evidence.resources);
  const [series, fromStart] = [earlier, earlier.slice(0, initialPoints)].map((period): Series | undefined => {
    const usual = period.map(({ value }) => value).sort((a, b) => a - b);
    const baseline = computeBaseline(usual);
    const role = signal?.role ?? (baseline?.median === 0 ? inferFailureRole(name) : undefined);
    return baseline && { name, role, isDefined, isCount, points, endedAt, usual, baseline, revertedAt };
  });
  if (series === undefined || fromStart === undefined) return undefined;
  const isCurrent = secondsBetween(points.at(-1)?.at ?? view.at, view.at) <= staleSeconds;
  const clear = isCurrent ? findClearMove(series) : undefined;
  if (clear && (clear.since >= start || !isAlerting)) return clear;
  const early = isCurrent ? findEarlyMove(fromStart, start, isAlerting) : undefined;
  return early ?? clear ?? findWeakMove(series, start, isAlerting) ?? findEndedFailure(view, fromStart, start);
}

/** A count has ended once it is below this share of its peak. */
const endedShare = 0.1;

/**
 * Finds failures that began so early that they are part of the usual values, and that have ended since `start`. Dead
 * letters outlast their cause, so for those it does not matter when the failures ended.
 */
function findEndedFailure({ evidence }: MetricsView, series: Series, start: Instant): MovedSignal | undefined {
  if (!isFailureRole(series.role)) return undefined;
  const peak = Math.max(...series.points.map(({ value }) => value));
  const points = series.points.slice(0, series.points.findLastIndex(({ value }) => value > endedShare * peak) + 1);
  const [move, ended] = [findClearMove({ ...series, points }), findEnd(series, points)];
  if (move === undefined || ended === undefined || move.since >= start) return undefined;
  const hasDeadLetters = evidence.resources.some(
    ({ ref, state }) =>
      formatAwsRef(ref) === formatAwsRef(evidence.subject) &&
      state.kind === awsKinds.queue &&
      state.sourceQueues?.length,
  );
  return ended.at >= start || hasDeadLetters ? { ...move, ended, isWorse: false, isWeak: true } : undefined;
}

/** Finds the failures of a resource that have ended last, unless its metrics show that it still fails. */
export function findPastFailure(
  signals: readonly MovedSignal[],
): (Pick<MovedSignal, 'since'> & { endedAt: Instant }) | undefined {
  const failures = signals.filter(({ role, before, after }) => isFailureRole(role) && after > before);
  if (signals.some(isSymptom) || failures.some(({ ended }) => !ended?.hasData)) return undefined;
  const periods = failures.flatMap(({ since, ended }) => (ended ? { since, endedAt: ended.at } : []));
  return periods.sort((a, b) => secondsBetween(a.endedAt, b.endedAt))[0];
}

/** Finds the last run of a resource that works only now and then, if that run has failed. One datapoint has no level to leave. */
export function findFailedLastRun({
  ref,
  metrics,
  at,
}: Pick<AwsView, 'ref' | 'metrics' | 'at'>): ReturnType<typeof findPastFailure> {
  const failed = Object.entries(findResourceType(ref.kind)?.signals ?? {})
    .flatMap(([name, { role }]) => (role === 'errors' ? (metrics[name]?.slice(-1) ?? []) : []))
    .find((last) => last.value > 0 && findDataEnd([last], at) !== undefined);
  return failed && { since: failed.at, endedAt: failed.at };
}

/** Says when a metric left the level of a move, or when its series stopped. */
function findEnd({ points, endedAt }: Series, run: Datapoints): MovedSignal['ended'] {
  const later = points.filter(({ at }) => at > (run.at(-1)?.at ?? at));
  if (later[0] && later.length > maxPause) return { at: later[0].at, hasData: true };
  return endedAt === undefined ? undefined : { at: endedAt, hasData: false };
}

/**
 * States the use of a limit if that is high, or if requests fail as they would at the limit. The limit caps the metric, so
 * the metric can reach it without moving by much.
 */
function compareWithLimit(
  view: MetricsView,
  limit: MetricLimit,
  moves: readonly MovedSignal[],
): MovedSignal | undefined {
  const isHigh = (value: number) => value >= minLimitShare * limit.value;
  const failure = moves.find(({ name, before, after }) => limit.failures.includes(name) && after > before);
  const move = moves.find(({ name }) => name === limit.metric);
  const isDecided = move && (move.isWorse || isHigh(move.after));
  const use = isDecided ? move : failure && findHighUse(view, limit.metric, failure, isHigh);
  if (use && isHigh(use.after)) return { ...use, limit, standsOut: true, failsAtLimit: failure !== undefined };
  const isRelevant = move && (failure?.role === 'throttles' || 100 * move.after >= busyPercent * limit.value);
  return isRelevant ? { ...move, limit } : undefined;
}

/** Describes a metric that was high for most of the time in which requests failed. */
function findHighUse(
  view: MetricsView,
  name: string,
  failure: MovedSignal,
  isHigh: (value: number) => boolean,
): MovedSignal | undefined {
  const points = view.metrics[name] ?? [];
  const { since, ended } = failure;
  const after = median(points.filter(({ at }) => at >= since && (ended === undefined || at < ended.at)));
  if (after === undefined || !isHigh(after)) return undefined;
  const before = median(points.filter(({ at }) => at < since)) ?? after;
  const endedAt = findDataEnd(points, view.at);
  const end = ended ?? (endedAt === undefined ? undefined : { at: endedAt, hasData: false });
  return { name, role: 'usage', since, before, after, factor: 1, isWorse: false, ended: end };
}

/** Reads the name of a metric that is usually zero. */
const inferFailureRole = (name: string): SignalRole | undefined =>
  /Throttl|Exceeded/.test(name) ? 'throttles' : /Error|Fail/.test(name) ? 'errors' : undefined;

/**
 * Finds a move that began so early that it is part of the usual values. It is weak, unless the alert is about it or it has
 * just reached its limit.
 */
function findEarlyMove(series: Series, start: Instant, isAlerting: boolean): MovedSignal | undefined {
  const move = findClearMove(series);
  if (move === undefined || move.since >= start) return undefined;
  const hasJustRunOut = move.isExhausted && (move.until ?? move.since) >= addSeconds(start, -maxAlertDelaySeconds);
  if (hasJustRunOut || isAlerting) return move;
  return move.factor < minSurgeFactor ? undefined : { ...move, isWorse: false, isExhausted: false, isWeak: true };
}

/** Finds a large move that lasts up to the present. */
function findClearMove(series: Series): MovedSignal | undefined {
  const { name, role, isDefined, isCount, usual, baseline } = series;
  // The metrics have any unit, so their own variation and their ratio decide.
  const limits = {
    minFactor: role === 'latency' ? 2 : minFactor,
    minDelta: role === 'backlog' ? minBacklog : Number.MIN_VALUE,
  };
  // A resource has dozens of unknown metrics, so one of them would often be in its upper quartile by chance.
  const high = usual[Math.floor((isDefined ? 0.75 : 0.98) * usual.length)] ?? 0;
  const isPercentage = (role ?? 'usage') === 'usage' && percentageName.test(name);
  // A percentage can reach its limit without growing by much.
  const isFull = (value: number) =>
    isPercentage && baseline.median <= highPercent && value >= fullPercent && value <= 100;
  const getDirection = (value: number) =>
    isFull(value) ? 'up' : compareWithBaseline(baseline, value, limits)?.direction;
  for (const direction of ['up', 'down'] as const) {
    const run = selectLastRun(
      series,
      (value) => getDirection(value) === direction && (direction === 'down' || value > high),
    );
    const isClear = isFailureRole(role) && isCount ? direction === 'up' && sum(run) >= minFailures : run.length >= 2;
    const move = isClear ? toMove(series, run, run.slice(-latestPoints)) : undefined;
    if (move === undefined) continue;
    const { since, until = since, before, after, factor } = move;
    const isReserve = role ? role === 'capacity' : secondsBetween(since, until) >= minSeconds.draining;
    const isEmpty = isReserve && !isCount && direction === 'down' && Math.abs(after) <= margin * before;
    if (isEmpty || isFull(after))
      return { ...move, role: isEmpty ? 'capacity' : 'usage', isWorse: true, isExhausted: true, standsOut: true };
    // A dependency works harder when its clients do. That is no fault while it is far from its limit.
    const hasRoom = isPercentage && after < busyPercent;
    const standsOut = isDefined ? role === 'traffic' && after >= minSurgeFactor * before : factor >= minUnknownFactor;
    return { ...move, standsOut, isWorse: role !== undefined && worseDirections[role] === direction && !hasRoom };
  }
  return undefined;
}

/** Finds values since `start` that the metric did not have before, even if they are few or have ended. */
function findWeakMove(series: Series, start: Instant, isAlerting: boolean): MovedSignal | undefined {
  const { name, role, points, usual, baseline } = series;
  const [lowest = 0, highest = 0] = [usual[0], usual.at(-1)];
  const factor = isAlerting ? minAlertingFactor : minFactor;
  // A percentage cannot grow much near its limit, so what is left of it is compared.
  const isPercentage = percentageName.test(name) && highest <= 100;
  const isHigh = (value: number) =>
    value > highest &&
    (value > factor * (isAlerting ? baseline.median : highest) ||
      (isPercentage && value >= highPercent && minFactor * (100 - value) < 100 - baseline.median)) &&
    (isAlerting || role !== 'backlog' || value >= minBacklog);
  const isLow = (value: number) => value < lowest && factor * value < (isAlerting ? baseline.median : lowest);
  // One failure is an event, but one datapoint of a level can be noise.
  const minPoints = isAlerting || isFailureRole(role) ? 1 : 2;
  const run = [isHigh, ...(isFailureRole(role) ? [] : [isLow])]
    .map((holds) => points.filter(({ at, value }) => at >= start && holds(value)))
    .find(({ length }) => length >= minPoints);
  const move = run && toMove(series, run, run);
  return move && { ...move, isWeak: true };
}

/** Describes the move of the datapoints in `run` to the level of those in `end`. */
function toMove(series: Series, run: Datapoints, end: Datapoints): MovedSignal | undefined {
  const { name, role, baseline, points } = series;
  const [first] = run;
  if (first === undefined) return undefined;
  const [before, after] = [baseline.median, median(end) ?? 0];
  const { factor = 1 } = compareWithBaseline({ ...baseline, spread: 0 }, after, { minFactor: 1, minDelta: 0 }) ?? {};
  const getProgress = (value: number) => (value - before) / (after - before);
  // A slow move begins before it is large. A symptom dates the failure, so only its clear part counts.
  const lastUsual = points.findLastIndex(({ at, value }) => at < first.at && getProgress(value) <= startShare);
  const { at: since } = (!isSymptomRole(role) && points[lastUsual + 1]) || first;
  const findTime = (progress: number) => (run.find(({ value }) => getProgress(value) >= progress) ?? first).at;
  const until = secondsBetween(since, findTime(1 - margin)) >= minSeconds.gradual ? findTime(1) : undefined;
  return { name, role, since, until, before, after, factor, isWorse: false, ended: findEnd(series, run) };
}

/** A resource that is younger than an alert can be late is compared with its first datapoints. */
function selectUsual(points: Datapoints, alertedAt: Instant): Datapoints {
  const early = points.filter(({ at }) => secondsBetween(at, alertedAt) > maxAlertDelaySeconds);
  return early.length >= minBaselinePoints ? early : points.slice(0, Math.floor(points.length / 3));
}

/** A revert shows in the metrics within this time. */
const revertSeconds = 180;

/** Returns the datapoints at the end that satisfy a condition, across the short pauses that no revert explains. */
function selectLastRun({ points, revertedAt }: Series, holds: (value: number) => boolean): Datapoints {
  const followsRevert = (at: Instant) =>
    revertedAt !== undefined && at >= revertedAt && at <= addSeconds(revertedAt, revertSeconds);
  const run: Datapoints = [];
  let pause = 0;
  for (const point of points.toReversed()) {
    pause = holds(point.value) ? 0 : pause + 1;
    if (pause > maxPause || (pause > 0 && run.length > 0 && followsRevert(point.at))) break;
    if (pause === 0) run.unshift(point);
  }
  return run;
}

/** CloudWatch omits a count for a minute without events, so errors that begin and traffic that stops have no zeros. */
function fillWithZeros(points: Datapoints, startsAtZero: boolean, now: Instant): Datapoints {
  const [first] = points;
  if (first === undefined) return points;
  const toMinute = (at: Instant) => Math.floor(toMillis(at) / 60_000);
  const byMinute = new Map(points.map((point) => [toMinute(point.at), point]));
  const from = Math.min(toMinute(first.at), startsAtZero ? toMinute(now) - (4 * maxAlertDelaySeconds) / 60 : Infinity);
  const to = Math.max(toMinute(addSeconds(now, -publishingDelaySeconds)), ...byMinute.keys());
  return Array.from(
    { length: to - from + 1 },
    (_, index) => byMinute.get(from + index) ?? { at: toInstant(60_000 * (from + index)), value: 0 },
  );
}
