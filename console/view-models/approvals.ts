import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { Header } from '../../src/contracts/incidents/header.ts';
import { hasEnded } from '../../src/contracts/incidents/lifecycle.ts';
import { getRiskRank } from '../../src/contracts/remediation/plan.ts';
import type { Proposal } from '../../src/contracts/remediation/remediation.ts';
import { toApprovalDetails } from '../../src/views/api/approvals.ts';
import type { PlanContext } from '../../src/views/decision/section.ts';
import { isAsking, isStale } from '../../src/views/decision/steps.ts';
import { describeHeader, listWhyLines } from '../../src/views/incidents/header.ts';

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

type RequestView = IncidentDetails['approvalRequests'][number];

function joinRequest(details: IncidentDetails, request: RequestView, viewer?: string): ApprovalDetails | undefined {
  const { incident, rejections, operations, decisions } = details;
  const proposal = details.proposals.find(({ id }) => id === request.proposal);
  return proposal && toApprovalDetails(request, proposal, incident, { rejections, operations, decisions, viewer });
}

/** Returns a plan that no longer waits for an answer, with how its suggestion ended and which of its steps have run. */
export function getPlanContext(details: IncidentDetails, proposal: Proposal): PlanContext {
  const { kind, status, userSteps, report, seen, withdrawnBecause } =
    details.approvalRequests.find((request) => request.proposal === proposal.id && request.kind === 'suggestion') ?? {};
  const operations = details.operations.filter((operation) => operation.proposal === proposal.id);
  if (kind === undefined || isAsking({ kind, status })) return { ...proposal, operations };
  return { ...proposal, operations, kind, status, userSteps, report, seen, withdrawnBecause };
}

/** Returns the last request for a user's steps that has ended, if it became stale after somebody had taken it. */
export function findWithdrawnSteps(details: IncidentDetails): ApprovalDetails | undefined {
  const { status } = details.incident;
  if (status === 'running' || hasEnded(status)) return undefined;
  const last = details.approvalRequests
    .filter((request) => request.userSteps !== undefined && !isAsking(request))
    .toSorted((a, b) => a.openedAt.localeCompare(b.openedAt))
    .at(-1);
  return last && isStale(last) && last.takenBy ? joinRequest(details, last) : undefined;
}

/** Lists the requests whose steps a user has reported, and whose change Mendgate has not seen yet. */
export const listUnseenReports = (details: IncidentDetails, viewer: string): ApprovalDetails[] =>
  details.approvalRequests
    .filter(({ status }) => status === 'done')
    .flatMap((request) => joinRequest(details, request, viewer) ?? [])
    .filter(({ steps }) => steps.some(({ asked }) => asked));

/**
 * Returns an incident's unexpired open requests with their plans, highest risk first.
 *
 * @param viewer - The ID of the signed-in user, whose acknowledgments reveal commands.
 */
export function listPendingApprovals(details: IncidentDetails, now: string, viewer?: string): ApprovalDetails[] {
  return details.approvalRequests
    .filter((request) => isAsking(request) && request.expiresAt > now)
    .flatMap((request) => joinRequest(details, request, viewer) ?? [])
    .toSorted(
      (a, b) => getRiskRank(b.plan.action.risk) - getRiskRank(a.plan.action.risk) || (a.openedAt < b.openedAt ? -1 : 1),
    );
}

/** An open request, as the page of its incident shows it. */
export interface PendingPlan {
  request: ApprovalDetails;
  header: Header;
  /** Set if its Why is not that of the plan above it. The first plan's Why is at the top of the page. */
  hasOwnReason: boolean;
}

/** Like `listPendingApprovals`, with the header of each plan. */
export function listPendingPlans(details: IncidentDetails, now: string, viewer: string): PendingPlan[] {
  const plans = listPendingApprovals(details, now, viewer).map((request) => ({
    request,
    header: describeHeader(details.incident, details.overview, { ...request, id: request.proposal }),
  }));
  const reasons = plans.map(({ header: { why } }) => listWhyLines({ why, evidence: [] }).join());
  const shared = plans[0]?.header.evidence.map((item) => JSON.stringify(item)) ?? [];
  return plans.map(({ request, header }, index) => ({
    // The attempts and some of the evidence are those of the incident, so they are listed once.
    request: index === 0 ? request : { ...request, earlierAttempts: undefined },
    header:
      index === 0
        ? header
        : { ...header, evidence: header.evidence.filter((item) => !shared.includes(JSON.stringify(item))) },
    hasOwnReason: index > 0 && reasons[index] !== reasons[index - 1],
  }));
}
