import type { Confirmation, Proposal } from '../../contracts/remediation/remediation.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import type { UserSteps } from '../../contracts/remediation/user-steps.ts';
import type { Store } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { deriveApprovalId } from './requests.ts';

/** Derives the id of the request that a proposal waits for: its latest confirmation, or else its plan approval. */
export const deriveCurrentRequestId = ({
  id,
  confirmation,
}: {
  id: string;
  confirmation?: Pick<Confirmation, 'topic'> | undefined;
}): string => (confirmation === undefined ? deriveApprovalId(id) : deriveId(id, 'confirmation', confirmation.topic));

/** Returns the steps that a proposal's current request asks a user to run, if it does. */
export function getRequestedSteps({ plan, policy, confirmation }: Proposal): UserSteps | undefined {
  if (confirmation !== undefined) return confirmation.userSteps;
  if (policy?.verdict !== 'suggest') return undefined;
  return { direction: 'forward', positions: [...plan.steps.keys()], ...(isReadPlan(plan) && { isRead: true }) };
}

async function loadApproved(
  store: Store,
  { tenant, incident, id }: Proposal,
  confirmation: Pick<Confirmation, 'topic'>,
) {
  const key = keys.approvalRequest(tenant, incident, deriveCurrentRequestId({ id, confirmation }));
  const request = (await loadItem(store, schemas.approvalRequest, key))?.value;
  return request?.status === 'approved' ? request : undefined;
}

/** Returns the user who approved a confirmation, or undefined if nobody has. */
export async function findConfirmer(
  store: Store,
  proposal: Proposal,
  confirmation: Confirmation,
): Promise<string | undefined> {
  return (await loadApproved(store, proposal, confirmation))?.approvals.at(-1);
}

/** Returns the users who decided to skip the step at a checkpoint, or undefined if it is not skipped. */
export async function findSkippers(store: Store, proposal: Proposal, topic: string): Promise<string[] | undefined> {
  const request = await loadApproved(store, proposal, { topic });
  return request?.skipsStep ? request.approvals : undefined;
}
