import { describe, expect, test } from 'vitest';
import type { Execution, ExecutionStore } from '../../../src/asl/index.ts';

export interface ExecutionStoreFixture {
  store: ExecutionStore;
  /** Simulates a restart. Omitted by in-memory stores. */
  reopen?: () => ExecutionStore;
  close?: () => void;
}

const atSecond = (second: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();

function row(overrides: Partial<Execution> = {}): Execution {
  return {
    id: 'm:one',
    machine: 'm',
    name: 'one',
    revision: 1,
    status: 'running',
    startedAt: atSecond(0),
    state: 'First',
    enteredAt: atSecond(0),
    input: '{"a":1}',
    executionInput: '{"a":1}',
    phase: 'ready',
    retries: [],
    ...overrides,
  };
}

/** A row with every optional field set. */
const full: Execution = row({
  id: 'm:full',
  name: 'full',
  phase: 'waiting',
  wakeAt: atSecond(5),
  token: 'token-full',
  retries: [0, 2, 1],
  output: '"snow ☃ \\u0000 \'quoted\'"',
  error: 'Some.Error',
  cause: '{"errorType":"x"}',
  endedAt: atSecond(9),
});

/** Defines the contract tests for an ExecutionStore. `open` must return an empty store. */
export function executionStoreContract(name: string, open: () => ExecutionStoreFixture): void {
  describe(`ExecutionStore: ${name}`, () => {
    function testWithStore(title: string, body: (opened: ExecutionStoreFixture) => void): void {
      test(title, () => {
        const opened = open();
        try {
          body(opened);
        } finally {
          opened.close?.();
        }
      });
    }

    testWithStore('returns undefined for an unknown ID or token', ({ store }) => {
      expect(store.get('m:none')).toBeUndefined();
      expect(store.byToken('none')).toBeUndefined();
      expect(store.nextWake()).toBeUndefined();
      expect(store.due(atSecond(0), 10)).toEqual([]);
    });

    testWithStore('round-trips rows with and without optional fields', ({ store }) => {
      expect(store.create(full)).toBe(true);
      expect(store.create(row())).toBe(true);
      expect(store.get('m:full')).toStrictEqual(full);
      expect(store.get('m:one')).toStrictEqual(row());
    });

    testWithStore('save drops the optional fields the new row does not have', ({ store }) => {
      store.create(full);
      const minimal = row({ id: 'm:full', name: 'full', revision: 2 });
      expect(store.save(minimal)).toBe(true);
      expect(store.get('m:full')).toStrictEqual(minimal);
      expect(store.byToken('token-full')).toBeUndefined();
      expect(store.nextWake()).toBeUndefined();
    });

    testWithStore('create rejects the ID of a running or ended execution', ({ store }) => {
      store.create(row());
      expect(store.create(row({ input: '2' }))).toBe(false);
      expect(store.get('m:one')?.input).toBe('{"a":1}');
      store.save(row({ revision: 2, status: 'succeeded', phase: 'ended' }));
      expect(store.create(row())).toBe(false);
      expect(store.get('m:one')?.status).toBe('succeeded');
    });

    testWithStore('save is compare and swap on the revision', ({ store }) => {
      expect(store.save(row({ revision: 2 }))).toBe(false);
      store.create(row());
      expect(store.save(row({ revision: 1, input: '"same"' }))).toBe(false);
      expect(store.save(row({ revision: 3, input: '"skips"' }))).toBe(false);
      expect(store.save(row({ revision: 2, input: '"first"' }))).toBe(true);
      expect(store.save(row({ revision: 2, input: '"second"' }))).toBe(false);
      expect(store.get('m:one')).toStrictEqual(row({ revision: 2, input: '"first"' }));
    });

    testWithStore('copies rows on read and write', ({ store }) => {
      const original = row({ retries: [1] });
      store.create(original);
      original.retries.push(9);
      store.get('m:one')?.retries.push(8);
      expect(store.get('m:one')?.retries).toEqual([1]);
    });

    testWithStore('byToken finds the current token only', ({ store }) => {
      store.create(row({ phase: 'waiting', token: 'a', wakeAt: atSecond(1) }));
      store.create(row({ id: 'm:two', name: 'two', phase: 'waiting', token: 'b', wakeAt: atSecond(1) }));
      expect(store.byToken('a')?.id).toBe('m:one');
      expect(store.byToken('b')?.id).toBe('m:two');
      store.save(row({ revision: 2, phase: 'waiting', token: 'c', wakeAt: atSecond(1) }));
      expect(store.byToken('a')).toBeUndefined();
      expect(store.byToken('c')?.id).toBe('m:one');
    });

    const rows: [name: string, over: Partial<Execution>, due: boolean][] = [
      ['ready', { phase: 'ready' }, true],
      ['ready with a deadline ahead', { phase: 'ready', wakeAt: atSecond(99) }, true],
      ['calling', { phase: 'calling', token: 't1', wakeAt: atSecond(99) }, true],
      ['sleeping until now', { phase: 'sleeping', wakeAt: atSecond(10) }, true],
      ['sleeping, overdue', { phase: 'sleeping', wakeAt: atSecond(9) }, true],
      ['sleeping until later', { phase: 'sleeping', wakeAt: atSecond(11) }, false],
      ['waiting, past its deadline', { phase: 'waiting', token: 't2', wakeAt: atSecond(10) }, true],
      ['waiting, before its deadline', { phase: 'waiting', token: 't3', wakeAt: atSecond(11) }, false],
      ['waiting without a deadline', { phase: 'waiting', token: 't4' }, false],
      ['ended', { phase: 'ended', status: 'succeeded' }, false],
      ['failed long ago', { phase: 'ended', status: 'failed', wakeAt: atSecond(1) }, false],
      ['aborted while ready', { phase: 'ready', status: 'aborted' }, false],
    ];
    for (const [title, overrides, isDue] of rows) {
      testWithStore(`due: ${title} -> ${isDue}`, ({ store }) => {
        store.create(row(overrides));
        expect(store.due(atSecond(10), 10)).toEqual(isDue ? ['m:one'] : []);
      });
    }

    testWithStore('due sorts by startedAt and ID, and applies the limit', ({ store }) => {
      for (const [id, startedAt] of [
        ['m:d', atSecond(2)],
        ['m:b', atSecond(1)],
        ['m:a', atSecond(1)],
        ['m:c', atSecond(0)],
      ] as const) {
        store.create(row({ id, name: id.slice(2), startedAt }));
      }
      expect(store.due(atSecond(10), 10)).toEqual(['m:c', 'm:a', 'm:b', 'm:d']);
      expect(store.due(atSecond(10), 2)).toEqual(['m:c', 'm:a']);
      expect(store.due(atSecond(10), 0)).toEqual([]);
    });

    testWithStore('nextWake returns the earliest wakeAt of running executions', ({ store }) => {
      store.create(row({ id: 'm:a', name: 'a', phase: 'sleeping', wakeAt: atSecond(7) }));
      expect(store.nextWake()).toBe(atSecond(7));
      store.create(row({ id: 'm:b', name: 'b', phase: 'waiting', token: 'b', wakeAt: atSecond(3) }));
      store.create(row({ id: 'm:c', name: 'c', phase: 'ended', status: 'failed', wakeAt: atSecond(1) }));
      store.create(row({ id: 'm:d', name: 'd' }));
      expect(store.nextWake()).toBe(atSecond(3));
      store.save(row({ id: 'm:b', name: 'b', revision: 2, phase: 'ended', status: 'succeeded' }));
      expect(store.nextWake()).toBe(atSecond(7));
    });

    testWithStore('persists rows across a restart', (opened) => {
      opened.store.create(full);
      opened.store.create(row());
      opened.store.save(row({ revision: 2, input: '"later"' }));
      const reopened = opened.reopen === undefined ? opened.store : opened.reopen();
      expect(reopened.get('m:full')).toStrictEqual(full);
      expect(reopened.get('m:one')).toStrictEqual(row({ revision: 2, input: '"later"' }));
      expect(reopened.byToken('token-full')?.id).toBe('m:full');
      expect(reopened.save(row({ revision: 2 }))).toBe(false);
    });
  });
}
