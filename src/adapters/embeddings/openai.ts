import OpenAI, { APIError } from 'openai';
import * as z from 'zod';
import { MendgateError, NoResponseError } from '../../contracts/common/errors.ts';
import type { Embedder } from '../../core/platform/ports/knowledge.ts';
import { addTaskPrefix, normalizeVector, truncateInput } from '../shared/embeddings.ts';

const Reply = z.object({
  data: z.array(z.object({ index: z.int().default(0), embedding: z.array(z.number()).max(8192) })),
});
const hint = 'Check the URL, model name and API key of the embedding endpoint.';

/** Creates an embedder for an OpenAI-compatible `/embeddings` endpoint, such as OpenAI, Ollama, vLLM or llama.cpp. */
export function createOpenAiEmbedder({
  baseUrl,
  model,
  apiKey,
}: {
  baseUrl: string;
  model: string;
  apiKey: () => Promise<string | undefined>;
}): Embedder {
  return {
    model,
    async embed(texts, { purpose, timeoutSeconds }) {
      if (texts.length === 0) return [];
      // Without a key, the SDK would send OPENAI_API_KEY to this endpoint. Retries are left to the ingestion queue.
      const client = new OpenAI({ baseURL: baseUrl, apiKey: (await apiKey()) ?? 'none', maxRetries: 0 });
      const input = texts.map((text) => truncateInput(addTaskPrefix(text, model, purpose)));
      const signal = AbortSignal.timeout(Math.ceil(timeoutSeconds * 1000));
      const response = await client.embeddings
        .create({ model, input, encoding_format: 'float' }, { signal })
        .catch((error) => {
          throw mapError(error, model);
        });
      const data = Reply.safeParse(response).data?.data;
      if (data?.length !== texts.length)
        throw new MendgateError('Unprocessable', `${model} did not return one vector per text`, hint);
      return data.sort((a, b) => a.index - b.index).map(({ embedding }) => normalizeVector(embedding, model));
    },
  };
}

/** Omits the response body, which may quote the API key or the input. */
function mapError(error: unknown, model: string): MendgateError {
  const status = error instanceof APIError ? error.status : undefined;
  const message = `embedding model ${model} ${status === undefined ? 'did not respond' : `returned HTTP ${status}`}`;
  if (status === undefined) return new NoResponseError(message, hint);
  if (status === 429) return new MendgateError('Throttled', message, 'Try again in a moment.');
  return new MendgateError([400, 413, 422].includes(status) ? 'Unprocessable' : 'Unavailable', message, hint);
}
