// The checks of `mendgate doctor` that need no server. Each returns what it found, or throws an error with the fix.
import { once } from 'node:events';
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, resolve } from 'node:path';
import { loadEncryptionKey } from '../../adapters/filesystem/data-directory.ts';
import { findDiskProblem, getFreeBytes } from '../../adapters/filesystem/disk-check.ts';
import {
  assertRestoreFinished,
  getCheckedLayout,
  mapDirectoryError,
  readDataFormat,
} from '../../adapters/filesystem/layout.ts';
import { openPrograms } from '../../adapters/renderer/programs.ts';
import { openDatabaseReadOnly } from '../../adapters/store/sqlite/database.ts';
import { scanItems } from '../../adapters/store/sqlite/store.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { RenderProgram } from '../../contracts/gitops/rendering.ts';
import { listStoredProblems } from '../../core/platform/store/damage.ts';
import { toListenError } from './http/listener.ts';

const formatSize = (bytes: number): string => `${Math.ceil(bytes / 1e6).toLocaleString('en')} MB`;

/** Checks that a server could listen on a port. */
export async function checkPort(host: string, port: number): Promise<string> {
  const server = createServer().listen(port, host);
  await once(server, 'listening').catch((error) => Promise.reject(toListenError(error, host, port)));
  await once(server.close(), 'close');
  return `port ${port} is free on ${host}`;
}

/** Lists the programs that prove edits in Git and are not on the PATH. */
export async function listMissingRenderers(): Promise<RenderProgram[]> {
  const installed = await openPrograms().list();
  return RenderProgram.options.filter((program) => !installed.includes(program));
}

/** Checks that the data directory can be used or created. It does not create it. */
export function checkDataDirectory(data: string): string {
  try {
    let existing = resolve(data);
    while (!existsSync(existing)) existing = dirname(existing);
    accessSync(`${existing}/.`, constants.W_OK);
    if (!existsSync(data) || readDataFormat(data) === undefined) return `${data} will be set up at the first start`;
    assertRestoreFinished(data);
    const problem = findDiskProblem(data);
    if (problem !== undefined)
      throw new MendgateError('Unavailable', problem, `Make room in ${data}, or check its mount.`);
    return `${data} has ${formatSize(getFreeBytes(data))} free`;
  } catch (error) {
    throw mapDirectoryError(error, data);
  }
}

/** Checks the permissions, integrity and version of the database, and that its key is present. */
export function checkDatabase(data: string): string {
  const layout = getCheckedLayout(data);
  if (!existsSync(layout.database)) return 'it will be created at the first start';
  try {
    accessSync(layout.database, constants.R_OK | constants.W_OK);
    openDatabaseReadOnly(layout.database).close();
    loadEncryptionKey(layout);
    return `${formatSize(statSync(layout.database).size)}, no corruption found`;
  } catch (error) {
    throw mapDirectoryError(error, layout.database);
  }
}

/** Reads every stored record and setting, and returns their problems. */
export function findStoredProblems(data: string): MendgateError[] {
  const path = getCheckedLayout(data).database;
  if (!existsSync(path)) return [];
  const database = openDatabaseReadOnly(path);
  try {
    return listStoredProblems(scanItems(database));
  } finally {
    database.close();
  }
}
