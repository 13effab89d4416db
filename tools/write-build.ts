import { mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { hashSources, recordName, type Target } from './build-record.js';

/** File contents by path, relative to the output folder. */
export type OutputFiles = Record<string, string | Uint8Array>;

/** A running server or an open page may still load the chunks of an earlier build. */
const keepOldFilesMs = 7 * 24 * 3600_000;

/**
 * Builds a target and records the build. Files are written atomically, entry points after chunks, so that a reader
 * always sees a complete version. Concurrent builds are safe because chunk names are content hashes.
 */
export async function writeBuild(target: Target, build: () => Promise<OutputFiles>): Promise<void> {
  // Hash the sources first, so that an edit during the build marks the output as stale.
  const sourceHash = hashSources(target);
  const startedAt = performance.now();
  const files = Object.entries(await build()).sort(([a], [b]) => Number(b.includes('/')) - Number(a.includes('/')));
  files.push([recordName, JSON.stringify({ sourceHash, files: files.map(([name]) => name) })]);
  for (const [name, contents] of files) {
    const path = join(target.folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(`${path}.${process.pid}`, contents);
    renameSync(`${path}.${process.pid}`, path);
  }
  for (const folder of new Set(files.map(([name]) => dirname(name)))) removeOldFiles(join(target.folder, folder));
  console.error(
    `built ${relative('.', target.folder)}/: ${files.length} files, ${(performance.now() - startedAt).toFixed(0)} ms`,
  );
}

function removeOldFiles(folder: string): void {
  for (const name of readdirSync(folder)) {
    const stats = statSync(join(folder, name), { throwIfNoEntry: false });
    if (stats?.isFile() && Date.now() - stats.mtimeMs > keepOldFilesMs) rmSync(join(folder, name), { force: true });
  }
}
