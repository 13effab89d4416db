import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { IndexFilter } from '../../../src/contracts/knowledge/search.ts';
import type { Embedding, IndexedChunk, KnowledgeIndex } from '../../../src/core/platform/ports/knowledge.ts';
import { buildChunk } from '../builders/chunks.ts';

const embed = (vector: number[], model = 'model-a'): Embedding => ({ model, vector: Float32Array.from(vector) });
const [east, between, north] = [embed([1, 0, 0, 0]), embed([0.5, 0.5, 0.5, 0.5]), embed([0, 1, 0, 0])];
const getIds = (items: IndexedChunk[]) => items.map(({ chunk }) => chunk.id);

/** Tests a `KnowledgeIndex` with vectors of four dimensions. Its writes must be visible when they return. */
export function knowledgeIndexContract(
  name: string,
  open: () => Promise<{ knowledge: KnowledgeIndex; close(): Promise<void> }>,
): void {
  describe(name, () => {
    let index: KnowledgeIndex;
    let close: () => Promise<void>;
    let tenant: string;
    beforeAll(async () => {
      ({ knowledge: index, close } = await open());
    });
    afterAll(() => close());
    beforeEach(() => {
      tenant = randomUUID();
    });
    const search = (query: Partial<Parameters<KnowledgeIndex['search']>[1]>, owner = tenant) =>
      index.search(owner, { limit: 10, timeoutSeconds: 60, ...query });
    const find = async (text: string) => getIds((await search({ text })).keyword);

    test('is empty before the first write', async () => {
      await index.remove(tenant, ['unknown']);
      await index.upsert(tenant, []);
      expect(await search({ text: 'disk', embedding: east })).toEqual({ keyword: [], vector: [] });
      expect(await index.list(tenant, { limit: 10 })).toEqual({ items: [] });
    });

    test('matches stems, titles and the parts of identifiers, and ignores query syntax', async () => {
      await index.upsert(tenant, [
        { chunk: buildChunk('a', 'KubePodCrashLooping fires after restarts') },
        { chunk: buildChunk('b', 'The volume is filling up: see node_filesystem_avail') },
        { chunk: buildChunk('c', 'ORA-00060 数据库死锁', { title: 'Deadlocks' }) },
      ]);
      for (const text of ['crash', 'restarting', 'kubepodcrashlooping', '"crash* AND (NEAR: -x'])
        expect(await find(text), text).toEqual(['a']);
      for (const text of ['VolumeFillingUp', 'filesystem']) expect(await find(text), text).toEqual(['b']);
      for (const text of ['ora-00060', 'deadlock', '死锁']) expect(await find(text), text).toEqual(['c']);
      expect(await find('volume crash loop restart')).toEqual(['a', 'b']);
      expect(await find('the * "')).toEqual([]);
    });

    test('counts the chunks of one tenant that contain each term', async () => {
      const count = (terms: string[]) => index.countTerms(tenant, { terms, timeoutSeconds: 60 });
      expect(await count(['disk'])).toEqual({ total: 0, counts: new Map([['disk', 0]]) });
      await index.upsert(randomUUID(), [{ chunk: buildChunk('other', 'disk') }]);
      await index.upsert(tenant, [
        { chunk: buildChunk('a', 'The disk fills. Disks fail.', { title: 'Disk' }) },
        { chunk: buildChunk('b', 'Café', { title: 'DiskFillingUp' }) },
        { chunk: buildChunk('c', 'disk') },
      ]);
      await index.remove(tenant, ['c']);
      const counts = { disks: 2, filled: 2, cafe: 1, diskfillingup: 1, kafka: 0 };
      expect(await count(Object.keys(counts))).toEqual({ total: 2, counts: new Map(Object.entries(counts)) });
      expect(await count([])).toEqual({ total: 2, counts: new Map() });
    });

    test('ranks vectors of the same model by cosine similarity', async () => {
      await index.upsert(tenant, [
        { chunk: buildChunk('north', 'x'), embedding: north },
        { chunk: buildChunk('between', 'x'), embedding: between },
        { chunk: buildChunk('east', 'x'), embedding: east },
        { chunk: buildChunk('other', 'x'), embedding: { ...east, model: 'model-b' } },
      ]);
      const { vector } = await search({ embedding: east, limit: 2 });
      expect(getIds(vector)).toEqual(['east', 'between']);
      expect(vector.map(({ score }) => score)).toEqual([expect.closeTo(1), expect.closeTo(0.5)]);
    });

    test('rejects a vector of the wrong size', async () => {
      await index.upsert(tenant, [{ chunk: buildChunk('a', 'x'), embedding: east }]);
      const embedding = embed([1, 0]);
      await expect(index.upsert(tenant, [{ chunk: buildChunk('b', 'x'), embedding }])).rejects.toMatchObject({
        code: 'Unprocessable',
      });
      await expect(search({ embedding })).rejects.toMatchObject({ code: 'Unprocessable' });
    });

    test('replaces a chunk and keeps its vector', async () => {
      await index.upsert(tenant, [
        { chunk: buildChunk('a', 'disk', { title: 'Old', metadata: { team: 'a' } }), embedding: east },
      ]);
      const chunk = buildChunk('a', 'disk', { title: 'New' }, 3);
      await index.upsert(tenant, [{ chunk }]);
      expect((await search({ text: 'new' })).keyword).toEqual([{ chunk, embedding: east, score: expect.any(Number) }]);
      expect(await find('old')).toEqual([]);
    });

    test.each<IndexFilter>([
      { types: ['ticket', 'chat'] },
      { source: 'jira' },
      { projects: ['FINANCE'] },
      { metadata: { 'app.io/team': 'Data "A"', env: 'prod' } },
    ])('applies the filter %j before the limit', async (filter) => {
      const metadata = { 'app.io/team': 'Data "A"', env: 'prod' };
      await index.upsert(tenant, [
        { chunk: buildChunk('a', 'disk full', { project: 'HR', metadata: { env: 'prod' } }), embedding: east },
        { chunk: buildChunk('b', 'disk', { type: 'ticket', source: 'jira', metadata }), embedding: north },
      ]);
      const query = { text: 'disk full', embedding: east, limit: 1 };
      expect(Object.values(await search({ ...query, filter })).map(getIds)).toEqual([['b'], ['b']]);
      expect(await search({ ...query, filter: { ...filter, source: 'none' } })).toEqual({ keyword: [], vector: [] });
    });

    test('lists in pages, by document, and by missing vector', async () => {
      await index.upsert(tenant, [
        { chunk: buildChunk('a', 'x', { id: 'd2' }) },
        { chunk: buildChunk('b', 'x', { id: 'd1' }, 10), embedding: { ...east, model: 'model-b' } },
        { chunk: buildChunk('c', 'x', { id: 'd1' }, 2), embedding: east },
      ]);
      const { items, cursor = '' } = await index.list(tenant, { limit: 2 });
      const last = await index.list(tenant, { limit: 2, cursor });
      expect([getIds(items), getIds(last.items), last.cursor]).toEqual([['c', 'b'], ['a'], undefined]);
      expect(getIds((await index.list(tenant, { document: 'd1', limit: 9 })).items)).toEqual(['c', 'b']);
      expect(getIds((await index.list(tenant, { notEmbeddedWith: 'model-a', limit: 9 })).items)).toEqual(['b', 'a']);
    });

    test('isolates tenants that use the same IDs', async () => {
      const other = `${tenant}-2`;
      const theirs = { chunk: buildChunk('a', 'disk payroll'), embedding: east };
      await index.upsert(other, [theirs]);
      await index.upsert(tenant, [{ chunk: buildChunk('a', 'disk'), embedding: north }]);
      const query = { text: 'disk payroll', embedding: east };
      expect(
        Object.values(await search(query))
          .flat()
          .map(({ chunk }) => chunk.text),
      ).toEqual(['disk', 'disk']);
      await index.remove(tenant, ['a']);
      for (const owner of [tenant, '*']) {
        expect(await search(query, owner)).toEqual({ keyword: [], vector: [] });
        expect((await index.list(owner, { limit: 9 })).items).toEqual([]);
      }
      expect((await index.list(other, { limit: 9 })).items).toEqual([theirs]);
    });
  });
}
