import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { LlmJob, Question } from '../../contracts/llm/reasoning.ts';
import { isJobOverdue } from '../common/job-timeout.ts';
import { redactText } from '../common/redaction.ts';
import type { Store } from '../ports.ts';
import { recordChange } from '../store/audit/record-change.ts';
import { keys, llmPartition, prefixes } from '../store/keys.ts';
import { listItems, requireItem } from '../store/read.ts';
import { createItem, schemas } from '../store/schemas.ts';
import { defineHandlers, ok } from './handler.ts';

/** The list of questions is not paginated, so its size is limited. */
const maxQuestions = 100;

/** Handlers for follow-up questions. They only queue the question; `process-llm-job` answers it. */
export const questionHandlers = defineHandlers('questions', {
  'ask-question': async ({ store, clock, ids, llmJobs }, { user, params, body }) => {
    const { tenant, id: by } = user;
    const incident = params.incident;
    const { text } = body;
    if ((await listQuestions(store, tenant, incident)).length >= maxQuestions)
      throw new MendgateError(
        'Unprocessable',
        `incident ${incident} has reached the limit of ${maxQuestions} questions`,
        'Read the earlier answers, or use `mendgate knowledge search`.',
      );
    const question: Question = { id: ids.next(), text: redactText(text), by, at: clock.now(), status: 'pending' };
    await store.write([createItem(schemas.question, keys.question(tenant, incident, question.id), question)]);
    await recordChange({ store, clock }, user, 'question_asked', question.id, { incident });
    await llmJobs.send(JSON.stringify({ kind: 'question', tenant, incident, question: question.id } satisfies LlmJob));
    return { status: 202, body: question };
  },
  'list-questions': async ({ store, clock }, { user, params }) => {
    const questions = await listQuestions(store, user.tenant, params.incident);
    return ok({ items: questions.map((question) => failIfOverdue(question, clock.now())) });
  },
});

async function listQuestions(store: Store, tenant: string, incident: string): Promise<Question[]> {
  await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  const stored = await listItems(store, schemas.question, llmPartition(tenant, incident), prefixes.question);
  return stored.map(({ value }) => value);
}

const failIfOverdue = (question: Question, now: Instant): Question =>
  question.status === 'pending' && isJobOverdue(question.at, now)
    ? { ...question, status: 'failed', failure: 'The question was not answered in time. Ask it again.' }
    : question;
