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
    [{ ErrorPath: '$.e', CausePath: '$.reason' }, 'E', 'because'],
    [{ Error: 'X', CausePath: "States.Format('{} in {}', $.reason, $$.State.Name)" }, 'X', 'because in F'],
    [{ Error: 'X', CausePath: 'States.JsonToString($.list)' }, 'X', '[1]'],
    [{ Error: 'X', CausePath: '$.list' }, 'States.Runtime', 'CausePath must resolve to a string'],
    [
      { ErrorPath: '$.nope' },
      'States.Runtime',
      "Invalid path '$.nope' in ErrorPath: it could not be found in the input",
    ],
  ])('%j', async (fields, error, cause) => {
    const result = await run({ F: { Type: 'Fail', ...fields } }, { e: 'E', reason: 'because', list: [1] });
    expect(result).toEqual({ status: 'failed', state: 'F', error, cause });
  });
});
