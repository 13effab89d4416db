import type { ProposalProgress, SubmissionStatus } from '../../../../contracts/api/submissions.ts';
import type { Incident } from '../../../../contracts/incidents/incident.ts';
import { isSettled } from '../../../../contracts/incidents/lifecycle.ts';
import { isHealthyAgain, type Proposal, type Remediation } from '../../../../contracts/remediation/remediation.ts';
import { type AnyRequest, toBallot } from '../../../../shared/remediation/request.ts';
import { getPlanLabel, planLabels } from '../../../../views/incidents/lifecycle.ts';
import { summarizeSafety } from '../../../../views/remediation/safety.ts';
import { assessQuorum, loadRoster, type Roster } from '../../../approvals/quorum.ts';
import { deriveApprovalId, formatApprovalName, isOpen } from '../../../approvals/requests.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { keys } from '../../../platform/store/keys.ts';
import { loadItem } from '../../../platform/store/read.ts';
import { anyRequest } from '../../../platform/store/schemas.ts';
import { loadRemediationView } from '../../delays.ts';
import { loadRemediationContext } from '../../remediation.ts';
import type { ViewPorts } from '../../request-view.ts';
import { requireIncident } from '../../transitions.ts';

type StatusPorts = Pick<Ports, 'store' | 'settings'>;

const describeNewProposal = ({ id, remediation, plan }: Proposal): ProposalProgress => ({
  id,
  remediation,
  title: plan.title,
  level: summarizeSafety(plan).level,
  risk: plan.action.risk,
  ...(plan.toConfirm && { needsConfirmation: true }),
  diff: plan.diff,
  status: 'checking',
  label: planLabels.planning.name,
  reason: 'waiting for the dry run',
  approvedBy: [],
});

/** Says who can approve a plan whose request has yet to open. */
async function forecastQuorum({ store, settings }: StatusPorts, roster: Roster, proposal: Proposal) {
  const { approvals } = (await settings.read(proposal.tenant, 'workflow')).value;
  const terms = {
    requiredApprovals: approvals?.[proposal.plan.action.risk] ?? 1,
    openedAt: proposal.createdAt,
    onlyApprover: roster.onlyApprover,
  };
  return assessQuorum(store, roster, terms, proposal);
}

/** Describes a submission that has just been stored. It never fails, because the caller would then submit it again. */
export async function describeNewSubmission(
  ports: StatusPorts,
  { id, tenant, project }: Incident,
  proposals: readonly Proposal[],
): Promise<SubmissionStatus> {
  const quorums = await loadRoster(ports.store, tenant)
    .then((roster) => Promise.all(proposals.map((proposal) => forecastQuorum(ports, roster, proposal))))
    .catch(() => []);
  return {
    incident: id,
    project,
    done: false,
    succeeded: false,
    proposals: proposals.map((proposal, index) => ({ ...describeNewProposal(proposal), ...quorums[index] })),
  };
}

/**
 * Reads the progress of an incident's current plans.
 *
 * @throws MendgateError `NotFound` if the incident does not exist.
 */
export async function loadSubmissionStatus(
  ports: ViewPorts,
  tenant: string,
  incident: string,
): Promise<SubmissionStatus> {
  const { store, site } = ports;
  const { project, status, remediations } = (await requireIncident(store, { tenant, incident })).value;
  const roster = await loadRoster(store, tenant, site);
  const proposals = await Promise.all(
    remediations.map(async (id): Promise<ProposalProgress> => {
      const { remediation, proposal } = await loadRemediationContext(store, { tenant, incident, remediation: id });
      const key = keys.approvalRequest(tenant, incident, deriveApprovalId(proposal.value.id));
      const request = (await loadItem(store, anyRequest, key))?.value;
      return {
        ...describeNewProposal(proposal.value),
        ...describeStatus(remediation.value, request),
        reason: (await loadRemediationView(ports, remediation.value)).reason,
        ...(request && { approvalRequest: formatApprovalName(request), approvedBy: toBallot(request).approvals }),
        ...(request?.status === 'info_needed' && { question: request.question }),
        ...(request && isOpen(request) && (await assessQuorum(store, roster, toBallot(request), proposal.value))),
      };
    }),
  );
  return { incident, project, done: isSettled(status), succeeded: isHealthyAgain(status), proposals };
}

/** Until a plan starts, it has the status of its approval request. */
function describeStatus(remediation: Remediation, request: AnyRequest | undefined) {
  const { status, outcome } = remediation;
  if (status !== 'planning' && status !== 'waiting')
    return { status: status === 'ended' ? outcome : status, label: getPlanLabel(remediation).name };
  if (request === undefined || request.status === 'superseded' || request.status === 'done') return {};
  if (request.kind === 'user_steps' && request.status === 'pending')
    return { status: request.status, label: planLabels.suggested.name };
  return { status: request.status, label: planLabels[request.status].name };
}
