import { describe, expect, test } from 'vitest';
import { InvalidDefinitionError } from '../../../src/asl/index.ts';
import { type Case, type ExecutionResult, loadCaseFiles } from '../../../tools/oracle/cases.ts';
import { createHarness, type Tasks } from './harness.ts';

const files = loadCaseFiles();
const maxSeconds = 1_000_000;

/** Runs a case on our engine and returns the result in the recorded format. */
async function runCase({ states, input, tasks }: Case): Promise<ExecutionResult> {
  const calls = new Map<string, number>();
  const handlers: Tasks = {};
  try {
    const harness = createHarness(states, { tasks: createHandlers() });
    harness.engine.start('m', 'e', input);
    await harness.drain(maxSeconds);
    const row = harness.row();
    if (row.status === 'succeeded') return { status: 'succeeded', output: JSON.parse(row.output ?? '') };
    const failureCause = Object.values(states).some((state) => state.Type === 'Fail') ? { cause: row.cause ?? '' } : {};
    return { status: 'failed', error: row.error ?? '', ...failureCause };

    function createHandlers(): Tasks {
      for (const [name, results] of Object.entries(tasks))
        handlers[name] = async (payload) => {
          const call = calls.get(name) ?? 0;
          calls.set(name, call + 1);
          const result = results[call];
          const { token } = (payload ?? {}) as { token?: string };
          if (result === undefined) throw new Error(`${name} was called ${call + 1} times`);
          if ('silent' in result) return null;
          if (token === undefined) {
            if ('throw' in result) throw Object.assign(new Error(result.cause), { name: result.throw });
            return result.return;
          }
          if ('throw' in result) harness.engine.fail(token, result.throw, result.cause);
          else harness.engine.succeed(token, result.return);
          return null;
        };
      return handlers;
    }
  } catch (error) {
    if (error instanceof InvalidDefinitionError) return { status: 'refused' };
    throw error;
  }
}

describe.each(files)('conformance with LocalStack: $group', ({ cases }) => {
  test.each(cases)('$name', async (testCase) => {
    expect(testCase.answer, 'missing LocalStack result: record it with tools/oracle').toBeDefined();
    const actual = await runCase(testCase);
    if (testCase.ours === undefined) {
      expect(actual).toEqual(testCase.answer);
      return;
    }
    expect(actual, testCase.ours.reason).toEqual(testCase.ours.answer);
    expect(actual, 'the results now match: remove the documented difference').not.toEqual(testCase.answer);
  });
});

test('matches LocalStack in more than 80% of over 150 cases', () => {
  const all = files.flatMap(({ cases }) => cases);
  expect(all.length).toBeGreaterThan(150);
  expect(all.filter((testCase) => testCase.ours !== undefined).length).toBeLessThan(all.length / 5);
});
