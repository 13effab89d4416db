// Usage: node tools/build.ts [--force]
// Bundles the CLI and server into dist/ and builds the web console into dist/console/, unless they are up to date.
import { readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { type BuildOptions, build } from 'esbuild';
import manifest from '../package.json' with { type: 'json' };
import { isBuilt, targets } from './build-record.js';
import { sharedBundleOptions } from './bundler.ts';
import { describeThirdParties } from './third-party.ts';
import { type OutputFiles, writeBuild } from './write-build.ts';

const root = dirname(import.meta.dirname);
const dist = targets.bundle.folder;

/** onnxruntime-web loads these files from the directory of the bundle that contains it. */
const onnxRuntimeFiles = ['ort-wasm-simd-threaded.mjs', 'ort-wasm-simd-threaded.wasm'];

/** esbuild options shared by the release bundle and the bundle size tests. */
export const bundleOptions = {
  ...sharedBundleOptions,
  entryPoints: {
    mendgate: 'src/cli/main.ts',
    'onnx-worker': 'src/adapters/embeddings/onnx/worker.ts',
    'parser-worker': 'src/runtime/parser/worker.ts',
  },
  // These load binaries from their own package directories. They are all that the package installs.
  external: Object.keys(manifest.dependencies),
  outdir: dist,
  minify: true,
  // Keeps stack traces readable.
  keepNames: true,
  legalComments: 'linked',
} as const satisfies BuildOptions;

/** Builds the targets whose sources have changed, or all of them with `force`. */
export async function buildOutdated({ force = false } = {}): Promise<void> {
  if (force || !isBuilt(targets.bundle)) await writeBuild(targets.bundle, buildBundle);
  if (force || !isBuilt(targets.console)) {
    // Imported lazily because loading Vite takes longer than building the bundle.
    const { buildConsole } = await import('./console/build.ts');
    await writeBuild(targets.console, buildConsole);
  }
}

async function buildBundle(): Promise<OutputFiles> {
  const { outputFiles, metafile } = await build({ ...bundleOptions, write: false, metafile: true }).catch(() => {
    // esbuild has already printed the error.
    process.exit(1);
  });
  const files: OutputFiles = describeThirdParties(Object.keys(metafile.inputs));
  for (const name of onnxRuntimeFiles)
    files[name] = readFileSync(join(root, 'node_modules/onnxruntime-web/dist', name));
  for (const { path, contents } of outputFiles) files[relative(dist, path)] = contents;
  return files;
}

if (import.meta.main)
  await buildOutdated(parseArgs({ options: { force: { type: 'boolean', default: false } } }).values);
