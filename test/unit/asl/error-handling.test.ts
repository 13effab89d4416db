import { describe, expect, test } from 'vitest';
import { matchesError } from '../../../src/asl/error-handling.ts';
import { createHarness, run, start, type Tasks, task } from './harness.ts';

/** A task that throws each named error in turn and then succeeds. Records the time of each call. */
function createFailingTask(names: string[]): {
  tasks: Tasks;
  seconds: number[];
  attachClock(harness: { clock: { ms: number } }): void;
} {
  const remaining = [...names];
  const seconds: number[] = [];
  let clock = { ms: start };
  return {
    seconds,
    attachClock: (harness) => {
      clock = harness.clock;
    },
    tasks: {
      t: async () => {
        seconds.push((clock.ms - start) / 1000);
        const name = remaining.shift();
        if (name !== undefined) throw Object.assign(new Error('m'), { name });
        return 'done';
      },
    },
  };
}

async function runWithErrors(names: string[], overrides: Record<string, unknown>, random = () => 0.5) {
  const { tasks, seconds, attachClock } = createFailingTask(names);
  const harness = createHarness(
    { A: task('t', { OutputPath: '$.Payload', ...overrides }), ...(overrides.Catch ? { Z: { Type: 'Succeed' } } : {}) },
    { tasks, random },
  );
  attachClock(harness);
  harness.engine.start('m', 'e', { keep: 1 });
  await harness.drain(1e8);
  return { seconds, row: harness.row() };
}

describe('Retry', () => {
  test.each<[string, string[], object, number[], string]>([
    ['defaults: 3 attempts after 1, 2 and 4 s', ['E', 'E', 'E'], { ErrorEquals: ['E'] }, [0, 1, 3, 7], 'succeeded'],
    ['a fourth failure is final', ['E', 'E', 'E', 'E'], { ErrorEquals: ['E'] }, [0, 1, 3, 7], 'failed'],
    ['MaxAttempts 0 never retries', ['E'], { ErrorEquals: ['E'], MaxAttempts: 0 }, [0], 'failed'],
    ['another name is not matched', ['F'], { ErrorEquals: ['E'] }, [0], 'failed'],
    [
      '3 s at rate 1.5',
      ['E', 'E'],
      { ErrorEquals: ['E'], IntervalSeconds: 3, BackoffRate: 1.5 },
      [0, 3, 7.5],
      'succeeded',
    ],
    [
      'MaxDelaySeconds caps the delay',
      ['E', 'E', 'E'],
      { ErrorEquals: ['E'], IntervalSeconds: 2, BackoffRate: 10, MaxDelaySeconds: 5 },
      [0, 2, 7, 12],
      'succeeded',
    ],
    [
      'full jitter shortens the delay',
      ['E', 'E'],
      { ErrorEquals: ['E'], JitterStrategy: 'FULL' },
      [0, 0.5, 1.5],
      'succeeded',
    ],
    ['States.TaskFailed', ['E'], { ErrorEquals: ['States.TaskFailed'] }, [0, 1], 'succeeded'],
    ['States.ALL', ['E'], { ErrorEquals: ['States.ALL'] }, [0, 1], 'succeeded'],
    [
      'a huge rate stays finite',
      ['E', 'E', 'E'],
      { ErrorEquals: ['E'], BackoffRate: 1_000_000, MaxDelaySeconds: 9 },
      [0, 1, 10, 19],
      'succeeded',
    ],
  ])('%s', async (_, names, retrier, seconds, status) => {
    const result = await runWithErrors(names, { Retry: [retrier] });
    expect(result.seconds).toEqual(seconds);
    expect(result.row.status).toBe(status);
  });

  // The example AWS gives under "Complex retry scenarios".
  test('counts attempts per retrier and uses the first match', async () => {
    const Retry = [
      { ErrorEquals: ['ErrorA', 'ErrorB'], IntervalSeconds: 1, BackoffRate: 2, MaxAttempts: 2 },
      { ErrorEquals: ['ErrorC'], IntervalSeconds: 5 },
    ];
    const Catch = [{ ErrorEquals: ['States.ALL'], Next: 'Z' }];
    const result = await runWithErrors(['ErrorA', 'ErrorB', 'ErrorC', 'ErrorB'], { Retry, Catch });
    expect(result.seconds).toEqual([0, 1, 3, 8]);
    expect(result.row.state).toBe('Z');
    expect(JSON.parse(result.row.output ?? '')).toEqual({
      Error: 'ErrorB',
      Cause: '{"errorType":"ErrorB","errorMessage":"m"}',
    });
  });

  test('does not fall through from an exhausted retrier', async () => {
    const Retry = [{ ErrorEquals: ['E'], MaxAttempts: 1 }, { ErrorEquals: ['States.ALL'] }];
    expect((await runWithErrors(['E', 'E'], { Retry })).seconds).toEqual([0, 1]);
  });

  test('does not call random without jitter', async () => {
    const never = (): number => {
      throw new Error('asked');
    };
    expect(
      (await runWithErrors(['E'], { Retry: [{ ErrorEquals: ['E'], JitterStrategy: 'NONE' }] }, never)).row.status,
    ).toBe('succeeded');
  });

  test('increments RetryCount, preserves EnteredTime and resets both in the next state', async () => {
    const seen: unknown[] = [];
    let fails = 2;
    const t = async (payload: unknown) => {
      seen.push(payload);
      fails -= 1;
      if (fails >= 0) throw Object.assign(new Error(), { name: 'E' });
    };
    const Parameters = { FunctionName: 't', Payload: { 'n.$': '$$.State.RetryCount', 'at.$': '$$.State.EnteredTime' } };
    const Retry = [{ ErrorEquals: ['E'] }];
    const states = {
      A: task('t', { Parameters, Retry, End: undefined, Next: 'B' }),
      B: task('t', { Parameters, Retry }),
    };
    await run(JSON.parse(JSON.stringify(states)), {}, { tasks: { t } });
    expect(seen).toEqual([
      { n: 0, at: '2026-01-01T00:00:00Z' },
      { n: 1, at: '2026-01-01T00:00:00Z' },
      { n: 2, at: '2026-01-01T00:00:00Z' },
      { n: 0, at: '2026-01-01T00:00:03Z' },
    ]);
  });

  test('States.Runtime is never retried, even by name', async () => {
    const states = {
      A: task('t', { InputPath: '$.nope', Retry: [{ ErrorEquals: ['States.Runtime', 'States.TaskFailed'] }] }),
    };
    const result = await run(states, {}, { tasks: { t: async () => null }, until: 0 });
    expect(result).toMatchObject({ status: 'failed', error: 'States.Runtime' });
  });
});

describe('Catch', () => {
  test.each<[string, object, unknown]>([
    [
      'the error output replaces the input by default',
      {},
      { Error: 'E', Cause: '{"errorType":"E","errorMessage":"m"}' },
    ],
    [
      'ResultPath keeps the input',
      { ResultPath: '$.error' },
      { keep: 1, error: { Error: 'E', Cause: '{"errorType":"E","errorMessage":"m"}' } },
    ],
    ['ResultPath null keeps only the input', { ResultPath: null }, { keep: 1 }],
  ])('%s', async (_, overrides, output) => {
    const result = await runWithErrors(['E'], { Catch: [{ ErrorEquals: ['E'], Next: 'Z', ...overrides }] });
    expect(result.row).toMatchObject({ status: 'succeeded', state: 'Z' });
    expect(JSON.parse(result.row.output ?? '')).toEqual(output);
  });

  test('fails the execution if ResultPath cannot be applied', async () => {
    const result = await runWithErrors(['E'], {
      Catch: [{ ErrorEquals: ['E'], Next: 'Z', ResultPath: '$.keep.error' }],
    });
    expect(result.row).toMatchObject({ status: 'failed', error: 'States.ResultPathMatchFailure' });
  });

  test.each(['States.ALL', 'States.TaskFailed'])(
    '%s does not catch States.Runtime, but the exact name does',
    async (name) => {
      const states = (caught: string) => ({
        A: task('t', { TimeoutSecondsPath: '$.nope', Catch: [{ ErrorEquals: [caught], Next: 'Z' }] }),
        Z: { Type: 'Succeed' },
      });
      const tasks = { t: async () => null };
      expect(await run(states(name), {}, { tasks })).toMatchObject({ status: 'failed', error: 'States.Runtime' });
      expect((await run(states('States.Runtime'), {}, { tasks })).state).toBe('Z');
    },
  );

  test('fails with States.DataLimitExceeded if input plus error output is too large', async () => {
    const states = {
      A: task('t', { Catch: [{ ErrorEquals: ['States.ALL'], Next: 'Z', ResultPath: '$.error' }] }),
      Z: { Type: 'Succeed' },
    };
    const tasks = { t: () => Promise.reject(new Error('x'.repeat(1_000))) };
    expect((await run(states, { big: 'x'.repeat(200_000) }, { tasks })).state).toBe('Z');
    const result = await run(states, { big: 'x'.repeat(262_000) }, { tasks });
    expect(result).toMatchObject({ status: 'failed', state: 'A', error: 'States.DataLimitExceeded' });
  });

  test('an error in ResultSelector can be caught', async () => {
    const result = await runWithErrors([], {
      ResultSelector: { 'x.$': '$.nope' },
      Catch: [{ ErrorEquals: ['States.ParameterPathFailure'], Next: 'Z' }],
    });
    expect(result.row.state).toBe('Z');
  });
});

describe('matching', () => {
  test.each<[string, string, boolean]>([
    ['E', 'E', true],
    ['E', 'e', false],
    ['States.ALL', 'E', true],
    ['States.ALL', 'States.Timeout', true],
    ['States.ALL', 'States.DataLimitExceeded', false],
    ['States.ALL', 'States.Runtime', false],
    ['States.TaskFailed', 'E', true],
    ['States.TaskFailed', 'States.Timeout', false],
    ['States.TaskFailed', 'States.Runtime', false],
    ['States.DataLimitExceeded', 'States.DataLimitExceeded', true],
  ])('%s against %s: %s', (name, error, matches) => {
    expect(matchesError([name], error)).toBe(matches);
  });
});
