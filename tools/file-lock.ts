import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';

const staleAfterMs = 30 * 60_000;

/**
 * Runs `work` under an exclusive lock file. A lock left by a dead process is taken over.
 *
 * @param description - Printed while waiting for the lock.
 */
export function withFileLock<T>(path: string, description: string, work: () => T): T {
  let notified = false;
  while (!tryAcquire(path)) {
    const holder = readLockHolder(path);
    if (holder !== undefined && !isAlive(holder)) {
      removeStaleLock(path, holder);
      continue;
    }
    if (!notified) process.stderr.write(`mendgate: waiting for process ${holder ?? 'unknown'}: ${description}\n`);
    notified = true;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  }
  try {
    return work();
  } finally {
    rmSync(path, { force: true });
  }
}

function tryAcquire(path: string): boolean {
  try {
    writeFileSync(path, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** Returns the PID of the lock holder, 0 if the lock has expired, or undefined if it cannot be read. */
function readLockHolder(path: string): number | undefined {
  try {
    if (Date.now() - statSync(path).mtimeMs > staleAfterMs) return 0;
    const pid = Number(readFileSync(path, 'utf8'));
    return pid > 0 ? pid : undefined;
  } catch {
    return undefined; // The lock was just released.
  }
}

function isAlive(pid: number): boolean {
  if (pid === 0) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** Renames the lock before deleting it, so that only one waiting process succeeds. */
function removeStaleLock(path: string, stalePid: number): void {
  const tempPath = `${path}.${process.pid}`;
  try {
    renameSync(path, tempPath);
    const holder = Number(readFileSync(tempPath, 'utf8'));
    // Restore the lock if another process acquired it after the staleness check.
    if (stalePid !== 0 && holder !== stalePid) renameSync(tempPath, path);
    else rmSync(tempPath, { force: true });
  } catch {
    // Another process removed the lock first.
  }
}
