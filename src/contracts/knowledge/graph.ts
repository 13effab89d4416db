import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The history of one fix for one cause. Only plans that changed the cluster are counted. */
export const FixHistory = z.strictObject({
  cause: z.string(),
  action: z.string(),
  uses: z.int().min(1),
  /** The number of uses after which recovery was verified. */
  successes: z.int().min(0),
  /** The latest uses, newest first. */
  recent: z.array(
    z.strictObject({
      incident: z.string(),
      cluster: z.string(),
      resource: z.strictObject({ kind: z.string(), namespace: z.string().optional(), name: z.string() }),
      outcome: z.enum(['recovered', 'not_recovered']),
      at: Instant,
    }),
  ),
});
export type FixHistory = z.infer<typeof FixHistory>;

/** A fix with its success rate, from 0 to 1. */
export const Solution = FixHistory.extend({ successRate: z.number() });
export type Solution = z.infer<typeof Solution>;

/** Restricts the graph to one cause ID. */
export const GraphQuery = z.object({
  cause: z
    .string()
    .regex(/^[\w.-]{1,100}$/, 'must be a cause ID, such as pod.memory-limit-exceeded')
    .optional(),
});

/** The fixes that have been applied, ordered by cause and then by success rate. */
export const KnowledgeGraph = z.strictObject({ solutions: z.array(Solution) });
export type KnowledgeGraph = z.infer<typeof KnowledgeGraph>;
