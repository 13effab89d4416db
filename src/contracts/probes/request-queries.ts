// A team's own queries for the requests to a workload, and the preview of what they match.
import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

const Query = z.string().min(1).max(2000);

/** Two PromQL queries in the form of Sloth's `sli.events`, such as `sum(rate(orders_total[{{.window}}]))`. */
export const RequestQueries = z.strictObject({
  /** The query for all requests. */
  totalQuery: Query,
  /** The query for the requests that failed. */
  errorQuery: Query,
});
export type RequestQueries = z.infer<typeof RequestQueries>;

/** The series that one selector matches. */
export const SeriesMatch = z.strictObject({
  /** The query that has the selector. It is absent for a metric that Mendgate has recognized. */
  query: RequestQueries.keyof().optional(),
  selector: z.string(),
  /** The number of series. It is absent if they were not counted. */
  count: z.int().optional(),
  /** The labels of the busiest series. */
  series: z.array(z.record(z.string(), z.string())),
});
export type SeriesMatch = z.infer<typeof SeriesMatch>;

const Count = z.strictObject({ seconds: z.number(), total: z.number(), failed: z.number() });

/** What one source counts with one metric, or with a team's queries. */
export const CounterPreview = z.strictObject({
  source: z.string(),
  name: z.string(),
  matches: z.array(SeriesMatch),
  /** The latest requests. It is absent if the source has no recent sample. */
  now: Count.optional(),
  lastHour: Count,
});
export type CounterPreview = z.infer<typeof CounterPreview>;

/** The requests that verification would count for a workload. */
export const RequestPreview = z.strictObject({
  cluster: z.string(),
  /** The queries that were run. Without them, the counters are those that Mendgate recognizes. */
  queries: RequestQueries.optional(),
  counters: z.array(CounterPreview),
  /** Why these counts could not confirm a recovery, and what to do. */
  problems: z.array(z.string()),
  /** What is worth checking, although it may be as intended. */
  notes: z.array(z.string()),
});
export type RequestPreview = z.infer<typeof RequestPreview>;
nameSchema({ RequestPreview }, 'The requests that verification would count for a workload.');
