// The data that a restore replaces is the only record of what was revoked after the backup.

import { existsSync } from 'node:fs';
import { getDataFormat, getDataLayout } from '../../../adapters/filesystem/layout.ts';
import { systemClock } from '../../../adapters/shared/system-clock.ts';
import { type Database, openDatabaseReadOnly } from '../../../adapters/store/sqlite/database.ts';
import { createPendingWrites } from '../../../adapters/store/sqlite/pending-writes.ts';
import { openReserveFile } from '../../../adapters/store/sqlite/reserve-file.ts';
import { createSqliteStore, scanItems } from '../../../adapters/store/sqlite/store.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import { migrateItem } from '../../../core/migrations/migrate.ts';
import type { Item, Key, Store } from '../../../core/platform/ports/storage.ts';
import { keys } from '../../../core/platform/store/keys.ts';
import { loadItem } from '../../../core/platform/store/read.ts';
import { schemas } from '../../../core/platform/store/schemas.ts';
import { dataFormat } from '../../../shared/store/data-format.ts';

const accessTypes = (
  [
    'user',
    'owners',
    'userEmail',
    'identity',
    'token',
    'ticket',
    'slackAccount',
    'webhook',
    'tenants',
    'killSwitch',
    'strategy',
    'autonomyDecision',
    'setting',
  ] as const
).map((name) => schemas[name].type);

/** Identifies an item in a map. */
export const formatKey = ({ pk, sk }: Key): string => JSON.stringify([pk, sk]);

/** Reads the records of a database that grant access or autonomy. */
export const readAccessItems = (database: Database): Item[] => [...scanItems(database, accessTypes)];

/**
 * Reads those records from the data directory that a backup replaces.
 *
 * @returns Undefined if the directory cannot show what happened after the backup: it is empty or damaged, or its audit
 * logs do not continue those of the backup.
 */
export async function readPresentItems(
  data: string,
  backup: Store,
  tenants: readonly string[],
): Promise<Item[] | undefined> {
  const layout = getDataLayout(data);
  let database: Database | undefined;
  try {
    database = openDatabaseReadOnly(layout.database);
    // Revocations on a full disk are only in the reserve.
    const pending = existsSync(layout.reserve) ? createPendingWrites(openReserveFile(layout.reserve)) : undefined;
    const present = createSqliteStore(database, { pending });
    for (const tenant of tenants) if (!(await continuesLog(present, backup, tenant))) return undefined;
    const items = new Map<string, Item | undefined>(readAccessItems(database).map((item) => [formatKey(item), item]));
    for (const { key, item } of pending?.listChanges() ?? []) items.set(formatKey(key), item);
    const found = [...items.values()].filter((item) => item !== undefined);
    const source = { format: getDataFormat(data), original: present, warn: () => {}, now: systemClock.now() };
    if (source.format === dataFormat) return found;
    return (await Promise.all(found.map((item) => migrateItem(item, source)))).flat();
  } catch {
    // Damage is the usual reason for a restore, so it must not prevent one.
    return undefined;
  } finally {
    database?.close();
  }
}

async function continuesLog(present: Store, backup: Store, tenant: string): Promise<boolean> {
  const head = (await loadItem(backup, schemas.logHead, keys.logHead(tenant, tenantLogId)))?.value;
  if (head === undefined) return false;
  return (await loadItem(present, schemas.log, keys.log(tenant, tenantLogId, head.seq)))?.value.hash === head.hash;
}
