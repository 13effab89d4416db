import { expect, test } from 'vitest';
import * as z from 'zod';
import { assertCompatible } from '../../../../../src/core/platform/store/compatibility.ts';
import { type ItemSchema, parseItem, updateItem } from '../../../../../src/core/platform/store/schemas.ts';

const schema: ItemSchema<{ delay: number }> = {
  type: 'TIMER',
  v: 4,
  schema: z.strictObject({ delay: z.number() }),
  migrations: { 1: ({ minutes }) => ({ delay: Number(minutes) }), 3: ({ delay }) => ({ delay: Number(delay) * 60 }) },
};
const item = { pk: 'a', sk: 'b', type: 'TIMER', v: 1, rev: 1, body: { minutes: 2 } };

test('applies each migration to an old item once', () => {
  const stored = parseItem(schema, item);
  expect(stored.value).toEqual({ delay: 120 });
  const write = updateItem(schema, stored, stored.value);
  expect('put' in write && parseItem(schema, write.put).value).toEqual({ delay: 120 });
});

test('refuses an item from a newer release', () => {
  expect(() => parseItem(schema, { ...item, v: 5 })).toThrow('expected TIMER v4');
});

test('refuses a store with an item that is too old to migrate', () => {
  expect(() => assertCompatible([{ ...item, type: 'USER', v: 0 }], 'The table')).toThrow('too old to upgrade from');
});
