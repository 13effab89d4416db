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

/** What a user says about the command of one step. */
export const StepReport = z.strictObject({
  number: z.int().min(1).describe('The `number` of the step'),
  exitStatus: z.int().min(0).max(255).optional().describe('Any status but 0 means that the command failed'),
  output: z.string().optional(),
});
export type StepReport = z.infer<typeof StepReport>;

/** A user's claim to have run the steps. All output is masked and shortened, and stays untrusted. */
export const UserReport = z.strictObject({
  by: z.string(),
  at: Instant,
  /** The output that was given for all steps together. */
  output: z.string().optional(),
  /** The steps whose exit status or output is known, in the order in which they were asked for. */
  steps: z.array(StepReport).optional(),
});
export type UserReport = z.infer<typeof UserReport>;

/** Returns the first step whose command has failed. */
export const findFailedStep = (report: Pick<UserReport, 'steps'> | undefined): StepReport | undefined =>
  report?.steps?.find(({ exitStatus = 0 }) => exitStatus !== 0);

/**
 * Whether a report says that the requested step at a position was run and did not fail. A user is expected to stop at
 * the first failure, so a later step counts only with an exit status of its own.
 */
export function isReportedAsDone({ positions }: UserSteps, report: UserReport | undefined, position: number): boolean {
  const exitStatus = report?.steps?.find(({ number }) => number === position + 1)?.exitStatus;
  if (report === undefined || exitStatus !== undefined) return exitStatus === 0;
  const failed = findFailedStep(report);
  return failed === undefined || positions.indexOf(position) < positions.indexOf(failed.number - 1);
}

/** Lists the objections that a user must still acknowledge before the commands are shown to them. */
export function listUnacknowledged(
  { objections = [], takenBy = [] }: { objections?: string[] | undefined; takenBy?: Taker[] | undefined },
  user: string | undefined,
): string[] {
  const acknowledged = takenBy.find(({ by }) => by === user)?.acknowledged ?? [];
  return objections.filter((objection) => !acknowledged.includes(objection));
}
