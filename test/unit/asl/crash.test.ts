import { describe, expect, test } from 'vitest';
import type { Execution, ExecutionStore } from '../../../src/asl/index.ts';
import { callbackTask, createHarness, type Tasks, task, virtualClock } from './harness.ts';
import { createMemoryExecutionStore } from './memory-execution-store.ts';

/** Covers every kind of transition: timeout, retry, Wait, failed and successful callbacks, Choice, Catch and Pass. */
const states = {
  Inspect: task('inspect', {
    Parameters: { FunctionName: 'inspect', Payload: { 'try.$': '$$.State.RetryCount' } },
    TimeoutSeconds: 100,
    Retry: [{ ErrorEquals: ['Flaky'], IntervalSeconds: 2 }],
    ResultSelector: { 'result.$': '$.Payload' },
    ResultPath: '$.inspect',
    End: undefined,
    Next: 'Pause',
  }),
  Pause: { Type: 'Wait', Seconds: 5, Next: 'Approval' },
  Approval: callbackTask('notify', {
    Parameters: { FunctionName: 'notify', Payload: { 'token.$': '$$.Task.Token', 'try.$': '$$.State.RetryCount' } },
    Retry: [{ ErrorEquals: ['Again'] }],
    ResultPath: '$.answer',
    End: undefined,
    Next: 'Approved?',
  }),
  'Approved?': {
    Type: 'Choice',
    Choices: [{ Variable: '$.answer.yes', IsPresent: true, Next: 'Break' }],
    Default: 'No',
  },
  No: { Type: 'Fail', Error: 'Refused' },
  Break: task('break', { Catch: [{ ErrorEquals: ['States.ALL'], Next: 'Note', ResultPath: '$.broke' }] }),
  Note: { Type: 'Pass', Result: 'noted', ResultPath: '$.note', Next: 'Done' },
  Done: { Type: 'Succeed' },
};
const definition = JSON.parse(JSON.stringify(states)) as typeof states;

class SimulatedCrash extends Error {}
type CrashPoint = { at: number; when: 'before' | 'after' };

/** Wraps a store to crash just before or after the nth save. All later calls throw. */
function withCrash(
  inner: ExecutionStore,
  counter: { saves: number },
  crashPoint: CrashPoint | undefined,
): ExecutionStore {
  let crashed = false;
  const unlessCrashed = <T>(work: () => T): T => {
    if (crashed) throw new SimulatedCrash();
    return work();
  };
  return {
    create: (row) => unlessCrashed(() => inner.create(row)),
    get: (id) => unlessCrashed(() => inner.get(id)),
    byToken: (token) => unlessCrashed(() => inner.byToken(token)),
    due: (now, limit) => unlessCrashed(() => inner.due(now, limit)),
    nextWake: () => unlessCrashed(() => inner.nextWake()),
    save: (row) =>
      unlessCrashed(() => {
        counter.saves += 1;
        crashed = crashPoint?.at === counter.saves;
        if (crashed && crashPoint?.when === 'before') throw new SimulatedCrash();
        const saved = inner.save(row);
        if (crashed) throw new SimulatedCrash();
        return saved;
      }),
  };
}

interface RunResult {
  finalRow: Partial<Execution>;
  calls: string[];
  saves: number;
}

async function runWithCrash(crashPoint: CrashPoint | undefined): Promise<RunResult> {
  const inner = createMemoryExecutionStore();
  const counter = { saves: 0 };
  const clock = virtualClock();
  const calls: string[] = [];
  let tokenCount = 0;
  const tasks: Tasks = {
    inspect: async (payload) => {
      const { try: attempt } = payload as { try: number };
      calls.push(`inspect ${attempt}`);
      if (attempt === 0) throw Object.assign(new Error('first'), { name: 'Flaky' });
      return 'smoke';
    },
    notify: async (payload) => {
      const { try: attempt, token } = payload as { try: number; token: string };
      calls.push(`notify ${attempt} ${token}`);
    },
    break: async () => {
      calls.push('break');
      throw new Error('broken');
    },
  };
  const boot = (nextCrash: CrashPoint | undefined) =>
    createHarness(definition, {
      store: withCrash(inner, counter, nextCrash),
      clock,
      tasks,
      tokens: () => {
        tokenCount += 1;
        return `token-${tokenCount}`;
      },
    });
  let harness = boot(crashPoint);
  harness.engine.start('m', 'e', { id: 7 });
  for (let restarts = 0; restarts < 5;) {
    try {
      await harness.drain(20);
      const row = inner.get('m:e') as Execution;
      if (row.status !== 'running') break;
      // Fail the first callback and complete the second.
      const token = row.token ?? 'none';
      if (row.retries.every((n) => n === 0)) harness.engine.fail(token, 'Again', 'retry later');
      else harness.engine.succeed(token, { yes: true });
    } catch (error) {
      if (!(error instanceof SimulatedCrash)) throw error;
      restarts += 1;
      harness = boot(undefined);
    }
  }
  const { revision: _, ...finalRow } = inner.get('m:e') as Execution;
  return { finalRow, calls, saves: counter.saves };
}

describe('crash recovery', async () => {
  const baseline = await runWithCrash(undefined);

  test('completes without a crash', () => {
    expect(baseline.finalRow).toMatchObject({
      status: 'succeeded',
      endedAt: '2026-01-01T00:00:08.000Z',
      state: 'Done',
    });
    expect(JSON.parse(baseline.finalRow.output ?? '')).toEqual({
      id: 7,
      inspect: { result: 'smoke' },
      answer: { yes: true },
      broke: { Error: 'Error', Cause: '{"errorType":"Error","errorMessage":"broken"}' },
      note: 'noted',
    });
    expect(baseline.calls).toEqual(['inspect 0', 'inspect 1', 'notify 0 token-1', 'notify 1 token-2', 'break']);
    expect(baseline.saves).toBeGreaterThan(14);
  });

  const crashPoints = Array.from({ length: baseline.saves }, (_, i) => i + 1).flatMap((at) => [
    { at, when: 'before' as const },
    { at, when: 'after' as const },
  ]);

  test.each(crashPoints)('reaches the same result after a crash $when save $at', async (crashPoint) => {
    const result = await runWithCrash(crashPoint);
    expect(result.finalRow).toEqual(baseline.finalRow);
    const attempts = (calls: string[]) => [...new Set(calls.map((call) => call.replace(/ token-.*/, '')))];
    expect(attempts(result.calls)).toEqual(attempts(baseline.calls));
    // A crash repeats at most one call and skips none.
    expect(result.calls.length - baseline.calls.length).toBeOneOf([0, 1]);
    // A token that was saved before the crash is reused.
    const tokens = new Set(result.calls.flatMap((call) => /token-\d+/.exec(call) ?? []));
    expect(tokens.size).toBe(2);
  });

  test('includes crash points that repeat a call', async () => {
    const results = await Promise.all(crashPoints.map(runWithCrash));
    expect(results.filter((result) => result.calls.length > baseline.calls.length).length).toBeGreaterThan(3);
    expect(results.some((result) => result.calls.filter((call) => call === 'notify 0 token-1').length === 2)).toBe(
      true,
    );
  });
});
