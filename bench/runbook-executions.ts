import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ApprovalList } from '../src/contracts/api/approvals.ts';
import type { Execution, ExecutionList } from '../src/contracts/api/executions.ts';
import { startOpenSsh } from '../test/support/connectors/servers.ts';
import { writeFastConfig } from '../test/support/process/fast-config.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { pollUntil, spawnNode, withTempDir } from './support/process.ts';
import { type BenchServer, startServer } from './support/server.ts';

const count = 100;
const patience = { timeoutMs: 180_000, intervalMs: 1000 };

/** `tail -f` prints its output and then runs until the benchmark's flag process ends. */
const buildRunbook = (pid: number) => `
name: wait
title: Print output and wait
connection: host
steps:
  - name: Wait
    run: seq 10000; tail --pid=${pid} -s 2 -f /dev/null
    timeoutSeconds: 90
verification:
  - { name: Reachable, run: 'true', expect: result.exitCode == 0 }
`;

/** Measures the server's peak memory while 100 runbooks each have a command running on OpenSSH. Target: 500 MB. */
export async function benchmarkRunbookExecutions(): Promise<Measurement> {
  const load = await sampleSystemLoad();
  const ssh = await startOpenSsh();
  const config = writeFastConfig({ recovery: { stabilityWindowSeconds: 1 } });
  const { before, peak } = await withTempDir(async (folder) => {
    const server = await startServer(join(folder, 'data'), { args: ['--default-config', config] });
    return measure(server, ssh).finally(() => server.child.stop());
  }).finally(async () => {
    rmSync(config, { recursive: true });
    await ssh.stop();
  });
  return createMeasurement({
    id: 'runbook-executions',
    description: `peak server RSS with ${count} concurrent SSH runbooks`,
    unit: 'MB',
    values: [peak],
    baseline: { description: 'the same server before the first run', values: [before] },
    target: { max: 500 },
    load,
  });
}

async function measure(server: BenchServer, ssh: Awaited<ReturnType<typeof startOpenSsh>>) {
  const { host, port, username, hostKey, privateKey } = ssh;
  const flag = spawnNode(['-e', 'setTimeout(() => {}, 600_000)']);
  const listExecutions = async () => (await server.get<ExecutionList>('/api/v1/executions?limit=200')).items;
  const before = readPeakMegabytes(server);
  try {
    await send(server, 'PUT', 'credentials/key', { type: 'ssh-key', value: privateKey });
    await send(server, 'PUT', 'connections/host', { type: 'ssh', host, port, username, hostKey, credential: 'key' });
    await send(server, 'POST', 'runbooks', { source: buildRunbook(flag.pid) });
    await send(server, 'POST', 'runbooks/wait/active', { version: 1 });
    await startAll(server);
    for (const { incident, id } of await listExecutions()) {
      const isRunning = ({ steps: [step] }: Execution) => (step?.outcome === 'started' && step.log !== '') || undefined;
      await pollUntil(
        'live output',
        () => server.get<Execution>(`/api/v1/incidents/${incident}/executions/${id}`).then(isRunning),
        patience,
      );
    }
  } finally {
    await flag.stop();
  }
  const outcomes = await pollUntil(
    'all verdicts',
    async () => {
      const all = (await listExecutions()).map(({ outcome }) => outcome);
      return all.includes('pending') ? undefined : all;
    },
    patience,
  );
  // The check never failed, so it cannot confirm a recovery.
  assert.deepEqual(new Set(outcomes), new Set(['looks_healthy']));
  return { before, peak: readPeakMegabytes(server) };
}

async function startAll(server: BenchServer): Promise<void> {
  for (let run = 0; run < count; run++) await send(server, 'POST', 'executions', { runbook: 'wait' });
  const requests = await pollUntil(
    'the approval requests',
    async () => {
      const { items } = await server.get<ApprovalList>('/api/v1/approvals?limit=200');
      const runs = items.filter(({ plan }) => plan.runbook !== undefined);
      return runs.length === count ? runs : undefined;
    },
    patience,
  );
  await Promise.all(
    requests.map(({ name, planHash }) =>
      send(server, 'POST', `approvals/${name}/decision`, { verdict: 'approved', planHash }),
    ),
  );
}

async function send({ address, data }: BenchServer, method: string, path: string, body: object): Promise<void> {
  const token = readFileSync(join(data, 'owner.token'), 'utf8').trim();
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const response = await fetch(`${address}/api/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
}

const readPeakMegabytes = ({ child }: BenchServer): number =>
  (Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[1]) * 1024) / 1e6;
