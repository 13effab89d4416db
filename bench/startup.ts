import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { withTempDir } from './support/process.ts';
import { root, startBareServer, startServer } from './support/server.ts';

const runs = 5;

/** Measures the time from spawn until /readyz returns 200, including creation of the database and keys. */
export async function benchmarkStartup(): Promise<Measurement> {
  const load = await sampleSystemLoad();
  const values: number[] = [];
  const baseline: number[] = [];
  // Alternate with the baseline so that system load affects both. The first pair warms the file cache.
  for (let run = 0; run <= runs; run += 1) {
    const bare = await startBareServer();
    await bare.child.stop();
    const readyMs = await withTempDir(async (folder) => {
      const server = await startServer(join(folder, 'data'));
      await server.child.stop();
      return server.readyMs;
    });
    if (run === 0) continue;
    values.push(readyMs);
    baseline.push(bare.readyMs);
  }
  return createMeasurement({
    id: 'ready',
    description: 'server startup until ready',
    unit: 'ms',
    values,
    baseline: { description: 'bare Node HTTP server', values: baseline },
    load,
  });
}

/** Measures the CPU time of `mendgate --help` in this checkout, including the check that the build is current. */
export async function benchmarkHelp(): Promise<Measurement> {
  const load = await sampleSystemLoad();
  const values: number[] = [];
  const baseline: number[] = [];
  for (let run = 0; run <= 3 * runs; run += 1) {
    const bareMs = measureCpuMs(['--eval', '0']);
    const helpMs = measureCpuMs([join(root, 'bin', 'mendgate.js'), '--help']);
    if (run === 0) continue;
    values.push(helpMs);
    baseline.push(bareMs);
  }
  return createMeasurement({
    id: 'help',
    description: 'CPU time of mendgate --help',
    unit: 'ms',
    values,
    baseline: { description: 'bare Node', values: baseline },
    target: { maxRatio: 5 },
    load,
  });
}

/** Returns the user and system time of a Node process. Node does not report that of a child, so Bash measures it. */
function measureCpuMs(args: readonly string[]): number {
  const script = 'TIMEFORMAT="%3U %3S"; time "$@" >/dev/null 2>&1';
  const { status, stderr } = spawnSync('bash', ['-c', script, 'bash', process.execPath, ...args], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`node ${args.join(' ')} exited with code ${status}`);
  return stderr.split(' ').reduce((sum, seconds) => sum + 1000 * Number(seconds.replace(',', '.')), 0);
}
