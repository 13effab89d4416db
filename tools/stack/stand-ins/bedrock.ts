// Stands in for Bedrock's Converse API, with the demo's recording, and for Titan's embeddings.
import { crc32 } from 'node:zlib';
import { Hono } from 'hono';
import * as z from 'zod';
import { recordedModel, replayReply } from '../../../src/adapters/demo/model/index.ts';
import type { ChatMessage } from '../../../src/core/platform/ports/llm.ts';
import { getQueryTerms } from '../../../src/shared/knowledge/text.ts';

const TextBlock = z.object({ text: z.string().default('') });
const ToolResult = z.object({ toolUseId: z.string(), content: z.array(TextBlock) });
const Message = z.object({
  role: z.enum(['user', 'assistant']),
  content: z.array(TextBlock.extend({ toolResult: ToolResult.optional() })),
});
const ConverseRequest = z.object({ messages: z.array(Message) });
const EmbeddingRequest = z.object({ inputText: z.string(), dimensions: z.int().min(1).max(1024) });

/** Returns the API. It refuses any other chat model, so that the recording never appears under a real model's name. */
export function createBedrockApi(): Hono {
  const app = new Hono();
  app.post('/model/:model/converse', async (c) => {
    if (c.req.param('model') !== recordedModel) {
      const message = 'The emulator has only a recording. To use a model, start it with --models.';
      return c.json({ message }, 403, { 'x-amzn-errortype': 'AccessDeniedException' });
    }
    const { messages } = ConverseRequest.parse(await c.req.json());
    const { text, calls } = replayReply(messages.map(toChatMessage));
    const uses = calls.map(({ id, name, input }) => ({ toolUse: { toolUseId: id, name, input: JSON.parse(input) } }));
    return c.json({
      output: { message: { role: 'assistant', content: [{ text }, ...uses] } },
      stopReason: 'tool_use',
      usage: { inputTokens: 0, outputTokens: 0 },
    });
  });
  app.post('/model/:model/invoke', async (c) => {
    const { inputText, dimensions } = EmbeddingRequest.parse(await c.req.json());
    return c.json({ embedding: hashWords(inputText, dimensions) });
  });
  return app;
}

const joinText = (blocks: readonly { text: string }[]): string => blocks.map(({ text }) => text).join('');

function toChatMessage({ role, content }: z.infer<typeof Message>): ChatMessage {
  const results = content
    .flatMap(({ toolResult }) => toolResult ?? [])
    .map((result) => ({ id: result.toolUseId, text: joinText(result.content) }));
  return { role, text: joinText(content), results };
}

/** Hashes words into a vector, so that texts with the same words are similar. A vector must not be all zeros. */
function hashWords(text: string, dimensions: number): number[] {
  const words = getQueryTerms(text);
  const buckets = new Set((words.length > 0 ? words : [text]).map((word) => crc32(word) % dimensions));
  return Array.from({ length: dimensions }, (_, index) => Number(buckets.has(index)));
}
