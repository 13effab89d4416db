import { getOutcomeName, type Remediation } from '../../src/contracts/remediation/remediation.ts';

/** The status icon and label of each outcome. */
export const outcomeLabels = {
  pending: ['in-progress', 'in progress'],
  recovered: ['success', 'recovered'],
  mitigated: ['info', 'mitigated'],
  kept: ['warning', 'kept, not enough'],
  unverified: ['warning', 'applied, not verified'],
  recurred: ['warning', 'did not last: the problem returned'],
  rolled_back: ['warning', 'rolled back: did not recover'],
  rejected: ['stopped', 'rejected'],
  expired: ['stopped', 'expired: no decision in time'],
  withdrawn: ['stopped', 'withdrawn: no longer needed'],
  refused: ['error', 'refused'],
  failed: ['error', 'failed'],
  stopped: ['stopped', 'stopped by the kill switch'],
} as const satisfies Record<ReturnType<typeof getOutcomeName>, readonly [string, string]>;

/**
 * Describes what has followed an approval request that is closed. The reason of an unfinished remediation is left out,
 * because it still describes the request until the workflow has read the decision.
 */
export function describeOutcome(remediation: Pick<Remediation, 'status' | 'outcome' | 'recovery' | 'reason'>): string {
  const { status, reason } = remediation;
  const outcome = getOutcomeName(remediation);
  if (outcome !== 'pending') return `Result: ${outcomeLabels[outcome][1]}. Details: ${reason}`;
  if (status === 'running') return 'The fix is running.';
  return status === 'verifying'
    ? 'The fix was applied. Mendgate is verifying recovery.'
    : 'The next step will appear here.';
}
