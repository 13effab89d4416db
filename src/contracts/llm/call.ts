import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** What an LLM is used for. Each task has its own settings and prompt. */
export const LlmTask = z.enum([
  'triage',
  'investigation',
  'probing',
  'hypothesis',
  'ocr',
  'question',
  'reflection',
  'drafting',
  'editing',
]);
export type LlmTask = z.infer<typeof LlmTask>;

/** The task of a stored call. An earlier release also made calls for the summary of an incident. */
export const RecordedTask = z.enum([...LlmTask.options, 'summary']);
export type RecordedTask = z.infer<typeof RecordedTask>;

/** A system prompt. `planning` follows `investigation` and says how to report findings and fixes. */
export const PromptName = z.enum([...LlmTask.options, 'planning']);
export type PromptName = z.infer<typeof PromptName>;

/** The two models of a deployment. They may be the same model. */
export const LlmTier = z.enum(['cheap', 'strong']);
export type LlmTier = z.infer<typeof LlmTier>;

/** One turn of a conversation. */
export const LlmMessage = z.object({ role: z.enum(['user', 'assistant']), text: z.string() });
export type LlmMessage = z.infer<typeof LlmMessage>;

/** A model's call of a tool. `input` is JSON text as the model wrote it, and may be invalid. */
export const ToolUse = z.strictObject({ id: z.string(), name: z.string(), input: z.string() });
export type ToolUse = z.infer<typeof ToolUse>;

/** Why there is no usable reply. `message` and `hint` can be shown to users. */
export const LlmFailure = z.object({
  reason: z.enum([
    'disabled',
    'budget_exceeded',
    'too_large',
    'invalid_reply',
    'timeout',
    'throttled',
    'unavailable',
    'unauthorized',
    'rejected',
    'refused',
  ]),
  message: z.string(),
  hint: z.string(),
});
export type LlmFailure = z.infer<typeof LlmFailure>;

/** The failures after which the same request may succeed. */
export const transientReasons: ReadonlySet<LlmFailure['reason']> = new Set(['throttled', 'timeout', 'unavailable']);

/** The result of every call in a deployment without an LLM. */
export const notConfigured: LlmFailure = {
  reason: 'disabled',
  message: 'no LLM is configured',
  hint: 'Set LLM_MODEL, and LLM_BASE_URL or LLM_PROVIDER. Settings > Integrations shows how.',
};

/** Tokens and their cost in US dollars. */
export const LlmCharge = z.object({
  inputTokens: z.int(),
  outputTokens: z.int(),
  /** The input tokens that the provider read from its prompt cache. They do not count toward the token budgets. */
  cachedTokens: z.int().optional(),
  /** Tokens of models that have no price. They are not included in the costs. */
  unpricedTokens: z.int(),
  costUsd: z.number(),
  /** What the same tokens would cost on the strong model. */
  baselineCostUsd: z.number(),
});
export type LlmCharge = z.infer<typeof LlmCharge>;

/** Returns the tokens that count toward a token budget. */
export const countBudgetTokens = ({ inputTokens, cachedTokens = 0, outputTokens }: LlmCharge): number =>
  inputTokens - cachedTokens + outputTokens;

/** The record of one call to a model. A repair attempt is a separate call. All text is redacted. */
export const LlmCall = z.object({
  /** The position among the incident's calls, starting at 1. */
  seq: z.int(),
  tenant: z.string(),
  incident: z.string(),
  /** Set for a question outside an incident, which has its own budget. `incident` is then the ID of its thread. */
  question: z.object({ id: z.string(), by: z.string() }).optional(),
  at: Instant,
  task: RecordedTask,
  tier: LlmTier,
  model: z.string(),
  temperature: z.number().optional(),
  maxTokens: z.int(),
  /** A call stays `pending` if the process stopped before the reply arrived. */
  status: z.enum(['pending', 'succeeded', 'failed']),
  /** A call that continues a conversation records only the new message, and no system prompt. */
  system: z.string(),
  messages: z.array(LlmMessage),
  reply: z.string().optional(),
  failure: LlmFailure.optional(),
  /** Requests that were repeated after a transient error. */
  retries: z.int(),
  durationSeconds: z.number().optional(),
  ...LlmCharge.shape,
  /** Whether tokens and cost are upper bounds, because a request has no reported usage. */
  estimated: z.boolean(),
});
export type LlmCall = z.infer<typeof LlmCall>;

/** The sum of several calls. */
export const LlmTotals = LlmCharge.extend({ calls: z.int() });
export type LlmTotals = z.infer<typeof LlmTotals>;

/** Usage by tier, including the reservations of pending calls. */
export const LlmCounter = z.object({ cheap: LlmTotals, strong: LlmTotals });
export type LlmCounter = z.infer<typeof LlmCounter>;

/** A model that has failed, and that is asked after the others until this time. */
const Demotion = z.object({ model: z.string(), until: Instant });
export type Demotion = z.infer<typeof Demotion>;

/** A prompt that a model has declined, by the length and hash of its text. It is not sent to that model until this time. */
const Refusal = z.object({ model: z.string(), length: z.int(), sha256: z.string(), until: Instant });
export type Refusal = z.infer<typeof Refusal>;

/** Whether the provider answered the most recent call, and which models have failed or refused lately. */
export const LlmHealth = z.object({
  status: z.enum(['ok', ...LlmFailure.shape.reason.options]),
  demotions: z.array(Demotion).optional(),
  refusals: z.array(Refusal).optional(),
});
export type LlmHealth = z.infer<typeof LlmHealth>;

/** Stands in for an incident's ID in the usage of connection tests. */
export const connectionTestId = 'check';
