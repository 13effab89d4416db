import type { AwsMetric, AwsMetricQuery, Datapoints } from '../../../contracts/aws/evidence.ts';
import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import { type AwsRef, type AwsState, awsKinds } from '../../../contracts/aws/resources.ts';
import { type Instant, toMillis } from '../../../contracts/common/time.ts';
import { getUpperMedian } from '../../platform/common/median.ts';
import { findSeriesEnd, formatSeriesEnd } from '../metrics/series-end.ts';
import { formatMetricValue, formatNumber, type MetricOwner } from './units.ts';
import { type AwsView, getRecent } from './view.ts';

/** Returns the query for any metric of a resource, or undefined if the resource publishes none. */
export function buildMetricQuery(
  ref: AwsRef,
  state: AwsState,
  name: string,
  statistic: string,
): AwsMetricQuery | undefined {
  const type = findResourceType(ref.kind);
  const parent = state.kind === awsKinds.targetGroup ? state.loadBalancer : ref.namespace;
  if (type?.dimensions === undefined || (type.dimensions.parent && parent === undefined)) return undefined;
  const names = type.dimensions;
  const dimensions = {
    ...(names.parent && parent && { [names.parent]: parent }),
    [names.name]: names.name.endsWith('Arn') ? state.arn : ref.name,
    ...(names.account && { [names.account]: state.arn.split(':')[4] ?? '' }),
  };
  const namespace = type.signals[name]?.namespace ?? type.selectNamespace?.(dimensions) ?? type.namespaces[0] ?? '';
  return { namespace, dimensions, name, statistic };
}

/** Formats the dimensions of a metric in a fixed order. */
export const formatDimensions = ({ dimensions }: AwsMetric): string =>
  Object.entries(dimensions)
    .map((entry) => entry.join('='))
    .sort()
    .join(',');

/** Returns the suffix of the metric keys for the invocations of one Lambda version through one alias. */
export const toVersionSuffix = (alias: string, version: string): string => ` of ${alias}, version ${version}`;

/** Lists the metrics to collect for a resource, by their key in the evidence. */
export function listMetricQueries(ref: AwsRef, state: AwsState, isForRelease = false): Map<string, AwsMetricQuery> {
  const queries = new Map<string, AwsMetricQuery>();
  const add = (key: string, name: string, statistic: string, dimensions = {}) => {
    const query = buildMetricQuery(ref, state, name, statistic);
    if (query !== undefined) queries.set(key, { ...query, dimensions: { ...query.dimensions, ...dimensions } });
  };
  const { signals, releaseSignals } = findResourceType(ref.kind) ?? {};
  for (const [key, { metric = key, statistic }] of Object.entries({ ...signals, ...(isForRelease && releaseSignals) }))
    add(key, metric, statistic);
  const aliases = state.kind === awsKinds.function ? (state.aliases ?? []) : [];
  for (const alias of aliases)
    for (const version of [alias.version, ...alias.earlierVersions]) {
      const dimensions = { Resource: `${ref.name}:${alias.name}`, ExecutedVersion: version };
      for (const name of ['Invocations', 'Errors'])
        add(name + toVersionSuffix(alias.name, version), name, 'Sum', dimensions);
    }
  return queries;
}

/** Adds up the values. */
export const sum = (points: Datapoints): number => points.reduce((total, { value }) => total + value, 0);

/** Returns the median, or undefined without datapoints. */
export const median = (points: Datapoints): number | undefined => getUpperMedian(points.map(({ value }) => value));

/** Returns the time of the last datapoint if the series has stopped. */
export const findDataEnd = (points: Datapoints, now: Instant): Instant | undefined =>
  findSeriesEnd(
    points.map(({ at }) => [toMillis(at) / 1000]),
    now,
  );

type Measured = Pick<AwsView, 'ref' | 'metrics' | 'at'>;

/** Returns the remark that follows the latest value of a metric. It is empty unless the series has stopped. */
export const formatDataEnd = ({ metrics, at }: Measured, key: string): string =>
  formatSeriesEnd(findDataEnd(metrics[key] ?? [], at));

/** Formats the datapoints of a resource's metric with their unit, and says if the series has stopped. */
export function formatMetricHistory(
  view: Measured & MetricOwner,
  key: string,
  { points = view.metrics[key] ?? [], samples = defaultSamples } = {},
): string {
  const history = formatHistory(points, samples, (value) => formatMetricValue(view, key, value));
  return `${history}${formatDataEnd(view, key)}`;
}

/** Formats the latest few datapoints of a resource's metric. */
export const formatRecent = (view: AwsView, key: string): string =>
  formatMetricHistory(view, key, { points: getRecent(view, key) });

const defaultSamples = 6;

/** Formats the first and the last datapoint, and the most unusual one of each equal period between them. */
export function formatHistory(points: Datapoints, samples = defaultSamples, format = formatNumber): string {
  if (points.length === 0) return 'no datapoints';
  const usual = median(points) ?? 0;
  const inner = points.slice(1, -1);
  const periods = Map.groupBy(inner, (_, index) => Math.floor((index * (samples - 2)) / inner.length));
  const peaks = [...periods.values()].map((period) =>
    period.toSorted((a, b) => Math.abs(a.value - usual) - Math.abs(b.value - usual)).at(-1),
  );
  return points
    .filter((point, index) => index === 0 || index === points.length - 1 || peaks.includes(point))
    .map(({ at, value }) => `${format(value)} at ${at.slice(11, 16)}Z`)
    .join(', ');
}
