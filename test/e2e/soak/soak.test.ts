// Runs a real server under steady load and faults. The first 30% of the time has restarts. One process serves the rest,
// so that a restart cannot hide a leak. Set SOAK_MINUTES for a longer run.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as wait } from 'node:timers/promises';
import { median } from 'simple-statistics';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { type ScriptedReply, startScriptedServer } from '../../support/llm/scripted-server.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import {
  addQueueRunbook,
  approve,
  buildQueueAlert,
  configure,
  listAll,
  listApprovals,
  startQueueApi,
} from '../../support/process/load.ts';
import {
  createDataPath,
  runCli,
  type ServerProcess,
  startServerProcess,
} from '../../support/process/server-process.ts';
import { startReceiver } from '../../support/server/channels.ts';
import { buildAlertmanagerPayload } from '../../support/server/http.ts';
import { validTriage } from '../../support/server/reasoning.ts';

const durationMs = Number(process.env.SOAK_MINUTES ?? 20) * 60_000;
const alertIntervalMs = 3000;
const drainTimeoutMs = 600_000;
const restarts = ['SIGKILL', 'SIGTERM', 'SIGKILL', 'SIGKILL', 'SIGTERM', 'SIGKILL'] as const;

/** Each phase lasts ten seconds, and the list repeats. */
const phases: { llm?: ScriptedReply; channelStatus?: number; locksDatabase?: boolean }[] = [
  {},
  { llm: { status: 429, headers: { 'retry-after': '2' } }, channelStatus: 429 },
  { locksDatabase: true },
  { llm: { status: 503 } },
  { llm: { fault: 'reset' } },
  {},
  { llm: { fault: 'hang' } },
];

async function startSoak() {
  const faults: { current: (typeof phases)[number] } = { current: {} };
  const api = await startQueueApi();
  const channel = await startReceiver();
  const triage = { ...validTriage, likelyFalsePositive: false, sources: [] };
  const model = await startScriptedServer(() => faults.current.llm ?? { json: triage });
  onTestFinished(model.close);
  for (const [name, value] of Object.entries(model.env)) vi.stubEnv(name, value);
  // V8 otherwise doubles its young generation at an arbitrary time, which looks like a leak in resident memory.
  vi.stubEnv(
    'NODE_OPTIONS',
    `--expose-gc --max-semi-space-size=16 --import ${new URL('memory-probe.ts', import.meta.url)}`,
  );
  const data = createDataPath();
  const args = ['--demo', '--default-config', writeFastConfig()];
  const start = () => startServerProcess(data, args);
  const soak = { server: await start(), start, faults, api, channel, model, endsAt: Date.now() + durationMs };
  onTestFinished(async () => void (await soak.server.kill('SIGKILL')));
  await addQueueRunbook(soak.server, api.spec);
  await configure(soak.server, 'PUT', 'credentials/channel-events', { type: 'token', value: 'A'.repeat(44) });
  await configure(soak.server, 'PUT', 'channels/events', {
    type: 'webhook',
    url: channel.url,
    credential: 'channel-events',
  });
  console.log(`data directory: ${data}`);
  return soak;
}
type Soak = Awaited<ReturnType<typeof startSoak>>;

/** Sends each alert until it is accepted, as Alertmanager does. A third have a fix; the others go to a human. */
async function sendAlerts(soak: Soak): Promise<{ count: number; queues: string[] }> {
  const queues: string[] = [];
  let count = 0;
  for (; Date.now() < soak.endsAt; count++) {
    const name = `soak-${count}`;
    const hasFix = count % 3 === 0;
    if (hasFix) queues.push(name);
    const payload = hasFix ? buildQueueAlert(name) : buildAlertmanagerPayload({ namespace: name, deployment: name });
    await expect.poll(() => soak.server.sendAlert(payload), { timeout: 120_000, interval: 1000 }).toBe(202);
    // A failure during a restart is retried with the next alert.
    await approveAll(soak.server).catch(() => undefined);
    await wait(alertIntervalMs);
  }
  return { count, queues };
}

/** Approves plans, but never repeats a step whose result is unknown. */
async function approveAll(server: ServerProcess): Promise<void> {
  for (const request of await listApprovals(server)) {
    const rejection = { verdict: 'rejected', planHash: request.planHash };
    if (request.confirmation === undefined) await approve(server, request);
    else await server.send('POST', `/api/v1/approvals/${request.name}/decision`, rejection);
  }
}

async function injectFaults(soak: Soak): Promise<void> {
  for (let index = 0; Date.now() < soak.endsAt; index++) {
    const phase = phases[index % phases.length] ?? {};
    soak.faults.current = phase;
    soak.channel.reply.status = phase.channelStatus ?? 200;
    if (phase.locksDatabase) await holdWriteLock(soak.server);
    await wait(10_000);
  }
  soak.faults.current = {};
  soak.channel.reply.status = 200;
}

/** Throttles the store: the server's writes time out after two seconds. */
async function holdWriteLock(server: ServerProcess): Promise<void> {
  const isRunning = await server.get('/healthz').catch(() => false);
  if (!isRunning) return;
  using database = new DatabaseSync(join(server.data, 'mendgate.db'), { timeout: 30_000 });
  database.exec('BEGIN IMMEDIATE');
  await wait(3000);
}

async function restartRepeatedly(soak: Soak): Promise<void> {
  for (const signal of restarts) {
    await wait((durationMs * 0.3) / restarts.length);
    await soak.server.kill(signal);
    // Startup fails if it coincides with the write lock. A supervisor would try again.
    soak.server = await soak.start().catch(soak.start);
  }
}

/** Returns the median memory use, in MB, in the second and the last quarter of a process. The first is warm-up. */
function measureMemory(server: ServerProcess) {
  const samples = [...server.output().matchAll(/soak-memory (\d+) (\d+)/g)];
  const size = Math.ceil(samples.length / 4);
  const summarize = (part: typeof samples) => ({
    heap: median(part.map(([, heap]) => Number(heap) / 1e6)),
    rss: median(part.map(([, , rss]) => Number(rss) / 1e6)),
  });
  return { early: summarize(samples.slice(size, 2 * size)), late: summarize(samples.slice(-size)) };
}

test('loses nothing and keeps memory flat', { timeout: durationMs + 3 * drainTimeoutMs }, async () => {
  const soak = await startSoak();
  const [sent] = await Promise.all([sendAlerts(soak), injectFaults(soak), restartRepeatedly(soak)]);
  const { server, api, channel, model } = soak;
  writeFileSync(join(server.data, 'soak.log'), server.output());
  const memory = measureMemory(server);
  console.log({ alerts: sent.count, fixes: sent.queues.length, llmCalls: model.requests.length, memory });

  const drain = { timeout: drainTimeoutMs, interval: 3000 };
  const incidents = await vi.waitFor(async () => {
    await approveAll(server);
    const all = await listAll<Incident>(server, 'incidents');
    expect(all.filter(({ status }) => ['open', 'waiting', 'running'].includes(status))).toEqual([]);
    return all.filter(({ namespace }) => namespace !== 'shop');
  }, drain);
  expect.soft(incidents.reduce((sum, { alerts }) => sum + alerts, 0)).toBe(sent.count);
  expect.soft(await listAll(server, 'dead-letters')).toEqual([]);

  // A kill during a step leaves its result unknown, and the incident goes to a human.
  const recovered = incidents.filter(({ status }) => status === 'recovered').length;
  const fixes = api.listWrites();
  console.log({ incidents: incidents.length, recovered, executed: fixes.length });
  expect.soft(fixes).toEqual([...new Set(fixes)]);
  expect.soft(fixes.length).toBeGreaterThanOrEqual(recovered);
  expect.soft(recovered).toBeGreaterThanOrEqual(sent.queues.length - restarts.length);
  expect.soft(await runCli(['--data', server.data, 'audit', 'verify'])).toMatchObject({ code: 0 });
  expect.soft(memory.late.heap / memory.early.heap).toBeLessThan(1.05);
  expect.soft(memory.late.rss / memory.early.rss).toBeLessThan(1.2);

  const isAnnounced = ({ id }: Incident) =>
    channel.received.some(({ raw, status }) => status === 200 && raw.includes(id));
  await expect.poll(() => incidents.filter((incident) => !isAnnounced(incident)), drain).toEqual([]);
});
