import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { dynoxideSkipReason, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { buildItem, uniqueKey } from '../../support/port-contracts/fixtures.ts';
import { storeContract } from '../../support/port-contracts/store/contract.ts';
import { withDelayedIndex } from '../../support/port-contracts/store/model.ts';

const noWait = async (): Promise<void> => {};

storeContract('SQLite in memory', async () => {
  const db = openDatabase(':memory:');
  return { store: createSqliteStore(db), waitForIndex: noWait, close: async () => db.close() };
});

storeContract('SQLite in a file', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-records-'));
  const db = openDatabase(join(dir, 'test.db'));
  const close = async () => {
    db.close();
    rmSync(dir, { recursive: true });
  };
  return { store: createSqliteStore(db), waitForIndex: noWait, close };
});

const lag = 3;
const flushIndex = async (store: ReturnType<typeof withDelayedIndex>): Promise<void> => {
  for (let n = 0; n < lag; n += 1) await store.write([{ put: buildItem(uniqueKey(), 'filler'), when: 'absent' }]);
};
storeContract('SQLite with a delayed index', async () => {
  const db = openDatabase(':memory:');
  const store = withDelayedIndex(createSqliteStore(db), lag);
  return { store, waitForIndex: () => flushIndex(store), close: async () => db.close() };
});

test('the delayed index returns stale results until it is flushed', async () => {
  const db = openDatabase(':memory:');
  const store = withDelayedIndex(createSqliteStore(db), lag);
  const put = buildItem('p', 'a', { list: 'l', order: '1' });
  await store.write([{ put, when: 'absent' }]);
  expect(await store.get(put)).toEqual(put);
  expect((await store.queryIndex({ list: 'l' })).items).toEqual([]);
  await flushIndex(store);
  expect((await store.queryIndex({ list: 'l' })).items).toEqual([put]);
  db.close();
});

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'on dynoxide', () => {
  storeContract('DynamoDB', async () => {
    const dynamo = await startDynoxide();
    return { store: createDynamoStore(dynamo), waitForIndex: noWait, close: dynamo.close };
  });
});
