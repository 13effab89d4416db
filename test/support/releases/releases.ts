import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { routes } from '../../../src/contracts/api/routes/registry.ts';
import { dataFormat, earlierFormats } from '../../../src/shared/store/data-format.ts';
import { createTempDir } from '../process/run-cli.ts';
import type { Release } from './record.ts';

/** Every format that has been released. Each must have been recorded. */
export const releasedFormats = [...earlierFormats, dataFormat];

/** Returns the path of a format's archive. */
export const locateRelease = (format: number): string =>
  join(import.meta.dirname, `../../fixtures/releases/format-${format}.tar.gz`);

/** Unpacks a release for the current test. `data` is its data directory. */
export function unpackRelease(format: number): Release & { data: string; backup: string } {
  const directory = createTempDir();
  execFileSync('tar', ['-xzf', locateRelease(format), '-C', directory, '--no-same-owner']);
  const release: Release = JSON.parse(readFileSync(join(directory, 'release.json'), 'utf8'));
  return { ...release, data: join(directory, 'data'), backup: join(directory, 'backup.tar.gz') };
}

/** The paths that can be read without knowing an ID, which include every list. */
export const listPaths = routes
  .filter(({ method, path }) => method === 'GET' && /^\/api\/v1\/[^:]+$/.test(path))
  .map(({ path }) => path);
