import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Item, Store } from '../../platform/ports/storage.ts';
import { historyPartition, indexes, keys, prefixes } from '../../platform/store/keys.ts';
import { iterateList, loadItem } from '../../platform/store/read.ts';
import { deleteItem, schemas } from '../../platform/store/schemas.ts';

const batchSize = 100;
/** Bounds one run. The next one continues. */
const maxBatches = 10;

/**
 * Deletes a tenant's changes, gaps and releases after `retentionDays`. If a cluster has not been read for that long, because it was
 * removed or recording is off, the last states of its objects are deleted too.
 */
export async function pruneHistory(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  tenant: string,
  now: Instant,
  isSpent = () => false,
): Promise<void> {
  const { retentionDays } = (await settings.read(tenant, 'history')).value;
  const cutoff = addSeconds(now, -retentionDays * 86_400);
  for await (const listed of iterateList(store, schemas.recording, { list: indexes.recordings(tenant) })) {
    if (isSpent()) return;
    const { cluster, readAt, scheduledAt = now } = listed.value;
    for (const list of [indexes.changes, indexes.gaps, indexes.releases].map((index) => index(tenant, cluster)))
      await deleteAll(store, () => store.queryIndex({ list, range: { from: '0', to: cutoff }, limit: batchSize }));
    if ((readAt ?? scheduledAt) >= cutoff) continue;
    const recording = await loadItem(store, schemas.recording, keys.recording(tenant, cluster));
    if (recording === undefined || recording.value.readAt !== readAt) continue;
    // Versions go first, so that an object is fetched again if recording resumes meanwhile.
    const deletePrefix = (prefix: string) =>
      deleteAll(store, () => store.query({ pk: historyPartition(tenant, cluster), prefix, limit: batchSize }));
    let isEmpty = true;
    for (const prefix of [prefixes.objectVersions(), prefixes.baseline, prefixes.releaseTask])
      isEmpty &&= await deletePrefix(prefix);
    if (isEmpty) await store.write([deleteItem(recording)]);
  }
}

/** Returns whether nothing is left. */
async function deleteAll(store: Store, readPage: () => Promise<{ items: Item[] }>): Promise<boolean> {
  for (let batch = 0; batch < maxBatches; batch++) {
    const { items } = await readPage();
    if (items.length === 0) return true;
    // An index can still list a deleted item, which must not keep the others.
    for (const { pk, sk, rev } of items) await store.write([{ remove: { pk, sk }, when: rev }]);
  }
  return false;
}
