import { describe, expect, test } from 'vitest';
import type { ErrorCode } from '../../../../src/contracts/common/errors.ts';
import type { Item, Write } from '../../../../src/core/platform/ports/storage.ts';
import { buildItem, catchErrorCode, nestedObject, putNew, type StoreFixture, uniqueKey } from '../fixtures.ts';

/** Tests the limits that every adapter enforces. */
export function testValidation(getFixture: () => StoreFixture): void {
  const store = () => getFixture().store;
  describe('validation', () => {
    const empty = 'nothing was written';
    const buildItemOfSize = (pk: string, bytes: number): Item => {
      const base = buildItem(pk, 'a', { body: { text: '' } });
      const padding = bytes - Buffer.byteLength(JSON.stringify(base));
      // Two-byte characters detect a limit that counts characters instead of bytes.
      return buildItem(pk, 'a', { body: { text: 'é'.repeat(Math.floor(padding / 2)) + 'x'.repeat(padding % 2) } });
    };
    test('limits an item to 300 KB', async () => {
      const pk = uniqueKey();
      const largest = buildItemOfSize(pk, 300 * 1024);
      expect(await catchErrorCode(store().write([{ put: buildItemOfSize(pk, 300 * 1024 + 1), when: 'absent' }]))).toBe(
        'TooLarge',
      );
      expect(await store().get({ pk, sk: 'a' })).toBeUndefined();
      expect(await store().write([{ put: largest, when: 'absent' }])).toEqual({ ok: true });
      expect(await store().get({ pk, sk: 'a' })).toEqual(largest);
    });

    test('limits a transaction to 100 writes', async () => {
      const pk = uniqueKey();
      const writes = Array.from({ length: 101 }, (_, n) => putNew(pk, `n${n}`));
      expect(await catchErrorCode(store().write(writes))).toBe('TooLarge');
      expect((await store().query({ pk })).items).toEqual([]);
      expect(await store().write(writes.slice(0, 100))).toEqual({ ok: true });
      expect((await store().query({ pk })).items).toHaveLength(100);
    });

    test('limits a transaction to 3 MB', async () => {
      const pk = uniqueKey();
      const writes = Array.from(
        { length: 11 },
        (_, n): Write => ({
          put: { ...buildItemOfSize(pk, 300 * 1024 - 10), sk: `n${n}` },
          when: 'absent',
        }),
      );
      expect(await catchErrorCode(store().write(writes))).toBe('TooLarge');
      expect(await store().write(writes.slice(0, 10))).toEqual({ ok: true });
      expect((await store().query({ pk })).items, 'more than one page of DynamoDB').toHaveLength(10);
    });

    test.each<{ what: string; code: ErrorCode; writes: (pk: string) => Write[] }>([
      { what: 'a duplicate key', code: 'Unprocessable', writes: (pk) => [putNew(pk, 'a'), putNew(pk, 'a')] },
      {
        what: 'one key put and checked',
        code: 'Unprocessable',
        writes: (pk) => [putNew(pk, 'a'), { check: { pk, sk: 'a' }, when: 'absent' }],
      },
      { what: 'an empty pk', code: 'Unprocessable', writes: () => [putNew('', 'a')] },
      { what: 'an empty sk', code: 'Unprocessable', writes: (pk) => [putNew(pk, '')] },
      { what: 'an empty key to remove', code: 'Unprocessable', writes: (pk) => [{ remove: { pk, sk: '' }, when: 1 }] },
      {
        what: 'an empty key to check',
        code: 'Unprocessable',
        writes: (pk) => [{ check: { pk: '', sk: pk }, when: 1 }],
      },
      { what: 'a pk of 2,049 bytes', code: 'TooLarge', writes: () => [putNew(`${'é'.repeat(1024)}x`, 'a')] },
      { what: 'an sk of 1,025 bytes', code: 'TooLarge', writes: (pk) => [putNew(pk, `${'é'.repeat(512)}x`)] },
      { what: 'a list without order', code: 'Unprocessable', writes: (pk) => [putNew(pk, 'a', { list: pk })] },
      { what: 'an empty list', code: 'Unprocessable', writes: (pk) => [putNew(pk, 'a', { list: '', order: '1' })] },
      { what: 'a lone surrogate', code: 'Unprocessable', writes: (pk) => [putNew(pk, 'a', { body: { a: '\ud83d' } })] },
      { what: 'NaN', code: 'Internal', writes: (pk) => [putNew(pk, 'a', { body: { a: [Number.NaN] } })] },
      { what: 'revision 2 on absent', code: 'Internal', writes: (pk) => [putNew(pk, 'a', { rev: 2 })] },
      {
        what: 'a revision that skips one',
        code: 'Internal',
        writes: (pk) => [{ put: buildItem(pk, 'a', { rev: 3 }), when: 1 }],
      },
      { what: 'an unchanged revision', code: 'Internal', writes: (pk) => [{ put: buildItem(pk, 'a'), when: 1 }] },
      { what: 'a condition of revision 0', code: 'Internal', writes: (pk) => [{ put: buildItem(pk, 'a'), when: 0 }] },
      { what: 'deep nesting', code: 'TooLarge', writes: (pk) => [putNew(pk, 'a', { body: nestedObject(201) })] },
    ])('rejects $what and writes nothing', async ({ code, writes }) => {
      const pk = uniqueKey();
      expect(await catchErrorCode(store().write([putNew(pk, 'beside'), ...writes(pk)]))).toBe(code);
      expect((await store().query({ pk })).items, empty).toEqual([]);
    });

    test('rejects reads with an empty key or invalid limit', async () => {
      expect(await catchErrorCode(store().get({ pk: '', sk: 'a' }))).toBe('Unprocessable');
      expect(await catchErrorCode(store().get({ pk: 'a', sk: '' }))).toBe('Unprocessable');
      expect(await catchErrorCode(store().query({ pk: '' }))).toBe('Unprocessable');
      expect(await catchErrorCode(store().query({ pk: 'a', after: '' }))).toBe('Unprocessable');
      expect(await catchErrorCode(store().query({ pk: 'a', limit: 0 }))).toBe('Internal');
      expect(await catchErrorCode(store().query({ pk: 'a', limit: 1.5 }))).toBe('Internal');
    });
  });
}
