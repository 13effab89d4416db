// Builds the queries for the rate, success and latency of requests, for the metrics that the workloads export.
import type { MetricSeries } from '../../../../contracts/diagnosis/signals.ts';
import { addWorkloadLabel, byWorkload, type MetricQuery, rate } from '../queries.ts';
import {
  buildSampleQuery,
  findRequestMetrics,
  getUnitSeconds,
  type Reporter,
  type RequestMetric,
  reporterLabel,
  reporters,
  toSelector,
} from './discovery.ts';
import { type Labels, matchUnfailed } from './statuses.ts';

/** Below this rate, a single slow or failed request distorts the result. */
const minRequestsPerSecond = 0.05;
const samplesPerMetric = 3;
/** Each metric takes up to three queries of the budget. */
const maxMetrics = 12;

const getOwner = ({ namespaceLabel, receiver }: Reporter) => ({
  namespace: namespaceLabel,
  workload: receiver.is === 'pod' ? 'workload' : receiver.label,
});
const getScope = ({ namespaceLabel }: Reporter): string => `${namespaceLabel}=~"$namespace"`;

/** Builds the query for samples of each workload's request metrics. An ingress controller names no workload. */
export const buildSamplesQuery = (seconds: number): string =>
  reporters
    .filter(({ receiver }) => receiver.is !== 'service')
    .map((reporter) =>
      buildSampleQuery(reporter, {
        scope: getScope(reporter),
        seconds,
        count: samplesPerMetric,
        by: Object.values(getOwner(reporter)),
        ...(reporter.receiver.is === 'pod' && { relabel: addWorkloadLabel }),
      }),
    )
    .join(' or ');

/** Lists the queries for each metric in the samples, beginning with the metric that most workloads have. */
export function listRequestQueries(samples: readonly Labels[]): MetricQuery[][] {
  const workloads = Map.groupBy(samples, (labels) => {
    const reporter = reporters[Number(labels[reporterLabel])];
    return reporter && `${Object.values(getOwner(reporter)).map((name) => labels[name])}`;
  });
  const queries = [...workloads.values()].flatMap(findRequestMetrics).map(buildQueries);
  return [...Map.groupBy(queries, (group) => JSON.stringify(group)).values()]
    .sort((a, b) => b.length - a.length)
    .slice(0, maxMetrics)
    .flatMap((same) => same.slice(0, 1));
}

function buildQueries({ reporter, name, statusLabels, histogram }: RequestMetric): MetricQuery[] {
  const owner = getOwner(reporter);
  function sumRates(series: string, matchers: readonly string[], extraLabels = ''): string {
    const rates = `rate(${toSelector(reporter, series, getScope(reporter), ...matchers)}${rate})`;
    if (reporter.receiver.is === 'pod') return byWorkload('sum', rates, extraLabels);
    return `sum by (${extraLabels}${owner.namespace}, ${owner.workload}) (${rates})`;
  }
  // Another workload can have a metric of the same name with other labels, whose failures would not match.
  const hasStatus = statusLabels.slice(0, 1).map((label) => `${label.name}!=""`);
  const all = sumRates(name, hasStatus);
  const unfailed = sumRates(name, [...hasStatus, ...statusLabels.map(matchUnfailed)]);
  const queries = {
    requests_per_second: all,
    request_success_percent:
      statusLabels.length > 0 && `100 * (${unfailed} or 0 * ${all}) / (${all} > ${minRequestsPerSecond})`,
    request_latency_p90_milliseconds:
      histogram !== undefined &&
      `${1000 * getUnitSeconds(histogram)} * histogram_quantile(0.9, ${sumRates(histogram, [], 'le, ')}) and ${all} > ${minRequestsPerSecond}`,
  };
  return Object.entries(queries).flatMap(([metric, query]) => (query ? { name: metric, query, owner } : []));
}

/**
 * Keeps the series of one metric for each workload, because a mesh and a library count the same requests. That is the
 * metric with the lowest success, and then the one with the most requests.
 */
export function selectOnePerWorkload(metrics: readonly MetricSeries[][]): MetricSeries[] {
  const getKey = (series: MetricSeries | undefined) => JSON.stringify(series?.labels);
  const getLatest = (series: readonly MetricSeries[], wanted: string) =>
    series.find(({ name }) => name === wanted)?.values?.at(-1)?.[1];
  const getSuccess = (series: MetricSeries[]) => getLatest(series, 'request_success_percent') ?? Number.MAX_VALUE;
  const getRate = (series: MetricSeries[]) => getLatest(series, 'requests_per_second') ?? 0;
  const candidates = metrics
    .flatMap((series) => [...Map.groupBy(series, getKey).values()])
    .sort((a, b) => getSuccess(a) - getSuccess(b) || getRate(b) - getRate(a));
  return [...Map.groupBy(candidates, ([first]) => getKey(first)).values()].flatMap(([best = []]) => best);
}
