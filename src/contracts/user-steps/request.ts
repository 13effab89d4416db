import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { RequestBase, Votes } from '../remediation/remediation.ts';
import { UserSteps } from '../remediation/step.ts';
import { UserReport } from './report.ts';

/** A user who will run the steps, and the objections of the policy that they have acknowledged. */
const Taker = z.strictObject({ by: z.string(), at: Instant, acknowledged: z.array(z.string()) });
type Taker = z.infer<typeof Taker>;

/**
 * A request to a user to run steps, or to undo them. With a `confirmation`, a running plan has paused for them. Without
 * one, they are a whole suggested plan. It cannot be approved, and a report never authorizes Mendgate to run anything.
 */
export const UserStepRequest = RequestBase.extend({
  kind: z.literal('user_steps'),
  userSteps: UserSteps,
  /** What the policy has against the steps. A user acknowledges it to see their commands. */
  objections: z.array(z.string()),
  /** The users who have said that they will run the steps, in that order. */
  takenBy: z.array(Taker),
  /** The positions of the steps whose change Mendgate has seen. */
  seen: z.array(z.int().min(0)),
  /** Set with the status `done`, unless Mendgate saw the change before anybody reported it. */
  report: UserReport.optional(),
  /** Set if approvers can let the plan go on without the step. The status `approved` means that they have. */
  skip: Votes.optional(),
});
export type UserStepRequest = z.infer<typeof UserStepRequest>;

/** Lists the objections that a user must still acknowledge before the commands are shown to them. */
export function listUnacknowledged(
  { objections = [], takenBy = [] }: { objections?: string[] | undefined; takenBy?: Taker[] | undefined },
  user: string | undefined,
): string[] {
  const acknowledged = takenBy.find(({ by }) => by === user)?.acknowledged ?? [];
  return objections.filter((objection) => !acknowledged.includes(objection));
}
