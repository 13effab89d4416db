import * as z from 'zod';
import { Target } from '../remediation/plan.ts';

/** The objects that depend on the object of a finding, which is the first node. */
export const DependencyGraph = z.strictObject({
  /** A `dependent` relies on the cause, but was not seen to fail because of it. */
  nodes: z.array(z.strictObject({ object: Target, role: z.enum(['cause', 'affected', 'dependent']) })),
  /** Indexes into `nodes`: `to` depends on `from`. */
  edges: z.array(z.strictObject({ from: z.int(), to: z.int() })),
  /** The number of objects left out to limit the size. */
  omitted: z.int(),
});
export type DependencyGraph = z.infer<typeof DependencyGraph>;

/** The metric behind a finding. */
export const MetricChart = z.strictObject({
  title: z.string(),
  unit: z.string(),
  /** Samples are `[epoch seconds, value]`, oldest first. */
  series: z.array(z.strictObject({ name: z.string(), samples: z.array(z.tuple([z.number(), z.number()])) })),
  reference: z.strictObject({ name: z.string(), value: z.number() }).optional(),
  /** The metric's name and owner, so that it can be read again. */
  source: z.strictObject({ metric: z.string(), object: Target }).optional(),
});
export type MetricChart = z.infer<typeof MetricChart>;
