import pMap from 'p-map';
import { type MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { toMillis } from '../../../contracts/common/time.ts';
import type { MetricSeries, SignalItem, TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import type {
  EvidenceReader,
  RequestCounts,
  RequestsQuery,
  SignalQuery,
} from '../../../core/platform/ports/evidence-sources.ts';
import { openApi, type PrometheusApi, type PrometheusEndpoint } from './api.ts';
import { callQueries, listRequestQueries, type MetricQuery, metricQueries } from './queries.ts';
import { type PrometheusSeries, parsePrometheusResponse } from './response.ts';

/** Long enough to include a baseline, with few enough samples for thousands of workloads. */
const windowSeconds = 7200;
const stepSeconds = 120;
/** Limits the extra load on a server that the incident may already be slowing down. */
const maxConcurrency = 4;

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
    countRequests: (request) =>
      countRequests(createQueryRunner(openApi(endpoint, fetch, request.budget), request), request),
  };
}

type QueryRunner = (path: 'query' | 'query_range', query: string) => Promise<PrometheusSeries[]>;
function createQueryRunner(api: PrometheusApi, { at, namespace = '.+' }: SignalQuery): QueryRunner {
  const end = toMillis(at) / 1000;
  return async (path, query) => {
    const timeRange =
      path === 'query'
        ? { time: `${end}` }
        : { start: `${end - windowSeconds}`, end: `${end}`, step: `${stepSeconds}` };
    return parsePrometheusResponse(await api(path, { query: query.replaceAll('$namespace', namespace), ...timeRange }))
      .series;
  };
}

async function readMetrics(runQuery: QueryRunner, { namespace }: SignalQuery): Promise<MetricSeries[]> {
  const results = await runQueries(metricQueries, ({ query }) => runQuery('query_range', query));
  return results.flatMap(([query, series]) => series.flatMap((item) => toSeries(query, item, namespace)));
}

/**
 * A workload may have several histograms, such as those of a mesh and a library. The one with the most failures counts,
 * so a failed query fails the whole count.
 */
async function countRequests(runQuery: QueryRunner, { namespace, seconds }: RequestsQuery): Promise<RequestCounts[]> {
  const read = async (query: MetricQuery) =>
    (await runQuery('query', query.query)).flatMap((item) => toSeries(query, item, namespace));
  const counts: RequestCounts[] = [];
  for (const queries of listRequestQueries(`[${seconds}s]`)) {
    const all = (await Promise.all(queries.map(read))).flat();
    for (const [workload, series] of Map.groupBy(all, ({ labels }) => labels.workload ?? '')) {
      const getValue = (name: string) => series.find((item) => item.name === name)?.values?.[0]?.[1];
      const [perSecond, success] = [getValue('requests_per_second'), getValue('request_success_percent')];
      if (perSecond === undefined || success === undefined) continue;
      const requests = seconds * perSecond;
      const p90Milliseconds = getValue('request_latency_p90_milliseconds');
      counts.push({ workload, requests, failedRequests: requests * (1 - success / 100), p90Milliseconds });
    }
  }
  counts.sort((a, b) => b.failedRequests - a.failedRequests || b.requests - a.requests);
  return [...Map.groupBy(counts, ({ workload }) => workload).values()].flatMap((group) => group.slice(0, 1));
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
