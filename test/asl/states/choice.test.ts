import { describe, expect, test } from 'vitest';
import { run } from '../harness.ts';

const input = {
  s: 'beta',
  other: 'beta',
  n: 5,
  m: 6,
  yes: true,
  no: false,
  nil: null,
  at: '2026-01-01T00:00:00Z',
  same: '2026-01-01T01:00:00+01:00',
  later: '2026-01-02T00:00:00Z',
  file: 'log-2026*.txt',
  list: [1],
};

const choose = (rule: Record<string, unknown>) => ({
  C: { Type: 'Choice', Choices: [{ ...rule, Next: 'Yes' }], Default: 'No' },
  Yes: { Type: 'Succeed' },
  No: { Type: 'Succeed' },
});

const comparison = (name: string, operator: string, operand: unknown): Record<string, unknown> => ({
  Variable: `$.${name}`,
  [operator]: operand,
});

describe('Choice', () => {
  test.each<[Record<string, unknown>, boolean]>([
    [comparison('s', 'StringEquals', 'beta'), true],
    [comparison('s', 'StringEquals', 'Beta'), false],
    [comparison('n', 'StringEquals', '5'), false],
    [comparison('s', 'StringEqualsPath', '$.other'), true],
    [comparison('s', 'StringEqualsPath', '$.n'), false],
    [comparison('s', 'StringLessThan', 'gamma'), true],
    [comparison('s', 'StringLessThan', 'beta'), false],
    [comparison('s', 'StringGreaterThan', 'alpha'), true],
    [comparison('s', 'StringLessThanEquals', 'beta'), true],
    [comparison('s', 'StringGreaterThanEquals', 'beta'), true],
    [comparison('s', 'StringGreaterThanEqualsPath', '$.other'), true],
    [comparison('s', 'StringLessThanPath', '$.other'), false],
    [comparison('n', 'NumericEquals', 5), true],
    [comparison('n', 'NumericEquals', 5.5), false],
    [comparison('s', 'NumericEquals', 5), false],
    [comparison('n', 'NumericEqualsPath', '$.m'), false],
    [comparison('n', 'NumericLessThan', 6), true],
    [comparison('n', 'NumericLessThanPath', '$.m'), true],
    [comparison('n', 'NumericGreaterThan', 5), false],
    [comparison('n', 'NumericGreaterThanPath', '$.m'), false],
    [comparison('n', 'NumericLessThanEquals', 5), true],
    [comparison('n', 'NumericLessThanEqualsPath', '$.m'), true],
    [comparison('n', 'NumericGreaterThanEquals', 5), true],
    [comparison('n', 'NumericGreaterThanEqualsPath', '$.m'), false],
    [comparison('yes', 'BooleanEquals', true), true],
    [comparison('yes', 'BooleanEquals', false), false],
    [comparison('s', 'BooleanEquals', true), false],
    [comparison('yes', 'BooleanEqualsPath', '$.no'), false],
    [comparison('at', 'TimestampEquals', '2026-01-01T00:00:00.000Z'), true],
    [comparison('at', 'TimestampEqualsPath', '$.same'), true],
    [comparison('at', 'TimestampLessThan', '2026-01-01T00:00:01Z'), true],
    [comparison('at', 'TimestampLessThanPath', '$.later'), true],
    [comparison('at', 'TimestampGreaterThan', '2026-01-01T00:00:01Z'), false],
    [comparison('at', 'TimestampGreaterThanEqualsPath', '$.same'), true],
    [comparison('at', 'TimestampLessThanEquals', '2026-01-01T00:00:00Z'), true],
    [comparison('s', 'TimestampGreaterThan', '2026-01-01T00:00:01Z'), false],
    [comparison('nil', 'IsNull', true), true],
    [comparison('n', 'IsNull', true), false],
    [comparison('n', 'IsNull', false), true],
    [comparison('nil', 'IsPresent', true), true],
    [comparison('nope', 'IsPresent', true), false],
    [comparison('nope', 'IsPresent', false), true],
    [comparison('list[1]', 'IsPresent', true), false],
    [comparison('list[0]', 'IsPresent', true), true],
    [comparison('s', 'IsString', true), true],
    [comparison('n', 'IsString', true), false],
    [comparison('n', 'IsNumeric', true), true],
    [comparison('yes', 'IsBoolean', true), true],
    [comparison('yes', 'IsBoolean', false), false],
    [comparison('at', 'IsTimestamp', true), true],
    [comparison('s', 'IsTimestamp', true), false],
    [comparison('file', 'StringMatches', 'log-*.txt'), true],
    [comparison('file', 'StringMatches', '*'), true],
    [comparison('file', 'StringMatches', '*.tx'), false],
    [comparison('file', 'StringMatches', 'log-*\\*.txt'), true],
    [comparison('file', 'StringMatches', 'log-\\*.txt'), false],
    [comparison('file', 'StringMatches', 'log-2026*.txtlog-*'), false],
    [comparison('n', 'StringMatches', '*'), false],
    [{ Variable: '$$.Execution.Name', StringEquals: 'e' }, true],
    [{ Not: comparison('yes', 'BooleanEquals', true) }, false],
    [{ And: [comparison('yes', 'BooleanEquals', true), comparison('n', 'NumericEquals', 5)] }, true],
    [{ And: [comparison('yes', 'BooleanEquals', true), comparison('n', 'NumericEquals', 6)] }, false],
    [{ Or: [comparison('yes', 'BooleanEquals', false), comparison('n', 'NumericEquals', 5)] }, true],
    [{ Or: [comparison('yes', 'BooleanEquals', false), { Not: comparison('n', 'NumericEquals', 5) }] }, false],
    // And and Or short-circuit, so IsPresent can guard later rules.
    [{ And: [comparison('nope', 'IsPresent', true), comparison('nope', 'StringEquals', 'x')] }, false],
    [{ Or: [comparison('nope', 'IsPresent', false), comparison('nope', 'StringEquals', 'x')] }, true],
  ])('%j -> %s', async (rule, matches) => {
    const result = await run(choose(rule), input);
    expect(result).toEqual({ status: 'succeeded', state: matches ? 'Yes' : 'No', output: input });
  });

  test('supports every operator and its Path variant', async () => {
    const { comparisons } = await import('../../../src/asl/comparisons.ts');
    expect(Object.keys(comparisons).length).toBe(3 * 5 * 2 + 2 + 1 + 6);
  });

  test('follows the first matching rule', async () => {
    const result = await run(
      {
        C: {
          Type: 'Choice',
          Choices: [
            { Variable: '$.n', NumericEquals: 1, Next: 'A' },
            { Variable: '$.n', NumericLessThan: 9, Next: 'B' },
            { Variable: '$.n', NumericEquals: 5, Next: 'A' },
          ],
        },
        A: { Type: 'Succeed' },
        B: { Type: 'Succeed' },
      },
      input,
    );
    expect(result.state).toBe('B');
  });

  test.each(['IsNull', 'IsString', 'IsTimestamp', 'BooleanEquals'])(
    '%s on a missing variable fails with States.Runtime',
    async (operator) => {
      expect(await run(choose(comparison('nope', operator, true)), input)).toMatchObject({
        status: 'failed',
        error: 'States.Runtime',
        state: 'C',
      });
    },
  );

  test('a missing Path operand fails with States.Runtime', async () => {
    expect(await run(choose(comparison('n', 'NumericEqualsPath', '$.nope')), input)).toMatchObject({
      error: 'States.Runtime',
    });
  });

  test('fails if no rule matches and there is no Default', async () => {
    const { Default: _, ...choice } = choose(comparison('n', 'NumericEquals', 6)).C;
    const result = await run({ C: choice, Yes: { Type: 'Succeed' } }, input);
    expect(result).toMatchObject({ status: 'failed', error: 'States.NoChoiceMatched' });
  });

  test('InputPath and OutputPath', async () => {
    const states = choose(comparison('n', 'NumericEquals', 1));
    const result = await run(
      { ...states, C: { ...states.C, InputPath: '$.in', OutputPath: '$.keep' } },
      { in: { n: 1, keep: 2 } },
    );
    expect(result).toMatchObject({ state: 'Yes', output: 2 });
  });

  test('handles many wildcards without backtracking', async () => {
    const pattern = `${'a*'.repeat(2_000)}b`;
    const result = await run(choose(comparison('s', 'StringMatches', pattern)), { s: 'a'.repeat(100_000) });
    expect(result.state).toBe('No');
  });
});
