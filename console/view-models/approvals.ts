import { type ApprovalDetails, toApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { getRiskRank } from '../../src/contracts/remediation/plan.ts';

/** The result for one plan in a bulk decision. */
export type BulkDecisionResult = { title: string; status: string } | { title: string; error: string };

/** Summarizes a bulk decision, listing the plans that were skipped or need another approval. */
export function summarizeDecisions(
  results: readonly BulkDecisionResult[],
  verdict: 'approved' | 'rejected',
): { type: 'success' | 'warning'; header: string; lines: string[] } {
  const skipped = results.flatMap((result) =>
    'error' in result ? [`Skipped: ${result.title} (${result.error})`] : [],
  );
  const recorded = results.length - skipped.length;
  const pending = results.flatMap((result) =>
    'status' in result && result.status === 'pending' ? [`Needs another approval: ${result.title}`] : [],
  );
  return {
    type: skipped.length > 0 ? 'warning' : 'success',
    header: `${verdict === 'approved' ? 'Approved' : 'Rejected'}: ${recorded} of ${results.length}`,
    lines: [...pending, ...skipped],
  };
}

/** Whether a user cannot approve a plan because they submitted it or asked for it. */
export const isBarredAuthor = ({ submittedBy, askedBy = [], singleApprover }: ApprovalDetails, user: string): boolean =>
  [submittedBy, ...askedBy].includes(user) && singleApprover !== user;

/** Returns an incident's unexpired pending approval requests with their plans, highest risk first. */
export function listPendingApprovals(details: IncidentDetails, now: string, viewer?: string): ApprovalDetails[] {
  return details.approvalRequests
    .flatMap((request): ApprovalDetails[] => {
      const proposal = details.proposals.find((item) => item.id === request.proposal);
      const isPending = (request.status === 'pending' || request.status === 'info_needed') && request.expiresAt > now;
      if (!isPending || proposal === undefined) return [];
      return [
        toApprovalDetails(request, proposal, details.incident, {
          done: details.overview.done,
          operations: details.operations,
          decisions: details.decisions,
          viewer,
        }),
      ];
    })
    .toSorted(
      (a, b) => getRiskRank(b.plan.action.risk) - getRiskRank(a.plan.action.risk) || (a.openedAt < b.openedAt ? -1 : 1),
    );
}
