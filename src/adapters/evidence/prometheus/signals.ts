import pMap from 'p-map';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { toMillis } from '../../../contracts/common/time.ts';
import type { MetricSeries, SignalItem, TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import type { SignalQuery, SignalSource } from '../../../core/ports.ts';
import { fetchText } from '../../shared/http.ts';
import { callQueries, type MetricQuery, metricQueries } from './queries.ts';
import { type PrometheusSeries, parsePrometheusResponse } from './response.ts';

/** The address and credentials of a Prometheus server. */
export interface PrometheusEndpoint {
  /** Base URL, including any path before `/api/v1`. */
  url: string;
  /** Called for every read, because service account tokens rotate hourly. */
  token?: (() => Promise<string>) | undefined;
}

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
  fetch: typeof globalThis.fetch = globalThis.fetch,
): SignalSource {
  return {
    async read(signal, request) {
      if (signal !== 'metrics' && signal !== 'calls') return undefined;
      const runQuery = createQueryRunner(endpoint, fetch, request);
      const items = signal === 'metrics' ? await readMetrics(runQuery, request) : await readCalls(runQuery);
      return items as SignalItem<typeof signal>[];
    },
  };
}

type QueryRunner = (path: 'query' | 'query_range', query: string) => Promise<PrometheusSeries[]>;
/** All queries of one runner share a budget of requests, bytes and time. */
function createQueryRunner(
  endpoint: PrometheusEndpoint,
  fetch: typeof globalThis.fetch,
  request: SignalQuery,
): QueryRunner {
  const { budget } = request;
  const deadline = performance.now() + budget.seconds * 1000;
  const token = endpoint.token?.();
  const end = toMillis(request.at) / 1000;
  let [callsLeft, bytesLeft] = [budget.calls, budget.bytes];
  return async (path, query) => {
    const timeoutMs = Math.floor(deadline - performance.now());
    if (callsLeft <= 0 || bytesLeft <= 0 || timeoutMs <= 0)
      throw new MendgateError(
        'Throttled',
        'the budget for signals is exhausted',
        'Raise `signals` in the diagnosis settings.',
      );
    callsLeft -= 1;
    const timeRange =
      path === 'query'
        ? { time: `${end}` }
        : { start: `${end - windowSeconds}`, end: `${end}`, step: `${stepSeconds}` };
    const parameters = new URLSearchParams({
      query: query.replaceAll('$namespace', request.namespace ?? '.+'),
      ...timeRange,
    });
    const address = `${endpoint.url.replace(/\/+$/, '')}/api/v1/${path}?${parameters}`;
    const headers = token === undefined ? {} : { authorization: `Bearer ${(await token).trim()}` };
    const { status, text } = await fetchText(fetch, address, { maxBytes: bytesLeft, timeoutMs, headers });
    if (text === undefined) {
      bytesLeft = 0;
      throw new MendgateError(
        'TooLarge',
        'the Prometheus response exceeds the size limit',
        'Limit the diagnosis to one namespace.',
      );
    }
    bytesLeft -= text.length;
    return parsePrometheusResponse(status, text);
  };
}

async function readMetrics(runQuery: QueryRunner, { namespace }: SignalQuery): Promise<MetricSeries[]> {
  const results = await runQueries(metricQueries, ({ query }) => runQuery('query_range', query));
  return results.flatMap(([query, series]) => series.flatMap((item) => toSeries(query, item, namespace)));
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
