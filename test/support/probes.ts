import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json, text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import pLimit from 'p-limit';
import { onTestFinished, vi } from 'vitest';
import { systemClock } from '../../src/adapters/shared/system-clock.ts';
import type { Review, ServiceFixRequest } from '../../src/contracts/probes/review.ts';
import type { Ports } from '../../src/core/platform/ports/ports.ts';
import { parseManifest } from '../../src/core/probes/manifest.ts';
import { listApprovedActions } from '../../src/core/probes/plan.ts';
import { runProbes } from '../../src/core/probes/run-probes.ts';
import { defaultTenant as tenant } from '../../src/runtime/local/bootstrap.ts';
import { openSettings } from '../../src/runtime/local/probes/offline.ts';
import { createProbePorts } from '../../src/runtime/local/probes/ports.ts';

const id = '01JFX3Q8Z5N2V7K4M6T9B0C1DE';

/** Starts an HTTP server for one test and returns its URL. */
export async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Sets environment variables for one test. */
export function setEnvironment(variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

/** Probes services with the real adapters and the default settings. */
export function probe(services: object[], variables: Record<string, string> = {}) {
  const { settings, close } = openSettings({ data: '/nonexistent' });
  const ports = { clock: systemClock, settings, ...createProbePorts({ docker: true, variables }) };
  const manifest = parseManifest(JSON.stringify({ services }), 'test', variables);
  return runProbes(ports, { tenant, id, manifest }).finally(close);
}

/** Probes services and returns the requests that `apply` sends if every fix is approved. */
export async function buildFixRequests(ports: Ports, services: object[]): Promise<ServiceFixRequest[]> {
  const manifest = parseManifest(JSON.stringify({ services }), 'test', {});
  const { report } = await runProbes(ports, { tenant, id, manifest });
  const review: Review = {};
  for (const issue of report.issues)
    review[issue.id] = { verdict: 'approved', fixes: [...issue.fixes.keys()], at: report.at };
  return listApprovedActions(manifest, report, review).map((action) => ({
    ...action,
    report: id,
    manifestHash: 'a'.repeat(64),
  }));
}

const mebibyte = 2 ** 20;
const containerDefaults = {
  Status: 'running',
  ExitCode: 0,
  OOMKilled: false,
  StartedAt: '2020-01-01T00:00:00.000Z',
  Health: { Status: '' },
  Memory: 64 * mebibyte,
  MemorySwap: 128 * mebibyte,
  /** With a lower limit, the container is killed when it starts. */
  neededMebibytes: 0,
  log: '',
};
type Container = typeof containerDefaults & { Id: string; name: string };

const stats = {
  cpu_stats: { cpu_usage: { total_usage: 300 }, system_cpu_usage: 2000, online_cpus: 2 },
  precpu_stats: { cpu_usage: { total_usage: 100 }, system_cpu_usage: 1000 },
  memory_stats: { usage: 40 * mebibyte, stats: { inactive_file: 8 * mebibyte } },
  networks: { eth0: { rx_bytes: 3 * mebibyte, tx_bytes: mebibyte } },
};

/**
 * Starts a stand-in for the Docker Engine API and sets `DOCKER_HOST`. `writes` lists every request other than GET.
 * It is for tests of the workflow around a fix. Docker's own behavior is tested in test/e2e/node/containers.test.ts.
 */
export async function startDockerStandIn(states: Record<string, Partial<Container>>) {
  const containers = Object.entries(states).map(([name, state]): Container => {
    return { ...containerDefaults, name, Id: createHash('sha256').update(name).digest('hex'), ...state };
  });
  const writes: string[] = [];
  const url = await serve(async (request, response) => {
    const [, , key = '', operation] = (request.url ?? '').split(/[/?]/);
    const send = (status: number, body?: object) => response.writeHead(status).end(JSON.stringify(body));
    const container = containers.find(({ name }) => name === key) ?? containers.find(({ Id }) => Id.startsWith(key));
    if (request.method !== 'GET') writes.push(`${operation} ${container?.name}`);
    if (container === undefined) return send(404, { message: 'No such container' });
    const { Id, name, log } = container;
    if (operation === 'json')
      return send(200, { Id, Name: `/${name}`, Config: { Image: name }, State: container, HostConfig: container });
    if (operation === 'logs') return response.end(Buffer.concat(log.split(/(?<=\n)/).map(toFrame)));
    if (operation === 'stats') return send(200, stats);
    if (operation === 'update') {
      Object.assign(container, await json(request));
      return send(container.Memory > container.MemorySwap ? 409 : 200, {});
    }
    if (operation === 'start' && (await text(request)).length > 2) return send(400, { message: 'start takes no body' });
    Object.assign(container, operation === 'stop' ? { Status: 'exited' } : start(container));
    return send(204);
  });
  setEnvironment({ DOCKER_HOST: url.replace('http:', 'tcp:') });
  return {
    containers,
    writes,
    wrapPorts: (ports: Ports): Ports => ({ ...ports, ...createProbePorts({ dockerExecutor: true }) }),
  };
}

function start({ Memory, neededMebibytes, StartedAt }: Container): Partial<Container> {
  const OOMKilled = Memory < neededMebibytes * mebibyte;
  const later = new Date(Date.parse(StartedAt) + 1000).toISOString();
  return {
    Status: OOMKilled ? 'exited' : 'running',
    OOMKilled,
    ExitCode: OOMKilled ? 137 : 0,
    Health: { Status: '' },
    StartedAt: later,
  };
}

function toFrame(line: string): Buffer {
  const header = Buffer.from([2, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(Buffer.byteLength(line), 4);
  return Buffer.concat([header, Buffer.from(line)]);
}

/** Serves with two workers that each take three seconds, and counts the requests. `most` were open at once. */
export async function serveSlowly() {
  const workers = pLimit(2);
  const load = { received: 0, open: 0, most: 0 };
  const url = await serve(async (_request, response) => {
    load.received++;
    load.most = Math.max(load.most, ++load.open);
    await workers(() => setTimeout(3000));
    load.open--;
    response.end();
  });
  return { url, load };
}
