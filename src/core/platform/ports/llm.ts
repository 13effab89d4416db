import type { Instant } from '../../../contracts/common/time.ts';
import type { LlmSettings } from '../../../contracts/config/llm.ts';
import type { LlmFailure, LlmMessage, LlmTask, LlmTier, ToolUse } from '../../../contracts/llm/call.ts';

/** The `$comment` of a schema whose `enum` differs between requests. A provider that compiles each schema omits it. */
export const varyingEnum = 'The values differ between requests.';

/** A tool as a model sees it. `schema` is a JSON Schema with an object at its root. */
export interface ToolSpec {
  name: string;
  description: string;
  schema: Record<string, unknown>;
}

/** A message with tool calls or their results. Its text may then be empty. */
export interface ChatMessage extends LlmMessage {
  calls?: readonly ToolUse[];
  /** `Completion.original` of the same model. It is sent instead of the text and calls. */
  original?: string | undefined;
  /** One for each call of the previous message. */
  results?: readonly { id: string; text: string }[];
}

/** A request for a JSON reply or for tool calls. */
export interface CompletionRequest {
  model: string;
  system: string;
  messages: readonly ChatMessage[];
  /** A PNG that belongs to the first message. */
  image?: Uint8Array | undefined;
  /** The JSON Schema of the reply, with an object at its root. A provider may enforce only part of it. */
  schema?: Record<string, unknown> | undefined;
  /** Given instead of `schema`. */
  tools?: readonly ToolSpec[] | undefined;
  /** Whether a later request will start with this one, so that the provider should cache it. */
  cache?: boolean | undefined;
  temperature?: number | undefined;
  effort?: LlmSettings['tasks'][LlmTask]['effort'];
  maxTokens: number;
  /** Added to `maxTokens` for a model that may think first, because providers count both against one limit. */
  reasoningTokens?: number | undefined;
  /** The time limit for one attempt. */
  timeoutSeconds: number;
  /** The time limit for all attempts and the delays between them. */
  deadlineSeconds: number;
  retry: LlmSettings['retry'];
  /** Called before each retry. Returning false ends the call with this failure. */
  beforeRetry(failed: FailedCompletion): Promise<boolean>;
}

/** A model's reply, not yet validated. */
export interface Completion {
  ok: true;
  text: string;
  calls?: ToolUse[];
  /** A reply with calls in the provider's format, as JSON, if it has reasoning that must be sent back unchanged. */
  original?: string | undefined;
  /** Whether the reply was cut off at `maxTokens`. */
  truncated: boolean;
  /** Undefined if the provider does not report it. */
  usage?: TokenUsage | undefined;
}

/** The tokens of one request. `inputTokens` includes those that were read from the prompt cache or written to it. */
export interface TokenUsage {
  inputTokens: number;
  outputTokens: number;
  cacheReadTokens?: number | undefined;
  cacheWriteTokens?: number | undefined;
}

/** A request that produced no reply. */
export interface FailedCompletion {
  ok: false;
  failure: LlmFailure;
  /** Whether the provider may charge an unknown amount for the request, as after a timeout. */
  mayBeBilled: boolean;
  /** The tokens of a refusal, if the provider reports them. */
  usage?: TokenUsage | undefined;
  /** How long the provider will refuse requests, if that is known. */
  retryAfterSeconds?: number;
  /** Set for a timeout, or if no connection could be made. */
  isUnanswered?: true;
  /** Set if the server or model does not accept `tools`. */
  rejectsTools?: true;
  /** Set if the request does not fit the model's context. */
  isTooLong?: true;
  /** Set if the provider objects to the request itself, so that repeating it later would not help. */
  isInvalid?: true | undefined;
}

/** What a provider publishes about a model. */
export interface ListedModel {
  /** The size of the context window. */
  contextTokens: number | undefined;
  /** Returns the list price of one request, in US dollars. */
  computeCost(usage: TokenUsage): number;
}

/** Looks up a model by its ID. Returns undefined if it is not listed, even if a model with a similar name is. */
export type PriceList = (model: string) => ListedModel | undefined;

/** An LLM provider. Use it only through `callLlm` and `runAgent`, which apply redaction and the budget. */
export interface Llm {
  /** The models of each tier, the preferred one first. Undefined if no LLM is configured. */
  readonly models: Readonly<Record<LlmTier, readonly string[]>> | undefined;
  /** Set in place of `models` to the name of a recording, which serves only the investigation of one simulated outage. */
  readonly recording?: string;
  /** The API that serves the models, such as `bedrock`. */
  readonly provider?: string;
  /** Whether the models run on the user's own server, where one without a price is assumed to be free. */
  readonly isSelfHosted?: boolean;
  /** Sends a request to one model, and retries transient errors. */
  complete(request: CompletionRequest): Promise<Completion | FailedCompletion>;
  /** Returns the provider's list prices at a time. Omitted if no model is called. */
  loadPriceList?(at: Instant): Promise<PriceList>;
  /** Says when the provider will withdraw a model, if it has announced that. Omitted if the provider has no such API. */
  readRetirement?(model: string): Promise<string | undefined>;
}
