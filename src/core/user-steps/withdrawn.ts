// A suggestion is withdrawn at one moment and planned again at another. A user can change its target in between.

import type { Instant } from '../../contracts/common/time.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { UserStepRequest } from '../../contracts/user-steps/request.ts';
import { concludeUserSteps } from './conclude.ts';
import { type ObservePorts, observeSteps } from './observe.ts';

/**
 * Looks once more at the targets of a suggestion that Mendgate has withdrawn.
 *
 * @returns `run` if a user has run its steps after all, and `edited` if they have changed a target in another way.
 */
export async function findUserChange(
  ports: ObservePorts,
  proposal: Proposal,
  { userSteps, report }: UserStepRequest,
  now: Instant,
): Promise<'run' | 'edited' | undefined> {
  const states = await observeSteps(userSteps, { ports, proposal });
  if (concludeUserSteps({ plan: proposal.plan, userSteps, states, report, now })?.hasStarted) return 'run';
  return states.some(({ is }) => is === 'stale') ? 'edited' : undefined;
}
