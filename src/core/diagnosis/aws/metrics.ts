// Reads the metrics of a resource: the signals of its type, the alert's own metric, and what CloudWatch lists for it.

import type { AwsMetric, AwsResourceEvidence, Datapoints } from '../../../contracts/aws/evidence.ts';
import { metricSource } from '../../../contracts/aws/resource-types/cloudwatch.ts';
import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import { type AwsRef, awsKinds } from '../../../contracts/aws/resources.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { buildMetricQuery, formatDimensions, listMetricQueries, sum } from '../../evidence/aws/metrics.ts';
import { isAlertMetric, listMovedSignals } from '../../evidence/aws/signals.ts';
import { selectAtFault } from './locate/members.ts';
import { findMetricResource } from './locate/search.ts';
import { attempt, getRange, type Reading, reportOmitted, sanitize } from './reads.ts';

type Described = Pick<AwsResourceEvidence, 'ref' | 'state' | 'settings'>;
type Metrics = AwsResourceEvidence['metrics'];

/** Each costs two paid reads. A cache or a database has up to a hundred. */
const maxDiscovered = { alerting: 100, related: 40 };

/** Reads the signals that the resource's type defines. */
export async function readSignals(reading: Reading, { ref, state }: Described): Promise<Metrics> {
  const { account, evidence, at, isForRelease } = reading;
  const queries = listMetricQueries(ref, state, isForRelease);
  if (queries.size === 0) return {};
  const read = account.readMetrics([...queries.values()], getRange('metrics', at));
  const results = await attempt(evidence, getMetricsSource(ref), read);
  return results ? Object.fromEntries([...queries.keys()].map((key, index) => [key, results[index] ?? []])) : {};
}

/** Reads a resource that no service describes, from some of its metrics. */
export async function collectMetricSource(
  reading: Reading,
  ref: AwsRef,
  known: readonly AwsMetric[],
  budget: keyof typeof maxDiscovered,
): Promise<AwsResourceEvidence> {
  const base = { ref, state: { kind: 'Other' as const, arn: '' }, metrics: {} };
  const metrics = await discoverMetrics(reading, base, known, budget);
  return { ...base, metrics, events: [], related: [], changes: [], logSources: [], logs: [] };
}

/**
 * Adds the other metrics of a resource to its signals. Apart from the alert's own, only those that have moved are kept.
 *
 * @param own - The metrics by which the alert has led to it.
 */
export async function discoverMetrics(
  reading: Reading,
  resource: Described & { metrics: Metrics },
  own: readonly AwsMetric[],
  budget: keyof typeof maxDiscovered,
): Promise<Metrics> {
  const { account, evidence, at } = reading;
  const { ref, state, metrics: signals } = resource;
  const source = `other metrics of ${formatAwsRef(ref)}`;
  const base = ref.kind === metricSource.kind ? own[0] : buildMetricQuery(ref, state, '', '');
  const dimensions = base && formatDimensions(base);
  const list = base && account.listMetrics({ namespace: base.namespace, dimensions: base.dimensions });
  const all = (list && (await attempt(evidence, source, list))) ?? [];
  const listed = all
    .filter((metric) => formatDimensions(metric) === dimensions)
    .sort((a, b) => Number(isAlertMetric(evidence, b.name)) - Number(isAlertMetric(evidence, a.name)));
  const shared = (await attempt(evidence, source, listSharedConcurrency(reading, resource))) ?? [];
  const findSignal = ({ namespace, name }: AwsMetric) =>
    namespace === base?.namespace ? findResourceType(ref.kind)?.signals[name] : undefined;
  const parts = all
    .filter((metric) => base && isOfPart(metric, base))
    .sort((a, b) => Number(findSignal(b) !== undefined) - Number(findSignal(a) !== undefined));
  const wanted = [
    ...Map.groupBy([...own, ...shared, ...listed, ...parts], (metric) => toKey(metric, dimensions)),
  ].flatMap(([key, [metric]]) => (metric && !Object.hasOwn(signals, key) ? { key, metric } : []));
  const limit = maxDiscovered[budget];
  // The parts get what is left of the budget.
  reportOmitted(evidence, source, wanted.filter(({ metric }) => !parts.includes(metric)).length - limit);
  const selected = wanted.slice(0, limit);
  if (selected.length === 0) return signals;
  // The sum of a part is read like that of the whole, so that it has the same unit.
  const getStatistic = (metric: AwsMetric) => (findSignal(metric)?.statistic === 'Sum' ? 'Sum' : metric.statistic);
  const queries = selected.flatMap(({ metric }) =>
    [getStatistic(metric) ?? 'Average', 'Sum'].map((statistic) => ({ ...metric, statistic })),
  );
  const results = await attempt(evidence, source, account.readMetrics(queries, getRange('metrics', at)));
  if (results === undefined) return signals;
  const found = selected.map(({ key, metric }, index): [string, Datapoints] => {
    const [levels = [], sums = []] = results.slice(2 * index);
    return [key, metric.statistic === undefined && isCount(levels, sums) ? sums : levels];
  });
  const moved = listMovedSignals({ ...resource, at, evidence, metrics: { ...signals, ...Object.fromEntries(found) } });
  const hasMoved = (key: string) => moved.some(({ name }) => name === key);
  const isAtLimit = (key: string) => moved.some(({ name, failsAtLimit }) => name === key && failsAtLimit);
  const kept = selected.map(({ key, metric }) =>
    parts.includes(metric)
      ? isAtLimit(key) || (hasMoved(key) && !hasMoved(metric.name))
      : ref.kind === metricSource.kind || isAlertMetric(evidence, key) || hasMoved(key),
  );
  return { ...signals, ...Object.fromEntries(found.filter((_, index) => kept[index])) };
}

/** Whether a series is of one part of a resource, such as an index, an operation or a broker, and not of another resource. */
function isOfPart(metric: AwsMetric, whole: AwsMetric): boolean {
  const count = Object.keys(whole.dimensions).length;
  const isSame = () => findMetricResource(metric)?.kind === findMetricResource(whole)?.kind;
  return count > 0 && Object.keys(metric.dimensions).length === count + 1 && isSame();
}

/** A throttled function without reserved concurrency shares that of the account. Lists its total, and the functions that took most. */
async function listSharedConcurrency(reading: Reading, { state, metrics }: Described & { metrics: Metrics }) {
  const { from } = getRange('logs', reading.at);
  const throttles = sum((metrics.Throttles ?? []).filter(({ at }) => at >= from));
  if (state.kind !== awsKinds.function || state.reservedConcurrency !== undefined || throttles === 0) return [];
  const total = { namespace: 'AWS/Lambda', name: 'ConcurrentExecutions', dimensions: {}, statistic: 'Maximum' };
  const functions = (await reading.account.listMetrics(total)).flatMap((series) => {
    const ref = Object.keys(series.dimensions).length === 1 ? findMetricResource(series) : undefined;
    return ref ? { ref, metric: { ...total, dimensions: series.dimensions } } : [];
  });
  const busiest = await selectAtFault(reading, functions, { operator: '>' });
  return [total, ...busiest.flatMap(({ metric }) => metric ?? [])];
}

/** A percentile, or one part of a resource, is another series than the signal of the same name. */
function toKey(metric: AwsMetric, resourceDimensions: string | undefined): string {
  const dimensions = formatDimensions(metric);
  const details = [
    /\d/.test(metric.statistic ?? '') && metric.statistic,
    dimensions !== resourceDimensions && (dimensions || (metric.namespace.startsWith('AWS/') && 'whole account')),
  ].filter(Boolean);
  return sanitize(details.length > 0 ? `${metric.name} (${details.join(', ')})` : metric.name);
}

/** A metric that counts events has the value 1 for each, so only its sum says anything. */
const isCount = (averages: Datapoints, sums: Datapoints): boolean =>
  averages.every(({ value }) => value >= 0 && value <= 1) && sums.every(({ value }) => Number.isInteger(value));

/** Returns the source that a gap in a resource's metrics is reported with. */
export const getMetricsSource = (ref: Parameters<typeof formatAwsRef>[0]): string => `metrics of ${formatAwsRef(ref)}`;
