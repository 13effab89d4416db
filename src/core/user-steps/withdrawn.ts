// A suggestion is withdrawn at one moment and planned again at another. A user can change its target in between.

import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { isReportedAsDone } from '../../contracts/user-steps/report.ts';
import type { UserStepRequest } from '../../contracts/user-steps/request.ts';
import type { StepState } from '../execution/executors/executor.ts';
import { type ObservePorts, observeSteps } from './observe.ts';

/**
 * Looks once more at the targets of a suggestion that Mendgate has withdrawn.
 *
 * @returns `run` if a user has run all of its steps after all, and `edited` if they have changed a target in another way.
 */
export async function findUserChange(
  ports: ObservePorts,
  proposal: Proposal,
  { userSteps, report }: UserStepRequest,
): Promise<'run' | 'edited' | undefined> {
  const states = await observeSteps(userSteps, { ports, proposal });
  const hasRun = ({ is }: StepState, order: number) =>
    is === 'applied' || (is === 'unknown' && isReportedAsDone(userSteps, report, userSteps.positions[order] ?? 0));
  if (states.every(hasRun)) return 'run';
  const isEdited = states[0]?.is === 'applied' || states.some((state) => state.is === 'stale' && state.isEdited);
  return isEdited ? 'edited' : undefined;
}
