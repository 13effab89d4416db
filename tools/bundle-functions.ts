// Usage: node tools/bundle-functions.ts [--meta FILE] [--out DIRECTORY]
// Bundles functions/ into one asset directory that all Lambda functions share. Reuses the last build if it is current.
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { type BuildOptions, build, type Metafile } from 'esbuild';
import { localStackNodeVersion } from '../lib/lambda/node-version.ts';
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
  target: `node${localStackNodeVersion}`,
  // The AWS SDK is bundled so that production runs the tested version.
  external: copiedPackages,
  outExtension: { '.js': '.mjs' },
  // Identifiers are not minified, to keep stack traces readable. `keepNames` would slow down every cold start.
  minifyWhitespace: true,
  minifySyntax: true,
  legalComments: 'none',
} as const satisfies BuildOptions;

/** The processes that functions start. */
const workerEntryPoints = { 'parser-worker': 'src/runtime/parser/worker.ts' };

/**
 * The functions for whose cold start a sender or a user waits. Each is bundled alone, because a shared chunk also has the
 * code that only other functions use.
 */
const separateFunctions = ['webhook-receiver', 'api', 'decision-api'];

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
  'lib/lambda/node-version.ts',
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

/** Bundles the functions and their processes into a directory, and returns the combined metadata of the builds. */
async function buildEntryPoints(outdir: string): Promise<Metafile> {
  const entries = Object.entries({ ...listFunctionEntryPoints(), ...workerEntryPoints });
  const groups = Map.groupBy(entries, ([name]) => (separateFunctions.includes(name) ? name : 'shared'));
  const combined: Metafile = { inputs: {}, outputs: {} };
  for (const group of groups.values()) {
    const entryPoints = Object.fromEntries(group);
    const { metafile } = await build({ ...functionBundleOptions, entryPoints, outdir, metafile: true });
    Object.assign(combined.inputs, metafile.inputs);
    Object.assign(combined.outputs, metafile.outputs);
  }
  return combined;
}

/**
 * Writes the asset that all Lambda functions share.
 *
 * @throws Error if esbuild cannot bundle the sources.
 */
export async function writeFunctionAsset(outdir: string): Promise<Metafile> {
  const metafile = await buildEntryPoints(outdir);
  copyPackages(outdir);
  // Prevents a package.json in a parent directory from affecting module resolution.
  writeFileSync(join(outdir, 'package.json'), '{}\n');
  const inputs = [...Object.keys(metafile.inputs), ...copiedPackages.map((name) => `node_modules/${name}`)];
  for (const [name, text] of Object.entries(describeThirdParties(inputs))) writeFileSync(join(outdir, name), text);
  return metafile;
}

async function writeBundles(outdir: string, metaPath: string | undefined): Promise<void> {
  const startedAt = performance.now();
  const metafile = await writeFunctionAsset(outdir);
  if (metaPath !== undefined) writeFileSync(metaPath, JSON.stringify(metafile));
  const kilobytes = Object.values(metafile.outputs).reduce((sum, { bytes }) => sum + bytes, 0) / 1000;
  process.stderr.write(
    `bundled the functions: ${kilobytes.toFixed(0)} KB, ${(performance.now() - startedAt).toFixed(0)} ms\n`,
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
