import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { MendgateError } from '../../contracts/common/errors.ts';
import { tryParseJson } from '../../contracts/common/json.ts';
import { assertSupportedFormat, dataFormat } from '../../shared/store/data-format.ts';
import { tempSuffix, writePrivateFile } from './private-file.ts';

/** Returns the paths of the files in a data directory. */
export const getDataLayout = (path: string) => ({
  marker: join(path, 'mendgate.json'),
  lock: join(path, 'lock'),
  lockOwner: join(path, 'lock-owner.json'),
  serverInfo: join(path, 'server.json'),
  ownerToken: join(path, 'owner.token'),
  encryptionKey: join(path, 'encryption.key'),
  signingKeys: join(path, 'signing-keys'),
  approvalKey: join(path, 'signing-keys', 'approval.pem'),
  auditKey: join(path, 'signing-keys', 'audit.pem'),
  database: join(path, 'mendgate.db'),
  /** A checked copy of the database in the current format, which is about to replace it. */
  migrated: join(path, 'mendgate.migrated.db'),
  knowledge: join(path, 'knowledge.db'),
  clusters: join(path, 'clusters', 'clusters.yaml'),
  secrets: join(path, 'secrets'),
  reports: join(path, 'reports'),
  reserve: join(path, 'reserve'),
  spare: join(path, 'spare'),
  diskProbe: join(path, 'disk-probe'),
  restoreMarker: join(path, 'restore-in-progress'),
});
/** The paths of the files in a data directory. */
export type DataLayout = ReturnType<typeof getDataLayout>;

/**
 * Writes the marker file to a new or empty directory, or validates an existing marker. Any other directory is rejected,
 * to avoid overwriting unrelated files or changing their permissions.
 */
export function initializeDataDirectory(path: string): void {
  makeDirectory(path);
  if (readDataFormat(path) === undefined) writeDataFormat(path, dataFormat);
  // The directory contains keys and tokens. Copying it may have loosened its permissions.
  if ((statSync(path).mode & 0o077) !== 0) chmodSync(path, 0o700);
}

/** Records the format of a directory's data. */
export const writeDataFormat = (path: string, format: number): void =>
  writePrivateFile(getDataLayout(path).marker, `${JSON.stringify({ format: `mendgate.data/${format}` })}\n`);

/**
 * Returns the format of a data directory, or undefined for an empty one. It changes nothing.
 *
 * @throws MendgateError for any other directory, and for a format that this version can neither read nor migrate.
 */
export function readDataFormat(path: string): number | undefined {
  const layout = getDataLayout(path);
  if (!statSync(path).isDirectory()) throw notADirectoryError(path);
  const existingFormat = readMarker(layout);
  if (existingFormat === undefined) {
    const [unrelatedFile] = readdirSync(path).filter((name) => !isIgnorableEntry(name, layout));
    if (unrelatedFile !== undefined) {
      throw new MendgateError(
        'InvalidInput',
        `${path} is not a Mendgate data directory: it contains ${unrelatedFile}, but no mendgate.json`,
        'Use a new or empty directory.',
      );
    }
  } else {
    assertSupportedFormat(
      existingFormat,
      `the data directory ${path}`,
      'start with no data: move the directory away, or choose another with --data',
    );
  }
  return existingFormat;
}

/**
 * Returns the format of a data directory that does not have to exist. One without data has the current format.
 *
 * @throws MendgateError like {@link readDataFormat}.
 */
export function getDataFormat(path: string): number {
  const { marker, database } = getDataLayout(path);
  try {
    return ((existsSync(marker) || existsSync(database)) && readDataFormat(path)) || dataFormat;
  } catch (error) {
    throw mapDirectoryError(error, path);
  }
}

/**
 * Returns the layout of a data directory for a command that reads its database. The directory does not have to exist.
 *
 * @throws MendgateError if the directory has data that is not in the current format.
 */
export function getCheckedLayout(path: string): DataLayout {
  const layout = getDataLayout(path);
  if (getDataFormat(path) === dataFormat && !existsSync(layout.migrated)) return layout;
  throw new MendgateError(
    'Unavailable',
    `the data directory ${path} has the data of an earlier version of Mendgate`,
    'Stop that version and run `mendgate start`, which migrates the data.',
  );
}

/** @throws MendgateError `Unavailable` if a restore stopped while it was swapping files. */
export function assertRestoreFinished(path: string): void {
  if (existsSync(getDataLayout(path).restoreMarker))
    throw new MendgateError(
      'Unavailable',
      `a restore into ${path} did not finish`,
      'Run `mendgate server restore FILE --replace` again.',
    );
}

/**
 * Creates a directory and its parents. Node's recursive mkdir hangs under parents that reject entries, such as /proc.
 */
export function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST') return;
    if (code !== 'ENOENT' || dirname(path) === path || existsSync(dirname(path))) throw error;
    makeDirectory(dirname(path));
    makeDirectory(path);
  }
}

/** Entries allowed in an otherwise empty directory: system files, the CLI's logins and a partially written marker. */
const isIgnorableEntry = (name: string, layout: DataLayout): boolean =>
  name === 'lost+found' ||
  name === '.DS_Store' ||
  name === 'logins.json' ||
  (name.startsWith(basename(layout.marker)) && name.endsWith(tempSuffix));

function readMarker(layout: DataLayout): number | undefined {
  let text: string;
  try {
    text = readFileSync(layout.marker, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  const marker = tryParseJson(text) as { format?: unknown } | null | undefined;
  const format = /^mendgate\.data\/(\d+)$/.exec(String(marker?.format))?.[1];
  if (format === undefined)
    throw new MendgateError(
      'Unavailable',
      `${layout.marker} is damaged, so the format of the data is unknown`,
      'Restore a backup into a new directory.',
    );
  return Number(format);
}

/** Creates the error for a path that is not a directory. */
const notADirectoryError = (path: string): MendgateError =>
  new MendgateError(
    'InvalidInput',
    `${path} is not a directory`,
    'Specify a directory, or a path where one can be created.',
  );

/** Converts a file system error on the data directory to a `MendgateError` with a hint. */
export function mapDirectoryError(error: unknown, path: string): MendgateError {
  if (error instanceof MendgateError) return error;
  const { code, message } = error as NodeJS.ErrnoException;
  switch (code) {
    case 'EEXIST':
    case 'ENOTDIR':
      return notADirectoryError(path);
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
      return new MendgateError(
        'Unavailable',
        `${path} cannot be written (${message})`,
        'Give this user write permission, or use another directory.',
      );
    case 'ENOSPC':
    case 'EDQUOT':
      return new MendgateError('Unavailable', `${path}: the disk is full (${message})`, 'Free up disk space.');
    default:
      return new MendgateError(
        'Unavailable',
        `${path} cannot be used (${message})`,
        'Check the path and the disk, or use another directory.',
      );
  }
}
