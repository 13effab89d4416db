import { describe, expect, test } from 'vitest';
import { run } from '../harness.ts';

const input = { s: 'beta', n: 5, nil: null, list: [1] };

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
    [comparison('nil', 'IsNull', true), true],
    [comparison('n', 'IsNull', true), false],
    [comparison('n', 'IsNull', false), true],
    [comparison('nil', 'IsPresent', true), true],
    [comparison('nope', 'IsPresent', true), false],
    [comparison('nope', 'IsPresent', false), true],
    [comparison('list[1]', 'IsPresent', true), false],
    [comparison('list[0]', 'IsPresent', true), true],
    [{ Variable: '$$.Execution.Name', StringEquals: 'e' }, true],
    [{ And: [comparison('nil', 'IsNull', true), comparison('s', 'StringEquals', 'beta')] }, true],
    [{ And: [comparison('nil', 'IsNull', true), comparison('s', 'StringEquals', 'x')] }, false],
    // And short-circuits, so IsPresent can guard later rules.
    [{ And: [comparison('nope', 'IsPresent', true), comparison('nope', 'StringEquals', 'x')] }, false],
  ])('%j -> %s', async (rule, matches) => {
    const result = await run(choose(rule), input);
    expect(result).toEqual({ status: 'succeeded', state: matches ? 'Yes' : 'No', output: input });
  });

  test('follows the first matching rule', async () => {
    const result = await run(
      {
        C: {
          Type: 'Choice',
          Choices: [
            { Variable: '$.s', StringEquals: 'alpha', Next: 'A' },
            { Variable: '$.s', IsNull: false, Next: 'B' },
            { Variable: '$.s', StringEquals: 'beta', Next: 'A' },
          ],
        },
        A: { Type: 'Succeed' },
        B: { Type: 'Succeed' },
      },
      input,
    );
    expect(result.state).toBe('B');
  });

  test('a missing variable fails with States.Runtime', async () => {
    const result = await run(choose(comparison('nope', 'IsNull', true)), input);
    expect(result).toMatchObject({ status: 'failed', error: 'States.Runtime', state: 'C' });
  });

  test('fails if no rule matches and there is no Default', async () => {
    const { Default: _, ...choice } = choose(comparison('n', 'IsNull', true)).C;
    const result = await run({ C: choice, Yes: { Type: 'Succeed' } }, input);
    expect(result).toMatchObject({ status: 'failed', error: 'States.NoChoiceMatched' });
  });

  test('InputPath and OutputPath', async () => {
    const states = choose(comparison('n', 'IsNull', false));
    const result = await run(
      { ...states, C: { ...states.C, InputPath: '$.in', OutputPath: '$.keep' } },
      { in: { n: 1, keep: 2 } },
    );
    expect(result).toMatchObject({ state: 'Yes', output: 2 });
  });
});
