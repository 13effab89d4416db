import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { ExecutionStore } from '../../../src/asl/index.ts';
import { callbackTask, createHarness, type Tasks, task, virtualClock } from './harness.ts';
import { createMemoryExecutionStore } from './memory-execution-store.ts';

const next = (name: string) => ({ End: undefined, Next: name });
const definition = JSON.parse(
  JSON.stringify({
    A: task('work', { ...next('W'), TimeoutSeconds: 50, Retry: [{ ErrorEquals: ['States.ALL'] }], ResultPath: null }),
    W: { Type: 'Wait', Seconds: 1, Next: 'H' },
    H: callbackTask('notify', { ...next('B'), ResultPath: '$.reply' }),
    B: task('work', { ResultPath: null, Retry: [{ ErrorEquals: ['States.ALL'] }] }),
  }),
);

/** Records saved revisions, to detect a transition that commits twice. */
function recordRevisions(inner: ExecutionStore, revisions: number[]): ExecutionStore {
  return {
    ...inner,
    save(row) {
      const saved = inner.save(row);
      if (saved) revisions.push(row.revision);
      return saved;
    },
  };
}

describe('two engines on one store', () => {
  test('commit each transition once in any interleaving', async () => {
    await fc.assert(
      fc.property(
        fc.scheduler(),
        fc.iterator(fc.constantFrom(0, 1, 2), { minLength: Number.POSITIVE_INFINITY }),
        async (scheduler, choices) => {
          const revisions: number[] = [];
          const store = recordRevisions(createMemoryExecutionStore(), revisions);
          const clock = virtualClock();
          let tokenCount = 0;
          let fails = 2;
          const tasks: Tasks = {
            work: async () => {
              await scheduler.schedule(Promise.resolve(), 'work');
              fails -= 1;
              if (fails >= 0) throw new Error('flaky');
            },
            notify: async () => {
              await scheduler.schedule(Promise.resolve(), 'notify');
            },
          };
          const tokens = () => {
            tokenCount += 1;
            return `token-${tokenCount}`;
          };
          const engines = [0, 1].map(() => createHarness(definition, { store, clock, tasks, tokens }).engine);
          engines[0]?.start('m', 'e', {});
          const advances: Promise<void>[] = [];
          const accepted: string[] = [];
          for (let step = 0; step < 400 && store.get('m:e')?.status === 'running'; step += 1) {
            const choice = choices.next().value as number;
            const engine = engines[choice % 2];
            if (engine === undefined) throw new Error('invalid engine index');
            if (choice === 2) {
              if (scheduler.count() > 0) await scheduler.waitOne();
              clock.ms += 400;
              continue;
            }
            advances.push(engine.advance('m:e'));
            const row = store.get('m:e');
            if (row?.phase === 'waiting') {
              const callbacks = engines.map((candidate) => candidate.succeed(row.token ?? '', 'yes'));
              accepted.push(...callbacks.filter((status) => status === 'accepted'));
              expect(callbacks).toEqual(['accepted', 'gone']);
            }
          }
          await scheduler.waitIdle();
          await Promise.all(advances);
          expect(revisions).toEqual(revisions.map((_, i) => i + 2));
          expect(accepted.length).toBeLessThanOrEqual(1);
          const result = store.get('m:e');
          if (result?.status === 'succeeded') expect(result.output).toBe('{"reply":"yes"}');
          return result?.status === 'succeeded';
        },
      ),
      { numRuns: 100 },
    );
  });

  test('keep only the first result if both call the handler', async () => {
    const results = ['first', 'second'];
    const callbacks: (() => void)[] = [];
    const work = () => new Promise((resolve) => callbacks.push(() => resolve(results.shift())));
    const store = createMemoryExecutionStore();
    const states = { A: task('work', { OutputPath: '$.Payload' }) };
    const [first, second] = [
      createHarness(states, { store, tasks: { work } }),
      createHarness(states, { store, tasks: { work } }),
    ];
    first.engine.start('m', 'e', {});
    const advances = [first.engine.advance('m:e'), second.engine.advance('m:e')];
    expect(callbacks.length).toBe(2);
    callbacks[1]?.();
    await advances[1];
    callbacks[0]?.();
    await advances[0];
    expect(first.row()).toMatchObject({ status: 'succeeded', output: '"first"', revision: 2 });
  });
});
