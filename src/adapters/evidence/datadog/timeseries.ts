import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type Instant, toMillis } from '../../../contracts/common/time.ts';
import type { MetricsQuery, MetricsResult } from '../../../core/platform/ports/evidence-sources.ts';
import { normalizeLine } from '../../../text/text.ts';
import type { DatadogApi } from './api.ts';
import { linkToMetrics } from './links.ts';
import { parseTags, type Tags } from './tags.ts';

/** `[epoch seconds, number]` pairs, oldest first. */
export type Points = [number, number][];

/** One group of a formula's result. Durations are in seconds. */
export interface Series {
  tags: Tags;
  values: Points;
}

/** Queries in the form of Datadog's API, and a formula in which `a`, `b` and so on stand for them. */
export interface Formula {
  queries: readonly object[];
  formula?: string;
}

const scope = 'timeseries_query';
/** Long enough to include a baseline. */
export const windowSeconds = 7200;
const intervalSeconds = 60;

const sample = z.number().nullable();
/** A unit, and the unit that it is divided by. */
const Units = z
  .array(z.object({ family: z.string(), name: z.string(), scale_factor: z.number() }).partial().nullable())
  .nullish();
const FormulaResponse = z.object({
  errors: z.string().nullish(),
  data: z
    .object({
      attributes: z.object({
        series: z.array(z.object({ group_tags: z.array(z.string()).nullish(), query_index: z.int(), unit: Units })),
        times: z.array(z.number()),
        values: z.array(z.array(sample)),
      }),
    })
    .optional(),
});
const QueryResponse = z.object({
  status: z.string(),
  error: z.string().nullish(),
  message: z.string().nullish(),
  series: z
    .array(
      z.object({
        expression: z.string().nullish(),
        query_index: z.int().nullish(),
        tag_set: z.array(z.string()).nullish(),
        pointlist: z.array(z.tuple([z.number(), sample])),
        unit: Units,
      }),
    )
    .nullish(),
});

const toPoints = (points: readonly (readonly [number, number | null | undefined])[], scale = 1): Points =>
  points.flatMap(([millis, value]): Points => (typeof value === 'number' ? [[millis / 1000, value * scale]] : []));

/** Runs formulas over the two hours before `at` in one request. Returns the series of each, in order. */
export async function runFormulas(api: DatadogApi, formulas: readonly Formula[], at: Instant): Promise<Series[][]> {
  // A count is too low in an interval that has not ended.
  const to = toMillis(at) - (toMillis(at) % (intervalSeconds * 1000));
  const attributes = {
    from: to - windowSeconds * 1000,
    to,
    interval: intervalSeconds * 1000,
    queries: formulas.flatMap(({ queries }, index) =>
      queries.map((query, position) => ({ ...query, name: `${String.fromCharCode(97 + position)}${index}` })),
    ),
    formulas: formulas.map(({ formula = 'a' }, index) => ({ formula: formula.replace(/\b[a-z]\b/g, `$&${index}`) })),
  };
  const body = { data: { type: 'timeseries_request', attributes } };
  const { data, errors } = await api({ path: '/api/v2/query/timeseries', scope, body, response: FormulaResponse });
  // The rest of the result is not used, because a missing series of errors would read as success.
  if (errors || data === undefined)
    throw new MendgateError(
      'Unavailable',
      `a metric query failed: ${normalizeLine(errors || 'the response has no data', 300)}`,
      'Try again, or limit the diagnosis to one namespace.',
    );
  const { series, times, values } = data.attributes;
  const results = formulas.map((): Series[] => []);
  for (const [index, { group_tags, query_index, unit }] of series.entries()) {
    const points = times.map((time, position) => [time, values[index]?.[position]] as const);
    const scale = unit?.[0]?.family === 'time' ? unit[0].scale_factor : 1;
    results[query_index]?.push({ tags: parseTags(group_tags), values: toPoints(points, scale) });
  }
  return results;
}

/** Runs a query as a monitor or dashboard states it. Only version 1 of the API takes arithmetic within a query. */
export async function queryMetrics(
  api: DatadogApi,
  site: string,
  { query, range }: MetricsQuery,
): Promise<MetricsResult> {
  const toSeconds = (at: Instant) => `${Math.floor(toMillis(at) / 1000)}`;
  const parameters = { query, from: toSeconds(range.from), to: toSeconds(range.to) };
  const { status, error, message, ...result } = await api({
    path: '/api/v1/query',
    scope,
    parameters,
    response: QueryResponse,
  });
  if (status === 'error' || error)
    throw new MendgateError(
      'InvalidInput',
      `the query failed: ${normalizeLine(error || message || status, 300)}`,
      'Correct the query. An example is avg:system.cpu.user{env:prod} by {host}.',
    );
  const found = result.series ?? [];
  const hasSeveralQueries = found.some(({ query_index }) => query_index);
  const series = found.map(({ expression, tag_set, pointlist, unit }) => ({
    labels: { ...parseTags(tag_set), ...(hasSeveralQueries && expression && { expression }) },
    values: toPoints(pointlist),
    unit: unit?.flatMap((part) => part?.name ?? []).join(' per ') || undefined,
  }));
  return { series: series.filter(({ values }) => values.length > 0), link: linkToMetrics(site, query, range) };
}
