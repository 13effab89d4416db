import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { Incident } from '../src/contracts/incidents/incident.ts';
import { buildPodAlert, buildServerArgs, deployOutOfMemory, listAll } from '../test/e2e/storm/workloads.ts';
import { createKubeClient, startControlPlane, stopControlPlane } from '../tools/k8s/kube.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { pollUntil, withTempDir } from './support/process.ts';
import { measureRawLists } from './support/raw-lists.ts';
import { type BenchServer, deliver, startServer, withServer } from './support/server.ts';

/** `BENCH_SCALE=0.1` runs these benchmarks at a tenth of their size. */
const scale = Number(process.env.BENCH_SCALE ?? 1);
const timeoutMs = 900_000;

/** Measures the time from a delivery until every workload has an approval request, and samples the server's memory. */
export async function measurePlans(server: BenchServer, namespace: string, names: readonly string[]) {
  // Polling the API would slow the server down.
  const countPlans = () => server.child.output().stdout.split('approval required:').length - 1;
  const expected = countPlans() + names.length;
  let megabytes = 0;
  const sampler = setInterval(() => {
    megabytes = Math.max(megabytes, Number(execFileSync('ps', ['-o', 'rss=', '-p', `${server.child.pid}`])) / 1024);
  }, 250);
  const startTime = performance.now();
  try {
    await deliver(
      server,
      names.map((name) => buildPodAlert(namespace, name)),
    );
    await pollUntil('the plans', () => countPlans() >= expected || undefined, { timeoutMs, intervalMs: 10 });
    return { ms: performance.now() - startTime, megabytes };
  } finally {
    clearInterval(sampler);
  }
}

/** Makes the server print its CPU time in milliseconds on a signal. `ps` has only whole seconds on Linux. */
const cpuReporter = `data:text/javascript,process.on('SIGUSR2', () => {
  const { user, system } = process.cpuUsage();
  console.error('cpu=' + (user + system) / 1000);
})`;

function readCpuMs({ child }: BenchServer): Promise<number> {
  const list = () => [...child.output().stderr.matchAll(/^cpu=(.+)\n/gm)].map(([, ms]) => Number(ms));
  const index = list().length;
  process.kill(child.pid, 'SIGUSR2');
  return pollUntil('the CPU time', () => list()[index], { timeoutMs: 30_000, intervalMs: 5 });
}

/** Sends eight alerts one after another, and returns the server's mean CPU time for the last six. */
async function measureAlertCpu(server: BenchServer, names: readonly string[]): Promise<number> {
  for (const name of names.slice(0, 2)) await measurePlans(server, 'storm', [name]);
  const measured = names.slice(2, 8);
  const start = await readCpuMs(server);
  for (const name of measured) await measurePlans(server, 'storm', [name]);
  return ((await readCpuMs(server)) - start) / measured.length;
}

/**
 * Compares planning for 100 faults on a new server, without a group wait, with raw lists of their namespace. It also
 * measures the CPU time of a single alert in that namespace.
 */
export async function benchmarkConcurrentPlans(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const plane = await startControlPlane({ nodes: 3 });
  try {
    const names = await deployOutOfMemory(createKubeClient(plane.kubeconfigs.admin), 'storm', Math.ceil(100 * scale));
    const args = buildServerArgs(plane, 0);
    let rawMs = 0;
    for (const _ of names) rawMs += (await measureRawLists(plane.kubeconfigs.reader, 'storm')).ms;
    const all = await withServer(args, (server) => measurePlans(server, 'storm', names));
    const cpuMs = await withServer(args, (server) => measureAlertCpu(server, names), ['--import', cpuReporter]);
    return [
      createMeasurement({
        id: 'storm-plans',
        description: `${names.length} alerts to ${names.length} approval requests`,
        unit: 'ms',
        values: [all.ms],
        baseline: { description: 'raw list requests for each alert', values: [rawMs] },
        target: { maxRatio: 2 },
        load,
      }),
      createMeasurement({
        id: 'storm-memory',
        description: `peak memory for ${names.length} plans`,
        unit: 'MB',
        values: [all.megabytes],
        target: { max: 500 },
        load,
      }),
      createMeasurement({
        id: 'alert-cpu',
        description: `CPU time of one alert among ${names.length} failing workloads`,
        unit: 'ms',
        values: [cpuMs],
        load,
      }),
    ];
  } finally {
    await stopControlPlane({ dir: plane.dir });
  }
}

function queryCount(data: string, sql: string): number {
  const database = new DatabaseSync(join(data, 'mendgate.db'), { readOnly: true, timeout: 10_000 });
  try {
    return Number(database.prepare(sql).get()?.count);
  } finally {
    database.close();
  }
}

const countStored = (data: string, expression: string): number =>
  queryCount(
    data,
    `SELECT count(${expression}) AS count FROM records WHERE type = 'ALERT' AND body ->> '$.alert.namespace' = 'storm'`,
  );

/** Kills the server as soon as it has stored more alerts, while the rest are still queued. */
async function killDuringIngestion({ child, data }: BenchServer): Promise<void> {
  const countItems = () => queryCount(data, 'SELECT count(*) AS count FROM records');
  const before = countItems();
  await pollUntil('ingestion', () => countItems() > before + 100 || undefined, { timeoutMs, intervalMs: 10 });
  process.kill(child.pid, 'SIGKILL');
  await child.exited;
}

/** Sends 50,000 alerts and kills the server three times. Each alert must be stored exactly once and be counted. */
export async function benchmarkCrashRecovery(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const groupSize = 1000;
  const groups = Math.max(4, Math.ceil(50 * scale));
  const total = groups * groupSize;
  const killAfter = [1, 2, 3].map((quarter) => Math.floor((groups * quarter) / 4));
  return withTempDir(async (folder) => {
    const data = join(folder, 'data');
    let server = await startServer(data);
    try {
      const startTime = performance.now();
      const storedAtKill: string[] = [];
      for (let group = 1; group <= groups; group++) {
        const buildAlert = (_: unknown, index: number) => buildPodAlert('storm', `app${group}x${index % 5}`, index);
        await deliver(server, Array.from({ length: groupSize }, buildAlert));
        if (!killAfter.includes(group)) continue;
        await killDuringIngestion(server);
        storedAtKill.push(`${countStored(data, '*')} of ${group * groupSize}`);
        server = await startServer(data);
      }
      const isDrained = () => queryCount(data, 'SELECT count(*) AS count FROM messages') === 0 || undefined;
      await pollUntil('an empty queue', isDrained, { timeoutMs, intervalMs: 250 });
      const seconds = Math.round((performance.now() - startTime) / 1000);
      const deviation = Math.max(...(await countAlerts(server)).map((count) => Math.abs(count - total)));
      return [
        createMeasurement({
          id: 'storm-crashes',
          description: `lost or duplicated of ${total} alerts, with three SIGKILLs`,
          unit: '%',
          values: [(100 * deviation) / total],
          target: { max: 0 },
          load,
          notes: [`took ${seconds} s`, `stored when killed: ${storedAtKill.join(', ')}`],
        }),
      ];
    } finally {
      await server.child.stop();
    }
  });
}

/** Counts the alerts in three ways: as records, as distinct pods, and as the incidents report them. */
async function countAlerts(server: BenchServer): Promise<number[]> {
  const incidents = (await listAll<Incident>(server, '/api/v1/incidents')).filter(
    ({ namespace }) => namespace === 'storm',
  );
  return [
    countStored(server.data, '*'),
    countStored(server.data, "DISTINCT body ->> '$.alert.labels.pod'"),
    incidents.reduce((sum, { alerts }) => sum + alerts, 0),
  ];
}
