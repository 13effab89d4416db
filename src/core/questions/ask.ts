import type { Principal } from '../../contracts/auth/principal.ts';
import type { ChannelJob } from '../../contracts/channels/delivery.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Question, QuestionOrigin, QuestionRequest } from '../../contracts/llm/question.ts';
import type { LlmJob } from '../../contracts/llm/reasoning.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { refuseIfErased, requireIncident } from '../incidents/transitions.ts';
import { listOrigins, loadQuestion, type QuestionRef, queueQuestion } from './store.ts';

type AskPorts = Pick<Ports, 'store' | 'clock'>;

/** The list of questions is not paginated, so its size is limited. */
const maxQuestions = 100;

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
    const origin: QuestionOrigin = { question: id, text: question.text, by, at, credential, revocations, replacePlan };
    return {
      output: null,
      writes: [
        createItem(schemas.question, keys.question(tenant, incident, id), question),
        createItem(schemas.questionOrigin, keys.questionOrigin(tenant, incident, id), {
          ...origin,
          ...(channel !== undefined && { channel, isUnconfirmed: true }),
        }),
        queueQuestion(ref, 'asked', at),
      ],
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

/** Starts what a question is waiting for: its answer, the reply in Slack, or the check of its fix. Safe to repeat. */
export async function advanceQuestion(
  {
    store,
    clock,
    llmJobs,
    channelJobs,
    workflows,
  }: Pick<Ports, 'store' | 'clock' | 'llmJobs' | 'channelJobs' | 'workflows'>,
  ref: QuestionRef,
): Promise<void> {
  const { tenant, incident, question } = ref;
  const { record, origin } = await loadQuestion(store, ref);
  if (record === undefined || origin === undefined) return;
  if (record.value.status === 'pending')
    return llmJobs.send(JSON.stringify({ kind: 'question', ...ref } satisfies LlmJob));

  const { channel, plan, isUnconfirmed } = origin.value;
  if (channel !== undefined) {
    const text = plan?.status === 'refused' ? plan.message : undefined;
    const notification = {
      id: deriveId(question, text ?? ''),
      event: 'answer',
      at: clock.now(),
      question,
      text,
    } as const;
    await channelJobs.send(
      JSON.stringify({ tenant, incident, channels: [channel], notification } satisfies ChannelJob),
    );
  }
  if (record.value.hasFix && plan === undefined && !isUnconfirmed)
    await workflows.start('investigation', deriveId(incident, question), { ...ref, groupWaitSeconds: 0 });
}
