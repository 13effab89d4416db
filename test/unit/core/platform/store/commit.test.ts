import { describe, expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../../src/adapters/store/sqlite/store.ts';
import type { AuditEntryDraft } from '../../../../../src/contracts/incidents/audit-log.ts';
import type { KillSwitch } from '../../../../../src/contracts/store/items.ts';
import type { Store } from '../../../../../src/core/platform/ports/storage.ts';
import { verifyChain } from '../../../../../src/core/platform/store/audit-chain.ts';
import { commit, commitWithDynamicScope } from '../../../../../src/core/platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../../../../../src/core/platform/store/keys.ts';
import { loadItem, loadItems } from '../../../../../src/core/platform/store/read.ts';
import { createItem, schemas, updateItem } from '../../../../../src/core/platform/store/schemas.ts';

const scope = { tenant: 'default', incident: '01KTEST' };
const buildEntry = (subject: string): AuditEntryDraft => ({
  at: '2026-03-01T08:00:00.000Z',
  actor: { kind: 'system', id: 'sweep' },
  event: 'alert_correlated',
  subject,
  detail: {},
});
function createStore(): Store {
  const database = openDatabase(':memory:');
  onTestFinished(() => database.close());
  return createSqliteStore(database);
}
const readLog = async (store: Store) =>
  (await loadItems(store, schemas.log, incidentPartition(scope.tenant, scope.incident), prefixes.log)).map(
    ({ value }) => value,
  );
/** Runs a competing commit before each of the first `times` writes. */
const withConflicts = (store: Store, times: number): { store: Store; conflicts: () => number } => {
  let conflicts = 0;
  return {
    conflicts: () => conflicts,
    store: {
      ...store,
      async write(writes) {
        if (conflicts < times) {
          conflicts += 1;
          await commit(store, scope, async () => ({ output: null, log: [buildEntry(`concurrent ${conflicts}`)] }));
        }
        return store.write(writes);
      },
    },
  };
};
const key = keys.killSwitch(scope.tenant);
const counter = (n: number): KillSwitch => ({
  tenant: scope.tenant,
  stopped: false,
  stops: 0,
  by: String(n),
  at: '2026-03-01T08:00:00.000Z',
});

describe('contention', () => {
  test.for([1, 3, 11])('keeps one valid chain after %i conflicting commits', async (times) => {
    const baseStore = createStore();
    const { store, conflicts } = withConflicts(baseStore, times);
    let calls = 0;
    const output = await commit(store, scope, async () => ({
      output: ++calls,
      log: [buildEntry('mine'), buildEntry('mine too')],
    }));
    expect({ output, conflicts: conflicts() }).toEqual({ output: times + 1, conflicts: times });
    const log = await readLog(baseStore);
    expect(log.map((entry) => entry.subject)).toEqual([
      ...Array.from({ length: times }, (_, at) => `concurrent ${at + 1}`),
      'mine',
      'mine too',
    ]);
    expect(verifyChain(log)).toMatchObject({ ok: true, entries: times + 2 });
  });

  test('backs off before each further attempt', async () => {
    const pauses: number[] = [];
    const backOff = async (conflicts: number) => void pauses.push(conflicts);
    const start = () => ({ ...withConflicts(createStore(), 2).store, backOff });
    const change = { output: null, log: [buildEntry('mine')] };
    await commit(start(), scope, async () => change);
    await commitWithDynamicScope(start(), async () => ({ scope, change }));
    expect(pauses).toEqual([1, 2, 1, 2]);
  });

  test('throws Contended and writes nothing if conflicts persist', async () => {
    const baseStore = createStore();
    const { store } = withConflicts(baseStore, 1000);
    const result = commit(store, { ...scope, receipt: 'r' }, async () => ({
      output: 1,
      writes: [createItem(schemas.killSwitch, key, counter(1))],
      log: [buildEntry('mine')],
    }));
    await expect(result).rejects.toMatchObject({ name: 'Contended' });
    const log = await readLog(baseStore);
    expect(log.some((entry) => entry.subject === 'mine')).toBe(false);
    expect(verifyChain(log).ok).toBe(true);
    expect(await loadItem(baseStore, schemas.killSwitch, key)).toBeUndefined();
    expect(await loadItem(baseStore, schemas.receipt, keys.receipt(scope.tenant, scope.incident, 'r'))).toBeUndefined();
  });

  test('loses no concurrent updates', async () => {
    const store = createStore();
    await store.write([createItem(schemas.killSwitch, key, counter(0))]);
    const add = () =>
      commit(store, scope, async () => {
        const stored = await loadItem(store, schemas.killSwitch, key);
        if (stored === undefined) throw new Error('the counter is missing');
        const next = Number(stored.value.by) + 1;
        return {
          output: next,
          writes: [updateItem(schemas.killSwitch, stored, counter(next))],
          log: [buildEntry(`to ${next}`)],
        };
      });
    const outputs = await Promise.all(Array.from({ length: 6 }, add));
    expect(outputs.sort()).toEqual([1, 2, 3, 4, 5, 6]);
    expect((await loadItem(store, schemas.killSwitch, key))?.value.by).toBe('6');
    expect((await readLog(store)).map((entry) => entry.subject)).toEqual([1, 2, 3, 4, 5, 6].map((n) => `to ${n}`));
  });

  test('commitWithDynamicScope chooses the incident again after a conflict', async () => {
    const baseStore = createStore();
    const seen: string[] = [];
    const { store } = withConflicts(baseStore, 1);
    const output = await commitWithDynamicScope(store, async () => {
      const incident = seen.length === 0 ? scope.incident : 'another';
      seen.push(incident);
      return { scope: { ...scope, incident }, change: { output: incident, log: [buildEntry('mine')] } };
    });
    expect({ output, seen }).toEqual({ output: 'another', seen: [scope.incident, 'another'] });
    expect((await readLog(baseStore)).map((entry) => entry.subject)).toEqual(['concurrent 1']);
  });
});

describe('log head', () => {
  const readHead = (store: Store) => loadItem(store, schemas.logHead, keys.logHead(scope.tenant, scope.incident));
  const add = (store: Store, ...subject: string[]) =>
    commit(store, scope, async () => ({ output: null, log: subject.map(buildEntry) }));

  test('advances in the same transaction as the entries', async () => {
    const baseStore = createStore();
    const transactions: string[][] = [];
    const store: Store = {
      ...baseStore,
      async write(writes) {
        transactions.push(writes.map((write) => ('put' in write ? write.put.type : '')));
        return baseStore.write(writes);
      },
    };
    for (const [n, subject] of [['one'], ['two', 'three'], ['four']].entries()) {
      await add(store, ...subject);
      const log = await readLog(baseStore);
      const { seq, hash } = log.at(-1) ?? expect.fail();
      expect(await readHead(baseStore)).toMatchObject({ rev: n + 1, value: { ...scope, seq, hash } });
    }
    expect(transactions).toEqual([
      ['LOG', 'LOGHEAD'],
      ['LOG', 'LOG', 'LOGHEAD'],
      ['LOG', 'LOGHEAD'],
    ]);
  });

  test('keeps a truncation visible after later appends', async () => {
    const store = createStore();
    await add(store, 'one', 'two', 'three');
    await store.write([{ remove: keys.log(scope.tenant, scope.incident, 3), when: 1 }]);
    await add(store, 'four');
    expect((await readLog(store)).map(({ seq }) => seq)).toEqual([1, 2, 4]);
    expect(verifyChain(await readLog(store))).toMatchObject({ ok: false, at: 3 });
  });

  test('does not change if no entries are appended', async () => {
    const store = createStore();
    await add(store, 'one');
    await commit(store, scope, async () => ({ output: 1, writes: [createItem(schemas.killSwitch, key, counter(1))] }));
    expect((await readHead(store))?.rev).toBe(1);
  });

  test('allows 98 entries with a head and receipt, and rejects 99', async () => {
    const store = createStore();
    const commitEntries = (count: number, receipt: string) =>
      commit(store, { ...scope, receipt }, async () => ({
        output: null,
        log: Array.from({ length: count }, (_, at) => buildEntry(`${at}`)),
      }));
    await commitEntries(98, 'fits');
    await expect(commitEntries(99, 'too-large')).rejects.toMatchObject({ name: 'TooLarge' });
    expect((await readHead(store))?.value.seq).toBe(98);
  });
});

describe('receipts', () => {
  test('a retry returns the stored output without repeating the work', async () => {
    const store = createStore();
    let calls = 0;
    const work = () =>
      commit(store, { ...scope, receipt: 'run#1' }, async () => ({
        output: { verdict: `answer ${++calls}` },
        writes: calls === 1 ? [createItem(schemas.killSwitch, key, counter(1))] : [],
        log: [buildEntry('mine')],
      }));
    const first = await work();
    expect(await work()).toEqual(first);
    expect(calls).toBe(1);
    expect((await readLog(store)).length).toBe(1);
  });

  test('a commit without audit entries also stores a receipt', async () => {
    const store = createStore();
    let calls = 0;
    const work = () =>
      commit(store, { ...scope, receipt: 'look#1' }, async () => ({
        output: ++calls,
        writes: calls === 1 ? [createItem(schemas.killSwitch, key, counter(1))] : [],
      }));
    expect([await work(), await work()]).toEqual([1, 1]);
    // A commit without writes stores no receipt, so it runs again.
    const readOnly = () => commit(store, { ...scope, receipt: 'look#2' }, async () => ({ output: ++calls }));
    expect([await readOnly(), await readOnly()]).toEqual([2, 3]);
  });

  test('concurrent duplicates return the same output', async () => {
    const store = createStore();
    let calls = 0;
    const run = () =>
      commit(store, { ...scope, receipt: 'run#1' }, async () => ({ output: ++calls, log: [buildEntry('mine')] }));
    const [first, other] = await Promise.all([run(), run()]);
    expect(first).toBe(other);
    expect((await readLog(store)).length).toBe(1);
  });

  test.for<[string, object]>([
    ['a different receipt ID', { receipt: 'run#2' }],
    ['the same receipt ID in another incident', { incident: 'another' }],
    ['the same receipt ID in another tenant', { tenant: 'another' }],
  ])('%s runs independently', async ([, other]) => {
    const store = createStore();
    let calls = 0;
    const work = (at: object) =>
      commit(store, { ...scope, receipt: 'run#1', ...at }, async () => ({
        output: ++calls,
        log: [buildEntry('mine')],
      }));
    expect([await work({}), await work(other), await work({})]).toEqual([1, 2, 1]);
  });
});
