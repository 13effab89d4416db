import { hash } from 'node:crypto';
import type OpenAI from 'openai';
import * as z from 'zod';
import type { ToolUse } from '../../../contracts/llm/call.ts';
import type { Completion, CompletionRequest } from '../../../core/platform/ports/llm.ts';
import { toGrammarSchema } from '../json-schema.ts';
import { isMistral, isOpenAiModel, isOpenAiReasoningModel, selectThinking } from '../models.ts';
import { type Attempt, parseUsage, RefusalError, readOriginal, separateResults, toInputObject } from '../provider.ts';
import { toCacheKey, toImageUrl, toReplyFormat } from './request.ts';

type Message = OpenAI.ChatCompletionMessageParam;

/** Some servers omit the ID, or send the arguments as an object. Gemini adds a signature, which must be sent back. */
const ToolCall = z.object({
  id: z.string().nullish(),
  function: z.object({ name: z.string(), arguments: z.unknown().optional() }),
  extra_content: z.unknown().optional(),
});
/** The fields in which DeepSeek, llama.cpp, vLLM, Ollama, OpenRouter and LiteLLM expect their reasoning back. */
const Reasoning = z
  .object({
    reasoning_content: z.unknown(),
    reasoning: z.unknown(),
    reasoning_details: z.unknown(),
    thinking_blocks: z.unknown(),
  })
  .partial();
/** Mistral sends a list of parts, some of which hold the model's thinking. */
const Part = z.looseObject({ type: z.string(), text: z.string().optional() });
const Content = z.union([z.string(), z.array(Part)], { error: 'expected a string or a list of parts' });
const Choice = z.object({
  message: Reasoning.extend({
    content: Content.nullish(),
    refusal: z.string().nullish(),
    tool_calls: z.array(ToolCall).nullish(),
  }),
  finish_reason: z.string().nullish(),
});
const Reply = z.object({ choices: z.tuple([Choice], z.unknown()) });

/** Sends a request to the Chat Completions API. */
export async function createChatCompletion(
  client: OpenAI,
  request: CompletionRequest,
  { signal, unsupported }: Attempt,
): Promise<Completion> {
  const { model, system, tools } = request;
  const { effort, temperature, maxTokens } = selectThinking(request, unsupported);
  const format = toReplyFormat(request, unsupported);
  // Other servers cache without a key, and some reject it.
  const cacheKey = isOpenAiModel(model) ? toCacheKey(request, unsupported) : undefined;
  const rejectsMaxTokens = isOpenAiReasoningModel(model) || unsupported.has('legacyMaxTokens');
  const messages = isMistral(model)
    ? toMessages({ ...request, messages: request.messages.flatMap(separateResults) }, unsupported).map(useMistralIds)
    : toMessages(request, unsupported);
  const response = await client.chat.completions.create(
    {
      model,
      messages: [{ role: 'system', content: system }, ...messages],
      // Calls are parallel by default.
      ...(tools && {
        tools: tools.map(({ name, description, schema }) => ({
          type: 'function' as const,
          function: { name, description, parameters: toGrammarSchema(schema) },
        })),
      }),
      ...(temperature !== undefined && { temperature }),
      // Mistral's models think with a high effort or not at all.
      ...(effort !== undefined && (effort === 'high' || !isMistral(model)) && { reasoning_effort: effort }),
      // Some servers ignore the newer parameter, which would leave the reply unbounded.
      ...(rejectsMaxTokens ? { max_completion_tokens: maxTokens } : { max_tokens: maxTokens }),
      ...(format && { response_format: { type: 'json_schema', json_schema: format } }),
      ...(cacheKey !== undefined && { prompt_cache_key: cacheKey }),
    },
    { signal },
  );
  const [{ message, finish_reason: finishReason }] = Reply.parse(response).choices;
  const cache = response.usage?.prompt_tokens_details;
  const usage = parseUsage(
    response.usage?.prompt_tokens,
    response.usage?.completion_tokens,
    cache?.cached_tokens,
    cache?.cache_write_tokens,
  );
  if (message.refusal) throw new RefusalError(message.refusal, usage);
  // Gemini appends its reason, and a gateway can pass on that of Anthropic.
  if (finishReason?.startsWith('content_filter') || finishReason === 'refusal')
    throw new RefusalError(finishReason, usage);
  return {
    ok: true,
    text: readText(message.content ?? ''),
    ...readCalls(message, request.messages.length),
    truncated: finishReason === 'length' || finishReason === 'model_length',
    usage,
  };
}

const readText = (content: z.infer<typeof Content>): string =>
  typeof content === 'string' ? content : content.map(({ type, text = '' }) => (type === 'text' ? text : '')).join('');

function readCalls(message: z.infer<typeof Choice>['message'], position: number) {
  const received = message.tool_calls ?? [];
  if (received.length === 0) return {};
  const hasIds = new Set(received.map(({ id }) => id || undefined)).add(undefined).size > received.length;
  const calls = received.map(({ id, function: { name, arguments: input } }, index) => ({
    id: hasIds && id ? id : `call_${position}_${index}`,
    name,
    input: typeof input === 'string' ? input || '{}' : JSON.stringify(input ?? {}),
  }));
  const reasoning = Object.entries(Reasoning.parse(message)).filter(([, value]) => value);
  const hasThinking = Array.isArray(message.content) && message.content.some(({ type }) => type === 'thinking');
  if (reasoning.length === 0 && !hasThinking && !received.some((call) => call.extra_content)) return { calls };
  const original = {
    role: 'assistant',
    content: message.content || null,
    ...Object.fromEntries(reasoning),
    tool_calls: calls.map((call, index) => ({ ...toToolCall(call), extra_content: received[index]?.extra_content })),
  };
  return { calls, original: JSON.stringify(original) };
}

const toToolCall = ({ id, name, input }: ToolUse) =>
  ({ id, type: 'function', function: { name, arguments: JSON.stringify(toInputObject(input)) } }) as const;

const toAssistantMessage = (content: string, calls: readonly ToolUse[]): Message => ({
  role: 'assistant',
  content: content || null,
  ...(calls.length > 0 && { tool_calls: calls.map(toToolCall) }),
});

function toMessages({ messages, image }: CompletionRequest, unsupported: Attempt['unsupported']) {
  return messages.flatMap((message, index): Message[] => {
    const { role, text, calls = [], results = [] } = message;
    if (role === 'assistant') {
      const original = readOriginal<Message | unknown[]>(message, unsupported);
      // A reply from the Responses API is a list of items.
      return [original === undefined || Array.isArray(original) ? toAssistantMessage(text, calls) : original];
    }
    if (image !== undefined && index === 0) {
      const url = toImageUrl(image);
      return [
        {
          role,
          content: [
            { type: 'image_url', image_url: { url } },
            { type: 'text', text },
          ],
        },
      ];
    }
    return [
      ...results.map(({ id, text }) => ({ role: 'tool', tool_call_id: id, content: text }) as const),
      ...(text === '' && results.length > 0 ? [] : [{ role, content: text }]),
    ];
  });
}

/** Mistral requires IDs of nine letters and digits, also for the calls that another model has made. */
function useMistralIds(message: Message): Message {
  const convert = (id: string) => (/^[a-z\d]{9}$/i.test(id) ? id : hash('sha256', id).slice(0, 9));
  if (message.role === 'tool') return { ...message, tool_call_id: convert(message.tool_call_id) };
  if (message.role !== 'assistant' || message.tool_calls === undefined) return message;
  return { ...message, tool_calls: message.tool_calls.map((call) => ({ ...call, id: convert(call.id) })) };
}
