import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type ManagedProcess, pollUntil, spawnNode, withTempDir } from './process.ts';

export const root = join(import.meta.dirname, '..', '..');
export const launcher = join(root, 'bin', 'mendgate.js');

/** A Mendgate server running as a child process. */
export interface BenchServer {
  child: ManagedProcess;
  data: string;
  address: string;
  /** Time from spawn until /readyz returned 200. */
  readyMs: number;
  get<T>(path: string): Promise<T>;
}

/** Starts the bundled server on a free port, by default with the demo cluster. */
export async function startServer(
  data: string,
  { args = ['--demo'], nodeArgs = [] }: { args?: readonly string[]; nodeArgs?: readonly string[] } = {},
): Promise<BenchServer> {
  // A killed server leaves its old address behind.
  rmSync(join(data, 'server.json'), { force: true });
  const command = [...nodeArgs, launcher, 'start', ...args, '--data', data, '--port', '0'];
  const child = spawnNode(command, { env: { ...process.env, MENDGATE_EMBEDDINGS: 'off' } });
  try {
    // Read the address from the file. It is printed only after the demo alert has been accepted.
    const address = await pollUntil('the server address', () => readAddress(data), {
      timeoutMs: 30_000,
      intervalMs: 2,
    });
    await pollUntil('/readyz', async () => ((await fetch(`${address}/readyz`)).status === 200 ? true : undefined), {
      timeoutMs: 30_000,
      intervalMs: 2,
    });
    const readyMs = performance.now() - child.spawnedAt;
    return { child, data, address, readyMs, get: (path) => get(data, address, path) };
  } catch (error) {
    await child.stop();
    throw new Error(`The server failed to start: ${child.output().stderr.slice(-2000)}`, { cause: error });
  }
}

const readAddress = (data: string): string =>
  (JSON.parse(readFileSync(join(data, 'server.json'), 'utf8')) as { address: string }).address;

async function get<T>(data: string, address: string, path: string): Promise<T> {
  const token = readFileSync(join(data, 'owner.token'), 'utf8').trim();
  const response = await fetch(address + path, { headers: { authorization: `Bearer ${token}` } });
  if (!response.ok) throw new Error(`GET ${path}: ${response.status} ${await response.text()}`);
  return (await response.json()) as T;
}

/** Runs a server with a new data directory. */
export const withServer = <T>(
  args: readonly string[],
  use: (server: BenchServer) => Promise<T>,
  nodeArgs: readonly string[] = [],
): Promise<T> =>
  withTempDir(async (folder) => {
    const server = await startServer(join(folder, 'data'), { args, nodeArgs });
    return use(server).finally(() => server.child.stop());
  });

/** Sends one Alertmanager delivery. */
export async function deliver({ address, data }: BenchServer, alerts: readonly object[]): Promise<void> {
  const secret = readFileSync(join(data, 'secrets', 'webhook.alertmanager'), 'utf8').trim();
  const response = await fetch(`${address}/webhooks/alertmanager/alertmanager`, {
    method: 'POST',
    headers: { authorization: `Bearer ${secret}`, 'content-type': 'application/json' },
    body: JSON.stringify({ version: '4', alerts: alerts.map((alert) => ({ ...alert, status: 'firing' })) }),
  });
  const text = await response.text();
  if (response.status !== 202) throw new Error(`The webhook returned status ${response.status}: ${text}`);
}

/** The baseline: a Node HTTP server that discards the request and responds. */
const bareServerSource = `const server = require('node:http').createServer((request, response) => request.resume().on('end', () => response.writeHead(request.method === 'POST' ? 202 : 200).end('ok')));
server.listen(0, '127.0.0.1', () => console.log('listening on http://127.0.0.1:' + server.address().port));`;

/** The baseline server running as a child process. */
export interface BareServer {
  child: ManagedProcess;
  address: string;
  readyMs: number;
}

/** Starts the baseline server and waits for its first response. */
export async function startBareServer(): Promise<BareServer> {
  const child = spawnNode(['-e', bareServerSource]);
  try {
    const address = await pollUntil('the bare server', () => parseAddress(child), { timeoutMs: 30_000, intervalMs: 2 });
    await pollUntil('the first response', async () => ((await fetch(address)).status === 200 ? true : undefined), {
      timeoutMs: 30_000,
      intervalMs: 2,
    });
    return { child, address, readyMs: performance.now() - child.spawnedAt };
  } catch (error) {
    await child.stop();
    throw error;
  }
}

const parseAddress = (child: ManagedProcess): string | undefined =>
  /listening on (\S+)/.exec(child.output().stdout)?.[1];
