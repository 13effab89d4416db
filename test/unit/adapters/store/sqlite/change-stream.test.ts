import { expect, test } from 'vitest';
import { acknowledgeChanges, readChanges } from '../../../../../src/adapters/store/sqlite/change-stream.ts';
import { type Database, openDatabase } from '../../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../../src/adapters/store/sqlite/store.ts';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import type { Item, Store } from '../../../../../src/core/platform/ports/storage.ts';

const item = (sk: string, rev = 1): Item => ({ pk: 'p', sk, type: 't', v: 1, rev, body: { of: sk, rev } });

async function withStore(body: (store: Store, db: Database) => Promise<void>): Promise<void> {
  const db = openDatabase(':memory:');
  const store = createSqliteStore(db, { stream: ['OUTBOX#', 'LOG#'] });
  await body(store, db).finally(() => db.close());
}
const listPending = (db: Database, consumer: string, limit = 100): string[] =>
  readChanges(db, consumer, limit).map(({ item: { sk, rev } }) => `${sk} ${rev}`);
const countRetained = (db: Database): number => db.first<{ n: number }>('SELECT count(*) AS n FROM changes')?.n ?? -1;

test('streams matching puts in commit order with the written item', () =>
  withStore(async (store, db) => {
    await store.write([
      { put: item('LOG#2'), when: 'absent' },
      { put: item('META'), when: 'absent' },
      { put: item('OUTBOX#a'), when: 'absent' },
    ]);
    await store.write([{ put: item('LOG#1'), when: 'absent' }]);
    await store.write([{ put: item('OUTBOX#a', 2), when: 1 }]);
    await store.write([{ remove: { pk: 'p', sk: 'LOG#1' }, when: 1 }]);
    expect(listPending(db, 'worker')).toEqual(['LOG#2 1', 'OUTBOX#a 1', 'LOG#1 1', 'OUTBOX#a 2']);
    expect(readChanges(db, 'worker', 1)[0]?.item).toEqual(item('LOG#2'));
  }));

test('a failed transaction streams nothing', () =>
  withStore(async (store, db) => {
    await store.write([{ put: item('META'), when: 'absent' }]);
    await store.write([
      { put: item('LOG#1'), when: 'absent' },
      { put: item('META'), when: 'absent' },
    ]);
    expect(listPending(db, 'worker')).toEqual([]);
  }));

test('redelivers changes until they are acknowledged', () =>
  withStore(async (store, db) => {
    for (const sk of ['LOG#1', 'LOG#2', 'LOG#3']) await store.write([{ put: item(sk), when: 'absent' }]);
    const [first, second] = readChanges(db, 'worker', 2);
    expect(listPending(db, 'worker', 2)).toEqual(['LOG#1 1', 'LOG#2 1']);
    acknowledgeChanges(db, 'worker', second?.seq ?? 0);
    expect(listPending(db, 'worker')).toEqual(['LOG#3 1']);
    acknowledgeChanges(db, 'worker', first?.seq ?? 0);
    expect(listPending(db, 'worker'), 'acknowledging an earlier change has no effect').toEqual(['LOG#3 1']);
  }));

test('a change is kept until the slowest consumer has acknowledged it', () =>
  withStore(async (store, db) => {
    for (const sk of ['LOG#1', 'LOG#2']) await store.write([{ put: item(sk), when: 'absent' }]);
    const [first, second] = readChanges(db, 'fast', 10).map(({ seq }) => seq);
    expect(listPending(db, 'slow')).toHaveLength(2);
    acknowledgeChanges(db, 'fast', second ?? 0);
    expect(countRetained(db)).toBe(2);
    acknowledgeChanges(db, 'slow', first ?? 0);
    expect(countRetained(db)).toBe(1);
    expect(listPending(db, 'slow')).toEqual(['LOG#2 1']);
    acknowledgeChanges(db, 'slow', second ?? 0);
    expect(countRetained(db)).toBe(0);
    await store.write([{ put: item('LOG#3'), when: 'absent' }]);
    expect(listPending(db, 'fast'), 'sequence numbers are not reused').toEqual(['LOG#3 1']);
    expect(listPending(db, 'late')).toEqual(['LOG#3 1']);
  }));

test('rejects acknowledging a future change', () =>
  withStore(async (store, db) => {
    await store.write([{ put: item('LOG#1'), when: 'absent' }]);
    const newest = readChanges(db, 'worker', 1)[0]?.seq ?? 0;
    expect(() => acknowledgeChanges(db, 'worker', newest + 1)).toThrow(MendgateError);
    await store.write([{ put: item('LOG#2'), when: 'absent' }]);
    expect(listPending(db, 'worker')).toEqual(['LOG#1 1', 'LOG#2 1']);
  }));

test('retains nothing if no prefixes are configured', async () => {
  const db = openDatabase(':memory:');
  await createSqliteStore(db).write([{ put: item('LOG#1'), when: 'absent' }]);
  expect(countRetained(db)).toBe(0);
  db.close();
});
