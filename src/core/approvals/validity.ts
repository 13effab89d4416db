import { isRevoked, type User } from '../../contracts/auth/user.ts';
import { isLinkedTo } from '../../contracts/channels/slack.ts';
import type { ApprovalRequest, Decision, Proposal, StopRequest } from '../../contracts/remediation/remediation.ts';
import { coversPlan } from '../platform/access/tenancy/plans.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { type Stored, schemas } from '../platform/store/schemas.ts';
import { readKillSwitch } from '../policy/kill-switch.ts';
import { canApprove } from './approvers.ts';
import { isSingleApprover } from './quorum.ts';

/** The votes on a request, checked against the current state. */
export interface VoteCount {
  /** The users whose votes still count, in the order of `approvals`. */
  voters: Stored<User>[];
  /** Why another vote no longer counts, if there is one. */
  lapse: string | undefined;
}

/** The reason why nothing that was approved before an emergency stop runs without a new approval. */
export const stopLapse = 'the kill switch was turned on after the plan was approved';

/** Loads the decisions on a request. */
export async function loadDecisions(store: Store, { tenant, incident, id }: ApprovalRequest): Promise<Decision[]> {
  const items = await loadItems(store, schemas.decision, incidentPartition(tenant, incident), prefixes.decision);
  return items.map(({ value }) => value).filter(({ approvalRequest }) => approvalRequest === id);
}

/**
 * Counts the approvals of a request, or its rejection, which can start a rollback. The same check runs with each
 * decision, before a plan starts and before each of its steps and rollbacks.
 */
export async function countVotes(store: Store, request: ApprovalRequest): Promise<VoteCount> {
  const verdict = request.status === 'rejected' ? 'rejected' : 'approved';
  const votes = (await loadDecisions(store, request)).filter((decision) => decision.verdict === verdict);
  const count: VoteCount = { voters: [], lapse: undefined };
  for (const id of verdict === 'approved' ? request.approvals : votes.map(({ by }) => by)) {
    const user = await loadItem(store, schemas.user, keys.user(request.tenant, id));
    const own = votes.filter(({ by }) => by === id);
    const lapse = user ? await findVoterLapse(store, request, user.value, own, count.voters) : `${id} was removed`;
    if (user && lapse === undefined) count.voters.push(user);
    count.lapse ??= lapse;
  }
  return count;
}

async function findVoterLapse(
  store: Store,
  request: ApprovalRequest,
  user: User,
  votes: readonly Decision[],
  voters: readonly Stored<User>[],
): Promise<string | undefined> {
  if (!canApprove(user)) return `${user.id} is no longer an approver`;
  if (!(await coversPlan(store, user, request))) return `the plan is now outside the projects of ${user.id}`;
  if (request.approvedAlone && !(await isSingleApprover(store, request, user.id)))
    return `${user.id} approved it alone, and single-approver mode no longer applies`;
  const twin = user.email && voters.find(({ value }) => value.email?.toLowerCase() === user.email?.toLowerCase());
  if (twin) return `${user.id} and ${twin.value.id} now have the same email address`;
  if (votes.length === 0) return `the decision of ${user.id} is missing`;
  // A user whose approval has lapsed can approve again.
  const lapses = await Promise.all(votes.map((vote) => findDecisionLapse(store, user, vote)));
  return lapses.includes(undefined) ? undefined : lapses[0];
}

/** Returns why an approver's request to roll back a plan no longer counts, if it does not. */
export async function findStopRequestLapse(
  store: Store,
  { tenant, incident, id }: Proposal,
  request: StopRequest,
): Promise<string | undefined> {
  const user = (await loadItem(store, schemas.user, keys.user(tenant, request.by)))?.value;
  if (user === undefined || !canApprove(user) || !(await coversPlan(store, user, { tenant, incident, proposal: id })))
    return `${request.by} is no longer an approver of this plan`;
  return findDecisionLapse(store, user, request);
}

async function findDecisionLapse(
  store: Store,
  user: User,
  decision: Pick<Decision, 'credentialId' | 'isFromSlack' | 'stops' | 'revocations'>,
): Promise<string | undefined> {
  const { credentialId, isFromSlack, stops } = decision;
  if (stops !== (await readKillSwitch(store, user.tenant)).stops) return stopLapse;
  if (isRevoked(user, decision)) return `the credentials of ${user.id} were revoked`;
  if (credentialId === undefined) return undefined;
  if (!isFromSlack) {
    const token = await loadItem(store, schemas.token, keys.token(credentialId));
    return token?.value.wasRevoked ? `the sign-in that ${user.id} decided with was revoked` : undefined;
  }
  const account = await loadItem(store, schemas.slackAccount, keys.slackAccount(user.tenant, credentialId));
  return account && isLinkedTo(account.value, user) ? undefined : `the Slack account of ${user.id} is no longer linked`;
}
