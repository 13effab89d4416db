import type { ProposalProgress, SubmissionStatus } from '../../../contracts/api/submissions.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { ApprovalRequest, Proposal, Remediation } from '../../../contracts/remediation/remediation.ts';
import { deriveApprovalId, formatApprovalName } from '../../approvals/requests.ts';
import { loadRemediationContext } from '../../incidents/remediation.ts';
import { requireIncident } from '../../incidents/transitions.ts';
import type { Store } from '../../ports.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas } from '../../store/schemas.ts';

const describeNewProposal = ({ id, remediation, plan }: Proposal): ProposalProgress => ({
  id,
  remediation,
  title: plan.title,
  risk: plan.action.risk,
  diff: plan.diff,
  status: 'checking',
  reason: 'waiting for the dry run',
  approvedBy: [],
});

/** Describes a submission without reading it back: a failed read would make the caller submit it again. */
export const describeNewSubmission = ({ id, project }: Incident, proposals: readonly Proposal[]): SubmissionStatus => ({
  incident: id,
  project,
  done: false,
  succeeded: false,
  proposals: proposals.map(describeNewProposal),
});

/**
 * Reads the progress of an incident's current plans.
 *
 * @throws MendgateError `NotFound` if the incident does not exist.
 */
export async function loadSubmissionStatus(store: Store, tenant: string, incident: string): Promise<SubmissionStatus> {
  const { project, status, closedAs, remediations } = (await requireIncident(store, { tenant, incident })).value;
  const proposals = await Promise.all(
    remediations.map(async (id): Promise<ProposalProgress> => {
      const { remediation, proposal } = await loadRemediationContext(store, { tenant, incident, remediation: id });
      const key = keys.approvalRequest(tenant, incident, deriveApprovalId(proposal.value.id));
      const request = (await loadItem(store, schemas.approvalRequest, key))?.value;
      return {
        ...describeNewProposal(proposal.value),
        status: getStatus(remediation.value, request),
        reason: remediation.value.reason,
        ...(request && { approvalRequest: formatApprovalName(request), approvedBy: request.approvals }),
        ...(request?.status === 'info_needed' && { question: request.question }),
      };
    }),
  );
  const done = status === 'recovered' || status === 'closed' || status === 'escalated';
  // A plan that is not verified closes its incident only if it had no symptom to end.
  const wereApplied =
    proposals.length > 0 && proposals.every((item) => item.status === 'recovered' || item.status === 'unverified');
  const succeeded = status === 'recovered' || (status === 'closed' && closedAs === undefined && wereApplied);
  return { incident, project, done, succeeded, proposals };
}

function getStatus({ status, outcome }: Remediation, request: ApprovalRequest | undefined): ProposalProgress['status'] {
  if (status === 'ended') return outcome;
  if (status === 'running' || status === 'verifying') return status;
  return request === undefined || request.status === 'superseded' ? 'checking' : request.status;
}
