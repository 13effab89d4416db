// What is recorded about the steps that a user runs.
import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The steps that a request asks a user to run or to undo, by their positions in the plan and in the order to do so. */
export const UserSteps = z.strictObject({
  direction: z.enum(['forward', 'rollback']),
  positions: z.array(z.int().min(0)).min(1),
  /** Set if the steps change nothing, and only their output is wanted. */
  isRead: z.literal(true).exactOptional(),
});
export type UserSteps = z.infer<typeof UserSteps>;

/** A user who will run the steps, and the objections of the policy that they have acknowledged. */
export const Taker = z.strictObject({ by: z.string(), at: Instant, acknowledged: z.array(z.string()) });
export type Taker = z.infer<typeof Taker>;

/** A user's claim to have run the steps. `output` is masked and shortened, and stays untrusted. */
export const UserReport = z.strictObject({ by: z.string(), at: Instant, output: z.string().optional() });
export type UserReport = z.infer<typeof UserReport>;

/** Lists the objections that a user must still acknowledge before the commands are shown to them. */
export function listUnacknowledged(
  { objections = [], takenBy = [] }: { objections?: string[] | undefined; takenBy?: Taker[] | undefined },
  user: string | undefined,
): string[] {
  const acknowledged = takenBy.find(({ by }) => by === user)?.acknowledged ?? [];
  return objections.filter((objection) => !acknowledged.includes(objection));
}
