// An incident has one thread of questions. Each goes to the submitter of a pending plan, or else to the LLM.

import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { compareByTime, type Instant } from '../../../contracts/common/time.ts';
import { listSubmittedRequests, type Question, type QuestionRequest } from '../../../contracts/llm/question.ts';
import { describeSubmitter } from '../../../views/remediation/submission.ts';
import { formatApprovalName } from '../../approvals/requests.ts';
import { noSecrets, noSigner, submitDecision } from '../../approvals/submit.ts';
import { coversPlan } from '../../platform/access/tenancy/plans.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { listItems } from '../../platform/store/read.ts';
import { anyRequest, type ItemSchema, schemas } from '../../platform/store/schemas.ts';
import { type IncidentRef, listQuestions, type QuestionRef } from '../store.ts';
import { askModel } from './ask.ts';

const load = async <T>(store: Store, { tenant, incident }: IncidentRef, schema: ItemSchema<T>, prefix: string) =>
  (await listItems(store, schema, incidentPartition(tenant, incident), prefix)).map(({ value }) => value);

const loadPlans = async (store: Store, ref: IncidentRef) => ({
  approvalRequests: await load(store, ref, anyRequest, prefixes.approvalRequest),
  proposals: await load(store, ref, schemas.proposal, prefixes.proposal),
});

/**
 * Sends a question to whoever can answer it. The caller checks the user's access to the incident.
 *
 * @throws MendgateError `Unprocessable` if `plan` names no plan whose submitter the user can ask.
 * @see askModel and submitDecision for the other errors.
 */
export async function askQuestion(
  ports: Pick<Ports, 'store' | 'clock' | 'settings'>,
  user: Principal,
  ref: QuestionRef,
  question: QuestionRequest & { channel?: string },
): Promise<Question> {
  const { store, clock } = ports;
  const { text, plan, replacePlan } = question;
  // Only the LLM's answer can replace a plan.
  const submitted = replacePlan ? [] : listSubmittedRequests(await loadPlans(store, ref), user, clock.now());
  const isCovered = await Promise.all(submitted.map((item) => coversPlan(store, user, item)));
  const request = submitted.find(({ code }, index) => isCovered[index] && code === (plan ?? code));
  if (request === undefined && plan === undefined) return askModel(ports, user, ref, question);
  if (request === undefined)
    throw new MendgateError('Unprocessable', `${plan} has no submitter whom you can ask`, 'Ask without naming a plan.');
  const decision = { verdict: 'need_more_info', planHash: request.planHash, reason: text } as const;
  await submitDecision(
    { ...ports, secrets: noSecrets, signer: noSigner },
    { user, name: formatApprovalName(request), request: decision, key: ref.question },
  );
  const asked = (await listPlanQuestions(store, ref)).findLast(({ by }) => by === user.id);
  if (asked === undefined) throw new MendgateError('Conflict', 'the incident was erased', 'Nothing was asked.');
  return asked;
}

/** Lists all questions about an incident with their answers, oldest first. */
export const listThread = async (store: Store, ref: IncidentRef, now: Instant): Promise<Question[]> =>
  [...(await listQuestions(store, ref, now)), ...(await listPlanQuestions(store, ref))].sort(compareByTime);

/** A request keeps only its latest question and answer, so the earlier ones are read from the audit log. */
async function listPlanQuestions(store: Store, ref: IncidentRef): Promise<Question[]> {
  const decisions = await load(store, ref, schemas.decision, prefixes.decision);
  if (!decisions.some(({ verdict }) => verdict === 'need_more_info')) return [];
  const { approvalRequests, proposals } = await loadPlans(store, ref);
  const entries = (await load(store, ref, schemas.log, prefixes.log)).filter(
    ({ event, detail }) =>
      event === 'question_answered' || (event === 'decision_made' && detail.verdict === 'need_more_info'),
  );
  return entries.flatMap(({ event, seq, at, actor, subject, detail }, index): Question[] => {
    const request = approvalRequests.find(({ id }) => id === subject);
    if (event !== 'decision_made' || request === undefined) return [];
    const submission = proposals.find(({ id }) => id === request.proposal)?.submission;
    const to = submission ? describeSubmitter(submission) : 'another approver';
    const approvalRequest = formatApprovalName(request);
    const question = { id: `${subject}-${seq}`, text: String(detail.reason), by: actor.id, at, to, approvalRequest };
    const next = entries.slice(index + 1).find((entry) => entry.subject === subject);
    if (next?.event === 'question_answered')
      return [{ ...question, status: 'answered', reply: { by: next.actor.id, text: String(next.detail.message) } }];
    if (next === undefined && request.status === 'info_needed') return [{ ...question, status: 'pending' }];
    const failure = next ? 'A later question replaced it.' : 'The plan was decided or withdrawn without an answer.';
    return [{ ...question, status: 'failed', failure }];
  });
}
