import {
  type ApprovalRequest,
  type Confirmation,
  getAnswer,
  type Proposal,
  stopChoices,
} from '../../contracts/remediation/remediation.ts';
import { getIncidentScope } from '../../contracts/tenancy/project.ts';
import { deriveCurrentRequestId } from '../approvals/confirmations.ts';
import { countVotes, findStopRequestLapse, stopLapse } from '../approvals/validity.ts';
import { computePlanHash } from '../planning/plan-hash.ts';
import { loadActiveVersion } from '../planning/runbooks/store.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { readKillSwitch } from '../policy/kill-switch.ts';
import { findLostLock } from './locks.ts';

export type LapsePorts = Pick<Ports, 'store' | 'settings'>;

/** Why a plan may not change its target now. `isFinal` means that a new approval would not let it continue. */
export interface Lapse {
  message: string;
  isFinal?: boolean;
}

const switchedOn: Lapse = { message: 'the kill switch was turned on' };

/** Identifies the question after an interruption, counted from 1. */
export const getInterruptionTopic = (interruption: number): string => `interruption ${interruption}`;

async function loadRequest(store: Store, { tenant, incident, id }: Proposal, topic: string | undefined) {
  const request = deriveCurrentRequestId({ id, confirmation: topic === undefined ? undefined : { topic } });
  return (await loadItem(store, schemas.approvalRequest, keys.approvalRequest(tenant, incident, request)))?.value;
}

/** Loads the request that the plan runs under: its approval, or the question after its latest interruption. */
export const loadStandingRequest = (store: Store, proposal: Proposal) =>
  loadRequest(store, proposal, proposal.interruptions ? getInterruptionTopic(proposal.interruptions) : undefined);

/** Whether approvers have approved exactly these steps, and so have confirmed what the plan asks them to. */
export async function isConfirmedByUser(store: Store, proposal: Proposal): Promise<boolean> {
  const { plan } = proposal;
  const request = await loadRequest(store, proposal, undefined);
  return plan.toConfirm !== undefined && request?.status === 'approved' && request.planHash === computePlanHash(plan);
}

/** Checks that the kill switch is off, and that the plan's approval and the latest answer about it still count. */
export async function findApprovalLapse(
  { store, settings }: LapsePorts,
  proposal: Proposal,
): Promise<Lapse | undefined> {
  const { tenant, plan, confirmation, interruptions } = proposal;
  if (proposal.policy?.verdict === 'suggest') return { message: 'the plan was only suggested', isFinal: true };
  const { stopped, stops } = await readKillSwitch(store, tenant);
  if (stopped) return switchedOn;
  const request = await loadStandingRequest(store, proposal);
  if (request?.status !== 'approved') {
    if (interruptions) return { message: 'the plan was interrupted' };
    if (stops !== (proposal.stops ?? 0)) return { message: stopLapse };
  } else {
    const required = (await settings.read(tenant, 'workflow')).value.approvals?.[plan.action.risk] ?? 1;
    const { voters, lapse } = await countVotes(store, request);
    if (lapse !== undefined) return { message: lapse };
    if (!request.approvedAlone && voters.length < required)
      return { message: `the plan now needs ${required} approvals` };
  }
  const answer = confirmation && (await loadRequest(store, proposal, confirmation.topic));
  return answer?.status === 'approved' ? findVoteLapse(store, answer) : undefined;
}

async function findVoteLapse(store: Store, request: ApprovalRequest): Promise<Lapse | undefined> {
  const { lapse } = await countVotes(store, request);
  return lapse === undefined ? undefined : { message: lapse };
}

/** Checks that the plan's runbook version, if it has one, is still active. */
export async function findRunbookLapse(store: Store, proposal: Proposal): Promise<Lapse | undefined> {
  const { runbook } = proposal.plan;
  if (
    !runbook ||
    (await loadActiveVersion(store, getIncidentScope(proposal), runbook.name))?.version === runbook.version
  )
    return undefined;
  return { message: `version ${runbook.version} of runbook ${runbook.name} is no longer active`, isFinal: true };
}

/**
 * Checks that a rollback may run: an approver asked for it, or the plan's approval still counts and covers it. The
 * policy is not evaluated, because the failure that causes a rollback also suspends autonomy.
 */
export async function findRollbackLapse(ports: LapsePorts, proposal: Proposal): Promise<Lapse | undefined> {
  const { store } = ports;
  const { tenant, confirmation, stopRequest } = proposal;
  const request = confirmation && (await loadRequest(store, proposal, confirmation.topic));
  if ((await readKillSwitch(store, tenant)).stopped) return switchedOn;
  if (confirmation && request && getAnswer(confirmation, request).next === 'roll_back')
    return findVoteLapse(store, request);
  // The other plan may depend on this one, or be the reason that its checks failed.
  const lost = await findLostLock(store, proposal);
  if (lost !== undefined) return { message: `another plan has since run on ${lost.kind} ${lost.name}` };
  if (stopRequest?.type !== 'roll_back')
    return (
      (await findApprovalLapse(ports, proposal)) ??
      (await findRunbookLapse(store, proposal)) ??
      findWishToBeAsked(ports, proposal)
    );
  const message = await findStopRequestLapse(store, proposal, stopRequest);
  return message === undefined ? findRunbookLapse(store, proposal) : { message };
}

/** The setting is read again, because it also covers a plan that was approved earlier or automatically. */
async function findWishToBeAsked({ store, settings }: LapsePorts, proposal: Proposal): Promise<Lapse | undefined> {
  if ((await settings.read(proposal.tenant, 'recovery')).value.askBeforeRollback)
    return { message: 'the setting recovery.askBeforeRollback is on' };
  const approval = await loadRequest(store, proposal, undefined);
  return approval?.askBeforeRollback && { message: 'the plan was approved on the condition that Mendgate asks first' };
}

/** Asks whether a plan that was stopped before a step continues. `index` is the step's position, from 0. */
export function askToContinue({ plan }: Proposal, index: number, lapse: Lapse): Omit<Confirmation, 'topic'> {
  const step = `step ${index + 1} of ${plan.steps.length} (${plan.steps[index]?.title})`;
  const message = `The plan stopped at ${step}, because ${lapse.message}.`;
  if (lapse.isFinal) return askToRollBack(message);
  return { message, approved: { label: 'Continue', next: 'execute' }, ...stopChoices, needsQuorum: true };
}

/** Asks whether to roll back a plan that cannot continue. */
export function askToRollBack(message: string): Omit<Confirmation, 'topic'> {
  const keep = { label: 'Keep the changes', next: 'close' } as const;
  return { message, approved: { label: 'Roll back', next: 'roll_back' }, rejected: keep, expired: keep };
}
