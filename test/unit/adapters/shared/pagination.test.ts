import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  compareKeys,
  decodeCursor,
  encodeCursor,
  getPrefixUpperBound,
} from '../../../../src/adapters/shared/pagination.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';

test('a cursor round-trips', () => {
  const item = { pk: 'p é', sk: '😀', type: 't', v: 1, rev: 1, list: 'l', order: '2026', body: {} };
  expect(decodeCursor(encodeCursor(item))).toEqual({ order: '2026', pk: 'p é', sk: '😀' });
});

test('an invalid cursor throws InvalidInput', async () => {
  const encoded = fc.json().map((json) => Buffer.from(json).toString('base64url'));
  await fc.assert(
    fc.property(fc.oneof(fc.string(), encoded), (cursor) => {
      try {
        decodeCursor(cursor);
        expect.unreachable('the cursor should be rejected');
      } catch (thrown) {
        expect(thrown instanceof MendgateError && thrown.code).toBe('InvalidInput');
      }
    }),
    { numRuns: 500 },
  );
  expect(() => decodeCursor('A'.repeat(100_000))).toThrow(MendgateError);
});

const text = fc.string({ unit: 'binary' }).map((any) => any.toWellFormed());

test('a prefix range contains exactly the keys that start with the prefix', () =>
  fc.assert(
    fc.property(text, text, text, (prefix, rest, other) => {
      const end = getPrefixUpperBound(prefix);
      const inside = (key: string) => compareKeys(key, prefix) >= 0 && (end === undefined || compareKeys(key, end) < 0);
      expect(inside(prefix + rest)).toBe(true);
      expect(inside(other)).toBe(other.startsWith(prefix));
    }),
    { numRuns: 500 },
  ));

test.each([
  ['a', 'b'],
  ['LOG#', 'LOG$'],
  ['\ud7ff', '\ue000'],
  ['\uffff', '\u{10000}'],
  ['a\u{10ffff}', 'b'],
  ['\u{10ffff}', undefined],
  ['', undefined],
])('the upper bound of %j is %j', (prefix, end) => expect(getPrefixUpperBound(prefix)).toBe(end));
