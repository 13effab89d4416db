import type { Plan, Risk } from '../../contracts/remediation/plan.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';

/**
 * Returns the risk to show in a plan's details. An action's risk does not include effects that need confirmation, so it
 * is then never `low`. The policy, the quorum and JSON use only the action's risk.
 */
export const getPlanRisk = ({ action: { risk }, toConfirm }: Plan): Risk | 'elevated' =>
  risk === 'low' && toConfirm !== undefined ? 'elevated' : risk;

/** Returns where a step outside Kubernetes and AWS runs, such as `root@db-1:22`. */
export function getHost(step: PlanStep, direction: 'forward' | 'rollback' = 'forward'): string | undefined {
  if (step.type === 'docker.change') return "the Mendgate server's Docker Engine";
  if (step.type !== 'runbook.step') return undefined;
  return (direction === 'forward' ? step.connection : step.rollbackConnection)?.address;
}

/** Whether anything checks the result of a plan. Only a runbook can be without checks. */
export const hasVerification = ({ verification, steps }: Plan): boolean =>
  verification.type !== 'runbook' ||
  verification.checks.length > 0 ||
  Boolean(verification.probes?.length) ||
  steps.some(({ type }) => type.startsWith('kubernetes.'));
