import Anthropic from '@anthropic-ai/sdk';
import * as z from 'zod';
import type { CompletionRequest } from '../../core/platform/ports/llm.ts';
import { toGrammarSchema, toStructuralSchema } from './json-schema.ts';
import { isClaude, selectThinking } from './models.ts';
import {
  type Attempt,
  isCachePoint,
  limitedFetch,
  type Provider,
  parseSplitUsage,
  RefusalError,
  readOriginal,
  toInputObject,
} from './provider.ts';

/** Thinking blocks have no `text`, and only a call has the other fields. */
const Block = z.object({
  type: z.string().optional(),
  text: z.string().default(''),
  id: z.string().default(''),
  name: z.string().default(''),
  input: z.unknown().default({}),
});
const Reply = z.object({ content: z.array(Block) });
const cacheControl = { cache_control: { type: 'ephemeral' } } as const;

/** Creates a provider for the Anthropic Messages API. */
export function createAnthropicProvider(baseUrl = 'https://api.anthropic.com'): Provider {
  // Unlike OpenAI's, this SDK adds the version to the path.
  const baseURL = baseUrl.replace(/\/v1\/?$/, '');
  return async (request, { signal, apiKey, unsupported }) => {
    const { model, system, schema, tools } = request;
    const cache = request.cache === true && !unsupported.has('cache');
    const { effort, thinking, temperature, maxTokens } = selectThinking(request, unsupported);
    const outputConfig: Anthropic.OutputConfig = {
      ...(effort !== undefined && isClaude(model) && { effort }),
      ...(schema &&
        !unsupported.has('schema') && { format: { type: 'json_schema', schema: toStructuralSchema(schema) } }),
    };
    // Without an explicit timeout, the SDK refuses large token limits. The signal always ends a request sooner.
    const client = new Anthropic({
      baseURL,
      apiKey: apiKey ?? 'none',
      authToken: null,
      maxRetries: 0,
      timeout: 600_000,
      fetch: limitedFetch,
    });
    const response = await client.messages.create(
      {
        model,
        // Tools precede the system prompt, so this prefix is shared by all incidents.
        system: cache ? [{ type: 'text', text: system, ...cacheControl }] : system,
        messages: toMessages(request, unsupported, cache),
        // A forced tool choice would rule out thinking.
        ...(tools && {
          tools: tools.map(({ name, description, schema }) => ({
            name,
            description,
            input_schema: { ...toGrammarSchema(schema), type: 'object' as const },
          })),
        }),
        max_tokens: maxTokens,
        ...(thinking && { thinking }),
        ...(temperature !== undefined && { temperature }),
        ...(Object.keys(outputConfig).length > 0 && { output_config: outputConfig }),
      },
      { signal },
    );
    const { content } = Reply.parse(response);
    const calls = content.filter(({ type }) => type === 'tool_use');
    const hasReasoning = content.some(({ type }) => type === 'thinking' || type === 'redacted_thinking');
    const usage = parseSplitUsage(
      response.usage?.input_tokens,
      response.usage?.output_tokens,
      response.usage?.cache_read_input_tokens,
      response.usage?.cache_creation_input_tokens,
    );
    if (response.stop_reason === 'refusal') {
      const { category, explanation } = response.stop_details ?? {};
      throw new RefusalError([category ?? 'refusal', explanation].filter(Boolean).join(': '), usage);
    }
    return {
      ok: true,
      text: content.map(({ text }) => text).join(''),
      ...(calls.length > 0 && {
        calls: calls.map(({ id, name, input }) => ({ id, name, input: JSON.stringify(input) })),
        original: hasReasoning ? JSON.stringify(response.content.filter(isNotBlank)) : undefined,
      }),
      truncated: response.stop_reason === 'max_tokens' || response.stop_reason === 'model_context_window_exceeded',
      usage,
    };
  };
}

/** The API can return a blank text block, but does not accept one. */
const isNotBlank = (block: Anthropic.ContentBlock | Anthropic.ContentBlockParam) =>
  block.type !== 'text' || block.text.trim() !== '';

function toMessages(
  request: CompletionRequest,
  unsupported: Attempt['unsupported'],
  cache: boolean,
): Anthropic.MessageParam[] {
  return request.messages.map((message, index) => {
    const { role, text, calls = [], results = [] } = message;
    const original = readOriginal<Anthropic.ContentBlockParam[]>(message, unsupported);
    if (original !== undefined) return { role, content: original };
    const images = request.image && index === 0 ? [toImageBlock(request.image)] : [];
    if (!request.cache && images.length + calls.length + results.length === 0) return { role, content: text };
    const blocks = [
      // Results must come first in their message.
      ...results.map(({ id, text }) => ({ type: 'tool_result', tool_use_id: id, content: text }) as const),
      ...images,
      { type: 'text', text } as const,
      ...calls.map(({ id, name, input }) => ({ type: 'tool_use', id, name, input: toInputObject(input) }) as const),
    ].filter(isNotBlank);
    const marked = cache && isCachePoint(request, index) ? blocks.length - 1 : -1;
    return { role, content: blocks.map((block, n) => (n === marked ? { ...block, ...cacheControl } : block)) };
  });
}

const toImageBlock = (png: Uint8Array): Anthropic.ImageBlockParam => ({
  type: 'image',
  source: { type: 'base64', media_type: 'image/png', data: Buffer.from(png).toString('base64') },
});
