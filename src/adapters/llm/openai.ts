import OpenAI from 'openai';
import * as z from 'zod';
import type { ToolUse } from '../../contracts/llm/call.ts';
import type { CompletionRequest } from '../../core/platform/ports/llm.ts';
import { openAiUrl } from './config.ts';
import { toGrammarSchema } from './json-schema.ts';
import {
  type Attempt,
  limitedFetch,
  type Provider,
  parseUsage,
  readOriginal,
  replyName,
  toInputObject,
} from './provider.ts';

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
const Choice = z.object({
  message: Reasoning.extend({
    content: z.string().nullish(),
    refusal: z.string().nullish(),
    tool_calls: z.array(ToolCall).nullish(),
  }),
  finish_reason: z.string().nullish(),
});
const Reply = z.object({ choices: z.tuple([Choice], z.unknown()) });

/** Creates a provider for the Chat Completions API of OpenAI, Ollama, vLLM, llama.cpp and compatible gateways. */
export function createOpenAiProvider(baseURL = openAiUrl): Provider {
  return async (request, { signal, apiKey, unsupported }) => {
    const { model, system, schema, tools, temperature, maxTokens } = request;
    // Explicit values keep the SDK from sending OPENAI_* credentials from the environment to another server.
    const client = new OpenAI({
      baseURL,
      apiKey: apiKey ?? 'none',
      organization: null,
      project: null,
      maxRetries: 0,
      fetch: limitedFetch,
    });
    const response = await client.chat.completions.create(
      {
        model,
        messages: [{ role: 'system', content: system }, ...toMessages(request, unsupported)],
        // Calls are parallel and prompts are cached by default.
        ...(tools && {
          tools: tools.map(({ name, description, schema }) => ({
            type: 'function' as const,
            function: { name, description, parameters: toGrammarSchema(schema) },
          })),
        }),
        ...(temperature !== undefined && { temperature }),
        // Some servers ignore the newer parameter, which would leave the reply unbounded.
        ...(unsupported.has('legacyMaxTokens') ? { max_completion_tokens: maxTokens } : { max_tokens: maxTokens }),
        // Without `strict`, OpenAI treats the schema as a hint.
        ...(schema &&
          !unsupported.has('schema') && {
            response_format: {
              type: 'json_schema',
              json_schema: {
                name: replyName,
                ...(!unsupported.has('strict') && { strict: true }),
                schema: toGrammarSchema(schema),
              },
            },
          }),
      },
      { signal },
    );
    const [{ message, finish_reason: finishReason }] = Reply.parse(response).choices;
    const { usage } = response;
    const cache = usage?.prompt_tokens_details;
    return {
      ok: true,
      text: message.content ?? message.refusal ?? '',
      ...readCalls(message, request.messages.length),
      truncated: finishReason === 'length',
      usage: parseUsage(
        usage?.prompt_tokens,
        usage?.completion_tokens,
        cache?.cached_tokens,
        cache?.cache_write_tokens,
      ),
    };
  };
}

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
  if (reasoning.length === 0 && !received.some((call) => call.extra_content)) return { calls };
  const original = {
    ...toAssistantMessage(message.content ?? '', []),
    ...Object.fromEntries(reasoning),
    tool_calls: calls.map((call, index) => ({ ...toToolCall(call), extra_content: received[index]?.extra_content })),
  };
  return { calls, original: JSON.stringify(original) };
}

const toToolCall = ({ id, name, input }: ToolUse) =>
  ({ id, type: 'function', function: { name, arguments: JSON.stringify(toInputObject(input)) } }) as const;

const toAssistantMessage = (content: string, calls: readonly ToolUse[]): OpenAI.ChatCompletionMessageParam => ({
  role: 'assistant',
  content: content || null,
  ...(calls.length > 0 && { tool_calls: calls.map(toToolCall) }),
});

function toMessages({ messages, image }: CompletionRequest, unsupported: Attempt['unsupported']) {
  return messages.flatMap((message, index): OpenAI.ChatCompletionMessageParam[] => {
    const { role, text, calls = [], results = [] } = message;
    if (role === 'assistant') return [readOriginal(message, unsupported) ?? toAssistantMessage(text, calls)];
    if (image !== undefined && index === 0) {
      const url = `data:image/png;base64,${Buffer.from(image).toString('base64')}`;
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
