import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import type { Question, QuestionRequest } from '../../../contracts/llm/question.ts';
import { refuseIfErased, requireIncident } from '../../incidents/transitions.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { commit } from '../../platform/store/commit.ts';
import { keys } from '../../platform/store/keys.ts';
import { schemas, updateItem } from '../../platform/store/schemas.ts';
import { createQuestion, listOrigins, loadQuestion, maxQuestions, type QuestionRef, queueQuestion } from '../store.ts';

type AskPorts = Pick<Ports, 'store' | 'clock'>;

/**
 * Stores and queues a question to the LLM, unless one with its ID exists.
 *
 * @param request - `channel` is set for a question from Slack.
 * @throws MendgateError `NotFound` for an unknown incident, `Conflict` for an erased one, or `Unprocessable` if it has
 * too many questions.
 */
export async function askModel(
  { store, clock }: AskPorts,
  { id: by, credential, revocations = 0 }: Principal,
  ref: QuestionRef,
  { text, replacePlan, channel }: QuestionRequest & { channel?: string },
): Promise<Question> {
  const { tenant, incident, question: id } = ref;
  const at = clock.now();
  const question = { id, text: redactText(text), by, at, status: 'pending' } as const;
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    refuseIfErased((await requireIncident(store, ref)).value);
    if (await store.get(keys.questionOrigin(tenant, incident, id))) return { output: null };
    if ((await listOrigins(store, ref)).length >= maxQuestions)
      throw new MendgateError(
        'Unprocessable',
        `incident ${incident} has reached the limit of ${maxQuestions} questions`,
        'Read the earlier answers, or use `mendgate knowledge search`.',
      );
    const origin = { question: id, text: question.text, by, at, credential, revocations, replacePlan };
    return {
      output: null,
      writes: createQuestion(ref, { ...origin, ...(channel !== undefined && { channel, isUnconfirmed: true }) }),
      log: [{ at, actor: { kind: 'user', id: by }, event: 'question_asked', subject: id, detail: { incident } }],
    };
  });
  return question;
}

/** Records that the asker has confirmed a question from Slack, so that its fix is planned in place of any waiting plan. */
export async function confirmQuestion({ store, clock }: AskPorts, ref: QuestionRef): Promise<void> {
  await commit(store, ref, async () => {
    const { origin } = await loadQuestion(store, ref);
    if (!origin?.value.isUnconfirmed) return { output: null };
    const at = clock.now();
    const confirmed = { ...origin.value, confirmedAt: at, isUnconfirmed: undefined, replacePlan: true };
    return {
      output: null,
      writes: [updateItem(schemas.questionOrigin, origin, confirmed), queueQuestion(ref, 'confirmed', at)],
    };
  });
}
