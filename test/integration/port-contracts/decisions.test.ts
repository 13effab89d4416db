// @module-tag slow
import { describe, expect, onTestFinished, test } from 'vitest';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import type { Store, Write } from '../../../src/core/platform/ports/storage.ts';
import { dynoxideSkipReason, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { checkConcurrentDecisions, decisionsContract } from '../../support/port-contracts/decisions-contract.ts';

decisionsContract('decisions by link on SQLite', 60, async () => {
  const db = openDatabase(':memory:');
  return { store: createSqliteStore(db), close: async () => db.close() };
});

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'on dynoxide', () => {
  // Each run is about four times slower than on SQLite, so run fewer outside CI.
  decisionsContract('decisions by link on DynamoDB', process.env.CI === undefined ? 20 : 60, async () => {
    const dynamo = await startDynoxide();
    return { store: createDynamoStore(dynamo), close: dynamo.close };
  });
});

test('detects a store that ignores write conditions', async () => {
  const db = openDatabase(':memory:');
  onTestFinished(() => db.close());
  const store = createSqliteStore(db);
  const lastWriteWins: Store = {
    ...store,
    async write(writes) {
      const forced = await Promise.all(
        writes.map(async (write): Promise<Write> => {
          const key = 'put' in write ? write.put : 'remove' in write ? write.remove : write.check;
          const when = (await store.get({ pk: key.pk, sk: key.sk }))?.rev ?? 'absent';
          if ('put' in write) return { put: { ...write.put, rev: when === 'absent' ? 1 : when + 1 }, when };
          if ('remove' in write) return when === 'absent' ? { check: write.remove, when } : { ...write, when };
          return { ...write, when };
        }),
      );
      return store.write(forced);
    },
  };
  await expect(checkConcurrentDecisions(lastWriteWins, 200)).rejects.toThrow(/Property failed/);
});
