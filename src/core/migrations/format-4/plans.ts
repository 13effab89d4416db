import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { ApprovalRequest, OperationRecord, Proposal } from '../../../contracts/remediation/remediation.ts';
import { deriveNotificationId, isOpen } from '../../approvals/requests.ts';
import { createEmptyState } from '../../evidence/state/cluster-state.ts';
import { getOperationKey } from '../../execution/operation-records.ts';
import { findInconsistency } from '../../planning/consistency/find-inconsistency.ts';
import { checkWithoutObjects } from '../../planning/consistency/rating.ts';
import { computePlanHash } from '../../planning/plan-hash.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion } from '../migration.ts';
import { renameActions } from './renamed-actions.ts';

/** What let an unsigned decision lapse. */
interface Validity {
  credentialId?: string;
  isFromSlack?: boolean;
  revocations?: number;
  stops?: number;
}

interface Check {
  definition: { name: string; run?: string; sql?: string };
}

interface Question {
  approved: { label: string };
}

export interface EarlierProposal {
  cluster?: string;
  status: string;
  createdAt: string;
  stops?: number;
  stopRequest?: Validity;
  confirmation?: Question | undefined;
  plan: {
    preview: string;
    steps: { type: string; pullRequest?: object }[];
    verification: { type: string; checks?: Check[] };
  };
}

export const convertDecision = ({ credentialId: _c, isFromSlack: _i, revocations: _r, stops: _s, ...kept }: Validity) =>
  kept;

export const convertRemediation = ({ execution: _, ...kept }: { execution?: string }): object => kept;

/** Whether a user had to commit the step's change. */
const isManualCommit = ({ type, pullRequest }: EarlierProposal['plan']['steps'][number]): boolean =>
  type === 'git.change' && pullRequest === undefined;

/** A choice that leads to a write can have only certain labels. */
const convertQuestion = (question: Question | undefined) =>
  question?.approved.label === 'Done: continue'
    ? { ...question, approved: { ...question.approved, label: 'I ran it' } }
    : question;

const addPreview = (check: Check) => ({
  ...check,
  preview: check.definition.run ?? check.definition.sql ?? check.definition.name,
});

/** A proposal keeps its hash, which its decisions and audit entries name. */
export function convertProposal(proposal: EarlierProposal): { plan: Plan } {
  const { stops: _, stopRequest, ...kept } = renameActions(proposal);
  const { preview, steps, verification, ...plan } = kept.plan;
  const { type, checks } = verification;
  const firstCommit = steps.findIndex(isManualCommit);
  // Only the schema of the current format checks the result.
  const converted = {
    ...plan,
    steps: steps.map((step, index) => (index === firstCommit && preview ? { ...step, patch: preview } : step)),
    verification: { ...verification, type: type === 'none' ? 'alerts' : type, checks: checks?.map(addPreview) },
  } as Plan;
  const fields = {
    stopRequest: stopRequest && convertDecision(stopRequest),
    confirmation: convertQuestion(kept.confirmation),
  };
  return {
    ...kept,
    ...fields,
    plan: kept.status === 'waiting' ? addNewWarnings(converted, kept.createdAt) : converted,
  };
}

/** A plan that waits for approval gets the warnings of the rules that are new, or it could not be approved. */
function addNewWarnings(plan: Plan, createdAt: string): Plan {
  const { warnings: earlier = [] } = plan;
  const { warnings: found } = checkWithoutObjects(plan, createEmptyState(createdAt));
  const warnings = [...earlier, ...found.filter(({ rule }) => !earlier.some((other) => other.rule === rule))];
  const toConfirm = warnings.filter(({ needsConfirmation }) => needsConfirmation).map(({ message }) => message);
  return { ...plan, ...(warnings.length > 0 && { warnings }), ...(toConfirm.length > 0 && { toConfirm }) };
}

/** Whether a plan that waits for approval can still get it. A runbook and a manual commit are planned differently. */
export function isApprovable(proposal: EarlierProposal): boolean {
  const { plan } = convertProposal(proposal);
  if (plan.runbook || proposal.plan.steps.some(isManualCommit)) return false;
  return findInconsistency(plan, createEmptyState(proposal.createdAt)) === undefined;
}

/**
 * An open request gets the present hash of its plan, which the links in its emails do not have, so it is sent again. Its
 * votes were not signed, so they no longer count.
 */
export const convertRequest: Conversion<ApprovalRequest> = async (record, { read, now }) => {
  const { tenant, incident, id, proposal: proposalId, kind, confirmation } = record.body;
  const body = { ...record.body, confirmation: convertQuestion(confirmation) };
  if (!isOpen(record.body) || kind !== 'plan_approval') return [{ ...record, body }];
  const proposal = await read<EarlierProposal>(keys.proposal(tenant, incident, proposalId));
  if (proposal === undefined || !isApprovable(proposal)) return [{ ...record, body }];
  const { plan } = convertProposal(proposal);
  const row = { kind: 'notify', id: deriveNotificationId(id), tenant, incident, at: now, approvalRequest: id };
  return [
    { ...record, body: { ...body, planHash: computePlanHash(plan, proposal.cluster), approvals: [] } },
    { ...keys.outbox(tenant, incident, row.id), type: 'OUTBOX', body: row },
  ];
};

type Notification = Pick<ApprovalRequest, 'tenant' | 'incident'> & { approvalRequest: string };

/** Forgets the emails of an open request, so that each approver gets a new link. */
export const convertNotification: Conversion<Notification> = async (record, { read }) => {
  const { tenant, incident, approvalRequest } = record.body;
  const request = await read<ApprovalRequest>(keys.approvalRequest(tenant, incident, approvalRequest));
  return request?.kind === 'plan_approval' && isOpen(request) ? [] : [record];
};

/** The executor's operations move to its own partition. */
export const convertOperation: Conversion<OperationRecord> = async (record, { read }) => {
  const [tenant = '', , incident = ''] = record.pk.split('#');
  const proposal = await read<Proposal>(keys.proposal(tenant, incident, record.body.proposal));
  if (proposal === undefined) return [record];
  return [{ ...record, ...getOperationKey({ proposal, index: record.body.step, direction: record.body.direction }) }];
};
