// The one ranking of observations, by what each adds to an alert. First screens and the model take its top.

import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import { isAtLimit, type Observation } from '../../contracts/diagnosis/observation.ts';
import { formatObservation, toQuote } from '../../views/diagnosis/observation.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { Onset } from '../evidence/logs/rates.ts';
import { compareStrings } from '../evidence/state/cluster-state.ts';
import { toMessageShape } from '../platform/common/variable-words.ts';
import { isSinceOnset } from './graph/onset.ts';

/**
 * What an observation adds to an alert. A `reason` is what a platform or a crashed container states itself. A `lead` may say
 * why the failure happens or how far it reaches. A `sign` shows how something fails. `context` need not be part of the failure.
 */
type Relevance = 'reason' | 'lead' | 'sign' | 'context';

type Test = (observation: Observation) => boolean;

const isLog =
  (...severities: string[]): Test =>
  (item) =>
    item.type === 'log' && item.age !== 'usual' && severities.includes(item.severity);
const isError = isLog('error', 'unusual');
const isOngoing: Test = (item) => item.type === 'log' && item.isOngoing;
const isNewError: Test = (item) => isError(item) && item.type === 'log' && item.age === 'new';
const isNewWarning: Test = (item) => item.type === 'log' && item.age === 'new' && item.severity === 'warning';
const isScaling: Test = (item) => item.type === 'event' && item.isScaling === true;
const isOtherMetric: Test = (item) => item.type === 'signal' && !item.isAlerting;
const hasStopped: Test = (item) => item.type === 'signal' && item.ended?.hasData === false;
const hasRisen: Test = (item) => item.type === 'signal' && item.after.value > (item.before?.value ?? Infinity);
const isWorse: Test = (item) => item.type === 'signal' && item.isWorse;
const standsOut: Test = (item) =>
  item.type === 'signal' && item.standsOut === true && (isWorse(item) || hasRisen(item));

/** From the most important to the least. An observation has the rank of the first test that it passes. */
const ranks: readonly [Relevance, Test][] = [
  ['reason', (item) => item.type === 'log' && item.isBeforeCrash === true],
  ['lead', isLog('counted')],
  ['reason', (item) => item.type === 'event' && item.isDisruption === true],
  ['lead', (item) => isAtLimit(item) && !hasStopped(item)],
  ['lead', (item) => isError(item) && isOngoing(item)],
  ['lead', (item) => isNewWarning(item) && isOngoing(item)],
  ['lead', (item) => standsOut(item) && isOtherMetric(item)],
  ['sign', isError],
  ['reason', isScaling],
  ['sign', (item) => item.type === 'check' || (item.type === 'event' && !item.isRoutine)],
  ['lead', (item) => isWorse(item) && isOtherMetric(item)],
  ['sign', isLog('failed-request')],
  ['sign', (item) => hasRisen(item) && isOtherMetric(item)],
  ['sign', (item) => item.type === 'signal' && item.before !== undefined],
  ['context', ({ type }) => type === 'change'],
  ['context', (item) => item.type !== 'log' || isLog('warning')(item)],
  ['context', () => true],
];

const getRank = (observation: Observation): number => ranks.findIndex(([, test]) => test(observation));

/** Says what an observation adds to an alert. */
export const getRelevance = (observation: Observation): Relevance => ranks[getRank(observation)]?.[0] ?? 'context';

/**
 * Finds the most important new error of the first of some resources that has one.
 *
 * @param observations - The most important first.
 */
export const findNewError = (
  observations: readonly Observation[],
  failing: readonly Resource[],
): Observation | undefined =>
  failing.flatMap((resource) => observations.filter((item) => isNewError(item) && isOn(item, resource)))[0];

/** What the alerts say already: which resources fail, and since when. */
interface Alerted {
  resources: readonly Resource[];
  onset: Onset;
}

const isOn = ({ resource }: Observation, other: Resource): boolean => toTargetKey(resource) === toTargetKey(other);

function hasMovedFirstElsewhere(item: Observation, { resources, onset }: Alerted): boolean {
  if (item.type !== 'signal' || item.since === undefined) return false;
  // Less work at the same time as a failure is usually its effect.
  const isFirst = hasRisen(item) || item.isWorse ? item.since <= onset.latest : item.since < onset.earliest;
  return (
    isFirst && isSinceOnset(item.until ?? item.since, onset) && !resources.some((resource) => isOn(item, resource))
  );
}

/**
 * Orders observations by their rank. Within a rank, the signals that moved first on another resource than that of the alert
 * come first, followed by the alert's own metric. The latest change comes first. The others keep their order.
 */
export function rankObservations(observations: readonly Observation[], alerted?: Alerted): Observation[] {
  const isFirst = (item: Observation) => alerted !== undefined && hasMovedFirstElsewhere(item, alerted);
  return observations.toSorted(
    (a, b) =>
      getRank(a) - getRank(b) ||
      Number(isFirst(b)) - Number(isFirst(a)) ||
      Number(isOtherMetric(a)) - Number(isOtherMetric(b)) ||
      (a.type === 'change' && b.type === 'change' ? compareStrings(b.at, a.at) : 0),
  );
}

/** How many observations of each type a diagnosis keeps, and how many of one resource precede those of the others. */
const limits: Record<Observation['type'], { total: number; ofResource: number }> = {
  log: { total: 5, ofResource: 3 },
  signal: { total: 8, ofResource: 2 },
  event: { total: 3, ofResource: 2 },
  check: { total: 2, ofResource: 1 },
  change: { total: 2, ofResource: 2 },
};

/** A shared library or sidecar logs the same error in every workload. Two of them show that it is widespread. */
const maxResourcesPerMessage = 2;

/** How many observations a first screen has room for. */
export const screenSize = 5;

/**
 * Lists the observations that a diagnosis keeps, the most important first. No resource, message or type takes all the top places.
 *
 * @param observations - Those of the most relevant resource first.
 * @param failing - A new error of the first of these that has one is always kept.
 */
export function selectObservations(
  observations: readonly Observation[],
  alerted: Alerted,
  failing: readonly Resource[] = alerted.resources,
): Observation[] {
  // What ended before the failure and was usual then says nothing about it.
  const relevant = observations.filter(
    (item) => item.type !== 'log' || item.age !== 'usual' || item.isOngoing || item.isBeforeCrash,
  );
  const ranked = takeFirst(rankObservations(relevant, alerted), toIdentity, () => 1);
  const varied = takeFirst(
    ranked.filter((item) => getRelevance(item) !== 'context'),
    toMessage,
    () => maxResourcesPerMessage,
  );
  const spread = takeFirst(
    varied,
    ({ type, resource }) => `${type} ${toTargetKey(resource)}`,
    ({ type }) => limits[type].ofResource,
  );
  const kept = takeFirst(
    putFirst(spread, ranked),
    ({ type }) => type,
    ({ type }) => limits[type].total,
  );
  const bestOfType = [
    kept.find(isError),
    kept.find(isScaling),
    kept.find(({ type }) => type === 'signal'),
    kept.find(({ type }) => type === 'change'),
  ].filter((item) => item !== undefined);
  const top = putFirst(bestOfType, kept).slice(0, screenSize);
  return putFirst(
    kept.filter((item) => top.includes(item)),
    kept.concat(findNewError(ranked, failing) ?? []),
  );
}

/** A load balancer and its only target group have the same metrics, and the instances of a DB cluster share its events. */
function toIdentity(item: Observation): string {
  const isShared = item.type === 'signal' || (item.type === 'event' && isAwsResource(item.resource));
  return `${isShared ? '' : toTargetKey(item.resource)} ${formatObservation(item)}`;
}

/** Leaves out the times and IDs of a log line, which differ between resources. */
const toMessage = (item: Observation): string =>
  item.type === 'log' ? toMessageShape(item.example) : toIdentity(item);

/** Keeps the first few observations of each group. */
function takeFirst(
  items: readonly Observation[],
  toGroup: (item: Observation) => string,
  getLimit: (item: Observation) => number,
): Observation[] {
  const counts = new Map<string, number>();
  return items.filter((item) => {
    const group = toGroup(item);
    const earlier = counts.get(group) ?? 0;
    counts.set(group, earlier + 1);
    return earlier < getLimit(item);
  });
}

const putFirst = (first: readonly Observation[], all: readonly Observation[]) => [...new Set([...first, ...all])];

/**
 * Says when the signs of a failure stopped, unless one goes on. `metric` is set if the alert's own metric has returned to
 * its usual level. Without it, `at` is the time of the last error.
 */
export function findEnd(observations: readonly Observation[]): { at: Instant; metric?: string } | undefined {
  const relevant = observations.filter((item) => getRelevance(item) !== 'context');
  const errors = relevant.filter((item) => item.type === 'log');
  const signals = relevant.filter((item) => item.type === 'signal').filter((item) => item.isAlerting || item.isWorse);
  if (errors.some(({ isOngoing }) => isOngoing)) return undefined;
  const alerting = signals.filter(({ isAlerting }) => isAlerting);
  if ((alerting.length > 0 ? alerting : signals).some(({ ended }) => !ended?.hasData)) return undefined;
  const [metric] = alerting;
  if (metric?.ended) return { at: metric.ended.at, metric: metric.name };
  const last = errors
    .map(({ lastAt, isPartial }) => (isPartial ? undefined : lastAt))
    .sort()
    .at(-1);
  return last === undefined ? undefined : { at: last };
}

/** Quotes an observation as evidence of a finding. */
export function quoteObservation(observation: Observation): CitedLine {
  const { from, ref } = observation;
  return { from, ...(ref && { ref }), ...toQuote(observation) };
}
