import { expect, onTestFinished, test } from 'vitest';
import { createSettings } from '../../../../bench/retrieval/corpus.ts';
import { disabledEmbedder, disabledReranker } from '../../../../src/adapters/shared/embeddings.ts';
import { withScale } from '../../../../src/adapters/shared/similarity-scale.ts';
import { createSqliteKnowledgeIndex } from '../../../../src/adapters/store/sqlite/knowledge-index.ts';
import type { SearchRequest } from '../../../../src/contracts/knowledge/search.ts';
import { type SearchPorts, searchIndex } from '../../../../src/core/knowledge/retrieval/search.ts';
import type { IndexedChunk } from '../../../../src/core/platform/ports/knowledge.ts';
import { buildChunk } from '../../../support/builders/chunks.ts';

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
  const [near, far] = [embedAs(0.42, 0, 0.91), embedAs(0, 0, 1)];
  expect((await search({ text: 'billing deadlock' }, near)).ids).toEqual(['code']);
  expect((await search({ text: 'billing deadlock' }, far)).ids).toEqual([]);
  expect((await search({ text: 'billing report' }, near)).ids).toEqual([]);
});

const siblingText = 'The feed worker has vanished from service discovery, so its scrape target is missing.';
test.each([
  ['its title', 'FeedDown', { title: 'FeedDown' }],
  ['a title with spaces', '[FIRING:2] alertname=FeedDown', { title: 'Feed down' }],
  ['its file name', 'feed_is_down', { title: 'When nothing arrives', path: 'wiki/feed-is-down.md' }],
  ['a part of its title', 'Why does FeedIngestDown fire?', { title: 'Runbook: FeedIngestDown (critical)' }],
  ['the first line', 'Feed is down\n', { title: 'Feed is down' }],
])("ranks the page that names the alert in %s above a sibling with the alert's text", async (_, name, document) => {
  const search = await createSearch([
    plain('sibling', siblingText, { title: 'FeedWorkerDown' }),
    plain('own', 'Check the power supply, then restart the feed.', document),
  ]);
  expect((await search({ text: `${name} ${siblingText}` })).ids).toEqual(['own', 'sibling']);
});

test.each(['queue_oldest_age_seconds', 'SQL-30081', 'LEASE_LOST'])(
  'ranks the page that quotes %s first',
  async (name) => {
    const search = await createSearch([
      plain('words', `The nightly import stopped: ${name.split(/[-_]/).reverse().join(' and ')}`),
      plain('quote', `If you see ${name}, restart the consumer.`),
    ]);
    expect((await search({ text: `nightly import stopped with ${name}` })).ids[0]).toBe('quote');
  },
);

test("does not take a product's name for the name of an alert", async () => {
  const search = await createSearch([
    plain('overview', 'We run three brokers.', { title: 'RabbitMQ' }),
    plain('memory', 'RabbitMQ blocks publishers above its memory watermark.', { title: 'Memory alarm' }),
    plain('upgrade', 'Upgrade RabbitMQ one broker at a time.'),
  ]);
  expect((await search({ text: 'RabbitMQ memory alarm blocks publishers' })).ids[0]).toBe('memory');
});

test.each([0, 1000])('rejects queries that share only general words with a page among %i others', async (count) => {
  const search = await createSearch([
    plain('report', 'The weekly report is missing rows when the warehouse load is late.', { title: 'Report fails' }),
    plain('login', 'The app crashes at login if the session store is full. Users see errors.'),
    ...repeat(count, (n) => plain(`note-${n}`, `Service ${n} is ${['missing', 'full', 'late'][n % 3]} for users`)),
  ]);
  for (const text of [
    'The fitness app crashes when users rotate their phone',
    'My travel report is missing hotel invoices from March',
    'CassandraHintsFull\nThe Cassandra hint store is full on db-3',
  ])
    expect((await search({ text })).ids, text).toEqual([]);
  expect((await search({ text: 'weekly report for eu-west-7 is missing rows again' })).ids).toEqual(['report']);
});

test.each([
  [0.02, 0.2],
  [0.75, 0.87],
])('adapts to a model that rates unrelated texts %d and answers %d', async (unrelated, related) => {
  // Dimension 0 is common to all texts, 1 to 6 are topics, and 7 and 8 set queries and passages apart.
  const toVector = (topic: number, purpose: string) => {
    const vector = new Float32Array(10);
    vector[0] = Math.sqrt(unrelated);
    vector[topic] = Math.sqrt(related - unrelated);
    vector[purpose === 'query' ? 7 : 8] = Math.sqrt(1 - related);
    return vector;
  };
  let isDown = true;
  const embedder = withScale({
    model: 'm',
    async embed(texts, { purpose }) {
      if (isDown) return disabledEmbedder.embed(texts, { purpose, timeoutSeconds: 1 });
      return texts.map((text, index) => toVector(text === 'sourdough' ? 9 : index + 1, purpose));
    },
  });
  const search = await createSearch([
    embedded('disk', 'The disk is full, so no space is left', [...toVector(1, 'passage')]),
  ]);
  expect((await search({ text: 'sourdough' }, { embedder })).warnings).toHaveLength(1);
  isDown = false;
  expect(await search({ text: 'sourdough' }, { embedder })).toMatchObject({ ids: [], warnings: [] });
  expect((await search({ text: 'space on device' }, { embedder })).ids).toEqual(['disk']);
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
