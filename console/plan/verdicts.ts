import type { ApprovalDetails, DecisionChoice } from '../../src/contracts/api/approvals.ts';
import { skipChoice } from '../../src/contracts/remediation/remediation.ts';
import { hasVerification } from '../../src/views/remediation/description.ts';

/** An approver's response to an approval request. */
export type Verdict = Exclude<DecisionChoice, 'need_more_info'>;

interface VerdictLabels {
  title: string;
  button: string;
  description?: string;
  success: string;
}

const verdictLabels: Readonly<Record<Exclude<Verdict, 'kept' | 'skipped'>, VerdictLabels>> = {
  approved: {
    title: 'Approve this plan?',
    button: 'Approve',
    description: 'Mendgate checks that this plan still applies, and runs it once.',
    success: 'Approved',
  },
  rejected: {
    title: 'Reject this plan?',
    button: 'Reject',
    description:
      'The plan will not run. Mendgate offers its next fix, if it has one. While alerts fire, the incident stays active.',
    success: 'Rejected',
  },
};

/** Returns the wording for a verdict. For a question about a running plan, it names what the answer does. */
export function getVerdictLabels({ confirmation, plan }: ApprovalDetails, verdict: Verdict): VerdictLabels {
  if (confirmation === undefined && verdict === 'approved' && hasVerification(plan)) {
    const { approved } = verdictLabels;
    return { ...approved, description: `${approved.description} It then checks the result.` };
  }
  if (confirmation === undefined) return verdictLabels[verdict === 'approved' ? verdict : 'rejected'];
  const { label } = { ...confirmation, kept: confirmation.expired, skipped: skipChoice }[verdict];
  return {
    title: `${label}?`,
    button: label,
    success: 'Answered',
  };
}
