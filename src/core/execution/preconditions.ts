import type { Plan } from '../../contracts/remediation/plan.ts';
import type { PolicyRecord } from '../../contracts/remediation/policy.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { describeReason } from '../../views/remediation/approval-reasons.ts';
import type { RevalidationResult } from '../diagnosis/revalidate.ts';
import { computePlanHash } from '../planning/plan-hash.ts';

/** The result of the final checks before execution. */
export type PreconditionBranch = 'valid' | 'gone' | 'changed' | 'unknown' | 'stopped' | 'refused' | 'needs_approval';

/**
 * Decides whether a plan can be executed now. A plan that is no longer needed is withdrawn whether or not it was
 * approved. While the problem may return, the branch is `quiet` instead: the plan neither runs nor ends.
 *
 * @param options - `approved` is the approved plan hash, or undefined without an approval.
 */
export function checkPreconditions(options: {
  plan: Plan;
  cluster?: string | undefined;
  /** The result of checking each precondition against fresh evidence. */
  results: readonly RevalidationResult[];
  policy: Pick<PolicyRecord, 'verdict' | 'grounds' | 'overruled'>;
  /** What the safety check now has against the plan. */
  objection?: string | undefined;
  approved: string | undefined;
  stopped: boolean;
  /** Why the approval, by users or by the policy, no longer counts. */
  lapse?: string | undefined;
  /** Set if an alert fires, and the problem has not been absent for long enough to have ended. */
  mayReturn?: boolean;
}): { branch: PreconditionBranch | 'quiet'; message: string; hasLapsed?: true } {
  const { plan, results, policy, approved, stopped, lapse = stopped ? 'the kill switch is on' : undefined } = options;
  const awaitsApproval = policy.verdict === 'needs_approval' && approved === undefined;
  // The kill switch blocks execution but leaves pending approval requests open.
  if (stopped && !awaitsApproval && approved === undefined)
    return { branch: 'stopped', message: 'the kill switch is on' };
  if (policy.verdict === 'refuse')
    return { branch: 'refused', message: `the current policy does not allow this plan. ${describeReason(policy)}` };
  if (policy.verdict === 'suggest') return { branch: 'changed', message: 'Mendgate may no longer run the plan itself' };
  if (approved !== undefined && approved !== computePlanHash(plan, options.cluster))
    return { branch: 'changed', message: 'the plan is not the one that was approved' };
  for (const result of results) {
    // An evidence gap is not a reason to withdraw a pending approval request.
    if (result.is === 'unknown' && awaitsApproval) continue;
    if (options.mayReturn && isQuiet(result)) {
      if (awaitsApproval) continue;
      return { branch: 'quiet', message: 'an alert is still firing, but the problem does not show at the moment' };
    }
    // A workload that was deleted or scaled to zero has not recovered.
    if (result.is === 'gone' && result.state !== 'healthy')
      return { branch: 'refused', message: `the plan no longer applies: ${result.message}` };
    if (result.is !== 'valid') return { branch: result.is, message: result.message };
  }
  if (options.objection !== undefined) return { branch: 'changed', message: options.objection };
  // Enforce the approval requirement regardless of how the workflow reached this step.
  if (awaitsApproval) return { branch: 'needs_approval', message: 'the policy requires approval of this plan' };
  if (lapse !== undefined) return { branch: 'changed', message: lapse, hasLapsed: true };
  return { branch: 'valid', message: 'all preconditions are met' };
}

/** Whether a check found neither the problem nor another one in its place. */
const isQuiet = (result: RevalidationResult): boolean =>
  (result.is === 'gone' && result.state === 'healthy') || (result.is === 'changed' && result.signal === 'gone');

/** Maps the result of the check to the remediation's next status or outcome. */
export function toRemediationUpdate(branch: PreconditionBranch, message: string): Partial<Remediation> {
  switch (branch) {
    case 'valid':
      return { status: 'running', reason: 'running' };
    case 'changed':
      return { status: 'planning', reason: message };
    case 'needs_approval':
      return { status: 'waiting' };
    case 'gone':
      return { outcome: 'withdrawn', reason: `withdrawn because the problem no longer shows: ${message}` };
    case 'unknown':
      return { outcome: 'failed', reason: `could not revalidate the preconditions: ${message}` };
    case 'refused':
      return { outcome: 'refused', reason: message };
    case 'stopped':
      return { outcome: 'stopped', reason: message };
  }
}
