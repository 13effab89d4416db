import { cpSync, createWriteStream, existsSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { loadEncryptionKey } from '../../../adapters/filesystem/data-directory.ts';
import {
  getCheckedLayout,
  getDataFormat,
  getDataLayout,
  mapDirectoryError,
} from '../../../adapters/filesystem/layout.ts';
import { syncDirectory, tempSuffix } from '../../../adapters/filesystem/private-file.ts';
import { systemClock } from '../../../adapters/shared/system-clock.ts';
import { openDatabase } from '../../../adapters/store/sqlite/database.ts';
import { checkKnowledgeIndex } from '../../../adapters/store/sqlite/knowledge-index.ts';
import { copyDatabases } from '../../../adapters/store/sqlite/snapshot.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { dataFormat } from '../../../shared/store/data-format.ts';
import { databaseNames, fileNames, type Manifest, writeArchive } from './archive.ts';

/** The options of both `backup` and `restore`. */
export interface BackupOptions {
  data: string;
  /** `-` selects standard output or input. */
  file: string;
  /** The running version of Mendgate. */
  version: string;
}

/**
 * Backs up a data directory, whether or not a server is using it. The file appears only once it is complete.
 *
 * @throws MendgateError `Conflict` if the file exists, or `Unavailable` if the data is corrupt or the disk is full.
 */
export async function createBackup({ data, file, version }: BackupOptions): Promise<Manifest> {
  const format = getDataFormat(data);
  // Data that has yet to be migrated is backed up as it is.
  if (!existsSync((format === dataFormat ? getCheckedLayout : getDataLayout)(data).database))
    throw new MendgateError('InvalidInput', `no Mendgate data found in ${data}`, 'Specify the directory with --data.');
  if (existsSync(file)) throw new MendgateError('Conflict', `${file} already exists`, 'Choose a new file name.');
  return withStaging(file === '-' ? data : dirname(file), async (directory) => {
    const paths = await copyState(data, directory);
    // A restore relies on nothing in the backup being newer than this time.
    const contents = { directory, paths, format, version, createdAt: systemClock.now() };
    if (file === '-') return writeArchive(contents, () => process.stdout);
    const archive = join(directory, 'archive');
    const manifest = await writeArchive(contents, () => createWriteStream(archive, { mode: 0o600, flush: true }));
    renameSync(archive, file);
    syncDirectory(dirname(file));
    return manifest;
  });
}

/** Returns the relative paths of the copies. */
async function copyState(data: string, staging: string): Promise<string[]> {
  const find = (names: string[]) =>
    names.map((name) => ({ from: join(data, name), to: join(staging, name) })).filter(({ from }) => existsSync(from));
  await copyDatabases(find(databaseNames));
  // Secrets are copied later than the records that refer to them.
  for (const { from, to } of find(fileNames))
    cpSync(from, to, { recursive: true, dereference: true, filter: (path) => !path.endsWith(tempSuffix) });
  checkCopy(staging);
  return readdirSync(staging, { recursive: true, encoding: 'utf8' })
    .filter((path) => statSync(join(staging, path)).isFile())
    .map((path) => path.replaceAll(sep, '/'));
}

/** Checks that this version can start on a copy of a data directory. */
export function checkCopy(directory: string): void {
  const layout = getDataLayout(directory);
  if (!statSync(layout.database, { throwIfNoEntry: false })?.size)
    throw new MendgateError('InvalidInput', 'the database is missing or empty', 'Use an earlier backup.');
  loadEncryptionKey(layout);
  openDatabase(layout.database).close();
  if (existsSync(layout.knowledge)) checkKnowledgeIndex(layout.knowledge);
}

/** Runs a task with a private temporary directory. It contains keys, so it is also removed on a signal. */
export async function withStaging<T>(parent: string, run: (staging: string) => Promise<T>): Promise<T> {
  let staging: string | undefined;
  const remove = () => {
    process.off('exit', remove).off('SIGINT', exit).off('SIGTERM', exit);
    if (staging !== undefined) rmSync(staging, { recursive: true, force: true });
  };
  const exit = () => process.exit(130);
  process.once('exit', remove).once('SIGINT', exit).once('SIGTERM', exit);
  try {
    staging = mkdtempSync(join(parent, '.mendgate-staging-'));
    return await run(staging);
  } catch (error) {
    throw mapDirectoryError(error, parent);
  } finally {
    remove();
  }
}
