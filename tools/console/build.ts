import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build } from 'vite';
import { buildLicenseNotices } from '../license-notices.ts';
import { consoleStampPath, hashConsoleSources } from '../prepare.js';
import { consoleConfig, consoleDist, root } from './config.ts';

/** Old assets are kept because a page opened before an update may still request them. */
const keepOldMs = 7 * 24 * 3600_000;

/**
 * Builds console/ into dist/console/. Files are written atomically, HTML last, so that a browser always loads a
 * complete version.
 */
export async function buildConsole({ clean = false } = {}): Promise<void> {
  // Hash the sources first, so that an edit during the build marks the output as stale.
  const stamp = hashConsoleSources(root);
  const startedAt = performance.now();
  const inputs = new Set<string>();
  // Always use the production build of React, even when called from a test.
  process.env.NODE_ENV = 'production';
  const result = await build({
    ...consoleConfig,
    plugins: [
      ...(consoleConfig.plugins ?? []),
      {
        name: 'mendgate:inputs',
        buildEnd() {
          for (const id of this.getModuleIds()) inputs.add(id.replace(/[\0?].*$/, '').slice(root.length + 1));
        },
      },
    ],
  });
  if (Array.isArray(result) || !('output' in result))
    throw new Error('Expected a single Vite build output for the console');
  const files = result.output.map((file) => ({
    path: join(consoleDist, file.fileName),
    content: file.type === 'chunk' ? file.code : file.source,
  }));
  const publicFolder = join(root, 'console', 'public');
  for (const name of readdirSync(publicFolder))
    files.push({ path: join(consoleDist, name), content: readFileSync(join(publicFolder, name)) });
  files.push({ path: join(consoleDist, 'THIRD-PARTY-LICENSES.txt'), content: buildLicenseNotices(root, [...inputs]) });
  const isPage = (path: string) => path.endsWith('.html');
  for (const { path, content } of files.toSorted((a, b) => Number(isPage(a.path)) - Number(isPage(b.path)))) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(`${path}.${process.pid}`, content);
    renameSync(`${path}.${process.pid}`, path);
  }
  removeExpiredAssets(new Set(files.map(({ path }) => path)), clean ? 0 : keepOldMs);
  writeFileSync(consoleStampPath(root), stamp);
  const bytes = files.reduce((sum, { content }) => sum + Buffer.byteLength(content), 0);
  process.stderr.write(
    `built dist/console/: ${files.length} files, ${(bytes / 1000).toFixed(0)} KB, ${(performance.now() - startedAt).toFixed(0)} ms\n`,
  );
}

function removeExpiredAssets(current: ReadonlySet<string>, keepMs: number): void {
  for (const entry of readdirSync(consoleDist, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (!entry.isFile() || current.has(path) || path === consoleStampPath(root)) continue;
    const age = Date.now() - (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Number.POSITIVE_INFINITY);
    if (age >= (/\.\d+$/.test(path) ? keepOldMs : keepMs)) rmSync(path, { force: true });
  }
}
