import { afterAll, expect, test } from 'vitest';
import { createSettings } from '../../../bench/retrieval/corpus.ts';
import { disabledReranker } from '../../../src/adapters/shared/embeddings.ts';
import { createSqliteKnowledgeIndex } from '../../../src/adapters/store/sqlite/knowledge-index.ts';
import { searchIndex } from '../../../src/core/knowledge/retrieval/search.ts';
import { createSearchModels } from '../../../src/runtime/local/knowledge.ts';
import { buildChunk } from '../../support/builders/chunks.ts';

const { embedder, reranker, close } = await createSearchModels(
  { embeddings: 'local', rerankModel: 'cross-encoder/ms-marco-MiniLM-L6-v2' },
  console.error,
);
afterAll(close);

const passage = { purpose: 'passage', timeoutSeconds: 120 } as const;
const texts = {
  memory: 'The container ran out of memory and was killed. Raise its memory limit.',
  tls: 'The TLS certificate has expired. Renew it.',
  deadlock: 'Transactions that wait for each other fail with 40P01.',
};

test('MiniLM finds a paraphrase and an error code, and rejects an unrelated query', async () => {
  const knowledge = createSqliteKnowledgeIndex(':memory:');
  for (const [id, text] of Object.entries(texts))
    for (const vector of await embedder.embed([text], passage))
      await knowledge.upsert('acme', [
        { chunk: buildChunk(id, text), embedding: { model: String(embedder.model), vector } },
      ]);
  const ports = { knowledge, embedder, reranker: disabledReranker, settings: createSettings() };
  const find = async (text: string) => (await searchIndex(ports, 'acme', { text })).items[0]?.id;
  expect(await find('process terminated for using too much RAM')).toBe('memory');
  expect(await find('40P01')).toBe('deadlock');
  expect(await find('best recipe for sourdough bread')).toBeUndefined();
});

test('a query overtakes a batch, and empty or long texts get a vector', async () => {
  await embedder.embed(['download'], passage);
  const batch = embedder.embed(['', 'disk '.repeat(6000), '数据库 🔥'], passage);
  expect(await Promise.race([batch, embedder.embed(['a'], { ...passage, purpose: 'query' })])).toHaveLength(1);
  for (const vector of await batch) expect([vector.length, Math.hypot(...vector)]).toEqual([384, expect.closeTo(1)]);
});

test('the cross-encoder scores the answer highest once it is downloaded', async () => {
  const findBest = async () => {
    const scores = await reranker.score('how to fix an expired certificate', Object.values(texts), passage);
    return Object.keys(texts)[scores.indexOf(Math.max(...scores))];
  };
  await expect.poll(findBest, { timeout: 120_000 }).toBe('tls');
});
