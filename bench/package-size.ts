import { readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { readBuildRecord, targets } from '../tools/build-record.js';
import { writePackage } from '../tools/package.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { spawnProcess, waitForExit, withTempDir } from './support/process.ts';
import { root, startServer } from './support/server.ts';

/** Measures the sizes of the bundle and the npm package. */
export async function benchmarkPackageSize(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const all = readBuildRecord(targets.bundle)
    .files.filter((name) => name.endsWith('.js'))
    .map((name) => join(root, 'dist', name));
  const atStart = await listStartupChunks();
  const packed = await measurePackage();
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

function measurePackage(): Promise<z.infer<typeof PackResult>[0]> {
  return withTempDir(async (folder) => {
    await writePackage(folder);
    const npm = spawnProcess('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: folder });
    const { code } = await waitForExit(npm, 60_000);
    if (code !== 0) throw new Error(`npm pack exited with code ${code}: ${npm.output().stderr.slice(-1000)}`);
    return PackResult.parse(JSON.parse(npm.output().stdout))[0];
  });
}
