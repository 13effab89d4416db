// Tells whether dist/ is up to date.
// It is plain JavaScript, because loading Node.js's type stripper would slow down every command in a clone.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const sharedSources = ['package.json', 'package-lock.json', 'tools/third-party.ts', 'tools/write-build.ts'];

/** What `npm run build` builds. */
export const targets = {
  bundle: {
    folder: join(root, 'dist'),
    sources: [...sharedSources, 'src', 'statemachines', 'tools/build.ts', 'tools/bundler.ts'],
  },
  console: {
    folder: join(root, 'dist', 'console'),
    sources: [...sharedSources, 'console', 'src/text', 'src/contracts', 'src/shared', 'src/views', 'tools/console'],
  },
};

/** @typedef {(typeof targets)['bundle']} Target */

/** The file in a target's folder that describes its last build. */
export const recordName = '.built-from';

/**
 * Returns the source hash of the last build and the files that it wrote, relative to the target's folder.
 * @param {Target} target
 * @returns {{ sourceHash?: string, files: string[] }}
 */
export function readBuildRecord({ folder }) {
  try {
    return JSON.parse(readFileSync(join(folder, recordName), 'utf8'));
  } catch {
    return { files: [] };
  }
}

/**
 * Hashes the path, size and modification time of every source. Reading them would take longer than most commands.
 * @param {Pick<Target, 'sources'>} target
 */
export function hashSources({ sources }) {
  const hash = createHash('sha256');
  /** @param {string} path */
  const visit = (path) => {
    const stats = statSync(root + path, { throwIfNoEntry: false });
    if (stats?.isDirectory()) for (const name of readdirSync(root + path)) visit(`${path}/${name}`);
    else hash.update(`${path} ${stats?.size} ${stats?.mtimeMs}\n`);
  };
  for (const path of sources) visit(path);
  return hash.digest('hex');
}

/**
 * Whether the last build is complete and no source has changed since.
 * @param {Target} target
 */
export function isBuilt(target) {
  const { sourceHash, files } = readBuildRecord(target);
  return sourceHash === hashSources(target) && files.every((name) => existsSync(join(target.folder, name)));
}
