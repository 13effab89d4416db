import { describe, expect, test } from 'vitest';
import type { ExecutionStore } from '../../../../src/asl/index.ts';
import { atSecond, callbackTask, createHarness, run, task } from '../harness.ts';
import { createMemoryExecutionStore } from '../memory-execution-store.ts';

class Throttled extends Error {
  override name = 'Throttled';
}

const echo = async (payload: unknown) => payload;

describe('Task: request-response', () => {
  test('the result has the shape of Lambda Invoke', async () => {
    const result = await run({ A: task('echo') }, { a: 1 }, { tasks: { echo } });
    expect(result.output).toEqual({ ExecutedVersion: '$LATEST', Payload: { a: 1 }, StatusCode: 200 });
  });

  test.each<[string, Record<string, unknown>, unknown]>([
    [
      'ResultSelector',
      { ResultSelector: { 'value.$': '$.Payload.a', 'name.$': '$$.State.Name' } },
      { value: 1, name: 'A' },
    ],
    ['ResultPath', { ResultSelector: { 'v.$': '$.Payload.a' }, ResultPath: '$.got' }, { a: 1, got: { v: 1 } }],
    ['ResultPath null', { ResultPath: null }, { a: 1 }],
    ['OutputPath', { OutputPath: '$.Payload.a' }, 1],
    ['OutputPath after ResultPath', { ResultPath: '$.x', OutputPath: '$.x.StatusCode' }, 200],
    [
      'a fixed payload',
      { Parameters: { FunctionName: 'echo', Payload: { b: [2] } }, OutputPath: '$.Payload' },
      { b: [2] },
    ],
    ['no payload is an empty object', { Parameters: { FunctionName: 'echo' }, OutputPath: '$.Payload' }, {}],
  ])('%s', async (_, overrides, output) => {
    expect((await run({ A: task('echo', overrides) }, { a: 1 }, { tasks: { echo } })).output).toEqual(output);
  });

  test('serializes the result as JSON, with undefined as null', async () => {
    const nothing = async () => undefined;
    expect((await run({ A: task('n', { OutputPath: '$.Payload' }) }, {}, { tasks: { n: nothing } })).output).toBeNull();
    const rich = async () => ({ at: new Date(0), gone: undefined, list: [undefined] });
    expect((await run({ A: task('r', { OutputPath: '$.Payload' }) }, {}, { tasks: { r: rich } })).output).toEqual({
      at: '1970-01-01T00:00:00.000Z',
      list: [null],
    });
  });

  test.each<[string, () => unknown, string, string]>([
    [
      'an error with a name',
      () => new Throttled('slow down'),
      'Throttled',
      '{"errorType":"Throttled","errorMessage":"slow down"}',
    ],
    ['an error', () => new Error('x'), 'Error', '{"errorType":"Error","errorMessage":"x"}'],
    ['a string', () => 'boom', 'Error', '{"errorType":"Error","errorMessage":"boom"}'],
    ['undefined', () => undefined, 'Error', '{"errorType":"Error","errorMessage":"undefined"}'],
  ])('rejecting with %s', async (_, createError, error, cause) => {
    const result = await run({ A: task('t') }, {}, { tasks: { t: () => Promise.reject(createError()) } });
    expect(result).toEqual({ status: 'failed', state: 'A', error, cause });
  });

  test('fails the task if the handler throws synchronously', async () => {
    const tasks = {
      t: (): Promise<unknown> => {
        throw new Throttled('early');
      },
    };
    expect(await run({ A: task('t') }, {}, { tasks })).toMatchObject({ status: 'failed', error: 'Throttled' });
  });

  test('truncates a long message and keeps the cause valid JSON', async () => {
    const result = await run(
      { A: task('t') },
      {},
      { tasks: { t: () => Promise.reject(new Error('"'.repeat(100_000))) } },
    );
    expect(result.cause?.length).toBeLessThanOrEqual(32_768);
    expect(JSON.parse(result.cause ?? '').errorType).toBe('Error');
  });

  test.each<[string, unknown, string]>([
    ['is not JSON', { big: 1n }, 'Runtime.MarshalError'],
    ['is too large', 'x'.repeat(262_144), 'States.DataLimitExceeded'],
  ])('fails on a result that %s, even if it is discarded', async (_, result, error) => {
    expect(await run({ A: task('t', { ResultPath: null }) }, {}, { tasks: { t: async () => result } })).toMatchObject({
      status: 'failed',
      error,
    });
  });

  test('a handler gets its own copy of the payload', async () => {
    const payloads: unknown[] = [];
    let calls = 0;
    const t = async (payload: unknown) => {
      payloads.push(structuredClone(payload));
      (payload as { fixed: { n: number } }).fixed.n = 99;
      calls += 1;
      if (calls < 3) throw new Throttled('again');
      return null;
    };
    const states = {
      A: task('t', {
        Parameters: { FunctionName: 't', Payload: { fixed: { n: 1 } } },
        Retry: [{ ErrorEquals: ['Throttled'] }],
      }),
    };
    expect((await run(states, {}, { tasks: { t } })).status).toBe('succeeded');
    expect(payloads).toEqual([{ fixed: { n: 1 } }, { fixed: { n: 1 } }, { fixed: { n: 1 } }]);
  });
});

describe('Task: timeouts', () => {
  const never = () => new Promise(() => {});

  test.each<[string, Record<string, unknown>, unknown]>([
    ['TimeoutSeconds', { TimeoutSeconds: 20 }, {}],
    ['TimeoutSecondsPath', { TimeoutSecondsPath: '$.limits.task' }, { limits: { task: 20 } }],
    [
      'TimeoutSecondsPath after InputPath',
      { InputPath: '$.limits', TimeoutSecondsPath: '$.task' },
      { limits: { task: 20 } },
    ],
  ])('%s times out a handler that never settles', async (_, overrides, input) => {
    const harness = createHarness({ A: task('never', overrides) }, { tasks: { never } });
    harness.engine.start('m', 'e', input);
    void harness.engine.advance('m:e');
    expect(harness.row()).toMatchObject({ phase: 'ready', wakeAt: atSecond(20) });
    expect(harness.engine.due()).toEqual([]);
    expect(harness.store.nextWake()).toBe(atSecond(20));
    harness.clock.ms += 20_000 - 1;
    await harness.engine.advance('m:e');
    expect(harness.row().status).toBe('running');
    harness.clock.ms += 1;
    expect(harness.engine.due()).toEqual(['m:e']);
    await harness.engine.advance('m:e');
    expect(harness.row()).toMatchObject({
      status: 'failed',
      error: 'States.Timeout',
      cause: '',
      endedAt: atSecond(20),
    });
  });

  test('discards a late result and uses the result of the retry', async () => {
    const resolvers: ((value: unknown) => void)[] = [];
    const slow = () => new Promise((resolve) => resolvers.push(resolve));
    const harness = createHarness(
      { A: task('slow', { TimeoutSeconds: 5, OutputPath: '$.Payload', Retry: [{ ErrorEquals: ['States.Timeout'] }] }) },
      { tasks: { slow } },
    );
    harness.engine.start('m', 'e', {});
    const first = harness.engine.advance('m:e');
    harness.clock.ms += 5_000;
    await harness.engine.advance('m:e');
    expect(harness.row()).toMatchObject({ phase: 'sleeping', wakeAt: atSecond(6), retries: [1] });
    harness.clock.ms += 1_000;
    await harness.engine.advance('m:e');
    const second = harness.engine.advance('m:e');
    expect(resolvers.length).toBe(2);
    resolvers[0]?.('late');
    await first;
    expect(harness.row()).toMatchObject({ phase: 'ready', wakeAt: atSecond(11) });
    resolvers[1]?.('good');
    await second;
    expect(JSON.parse(harness.row().output ?? '')).toBe('good');
  });

  test('treats a late result as a timeout even before advance runs', async () => {
    let resolveTask: (value: unknown) => void = () => {};
    const slow = () =>
      new Promise((resolve) => {
        resolveTask = resolve;
      });
    const harness = createHarness({ A: task('slow', { TimeoutSeconds: 5 }) }, { tasks: { slow } });
    harness.engine.start('m', 'e', {});
    const pending = harness.engine.advance('m:e');
    harness.clock.ms += 5_000;
    resolveTask('late');
    await pending;
    expect(harness.row()).toMatchObject({ status: 'failed', error: 'States.Timeout' });
  });

  test.each([0, -1, 1.5, '20', null, 1e9])('TimeoutSecondsPath at %j is States.Runtime', async (limit) => {
    const result = await run({ A: task('never', { TimeoutSecondsPath: '$.limit' }) }, { limit }, { tasks: { never } });
    expect(result).toMatchObject({ status: 'failed', error: 'States.Runtime' });
  });
});

describe('Task: waitForTaskToken', () => {
  test('uses the callback output and ignores the return value', async () => {
    const harness = createHarness(
      { H: callbackTask('notify', { ResultPath: '$.answer' }) },
      { tasks: { notify: async () => 'ignored' } },
    );
    harness.engine.start('m', 'e', { a: 1 });
    await harness.drain();
    expect(harness.row()).toMatchObject({ phase: 'waiting', token: 'token-1', wakeAt: atSecond(60) });
    expect(harness.engine.due()).toEqual([]);
    expect(harness.engine.succeed('token-1', { yes: true })).toBe('accepted');
    expect(JSON.parse(harness.row().output ?? '')).toEqual({ a: 1, answer: { yes: true } });
  });

  test('the token reaches the handler through nested Parameters', async () => {
    const seen: unknown[] = [];
    const notify = async (payload: unknown) => seen.push(payload);
    const Parameters = {
      FunctionName: 'notify',
      Payload: { deep: [{ 't.$': '$$.Task.Token' }] },
    };
    const harness = createHarness({ H: callbackTask('notify', { Parameters }) }, { tasks: { notify } });
    harness.engine.start('m', 'e', {});
    await harness.drain();
    expect(seen).toEqual([{ deep: [{ t: 'token-1' }] }]);
  });

  test('rejects used and unknown tokens', async () => {
    const harness = createHarness({ H: callbackTask('notify') }, { tasks: { notify: async () => null } });
    harness.engine.start('m', 'e', {});
    await harness.drain();
    expect(harness.engine.succeed('token-1', 1)).toBe('accepted');
    expect(harness.engine.succeed('token-1', 2)).toBe('gone');
    expect(harness.engine.fail('token-1', 'E', 'c')).toBe('gone');
    expect(harness.engine.succeed('unknown', 1)).toBe('gone');
    expect(JSON.parse(harness.row().output ?? '')).toBe(1);
  });

  test('issues a new token on retry and invalidates the old one', async () => {
    const harness = createHarness(
      { H: callbackTask('notify', { Retry: [{ ErrorEquals: ['Again'] }] }) },
      { tasks: { notify: async () => null } },
    );
    harness.engine.start('m', 'e', {});
    await harness.drain();
    expect(harness.engine.fail('token-1', 'Again', 'please')).toBe('accepted');
    expect(harness.engine.succeed('token-1', 1)).toBe('gone');
    await harness.drain(1);
    expect(harness.row()).toMatchObject({
      phase: 'waiting',
      token: 'token-2',
      wakeAt: atSecond(61),
      enteredAt: atSecond(0),
    });
    expect(harness.engine.succeed('token-1', 1)).toBe('gone');
    expect(harness.engine.succeed('token-2', 2)).toBe('accepted');
    expect(harness.row()).toMatchObject({ status: 'succeeded', output: '2' });
  });

  test('applies Catch to failure callbacks and handler errors', async () => {
    const states = {
      H: callbackTask('notify', { Catch: [{ ErrorEquals: ['Denied'], Next: 'No', ResultPath: '$.error' }] }),
      No: { Type: 'Succeed' },
    };
    const harness = createHarness(states, { tasks: { notify: async () => null } });
    harness.engine.start('m', 'e', { a: 1 });
    await harness.drain();
    harness.engine.fail('token-1', 'Denied', 'too risky');
    await harness.drain();
    expect(JSON.parse(harness.row().output ?? '')).toEqual({ a: 1, error: { Error: 'Denied', Cause: 'too risky' } });
    const denied = Object.assign(new Error('x'), { name: 'Denied' });
    const result = await run(states, { a: 1 }, { tasks: { notify: () => Promise.reject(denied) } });
    expect(result).toMatchObject({ state: 'No', output: { error: { Error: 'Denied' } } });
  });

  test('accepts a callback while the handler is running', async () => {
    for (const ending of ['resolve', 'reject']) {
      const harness = createHarness(
        { H: callbackTask('notify') },
        {
          tasks: {
            notify: async () => {
              expect(harness.row().phase).toBe('calling');
              expect(harness.engine.succeed('token-1', 'early')).toBe('accepted');
              if (ending === 'reject') throw new Error('too late');
            },
          },
        },
      );
      harness.engine.start('m', 'e', {});
      await harness.drain();
      expect(harness.row()).toMatchObject({ status: 'succeeded', output: '"early"' });
    }
  });

  test('ignores a handler from an earlier attempt', async () => {
    const handlers: ((value: unknown) => void)[] = [];
    const notify = () => new Promise((resolve) => handlers.push(resolve));
    const harness = createHarness(
      { H: callbackTask('notify', { Retry: [{ ErrorEquals: ['Again'] }] }) },
      { tasks: { notify } },
    );
    harness.engine.start('m', 'e', {});
    const first = harness.engine.advance('m:e');
    harness.engine.fail('token-1', 'Again', '');
    harness.clock.ms += 1_000;
    await harness.engine.advance('m:e');
    const second = harness.engine.advance('m:e');
    expect(handlers.length).toBe(2);
    handlers[0]?.(null);
    await first;
    expect(harness.row()).toMatchObject({ phase: 'calling', token: 'token-2' });
    handlers[1]?.(null);
    await second;
    expect(harness.row()).toMatchObject({ phase: 'waiting', token: 'token-2' });
  });

  test('retries a callback after a concurrent write', async () => {
    const store = createMemoryExecutionStore();
    let concurrentWrite: (() => void) | undefined;
    const racingStore: ExecutionStore = {
      ...store,
      save(row) {
        concurrentWrite?.();
        concurrentWrite = undefined;
        return store.save(row);
      },
    };
    const states = { H: callbackTask('notify') };
    const harness = createHarness(states, { store: racingStore, tasks: { notify: async () => null } });
    const other = createHarness(states, { store, clock: harness.clock, tasks: { notify: async () => null } });
    harness.engine.start('m', 'e', {});
    await harness.drain();
    harness.clock.ms += 1_000;
    concurrentWrite = () => store.save({ ...harness.row(), revision: harness.row().revision + 1 });
    expect(harness.engine.succeed('token-1', 'mine')).toBe('accepted');
    expect(harness.row().output).toBe('"mine"');

    harness.engine.start('m', 'f', {});
    await harness.drain();
    concurrentWrite = () => other.engine.succeed('token-2', 'theirs');
    expect(harness.engine.succeed('token-2', 'mine')).toBe('gone');
    expect(harness.engine.describe('m:f')?.output).toBe('"theirs"');
  });

  test('rejects an expired token even before advance runs', async () => {
    const harness = createHarness({ H: callbackTask('notify') }, { tasks: { notify: async () => null } });
    harness.engine.start('m', 'e', {});
    await harness.drain();
    harness.clock.ms += 60_000;
    expect(harness.engine.succeed('token-1', 1)).toBe('gone');
    await harness.drain();
    expect(harness.row()).toMatchObject({ status: 'failed', error: 'States.Timeout' });
  });

  test('times out if the handler hangs', async () => {
    const harness = createHarness(
      { H: callbackTask('notify', { TimeoutSeconds: 9 }) },
      { tasks: { notify: () => new Promise(() => {}) } },
    );
    harness.engine.start('m', 'e', {});
    void harness.engine.advance('m:e');
    expect(harness.engine.due()).toEqual([]);
    harness.clock.ms += 9_000;
    await harness.drain();
    expect(harness.row()).toMatchObject({ status: 'failed', error: 'States.Timeout' });
  });

  test('rejects unserializable output and keeps waiting', async () => {
    const harness = createHarness({ H: callbackTask('notify') }, { tasks: { notify: async () => null } });
    harness.engine.start('m', 'e', {});
    await harness.drain();
    expect(() => harness.engine.succeed('token-1', 1n)).toThrow(TypeError);
    expect(harness.row().phase).toBe('waiting');
  });
});
