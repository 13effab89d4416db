// Counts requests with a team's own queries.
import { sum } from 'simple-statistics';
import { toMillis } from '../../../../contracts/common/time.ts';
import type { SeriesMatch } from '../../../../contracts/probes/request-queries.ts';
import type {
  CounterTerm,
  OwnQueries,
  RequestCounter,
  RequestsQuery,
} from '../../../../core/platform/ports/evidence-sources.ts';
import type { PrometheusApi } from '../api.ts';
import { assertOneCluster, clusterLabels } from '../clusters.ts';
import { limitSelectors } from '../limit-selectors.ts';
import { parseCompleteResponse } from '../response.ts';
import { buildIncrease, getStep, lookbackSeconds, toExactSelector } from './count.ts';

const maxSeries = 50;
/** Marks the result that is the number of series. */
const countLabel = 'mendgate_count';

/**
 * Implements `countRequests` for a team's queries. A slot exists only where a counter of all requests has a sample.
 *
 * @returns One counter, or none if the query for all requests matches nothing.
 */
export async function countByQueries(
  api: PrometheusApi,
  { range, slotSeconds }: RequestsQuery,
  { name, allowedNamespaces, ...queries }: OwnQueries,
): Promise<RequestCounter[]> {
  const [from, to] = [toMillis(range.from) / 1000, toMillis(range.to) / 1000];
  const period = `[${Math.ceil(to - from) + lookbackSeconds}s]`;
  const read = async (path: string, query: string, time: Record<string, string> = { time: `${to}` }) =>
    parseCompleteResponse(
      await api(path, { query: allowedNamespaces ? limitSelectors(query, allowedNamespaces) : query, ...time }),
    );

  async function match(query: keyof typeof queries, selector: string): Promise<SeriesMatch> {
    const latest = `last_over_time(${selector}${period})`;
    const busiest = `topk by (${clusterLabels.join(',')}) (${maxSeries}, ${latest})`;
    const found = await read('query', `${busiest} or label_replace(count(${latest}), "${countLabel}", "1", "", "")`);
    const series = found.map(({ metric }) => metric).filter((labels) => !labels[countLabel]);
    assertOneCluster(series);
    const count = found.find(({ metric }) => metric[countLabel])?.values[0]?.[1] ?? 0;
    return { query, selector, count, series };
  }
  const matches = await Promise.all(
    (['totalQuery', 'errorQuery'] as const).flatMap((query) =>
      queries[query].map(({ selector }) => match(query, selector)),
    ),
  );
  if (!matches.some(({ query, count }) => query === 'totalQuery' && count)) return [];
  // The counters can have different scrape intervals, and a slot must have a sample of each.
  const steps = matches.flatMap(({ series }) =>
    series
      .slice(0, 1)
      .map(async (labels) => getStep((await read('query', `${toExactSelector(labels)}${period}`))[0], slotSeconds)),
  );
  const step = Math.max(slotSeconds, ...(await Promise.all(steps)));
  if (from + step > to) return [{ name, slots: [], matches }];

  /** A counter without series adds nothing, because it is often created by its first request. */
  async function count(terms: readonly CounterTerm[]): Promise<Map<number, number>> {
    const time = { start: (from + step).toFixed(3), end: `${to}`, step: `${step}` };
    const results = terms.map(({ selector, sign }) =>
      read('query_range', `${sign} * sum(${buildIncrease(selector, step)})`, time),
    );
    const points = (await Promise.all(results)).flat().flatMap(({ values }) => values);
    const slots = [...Map.groupBy(points, ([end]) => end)];
    return new Map(slots.map(([end, same]) => [end, Math.max(0, sum(same.map(([, value]) => value)))]));
  }
  const [totals, failures] = await Promise.all([count(queries.totalQuery), count(queries.errorQuery)]);
  const slots = [...totals].map(([end, total]) => {
    const failed = failures.get(end) ?? 0;
    return { from: end - step, to: end, total: Math.max(total, failed), failed };
  });
  const excessFailures = sum([...failures].map(([end, failed]) => Math.max(0, failed - (totals.get(end) ?? 0))));
  return [{ name, slots, matches, excessFailures }];
}
