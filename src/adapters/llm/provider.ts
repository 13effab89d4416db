import * as z from 'zod';
import { JsonMeter, parseJson } from '../../contracts/common/json.ts';
import type { ChatMessage, Completion, CompletionRequest } from '../../core/platform/ports/llm.ts';

/** Request features that some models reject, each with a pattern for the error message. The first match applies. */
export const optionalFeatures = {
  // Before `effort`, which this message also names.
  chatCompletions: /v1\/responses/,
  // A gateway may serve OpenAI's models only through Chat Completions.
  responses: /HTTP 40[45]: (?!.*\bitem\b)/i,
  temperature: /temperature/i,
  // Before `schema`, because both are part of `output_config`.
  effort: /effort|adaptive|reasoningConfig|not support thinking|think value/i,
  cache: /cache_?control|cache_?point|prompt_cache|caching/i,
  // Signed reasoning is valid only after the same prompt, which a changed setting or an upgrade can alter.
  reasoning: /signature|thinking|encrypted|reasoning_?(content|details)|\bitem\b/i,
  legacyMaxTokens: /max_completion_tokens/,
  reasoningTokens: /max(imum)?[_ ]?(\w+[_ ])?tokens|context.(size|length|window)|request too large/i,
  strict: /\bstrict\b|invalid schema for response_format/i,
  schema: /output_?config|response_format|text\.format|output format|structured output|schema|grammar/i,
  tool: /tool/i,
} as const;

/** The parameters of one HTTP request. */
export interface Attempt {
  signal: AbortSignal;
  apiKey: string | undefined;
  /** Features that the model has rejected. */
  unsupported: ReadonlySet<keyof typeof optionalFeatures>;
}

/** Sends one request without retries, and rejects with the SDK's error or a {@link RefusalError}. */
export type Provider = (request: CompletionRequest, attempt: Attempt) => Promise<Completion>;

/** The name of the reply's schema or tool. */
export const replyName = 'reply';
/** Far more than the longest allowed reply. */
export const maxResponseBytes = 2_000_000;
const maxResponseValues = 100_000;

/** A response body exceeded {@link maxResponseBytes}, or has too many JSON values. */
export class ResponseTooLargeError extends Error {}

/** A model or its provider's filter has declined a request for its content. The message is the provider's reason. */
export class RefusalError extends Error {
  readonly usage: Completion['usage'];

  constructor(reason: string, usage: Completion['usage']) {
    super(reason);
    this.usage = usage;
  }
}

/** A `fetch` that limits the response size. It does not follow redirects, which would forward the prompt and key. */
export const limitedFetch: typeof fetch = async (url, init) => {
  const response = await fetch(url, { ...init, redirect: 'manual' });
  let bytes = 0;
  const meter = new JsonMeter(maxResponseValues);
  const limiter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      bytes += chunk.length;
      if (bytes > maxResponseBytes) throw new ResponseTooLargeError();
      try {
        meter.add(Buffer.from(chunk).toString('latin1'));
      } catch {
        throw new ResponseTooLargeError();
      }
      controller.enqueue(chunk);
    },
  });
  return new Response(response.body?.pipeThrough(limiter), response);
};

const count = z.int().min(0).max(1e8);
const Usage = z
  .object({
    inputTokens: count.min(1),
    outputTokens: count,
    cacheReadTokens: count.optional(),
    cacheWriteTokens: count.optional(),
  })
  .refine(
    ({ inputTokens, cacheReadTokens = 0, cacheWriteTokens = 0 }) => cacheReadTokens + cacheWriteTokens <= inputTokens,
  );

type Count = number | null | undefined;

/**
 * Validates reported token counts. Some servers report zeros, which must not make calls free.
 *
 * @param input - Includes the cached tokens.
 */
export const parseUsage = (input: Count, output: Count, cacheRead: Count, cacheWrite: Count): Completion['usage'] =>
  Usage.safeParse({
    inputTokens: input,
    outputTokens: output,
    ...(cacheRead && { cacheReadTokens: cacheRead }),
    ...(cacheWrite && { cacheWriteTokens: cacheWrite }),
  }).data;

/** Like {@link parseUsage}, for Anthropic and Bedrock, whose input count excludes the cached tokens. */
export const parseSplitUsage: typeof parseUsage = (input, output, cacheRead, cacheWrite) =>
  parseUsage((input ?? Number.NaN) + (cacheRead ?? 0) + (cacheWrite ?? 0), output, cacheRead, cacheWrite);

/**
 * Whether a message ends a prefix to cache: this request, or the previous one. A provider looks only 20 blocks back
 * for an earlier prefix, and a reply with many calls has more.
 */
export const isCachePoint = ({ messages }: CompletionRequest, index: number): boolean =>
  index === messages.length - 1 || index === messages.length - 3;

/** Returns a reply as the provider sent it, unless the provider has refused its reasoning. */
export const readOriginal = <T>({ original }: ChatMessage, unsupported: Attempt['unsupported']): T | undefined =>
  original === undefined || unsupported.has('reasoning') ? undefined : parseJson(original);

/** Gives the text beside tool results its own turn, for a model that expects to reply to them first. */
export function separateResults(message: ChatMessage): ChatMessage[] {
  const { text, results = [] } = message;
  if (results.length === 0 || text.trim() === '') return [message];
  return [
    { role: 'user', text: '', results },
    { role: 'assistant', text: 'I have read the results.' },
    { role: 'user', text },
  ];
}

/** Returns a call's input for sending it back. Providers reject a conversation in which it is not an object. */
export function toInputObject(input: string): Record<string, unknown> {
  try {
    return z.record(z.string(), z.unknown()).parse(parseJson(input));
  } catch {
    return {};
  }
}
