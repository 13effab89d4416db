// Counts a workload's requests in slots, by route.
import { median, sum } from 'simple-statistics';
import { toMillis } from '../../../../contracts/common/time.ts';
import type { RequestCounter, RequestSlot, RequestsQuery } from '../../../../core/platform/ports/evidence-sources.ts';
import { toPodPattern } from '../../pod-names.ts';
import type { PrometheusApi } from '../api.ts';
import { assertOneCluster } from '../clusters.ts';
import { type PrometheusSeries, parseCompleteResponse } from '../response.ts';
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
import { classifyStatus, type Labels } from './statuses.ts';

/** Prometheus itself looks this far back for the latest sample of a series. */
export const lookbackSeconds = 300;
const samplesPerMetric = 20;
const maxMetrics = 6;

/** Implements `countRequests`. A metric without a status is left out, because it cannot show a failure. */
export async function countRequests(api: PrometheusApi, request: RequestsQuery): Promise<RequestCounter[]> {
  const [from, to] = [toMillis(request.range.from) / 1000, toMillis(request.range.to) / 1000];
  const seconds = Math.ceil(to - from) + lookbackSeconds;
  const readAtEnd = async (query: string) => parseCompleteResponse(await api('query', { query, time: `${to}` }));
  const sampleQueries = reporters.map((reporter) =>
    buildSampleQuery(reporter, { scope: buildScope(reporter, request), seconds, count: samplesPerMetric }),
  );
  const samples = (await readAtEnd(sampleQueries.join(' or '))).map(({ metric }) => metric);
  assertOneCluster(samples);

  async function count(metric: RequestMetric): Promise<RequestCounter> {
    const { reporter, name, statusLabels, routeLabels, histogram } = metric;
    const busiest = samples.find(({ __name__ }) => __name__ === name) ?? {};
    const [scrapes] = await readAtEnd(`${toExactSelector(busiest)}[${seconds}s]`);
    const step = getStep(scrapes, request.slotSeconds);
    if (from + step > to) return { name, slots: [] };
    const readIncrease = async (series: string, by: readonly string[]) => {
      const increase = buildIncrease(toSelector(reporter, series, buildScope(reporter, request)), step);
      const query = `sum by (${[...routeLabels, ...by].join(',')}) (${increase})`;
      const range = { start: (from + step).toFixed(3), end: `${to}`, step: `${step}` };
      return parseCompleteResponse(await api('query_range', { query, ...range }));
    };
    const statusNames = statusLabels.map((label) => label.name);
    const [counts, buckets] = await Promise.all([
      readIncrease(name, statusNames),
      histogram === undefined ? [] : readIncrease(histogram, ['le']),
    ]);
    const series = samples
      .filter(({ __name__ }) => __name__ === name)
      .map(({ [reporterLabel]: _, ...labels }) => labels);
    return { name, slots: toSlots(metric, step, counts, buckets), matches: [{ selector: name, series }] };
  }
  const metrics = findRequestMetrics(samples).filter(({ statusLabels }) => statusLabels.length > 0);
  return Promise.all(metrics.slice(0, maxMetrics).map(count));
}

function buildScope({ namespaceLabel, receiver }: Reporter, { namespace, workload, services }: RequestsQuery): string {
  // An empty pattern would match the series without the label, and no Service has this name.
  const patterns = {
    pod: toPodPattern(workload),
    workload: workload.replaceAll('.', '\\.'),
    service: services.join('|') || '-',
  };
  return `${namespaceLabel}=${JSON.stringify(namespace)},${receiver.label}=~${JSON.stringify(patterns[receiver.is])}`;
}

export function toExactSelector(labels: Labels): string {
  const own = Object.entries(labels).filter(([name]) => name !== reporterLabel && /^\w+$/.test(name));
  return `{${own.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}}`;
}

/** Returns the shortest multiple of `slotSeconds` that has a scrape. */
export function getStep(scrapes: PrometheusSeries | undefined, slotSeconds: number): number {
  const times = scrapes?.values.map(([time]) => time) ?? [];
  const gaps = times.slice(1).map((time, index) => time - (times[index] ?? time));
  return slotSeconds * Math.max(1, Math.ceil(Math.round(gaps.length > 0 ? median(gaps) : 0) / slotSeconds));
}

/**
 * Builds a query for the rise of each series in one step. The function `increase` would extrapolate, and would miss the
 * first failures of a process, with which their series begins. Here a series that is new or was reset counts from zero,
 * and one without a sample in this step or just before it has no result.
 */
export function buildIncrease(selector: string, step: number): string {
  const latest = `last_over_time(${selector}[${step}s])`;
  const getEarlier = (range: string) => `last_over_time(${selector}[${range}] offset ${step}s)`;
  return `${latest} - ${getEarlier(`${2 * step}s`)} >= 0 or (${latest} unless ${latest} >= ${getEarlier('1h')})`;
}

function toSlots(
  { statusLabels, routeLabels, histogram = '' }: RequestMetric,
  step: number,
  counts: readonly PrometheusSeries[],
  buckets: readonly PrometheusSeries[],
): RequestSlot[] {
  const groupBySlot = (series: readonly PrometheusSeries[]) =>
    Map.groupBy(
      series.flatMap(({ metric, values }) => {
        const route = routeLabels.flatMap((label) => metric[label] ?? []).join('/');
        const status = classifyStatus(metric, statusLabels);
        return values.map(([to, value]) => ({ to, route, status, bound: Number(metric.le), value }));
      }),
      ({ to, route }) => `${to} ${route}`,
    );
  const durations = groupBySlot(buckets);
  return [...groupBySlot(counts)].map(([key, points]): RequestSlot => {
    const { to = 0, route } = points[0] ?? {};
    const add = (wanted: string) => sum(points.filter(({ status }) => status === wanted).map(({ value }) => value));
    const cumulative = durations.get(key) ?? [];
    const timed = Math.max(0, ...cumulative.map(({ value }) => value));
    const slowerThan = cumulative
      .filter(({ bound }) => Number.isFinite(bound))
      .map(({ bound, value }): [number, number] => [bound * getUnitSeconds(histogram), timed - value]);
    const counts = { total: add('served') + add('failed'), failed: add('failed'), rejected: add('rejected') };
    return { from: to - step, to, ...(route && { route }), ...counts, slowerThan };
  });
}
