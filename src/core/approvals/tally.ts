// Counts the votes that are signed, and adds a user's decision to them.

import type { DecisionRequest } from '../../contracts/api/approvals.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { AuthorizationStatement, Vote } from '../../contracts/remediation/authorization.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { Ballot } from '../../shared/remediation/request.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { deleteItem } from '../platform/store/schemas.ts';
import {
  buildAuthorization,
  getAnswerSubject,
  getPermission,
  getQuorum,
  hashQuestion,
  isAbout,
  isGenuine,
  loadAuthorization,
} from './authorizations.ts';
import { checkConsistency } from './check-consistency.ts';
import { countVotes, type Voter } from './validity.ts';

type CountingPorts = Pick<Ports, 'store' | 'settings'>;
type SigningPorts = CountingPorts & Pick<Ports, 'signer'>;

/** The state of an open request before an approval. */
export interface Tally {
  /** The request with the terms of the settings and of the signed votes, in place of those that it states itself. */
  request: Ballot;
  /** The earlier approvers whose votes are signed and still count. */
  voters: Voter[];
  /** The users whom the request lists as approvers, although no signed vote is theirs. */
  unsigned: string[];
}

const getRequestSubject = ({ confirmation }: Ballot): string =>
  confirmation ? getAnswerSubject(confirmation.topic) : 'plan';

/**
 * Counts the earlier approvals of a request.
 *
 * @throws MendgateError `Unavailable` if there is one, and the key cannot be read now.
 */
export async function tallyApprovals(ports: SigningPorts, stored: Ballot, proposal: Proposal): Promise<Tally> {
  const authorization = await loadApprovals(ports.store, stored, proposal);
  const isSigned = authorization !== undefined && (await isGenuine(ports.signer, authorization));
  return countApprovals(ports, stored, proposal, isSigned ? authorization.statement : undefined);
}

/** Like `tallyApprovals`, for a screen. It checks no signature, and so authorizes nothing. */
export const forecastTally = async (ports: CountingPorts, stored: Ballot, proposal: Proposal): Promise<Tally> =>
  countApprovals(ports, stored, proposal, (await loadApprovals(ports.store, stored, proposal))?.statement);

async function countApprovals(
  ports: CountingPorts,
  stored: Ballot,
  proposal: Proposal,
  signed: AuthorizationStatement | undefined,
): Promise<Tally> {
  const { voters } = signed ? await countVotes(ports.store, signed) : { voters: [] };
  const skipsStep = signed?.permits.type === 'answer' && signed.permits.choice === 'skipped';
  const permits = getPermission({ ...stored, status: 'approved', skipsStep });
  const quorum = permits ? await getQuorum(ports.settings, proposal, permits) : 1;
  const { approvedAlone: _alone, schedule: _schedule, skipsStep: _skips, ...request } = stored;
  return {
    request: {
      ...request,
      approvals: voters.map(({ vote }) => vote.by),
      requiredApprovals: Math.max(stored.requiredApprovals, quorum),
      ...(skipsStep && { skipsStep }),
      ...(signed?.schedule && { schedule: signed.schedule }),
      ...(signed?.askBeforeRollback && { askBeforeRollback: true }),
    },
    voters,
    unsigned: stored.approvals.filter((id) => !signed?.votes.some(({ by }) => by === id)),
  };
}

async function loadApprovals(store: Store, request: Ballot, proposal: Proposal) {
  const authorization = (await loadAuthorization(store, proposal, getRequestSubject(request)))?.value;
  if (authorization === undefined) return undefined;
  const { statement } = authorization;
  const { permits } = statement;
  const isForRequest = request.confirmation
    ? permits.type === 'answer' &&
      permits.choice !== 'rejected' &&
      permits.questionHash === hashQuestion(request.confirmation)
    : permits.type === 'plan';
  return isForRequest && isAbout(statement, proposal) ? authorization : undefined;
}

/** Describes a user's vote as authenticated, so that a revocation during the request also applies to it. */
export const castVote = ({ id, credential, revocations = 0 }: Principal, at: Instant): Vote => ({
  by: id,
  at,
  revocations,
  credentialId: credential?.id,
  ...(credential?.method === 'slack' && { isFromSlack: true }),
});

/** A decision that has been applied to its request. */
interface SignedDecision {
  /** The request after the decision. */
  request: Ballot;
  proposal: Proposal;
  decision: DecisionRequest;
  vote: Vote;
  earlier: readonly Voter[];
  /** Set if single-approver mode applies to the vote. */
  isAlone: boolean;
}

/**
 * Builds the writes that sign what a decision permits. A rejection that permits nothing deletes the earlier votes, and
 * does not need the key.
 *
 * @throws MendgateError `Conflict` if the plan's description is milder than its steps,
 * or `Unavailable` if the key cannot be used now.
 */
export async function signDecision(
  ports: SigningPorts,
  { request, proposal, decision, vote, earlier, isAlone }: SignedDecision,
): Promise<Write[]> {
  const { verdict } = decision;
  const permits = getPermission({ ...request, status: verdict });
  if (permits === undefined) {
    const stored =
      verdict === 'rejected' && (await loadAuthorization(ports.store, proposal, getRequestSubject(request)));
    return stored ? [deleteItem(stored)] : [];
  }
  if (permits.type === 'plan') await assertApprovable(ports, request, proposal, decision);
  const isApproval = verdict === 'approved';
  const required = Math.max(request.requiredApprovals, await getQuorum(ports.settings, proposal, permits));
  const terms = {
    permits,
    votes: [...earlier.map((voter) => voter.vote).filter(({ by }) => request.approvals.includes(by)), vote],
    requiredApprovals: isApproval && !isAlone ? required : 1,
    approvedAlone: isAlone ? request.approvedAlone : undefined,
    ...(permits.type === 'plan' && {
      confirmations: decision.confirm ? proposal.plan.toConfirm : undefined,
      askBeforeRollback: request.askBeforeRollback,
      schedule: request.schedule,
    }),
  };
  return [await buildAuthorization(ports, proposal, terms, vote.at)];
}

async function assertApprovable(
  ports: SigningPorts,
  { kind }: Ballot,
  proposal: Proposal,
  { skipStep }: DecisionRequest,
): Promise<void> {
  const refuse = (reason: string) =>
    new MendgateError(
      'Conflict',
      `this plan cannot be approved: ${reason}`,
      'The request is still pending. Investigate the incident again to get a new plan.',
    );
  if (kind !== 'plan_approval' || skipStep) throw refuse('the request does not ask for its approval');
  const inconsistency = await checkConsistency(ports, proposal);
  if (inconsistency !== undefined) throw refuse(inconsistency);
}
