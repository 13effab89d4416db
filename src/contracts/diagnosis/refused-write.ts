import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { Instant } from '../common/time.ts';

/** The error with which a platform has refused a plan of the incident, in its dry run or in one of its steps. */
export const RefusedWrite = z.strictObject({
  at: Instant,
  /** The title of the plan. */
  plan: z.string(),
  message: z.string(),
  /** What the plan was meant to restore. */
  affected: z.array(Resource),
});
export type RefusedWrite = z.infer<typeof RefusedWrite>;
