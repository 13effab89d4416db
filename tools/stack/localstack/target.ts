// The demo on LocalStack: the profile in lib/localstack.ts, and stand-ins for what that omits.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { getRequestListener } from '@hono/node-server';
import { Hono } from 'hono';
import { mount } from 'hono/mount';
import { proxy } from 'hono/proxy';
import { localStackAccount } from '../../../lib/context.ts';
import type { DemoTarget, Services } from '../demo/deployment.ts';
import { exposeUrl, type Host, listen, loopback } from '../demo/listen.ts';
import type { Email } from '../demo/mailbox.ts';
import { repeat } from '../demo/repeat.ts';
import type { Emulator } from '../deploy.ts';
import { createHttpApi } from './http-api.ts';
import { removeEarlierDemo, removeEarlierOutages } from './remove.ts';
import { createSesApi } from './ses.ts';
import { createWebSocketApi } from './websocket-api.ts';

/**
 * Returns where containers reach this machine. Docker Engine on Linux has a bridge here. Docker Desktop has it in a
 * virtual machine, and forwards `host.docker.internal` to the loopback address.
 */
export function findDockerHost(): Host {
  const address = networkInterfaces().docker0?.find(({ family }) => family === 'IPv4')?.address;
  return address === undefined ? { ...loopback, name: 'host.docker.internal' } : { address, name: address };
}

/**
 * Describes a running LocalStack to `deployDemo`.
 *
 * @param options.hostAddress - The local IP address that the functions can reach. By default it is detected.
 * @throws Error if no LocalStack answers at the endpoint.
 */
export async function openLocalStackTarget(
  { endpoint, region, hostAddress }: { endpoint: string; region: string; hostAddress?: string | undefined },
  services: Services,
  cleanup: AsyncDisposableStack,
): Promise<DemoTarget> {
  const health = await fetch(`${endpoint}/_localstack/health`, { signal: AbortSignal.timeout(30_000) }).catch(() => {});
  if (!health?.ok)
    throw new Error(`No LocalStack answers at ${endpoint}. Start it as in docs/guides/aws-emulator.md#localstack.`);
  const emulator = { endpoint, region, dir: mkdtempSync(join(tmpdir(), 'mendgate-stack-')) };
  cleanup.defer(() => rmSync(emulator.dir, { recursive: true, force: true }));
  await removeEarlierOutages(emulator);
  const host = hostAddress === undefined ? findDockerHost() : { address: hostAddress, name: hostAddress };
  return { emulator, host, prepare: (demo) => prepare(emulator, host, services, demo) };
}

async function prepare(
  emulator: Emulator,
  host: Host,
  { awsUrl, searchUrl }: Services,
  { stack, tenant, siteUrl, issuer, invoke, cleanup }: Parameters<DemoTarget['prepare']>[0],
): ReturnType<DemoTarget['prepare']> {
  await removeEarlierDemo(emulator, stack);
  const emails: Email[] = [];
  const { forwardUpgrade, management } = createWebSocketApi(invoke);
  // Other containers can reach this server too. Only the functions know the path.
  const path = `/${randomUUID()}`;
  const callbacks = new Hono().route(path, management).route(
    path,
    createSesApi((email) => emails.push(email)),
  );
  callbacks.all(
    `${path}/*`,
    mount((raw) => proxy(awsUrl + new URL(raw.url).pathname, { raw })),
  );
  const server = createServer(getRequestListener(callbacks.fetch, { overrideGlobalObjects: false }));
  const callbackUrl = (await listen(server, cleanup, host)) + path;
  // The functions contain no native code, and Docker needs an emulator for another architecture.
  const architecture = process.arch === 'arm64' ? 'arm64' : 'x86_64';
  const openSearch = {
    endpoint: await exposeUrl(searchUrl, host, cleanup),
    arn: `arn:aws:es:${emulator.region}:${localStackAccount}:domain/demo`,
  };
  return {
    context: {
      localStack: JSON.stringify({ siteUrl, callbackUrl, architecture }),
      account: localStackAccount,
      start: 'latest',
      openSearch: JSON.stringify(openSearch),
    },
    connect() {
      // LocalStack stores schedules but does not run them.
      repeat('record changes', 60, () => invoke('change-recorder', { tenant }), cleanup);
      repeat('run the sweeper', 60, () => invoke('sweeper', { tenant }), cleanup);
      return { forwardRequest: createHttpApi(invoke, issuer), forwardUpgrade, listEmails: async () => emails };
    },
  };
}
