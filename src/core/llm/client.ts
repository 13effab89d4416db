import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { insertDefaultPrompt, type LlmSettings } from '../../contracts/config/llm.ts';
import {
  type LlmCall,
  type LlmCharge,
  type LlmFailure,
  type LlmMessage,
  type LlmTask,
  notConfigured,
  type PromptName,
} from '../../contracts/llm/call.ts';
import { parseModelList } from '../../shared/llm/bedrock-model.ts';
import { isRecording } from '../../shared/llm/recording.ts';
import { refusalHint } from '../../views/llm/call.ts';
import { redactJson, redactText } from '../platform/common/redaction.ts';
import type { ChatMessage, Completion, CompletionRequest, FailedCompletion } from '../platform/ports/llm.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { addCharges, noCharge, priceTokens } from './cost.ts';
import { type ModelAttempt, tryModels } from './fallback.ts';
import { checkCharge, loadRefusals, saveCall, saveHealth, saveRefusal } from './ledger.ts';
import { findPrice, loadPrices, type Prices } from './prices.ts';
import { loadModelGuard, type TextChecks } from './prose.ts';
import { repeatsRefusal, toRefusal } from './refusals.ts';
import {
  describeReplyFormat,
  parseReply,
  type ReplyFormat,
  renderSystemPrompt,
  toJsonSchema,
} from './structured-output.ts';

/** The ports needed to call a model. */
export type LlmPorts = Pick<Ports, 'llm' | 'store' | 'settings' | 'clock'>;

/** Selects the settings, prompt and budget of a call. */
export interface LlmTaskRequest extends Pick<TextChecks, 'configuration' | 'evidence'> {
  tenant: string;
  /** The incident whose budget pays for the call. */
  incident: string;
  /** Set for a question outside an incident, whose own budget and asker pay instead. */
  question?: LlmCall['question'];
  task: LlmTask;
  /** The prompts that together form the system prompt. The default is the task's own. */
  prompts?: readonly PromptName[];
  /** Trusted values for the prompt template. The `guardrails` setting is always available. */
  variables?: Record<string, unknown>;
  /** Applies if it is earlier than the task's own deadline. */
  deadline?: Instant;
}

/** A question for a model. */
export interface LlmRequest<T> extends LlmTaskRequest, ReplyFormat<T> {
  /** The user message, which holds all untrusted data. An object is redacted field by field and sent as JSON. */
  input: string | object;
  /** A PNG screenshot. It is neither redacted nor recorded. */
  image?: Uint8Array;
}

/** The redacted content of one request. */
export interface Prompt
  extends Pick<CompletionRequest, 'system' | 'messages' | 'schema' | 'tools' | 'image' | 'cache'> {
  /** Set if all but the last message are an earlier call and its reply. `tokens` is their reported size. */
  earlier?: { tokens: number | undefined };
}

type Outcome<T> = { ok: true; value: T } | { ok: false; failure: LlmFailure };
/** A validated reply or the reason why there is none, with the calls that were made. */
export type LlmResult<T> = Outcome<T> & { calls: LlmCall[] };

/** Everything that stays the same between a call and its repair attempts. */
export interface CallContext {
  request: LlmTaskRequest;
  settings: LlmSettings;
  task: LlmSettings['tasks'][LlmTask];
  /** The models that can serve the task, and the one that is asked. See {@link selectModel}. */
  models: readonly string[];
  model: string;
  strongModel: string;
  isSelfHosted: boolean;
  prices: Prices;
  /** The size of the model's context window, if its provider lists it. */
  contextTokens: number | undefined;
  /** Whether the model is self-hosted and has no price. A private gateway to a hosted model has one. */
  isLocal: boolean;
  checks: TextChecks;
  system: string;
  deadline: Instant;
  /** Set if another model is asked when this one fails. */
  hasNext?: boolean;
  /** Set if the caller waits and repeats a request that no model has served. */
  canWait?: boolean;
}

/** Together, these keep a call record under the store's item size limit. */
const maxPromptBytes = 180_000;
const maxReplyLength = 16_000;
/** How much of an invalid reply or an error message is repeated. */
const maxExcerptLength = 1000;
/** Covers the text that providers add to a prompt, such as role markers and tool instructions. */
const promptOverheadTokens = 1000;
/** Some small models count a 1280x720 image as about 37,000 tokens. */
const maxImageTokens = 40_000;
/** The output that a model may use for thinking, besides the task's limit on its reply. */
const reasoningTokensByEffort = { low: 4000, medium: 8000, high: 16_000 };
const minReasoningTokens = 1000;

/** Returns the size of a value as JSON. */
export const countJsonBytes = (value: unknown): number => new TextEncoder().encode(JSON.stringify(value)).length;
const toExcerpt = (text: string, length: number) => redactText(text).slice(0, length).toWellFormed();
const fail = (reason: LlmFailure['reason'], message: string, hint: string) =>
  ({ ok: false, failure: { reason, message: toExcerpt(message, maxExcerptLength), hint } }) as const;

/**
 * Asks a model for a structured reply. Redacts the prompt, enforces the budget, validates the reply, lets the model
 * repair an invalid one, and records every call. If a model fails, the next one is asked.
 * Provider and budget failures are returned, not thrown.
 *
 * @throws MendgateError if the settings cannot be read or the store fails before a request is sent.
 */
export async function callLlm<T>(ports: LlmPorts, request: LlmRequest<T>): Promise<LlmResult<T>> {
  const calls: LlmCall[] = [];
  const context = await loadContext(ports, request);
  if (!context.ok) return { ...context, calls };
  const input = redactJson(request.input);
  const question: LlmMessage = {
    role: 'user',
    text: typeof input === 'string' ? input.toWellFormed() : JSON.stringify(input),
  };
  const schema = toJsonSchema(request.schema);
  const prompt = { system: `${context.value.system}\n\n${describeReplyFormat(schema)}`, schema, image: request.image };
  const interpret = (completion: Completion): Outcome<T> => {
    const reply = parseReply(completion, request, context.value.checks);
    return reply.ok ? reply : rejectReply(context.value, completion, reply.problem);
  };
  const { models, deadline, task, settings } = context.value;
  let messages = [question];
  const send = async (attempt: ModelAttempt) => {
    const result = await makeCall(ports, selectModel(context.value, attempt), { ...prompt, messages }, interpret);
    if (result.call !== undefined) calls.push(result.call);
    return result;
  };
  for (let repairs = 0; ; repairs++) {
    const choice = { models, deadline, timeoutSeconds: task.timeoutSeconds, current: calls.at(-1)?.model };
    const { outcome, call, settle } = await tryModels(ports, choice, send);
    await settle?.();
    if (outcome.ok || outcome.failure.reason !== 'invalid_reply' || repairs >= settings.maxRepairs)
      return { ...outcome, calls };
    messages = [
      question,
      // Providers reject empty messages.
      { role: 'assistant', text: toExcerpt(call?.reply ?? '', maxExcerptLength).trim() || '(empty)' },
      { role: 'user', text: `Error: ${outcome.failure.message}. Answer again with only the corrected JSON object.` },
    ];
  }
}

/** Reads the settings and renders the system prompt. It fails if there is no model or the task is disabled. */
export async function loadContext(ports: LlmPorts, request: LlmTaskRequest): Promise<Outcome<CallContext>> {
  const { isSelfHosted = false, recording } = ports.llm;
  const isReplay = recording !== undefined && request.task === 'investigation';
  const tiers = isReplay ? { cheap: [recording], strong: [recording] } : ports.llm.models;
  if (tiers === undefined) return { ok: false, failure: notConfigured };
  const { tenant, task } = request;
  const [{ value: settings }, prompts, { value: guardrails }] = await Promise.all([
    ports.settings.read(tenant, 'llm'),
    ports.settings.read(tenant, 'prompts'),
    ports.settings.read(tenant, 'guardrails'),
  ]);
  const { enabled, tier, model: preferred, deadlineSeconds } = settings.tasks[task];
  const models = preferred === undefined || isReplay ? tiers[tier] : parseModelList(preferred);
  if (!enabled)
    return fail('disabled', `the LLM task ${task} is disabled`, `Set tasks.${task}.enabled in the llm setting.`);
  const template = (request.prompts ?? [task])
    .map((name) => insertDefaultPrompt(prompts.value[name], ports.settings.getDefault('prompts')[name]))
    .join('\n\n');
  // Redacting the rendered text would damage lines such as `missing-secret: <title>`.
  const system = renderSystemPrompt(redactText(template), redactJson({ ...request.variables, guardrails }));
  const taskDeadline = addSeconds(ports.clock.now(), deadlineSeconds);
  const deadline = request.deadline !== undefined && request.deadline < taskDeadline ? request.deadline : taskDeadline;
  const guard = await loadModelGuard(ports.settings, tenant);
  const prices = await loadPrices(ports.llm, settings, ports.clock.now());
  return {
    ok: true,
    value: {
      request,
      settings,
      task: settings.tasks[task],
      models,
      prices,
      ...describeModel({ prices, isSelfHosted }, models[0] ?? ''),
      strongModel: tiers.strong[0] ?? '',
      isSelfHosted,
      checks: { guard, task, configuration: request.configuration, evidence: request.evidence },
      system,
      deadline,
    },
  };
}

const describeModel = (
  { prices, isSelfHosted }: Pick<CallContext, 'prices' | 'isSelfHosted'>,
  model: string,
): Pick<CallContext, 'model' | 'contextTokens' | 'isLocal'> => ({
  model,
  contextTokens: prices.list(model)?.contextTokens,
  isLocal: isSelfHosted && findPrice(prices, model) === undefined,
});

/** Returns the context for a request to another of the task's models. */
export const selectModel = (
  context: CallContext,
  attempt: Pick<ModelAttempt, 'model'> & Partial<ModelAttempt>,
): CallContext => ({ ...context, ...attempt, ...describeModel(context, attempt.model) });

/**
 * Returns the most that a request can cost. A token is at least one byte, which bounds untrusted text for any tokenizer.
 * An agent's long instructions and tool schemas are our own text, which has at least two bytes per token.
 */
function priceWorstCase(
  context: CallContext,
  { system, messages, schema, tools, image, cache, earlier }: Prompt,
  reasoningTokens = 0,
): LlmCharge {
  const textTokens =
    earlier?.tokens === undefined
      ? countJsonBytes(messages) + Math.ceil(countJsonBytes([system, schema ?? tools]) / (cache ? 2 : 1))
      : earlier.tokens + countJsonBytes(messages.at(-1));
  const inputTokens = textTokens + promptOverheadTokens + (image ? maxImageTokens : 0);
  const usage = { inputTokens, outputTokens: context.task.maxTokens + reasoningTokens };
  const uncached = priceTokens(context, usage);
  // The cache may have expired, and writing to it can cost more or less than plain input.
  const written = cache ? priceTokens(context, { ...usage, cacheWriteTokens: inputTokens }) : uncached;
  return written.costUsd > uncached.costUsd ? written : uncached;
}

/** Whether the budget covers the worst case of this many requests of the prompt's size. */
export async function canAfford(
  store: Store,
  context: CallContext,
  prompt: Prompt,
  { at, calls }: { at: Instant; calls: number },
): Promise<boolean> {
  const charges = Array.from({ length: calls }, () => priceWorstCase(context, prompt));
  const total = charges.reduce((sum, charge) => addCharges(sum, charge), noCharge);
  return (await checkCharge(store, { ...context.request, at }, context.settings, total)) === undefined;
}

/** Says why the budget does not cover even the smallest request of a task, if it does not. */
export async function findBudgetFailure(ports: LlmPorts, request: LlmTaskRequest): Promise<LlmFailure | undefined> {
  const context = await loadContext(ports, request);
  if (!context.ok) return undefined;
  const charge = priceWorstCase(context.value, { system: context.value.system, messages: [] });
  return checkCharge(ports.store, { ...request, at: ports.clock.now() }, context.value.settings, charge);
}

const flattenMessage = ({ role, text, calls = [], results = [] }: ChatMessage): LlmMessage => ({
  role,
  text: [...results.map((result) => result.text), text, ...calls.map(({ name, input }) => `${name} ${input}`)]
    .filter(Boolean)
    .join('\n'),
});

/** Returns the part of a prompt that no earlier record has. */
function toRecordedPrompt({ system, messages, tools, earlier }: Prompt): Pick<LlmCall, 'system' | 'messages'> {
  if (earlier !== undefined) return { system: '', messages: messages.slice(-1).map(flattenMessage) };
  const isContinued = tools !== undefined || messages.length > 3;
  return {
    system: tools === undefined ? system : `${system}\n\nTools: ${JSON.stringify(tools)}`,
    messages: messages.slice(isContinued ? -1 : 0).map(flattenMessage),
  };
}

/** Says why a prompt cannot be sent, whatever the budget has left. */
function checkPrompt(context: CallContext, prompt: Prompt, at: Instant): Outcome<never> | undefined {
  const { model, prices, isSelfHosted, settings } = context;
  const bytes = countJsonBytes(toRecordedPrompt(prompt));
  if (context.deadline <= at)
    return fail(
      'timeout',
      'no time is left for another LLM call',
      'Use a faster model, or raise the deadline in the llm setting.',
    );
  if (bytes > maxPromptBytes)
    return fail(
      'too_large',
      `the prompt has ${bytes} bytes, and the limit is ${maxPromptBytes}`,
      'Narrow the scope or collect fewer log lines.',
    );
  const hasUnknownCost = !isSelfHosted && !isRecording(model) && findPrice(prices, model) === undefined;
  const { perQuestion, perUser } = settings.questionBudget;
  const limits = context.request.question
    ? [perQuestion, perUser, settings.budget.perDay]
    : Object.values(settings.budget);
  if (hasUnknownCost && limits.some(({ usd }) => usd === 0))
    return fail(
      'budget_exceeded',
      `the LLM budget of $0 allows only free models, and ${model} has no price`,
      'Raise the budget, or add the model to prices in the llm setting.',
    );
  return undefined;
}

/**
 * Returns how many tokens a model may use for thinking. The budget must also cover another request without them, because
 * one that gets no answer is charged in full. A local model gets none: its context is small, and its replies are free.
 */
async function selectReasoningTokens(store: Store, context: CallContext, prompt: Prompt, at: Instant): Promise<number> {
  const { request, settings, task, isLocal } = context;
  if (task.effort === undefined || isLocal) return 0;
  for (let tokens = reasoningTokensByEffort[task.effort]; tokens >= minReasoningTokens; tokens /= 2) {
    const charge = addCharges(priceWorstCase(context, prompt, tokens), priceWorstCase(context, prompt));
    if ((await checkCharge(store, { ...request, at }, settings, charge)) === undefined) return tokens;
  }
  return 0;
}

/**
 * Reserves the worst-case charge and sends the request to one model. After a reply, the caller must call `settle`, which
 * replaces the reservation with the reported usage. It can take many attempts, so a reply that should survive a crash is
 * stored first.
 *
 * @returns No `completion` if no model would be sent the request, and no `call` if this one was not.
 */
export async function makeCall<T>(
  { llm, store, clock }: LlmPorts,
  context: CallContext,
  prompt: Prompt,
  interpret: (completion: Completion) => Outcome<T>,
): Promise<{
  outcome: Outcome<T>;
  call?: LlmCall;
  completion?: Completion | FailedCompletion;
  settle?(): Promise<void>;
}> {
  const { settings, model } = context;
  const { tenant, incident, question, task } = context.request;
  const { tier, temperature, effort, maxTokens, timeoutSeconds } = context.task;
  const at = clock.now();
  const problem = checkPrompt(context, prompt, at);
  if (problem !== undefined) return { outcome: problem };
  if (repeatsRefusal({ ...prompt, model }, await loadRefusals(store, at))) {
    const outcome = fail('refused', `${model} has already declined this conversation for its content`, refusalHint);
    return { outcome, completion: { ...outcome, mayBeBilled: false, isInvalid: true } };
  }
  const reasoningTokens = await selectReasoningTokens(store, context, prompt, at);
  const worstCase = priceWorstCase(context, prompt, reasoningTokens);
  const options = { model, temperature, maxTokens };
  const draft = { tenant, incident, question, task, tier, at, ...options, ...toRecordedPrompt(prompt), ...worstCase };
  const reserved = await saveCall(store, { ...draft, retries: 0, estimated: true, status: 'pending' }, settings);
  if (!reserved.ok) return { outcome: reserved };

  let pending = reserved.call;
  const beforeRetry = async ({ mayBeBilled, retryAfterSeconds }: FailedCompletion) => {
    // A retry that is slow or costs money is the last resort.
    if ((context.hasNext || context.canWait) && (mayBeBilled || retryAfterSeconds)) return false;
    const retried = {
      ...pending,
      ...addCharges(pending, mayBeBilled ? worstCase : noCharge),
      retries: pending.retries + 1,
    };
    if (mayBeBilled && !(await saveCall(store, retried, settings)).ok) return false;
    pending = retried;
    return true;
  };
  const completion = await llm.complete({
    ...prompt,
    ...options,
    effort,
    reasoningTokens,
    timeoutSeconds,
    deadlineSeconds: secondsBetween(at, context.deadline),
    retry: settings.retry,
    beforeRetry,
  });
  const outcome = completion.ok
    ? interpret(completion)
    : fail(completion.failure.reason, completion.failure.message, completion.failure.hint);
  const usage = getKnownUsage(completion);
  const earlierAttempts = addCharges(pending, worstCase, -1);
  const call: LlmCall = {
    ...pending,
    ...(usage && addCharges(earlierAttempts, priceTokens(context, usage))),
    estimated: usage === undefined || earlierAttempts.inputTokens > 0,
    durationSeconds: secondsBetween(at, clock.now()),
    ...(completion.ok && {
      reply: toExcerpt(flattenMessage({ role: 'assistant', ...completion }).text, maxReplyLength),
    }),
    ...(outcome.ok ? { status: 'succeeded' } : { status: 'failed', failure: outcome.failure }),
  };
  const status = completion.ok ? 'ok' : completion.failure.reason;
  if (status === 'refused') await saveRefusal(store, toRefusal({ ...prompt, model }, at));
  const settle = async () => {
    try {
      await saveCall(store, call);
      // A provider that refuses a prompt is working.
      await saveHealth(store, status === 'refused' ? 'ok' : status);
    } catch (error) {
      // The reply is paid for, so it is used. The record stays pending and keeps its reservation.
      if (!(error instanceof MendgateError)) throw error;
    }
  };
  if (completion.ok) return { outcome, call, completion, settle };
  await settle();
  return { outcome, call, completion };
}

const getKnownUsage = (completion: Completion | FailedCompletion): Completion['usage'] =>
  completion.usage ?? (completion.ok || completion.mayBeBilled ? undefined : noCharge);

/** Returns the failure for a reply that cannot be used. */
export function rejectReply({ request }: CallContext, { truncated }: Completion, problem: string): Outcome<never> {
  const hint = truncated
    ? `Raise tasks.${request.task}.maxTokens in the llm setting.`
    : 'If this happens often, use a stronger model that supports structured output.';
  return fail('invalid_reply', `the model's reply is invalid: ${problem}`, hint);
}
