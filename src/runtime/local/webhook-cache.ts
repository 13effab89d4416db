import { getWriteKey } from '../../adapters/shared/store-limits.ts';
import type { Item, Store } from '../../core/platform/ports/storage.ts';
import { keys } from '../../core/platform/store/keys.ts';

const { sk: webhookSortKey } = keys.webhook('any');

/**
 * Caches webhook records, which are read for every alert, until any webhook is written. This is safe only if all writes
 * go through the returned store, as in local mode.
 */
export function withWebhookCache(store: Store): Store {
  let cache = new Map<string, Item>();
  return {
    ...store,
    async get(key) {
      if (key.sk !== webhookSortKey) return store.get(key);
      const cached = cache.get(key.pk);
      if (cached !== undefined) return cached;
      // A concurrent write replaces the map, so a stale result is stored in the discarded one.
      const cacheAtStart = cache;
      const item = await store.get(key);
      // Do not cache misses: unauthenticated clients can request arbitrary IDs.
      if (item !== undefined) cacheAtStart.set(key.pk, item);
      return item;
    },
    async write(writes) {
      const affectsWebhook = writes.some((write) => getWriteKey(write).sk === webhookSortKey);
      const result = await store.write(writes);
      if (affectsWebhook) cache = new Map();
      return result;
    },
  };
}
