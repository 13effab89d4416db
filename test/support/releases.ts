import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { routes } from '../../src/contracts/api/routes/registry.ts';
import { createTempDir } from './process/run-cli.ts';

const folder = join(import.meta.dirname, '../fixtures/releases');

/** The archives that record.ts saved. */
export const releases = readdirSync(folder);

interface Release {
  /** When its server stopped. */
  at: string;
  /** The attributes of its DynamoDB items. */
  table: Record<string, unknown>[];
  /** Its investigation and remediation state machines. */
  machines: { States: Record<string, unknown> }[];
}

/** Unpacks a release for the current test. `data` is its data directory. */
export function unpackRelease(name: string): Release & { data: string } {
  const directory = createTempDir();
  execFileSync('tar', ['-xzf', join(folder, name), '-C', directory, '--no-same-owner']);
  return { ...JSON.parse(readFileSync(join(directory, 'release.json'), 'utf8')), data: join(directory, 'data') };
}

/** The paths that can be read without knowing an ID, which include every list. */
export const listPaths = routes
  .filter(({ method, path }) => method === 'GET' && /^\/api\/v1\/[^:]+$/.test(path))
  .map(({ path }) => path);
