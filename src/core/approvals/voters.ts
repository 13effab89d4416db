import { listCredentialHolders, type Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Decision } from '../../contracts/remediation/remediation.ts';
import { listSubmitters, type Submitted } from '../../contracts/remediation/submission.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { describeCredential } from '../../views/auth/principal.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import type { Voter } from './validity.ts';

/** How a vote was authenticated. It is stored with the decision and its audit entry. */
export type VoteProof = { credential?: string; countsAs?: string[] };

interface Vote {
  approvalRequest: AnyRequest;
  voter: Principal;
  verdict: Decision['verdict'];
  /** Set if the plan was submitted through the API. */
  submission: Submitted | undefined;
  /** Set if questions led to the plan. */
  askedBy: readonly string[] | undefined;
  /** The users whose approvals count so far. */
  approvers: readonly Voter[];
  /** Set if single-approver mode applies to the vote, which may then come from an author of the plan. */
  isAlone: boolean;
}

/**
 * Checks that a vote comes from a user who may cast it.
 *
 * @throws MendgateError `Forbidden` for a service token or an author of the plan.
 */
export async function verifyVote(store: Store, vote: Vote): Promise<VoteProof> {
  const { voter, verdict } = vote;
  const { credential } = voter;
  if (credential?.method === 'service-token')
    throw new MendgateError(
      'Forbidden',
      'service tokens cannot vote',
      'Use the console, or run `mendgate access login`.',
    );
  const possibleVoters = await listPossibleVoters(store, vote);
  if (verdict === 'approved' && !vote.isAlone) {
    assertNotSubmitter(vote, possibleVoters);
    assertNotAsker(vote, possibleVoters);
  }
  const countsAs = possibleVoters.filter((id) => id !== voter.id);
  return {
    ...(credential && { credential: describeCredential(credential) }),
    ...(countsAs.length > 0 && { countsAs }),
  };
}

/**
 * Checks that nobody could have cast both this approval and an earlier one.
 *
 * @throws MendgateError `Conflict` if two approvals are not independent.
 */
export async function verifyIndependence(store: Store, vote: Vote): Promise<void> {
  const { verdict, approvers } = vote;
  if (verdict !== 'approved' || approvers.length === 0) return;
  const possibleVoters = await listPossibleVoters(store, vote);
  for (const approver of approvers) assertIndependent(vote, possibleVoters, approver);
}

/** The voter, whoever issued their credential, and whoever gave any of them access after the request was opened. */
async function listPossibleVoters(store: Store, { voter, approvalRequest }: Vote): Promise<string[]> {
  const changes = [...(voter.accessChanges ?? [])];
  for (const id of voter.credential?.issuedBy ?? []) {
    const issuer = await loadItem(store, schemas.user, keys.user(voter.tenant, id));
    changes.push(...(issuer?.value.accessChanges ?? []));
  }
  const recent = changes.filter(({ at }) => at >= approvalRequest.openedAt);
  return [...new Set([...listCredentialHolders(voter), ...recent.map(({ by }) => by)])];
}

const askAnother =
  'Ask another approver. If there is none, `mendgate approvals show` says what to do. To withdraw the plan, reject it.';

function describeOwnSignIn({ voter: { redirect, accessChanges = [] }, approvalRequest }: Vote): string {
  if (accessChanges.some(({ at }) => at >= approvalRequest.openedAt))
    return 'Your access changed after this request was opened. Ask another approver, or have the plan proposed again.';
  if (redirect !== undefined && redirect.until > approvalRequest.openedAt)
    return `Ask another approver. Your approvals are your own again once you sign in after ${redirect.until}.`;
  return 'Sign out, sign in by email or single sign-on, and approve again. The server needs --smtp or --oidc-issuer for that.';
}

function assertNotSubmitter(vote: Vote, possibleVoters: readonly string[]): void {
  const { submission, voter } = vote;
  const submitter = listSubmitters(submission).find((id) => possibleVoters.includes(id));
  if (submission === undefined || submitter === undefined) return;
  if (submitter !== submission.by)
    throw new MendgateError(
      'Forbidden',
      `${submission.by} submitted this plan with a sign-in that ${submitter} issued, so both the plan and your approval count as those of ${submitter}`,
      'Ask another approver, or submit the plan again after signing in by email or single sign-on.',
    );
  if (submitter === voter.id)
    throw new MendgateError('Forbidden', 'you submitted this plan, so you cannot approve it', askAnother);
  throw new MendgateError(
    'Forbidden',
    `${submitter} submitted this plan, and created your sign-in link or changed your access`,
    describeOwnSignIn(vote),
  );
}

function assertNotAsker(vote: Vote, possibleVoters: readonly string[]): void {
  const asker = vote.askedBy?.find((id) => possibleVoters.includes(id));
  if (asker === undefined) return;
  if (vote.askedBy?.includes(vote.voter.id))
    throw new MendgateError(
      'Forbidden',
      'a question that counts as yours led to this plan, so you cannot approve it',
      askAnother,
    );
  throw new MendgateError(
    'Forbidden',
    `${asker} asked for this plan, and created your sign-in link or changed your access`,
    describeOwnSignIn(vote),
  );
}

function assertIndependent(
  vote: Vote,
  possibleVoters: readonly string[],
  { user: { value: approver }, vote: { countsAs = [] } }: Voter,
): void {
  const { voter } = vote;
  if (voter.email !== undefined && voter.email.toLowerCase() === approver.email?.toLowerCase())
    throw new MendgateError(
      'Conflict',
      `${approver.id} has the same email address as you and has already approved this plan`,
      'A different user must give the remaining approval.',
    );
  const earlier = [approver.id, ...countsAs];
  const shared = possibleVoters.find((id) => earlier.includes(id));
  if (shared === undefined) return;
  if (voter.credential?.issuedBy?.includes(shared))
    throw new MendgateError(
      'Conflict',
      `${shared} created your sign-in link or replaced your address, so your approval counts as theirs, and theirs is already counted`,
      describeOwnSignIn(vote),
    );
  throw new MendgateError(
    'Conflict',
    shared === voter.id
      ? `the approval of ${approver.id} counts as yours, because you created their sign-in link or changed their access`
      : `${shared} changed your access after this request was opened, so your approval counts as theirs, and theirs is already counted`,
    'A different user must give the remaining approval.',
  );
}
