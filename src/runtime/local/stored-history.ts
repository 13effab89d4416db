import { existsSync } from 'node:fs';
import { getCheckedLayout } from '../../adapters/filesystem/layout.ts';
import { openDatabaseReadOnly } from '../../adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../adapters/store/sqlite/store.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { type ChangeHistory, type ChangeQuery, listChanges } from '../../core/evidence/history/list-changes.ts';
import { listTenants } from '../../core/platform/access/tenancy/tenants.ts';
import { keys } from '../../core/platform/store/keys.ts';
import { loadItem } from '../../core/platform/store/read.ts';
import { schemas } from '../../core/platform/store/schemas.ts';
import { loadOwnPatterns } from '../../core/platform/store/settings.ts';
import { defaultTenant } from './bootstrap.ts';

/** The change history in a data directory. `getReadTime` and `list` return undefined for a cluster that has not been recorded. */
export interface StoredHistory extends Disposable {
  /** Returns when the latest complete read of a cluster began. */
  getReadTime(cluster: string): Promise<Instant | undefined>;
  list(query: Omit<ChangeQuery, 'tenant'>): Promise<ChangeHistory | undefined>;
  /** Returns the masking patterns of all tenants. */
  listPatterns(): Promise<string[]>;
}

/**
 * Opens the history of a data directory for reading, whether or not its server is running.
 *
 * @returns Undefined if the directory has no database.
 * @throws MendgateError `Unavailable` if the database cannot be read.
 */
export function openStoredHistory(data: string): StoredHistory | undefined {
  const path = getCheckedLayout(data).database;
  if (!existsSync(path)) return undefined;
  const database = openDatabaseReadOnly(path);
  const store = createSqliteStore(database);
  // A cluster that was reassigned has an older recording in its previous tenant.
  async function findRecording(cluster: string) {
    const tenants = await listTenants(store, defaultTenant);
    const found = await Promise.all(
      tenants.map((id) => loadItem(store, schemas.recording, keys.recording(id, cluster))),
    );
    return found
      .flatMap((stored) => stored?.value ?? [])
      .sort((a, b) => (b.readAt ?? '').localeCompare(a.readAt ?? ''))[0];
  }
  return {
    getReadTime: async (cluster) => (await findRecording(cluster))?.readAt,
    async list(query) {
      const recording = await findRecording(query.cluster);
      return recording && listChanges(store, { ...query, tenant: recording.tenant });
    },
    async listPatterns() {
      const tenants = await listTenants(store, defaultTenant);
      return (await Promise.all(tenants.map((tenant) => loadOwnPatterns({ store }, tenant)))).flat();
    },
    [Symbol.dispose]: () => database.close(),
  };
}
