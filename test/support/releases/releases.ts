import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { routes } from '../../../src/contracts/api/routes/registry.ts';
import { createTempDir } from '../process/run-cli.ts';
import { recordRelease } from './record.ts';

/** The folder with an archive of each published release. */
export const releasesFolder = join(import.meta.dirname, '../../fixtures/releases');

/** The release that is recorded from this checkout on first use. */
export const currentRelease = 'this version';
let currentArchive: Promise<Buffer> | undefined;

/** The names that `unpackRelease` accepts. */
export const releases = [currentRelease, ...globSync('*.tar.gz', { cwd: releasesFolder })];

interface Release {
  /** When its server stopped. */
  at: string;
  /** The attributes of its DynamoDB items. */
  table: Record<string, unknown>[];
  /** Its investigation and remediation state machines. */
  machines: { States: Record<string, unknown> }[];
}

/** Unpacks a release for the current test. `data` is its data directory. */
export async function unpackRelease(name: string): Promise<Release & { data: string }> {
  if (name === currentRelease) currentArchive ??= recordRelease();
  const input = name === currentRelease ? await currentArchive : readFileSync(join(releasesFolder, name));
  const directory = createTempDir();
  execFileSync('tar', ['-xzf', '-', '-C', directory, '--no-same-owner'], { input });
  return { ...JSON.parse(readFileSync(join(directory, 'release.json'), 'utf8')), data: join(directory, 'data') };
}

/** The paths that can be read without knowing an ID, which include every list. */
export const listPaths = routes
  .filter(({ method, path }) => method === 'GET' && /^\/api\/v1\/[^:]+$/.test(path))
  .map(({ path }) => path);
