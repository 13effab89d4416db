// Vitest ends its workers with a signal, so their `exit` handlers never run. Files that outlive a test therefore go in one
// directory, which belongs to the process that started the run.
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Returns the temporary directory of this run. The first process that asks creates it, and removes it when it exits. */
export function getRunDirectory(): string {
  if (process.env.TEST_RUN_DIRECTORY !== undefined) return process.env.TEST_RUN_DIRECTORY;
  const directory = mkdtempSync(join(realpathSync(tmpdir()), 'mendgate-run-'));
  process.env.TEST_RUN_DIRECTORY = directory;
  process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
  return directory;
}

/** Creates a directory that is removed at the end of the run. */
export const createDirectoryForRun = (name: string): string => mkdtempSync(join(getRunDirectory(), `${name}-`));
