import { expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../src/adapters/store/sqlite/store.ts';
import type { Item, Key, Store } from '../../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { withWebhookCache } from '../../../../src/runtime/local/webhook-cache.ts';

const key = keys.webhook('alertmanager');
const webhookItem = (rev: number, secret: string): Item => ({ ...key, type: 'WEBHOOK', v: 1, rev, body: { secret } });

/** A store that records the keys it reads. */
function createRecordingStore(): { store: Store; reads: Key[] } {
  const database = openDatabase(':memory:');
  onTestFinished(() => database.close());
  const store = createSqliteStore(database);
  const reads: Key[] = [];
  const get: Store['get'] = (requestedKey) => {
    reads.push(requestedKey);
    return store.get(requestedKey);
  };
  return { store: { ...store, get }, reads };
}

test('caches a webhook until it is updated or deleted', async () => {
  const { store, reads } = createRecordingStore();
  const cache = withWebhookCache(store);
  await cache.write([{ put: webhookItem(1, 'old'), when: 'absent' }]);
  for (let i = 0; i < 5; i += 1) expect(await cache.get(key)).toEqual(webhookItem(1, 'old'));
  expect(reads).toEqual([key]);

  await cache.write([{ put: webhookItem(2, 'new'), when: 1 }]);
  expect(await cache.get(key)).toEqual(webhookItem(2, 'new'));
  await cache.write([{ remove: key, when: 2 }]);
  expect(await cache.get(key)).toBeUndefined();
});

test('does not cache a stale read during a concurrent write', async () => {
  const { store } = createRecordingStore();
  await store.write([{ put: webhookItem(1, 'old'), when: 'absent' }]);
  const slow = Promise.withResolvers<void>();
  const get: Store['get'] = async (requestedKey) => {
    const found = await store.get(requestedKey);
    await slow.promise;
    return found;
  };
  const cache = withWebhookCache({ ...store, get });
  const reading = cache.get(key);
  await cache.write([{ put: webhookItem(2, 'new'), when: 1 }]);
  slow.resolve();
  expect(await reading).toEqual(webhookItem(1, 'old'));
  expect(await cache.get(key)).toEqual(webhookItem(2, 'new'));
});

test('does not cache misses or other record types', async () => {
  const { store, reads } = createRecordingStore();
  const cache = withWebhookCache(store);
  const user = keys.user('default', 'ada');
  for (const requestedKey of [key, key, user, user]) expect(await cache.get(requestedKey)).toBeUndefined();
  expect(reads).toEqual([key, key, user, user]);
});
