import type OpenAI from 'openai';
import * as z from 'zod';
import type { ChatMessage, Completion, CompletionRequest } from '../../../core/platform/ports/llm.ts';
import { toGrammarSchema } from '../json-schema.ts';
import { needsCacheBreakpoint, selectThinking } from '../models.ts';
import { type Attempt, parseUsage, RefusalError, readOriginal, toInputObject } from '../provider.ts';
import { toCacheKey, toImageUrl, toReplyFormat } from './request.ts';

type InputItem = OpenAI.Responses.ResponseInputItem;

const Part = z.object({ type: z.string(), text: z.string().optional(), refusal: z.string().optional() });
/** Items of other types are ignored, because OpenAI adds new ones. */
const Item = z.object({
  type: z.string(),
  content: z.array(Part).nullish(),
  call_id: z.string().default(''),
  name: z.string().default(''),
  arguments: z.string().default(''),
  encrypted_content: z.string().nullish(),
});
const Reply = z.object({
  output: z.array(Item),
  status: z.string().nullish(),
  incomplete_details: z.object({ reason: z.string().nullish() }).nullish(),
  error: z.object({ code: z.string().nullish(), message: z.string() }).nullish(),
});
/** A response that has failed has HTTP status 200. These are the statuses that its codes otherwise come with. */
const errorStatuses: Record<string, number> = { server_error: 500, rate_limit_exceeded: 429 };

/** Sends a request to the Responses API. OpenAI stores nothing, so each request holds the whole conversation. */
export async function createResponse(
  client: OpenAI,
  request: CompletionRequest,
  { signal, unsupported }: Attempt,
): Promise<Completion> {
  const { model, system, tools } = request;
  const { effort, maxTokens } = selectThinking(request, unsupported);
  const format = toReplyFormat(request, unsupported);
  const cacheKey = toCacheKey(request, unsupported);
  // OpenAI sets a breakpoint at the end. This one ends the tools and instructions, which all incidents share.
  const hasBreakpoint = cacheKey !== undefined && needsCacheBreakpoint(model);
  const instructions: OpenAI.Responses.ResponseInputText = {
    type: 'input_text',
    text: system,
    ...(hasBreakpoint && { prompt_cache_breakpoint: { mode: 'explicit' } }),
  };
  const body: OpenAI.Responses.ResponseCreateParamsNonStreaming = {
    model,
    store: false,
    include: ['reasoning.encrypted_content'],
    input: [
      { role: 'developer', content: [instructions] },
      ...request.messages.flatMap((message, n) => toItems(message, n === 0 ? request.image : undefined, unsupported)),
    ],
    // A strict tool cannot have optional fields.
    ...(tools && {
      tools: tools.map(({ name, description, schema }) => ({
        type: 'function',
        name,
        description,
        parameters: toGrammarSchema(schema),
        strict: false,
      })),
    }),
    max_output_tokens: Math.max(maxTokens, minOutputTokens),
    ...(effort !== undefined && { reasoning: { effort } }),
    ...(format && { text: { format: { type: 'json_schema', strict: false, ...format } } }),
    ...(cacheKey !== undefined && { prompt_cache_key: cacheKey }),
  };
  // `responses.create` reads the output before it can be validated.
  return readResponse(await client.post<OpenAI.Responses.Response>('/responses', { body, signal }));
}

const minOutputTokens = 16;

function toItems(
  message: ChatMessage,
  image: Uint8Array | undefined,
  unsupported: Attempt['unsupported'],
): InputItem[] {
  const { role, text, calls = [], results = [] } = message;
  const original = readOriginal<unknown>(message, unsupported);
  // A reply from Chat Completions is one message.
  if (Array.isArray(original)) return original;
  const content: OpenAI.Responses.EasyInputMessage['content'] = image
    ? [
        { type: 'input_image', image_url: toImageUrl(image), detail: 'auto' },
        { type: 'input_text', text },
      ]
    : text;
  return [
    ...results.map(({ id, text }) => ({ type: 'function_call_output', call_id: id, output: text }) as const),
    ...(content === '' ? [] : [{ role, content }]),
    ...calls.map(
      ({ id, name, input }) =>
        ({ type: 'function_call', call_id: id, name, arguments: JSON.stringify(toInputObject(input)) }) as const,
    ),
  ];
}

function readResponse(response: OpenAI.Responses.Response): Completion {
  const { output, status, incomplete_details: incomplete, error } = Reply.parse(response);
  if (error)
    throw Object.assign(new Error(error.message), { code: error.code, status: errorStatuses[error.code ?? ''] ?? 400 });
  const cache = response.usage?.input_tokens_details;
  const usage = parseUsage(
    response.usage?.input_tokens,
    response.usage?.output_tokens,
    cache?.cached_tokens,
    cache?.cache_write_tokens,
  );
  const select = (type: string) => output.filter((item) => item.type === type);
  const parts = select('message').flatMap(({ content }) => content ?? []);
  const refusal = parts.find(({ type }) => type === 'refusal');
  if (refusal) throw new RefusalError(refusal.refusal ?? 'refusal', usage);
  if (incomplete?.reason === 'content_filter') throw new RefusalError(incomplete.reason, usage);
  const calls = select('function_call').map(({ call_id: id, name, arguments: input }) => ({
    id,
    name,
    input: input || '{}',
  }));
  // OpenAI would look up a reasoning item without its content, and has not stored it.
  const isComplete = select('reasoning').every((item) => item.encrypted_content);
  return {
    ok: true,
    text: parts.map(({ text = '' }) => text).join(''),
    ...(calls.length > 0 && { calls, original: isComplete ? JSON.stringify(response.output) : undefined }),
    truncated: status === 'incomplete',
    usage,
  };
}
