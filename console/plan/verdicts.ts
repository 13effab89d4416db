import type { DecisionRequest } from '../../src/contracts/api/approvals.ts';

/** An approver's response to an approval request. */
export type Verdict = DecisionRequest['verdict'];

interface VerdictLabels {
  title: string;
  button: string;
  description: string;
  success: string;
  needsReason: boolean;
}

export const verdictLabels: Readonly<Record<Verdict, VerdictLabels>> = {
  approved: {
    title: 'Approve this plan?',
    button: 'Approve',
    description:
      'Mendgate revalidates the preconditions, runs this exact plan once and verifies recovery. If the workload does not recover, the change is rolled back.',
    success: 'Approved',
    needsReason: false,
  },
  rejected: {
    title: 'Reject this plan?',
    button: 'Reject',
    description: 'The plan will not run. The incident continues without it.',
    success: 'Rejected',
    needsReason: false,
  },
  need_more_info: {
    title: 'Request more information',
    button: 'Ask',
    description: 'Your question is shown with the plan, and the request stays pending.',
    success: 'Question sent',
    needsReason: true,
  },
};
