import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Instant, toMillis } from '../../contracts/common/time.ts';
import type { UploadStore } from '../../core/platform/ports/storage.ts';
import { mapDirectoryError } from './layout.ts';

const lifetimeMs = 3 * 24 * 3600 * 1000;

/** An upload store whose expiry is driven by the sweep. */
export interface LocalUploadStore extends UploadStore {
  removeExpired(now: Instant): Promise<void>;
}

/** Stores uploads as files. In the database, deleted uploads would remain readable in free pages and backups. */
export function createFileUploadStore(dataDirectory: string): LocalUploadStore {
  const directory = join(dataDirectory, 'uploads');
  const rethrow = (error: unknown): never => {
    throw mapDirectoryError(error, directory);
  };
  const ignoreMissing = (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? undefined : rethrow(error));
  const remove = (key: string) => rm(join(directory, key), { force: true }).catch(rethrow);
  return {
    async put(key, bytes) {
      await mkdir(directory, { recursive: true, mode: 0o700 }).catch(rethrow);
      await writeFile(join(directory, key), bytes, { mode: 0o600, flush: true }).catch(rethrow);
    },
    get: (key) => readFile(join(directory, key)).catch(ignoreMissing),
    remove,
    async removeExpired(now) {
      for (const key of (await readdir(directory).catch(ignoreMissing)) ?? []) {
        const file = await stat(join(directory, key)).catch(ignoreMissing);
        if (file !== undefined && file.mtimeMs < toMillis(now) - lifetimeMs) await remove(key);
      }
    },
  };
}

/** Keeps uploads in memory, for a server without a data directory. */
export function createMemoryUploadStore(): LocalUploadStore {
  const uploads = new Map<string, Uint8Array>();
  return {
    put: async (key, bytes) => void uploads.set(key, Uint8Array.from(bytes)),
    get: async (key) => uploads.get(key),
    remove: async (key) => void uploads.delete(key),
    removeExpired: async () => undefined,
  };
}
