// Reads the bodies of OpenAI's Chat Completions and Responses APIs, and of Anthropic's Messages API.
import * as z from 'zod';

/** The input tokens of a request that were read from the prompt cache, and those that were written to it. */
export const CacheUse = z.strictObject({ read: z.int(), written: z.int() });
export type CacheUse = z.infer<typeof CacheUse>;

/** A request, in the order in which a provider caches it. Each part is JSON text. */
export interface Prompt {
  model: string;
  offersTools: boolean;
  /** The tools and the system prompt. */
  instructions: string;
  messages: string[];
}

/** A reply. `inputTokens` includes the cached ones. */
export interface Reply {
  inputTokens: number;
  outputTokens: number;
  /** Undefined if the provider reports no cache figures. */
  cache: CacheUse | undefined;
  /** The names of the tools that the model called. */
  calls: string[];
}

const Messages = z.array(z.looseObject({ role: z.string().optional() }));
const RequestBody = z.object({
  model: z.string(),
  tools: z.array(z.unknown()).default([]),
  system: z.unknown().optional(),
  instructions: z.unknown().optional(),
  messages: Messages.optional(),
  input: Messages.optional(),
});

const Count = z.int().nullish();
const CacheDetails = z.object({ cached_tokens: Count, cache_write_tokens: Count }).nullish();
const Blocks = z.array(z.object({ name: z.string().optional() })).default([]);
const ToolCalls = z.array(z.object({ function: z.object({ name: z.string() }) })).nullish();
const ReplyBody = z.object({
  choices: z.array(z.object({ message: z.object({ tool_calls: ToolCalls }) })).default([]),
  output: Blocks,
  content: Blocks,
  usage: z.object({
    prompt_tokens: Count,
    completion_tokens: Count,
    prompt_tokens_details: CacheDetails,
    input_tokens: Count,
    output_tokens: Count,
    input_tokens_details: CacheDetails,
    cache_read_input_tokens: Count,
    cache_creation_input_tokens: Count,
  }),
});

function parseBody<Body>(schema: z.ZodType<Body>, text: string): Body | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** A cache breakpoint moves from one request to the next, and is no part of the prompt. */
const serialize = (value: unknown): string =>
  JSON.stringify(value, (key, item) => (key === 'cache_control' ? undefined : item));

/** Returns undefined if the text is no request for a reply. */
export function parsePrompt(text: string): Prompt | undefined {
  const body = parseBody(RequestBody, text);
  if (body === undefined) return undefined;
  const { model, tools, system, instructions, input = [], messages = input } = body;
  const { leading = [], others = [] } = Object.groupBy(messages, ({ role }, index) =>
    index === 0 && (role === 'system' || role === 'developer') ? 'leading' : 'others',
  );
  return {
    model,
    offersTools: tools.length > 0,
    instructions: serialize([tools, system ?? instructions ?? leading]),
    messages: others.map(serialize),
  };
}

/** Returns undefined if the text reports no usage, as an error does. */
export function parseReply(text: string): Reply | undefined {
  const body = parseBody(ReplyBody, text);
  if (body === undefined) return undefined;
  const { choices, output, content, usage } = body;
  const details = usage.prompt_tokens_details ?? usage.input_tokens_details;
  const read = details?.cached_tokens ?? usage.cache_read_input_tokens ?? undefined;
  const written = details?.cache_write_tokens ?? usage.cache_creation_input_tokens ?? 0;
  // Only Anthropic leaves the cached tokens out of `input_tokens`.
  const separate = (usage.cache_read_input_tokens ?? 0) + (usage.cache_creation_input_tokens ?? 0);
  const calls = [...(choices[0]?.message.tool_calls ?? []).map((call) => call.function), ...output, ...content];
  return {
    inputTokens: usage.prompt_tokens ?? (usage.input_tokens ?? 0) + separate,
    outputTokens: usage.completion_tokens ?? usage.output_tokens ?? 0,
    cache: read === undefined ? undefined : { read, written },
    calls: calls.flatMap(({ name }) => name ?? []),
  };
}
