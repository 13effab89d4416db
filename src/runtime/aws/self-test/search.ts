import type { Chunk } from '../../../contracts/knowledge/document.ts';
import type { Embedder, Embedding } from '../../../core/platform/ports/knowledge.ts';
import type { Check } from './check.ts';

const id = 'mendgate-self-test';
/** Its ID is fixed, so a run that is interrupted before removing it leaves one copy, which the next run removes. */
const chunk: Chunk = {
  id,
  document: { id, title: id, path: id, type: 'documentation', source: id, metadata: {} },
  position: 0,
  title: '',
  text: id,
};

async function embedChunk(embedder: Embedder, purpose: 'query' | 'passage'): Promise<{ embedding?: Embedding }> {
  const { model } = embedder;
  if (model === undefined) return {};
  const [vector] = await embedder.embed([chunk.text], { purpose, timeoutSeconds: 10 });
  return vector ? { embedding: { model, vector } } : {};
}

/** Adds one passage to the index and removes it. On a new stack, this creates the index and its vector field. */
export const checkIndexing: Check<'knowledge' | 'embedder'> = async ({ knowledge, embedder }, tenant) => {
  await knowledge.upsert(tenant, [{ chunk, ...(await embedChunk(embedder, 'passage')) }]);
  await knowledge.remove(tenant, [id]);
  return 'indexed and removed a passage';
};

/** Queries the index. A real search would skip an empty one, and hide a failure of the embedding model. */
export const checkSearch: Check<'knowledge' | 'embedder'> = async ({ knowledge, embedder }, tenant) => {
  const query = { text: chunk.text, ...(await embedChunk(embedder, 'query')) };
  await knowledge.search(tenant, { ...query, limit: 1, timeoutSeconds: 40 });
  return query.embedding ? `searched by keyword and with ${query.embedding.model}` : 'searched by keyword only';
};
