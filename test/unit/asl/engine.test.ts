import { describe, expect, test } from 'vitest';
import { createEngine, loadMachine } from '../../../src/asl/index.ts';
import { atSecond, callbackTask, createHarness, task } from './harness.ts';
import { createMemoryExecutionStore } from './memory-execution-store.ts';

const done = { S: { Type: 'Succeed' } };

describe('start', () => {
  test('creates the initial row', () => {
    const harness = createHarness(done);
    expect(harness.engine.start('m', 'e', { a: 1 })).toBe('started');
    expect(harness.engine.describe('m:e')).toEqual({
      id: 'm:e',
      machine: 'm',
      name: 'e',
      revision: 1,
      status: 'running',
      startedAt: atSecond(0),
      state: 'S',
      enteredAt: atSecond(0),
      input: '{"a":1}',
      executionInput: '{"a":1}',
      phase: 'ready',
      retries: [],
    });
    expect(harness.engine.describe('m:other')).toBeUndefined();
  });

  test('is idempotent for a running execution with the same name and input, ignoring key order', async () => {
    const harness = createHarness(done);
    harness.engine.start('m', 'e', { a: 1, b: [{ c: 2, d: 3 }] });
    expect(harness.engine.start('m', 'e', { b: [{ d: 3, c: 2 }], a: 1 })).toBe('running-same');
    expect(harness.engine.start('m', 'e', { a: 1, b: [] })).toBe('exists');
    await harness.drain();
    expect(harness.engine.start('m', 'e', { a: 1, b: [{ c: 2, d: 3 }] })).toBe('exists');
    expect(harness.row().status).toBe('succeeded');
  });

  test.each<[string, string, unknown, RegExp]>([
    ['nope', 'e', {}, /Unknown state machine nope; expected one of m/],
    ['toString', 'e', {}, /Unknown state machine toString/],
    ['m', '', {}, /Invalid execution name/],
    ['m', 'a b', {}, /Invalid execution name/],
    ['m', 'a:b', {}, /Invalid execution name/],
    ['m', 'a#b', {}, /Invalid execution name/],
    ['m', 'x'.repeat(81), {}, /Invalid execution name/],
    ['m', 'e', 'x'.repeat(262_143), /exceeds 262144 bytes\. Pass a reference/],
  ])('rejects %s, %s', (machine, name, input, message) => {
    const harness = createHarness(done);
    expect(() => harness.engine.start(machine, name, input)).toThrow(message);
    expect(harness.engine.due()).toEqual([]);
  });

  test('rejects unserializable input', () => {
    expect(() => createHarness(done).engine.start('m', 'e', 1n)).toThrow(TypeError);
  });
});

describe('due', () => {
  test('lists oldest first and does not count in-flight executions against the limit', async () => {
    const harness = createHarness({ A: task('never') }, { tasks: { never: () => new Promise(() => {}) } });
    for (const name of ['c', 'a', 'b']) {
      harness.engine.start('m', name, {});
      harness.clock.ms += 1;
    }
    expect(harness.engine.due(2)).toEqual(['m:c', 'm:a']);
    void harness.engine.advance('m:c');
    void harness.engine.advance('m:a');
    expect(harness.engine.due(1)).toEqual(['m:b']);
    void harness.engine.advance('m:b');
    expect(harness.engine.due()).toEqual([]);
  });

  test('does not call an in-flight task twice', async () => {
    let calls = 0;
    const harness = createHarness(
      { A: task('t') },
      {
        tasks: {
          t: () => {
            calls += 1;
            return new Promise(() => {});
          },
        },
      },
    );
    harness.engine.start('m', 'e', {});
    void harness.engine.advance('m:e');
    await harness.engine.advance('m:e');
    expect(calls).toBe(1);
  });
});

describe('advance', () => {
  test('runs one transition per call', async () => {
    const harness = createHarness({ A: { Type: 'Pass', Next: 'B' }, B: { Type: 'Pass', Next: 'S' }, ...done });
    harness.engine.start('m', 'e', {});
    const seen: string[] = [];
    for (let i = 0; i < 4; i += 1) {
      seen.push(`${harness.row().state} ${harness.row().revision}`);
      await harness.engine.advance('m:e');
    }
    expect(seen).toEqual(['A 1', 'B 2', 'S 3', 'S 4']);
    expect(harness.row().revision).toBe(4);
  });

  test('ignores unknown and waiting executions', async () => {
    const harness = createHarness({ H: callbackTask('notify') }, { tasks: { notify: async () => null } });
    await harness.engine.advance('m:none');
    harness.engine.start('m', 'e', {});
    await harness.drain();
    const before = harness.row();
    await harness.engine.advance('m:e');
    expect(harness.row()).toEqual(before);
  });

  test('fails an infinite loop after 25,000 transitions', async () => {
    const harness = createHarness({
      A: { Type: 'Choice', Choices: [{ Variable: '$', IsNull: false, Next: 'A' }], Default: 'S' },
      ...done,
    });
    harness.engine.start('m', 'e', {});
    await harness.drain();
    expect(harness.row()).toMatchObject({
      status: 'failed',
      error: 'States.Runtime',
      cause: 'exceeded the limit of 25000 transitions',
      revision: 25_001,
    });
  });

  test('fails an execution whose state was removed from the definition', async () => {
    const store = createMemoryExecutionStore();
    createHarness({ Old: { Type: 'Succeed' } }, { store }).engine.start('m', 'e', {});
    const harness = createHarness({ New: { Type: 'Succeed' } }, { store });
    await harness.drain();
    expect(harness.row()).toMatchObject({
      status: 'failed',
      error: 'States.Runtime',
      cause: 'state Old no longer exists in m',
    });
  });

  test('propagates store errors without failing the execution', async () => {
    const store = createMemoryExecutionStore();
    const full = {
      ...store,
      save: () => {
        throw new Error('disk full');
      },
    };
    const harness = createHarness(done, { store: full });
    harness.engine.start('m', 'e', {});
    await expect(harness.engine.advance('m:e')).rejects.toThrow('disk full');
    expect(harness.row().status).toBe('running');
  });
});

describe('stop', () => {
  test('aborts a running execution once and invalidates its token', async () => {
    const harness = createHarness({ H: callbackTask('notify') }, { tasks: { notify: async () => null } });
    harness.engine.start('m', 'e', {});
    await harness.drain();
    harness.clock.ms += 1_000;
    expect(harness.engine.stop('m:e', 'Stopped', 'manual stop')).toBe(true);
    expect(harness.row()).toMatchObject({
      status: 'aborted',
      phase: 'ended',
      error: 'Stopped',
      cause: 'manual stop',
      endedAt: atSecond(1),
    });
    expect(harness.engine.stop('m:e', 'Stopped', 'again')).toBe(false);
    expect(harness.engine.stop('m:none', '', '')).toBe(false);
    expect(harness.engine.succeed('token-1', 1)).toBe('gone');
    expect(harness.store.nextWake()).toBeUndefined();
  });

  test('discards the result of an in-flight task', async () => {
    let resolveTask: (value: unknown) => void = () => {};
    const harness = createHarness(
      { A: task('t') },
      {
        tasks: {
          t: () =>
            new Promise((resolve) => {
              resolveTask = resolve;
            }),
        },
      },
    );
    harness.engine.start('m', 'e', {});
    const pending = harness.engine.advance('m:e');
    harness.engine.stop('m:e', 'Stopped', '');
    resolveTask(1);
    await pending;
    expect(harness.row().status).toBe('aborted');
  });
});

describe('createEngine', () => {
  const options = {
    executions: createMemoryExecutionStore(),
    tasks: { known: async () => null },
    clock: { now: () => atSecond(0) },
    tokens: () => 't',
    random: () => 0,
  };
  const machine = (name: string) => loadMachine({ StartAt: 'Do it', States: { 'Do it': task(name) } }, {});

  test.each(['unknown', 'toString'])('rejects a state machine that calls %s', (name) => {
    const machines = { good: machine('known'), bad: machine(name) };
    expect(() => createEngine({ ...options, machines })).toThrow(`State Do it of bad calls the unknown task ${name}.`);
  });
});
