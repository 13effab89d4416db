// Usage: node tools/bundle-functions.ts [--meta FILE] [--out DIRECTORY]
// Bundles functions/ into one asset directory that all Lambda functions share. Reuses the last build if it is current.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { type BuildOptions, build } from 'esbuild';
import { assetPaths } from '../lib/paths.ts';
import { hashSources, recordName, targets } from './build-record.js';
import { sharedBundleOptions } from './bundler.ts';
import { describeThirdParties } from './third-party.ts';

/** Packages that load a binary from their own directory, and their dependencies. They are copied instead of bundled. */
const copiedPackages = [
  'playwright-core',
  'libpg-query',
  '@pgsql/types',
  'ssh2',
  'asn1',
  'bcrypt-pbkdf',
  'safer-buffer',
  'tweetnacl',
];

/** esbuild options for Lambda function code. */
export const functionBundleOptions = {
  ...sharedBundleOptions,
  // The AWS SDK is bundled so that production runs the tested version.
  external: copiedPackages,
  outExtension: { '.js': '.mjs' },
  // Identifiers are not minified, to keep stack traces readable. `keepNames` would slow down every cold start.
  minifyWhitespace: true,
  minifySyntax: true,
  legalComments: 'none',
} as const satisfies BuildOptions;

/** The processes that functions start. */
export const workerEntryPoints = { 'parser-worker': 'src/runtime/parser/worker.ts' };

/** Copies the packages that are not bundled, without their tests and the addons compiled for this machine. */
export function copyPackages(outdir: string): void {
  const options = { recursive: true, filter: (path: string) => !/ssh2\/(test|examples|.*\/build)$/.test(path) };
  for (const name of copiedPackages)
    cpSync(join(assetPaths.root, 'node_modules', name), join(outdir, 'node_modules', name), options);
}

/** Returns the source path of each Lambda function, keyed by function name. */
export function listFunctionEntryPoints(root = assetPaths.root): Record<string, string> {
  const folder = join(root, 'functions');
  const names = listDirectoryIfExists(folder).filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'));
  return Object.fromEntries(names.toSorted().map((name) => [basename(name, '.ts'), join(folder, name)]));
}

function listDirectoryIfExists(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    // Missing functions are reported during synthesis.
    return [];
  }
}

/** Everything that the bundles are made from. npm rewrites its own lock file whenever it changes a package. */
export const functionSources = [
  ...targets.bundle.sources,
  'functions',
  'node_modules/.package-lock.json',
  'tools/bundle-functions.ts',
  'tsconfig.base.json',
  'tsconfig.json',
];

/** Describes the last build in the checkout. It is outside the asset, which must be the same on every machine. */
const recordPath = assetPaths.functions + recordName;

/** Includes the output, so that a changed or deleted bundle is built again. */
const formatRecord = (sourceHash: string): string =>
  `${sourceHash} ${hashSources({ sources: [relative(assetPaths.root, assetPaths.functions)] })}\n`;

/** Moves the directory into place when it is complete, so that a concurrent synthesis never reads partial output. */
async function replaceDirectory(path: string, write: (tempDir: string) => void | Promise<void>): Promise<void> {
  const tempDir = `${path}.${process.pid}`;
  await write(tempDir);
  rmSync(path, { recursive: true, force: true });
  renameSync(tempDir, path);
}

async function writeBundles(outdir: string, metaPath: string | undefined): Promise<void> {
  const startedAt = performance.now();
  const entryPoints = listFunctionEntryPoints();
  const { outputFiles, metafile } = await build({
    ...functionBundleOptions,
    entryPoints: { ...entryPoints, ...workerEntryPoints },
    outdir,
    write: false,
    metafile: true,
  }).catch(() => {
    // esbuild has already printed the error.
    process.exit(1);
  });
  for (const file of outputFiles) {
    mkdirSync(dirname(file.path), { recursive: true });
    writeFileSync(file.path, file.contents);
  }
  mkdirSync(outdir, { recursive: true });
  copyPackages(outdir);
  // Prevents a package.json in a parent directory from affecting module resolution.
  writeFileSync(join(outdir, 'package.json'), '{}\n');
  const inputs = [...Object.keys(metafile.inputs), ...copiedPackages.map((name) => `node_modules/${name}`)];
  for (const [name, text] of Object.entries(describeThirdParties(inputs))) writeFileSync(join(outdir, name), text);
  if (metaPath !== undefined) writeFileSync(metaPath, JSON.stringify(metafile));
  const kilobytes = outputFiles.reduce((sum, file) => sum + file.contents.length, 0) / 1000;
  process.stderr.write(
    `bundled ${Object.keys(entryPoints).length} functions: ${kilobytes.toFixed(0)} KB, ${(performance.now() - startedAt).toFixed(0)} ms\n`,
  );
}

if (import.meta.main) {
  const { meta, out } = parseArgs({
    options: { meta: { type: 'string' }, out: { type: 'string', default: assetPaths.functions } },
  }).values;
  const isInCheckout = resolve(out) === assetPaths.functions;
  // Hash the sources first, so that an edit during the build marks the output as stale.
  const sourceHash = hashSources({ sources: functionSources });
  const isCurrent = existsSync(recordPath) && readFileSync(recordPath, 'utf8') === formatRecord(sourceHash);
  if (!isCurrent || meta !== undefined) {
    await replaceDirectory(out, (tempDir) => writeBundles(tempDir, meta));
    if (isInCheckout) writeFileSync(recordPath, formatRecord(sourceHash));
  } else if (!isInCheckout) {
    await replaceDirectory(out, (tempDir) => cpSync(assetPaths.functions, tempDir, { recursive: true }));
  }
}
