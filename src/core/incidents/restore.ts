import type { Instant } from '../../contracts/common/time.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import type { RestoreRecord } from '../../contracts/store/items.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, indexes, keys, prefixes } from '../platform/store/keys.ts';
import { iterateIndex, loadItem, loadItems } from '../platform/store/read.ts';
import { parseItem, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';

/** Records that a tenant's history after `backupAt` is unknown. */
export async function recordRestore(store: Store, restore: RestoreRecord): Promise<void> {
  const { tenant, at, backupAt } = restore;
  const key = keys.restore(tenant);
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    writes: [upsertItem(schemas.restore, key, await loadItem(store, schemas.restore, key), restore)],
    log: [
      { at, actor: { kind: 'system', id: 'restore' }, event: 'backup_restored', subject: tenant, detail: { backupAt } },
    ],
  }));
}

/**
 * Finds the plans that had started when a backup was made, and records why they end. They can be neither continued nor
 * rolled back, because the original server may have done either. Nothing else may be using the store.
 *
 * @returns The remediations, which the caller must close.
 */
export async function interruptStartedPlans(store: Store, tenant: string, backupAt: Instant): Promise<Remediation[]> {
  const reason = `restored from a backup of ${backupAt}, when this plan was in progress; its result is unknown, so check the target`;
  const started: Remediation[] = [];
  for await (const item of iterateIndex(store, { list: indexes.active(tenant), limit: 100 })) {
    const partition = incidentPartition(tenant, parseItem(schemas.active, item).value.incident);
    const operations = await loadItems(store, schemas.operation, partition, prefixes.operation);
    for (const stored of await loadItems(store, schemas.remediation, partition, prefixes.remediation)) {
      const { status, outcome, proposal } = stored.value;
      if (status === 'ended' || !operations.some(({ value }) => value.proposal === proposal)) continue;
      if (outcome === 'pending')
        await store.write([updateItem(schemas.remediation, stored, { ...stored.value, reason })]);
      started.push(stored.value);
    }
  }
  return started;
}
