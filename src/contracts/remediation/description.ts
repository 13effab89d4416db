import type { Plan, Risk } from './plan.ts';
import type { PlanStep } from './step.ts';

/** The risk that users are shown. The policy, the quorum and JSON use only the action's `Risk`. */
export type ShownRisk = Risk | 'elevated';

/** Returns the risk to show. An action's risk does not include effects that need confirmation, so it is then never `low`. */
export const getShownRisk = (risk: Risk, needsConfirmation = false): ShownRisk =>
  risk === 'low' && needsConfirmation ? 'elevated' : risk;

/** Returns the risk to show for a plan. */
export const getPlanRisk = ({ action, toConfirm }: Plan): ShownRisk =>
  getShownRisk(action.risk, toConfirm !== undefined);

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
