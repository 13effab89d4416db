import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { schemas } from '../../src/core/platform/store/schemas.ts';

/**
 * Snapshots of the persisted schemas, which `vitest -u` updates. If a change makes stored items unreadable, first
 * increment `dataFormat`. After the first release, increment the schema's `v` and write a migration instead.
 */
const jsonSchemas = Object.entries(schemas).map(
  ([name, { type, v, schema }]) =>
    [name, { type, v, schema: z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) }] as const,
);

const folder = join(import.meta.dirname, '../fixtures/stored-schemas');
const toFileName = (name: string, { v }: { v: number }) => `${name}.v${v}.json`;

test.each(jsonSchemas)(
  '%s is unchanged (a change can need a new data format or a migration)',
  async (name, snapshot) => {
    await expect(`${JSON.stringify(snapshot, null, 2)}\n`).toMatchFileSnapshot(
      join(folder, toFileName(name, snapshot)),
    );
  },
);

test('only the current versions are pinned', () => {
  const current = jsonSchemas.map(([name, snapshot]) => toFileName(name, snapshot));
  const listObsolete = () => readdirSync(folder).filter((file) => !current.includes(file));
  // Vitest does not delete obsolete file snapshots.
  if (expect.getState().snapshotState.snapshotUpdateState === 'all')
    for (const file of listObsolete()) rmSync(join(folder, file));
  expect(listObsolete()).toEqual([]);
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
