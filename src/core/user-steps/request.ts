// A suggested plan, a read, a pause at a user's step and the undo of one are all the same request for some of a plan's steps.

import type { Proposal, RequestBase } from '../../contracts/remediation/remediation.ts';
import { isReadPlan, type UserSteps } from '../../contracts/remediation/step.ts';
import type { UserStepRequest } from '../../contracts/user-steps/request.ts';

/** Returns the steps that a proposal's current request asks a user to run, if it does. */
export function getRequestedSteps({ plan, policy, confirmation }: Proposal): UserSteps | undefined {
  if (confirmation !== undefined) return confirmation.userSteps;
  if (policy?.verdict !== 'suggest') return undefined;
  return { direction: 'forward', positions: [...plan.steps.keys()], ...(isReadPlan(plan) && { isRead: true }) };
}

/** Whether a request is for a whole plan. That plan has not started, and starts when a user has run it. */
export const isSuggestion = ({ confirmation }: Pick<UserStepRequest, 'confirmation'>): boolean =>
  confirmation === undefined;

/**
 * Creates the request for some steps. Its objections have yet to be found.
 *
 * @param approvalsToSkip - Set if approvers can let the plan go on without the step.
 */
export const createUserStepRequest = (
  base: RequestBase,
  userSteps: UserSteps,
  approvalsToSkip: number | undefined,
): UserStepRequest => ({
  ...base,
  kind: 'user_steps',
  userSteps,
  objections: [],
  takenBy: [],
  seen: [],
  ...(approvalsToSkip && { skip: { approvals: [], requiredApprovals: 1, approvalsToSkip } }),
});
