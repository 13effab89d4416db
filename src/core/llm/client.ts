import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { LlmSettings } from '../../contracts/config/llm.ts';
import {
  type LlmCall,
  type LlmFailure,
  type LlmMessage,
  type LlmTask,
  notConfigured,
} from '../../contracts/llm/call.ts';
import type { CommandGuard } from '../command-guard/guard.ts';
import { redactJson, redactText } from '../common/redaction.ts';
import type { Completion, FailedCompletion, Ports } from '../ports.ts';
import { loadModelGuard } from './commands.ts';
import { addCharges, assumedPrice, describeMissingPrice, findPrice, noCharge, priceTokens } from './cost.ts';
import { saveCall, saveHealth } from './ledger.ts';
import { parseReply, type ReplyFormat, renderSystemPrompt, toJsonSchema } from './structured-output.ts';

/** The ports needed to call a model. */
export type LlmPorts = Pick<Ports, 'llm' | 'store' | 'settings' | 'clock'>;

/** A question for a model. */
export interface LlmRequest<T> extends ReplyFormat<T> {
  tenant: string;
  /** The incident whose budget pays for the call. */
  incident: string;
  task: LlmTask;
  /** The user message, which holds all untrusted data. An object is redacted field by field and sent as JSON. */
  input: string | object;
  /** A PNG screenshot. It is neither redacted nor recorded. */
  image?: Uint8Array;
  /** Trusted values for the prompt template. The `guardrails` setting is always available. */
  variables?: Record<string, unknown>;
  /** Applies if it is earlier than the task's own deadline. */
  deadline?: Instant;
}

type Outcome<T> = { ok: true; value: T } | { ok: false; failure: LlmFailure };
/** A validated reply or the reason why there is none, with the calls that were made. */
export type LlmResult<T> = Outcome<T> & { calls: LlmCall[] };

/** Everything that stays the same between a call and its repair attempts. */
interface CallContext<T> {
  request: LlmRequest<T>;
  settings: LlmSettings;
  model: string;
  strongModel: string;
  /** Set for a hosted model without a price, so that the dollar budgets still limit it. */
  fallbackPrice: typeof assumedPrice | undefined;
  guard: CommandGuard;
  system: string;
  schema: Record<string, unknown>;
  deadline: Instant;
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

const countJsonBytes = (value: unknown) => new TextEncoder().encode(JSON.stringify(value)).length;
const toExcerpt = (text: string, length: number) => redactText(text).slice(0, length).toWellFormed();
const fail = (reason: LlmFailure['reason'], message: string, hint: string) =>
  ({ ok: false, failure: { reason, message: toExcerpt(message, maxExcerptLength), hint } }) as const;

/**
 * Asks a model for a structured reply. Redacts the prompt, enforces the budget, validates the reply, lets the model
 * repair an invalid one, and records every call. Provider and budget failures are returned, not thrown.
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
  let messages = [question];
  for (;;) {
    const { outcome, call } = await makeCall(ports, context.value, messages);
    if (call !== undefined) calls.push(call);
    if (outcome.ok || outcome.failure.reason !== 'invalid_reply' || calls.length > context.value.settings.maxRepairs)
      return { ...outcome, calls };
    messages = [
      question,
      // Providers reject empty messages.
      { role: 'assistant', text: toExcerpt(call?.reply ?? '', maxExcerptLength).trim() || '(empty)' },
      { role: 'user', text: `Error: ${outcome.failure.message}. Answer again with only the corrected JSON object.` },
    ];
  }
}

async function loadContext<T>(ports: LlmPorts, request: LlmRequest<T>): Promise<Outcome<CallContext<T>>> {
  const { models, isSelfHosted } = ports.llm;
  if (models === undefined) return { ok: false, failure: notConfigured };
  const { tenant, task } = request;
  const [{ value: settings }, { value: prompts }, { value: guardrails }] = await Promise.all([
    ports.settings.read(tenant, 'llm'),
    ports.settings.read(tenant, 'prompts'),
    ports.settings.read(tenant, 'guardrails'),
  ]);
  const { enabled, tier, model = models[tier], deadlineSeconds } = settings.tasks[task];
  if (!enabled)
    return fail('disabled', `the LLM task ${task} is disabled`, `Set tasks.${task}.enabled in the llm setting.`);
  const schema = toJsonSchema(request.schema);
  // Redacting the rendered text would damage lines such as `missing-secret: <title>` and the schema.
  const system = renderSystemPrompt(
    redactText(prompts[task]),
    redactJson({ ...request.variables, guardrails }),
    schema,
  );
  const taskDeadline = addSeconds(ports.clock.now(), deadlineSeconds);
  const deadline = request.deadline !== undefined && request.deadline < taskDeadline ? request.deadline : taskDeadline;
  const fallbackPrice = isSelfHosted || findPrice(settings.prices, model) ? undefined : assumedPrice;
  const strongModel = models.strong;
  const guard = await loadModelGuard(ports.settings, tenant);
  return { ok: true, value: { request, settings, model, strongModel, fallbackPrice, guard, system, schema, deadline } };
}

/** Reserves the worst-case charge, sends the request, and replaces the reservation with the reported usage. */
async function makeCall<T>(
  { llm, store, clock }: LlmPorts,
  context: CallContext<T>,
  messages: LlmMessage[],
): Promise<{ outcome: Outcome<T>; call?: LlmCall }> {
  const { request, settings, model, system, schema } = context;
  const { tenant, incident, task } = request;
  const { tier, temperature, effort, maxTokens, timeoutSeconds } = settings.tasks[task];
  const at = clock.now();
  const deadlineSeconds = secondsBetween(at, context.deadline);
  const promptBytes = countJsonBytes([system, messages, schema]);
  if (deadlineSeconds <= 0)
    return {
      outcome: fail(
        'timeout',
        'no time is left for another LLM call',
        'Use a faster model, or raise the deadline in the llm setting.',
      ),
    };
  if (promptBytes > maxPromptBytes)
    return {
      outcome: fail(
        'too_large',
        `the prompt has ${promptBytes} bytes, and the limit is ${maxPromptBytes}`,
        'Narrow the scope or collect fewer log lines.',
      ),
    };

  // A token is at least one byte, so this is an upper bound for any tokenizer.
  const worstCase = priceTokens(settings.prices, context, {
    inputTokens: promptBytes + promptOverheadTokens + (request.image ? maxImageTokens : 0),
    outputTokens: maxTokens,
  });
  const prompt = { model, temperature, maxTokens, system, messages };
  const draft = { tenant, incident, task, tier, at, ...prompt, ...worstCase, retries: 0, estimated: true };
  const reserved = await saveCall(store, { ...draft, status: 'pending' }, settings.budget);
  const isPriceAssumed = context.fallbackPrice !== undefined;
  if (!reserved.ok) {
    const { reason, message, hint } = reserved.failure;
    return { outcome: isPriceAssumed ? fail(reason, message, `${hint} ${describeMissingPrice(model)}`) : reserved };
  }

  let pending = reserved.call;
  const beforeRetry = async ({ mayBeBilled }: FailedCompletion) => {
    const retried = {
      ...pending,
      ...addCharges(pending, mayBeBilled ? worstCase : noCharge),
      retries: pending.retries + 1,
    };
    if (mayBeBilled && !(await saveCall(store, retried, settings.budget)).ok) return false;
    pending = retried;
    return true;
  };
  const completion = await llm.complete({
    ...prompt,
    effort,
    image: request.image,
    schema,
    timeoutSeconds,
    deadlineSeconds,
    retry: settings.retry,
    beforeRetry,
  });
  const outcome = toOutcome(completion, context);
  const usage = getKnownUsage(completion);
  const earlierAttempts = addCharges(pending, worstCase, -1);
  const call: LlmCall = {
    ...pending,
    ...(usage && addCharges(earlierAttempts, priceTokens(settings.prices, context, usage))),
    estimated: isPriceAssumed || usage === undefined || earlierAttempts.inputTokens > 0,
    durationSeconds: secondsBetween(at, clock.now()),
    ...(completion.ok && { reply: toExcerpt(completion.text, maxReplyLength) }),
    ...(outcome.ok ? { status: 'succeeded' } : { status: 'failed', failure: outcome.failure }),
  };
  try {
    await saveCall(store, call);
    await saveHealth(store, completion.ok ? 'ok' : completion.failure.reason);
  } catch (error) {
    // The reply is paid for, so return it. The record stays pending and keeps its reservation.
    if (!(error instanceof MendgateError)) throw error;
  }
  return { outcome, call };
}

function getKnownUsage(completion: Completion | FailedCompletion): Completion['usage'] {
  if (completion.ok) return completion.usage;
  return completion.mayBeBilled ? undefined : noCharge;
}

function toOutcome<T>(completion: Completion | FailedCompletion, { request, guard }: CallContext<T>): Outcome<T> {
  if (!completion.ok) return fail(completion.failure.reason, completion.failure.message, completion.failure.hint);
  const reply = parseReply(completion, request, guard);
  if (reply.ok) return reply;
  const hint = completion.truncated
    ? `Raise tasks.${request.task}.maxTokens in the llm setting.`
    : 'If this happens often, use a stronger model that supports structured output.';
  return fail('invalid_reply', `the model's reply is invalid: ${reply.problem}`, hint);
}
