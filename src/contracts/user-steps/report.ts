// What a user reports about the steps that they were asked to run.
import * as z from 'zod';
import { Instant } from '../common/time.ts';
import type { UserSteps } from '../remediation/step.ts';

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

/**
 * Returns the first step whose command has failed.
 *
 * @param seen - The positions of the steps whose change Mendgate has seen, which counts over a report.
 */
export const findFailedStep = (report: Pick<UserReport, 'steps'> | undefined, seen: readonly number[] = []) =>
  report?.steps?.find(({ number, exitStatus = 0 }) => exitStatus !== 0 && !seen.includes(number - 1));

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
