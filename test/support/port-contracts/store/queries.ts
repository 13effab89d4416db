import { describe, expect, test } from 'vitest';
import type { Item } from '../../../../src/core/platform/ports/storage.ts';
import { buildItem, nestedObject, putNew, type StoreFixture, sortKeys, uniqueKey } from '../fixtures.ts';

/** Tests partition queries, index queries and serialization. */
export function testQueries(getFixture: () => StoreFixture): void {
  const store = () => getFixture().store;
  describe('partition queries', () => {
    // In the order of UTF-8 bytes; UTF-16 would put the last one before U+FFFD.
    const order = ['A', 'LOG#0001', 'LOG#0002', 'LOG#0010', 'LOG$', 'a', 'ä', '\ufffd', '😀'];
    const seedPartition = async (): Promise<string> => {
      const pk = uniqueKey();
      await store().write(order.toReversed().map((sk) => putNew(pk, sk)));
      await store().write([putNew(`${pk}0`, 'of another partition')]);
      return pk;
    };
    test('sort ascending and descending', async () => {
      const pk = await seedPartition();
      expect(sortKeys((await store().query({ pk })).items)).toEqual(order);
      expect(sortKeys((await store().query({ pk, newestFirst: true })).items)).toEqual(order.toReversed());
    });

    test.each([
      { query: { prefix: 'LOG#' }, expected: ['LOG#0001', 'LOG#0002', 'LOG#0010'] },
      { query: { prefix: 'LOG#', newestFirst: true }, expected: ['LOG#0010', 'LOG#0002', 'LOG#0001'] },
      { query: { prefix: '😀' }, expected: ['😀'] },
      { query: { prefix: '' }, expected: order },
      { query: { prefix: 'LOG#1' }, expected: [] },
      { query: { after: 'LOG#0002' }, expected: order.slice(3) },
      { query: { after: 'LOG#0002', newestFirst: true }, expected: ['LOG#0001', 'A'] },
      { query: { after: 'LOG#0005' }, expected: order.slice(3) },
      { query: { prefix: 'LOG#', after: 'LOG#0001' }, expected: ['LOG#0002', 'LOG#0010'] },
      { query: { prefix: 'LOG#', after: 'LOG#0002', newestFirst: true }, expected: ['LOG#0001'] },
      { query: { prefix: 'LOG#', after: 'A' }, expected: ['LOG#0001', 'LOG#0002', 'LOG#0010'] },
      { query: { prefix: 'LOG#', after: 'A', newestFirst: true }, expected: [] },
      { query: { prefix: 'LOG#', after: 'a' }, expected: [] },
      { query: { prefix: 'LOG#', after: 'a', newestFirst: true }, expected: ['LOG#0010', 'LOG#0002', 'LOG#0001'] },
    ])('$query', async ({ query, expected }) => {
      const pk = await seedPartition();
      const page = await store().query({ pk, ...query });
      expect(sortKeys(page.items)).toEqual(expected);
      expect(page.cursor).toBeUndefined();
    });

    test.each([false, true])('paginate without gaps or duplicates (newestFirst: %s)', async (newestFirst) => {
      const pk = await seedPartition();
      for (const limit of [1, 2, 4, order.length, 50]) {
        const pages: string[][] = [];
        let after: string | undefined;
        do {
          const page = await store().query({ pk, newestFirst, limit, ...(after === undefined ? {} : { after }) });
          pages.push(sortKeys(page.items));
          after = page.cursor;
        } while (after !== undefined);
        expect(pages.flat()).toEqual(newestFirst ? order.toReversed() : order);
        expect(
          pages
            .map((page) => page.length)
            .slice(0, -1)
            .every((length) => length === limit),
        ).toBe(true);
        expect(pages, 'no empty last page').toHaveLength(Math.ceil(order.length / limit));
      }
    });
  });

  describe('index queries', () => {
    const seedIndex = async (): Promise<string> => {
      const list = uniqueKey();
      const writes = [5, 2, 4, 1, 3].map((n) => putNew(`${list}#${n}`, 'META', { list, order: `2026-0${n}` }));
      await store().write([...writes, putNew(`${list}#6`, 'META'), putNew(`${list}#7`, 'META', { order: '2026-07' })]);
      await getFixture().waitForIndex();
      return list;
    };
    const orders = (items: readonly Item[]) => items.map(({ order }) => order);
    const all = ['2026-01', '2026-02', '2026-03', '2026-04', '2026-05'];

    test('return indexed items in either direction', async () => {
      const list = await seedIndex();
      const page = await store().queryIndex({ list });
      expect(orders(page.items)).toEqual(all);
      expect(page.items[0]).toEqual(buildItem(`${list}#1`, 'META', { list, order: '2026-01' }));
      expect(orders((await store().queryIndex({ list, newestFirst: true })).items)).toEqual(all.toReversed());
      expect((await store().queryIndex({ list: uniqueKey() })).items).toEqual([]);
    });

    test('return an inclusive range', async () => {
      const page = await store().queryIndex({ list: await seedIndex(), range: { from: '2026-02', to: '2026-04' } });
      expect(orders(page.items)).toEqual(all.slice(1, 4));
    });

    test('reflect updated and removed items', async () => {
      const list = await seedIndex();
      const key = (n: number) => ({ pk: `${list}#${n}`, sk: 'META' });
      await store().write([
        { put: buildItem(`${list}#1`, 'META', { rev: 2, list, order: '2026-09' }), when: 1 },
        { put: buildItem(`${list}#2`, 'META', { rev: 2 }), when: 1 },
        { put: buildItem(`${list}#3`, 'META', { rev: 2, list: `${list}b`, order: '2026-03' }), when: 1 },
        { remove: key(4), when: 1 },
      ]);
      await getFixture().waitForIndex();
      expect(orders((await store().queryIndex({ list })).items)).toEqual(['2026-05', '2026-09']);
      expect(orders((await store().queryIndex({ list: `${list}b` })).items)).toEqual(['2026-03']);
    });

    test.each([false, true])('paginate across equal order values (newestFirst: %s)', async (newestFirst) => {
      const list = await seedIndex();
      await store().write([1, 2, 3].map((n) => putNew(`${list}#1`, `same${n}`, { list, order: '2026-03' })));
      await getFixture().waitForIndex();
      for (const limit of [1, 3, 8, 50]) {
        const seen: Item[] = [];
        let cursor: string | undefined;
        let pages = 0;
        do {
          const page = await store().queryIndex({
            list,
            newestFirst,
            limit,
            ...(cursor === undefined ? {} : { cursor }),
          });
          seen.push(...page.items);
          pages += 1;
          cursor = page.cursor;
        } while (cursor !== undefined);
        const expected = [...all.slice(0, 3), '2026-03', '2026-03', '2026-03', ...all.slice(3)];
        expect(orders(seen)).toEqual(newestFirst ? expected.toReversed() : expected);
        expect(new Set(seen.map(({ pk, sk }) => `${pk} ${sk}`)).size).toBe(8);
        expect(pages).toBe(Math.ceil(8 / limit));
      }
    });
  });

  test('round-trips Unicode text and extreme numbers', async () => {
    const pk = `${uniqueKey()} Ω 🧯 "quoted" '; DROP TABLE records; -- \u0000`;
    const body = {
      '': 'empty name',
      'ключ 键 🔑': 'naïve ﷽ \u0000 \u2028 \\ud800 "',
      numbers: [0, -1, 0.1, 1e21, 1.7976931348623157e308, 5e-324, 9007199254740991, -(2 ** 53), 2 ** 63, 1 / 3],
      none: null,
      list: [[], {}, [[]], ''],
      rev: 'not the revision',
      ...nestedObject(60),
    };
    const put = buildItem(pk, '鍵 🗝️', { body, list: `${pk}л`, order: 'é' });
    expect(await store().write([{ put, when: 'absent' }])).toEqual({ ok: true });
    expect(await store().get(put)).toEqual(put);
    expect((await store().query({ pk, prefix: '鍵 ' })).items).toEqual([put]);
    const refused = await store().write([{ put, when: 'absent' }]);
    expect(refused).toEqual({ ok: false, conflicts: [{ index: 0, current: put }] });
  });
}
