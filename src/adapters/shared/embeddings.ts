import { MendgateError } from '../../contracts/common/errors.ts';
import type { Embedder, Reranker } from '../../core/platform/ports/knowledge.ts';

/** Used when embeddings are off. Search then uses keywords only. */
export const disabledEmbedder: Embedder = {
  model: undefined,
  async embed() {
    throw new MendgateError('Unprocessable', 'embeddings are disabled', 'Configure an embedding model.');
  },
};

/** Used when reranking is off. */
export const disabledReranker: Reranker = {
  model: undefined,
  async score() {
    throw new MendgateError('Unprocessable', 'reranking is disabled', 'Configure a reranking model.');
  },
};

/**
 * Scales a vector to unit length.
 *
 * @throws MendgateError `Unprocessable` if it is empty, zero or not finite.
 */
export function normalizeVector(values: readonly number[] | Float32Array, model: string): Float32Array {
  const length = Math.hypot(...values);
  if (length === 0 || !Number.isFinite(length))
    throw new MendgateError(
      'Unprocessable',
      `${model} returned an invalid vector`,
      'Check that it is an embedding model.',
    );
  return Float32Array.from(values, (value) => value / length);
}

/** Hosted models reject empty input and more than 8,192 tokens. A token is at least one byte. */
export const truncateInput = (text: string): string => Buffer.from(text).toString('utf8', 0, 8000) || ' ';

/** Adds the prefix that the E5 and Nomic model families were trained with. Other models need none. */
export function addTaskPrefix(text: string, model: string, purpose: 'query' | 'passage'): string {
  if (/\be5-/i.test(model)) return `${purpose}: ${text}`;
  if (/nomic-embed/i.test(model)) return `search_${purpose === 'query' ? 'query' : 'document'}: ${text}`;
  return text;
}
