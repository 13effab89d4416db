import { join } from 'node:path';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { withTempDir } from './support/process.ts';
import { startBareServer, startServer } from './support/server.ts';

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
