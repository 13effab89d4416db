import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { pollUntil, withTempDir } from './support/process.ts';
import { startBareServer, startServer } from './support/server.ts';

const runs = 3;
const idleMs = 30_000;

/** Measures the resident memory of an idle server with the demo incident awaiting approval. Target: 200 MB. */
export async function benchmarkIdleMemory(): Promise<Measurement> {
  const load = await sampleSystemLoad();
  // Runs can overlap because CPU contention does not affect idle memory.
  const samples = await Promise.all(Array.from({ length: runs }, measureOnce));
  return createMeasurement({
    id: 'idle-memory',
    description: 'server RSS after 30 s idle',
    unit: 'MB',
    values: samples.map(({ server }) => server),
    baseline: { description: 'bare Node HTTP server', values: samples.map(({ baseline }) => baseline) },
    target: { max: 200 },
    load,
  });
}

function measureOnce(): Promise<{ server: number; baseline: number }> {
  return withTempDir(async (folder) => {
    const baseline = await startBareServer();
    try {
      const server = await startServer(join(folder, 'data'));
      try {
        await pollUntil(
          'the demo approval request',
          async () => hasPendingApproval(await server.get('/api/v1/approvals')),
          {
            timeoutMs: 90_000,
            intervalMs: 250,
          },
        );
        await wait(idleMs);
        return { server: readRssMegabytes(server.child.pid), baseline: readRssMegabytes(baseline.child.pid) };
      } finally {
        await server.child.stop();
      }
    } finally {
      await baseline.child.stop();
    }
  });
}

function hasPendingApproval(page: unknown): true | undefined {
  const { items } = page as { items: { status: string }[] };
  return items.some(({ status }) => status === 'pending') ? true : undefined;
}

/** Returns the resident memory of a process. */
function readRssMegabytes(pid: number): number {
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  if (kilobytes === undefined) throw new Error(`Cannot read VmRSS of process ${pid}. This benchmark requires Linux.`);
  return (Number(kilobytes) * 1024) / 1e6;
}
