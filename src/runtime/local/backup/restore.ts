import {
  copyFileSync,
  createReadStream,
  existsSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { lockDataDirectory } from '../../../adapters/filesystem/data-directory.ts';
import { readLayerConfig } from '../../../adapters/filesystem/default-config.ts';
import { getDataLayout, makeDirectory, writeDataFormat } from '../../../adapters/filesystem/layout.ts';
import { syncDirectory, writePrivateFile } from '../../../adapters/filesystem/private-file.ts';
import { createFileSecrets } from '../../../adapters/filesystem/secrets.ts';
import { systemClock } from '../../../adapters/shared/system-clock.ts';
import { type Database, openDatabase } from '../../../adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../adapters/store/sqlite/store.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { interruptStartedPlans, recordRestore } from '../../../core/incidents/restore.ts';
import { deleteItems, writeInBatches } from '../../../core/incidents/retention/delete-content.ts';
import { listTenants } from '../../../core/platform/access/tenancy/tenants.ts';
import type { Item } from '../../../core/platform/ports/storage.ts';
import { indexes } from '../../../core/platform/store/keys.ts';
import { iterateIndex } from '../../../core/platform/store/read.ts';
import { parseItem, schemas } from '../../../core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../core/platform/store/settings.ts';
import { closeRemediation } from '../../../core/steps/close-remediation.ts';
import { defaultTenant } from '../bootstrap.ts';
import { abortExecution, migrateDirectory } from '../migration.ts';
import { findPackageRoot } from '../package-root.ts';
import { databaseNames, extractArchive, fileNames, type Manifest } from './archive.ts';
import { type BackupOptions, checkCopy, withStaging } from './create.ts';
import { formatKey, readAccessItems, readPresentItems } from './present-data.ts';
import { applyRevocations, type UnconfirmedUser } from './revocations.ts';

/** The result of a restore. */
export interface Restored extends Pick<Manifest, 'version' | 'createdAt'> {
  /** The incidents with a plan that had started, and is not continued. */
  interrupted: { tenant: string; incident: string }[];
  /** Whether the data that was replaced showed what had been revoked since the backup. */
  hasLaterRevocations: boolean;
  unconfirmed: UnconfirmedUser[];
  /** What the migration of an earlier format has to say. */
  notices: string[];
  /** The folder that has the data that was replaced. */
  previous?: string;
}

/** The options of `restore`. */
export interface RestoreOptions extends BackupOptions {
  replace?: boolean;
  /** The users who get the roles that they have in the backup, as `ID` or `TENANT/ID`. */
  confirmUser?: readonly string[];
}

/** A write-ahead log or a reserve that stayed behind would be applied to the restored database. */
const replacedNames = [
  ...databaseNames.flatMap((name) => [name, `${name}-wal`, `${name}-shm`]),
  ...fileNames,
  'reserve',
  basename(getDataLayout('').migrated),
];

/** Restores a backup into a temporary directory, and discards it. */
export const checkBackup = (options: RestoreOptions): Promise<Restored> =>
  withStaging(tmpdir(), (staging) => prepare(options, staging));

/**
 * Restores a backup. Existing data is moved aside only after the whole backup has been verified.
 *
 * @throws MendgateError `Conflict` if a server is running, or if the directory has data and `replace` is not set.
 */
export async function restoreBackup(options: RestoreOptions): Promise<Restored> {
  const { data } = options;
  const lock = lockDataDirectory(data);
  try {
    const existing = replacedNames.filter((name) => existsSync(join(data, name)));
    if (existing.length > 0 && !options.replace)
      throw new MendgateError(
        'Conflict',
        `${data} already contains data`,
        'Restore to a new directory with --data, or add --replace to move the current data aside.',
      );
    // The data directory can be a mount point, so files are staged and renamed inside it.
    return await withStaging(data, async (staging) => {
      const restored = await prepare(options, staging);
      return { ...restored, ...install(staging, data, existing) };
    });
  } finally {
    lock.release();
  }
}

async function prepare(options: RestoreOptions, staging: string): Promise<Restored> {
  const { file, version } = options;
  if (file !== '-' && (!existsSync(file) || statSync(file).isDirectory()))
    throw new MendgateError(
      'InvalidInput',
      `${file} is not a file`,
      'Specify a file made by `mendgate server backup`.',
    );
  const manifest = await extractArchive(file === '-' ? process.stdin : createReadStream(file), staging, version);
  checkCopy(staging);
  const notices: string[] = [];
  writeDataFormat(staging, manifest.format);
  await migrateDirectory(staging, { clock: systemClock, print: (message) => void notices.push(message) });
  const database = openDatabase(getDataLayout(staging).database);
  try {
    const access = await restoreAccess(database, options, staging);
    const interrupted = await preventRepeats(database, manifest.createdAt);
    return { version: manifest.version, createdAt: manifest.createdAt, interrupted, notices, ...access };
  } finally {
    database.close();
  }
}

/** Replaces the access records of the staged backup. It must run before the restore adds to the audit logs. */
async function restoreAccess(database: Database, { data, confirmUser = [] }: RestoreOptions, staging: string) {
  const store = createSqliteStore(database);
  const tenants = await listTenants(store, defaultTenant);
  const backup = readAccessItems(database);
  const present = await readPresentItems(data, store, tenants);
  const now = systemClock.now();
  const { items, unconfirmed } = applyRevocations({
    backup,
    present: present ?? [],
    tenants,
    confirmedUsers: confirmUser,
    now,
  });
  await deleteItems(store, backup);
  const distinct = new Map(items.map((item) => [formatKey(item), item]));
  await writeInBatches(
    store,
    [...distinct.values()].map((item) => ({ put: { ...item, rev: 1 }, when: 'absent' })),
  );
  if (present !== undefined) await keepWebhookSecrets(data, staging, items);
  return { hasLaterRevocations: present !== undefined, unconfirmed };
}

/** A secret that was rotated after the backup must not work again. */
async function keepWebhookSecrets(data: string, staging: string, items: readonly Item[]): Promise<void> {
  const present = createFileSecrets(getDataLayout(data).secrets);
  const staged = createFileSecrets(getDataLayout(staging).secrets);
  makeDirectory(getDataLayout(staging).secrets);
  for (const item of items.filter(({ type }) => type === schemas.webhook.type)) {
    const { secret } = parseItem(schemas.webhook, item).value;
    const values = await present.read(secret);
    if (values.length > 0) await staged.remove(secret);
    for (const value of values.toReversed()) await staged.put(secret, value);
  }
}

/** Ends the plans that had started. The others wait at the checkpoint of `findRestoreCheckpoint`. */
async function preventRepeats(database: Database, backupAt: Instant): Promise<Restored['interrupted']> {
  // The server delivers these changes, and so the notifications, when it starts.
  const store = createSqliteStore(database, { stream: ['OUTBOX#', 'LOG#'] });
  const settings = createSettingsReader(store, readLayerConfig(join(findPackageRoot(), 'layers', 'default-config')));
  const now = systemClock.now();
  const interrupted: Restored['interrupted'] = [];
  for (const tenant of await listTenants(store, defaultTenant)) {
    const restore = { tenant, backupAt, at: now };
    await recordRestore(store, restore);
    for await (const item of iterateIndex(store, { list: indexes.active(tenant), limit: 100 })) {
      const { incident } = parseItem(schemas.active, item).value;
      const wasStarted = await interruptStartedPlans(store, restore, incident, (input) => {
        abortExecution(database, `remediation:${input.execution}`, now);
        return closeRemediation.run({ store, settings }, input);
      });
      if (wasStarted) interrupted.push({ tenant, incident });
    }
  }
  return interrupted;
}

/** Swaps the files. If the process dies meanwhile, a marker keeps the server from starting on a mix of both. */
function install(staging: string, data: string, existing: readonly string[]): Pick<Restored, 'previous'> {
  const { marker, restoreMarker } = getDataLayout(data);
  writePrivateFile(restoreMarker, '');
  const previous = existing.length > 0 ? mkdtempSync(join(data, 'replaced-')) : undefined;
  if (previous !== undefined) {
    copyFileSync(marker, getDataLayout(previous).marker);
    for (const name of existing) renameSync(join(data, name), join(previous, name));
  }
  for (const name of readdirSync(staging)) renameSync(join(staging, name), join(data, name));
  syncDirectory(data);
  rmSync(restoreMarker);
  return previous === undefined ? {} : { previous };
}
