import type { Confirmation } from '../../contracts/remediation/remediation.ts';
import { describePolicy } from '../../views/remediation/approval-reasons.ts';
import { deriveCurrentRequestId, getInterruptionTopic } from '../approvals/confirmations.ts';
import { isOpen } from '../approvals/requests.ts';
import { loadAccepted } from '../execution/acceptance.ts';
import {
  findApprovalLapse,
  findRunbookLapse,
  getRollbackAuthorization,
  getStandingAuthorization,
  type Lapse,
  type LapsePorts,
} from '../execution/authorization.ts';
import { decideAgain } from '../learning/track-record.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { anyRequest } from '../platform/store/schemas.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { buildConfirmationWrites, type RemediationContext } from './remediation.ts';

/** Checks everything that allowed a plan to start, before one of its steps. Freezes have their own rule. */
export async function findStepLapse(
  ports: LapsePorts,
  context: RemediationContext,
  now: string,
): Promise<Lapse | undefined> {
  const proposal = context.proposal.value;
  const lapse = (await findRunbookLapse(ports.store, proposal)) ?? (await findApprovalLapse(ports, proposal, now));
  if (lapse !== undefined) return lapse;
  const accepted = await loadAccepted(ports.store, proposal);
  if (getRollbackAuthorization(accepted)) return { message: 'an approver has asked for its rollback', isFinal: true };
  const facts = getProposalFacts(context);
  const { policy } = await decideAgain(ports, proposal, { facts, now, isRunning: true });
  const { verdict, reason } = describePolicy(policy);
  const why = reason.replace(/\.$/, '');
  if (verdict === 'refuse' || verdict === 'suggest')
    return { message: `the current policy does not allow this plan. ${why}`, isFinal: true };
  if (verdict === 'allow' || getStandingAuthorization(accepted, proposal)?.votes.length) return undefined;
  return { message: `the plan is no longer auto-approved. ${why}` };
}

/** Builds the writes that pause a plan for a question. A retry finds its question unanswered and writes nothing. */
export async function buildInterruption(
  store: Store,
  context: RemediationContext,
  now: string,
  question: Omit<Confirmation, 'topic'>,
): Promise<Write[]> {
  const { tenant, incident, id, interruptions = 0 } = context.proposal.value;
  const request = deriveCurrentRequestId({ id, confirmation: { topic: getInterruptionTopic(interruptions) } });
  const latest = (await loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, request)))?.value;
  if (interruptions > 0 && (latest === undefined || isOpen(latest))) return [];
  const proposal = { ...context.proposal, value: { ...context.proposal.value, interruptions: interruptions + 1 } };
  const confirmation = { ...question, topic: getInterruptionTopic(interruptions + 1) };
  return buildConfirmationWrites(store, { ...context, proposal }, now, confirmation);
}
