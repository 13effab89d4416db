import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** Suffix of temporary files. Those left by a crashed process are safe to delete. */
export const tempSuffix = '.unfinished';

/** Writes a file atomically and durably with mode 0600. File system errors are thrown unchanged. */
export function writePrivateFile(path: string, content: string | Uint8Array): void {
  const tempPath = `${path}.${process.pid}${tempSuffix}`;
  // A leftover file from a process with the same PID might have looser permissions.
  rmSync(tempPath, { force: true });
  const file = openSync(tempPath, 'wx', 0o600);
  try {
    writeFileSync(file, content);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  renameSync(tempPath, path);
  syncDirectory(dirname(path));
}

/** A rename is not durable until its directory is synced. */
export function syncDirectory(path: string): void {
  // Windows cannot open directories and does not need this.
  if (process.platform === 'win32') return;
  const directory = openSync(path, 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}
