// Usage: node tools/build.ts [--clean] [--only bundle|console] [--meta FILE]
// Bundles the CLI and server into dist/ and builds the web console into dist/console/.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { type BuildOptions, build } from 'esbuild';
import manifest from '../package.json' with { type: 'json' };
import { sharedBundleOptions } from './bundler.ts';
import { buildLicenseNotices } from './license-notices.ts';
import { bundleStamp, hashBundleSources } from './prepare.js';

const root = dirname(import.meta.dirname);
const dist = join(root, 'dist');
const consoleDist = join(dist, 'console');
const noticesFile = 'THIRD-PARTY-LICENSES.txt';

/** Old chunks are kept because a server that is still running the previous bundle may load them lazily. */
const keepOldChunksMs = 7 * 24 * 3600_000;

/** onnxruntime-web loads these files from the directory of the bundle that contains it. */
export const onnxRuntimeFiles = ['ort-wasm-simd-threaded.mjs', 'ort-wasm-simd-threaded.wasm'];

/** esbuild options shared by the release bundle and the bundle size tests. */
export const bundleOptions = {
  ...sharedBundleOptions,
  entryPoints: {
    mendgate: 'src/cli/main.ts',
    'onnx-worker': 'src/adapters/onnx/worker.ts',
    'parser-worker': 'src/runtime/parser/worker.ts',
  },
  // These load binaries from their own package directories. Bundled packages are development dependencies.
  external: Object.keys(manifest.dependencies),
  outdir: dist,
  minify: true,
  // Keeps stack traces readable.
  keepNames: true,
  legalComments: 'linked',
} as const satisfies BuildOptions;

if (import.meta.main) {
  const { values } = parseArgs({
    options: { clean: { type: 'boolean', default: false }, only: { type: 'string' }, meta: { type: 'string' } },
  });
  if (values.only !== 'console') await buildBundle(values);
  if (values.only !== 'bundle') {
    // Imported lazily because loading Vite takes longer than building the bundle.
    const { buildConsole } = await import('./console/build.ts');
    await buildConsole(values);
  }
}

async function buildBundle(values: { clean: boolean; meta?: string | undefined }): Promise<void> {
  // Hash the sources first, so that an edit during the build marks the bundle as stale.
  const stamp = bundleStamp(hashBundleSources(root));
  const startedAt = performance.now();
  const { outputFiles, metafile } = await build({ ...bundleOptions, write: false, metafile: true }).catch(() => {
    // esbuild has already printed the error.
    process.exit(1);
  });
  mkdirSync(dist, { recursive: true });
  writeFileSync(join(dist, noticesFile), buildLicenseNotices(root, Object.keys(metafile.inputs)));
  const copies = onnxRuntimeFiles.map((name) => ({
    path: join(dist, name),
    contents: readFileSync(join(root, 'node_modules', 'onnxruntime-web', 'dist', name)),
  }));
  writeBundle([...outputFiles, ...copies], stamp, values.clean ? 0 : keepOldChunksMs);
  if (values.meta !== undefined) writeFileSync(values.meta, JSON.stringify(metafile));
  const kilobytes = outputFiles.reduce((sum, file) => sum + file.contents.length, 0) / 1000;
  const durationMs = performance.now() - startedAt;
  process.stderr.write(
    `built dist/: ${outputFiles.length} files, ${kilobytes.toFixed(0)} KB, ${durationMs.toFixed(0)} ms\n`,
  );
}

/**
 * Writes each file atomically, entry point last, so that a starting process always sees a complete bundle. Concurrent
 * builds are safe because chunk names are content hashes.
 */
function writeBundle(files: readonly { path: string; contents: Uint8Array }[], stamp: string, keepMs: number): void {
  const entry = join(dist, 'mendgate.js');
  mkdirSync(join(dist, 'chunks'), { recursive: true });
  for (const file of [...files].sort((a, b) => Number(a.path === entry) - Number(b.path === entry))) {
    const tempPath = `${file.path}.${process.pid}`;
    writeFileSync(
      tempPath,
      file.path === entry ? Buffer.concat([Buffer.from(`${stamp}\n`), file.contents]) : file.contents,
    );
    renameSync(tempPath, file.path);
  }
  const current = new Set([
    ...files.map((file) => file.path),
    join(dist, noticesFile),
    join(dist, 'chunks'),
    consoleDist,
  ]);
  for (const path of ['', 'chunks'].flatMap((folder) =>
    readdirSync(join(dist, folder)).map((name) => join(dist, folder, name)),
  )) {
    const ageMs = Date.now() - (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Number.POSITIVE_INFINITY);
    // A numeric suffix marks a temporary file that a concurrent build may still be writing.
    if (!current.has(path) && ageMs >= (/\.\d+$/.test(path) ? keepOldChunksMs : keepMs)) rmSync(path, { force: true });
  }
}
