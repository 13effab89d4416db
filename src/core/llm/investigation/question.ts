import { MendgateError } from '../../../contracts/common/errors.ts';
import type { InvestigationResult, Observation, Statement } from '../../../contracts/llm/investigation.ts';
import type { QuestionRecord } from '../../../contracts/llm/question.ts';
import type { CitedText } from '../../../contracts/llm/reasoning.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { type LlmPorts, loadContext } from '../client.ts';
import { listNamedObjects, openLazily, readTargets } from '../fixes/read-targets.ts';
import { createActionsTool } from '../fixes/tool.ts';
import type { Configuration } from '../unknown-names.ts';
import { conversationPrompts } from './agent.ts';
import { createAnswerFormat, statementsFormat } from './answer.ts';
import { hashAccess, selectParent } from './continuation.ts';
import type { ConversationRef } from './conversation.ts';
import { describeGaps } from './gaps.ts';
import { describeLimit, runAgent } from './loop.ts';
import { checkQuote, toQuotation } from './quotations.ts';
import type { ToolContext } from './reads/reader.ts';
import { createReadTools } from './tools.ts';
import { sanitizeReply, validateFinding } from './validate.ts';

/** A question, and what the model may use to answer it. */
export interface QuestionTask extends ConversationRef {
  question: string;
  /** Set for a question outside an incident: the user whose budget pays. The model then cannot propose a fix. */
  payer?: string;
  /** The answered questions that the model may see with this one, oldest first. */
  earlier: { id: string; question: string; answer: string }[];
  /** Collects the evidence. A separate conversation needs the incident's records too. */
  observe(isSeparate: boolean): Promise<Omit<Observation, 'id'>[]>;
  /** Without it, the conversation is separate, and the model has no tools and cannot propose a fix. */
  live: ToolContext | undefined;
  configuration: Configuration | undefined;
}

/** An answer or the reason that there is none. `fix` is untrusted until a step without LLM access has validated it. */
export interface QuestionResult extends Pick<QuestionRecord, 'answer' | 'failure'> {
  notes: string[];
  fix?: InvestigationResult;
}

/** Someone is waiting, and the worker has five minutes. */
const timeLimitSeconds = 180;
const maxEarlierAnswers = 3;
const noAnswer = 'The evidence and the documents that were read do not answer this question.';

/**
 * Lets a model answer a question. A statement that cites no line of what the model read is left out.
 *
 * @throws MendgateError `Unavailable` while another attempt is at work, so that the job is repeated.
 */
export async function answerQuestion(
  ports: LlmPorts & Pick<Ports, 'timer'>,
  task: QuestionTask,
): Promise<QuestionResult> {
  const { tenant, incident, conversation, question, earlier, live, payer } = task;
  const reads = live && !payer ? { subject: live.subject, open: openLazily(() => live) } : undefined;
  const variables = { mayPlan: reads !== undefined, hasIncident: payer === undefined };
  const context = await loadContext(ports, { tenant, incident, task: 'question', variables });
  const access = live && hashAccess(live);
  const parent =
    access === undefined
      ? undefined
      : await selectParent(ports, task, { earlier: earlier.map(({ id }) => id), access });
  const hasSeenEarlier = earlier.some(({ id }) => id === parent?.conversation);
  const result = await runAgent(ports, {
    tenant,
    incident,
    conversation,
    configuration: task.configuration,
    timeLimitSeconds,
    sleep: (seconds) => ports.timer.sleep(seconds),
    task: 'question',
    ...(payer
      ? { question: { id: conversation, by: payer }, prompts: ['investigation'], answer: statementsFormat }
      : { prompts: conversationPrompts, answer: createAnswerFormat(reads) }),
    parent,
    message: {
      id: conversation,
      access,
      input: {
        request: context.ok ? context.value.system : '',
        earlier: hasSeenEarlier ? [] : earlier.slice(-maxEarlierAnswers).map(({ id: _id, ...texts }) => texts),
        question,
      },
      observe: () => task.observe(parent === undefined),
    },
    tools: [...(live ? createReadTools(live) : []), ...(reads ? [createActionsTool(reads.subject)] : [])],
  });
  if (result.status === 'paused')
    throw new MendgateError('Unavailable', 'another attempt is answering this question', 'The job will be repeated.');
  const { status, answer, observations } = result;
  if (answer === undefined) return { failure: result.failure ?? 'The model gave no answer. Ask again.', notes: [] };
  const statements = answer.statements.filter((statement, index) => !checkQuote(statement, index, observations));
  if (statements.length === 0 && answer.statements.length > 0)
    return { failure: 'The answer was not supported by its sources. Ask again.', notes: [] };

  const { finding } = answer;
  const checked =
    reads &&
    validateFinding(finding, observations, await readTargets(reads.subject, listNamedObjects(finding), reads.open));
  const notes = [
    ...(status === 'answered' ? [] : [`The model stopped reading ${describeLimit(status)}.`]),
    ...(statements.length < answer.statements.length
      ? ['A part of the answer was left out, because the line that it cites does not exist.']
      : []),
    ...(checked?.problems ?? []).map(sanitizeReply),
    ...describeGaps(observations.slice(result.earlierObservations)),
  ];
  return {
    answer: toCitedText(statements, observations, result.model),
    notes,
    ...(checked?.accepted?.action && { fix: { status, steps: [], observations, finding } }),
  };
}

function toCitedText(statements: readonly Statement[], observations: readonly Observation[], model: string): CitedText {
  const sources = statements.flatMap(({ observation, quote }, index) =>
    observations
      .filter(({ id }) => id === observation)
      .map((cited) => ({
        id: String(index + 1),
        from: sanitizeReply(cited.from),
        message: sanitizeReply(quote),
        quotation: toQuotation(cited, quote),
      })),
  );
  const lines = statements.map(({ text }, index) => `${sanitizeReply(text)} [${index + 1}]`);
  return { text: lines.join('\n') || noAnswer, sources, model };
}
