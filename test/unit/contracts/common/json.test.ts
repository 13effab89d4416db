import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { Json, mapChildren, omitField } from '../../../../src/contracts/common/json.ts';

const upper = (value: unknown): unknown =>
  typeof value === 'string' ? value.toUpperCase() : mapChildren(value, upper);
/** Reference implementation that copies everything. */
const upperByCopying = (value: unknown): unknown => {
  if (typeof value === 'string') return value.toUpperCase();
  if (Array.isArray(value)) return value.map(upperByCopying);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, child]) => [name, upperByCopying(child)]));
};
const key = fc.constantFrom('a', 'b', 'Name', '__proto__', '1', 'constructor');
const json = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom('x', 'X', '', 'UP', 0, true, null),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.array(fc.tuple(key, tie('value')), { maxLength: 4 }).map((entries) => Object.fromEntries(entries)),
  ),
})).value;

test('matches a full copy and does not mutate its input', async () => {
  await fc.assert(
    fc.property(json, (value) => {
      const text = JSON.stringify(value);
      expect(JSON.stringify(upper(value))).toBe(JSON.stringify(upperByCopying(value)));
      expect(JSON.stringify(value)).toBe(text);
    }),
    { numRuns: 500 },
  );
});

test('reuses unchanged subtrees', () => {
  const input = { same: { deep: ['A', { b: 'B' }] }, other: ['a', 'B'] };
  const result = upper(input) as typeof input;
  expect(result).toEqual({ same: input.same, other: ['A', 'B'] });
  expect(result.same).toBe(input.same);
  expect(upper(input.same)).toBe(input.same);
});

test('omits fields and preserves the order of the rest', () => {
  const omitB = (value: unknown) => mapChildren(value, (child, name) => (name === 'b' ? omitField : child));
  expect(JSON.stringify(omitB({ c: 1, b: 2, a: 3 }))).toBe('{"c":1,"a":3}');
});

test("the Json schema accepts and returns the same values as zod's own", async () => {
  const [actual, expected] = [z.object({ value: Json }), z.object({ value: z.json() })];
  const value = fc.oneof(fc.jsonValue(), fc.anything({ withDate: true, withMap: true, withSparseArray: true }));
  await fc.assert(
    fc.property(fc.record({ value }, { requiredKeys: [] }), (input) => {
      expect(actual.safeParse(input).data).toEqual(expected.safeParse(input).data);
    }),
    { examples: [[{ value: JSON.parse('[{"__proto__":{"isAdmin":true}}]') }]] },
  );
});

test('the Json schema refuses a value that contains itself', () => {
  const list: unknown[] = [];
  list.push(list, list);
  expect(Json.safeParse(list).error?.message).toContain('at most 256 levels');
});
