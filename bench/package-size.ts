import { cpSync, existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { onnxRuntimeFiles } from '../tools/build.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { spawnProcess, waitForExit, withTempDir } from './support/process.ts';
import { root, startServer } from './support/server.ts';

/** Measures the sizes of the bundle and the npm package. */
export async function benchmarkPackageSize(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const all = [
    ...new Set(
      ['mendgate.js', 'onnx-worker.js', 'parser-worker.js'].flatMap((entry) =>
        findReachableChunks(join(root, 'dist', entry)),
      ),
    ),
  ];
  const atStart = await listStartupChunks();
  const packed = await measurePackage([...all, ...onnxRuntimeFiles.map((name) => join(root, 'dist', name))]);
  const size = (id: string, description: string, bytes: number, notes: string[]): Measurement =>
    createMeasurement({ id, description, unit: 'KB', values: [bytes / 1000], load, notes });
  return [
    size('size-start', 'bundle loaded by `start`', sumFileSizes(atStart), [
      atStart.map((path) => basename(path)).join(', '),
    ]),
    size('size-total', 'total bundle', sumFileSizes(all), [`${all.length} JavaScript files`]),
    size('size-packed', 'npm package, packed', packed.size, [
      `unpacked ${(packed.unpackedSize / 1000).toFixed(0)} KB in ${packed.entryCount} files`,
    ]),
  ];
}

const sumFileSizes = (paths: readonly string[]): number => paths.reduce((sum, path) => sum + statSync(path).size, 0);

/** Returns the entry point and its transitive imports, ignoring chunks left by earlier builds. */
function findReachableChunks(entry: string): string[] {
  const found = new Set([entry]);
  for (const path of found)
    for (const [, name = ''] of readFileSync(path, 'utf8').matchAll(/["'](\.{1,2}\/[\w./-]+\.js)["']/g)) {
      const chunk = join(dirname(path), name);
      if (dirname(chunk) === join(dirname(entry), 'chunks') && existsSync(chunk)) found.add(chunk);
    }
  return [...found];
}

function listStartupChunks(): Promise<string[]> {
  return withTempDir(async (folder) => {
    const list = join(folder, 'loaded');
    const preload = ['--import', join(import.meta.dirname, 'loaded-chunks.ts')];
    const server = await startServer(join(folder, 'data'), { nodeArgs: preload, env: { MENDGATE_BENCH_LOADED: list } });
    await server.child.stop();
    return [...new Set(readFileSync(list, 'utf8').trim().split('\n'))];
  });
}

const PackResult = z.tuple([z.looseObject({ size: z.int(), unpackedSize: z.int(), entryCount: z.int() })]);

/** Packs a copy, because packing the checkout would rebuild dist/ and include stale chunks. */
function measurePackage(bundle: readonly string[]): Promise<z.infer<typeof PackResult>[0]> {
  return withTempDir(async (folder) => {
    const { files } = z.looseObject({ files: z.array(z.string()) }).parse(readJson(join(root, 'package.json')));
    const included = [
      'package.json',
      ...files.filter((name) => name !== 'dist').map((name) => name.replace(/\/\*.*$/, '')),
    ];
    for (const name of included)
      if (existsSync(join(root, name))) cpSync(join(root, name), join(folder, name), { recursive: true });
    const licenseFiles = [...bundle.map((path) => `${path}.LEGAL.txt`), join(root, 'dist', 'THIRD-PARTY-LICENSES.txt')];
    for (const path of [...bundle, ...licenseFiles.filter(existsSync)])
      cpSync(path, join(folder, path.slice(root.length + 1)));
    for (const path of listConsoleFiles()) cpSync(path, join(folder, path.slice(root.length + 1)));
    const npm = spawnProcess('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: folder });
    const { code } = await waitForExit(npm, 60_000);
    if (code !== 0) throw new Error(`npm pack exited with code ${code}: ${npm.output().stderr.slice(-1000)}`);
    return PackResult.parse(JSON.parse(npm.output().stdout))[0];
  });
}

const ViteManifest = z.record(
  z.string(),
  z.looseObject({ file: z.string(), css: z.array(z.string()).default([]), assets: z.array(z.string()).default([]) }),
);
/** Returns the files of the current console build. */
function listConsoleFiles(): string[] {
  const dist = join(root, 'dist', 'console');
  const manifest = join(dist, '.vite', 'manifest.json');
  const hashedFiles = Object.values(ViteManifest.parse(readJson(manifest))).flatMap(({ file, css, assets }) => [
    file,
    ...css,
    ...assets,
  ]);
  const staticFiles = [
    'index.html',
    'docs.html',
    'first-paint.js',
    'icon.svg',
    'THIRD-PARTY-LICENSES.txt',
    '.vite/manifest.json',
  ];
  return [...new Set([...hashedFiles, ...staticFiles])].map((name) => join(dist, name));
}

const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));
