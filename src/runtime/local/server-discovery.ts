import { getDataFormat } from '../../adapters/filesystem/layout.ts';
import { findRunningServer, type RunningServer } from '../../adapters/filesystem/server-info.ts';
import { MendgateError } from '../../contracts/common/errors.ts';

/**
 * Reads the connection details of the server that uses a data directory.
 *
 * @throws MendgateError `Unavailable` (exit code 3) if no server is running, the same as for an unreachable server.
 */
export function requireRunningServer(dataDir: string): RunningServer {
  try {
    return findRunningServer(dataDir);
  } catch (error) {
    if (error instanceof MendgateError && error.code === 'NotFound')
      throw new MendgateError('Unavailable', error.message, error.hint);
    throw error;
  }
}

/** @throws MendgateError if the data directory holds data of an unsupported format, which no command may change. */
export function assertDirectoryFormat(dataDir: string): void {
  getDataFormat(dataDir);
}

/** Whether a server is using the data directory. */
export function isServerRunning(dataDir: string): boolean {
  try {
    findRunningServer(dataDir);
    return true;
  } catch (error) {
    if (error instanceof MendgateError && error.code === 'NotFound') return false;
    throw error;
  }
}
