// @module-tag slow
// Real data has only some of the shapes that a release could store, so these tests generate the others from its schemas.
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { describe, expect, test } from 'vitest';
import { convertRecord } from '../../../src/core/migrations/migrate.ts';
import type { Draft } from '../../../src/core/migrations/migration.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { describeSchemas } from '../../support/releases/record.ts';
import { releasedFormats, unpackRelease } from '../../support/releases/releases.ts';
import { generateSamples, type JsonSchema } from '../../support/releases/samples.ts';

const root = join(import.meta.dirname, '../../..');
const current = await describeSchemas(root);
const ajv = new Ajv2020({ strict: false, validateFormats: false, unicodeRegExp: false });
const samplesPerSchema = 100;

const convert = (record: Draft, format: number) =>
  convertRecord(record, {
    format,
    warn: () => {},
    now: '2027-01-01T00:00:00.000Z',
    original: { get: async () => undefined },
  });

/** Returns why a value does not match a current schema, if it does not. */
function findProblem(name: string, schema: JsonSchema | undefined, value: unknown): string | undefined {
  if (schema === undefined) return `${name} no longer exists`;
  if (ajv.validate(schema, JSON.parse(JSON.stringify(value)))) return undefined;
  const { instancePath, message, params } = ajv.errors?.at(-1) ?? {};
  return `${name}${instancePath?.replace(/\d+/g, 'N')} ${message} ${JSON.stringify(params)}`;
}

/**
 * The schemas of format 4 allowed any label for a choice, but the release wrote only these. A waiting plan is rated again,
 * which needs real steps.
 */
function narrowFormat4(schema: JsonSchema): JsonSchema {
  const choices = {
    approved: [
      ...['Continue', 'Done: continue', 'Run this step'].map((label) => ({ label, next: 'execute' })),
      ...['It took effect: continue', 'It has not run: execute it'].map((label) => ({ label, next: 'execute' })),
      { label: 'Roll back', next: 'roll_back' },
    ],
    rejected: [
      { label: 'Stop and roll back', next: 'roll_back' },
      { label: 'Keep the changes', next: 'close' },
    ],
  };
  return JSON.parse(JSON.stringify(schema), (name, part) => {
    if (name === 'status' && part.enum?.includes('drafted')) return { const: 'executed' };
    return (name === 'approved' || name === 'rejected') && part.properties?.next ? { enum: choices[name] } : part;
  });
}

// If one of these fails, increment `dataFormat`, write the migration and record the new format.
describe.each(releasedFormats)('after its migration, whatever format %i could store', (format) => {
  test('is a valid record', async () => {
    const problems = new Set<string | undefined>();
    for (const [type, schema] of Object.entries(unpackRelease(format).recordSchemas))
      for (const body of await generateSamples(format === 4 ? narrowFormat4(schema) : schema, samplesPerSchema))
        for (const result of await convert({ pk: 'acme#INC#1', sk: 'A', type, body: body as object }, format))
          problems.add(findProblem(result.type, current.recordSchemas[result.type], result.body));
    expect([...problems]).toEqual([undefined]);
  });

  test('is a valid setting', async () => {
    const problems = new Set<string | undefined>();
    for (const [name, schema] of Object.entries(unpackRelease(format).settingSchemas))
      for (const document of await generateSamples(schema, samplesPerSchema)) {
        const body = { tenant: 'acme', name, version: 1, document };
        const [result] = await convert({ pk: `acme#SETTING#${name}`, sk: 'V#1', type: 'SETTING', body }, format);
        problems.add(
          findProblem(name, current.settingSchemas[name], (result?.body as typeof body | undefined)?.document),
        );
      }
    expect([...problems]).toEqual([undefined]);
  });
});

test('item types are unique', () => {
  const types = Object.values(schemas).map(({ type }) => type);
  expect(new Set(types).size).toBe(types.length);
});
