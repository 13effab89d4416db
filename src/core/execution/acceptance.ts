// The executor verifies an authorization once, and keeps it in its own partition. From then on it reads only that copy,
// which no other function can replace or delete.

import { MendgateError } from '../../contracts/common/errors.ts';
import type { Authorization, AuthorizationStatement } from '../../contracts/remediation/authorization.ts';
import type { Confirmation, Proposal } from '../../contracts/remediation/remediation.ts';
import { isSuggested } from '../../contracts/remediation/step.ts';
import { toBallot } from '../../shared/remediation/request.ts';
import {
  getAnswerSubject,
  getPermission,
  getSubject,
  hashQuestion,
  isAbout,
  isComplete,
} from '../approvals/authorizations.ts';
import { deriveCurrentRequestId } from '../approvals/confirmations.ts';
import { isWithdrawn } from '../approvals/vetoes.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { executionPartition, incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItem, loadItems } from '../platform/store/read.ts';
import { anyRequest, createItem, schemas } from '../platform/store/schemas.ts';
import { isSignedBy, KeyUnavailableError, readPublicKey } from '../platform/store/signatures.ts';

/** A plan's records claim a permission that no deciding function has signed. */
export class UnauthorizedError extends MendgateError {
  constructor(message: string) {
    super('Forbidden', message, 'Find out what has changed the records of this incident.');
  }
}

/** The authorizations of a proposal that the executor has accepted, by subject. */
export type Accepted = ReadonlyMap<string, AuthorizationStatement>;

const changedError = () => new UnauthorizedError('the plan is not the one that its authorization was signed for');

async function assertNotWithdrawn(store: Store, proposal: Proposal): Promise<void> {
  if (await isWithdrawn(store, proposal)) throw new UnauthorizedError('a user has withdrawn the plan');
}

/**
 * Loads the authorizations that the executor has accepted for a proposal.
 *
 * @throws UnauthorizedError if the proposal has changed since, or a user has withdrawn it.
 */
export async function loadAccepted(store: Store, proposal: Proposal): Promise<Accepted> {
  const pk = executionPartition(proposal.tenant, proposal.incident);
  const stored = await loadItems(store, schemas.acceptance, pk, prefixes.acceptance(proposal.id));
  const statements = stored.map(({ value }) => value.statement);
  if (!statements.every((statement) => isAbout(statement, proposal))) throw changedError();
  if (statements.length > 0) await assertNotWithdrawn(store, proposal);
  return new Map(statements.map((statement) => [getSubject(statement.permits), statement]));
}

/**
 * Verifies and accepts the new authorizations of a proposal.
 *
 * @returns Why the key cannot be read, if one is waiting for it.
 * @throws UnauthorizedError if a signature is wrong, a decision about the plan has none, or a user has withdrawn the plan.
 */
export async function acceptAuthorizations(
  { store, approvalKey }: Pick<Ports, 'store' | 'approvalKey'>,
  proposal: Proposal,
): Promise<{ unavailable: string } | undefined> {
  const { tenant, incident, id } = proposal;
  // A decision and its authorization are written together, so the claims are read first.
  const claimed = await listClaimedSubjects(store, proposal);
  const subjects = new Set((await loadAccepted(store, proposal)).keys());
  const pk = incidentPartition(tenant, incident);
  // A record that cannot be read counts as a missing signature.
  for (const { value } of await listItems(store, schemas.authorization, pk, prefixes.authorization(id))) {
    const subject = getSubject(value.statement.permits);
    if (subjects.has(subject) || !isComplete(value.statement)) continue;
    try {
      assertValid(await readPublicKey(approvalKey), value, proposal);
    } catch (error) {
      if (error instanceof KeyUnavailableError) return { unavailable: error.message };
      throw error;
    }
    await assertNotWithdrawn(store, proposal);
    // After a conflict, a concurrent call has accepted an authorization for this subject.
    await store.write([createItem(schemas.acceptance, keys.acceptance(tenant, incident, id, subject), value)]);
    subjects.add(subject);
  }
  if (!claimed.every((subject) => subjects.has(subject)))
    throw new UnauthorizedError('a decision about the plan has no signature');
  return undefined;
}

function assertValid(publicKey: string, { statement, signature }: Authorization, proposal: Proposal): void {
  if (!isSignedBy(publicKey, statement, signature))
    throw new UnauthorizedError('the signature of a decision about the plan is wrong');
  if (!isAbout(statement, proposal)) throw changedError();
  const { permits, confirmations = [] } = statement;
  if (permits.type === 'plan' && proposal.plan.toConfirm?.some((effect) => !confirmations.includes(effect)))
    throw new UnauthorizedError('no approver has confirmed the effects of the plan');
}

/** Lists what the unsigned records say has been decided. */
async function listClaimedSubjects(store: Store, proposal: Proposal): Promise<string[]> {
  const { tenant, incident, plan, confirmation, stopRequest } = proposal;
  const key = keys.approvalRequest(tenant, incident, deriveCurrentRequestId(proposal));
  const request = confirmation && (await loadItem(store, anyRequest, key))?.value;
  const answer = request && getPermission({ ...toBallot(request), confirmation });
  return [
    ...(isSuggested(plan) ? [] : ['plan']),
    ...(answer ? [getSubject(answer)] : []),
    ...(stopRequest?.type === 'roll_back' ? ['rollback'] : []),
  ];
}

/**
 * Returns the authorization under which the executor may run a plan's steps and their undo.
 *
 * @throws UnauthorizedError if it has accepted none for exactly this plan.
 */
export async function requirePlanAuthorization(store: Store, proposal: Proposal): Promise<AuthorizationStatement> {
  const statement = (await loadAccepted(store, proposal)).get('plan');
  if (statement === undefined) throw new UnauthorizedError('the plan has no signed authorization');
  return statement;
}

/** Whether approvers have confirmed what the plan asks them to. */
export const isConfirmedByUser = async (store: Store, proposal: Proposal): Promise<boolean> =>
  (await requirePlanAuthorization(store, proposal)).confirmations !== undefined;

async function loadAnswer(store: Store, proposal: Proposal, topic: string) {
  const statement = (await loadAccepted(store, proposal)).get(getAnswerSubject(topic));
  if (statement?.permits.type !== 'answer') return undefined;
  return { ...statement.permits, users: statement.votes.map(({ by }) => by) };
}

/**
 * Returns the user who has let a plan continue after a question, or undefined if nobody has.
 *
 * @throws UnauthorizedError if the user was shown another question.
 */
export async function findConfirmer(
  store: Store,
  proposal: Proposal,
  confirmation: Confirmation,
): Promise<string | undefined> {
  const answer = await loadAnswer(store, proposal, confirmation.topic);
  if (answer?.next !== 'execute') return undefined;
  if (answer.questionHash !== hashQuestion(confirmation))
    throw new UnauthorizedError('the answer was signed for another question than the plan asks');
  return answer.users.at(-1);
}

/** Returns the users who decided to skip the step at a checkpoint, or undefined if it is not skipped. */
export async function findSkippers(store: Store, proposal: Proposal, topic: string): Promise<string[] | undefined> {
  const answer = await loadAnswer(store, proposal, topic);
  return answer?.choice === 'skipped' ? answer.users : undefined;
}
