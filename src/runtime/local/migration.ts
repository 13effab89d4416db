// A copy of the database is migrated, and takes the place of the original only once it has been checked. Until then,
// the earlier version can use the directory.

import { chmodSync, closeSync, existsSync, fsyncSync, openSync, renameSync, rmSync, statSync } from 'node:fs';
import { createSigningKeys } from '../../adapters/filesystem/data-directory.ts';
import { getFreeBytes } from '../../adapters/filesystem/disk-check.ts';
import {
  type DataLayout,
  getDataLayout,
  mapDirectoryError,
  readDataFormat,
  writeDataFormat,
} from '../../adapters/filesystem/layout.ts';
import { syncDirectory, tempSuffix } from '../../adapters/filesystem/private-file.ts';
import { createKeyFileSigner } from '../../adapters/secrets/key-signer.ts';
import { type Database, openDatabase, openDatabaseReadOnly } from '../../adapters/store/sqlite/database.ts';
import { createSqliteExecutionStore } from '../../adapters/store/sqlite/executions.ts';
import { createPendingWrites } from '../../adapters/store/sqlite/pending-writes.ts';
import { openReserveFile } from '../../adapters/store/sqlite/reserve-file.ts';
import { copyDatabases } from '../../adapters/store/sqlite/snapshot.ts';
import { createSqliteStore, scanItems } from '../../adapters/store/sqlite/store.ts';
import type { Execution } from '../../asl/index.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { listStoppedExecutions } from '../../core/incidents/restart.ts';
import { buildReplacements, listMigratedTypes } from '../../core/migrations/migrate.ts';
import type { Clock } from '../../core/platform/ports/time.ts';
import { parseItem, schemas } from '../../core/platform/store/schemas.ts';
import { signAuditHead } from '../../core/steps/sign-audit-head.ts';
import { dataFormat } from '../../shared/store/data-format.ts';

interface MigrationOptions {
  clock: Clock;
  print?(message: string): void;
}

/**
 * Brings a data directory to the current format. The caller must have locked it.
 *
 * @throws MendgateError `Unavailable` if it cannot. The data then still has its earlier format.
 */
export async function migrateDirectory(path: string, options: MigrationOptions): Promise<void> {
  const layout = getDataLayout(path);
  const format = readDataFormat(path) ?? dataFormat;
  try {
    if (format !== dataFormat) {
      options.print?.(`Migrating the data from format ${format} to ${dataFormat}.`);
      // The earlier version may have run since another attempt.
      removeDatabase(layout.migrated);
      if (existsSync(layout.database)) await writeMigratedCopy(path, format, options);
      // From here on, the earlier version refuses the directory, and each start of this one completes the exchange.
      writeDataFormat(path, dataFormat);
    }
    if (existsSync(layout.migrated)) replaceDatabase(path, layout);
  } catch (error) {
    throw mapDirectoryError(error, path);
  }
}

function removeDatabase(path: string): void {
  for (const suffix of ['', '-wal', '-shm', '-journal']) rmSync(path + suffix, { force: true });
}

function replaceDatabase(path: string, { database, migrated, reserve }: DataLayout): void {
  // The copy has what these held.
  for (const file of [`${database}-wal`, `${database}-shm`, reserve]) rmSync(file, { force: true });
  renameSync(migrated, database);
  syncDirectory(path);
}

async function writeMigratedCopy(path: string, format: number, options: MigrationOptions): Promise<void> {
  const layout = getDataLayout(path);
  const unfinished = layout.migrated + tempSuffix;
  removeDatabase(unfinished);
  assertRoomForCopy(path, layout);
  try {
    await copyDatabases([{ from: layout.database, to: unfinished }]);
    chmodSync(unfinished, 0o600);
    createSigningKeys(layout);
    await convertCopy(layout, unfinished, format, options);
    // Opening it checks every page.
    openDatabase(unfinished).close();
    const file = openSync(unfinished, 'r');
    fsyncSync(file);
    closeSync(file);
    renameSync(unfinished, layout.migrated);
  } finally {
    removeDatabase(unfinished);
  }
}

/** Converted records can be larger, and audit logs gain their signatures. */
const growthFactor = 1.25;

function assertRoomForCopy(path: string, { database }: DataLayout): void {
  const needed = statSync(database).size * growthFactor;
  if (needed <= getFreeBytes(path)) return;
  throw new MendgateError(
    'Unavailable',
    `migrating ${path} needs ${Math.ceil(needed / 2 ** 20)} MiB of free space for a copy of the database`,
    'Nothing was changed. Free up space and start again, or keep using the earlier version.',
  );
}

async function convertCopy(layout: DataLayout, copyPath: string, format: number, options: MigrationOptions) {
  const { clock, print: warn = () => {} } = options;
  const now = clock.now();
  // What a full disk left in the reserve must stay there until the original is replaced.
  const openPending = () => createPendingWrites({ ...openReserveFile(layout.reserve), clear: () => {} });
  using databases = new DisposableStack();
  const original = databases.adopt(openDatabaseReadOnly(layout.database), (database) => database.close());
  const copy = databases.adopt(openDatabase(copyPath, undefined, { skipIntegrityCheck: true }), (database) =>
    database.close(),
  );
  // The copy is discarded after a crash, so no write has to wait for the disk.
  copy.first('PRAGMA journal_mode = MEMORY');
  copy.run('PRAGMA synchronous = OFF');
  const store = createSqliteStore(copy, { stream: ['OUTBOX#'], pending: openPending() });
  await store.write([]);
  const source = { format, warn, now, original: createSqliteStore(original, { pending: openPending() }) };
  const signing = { store, clock, auditSigner: createKeyFileSigner(layout.auditKey) };
  const stopped: string[] = [];
  for (const item of scanItems(copy, listMigratedTypes(format))) {
    const writes = (await buildReplacements(store, item, source)).map(({ write }) => write);
    if (writes.length === 0) continue;
    if (!(await store.write(writes)).ok) throw new Error(`the record ${item.pk} ${item.sk} changed in the copy`);
    if (item.type === schemas.logHead.type) await signAuditHead.run(signing, parseItem(schemas.logHead, item).value);
    const added = writes.flatMap((write) => ('put' in write ? write.put : []));
    stopped.push(...listStoppedExecutions(added).map(({ machine, name }) => `${machine}:${name}`));
  }
  // These come last, because saving an execution makes later writes wait for the disk again.
  for (const id of stopped) abortExecution(copy, id, now);
}

/** Ends a workflow execution in the database of a server that is not running. */
export function abortExecution(database: Database, id: string, now: Instant): void {
  const executions = createSqliteExecutionStore<Execution>(database);
  const row = executions.get(id);
  if (row?.status === 'running')
    executions.save({ ...row, revision: row.revision + 1, status: 'aborted', phase: 'ended', endedAt: now });
}
