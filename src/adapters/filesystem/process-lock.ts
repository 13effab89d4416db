import { DatabaseSync } from 'node:sqlite';

/** Allows a concurrent `isLocked` check to finish. */
const acquireTimeoutMs = 250;
const sqliteBusy = 5;
/** Prevents garbage collection, which would release the lock. */
const activeLocks = new Set<DatabaseSync>();

/**
 * Acquires a lock that the operating system releases when the process exits. Node has no flock, so this uses SQLite's
 * file locking. Do not open the file elsewhere: closing it would release the lock.
 *
 * @returns Undefined if this or another process already has the lock.
 */
export function acquireLock(path: string): { release(): void } | undefined {
  const lock = new DatabaseSync(path, { timeout: acquireTimeoutMs });
  try {
    // Nothing is written, so no journal file is needed.
    lock.exec('PRAGMA journal_mode = MEMORY');
    lock.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    lock.close();
    if (isBusy(error)) return undefined;
    throw error;
  }
  activeLocks.add(lock);
  return {
    release: () => {
      activeLocks.delete(lock);
      if (lock.isOpen) lock.close();
    },
  };
}

/** Checks the lock without acquiring it. Throws if the file cannot be read. */
export function isLocked(path: string): boolean {
  const lock = new DatabaseSync(path, { readOnly: true, timeout: 0 });
  try {
    lock.prepare('SELECT count(*) FROM sqlite_schema').get();
    return false;
  } catch (error) {
    if (isBusy(error)) return true;
    throw error;
  } finally {
    lock.close();
  }
}

const isBusy = (error: unknown): boolean => ((error as { errcode?: number }).errcode ?? 0) % 256 === sqliteBusy;
