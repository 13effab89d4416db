import { renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { LRUCache } from 'lru-cache';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Secrets, SecretWriter } from '../../core/platform/ports/configuration.ts';
import { readTextFile } from '../shared/limited-file.ts';
import { assertSecretName } from '../shared/secret-name.ts';
import { writePrivateFile } from './private-file.ts';

/** Reads and writes secrets in local mode. */
export interface LocalSecrets extends Secrets, SecretWriter {}

/** Every alert reads a secret, and checking a file's metadata is much cheaper than reading it. */
interface CachedFile {
  version: string;
  content: string[];
}
/** Callers can request arbitrary names, so the cache needs a limit. */
const maxCachedFiles = 1_000;

/** Stores each secret in `dir` as a file with mode 0600. Rotation keeps the old value in `<name>.previous`. */
export function createFileSecrets(dir: string): LocalSecrets {
  const cache = new LRUCache<string, CachedFile>({ max: maxCachedFiles });
  const readCached = (file: string): string[] => {
    const version = getFileVersion(file);
    const cached = cache.get(file);
    if (cached !== undefined && cached.version === version) return cached.content;
    const content = readSecretFile(file);
    // The version predates the read, so a concurrent change triggers another read.
    cache.set(file, { version, content });
    return content;
  };
  const getSecretPath = (name: string): string => {
    assertSecretName(name);
    return join(dir, name);
  };
  const withErrorMapping = <T>(name: string, fn: () => T): T => {
    try {
      return fn();
    } catch (error) {
      if (error instanceof MendgateError) throw error;
      const { code } = error as NodeJS.ErrnoException;
      throw new MendgateError(
        'Unavailable',
        `secret ${name}: ${code ?? 'unknown error'}`,
        `Check ${dir} and its permissions.`,
      );
    }
  };
  return {
    async read(name) {
      const file = getSecretPath(name);
      return withErrorMapping(name, () => [...readCached(file), ...readCached(`${file}.previous`)]);
    },
    async put(name, value) {
      const file = getSecretPath(name);
      if (value === '') throw new MendgateError('InvalidInput', `secret ${name} must not be empty`, 'Provide a value.');
      withErrorMapping(name, () => {
        // If the process stops between these steps, the old value is still readable.
        if (readSecretFile(file).length > 0) renameSync(file, `${file}.previous`);
        writePrivateFile(file, value);
      });
    },
    async remove(name) {
      const file = getSecretPath(name);
      for (const path of [`${file}.previous`, file]) withErrorMapping(name, () => rmSync(path, { force: true }));
    },
  };
}

/** Returns a string that changes whenever the file is written, replaced, moved or deleted. */
function getFileVersion(file: string): string {
  const stats = statSync(file, { throwIfNoEntry: false });
  return stats === undefined ? 'none' : `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`;
}

function readSecretFile(file: string): string[] {
  try {
    return [readTextFile(file)];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
