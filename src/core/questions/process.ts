// What the LLM worker does with every question, whatever it is about.

import type { QuestionOrigin, QuestionRecord } from '../../contracts/llm/question.ts';
import type { SearchPorts } from '../knowledge/retrieval/search.ts';
import type { LlmPorts } from '../llm/client.ts';
import type { QuestionResult } from '../llm/investigation/question.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { loadQuestion, type QuestionRef, queueQuestion } from './store.ts';

/** The ports that answering needs. */
export type AnswerPorts = LlmPorts &
  SearchPorts &
  Pick<Ports, 'timer' | 'objects' | 'clusters' | 'aws' | 'inventory' | 'evidence' | 'secrets' | 'git' | 'parser'>;

/** What is stored with a question. */
export type Answer = QuestionResult & Pick<QuestionRecord, 'overview' | 'projects'>;

/**
 * Answers a pending question. It writes only to the LLM partitions.
 *
 * @throws MendgateError `Unavailable` while another attempt is at work, so that the job is repeated.
 */
export async function processQuestion(
  ports: AnswerPorts,
  ref: QuestionRef,
  answer: (ports: AnswerPorts, ref: QuestionRef, origin: QuestionOrigin) => Promise<Answer>,
): Promise<void> {
  const { store, clock } = ports;
  const { record, origin } = await loadQuestion(store, ref);
  if (record?.value.status !== 'pending') return;
  const { fix, notes, ...result }: Answer = origin
    ? await answer(ports, ref, origin.value)
    : { failure: 'Mendgate was upgraded before it answered. Ask again.', notes: [] };
  const next: QuestionRecord = {
    ...record.value,
    ...result,
    status: result.answer || result.overview ? 'answered' : 'failed',
    ...(notes.length > 0 && { notes }),
    ...(fix && { hasFix: true }),
  };
  // Ignore a conflict: another delivery of the job has stored its answer.
  await store.write([
    updateItem(schemas.question, record, next),
    ...(fix
      ? [createItem(schemas.llmInvestigation, keys.llmInvestigation(ref.tenant, ref.incident, ref.question), fix)]
      : []),
    queueQuestion(ref, 'answered', clock.now()),
  ]);
}
