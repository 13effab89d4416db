import { expect, onTestFinished, test } from 'vitest';
import { createSettings } from '../../../bench/retrieval/corpus.ts';
import { disabledEmbedder, disabledReranker } from '../../../src/adapters/shared/embeddings.ts';
import { createSqliteKnowledgeIndex } from '../../../src/adapters/sqlite/knowledge-index.ts';
import type { SearchRequest } from '../../../src/contracts/knowledge/search.ts';
import { type SearchPorts, searchIndex } from '../../../src/core/knowledge/retrieval/search.ts';
import type { IndexedChunk } from '../../../src/core/ports.ts';
import { buildChunk } from '../../port-contracts/support/chunks.ts';

async function createSearch(chunks: IndexedChunk[]) {
  const knowledge = createSqliteKnowledgeIndex(':memory:');
  onTestFinished(() => knowledge.close());
  await knowledge.upsert('acme', chunks);
  const defaults = { knowledge, embedder: disabledEmbedder, reranker: disabledReranker, settings: createSettings() };
  return async (request: SearchRequest, ports: Partial<SearchPorts> = {}) => {
    const result = await searchIndex({ ...defaults, ...ports }, 'acme', request);
    return { ...result, ids: result.items.map(({ id }) => id) };
  };
}
const plain = (...args: Parameters<typeof buildChunk>) => ({ chunk: buildChunk(...args) });
const embedded = (id: string, text: string, vector: number[]) => ({
  ...plain(id, text),
  embedding: { model: 'm', vector: Float32Array.from(vector) },
});
const embedAs = (...vector: number[]) => ({ embedder: { model: 'm', embed: async () => [Float32Array.from(vector)] } });
const repeat = (length: number, build: (index: number) => IndexedChunk) =>
  Array.from({ length }, (_, index) => build(index));
const twoTopics = [
  embedded('code', 'ORA-00060 means a deadlock', [1, 0, 0]),
  embedded('disk', 'The disk is full', [0, 1, 0]),
];

test.each([0, 2500])('tells a long alert from an unrelated query among %i other chunks', async (count) => {
  const search = await createSearch([
    plain('volume', 'When a persistent volume is filling up, free some space or expand the claim.'),
    ...repeat(count, (index) => plain(`other-${index}`, `Office note ${index} about a volume`)),
  ]);
  const labels = Array.from({ length: 40 }, (_, index) => `label${index}=value${index}`).join(' ');
  expect((await search({ text: `[FIRING:1] ${labels} PersistentVolume data-0 is filling up` })).ids).toEqual([
    'volume',
  ]);
  for (const text of ['where can I get free pizza near the office', 'the', '?!'])
    expect((await search({ text })).status, text).toBe('no_match');
});

test('finds an error code by keyword and a paraphrase by vector, unless that weight is zero', async () => {
  const search = await createSearch(twoTopics);
  const request = { text: 'nightly billing import aborted with ORA-00060' };
  const find = async (keyword: number, vector: number) =>
    (await search(request, { ...embedAs(0, 1, 0), settings: createSettings({ weights: { keyword, vector } }) })).ids;
  expect([await find(0.5, 0.5), await find(1, 0), await find(0, 1)]).toEqual([['code', 'disk'], ['code'], ['disk']]);
  expect((await search({ text: 'sourdough' }, embedAs(0, 0, 1))).status).toBe('no_match');
});

test('accepts a partial match in both meaning and wording, but not in only one', async () => {
  const search = await createSearch(twoTopics);
  const [near, far] = [embedAs(0.28, 0, 0.96), embedAs(0, 0, 1)];
  expect((await search({ text: 'nightly billing deadlock' }, near)).ids).toEqual(['code']);
  expect((await search({ text: 'nightly billing deadlock' }, far)).ids).toEqual([]);
  expect((await search({ text: 'nightly billing report' }, near)).ids).toEqual([]);
});

test('ranks an exact match first while it waits for its vector', async () => {
  const search = await createSearch([...twoTopics, plain('new', 'disk quota exceeded')]);
  expect((await search({ text: 'disk quota exceeded' }, embedAs(0, 1, 0))).ids).toEqual(['new', 'disk']);
});

test.each([
  ['fails', { embedder: { ...disabledEmbedder, model: 'm' } }],
  ['returns the wrong size', embedAs(1, 0)],
])('falls back to keywords if the embedder %s', async (_, ports) => {
  const search = await createSearch(twoTopics);
  expect(await search({ text: 'disk' }, ports)).toMatchObject({
    ids: ['disk'],
    warnings: [expect.stringContaining('keywords only')],
  });
});

test.each([
  [5, 'ticket'],
  [500, 'log'],
] as const)('keeps a distinct answer in the top three among %i similar %ss', async (count, type) => {
  const search = await createSearch([
    ...repeat(count, (index) =>
      plain(`copy-${index}`, `The disk is full on the primary database host again, disk full, case ${index}`, { type }),
    ),
    plain(
      'distinct',
      'To fix a full disk, prune unused images, rotate old journals and then expand its volume by half.',
    ),
  ]);
  expect((await search({ text: 'disk full', limit: 3 })).ids).toContain('distinct');
});

test('returns more runbooks for planning than for triage', async () => {
  const search = await createSearch(
    repeat(12, (n) => plain(`d${n}`, `disk a${n} b${n} c${n}`, { type: n % 2 ? 'runbook' : 'incident' })),
  );
  const countRunbooks = async (profile: 'triage' | 'planning') =>
    (await search({ text: 'disk', profile })).items.filter(({ document }) => document.type === 'runbook').length;
  expect(await countRunbooks('planning')).toBeGreaterThan(await countRunbooks('triage'));
});

test('follows the reranker, and keeps the order if it fails', async () => {
  const search = await createSearch([plain('a', 'disk'), plain('b', 'replace the disk')]);
  expect((await search({ text: 'disk' }, { reranker: { model: 'r', score: async () => [-3, 2] } })).ids).toEqual([
    'b',
    'a',
  ]);
  expect(await search({ text: 'disk' }, { reranker: { ...disabledReranker, model: 'r' } })).toMatchObject({
    ids: ['a', 'b'],
    warnings: [expect.stringContaining('Skipped reranking')],
  });
});
