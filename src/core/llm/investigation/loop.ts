import { parseJson } from '../../../contracts/common/json.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { type LlmFailure, transientReasons } from '../../../contracts/llm/call.ts';
import type { AgentLimit, ConversationEntry, ConversationParent } from '../../../contracts/llm/conversation.ts';
import type { AgentStatus, AgentStep, Observation } from '../../../contracts/llm/investigation.ts';
import { addPeriod, normalizeLine } from '../../../text/text.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import type { FailedCompletion, ToolSpec } from '../../platform/ports/llm.ts';
import {
  type CallContext,
  canAfford,
  countJsonBytes,
  type LlmPorts,
  type LlmTaskRequest,
  loadContext,
  makeCall,
  rejectReply,
  selectModel,
} from '../client.ts';
import { isOutage, isTooLong, type ModelAttempt, tryModels } from '../fallback.ts';
import { findOutage } from '../ping.ts';
import { earlierPlanLabel } from '../plan-history.ts';
import { listLatestWaits, selectDelay } from './backoff.ts';
import {
  appendEntry,
  type ConversationRef,
  type EntryOf,
  findParent,
  listObservations,
  listSteps,
  loadEntries,
  loadInherited,
  omitWaits,
  selectEntries,
} from './conversation.ts';
import { selectNews } from './news.ts';
import { buildPrompt, type Protocol, readReply, selectProtocol, toToolSpec } from './protocol.ts';
import { type AnswerFormat, describeAnswer, runCalls, toObservations } from './run-calls.ts';
import type { AgentTool } from './tool.ts';

/** What an agent is asked, what it can call, and what it must return. */
export interface AgentRequest<Answer> extends ConversationRef, Omit<LlmTaskRequest, 'deadline'> {
  /** An ID that the conversation already has resumes that message or returns its result. A new ID is appended. */
  message: {
    id: string;
    /** Untrusted data. It is redacted field by field and sent as JSON. */
    input: object;
    /** Collects the present evidence, of which the model is sent what is new. It is not called again once the message is stored. */
    observe?(): Promise<readonly Omit<Observation, 'id'>[]>;
    /** A hash of what the model may see. It is stored with the message. */
    access?: string | undefined;
  };
  /** Makes a new conversation a branch of another, whose entries the model is shown first. */
  parent?: ConversationParent | undefined;
  tools: readonly AgentTool[];
  answer: AnswerFormat<Answer>;
  /** Replaces `agent.timeLimitSeconds` if it is lower. The limit applies to each message. */
  timeLimitSeconds?: number;
  /**
   * When the caller's own time ends. The agent pauses instead of starting a request that might not end by then. A caller
   * that sets it is also asked to wait while no model is available.
   */
  pauseAt?: Instant | undefined;
  /** Lets the agent wait by itself while no model is available, for a caller that cannot pause. */
  sleep?(seconds: number): Promise<void>;
}

/** The agent has not finished: `pauseAt` is near, no model is available, or another attempt is at work. Repeat the request. */
export interface AgentPause {
  status: 'paused';
  retryAfterSeconds: number;
}

/** The best result for a message. Steps and observations include those of earlier messages. */
export interface AgentResult<Answer> {
  status: AgentStatus;
  /**
   * Says what went wrong and what to do. Set if the status is `failed` or `unavailable`. An earlier answer
   * can accompany it.
   */
  failure?: string;
  /** Undefined if the model gave none that matches the schema. */
  answer: Answer | undefined;
  /** The model that replied last. Empty if none did. */
  model: string;
  /** What the check rejects in `answer`. */
  problems: string[];
  steps: AgentStep[];
  observations: Observation[];
  /** How many of the observations are those of earlier messages. */
  earlierObservations: number;
}

interface Run<Answer> {
  ports: LlmPorts;
  request: AgentRequest<Answer>;
  context: CallContext;
  tools: ToolSpec[];
  entries: ConversationEntry[];
  /** Settles the requests of the current entry in the ledger, once the entry is stored. */
  unsettled: (() => Promise<void>)[];
}

/** The part of the time limit that is reserved for the answer. */
const answerTimeShare = 1 / 3;
/** The part of the time limit that must remain after a wait. */
const requestTimeShare = 1 / 10;
/**
 * The size of the messages at which the answer is requested (`reading`), and above which results are withheld (`total`).
 * The largest total keeps a result with all observations under the store's item size limit. A smaller one leaves room
 * for instructions and a reply. A local model is assumed to have 32,000 tokens, because some servers truncate without an error.
 */
export function getLimitBytes({ isLocal, contextTokens = isLocal ? 32_000 : Number.POSITIVE_INFINITY }: CallContext) {
  const total = Math.min(240_000, contextTokens * bytesPerContextToken);
  return { reading: Math.min(160_000, total * 0.8), total };
}
/** The messages get five eighths of the context, at three bytes per token. */
const bytesPerContextToken = (5 / 8) * 3;
/** Replies in a row without progress, after which the answer is requested. */
const maxIdleReplies = 3;
/** How long tools may take before another attempt runs them again. */
const toolClaimSeconds = 60;
const claimMarginSeconds = 10;
const claimPollSeconds = 5;

/**
 * Lets a model call tools until it answers or reaches a limit. Each request and result is stored before the next one
 * starts, so a repeated call pays only for what is new. Provider and budget failures are returned, not thrown.
 *
 * @throws MendgateError if the store or the settings are unavailable.
 */
export async function runAgent<Answer>(
  ports: LlmPorts,
  request: AgentRequest<Answer>,
): Promise<AgentResult<Answer> | AgentPause> {
  const stored = await loadEntries(ports.store, request);
  const parent = stored.length > 0 ? findParent(stored) : request.parent;
  const inherited = await loadInherited(ports.store, request, parent);
  const entries = [...inherited, ...stored];
  const context = await loadContext(ports, request);
  const tools = [...request.tools, describeAnswer(request.answer)].map(toToolSpec);
  let hasRequested = false;
  for (;;) {
    const { own, isSuperseded } = findExchange(entries, request.message.id);
    const last = own.at(-1);
    if (last?.type === 'end') return toResult(request, entries, last);
    if (isSuperseded) return toResult(request, entries, { status: 'time_limit' });
    if (!context.ok) return toResult(request, entries, toFailedEnd(context.failure));
    const run: Run<Answer> = { ports, request, context: context.value, tools, entries, unsettled: [] };
    const now = ports.clock.now();
    const ending = findEnding(run, own);
    const isRequest = last !== undefined && last.type !== 'reply' && ending === undefined;
    const seconds = isRequest ? context.value.task.deadlineSeconds : toolClaimSeconds;
    const until = addSeconds(now, Math.ceil(seconds) + claimMarginSeconds);
    if (isRequest && hasRequested && request.pauseAt !== undefined && until > request.pauseAt)
      return { status: 'paused', retryAfterSeconds: 0 };
    hasRequested ||= isRequest;
    const position = entries.length - inherited.length;
    const entry = await appendEntry(ports.store, request, { position, now, until }, async () => {
      if (last === undefined) return createMessage(run, position === 0 ? parent : undefined);
      return last.type === 'reply' ? createResults(run, own, last) : (ending ?? requestReply(run, own));
    }).finally(async () => {
      for (const settle of run.unsettled) await settle();
    });
    // Another attempt has the claim, or has started the conversation from another parent.
    if (entry === undefined || (position === 0 && !isJsonEqual(findParent([entry]) ?? null, parent ?? null)))
      return { status: 'paused', retryAfterSeconds: claimPollSeconds };
    if (entry.type === 'wait') {
      if (request.sleep === undefined) return { status: 'paused', retryAfterSeconds: entry.delaySeconds };
      await request.sleep(entry.delaySeconds);
    }
    entries.push(entry);
  }
}

/** Says why an agent was asked for its answer early, as the end of "The agent stopped". */
export function describeLimit(status: Exclude<AgentStatus, 'answered'>): string {
  if (status === 'no_progress') return 'after repeated or invalid calls';
  if (status === 'interrupted' || status === 'unavailable' || status === 'failed')
    return 'after a failed request to the model';
  return `at its ${status.replace('_', ' ')}`;
}

/** Returns the entries from a message up to the next one. */
function findExchange(entries: readonly ConversationEntry[], id: string) {
  const start = entries.findIndex((entry) => entry.type === 'message' && entry.id === id);
  const next = entries.findIndex((entry, index) => index > start && entry.type === 'message');
  if (start === -1) return { own: [], isSuperseded: false, end: entries.length };
  const end = next === -1 ? entries.length : next;
  return { own: entries.slice(start, end), isSuperseded: next !== -1, end };
}

async function toResult<Answer>(
  { message, answer: format }: AgentRequest<Answer>,
  entries: readonly ConversationEntry[],
  { status, failure }: Omit<EntryOf<'end'>, 'type'>,
): Promise<AgentResult<Answer>> {
  const { own, end } = findExchange(entries, message.id);
  const observations = listObservations(entries.slice(0, end));
  const answers = listAnswers(own).flatMap(({ json, problems }) => {
    const parsed = format.schema.safeParse(parseJson(json));
    return parsed.success ? [{ answer: parsed.data, problems }] : [];
  });
  const findHighest = async () => {
    const scores = await Promise.all(answers.map(({ answer }) => format.score?.(answer, observations) ?? 0));
    return answers[scores.lastIndexOf(Math.max(...scores))];
  };
  const best = answers.find(({ problems }) => problems.length === 0) ?? (await findHighest());
  return {
    status,
    ...(failure !== undefined && { failure }),
    model: selectEntries(own, 'reply').at(-1)?.model ?? '',
    ...(best ?? { answer: undefined, problems: [] }),
    steps: listSteps(entries.slice(0, end)),
    observations,
    earlierObservations: observations.length - listObservations(own).length,
  };
}

const listAnswers = (own: readonly ConversationEntry[]) =>
  selectEntries(own, 'results').flatMap(({ answer }) => answer ?? []);

const toFailedEnd = ({ message, hint }: Omit<LlmFailure, 'reason'>): EntryOf<'end'> => ({
  type: 'end',
  status: 'failed',
  failure: normalizeLine(redactText(`${addPeriod(message)} ${hint}`), 1000),
});

/** Returns the limit at which the answer was requested, if it was. */
function findLimit({ context }: Run<unknown>, own: readonly ConversationEntry[]): AgentLimit | undefined {
  if (context.settings.agent.maxSteps === 1) return 'step_limit';
  return selectEntries(own, 'results').find(({ limit }) => limit !== undefined)?.limit;
}

/** A check stops at the first fault of a plan, so a correction that is refused for a new reason earns one further attempt. */
function mayCorrect(answers: readonly { problems: string[] }[], maxRepairs: number): boolean {
  const [previous, last] = answers.slice(-2).map(({ problems }) => problems.join('\n'));
  const hasNewReason = last !== undefined && last !== previous;
  return answers.length <= maxRepairs + Number(hasNewReason);
}

/** Decides whether the model has had its last reply. */
function findEnding(run: Run<unknown>, own: readonly ConversationEntry[]): EntryOf<'end'> | undefined {
  const { settings, request } = run.context;
  const limit = findLimit(run, own);
  const answers = listAnswers(own);
  const ended = { type: 'end', status: limit ?? 'answered' } as const;
  if (answers.at(-1)?.problems.length === 0 || !mayCorrect(answers, settings.maxRepairs)) return ended;
  const results = selectEntries(own, 'results');
  const sinceLimit = results.filter((entry) => entry.limit !== undefined).length - 1;
  if (sinceLimit <= settings.maxRepairs) return undefined;
  if (answers.length > 0) return ended;
  const last = results.at(-1);
  const problem = last?.problem ?? last?.observations.at(-1)?.text ?? '';
  return toFailedEnd({
    message: `the model gave no valid answer (${problem.replace(/\.$/, '')})`,
    hint: selectEntries(own, 'reply').at(-1)?.truncated
      ? `Raise tasks.${request.task}.maxTokens in the llm setting.`
      : 'If this happens often, use a stronger model.',
  });
}

const sumSeconds = (entries: readonly ConversationEntry[]) =>
  entries.reduce((sum, entry) => sum + ('seconds' in entry ? entry.seconds : 0), 0);

/** Returns the seconds that remain for reading, for waiting, and in total. */
function getTimeLeft({ context, request }: Run<unknown>, own: readonly ConversationEntry[]) {
  const limit = Math.min(context.settings.agent.timeLimitSeconds, request.timeLimitSeconds ?? Number.POSITIVE_INFINITY);
  const reserved = limit * answerTimeShare;
  const reachedAt = own.findIndex((entry) => entry.type === 'results' && entry.limit !== undefined);
  const answering = reachedAt === -1 ? [] : own.slice(reachedAt + 1);
  const left = limit - sumSeconds(own);
  return {
    reading: left - reserved,
    waiting: left - limit * requestTimeShare,
    // Slow tools must not use up the time that is reserved for the answer.
    total: Math.max(left, reserved - sumSeconds(answering)),
  };
}

async function createMessage(
  { ports: { clock }, request, context, entries }: Run<unknown>,
  parent: ConversationParent | undefined,
): Promise<ConversationEntry> {
  const at = clock.now();
  const { id, input, observe, access } = request.message;
  const { results, unchanged } = selectNews((await observe?.()) ?? [], entries);
  const { reading, total } = getLimitBytes(context);
  const room = Math.min(reading, total - countJsonBytes(listObservations(entries)));
  const observations = fitObservations(results, entries, room);
  const seconds = secondsBetween(at, clock.now());
  return {
    type: 'message',
    seconds,
    id,
    at,
    task: request.task,
    input: JSON.stringify(redactJson(input)),
    observations,
    ...(unchanged.length > 0 && { unchanged }),
    ...(access !== undefined && { access }),
    ...(parent && { parent }),
  };
}

/** Leaves out the last results until the rest fit in `room` bytes. Rejections and verdicts are the last to go. */
function fitObservations(
  results: Omit<Observation, 'id'>[],
  entries: readonly ConversationEntry[],
  room: number,
): Observation[] {
  const observations = toObservations(results, entries);
  if (results.length === 0 || countJsonBytes(observations) <= room) return observations;
  const omitted = results.findLastIndex(({ from }) => from !== earlierPlanLabel);
  return fitObservations(results.toSpliced(Math.max(0, omitted), 1), entries, room);
}

async function requestReply(run: Run<unknown>, own: readonly ConversationEntry[]): Promise<ConversationEntry> {
  const { ports, request, context } = run;
  const startedAt = ports.clock.now();
  const isLast = findLimit(run, own) !== undefined;
  const isFirst = omitWaits(own).length === 1;
  const canWait = (request.pauseAt ?? request.sleep) !== undefined;
  const left = getTimeLeft(run, own);
  const noResults = { type: 'results' as const, seconds: 0, observations: [], steps: [], isProgress: false };
  const previous = selectEntries(own, 'reply').at(-1);
  // A wait can use up the time for reading.
  if (!isLast && previous !== undefined && left.reading <= previous.seconds)
    return { ...noResults, limit: 'time_limit' };
  const limits = [context.task.deadlineSeconds, isLast || isFirst ? left.total : left.reading];
  if (request.pauseAt !== undefined) limits.push(secondsBetween(startedAt, request.pauseAt));
  const deadline = addSeconds(startedAt, Math.min(...limits));
  const timed = { ...context, deadline, canWait };
  const outage = listLatestWaits(own).some(({ wasCharged }) => wasCharged) && (await findOutage(ports, timed));
  if (outage) return waitForModel(run, own, outage, { seconds: secondsBetween(startedAt, ports.clock.now()) });

  const { outcome, completion, protocol, model, wasCharged, wasTooLong } = await askModels(
    run,
    timed,
    isLast,
    previous?.model,
  );
  const seconds = secondsBetween(startedAt, ports.clock.now());
  if (outcome.ok || completion?.ok) {
    const { usage, truncated = false, text = '' } = completion?.ok ? completion : {};
    // An unusable reply is kept only so that the model can see what it has to correct.
    const reply = outcome.ok ? outcome.value : { text: redactText(text).slice(0, 1000).toWellFormed(), calls: [] };
    const size = usage && { tokens: usage.inputTokens + usage.outputTokens };
    return { type: 'reply', seconds, model, protocol, truncated, ...reply, ...size };
  }
  const retry = { ...noResults, seconds };
  const last = omitWaits(own).at(-1);
  if (wasTooLong && last?.type === 'results' && last.observations.length > 0)
    return { ...retry, limit: 'size_limit', withdrawsResults: true };
  if (canWait && isOutage(completion)) return waitForModel(run, own, completion, { seconds, wasCharged });
  const { reason } = outcome.failure;
  if (isLast || isFirst || !transientReasons.has(reason)) return toFailedEnd(outcome.failure);
  // The model has replied before, so it is slow or busy rather than down, and the evidence is worth an answer.
  return { ...retry, limit: reason === 'timeout' ? 'time_limit' : 'interrupted' };
}

/** Sends the conversation to one model after another. Each gets it in its own form, without another's reasoning. */
async function askModels(run: Run<unknown>, context: CallContext, isLast: boolean, current: string | undefined) {
  const { ports, entries, tools } = run;
  let wasCharged = false;
  let wasTooLong = false;
  const send = async (selected: CallContext, protocol: Protocol) => {
    const prompt = buildPrompt(entries, { ...selected, tools, protocol, isLast });
    const result = await makeCall(ports, selected, prompt, (completion) => {
      const { problem, ...reply } = readReply(completion, protocol);
      return problem === undefined ? { ok: true, value: reply } : rejectReply(selected, completion, problem);
    });
    if (result.settle) run.unsettled.push(result.settle);
    wasCharged ||= result.completion?.ok === false && result.completion.mayBeBilled;
    wasTooLong ||= isTooLong(result);
    return { protocol, model: selected.model, ...result };
  };
  const ask = async (attempt: ModelAttempt) => {
    const selected = selectModel(context, attempt);
    const sent = await send(selected, selectProtocol(entries, selected.isLocal));
    if (sent.completion?.ok !== false || !sent.completion.rejectsTools) return sent;
    // A server error can have other causes than the tools, so another model is preferred to giving them up.
    return attempt.hasNext && transientReasons.has(sent.completion.failure.reason) ? sent : send(selected, 'json');
  };
  const { models, deadline, task } = context;
  const result = await tryModels(ports, { models, current, deadline, timeoutSeconds: task.timeoutSeconds }, ask);
  return { ...result, wasCharged, wasTooLong };
}

/** Returns the wait after a request that no model served, or the end if waiting would not help within the time limit. */
function waitForModel(
  run: Run<unknown>,
  own: readonly ConversationEntry[],
  { failure, retryAfterSeconds }: FailedCompletion,
  { seconds, wasCharged }: { seconds: number; wasCharged?: boolean },
): ConversationEntry {
  const delaySeconds = selectDelay(own, getTimeLeft(run, own).waiting - seconds, retryAfterSeconds);
  if (delaySeconds === undefined || !transientReasons.has(failure.reason))
    return { ...toFailedEnd(failure), status: 'unavailable' };
  return { type: 'wait', seconds: seconds + delaySeconds, delaySeconds, ...(wasCharged && { wasCharged }) };
}

async function createResults(
  run: Run<unknown>,
  own: readonly ConversationEntry[],
  reply: EntryOf<'reply'>,
): Promise<ConversationEntry> {
  const { ports, request, entries } = run;
  const context = selectModel(run.context, { model: reply.model });
  const startedAt = ports.clock.now();
  const reached = findLimit(run, own);
  const problem = reply.truncated
    ? 'the reply was cut off at the token limit and must be shorter'
    : 'the reply had no valid tool call';
  const results: EntryOf<'results'> = {
    type: 'results',
    ...(await runCalls({ ...request, checks: context.checks }, entries, reply, reached !== undefined)),
    ...(reply.calls.length === 0 && { problem }),
    seconds: secondsBetween(startedAt, ports.clock.now()),
  };
  if (reached !== undefined) return { ...results, limit: reached };
  if (findEnding(run, [...own, results]) !== undefined) return results;

  const protocol = selectProtocol([...entries, results], context.isLocal);
  const prompt = buildPrompt([...entries, results], { ...context, tools: run.tools, protocol, isLast: false });
  const bytes = countJsonBytes(prompt.messages.map(({ original: _reasoning, ...message }) => message));
  const isTooLarge = bytes > getLimitBytes(context).total;
  if (isTooLarge || !(await canAfford(ports.store, context, prompt, { at: startedAt, calls: 1 })))
    return { ...withholdResults(results), limit: isTooLarge ? 'size_limit' : 'budget_limit' };
  const recent = [...selectEntries(own, 'results'), results].slice(-maxIdleReplies);
  const limits: [AgentLimit, boolean][] = [
    ['step_limit', selectEntries(own, 'reply').length + 1 >= context.settings.agent.maxSteps],
    ['time_limit', getTimeLeft(run, [...own, results]).reading <= reply.seconds],
    ['size_limit', bytes > getLimitBytes(context).reading],
    ['no_progress', recent.length === maxIdleReplies && !recent.some(({ isProgress }) => isProgress)],
    ['budget_limit', !(await canAfford(ports.store, context, prompt, { at: startedAt, calls: 2 }))],
  ];
  const limit = limits.find(([, isReached]) => isReached)?.[0];
  return { ...results, ...(limit !== undefined && { limit }) };
}

/** Replaces results that would leave no room for the answer. */
function withholdResults(results: EntryOf<'results'>): EntryOf<'results'> {
  const text = 'Not shown: a limit has been reached.';
  const isKept = (index: number) => results.steps[index]?.observation === undefined;
  return {
    ...results,
    observations: results.observations.map((observation, index) =>
      isKept(index) ? observation : { id: observation.id, type: 'notice', from: observation.from, text },
    ),
    steps: results.steps.map((step, index) => (isKept(index) ? step : { ...step, output: text })),
  };
}
