import { describe, expect, test } from 'vitest';
import type { Write } from '../../../../src/core/platform/ports/storage.ts';
import { buildItem, putNew, type StoreFixture, sortKeys, uniqueKey } from '../fixtures.ts';

/** Tests write conditions, alone and in transactions. */
export function testConditionalWrites(getFixture: () => StoreFixture): void {
  const store = () => getFixture().store;
  describe('conditions', () => {
    test('gets an item by its exact key', async () => {
      const pk = uniqueKey();
      const put = buildItem(pk, 'a', {
        list: pk,
        order: '1',
        body: { text: 'hello', list: [1, null, { deep: true }] },
      });
      expect(await store().write([{ put, when: 'absent' }])).toEqual({ ok: true });
      expect(await store().get({ pk, sk: 'a' })).toEqual(put);
      expect(await store().get({ pk, sk: 'b' })).toBeUndefined();
      expect(await store().get({ pk: `${pk}x`, sk: 'a' })).toBeUndefined();
    });

    const existingItem = (pk: string) => buildItem(pk, 'a', { rev: 2, body: { existing: true } });
    const cases: { what: string; write: (pk: string) => Write; ok: boolean }[] = [
      { what: 'put on absent', write: (pk) => ({ put: buildItem(pk, 'a'), when: 'absent' }), ok: false },
      {
        what: 'put on an older revision',
        write: (pk) => ({ put: buildItem(pk, 'a', { rev: 2 }), when: 1 }),
        ok: false,
      },
      { what: 'put on this revision', write: (pk) => ({ put: buildItem(pk, 'a', { rev: 3 }), when: 2 }), ok: true },
      {
        what: 'put on a future revision',
        write: (pk) => ({ put: buildItem(pk, 'a', { rev: 4 }), when: 3 }),
        ok: false,
      },
      { what: 'remove of an older revision', write: (pk) => ({ remove: { pk, sk: 'a' }, when: 1 }), ok: false },
      { what: 'remove of this revision', write: (pk) => ({ remove: { pk, sk: 'a' }, when: 2 }), ok: true },
      { what: 'check of this revision', write: (pk) => ({ check: { pk, sk: 'a' }, when: 2 }), ok: true },
      { what: 'check of another revision', write: (pk) => ({ check: { pk, sk: 'a' }, when: 3 }), ok: false },
      { what: 'check of absence', write: (pk) => ({ check: { pk, sk: 'a' }, when: 'absent' }), ok: false },
    ];
    const variants = [
      { variant: 'alone', otherWrites: (): Write[] => [] },
      { variant: 'in a transaction', otherWrites: (pk: string): Write[] => [putNew(pk, 'z')] },
    ];
    for (const { what, write, ok } of cases) {
      test.each(variants)(`${what} ${ok ? 'succeeds' : 'fails'} at revision 2 ($variant)`, async ({ otherWrites }) => {
        const pk = uniqueKey();
        await store().write([putNew(pk, 'a')]);
        await store().write([{ put: existingItem(pk), when: 1 }]);
        const written = await store().write([...otherWrites(pk), write(pk)]);
        const index = otherWrites(pk).length;
        expect(written).toEqual(ok ? { ok: true } : { ok: false, conflicts: [{ index, current: existingItem(pk) }] });
        if (!ok) {
          expect(await store().get({ pk, sk: 'a' })).toEqual(existingItem(pk));
          expect(await store().get({ pk, sk: 'z' }), 'a failed transaction writes nothing').toBeUndefined();
        }
      });
    }

    test.each([
      { what: 'put', write: (pk: string): Write => ({ put: buildItem(pk, 'a', { rev: 2 }), when: 1 }) },
      { what: 'remove', write: (pk: string): Write => ({ remove: { pk, sk: 'a' }, when: 1 }) },
      { what: 'check', write: (pk: string): Write => ({ check: { pk, sk: 'a' }, when: 1 }) },
    ])('a conditional $what fails for a missing item', async ({ write }) => {
      const pk = uniqueKey();
      expect(await store().write([write(pk)])).toEqual({ ok: false, conflicts: [{ index: 0, current: undefined }] });
      const otherWrites = await store().write([putNew(pk, 'z'), write(pk)]);
      expect(otherWrites).toEqual({ ok: false, conflicts: [{ index: 1, current: undefined }] });
      expect((await store().query({ pk })).items).toEqual([]);
    });

    test('reports every failed condition with the current item', async () => {
      const pk = uniqueKey();
      await store().write([putNew(pk, 'a'), putNew(pk, 'b')]);
      const written = await store().write([putNew(pk, 'a'), putNew(pk, 'c'), { remove: { pk, sk: 'b' }, when: 7 }]);
      const refused = [
        { index: 0, current: buildItem(pk, 'a') },
        { index: 2, current: buildItem(pk, 'b') },
      ];
      expect(written).toEqual({ ok: false, conflicts: refused });
      expect(sortKeys((await store().query({ pk })).items)).toEqual(['a', 'b']);
    });

    test('combines puts, removes and checks across partitions', async () => {
      const [first, second] = [uniqueKey(), uniqueKey()];
      await store().write([putNew(first, 'a'), putNew(second, 'b')]);
      const written = await store().write([
        { remove: { pk: first, sk: 'a' }, when: 1 },
        { check: { pk: second, sk: 'b' }, when: 1 },
        { check: { pk: second, sk: 'c' }, when: 'absent' },
        putNew(first, 'd'),
      ]);
      expect(written).toEqual({ ok: true });
      expect(sortKeys((await store().query({ pk: first })).items)).toEqual(['d']);
      expect(sortKeys((await store().query({ pk: second })).items)).toEqual(['b']);
    });

    test('accepts an empty transaction', async () => expect(await store().write([])).toEqual({ ok: true }));
  });
}
