// The parts of a request that OpenAI's two APIs have in common.
import { hash } from 'node:crypto';
import type { CompletionRequest } from '../../../core/platform/ports/llm.ts';
import { isStrictSchema, toGrammarSchema } from '../json-schema.ts';
import { type Attempt, replyName } from '../provider.ts';

/** Describes the schema of a JSON reply. Without `strict`, OpenAI treats it as a hint. */
export function toReplyFormat(request: CompletionRequest, unsupported: Attempt['unsupported']) {
  if (request.schema === undefined || unsupported.has('schema')) return undefined;
  const schema = toGrammarSchema(request.schema);
  return { name: replyName, ...(isStrictSchema(schema) && !unsupported.has('strict') && { strict: true }), schema };
}

/** Returns the key by which OpenAI routes requests with the same instructions and tools to the same cache. */
export function toCacheKey({ cache, system, tools }: CompletionRequest, unsupported: Attempt['unsupported']) {
  return cache && !unsupported.has('cache') ? hash('sha256', JSON.stringify([system, tools])) : undefined;
}

/** Returns a PNG as a URL that holds it. */
export const toImageUrl = (png: Uint8Array): string => `data:image/png;base64,${Buffer.from(png).toString('base64')}`;
