import { restoresHistory } from '../../contracts/changes/revert.ts';
import type { ActionCall } from '../../contracts/remediation/plan.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import type { Action } from './action.ts';

/** These decide what may run or connect, beyond one workload. */
const sensitiveKinds = ['NetworkPolicy', 'ServiceAccount', 'Node', 'ResourceQuota', 'LimitRange'];
/** The fields that give a pod an identity or privileges, or expose a Service. */
const sensitiveField =
  /[/"](?:securityContext|serviceAccount\w*|automountServiceAccountToken|host(?:Path|Network|PID|IPC|Port)|externalIPs|loadBalancerSourceRanges|tls)[/"]|"\/spec\/type"/;

/** Returns the risk of a plan. Returning to an earlier state can touch any field, so its risk follows from its steps. */
export const assessRisk = ({ id, risk }: Action, steps: readonly PlanStep[]): ActionCall['risk'] =>
  restoresHistory(id) && steps.some(isSensitive) ? 'high' : risk;

function isSensitive(step: PlanStep): boolean {
  if (step.type === 'git.change') return isSensitive(step.equivalent);
  if (sensitiveKinds.includes(step.ref.kind)) return true;
  // Anything else that is created again runs code or accepts requests.
  if (step.type === 'kubernetes.create') return step.ref.kind !== 'ConfigMap';
  return step.type === 'kubernetes.patch' && sensitiveField.test(JSON.stringify(step.changes));
}
