import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { getExecutionName } from '../../contracts/remediation/remediation.ts';
import type { RestoreRecord } from '../../contracts/store/items.ts';
import { loadIncidentOperations } from '../execution/operation-records.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import type { RemediationInput } from './remediation.ts';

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
 * Ends the plans of an incident that had started when a backup was made. They can be neither continued nor rolled back,
 * because the original deployment may have done either. The caller must stop their workflow executions.
 *
 * @param close - Runs the step that closes a remediation.
 * @returns Whether there was such a plan.
 */
export async function interruptStartedPlans(
  store: Store,
  { tenant, backupAt, at }: RestoreRecord,
  incident: string,
  close: (input: RemediationInput & { state: unknown }) => Promise<unknown>,
): Promise<boolean> {
  const reason = `restored from a backup of ${backupAt}, when this plan was in progress; its result is unknown, so check the target`;
  const partition = incidentPartition(tenant, incident);
  const operations = await loadIncidentOperations(store, tenant, incident);
  const started = (await loadItems(store, schemas.remediation, partition, prefixes.remediation)).filter(
    ({ value: { status, proposal } }) =>
      status !== 'ended' && operations.some(({ value }) => value.proposal === proposal),
  );
  for (const stored of started) {
    const { id, outcome } = stored.value;
    if (outcome === 'pending')
      await store.write([updateItem(schemas.remediation, stored, { ...stored.value, reason })]);
    await close({ tenant, incident, remediation: id, execution: getExecutionName(stored.value), now: at, state: {} });
  }
  return started.length > 0;
}
