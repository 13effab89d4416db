import { afterAll, beforeAll, expect, test } from 'vitest';
import { createSettings, loadChunks, loadQueries } from '../../../bench/retrieval/corpus.ts';
import { createOpenSearchKnowledgeIndex } from '../../../src/adapters/opensearch/knowledge-index.ts';
import { getIndexName } from '../../../src/adapters/opensearch/mapping.ts';
import { disabledEmbedder, disabledReranker } from '../../../src/adapters/shared/embeddings.ts';
import { createSqliteKnowledgeIndex } from '../../../src/adapters/store/sqlite/knowledge-index.ts';
import { searchIndex } from '../../../src/core/knowledge/retrieval/search.ts';
import type { KnowledgeIndex } from '../../../src/core/platform/ports/knowledge.ts';
import { type OpenSearchServer, startOpenSearch } from '../../../tools/opensearch/server.ts';
import { buildChunk } from '../../support/builders/chunks.ts';
import { knowledgeIndexContract } from '../../support/port-contracts/knowledge-index-contract.ts';
import { describeLogStore } from '../../support/port-contracts/opensearch-source-contract.ts';

let server: OpenSearchServer;
beforeAll(async () => {
  server = await startOpenSearch();
}, 900_000);
afterAll(() => server.close());

/** Opens an index whose writes are visible at once. */
function openIndex(): KnowledgeIndex {
  const index = createOpenSearchKnowledgeIndex({ endpoint: server.url, indexPrefix: 'test' });
  const refresh = async () => void (await fetch(`${server.url}/_refresh`, { method: 'POST' }));
  return {
    ...index,
    upsert: (tenant, chunks) => index.upsert(tenant, chunks).finally(refresh),
    remove: (tenant, ids) => index.remove(tenant, ids).finally(refresh),
  };
}

knowledgeIndexContract('OpenSearch', async () => ({ knowledge: openIndex(), close: async () => {} }));
describeLogStore(() => server.url);

const embedding = { model: 'model', vector: Float32Array.from([1, 0]) };
const write = (index: KnowledgeIndex, tenant: string, id: string) =>
  index.upsert(tenant, [{ chunk: buildChunk(id, 'text'), embedding }]);
const search = async (tenant: string) =>
  (await openIndex().search(tenant, { embedding, limit: 10, timeoutSeconds: 60 })).vector;

test('gives the same search results as SQLite', async () => {
  const chunks = (await loadChunks()).map((chunk) => ({ chunk }));
  const findBest = async (knowledge: KnowledgeIndex) => {
    await knowledge.upsert('alike', chunks);
    const ports = { knowledge, embedder: disabledEmbedder, reranker: disabledReranker, settings: createSettings() };
    const queries = loadQueries().filter((_, index) => index % 3 === 0);
    const results = await Promise.all(queries.map(({ text }) => searchIndex(ports, 'alike', { text, limit: 3 })));
    return results.map(({ items }) => items.map(({ id }) => id));
  };
  const expected = await findBest(createSqliteKnowledgeIndex(':memory:'));
  expect(expected.flat().length).toBeGreaterThan(20);
  expect(await findBest(openIndex())).toEqual(expected);
});

test('concurrent writers can create the same index', async () => {
  await Promise.all(['a', 'b', 'c'].map((id) => write(openIndex(), 'concurrent', id)));
  expect(await search('concurrent')).toHaveLength(3);
});

test('recreates a deleted index with its vector mapping', async () => {
  const index = openIndex();
  await write(index, 'deleted', 'a');
  await fetch(`${server.url}/${getIndexName('test', 'deleted')}`, { method: 'DELETE' });
  await write(index, 'deleted', 'b');
  expect(await search('deleted')).toMatchObject([{ chunk: { id: 'b' } }]);
});

test('reports a write that fails inside a successful bulk response', async () => {
  await write(openIndex(), 'blocked', 'a');
  await fetch(`${server.url}/${getIndexName('test', 'blocked')}/_block/write`, { method: 'PUT' });
  await expect(write(openIndex(), 'blocked', 'b')).rejects.toThrow('cluster_block_exception');
});
