import { expect, test } from 'vitest';
import * as z from 'zod';
import { schemas } from '../../src/core/store/schemas.ts';

/**
 * Snapshots of the persisted schemas. Existing stores contain data in these formats, so do not just update a snapshot.
 * Increment the schema's `v`, write a migration, then run vitest with -u. A new value of an enum needs neither.
 */
const jsonSchemas = Object.entries(schemas).map(
  ([name, { type, v, schema }]) =>
    [name, { type, v, schema: z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) }] as const,
);

test.each(jsonSchemas)('%s is unchanged (a change needs a new version and a migration)', async (name, snapshot) => {
  await expect(`${JSON.stringify(snapshot, null, 2)}\n`).toMatchFileSnapshot(
    `../fixtures/stored-schemas/${name}.v${snapshot.v}.json`,
  );
});

test('item types are unique', () => {
  const types = Object.values(schemas).map(({ type }) => type);
  expect(new Set(types).size).toBe(types.length);
});

test('an added optional field changes the JSON Schema', () => {
  const before = z.toJSONSchema(z.strictObject({ id: z.string() }));
  const after = z.toJSONSchema(z.strictObject({ id: z.string(), more: z.string().optional() }));
  expect(after).not.toEqual(before);
});
