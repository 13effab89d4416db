import type { ApprovalRequestView, ApprovalSummary } from '../../contracts/api/incidents.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { ApprovalStatus, type Proposal } from '../../contracts/remediation/remediation.ts';
import { type AnyRequest, toBallot } from '../../shared/remediation/request.ts';

/** Requests with these statuses do not count toward `all_approved` or `any_rejected`. */
const excludedStatuses: ReadonlySet<ApprovalStatus> = new Set(['superseded', 'withdrawn']);

/** Summarizes an incident's approval requests by status. */
export function summarizeApprovals(options: {
  incident: Incident;
  approvalRequests: readonly ApprovalRequestView[];
  proposals: readonly Proposal[];
  formatName(approvalRequest: Pick<AnyRequest, 'incident' | 'id'>): string;
}): ApprovalSummary {
  const { incident, approvalRequests, proposals, formatName } = options;
  const countByStatus = (status: ApprovalStatus) =>
    approvalRequests.filter((approvalRequest) => approvalRequest.status === status).length;
  const counts = Object.fromEntries(
    ApprovalStatus.options.map((status) => [status, countByStatus(status)]),
  ) as ApprovalSummary['counts'];
  const counted = approvalRequests.filter(
    (approvalRequest) => approvalRequest.kind !== 'confirmation' && !excludedStatuses.has(approvalRequest.status),
  );
  const titles = new Map(proposals.map((proposal) => [proposal.id, proposal.plan.title]));
  return {
    incident: incident.id,
    status: incident.status,
    counts,
    // A user who has run a suggested plan has agreed to it.
    all_approved: counted.length > 0 && counted.every(({ status }) => status === 'approved' || status === 'done'),
    any_rejected: counted.some((approvalRequest) => approvalRequest.status === 'rejected'),
    approvalRequests: approvalRequests.map((approvalRequest) => ({
      approvalRequest: formatName(approvalRequest),
      proposal: approvalRequest.proposal,
      title: titles.get(approvalRequest.proposal) ?? approvalRequest.proposal,
      status: approvalRequest.status,
      approvals: approvalRequest.approvals.length,
      requiredApprovals: approvalRequest.requiredApprovals,
      expiresAt: approvalRequest.expiresAt,
    })),
  };
}

/** Returns what the API shows of a stored request. It has one shape for both types, and no task token. */
export function toRequestFields(request: AnyRequest): ApprovalRequestView {
  const { encryptedToken: _token, ...ballot } = toBallot(request);
  if (ballot.kind !== 'user_steps') return ballot;
  const { skip: _skip, objections, takenBy, seen, ...fields } = ballot;
  return {
    ...fields,
    kind: fields.confirmation ? 'confirmation' : 'suggestion',
    ...(objections.length > 0 && { objections }),
    ...(takenBy.length > 0 && { takenBy }),
    ...(seen.length > 0 && { seen }),
  };
}
