import pMap from 'p-map';
import { type MendgateError, rethrowPostponed, toMendgateError } from '../../../contracts/common/errors.ts';
import { toMillis } from '../../../contracts/common/time.ts';
import type { MetricSeries, SignalItem, TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import type { EvidenceReader, SignalQuery } from '../../../core/platform/ports/evidence-sources.ts';
import { maxConcurrency, openApi, type PrometheusApi, type PrometheusEndpoint } from './api.ts';
import { assertOneCluster } from './clusters.ts';
import { callQueries, clustersQuery, type MetricQuery, resourceQueries } from './queries.ts';
import { countRequests } from './requests/count.ts';
import { buildSamplesQuery, listRequestQueries, selectOnePerWorkload } from './requests/rates.ts';
import { type PrometheusSeries, parsePrometheusResponse } from './response.ts';

/** Long enough to include a baseline, with few enough samples for thousands of workloads. */
const windowSeconds = 7200;
const stepSeconds = 120;

/**
 * Reads metrics and service calls from a Prometheus-compatible API. The number of queries does not depend on cluster
 * size, and a failed query omits only its own metric.
 */
export function createPrometheusSignals(
  endpoint: PrometheusEndpoint,
  fetch: typeof globalThis.fetch,
): Pick<EvidenceReader, 'read' | 'countRequests'> {
  return {
    async read(signal, request) {
      if (signal !== 'metrics' && signal !== 'calls') return undefined;
      const runQuery = createQueryRunner(openApi(endpoint, fetch, request.budget), request);
      const items = signal === 'metrics' ? await readMetrics(runQuery, request) : await readCalls(runQuery);
      return items as SignalItem<typeof signal>[];
    },
    async countRequests(request) {
      const api = openApi(endpoint, fetch, request.budget);
      if (request.own === undefined) return countRequests(api, request);
      return (await import('./requests/own-queries.ts')).countByQueries(api, request, request.own);
    },
  };
}

type QueryRunner = (path: 'query' | 'query_range', query: string) => Promise<PrometheusSeries[]>;
function createQueryRunner(api: PrometheusApi, { at, namespace = '.+', onIncomplete }: SignalQuery): QueryRunner {
  const end = toMillis(at) / 1000;
  let isWarned = false;
  return async (path, query) => {
    const timeRange =
      path === 'query'
        ? { time: `${end}` }
        : { start: `${end - windowSeconds}`, end: `${end}`, step: `${stepSeconds}` };
    const response = await api(path, { query: query.replaceAll('$namespace', namespace), ...timeRange });
    const { series, warning } = parsePrometheusResponse(response);
    if (warning !== undefined && !isWarned) onIncomplete?.(`Some series may be missing (${warning}).`);
    isWarned ||= warning !== undefined;
    return series;
  };
}

/** Reads the series of some queries. The first error is passed to `onIncomplete`, or thrown if all queries fail. */
export async function readSeries(
  api: PrometheusApi,
  queries: readonly MetricQuery[],
  request: SignalQuery,
): Promise<MetricSeries[]> {
  const runQuery = createQueryRunner(api, request);
  const errors: Error[] = [];
  const results = await runQueries(queries, ({ query }) =>
    runQuery('query_range', query).catch((error) => {
      errors.push(error);
      throw error;
    }),
  );
  if (errors[0] !== undefined) request.onIncomplete?.(errors[0]);
  return results.flatMap(([query, series]) => series.flatMap((item) => toSeries(query, item, request.namespace)));
}

async function readMetrics(runQuery: QueryRunner, { namespace, onIncomplete }: SignalQuery): Promise<MetricSeries[]> {
  const sampled = await runQuery('query', `${clustersQuery} or ${buildSamplesQuery(windowSeconds)}`).catch((error) => {
    // A server may refuse a query for so many series, and still answer those for resources.
    if (toMendgateError(error).code !== 'Unprocessable') throw error;
    onIncomplete?.(error);
    return [];
  });
  const samples = sampled.map(({ metric }) => metric);
  assertOneCluster(samples);
  const requestQueries = listRequestQueries(samples);
  const results = new Map(
    await runQueries([...requestQueries.flat(), ...resourceQueries], ({ query }) => runQuery('query_range', query)),
  );
  const listSeries = (queries: readonly MetricQuery[]) =>
    queries.flatMap((query) => results.get(query)?.flatMap((item) => toSeries(query, item, namespace)) ?? []);
  return [...selectOnePerWorkload(requestQueries.map(listSeries)), ...listSeries(resourceQueries)];
}

function toSeries(
  query: MetricQuery,
  { metric, values }: PrometheusSeries,
  namespace: string | undefined,
): MetricSeries[] {
  const labels: Record<string, string> = { ...query.labels };
  for (const [name, from] of Object.entries(query.owner)) {
    const value = metric[from];
    // Skip series that cannot be attributed to a resource.
    if (value === undefined || value === '') return [];
    labels[name] = value;
  }
  if (namespace !== undefined && labels.namespace !== undefined && labels.namespace !== namespace) return [];
  return values.length === 0 ? [] : [{ name: query.name, labels, values }];
}

async function readCalls(runQuery: QueryRunner): Promise<TraceEdge[]> {
  const results = await runQueries(callQueries, ({ query }) => runQuery('query', query));
  return results.flatMap(([query, series]) =>
    series.flatMap(({ metric, values }): TraceEdge[] => {
      const [from, to, namespace] = [metric[query.from], metric[query.to], metric[query.namespace ?? '']];
      const callsPerSecond = values.at(-1)?.[1];
      if (!from || !to) return [];
      return [{ from, to, ...(namespace && { namespace }), ...(callsPerSecond !== undefined && { callsPerSecond }) }];
    }),
  );
}

/** Runs queries concurrently and returns the results in order. Query errors are thrown only if all queries fail. */
async function runQueries<Q>(
  queries: readonly Q[],
  run: (query: Q) => Promise<PrometheusSeries[]>,
): Promise<[Q, PrometheusSeries[]][]> {
  let lastError: MendgateError | undefined;
  // If the first query cannot reach the server, skip the rest instead of waiting for each to time out.
  let isReachable = false;
  const tryQuery = async (query: Q): Promise<PrometheusSeries[] | undefined> => {
    try {
      const result = await run(query);
      isReachable = true;
      return result;
    } catch (error) {
      rethrowPostponed(error);
      lastError = toMendgateError(error);
      if (lastError.code === 'Internal') throw lastError;
      isReachable ||= lastError.code === 'Unprocessable';
      return undefined;
    }
  };
  const results = await pMap(queries.slice(0, 1), tryQuery);
  if (isReachable) results.push(...(await pMap(queries.slice(1), tryQuery, { concurrency: maxConcurrency })));
  if (lastError !== undefined && results.every((series) => series === undefined)) throw lastError;
  return queries.flatMap((query, index): [Q, PrometheusSeries[]][] => [[query, results[index] ?? []]]);
}
