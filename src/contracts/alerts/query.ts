import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The condition under which a value violates an alert's rule. */
export const Threshold = z.strictObject({ operator: z.enum(['>', '>=', '<', '<=', '==', '!=']), value: z.number() });
export type Threshold = z.infer<typeof Threshold>;

const comparisons: Record<Threshold['operator'], (value: number, limit: number) => boolean> = {
  '>': (value, limit) => value > limit,
  '>=': (value, limit) => value >= limit,
  '<': (value, limit) => value < limit,
  '<=': (value, limit) => value <= limit,
  '==': (value, limit) => value === limit,
  '!=': (value, limit) => value !== limit,
};

/** Whether a value violates a threshold. */
export const isViolation = (value: number, threshold: Threshold): boolean =>
  comparisons[threshold.operator](value, threshold.value);

/** A query in the source's own language that returns the value that a rule watches, whether or not it is violated. */
export const Measure = z.strictObject({ query: z.string(), threshold: Threshold.optional() });
export type Measure = z.infer<typeof Measure>;

/** The rule behind an alert, as an evidence source can run it. */
export const AlertRule = z.strictObject({
  /** `source` if the monitoring system returned the rule that fired, and `alert` if that is not certain. */
  origin: z.enum(['source', 'alert']),
  /** One for each alternative of the rule. */
  measures: z.array(Measure).min(1),
  /** A query that returns a series only while the rule is violated. Without it, the threshold alone decides. */
  condition: z.string().optional(),
  /** A series belongs to the alert unless it has another value for one of these labels. */
  labels: z.record(z.string(), z.string()),
  /** For how long an event still affects the value, such as 300 for `rate(errors[5m])` or `avg(last_5m)`. */
  windowSeconds: z.number(),
  /** For how long the rule must be violated before the alert starts. */
  pendingSeconds: z.number().optional(),
  /** Set if the query returns raw samples, which the rule combines over its window. */
  aggregate: z.enum(['avg', 'sum', 'min', 'max']).optional(),
  /** Set if its metrics are those of a service's work: requests, probes, Jobs or queues. */
  isWork: z.literal(true).optional(),
  /** Set if the series restate the status of Kubernetes objects, so that they end when an object is fixed or replaced. */
  isObjectStatus: z.literal(true).optional(),
});
export type AlertRule = z.infer<typeof AlertRule>;

/** One series of an alert's query. `values` are `[epoch seconds, number]` pairs, oldest first. */
export const AlertSeries = z.strictObject({
  labels: z.record(z.string(), z.string()),
  values: z.array(z.tuple([z.number(), z.number()])),
});
export type AlertSeries = z.infer<typeof AlertSeries>;

/** What an alert's own query returned. */
export const AlertQueryResult = z.strictObject({
  /** The name of the evidence source, or `CloudWatch`. */
  source: z.string(),
  /** Its first measure is the one that `series` are from. */
  rule: AlertRule,
  /** The name of the CloudWatch alarm that was read. It differs from the alert's for the child of a composite alarm. */
  alarm: z.string().optional(),
  series: z.array(AlertSeries),
  /** The unit of the values, if the source states it. */
  unit: z.string().optional(),
  /** How many series of the alert are left out, because they violate the threshold less often. */
  omitted: z.number().optional(),
  /** The period in which the rule was violated when the alert started. Undefined if the result shows none. */
  violation: z
    .strictObject({
      /** The first sample that shows it. */
      from: Instant,
      /** Set if that is where the result starts. */
      beganEarlier: z.literal(true).optional(),
      to: Instant,
      /** The median of the values in it. */
      value: z.number().optional(),
    })
    .optional(),
  /** The same query in the vendor's UI. */
  link: z.string().optional(),
});
export type AlertQueryResult = z.infer<typeof AlertQueryResult>;

/** An alert's own query at the time of a diagnosis. It has a result, a gap, or both. */
export const AlertQuery = z.strictObject({
  /** The fingerprint of the alert. */
  alert: z.string(),
  title: z.string(),
  result: AlertQueryResult.optional(),
  /** Why the result is missing or incomplete, and what to do. */
  gap: z.string().optional(),
});
export type AlertQuery = z.infer<typeof AlertQuery>;
