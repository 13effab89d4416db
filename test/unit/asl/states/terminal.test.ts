import { describe, expect, test } from 'vitest';
import { run } from '../harness.ts';

describe('Succeed', () => {
  test.each<[Record<string, unknown>, unknown]>([
    [{}, { a: { b: 1 } }],
    [{ InputPath: '$.a' }, { b: 1 }],
    [{ InputPath: '$.a', OutputPath: '$.b' }, 1],
    [{ OutputPath: null }, {}],
  ])('%j', async (fields, output) => {
    expect(await run({ S: { Type: 'Succeed', ...fields } }, { a: { b: 1 } })).toEqual({
      status: 'succeeded',
      state: 'S',
      output,
    });
  });
});

describe('Fail', () => {
  test.each<[Record<string, unknown>, string, string]>([
    [{}, '', ''],
    [{ Error: 'Broken', Cause: 'disk failure' }, 'Broken', 'disk failure'],
  ])('%j', async (fields, error, cause) => {
    const result = await run({ F: { Type: 'Fail', ...fields } }, {});
    expect(result).toEqual({ status: 'failed', state: 'F', error, cause });
  });
});
