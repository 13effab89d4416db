import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import type { Plan } from '../remediation/plan.ts';
import { Episode } from './episode.ts';

/** A fix that a user ran in an earlier incident. It has no command, because one is shown only as the step of a plan. */
export const UserFix = z.strictObject({
  incident: z.string(),
  at: Instant,
  resource: Resource,
  /** The title of the plan, or the note of the user who fixed it another way. It is untrusted. */
  title: z.string(),
  /** Absent if Mendgate saw the change, and nobody reported it. */
  ranBy: z.string().optional(),
  outcome: Episode.shape.outcome,
  /** What the plan changed or, for a fix without one, what changed during the incident. It is untrusted. */
  diff: z.string(),
});
export type UserFix = z.infer<typeof UserFix>;
nameSchema({ UserFix }, 'A fix that a user ran in an earlier incident, with its result.');

/** A user's earlier fix, and the plan that has its steps. */
export interface RecalledFix {
  fix: UserFix;
  plan: Plan;
}
