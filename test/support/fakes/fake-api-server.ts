import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import type { RequestLimits } from '../../../src/adapters/kubernetes/connection.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';

export interface RecordedRequest {
  method: string;
  url: URL;
  headers: IncomingMessage['headers'];
  body: string;
  /** Identifies the connection. */
  port: number | undefined;
}
export interface FakeResponse {
  status?: number;
  headers?: Record<string, string | string[]>;
  /** Strings and bytes are sent unchanged. Other values are sent as JSON. */
  body?: unknown;
}
/** Returns a response, or undefined to leave the raw response to the handler (to stall or disconnect). */
export type RequestHandler = (
  request: RecordedRequest,
  requestNumber: number,
  response: ServerResponse,
) => FakeResponse | undefined;

export const status = (code: number, reason: string, message: string, details: object = {}): FakeResponse => ({
  status: code,
  body: { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', message, reason, details, code },
});
export const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'cart', namespace: 'shop' } };

/** Starts a fake API server and connects to it through a kubeconfig file. */
export async function connectToFakeServer(
  handler: RequestHandler,
  limits: Partial<RequestLimits> = {},
): Promise<{ cluster: Cluster; requests: RecordedRequest[] }> {
  const { port, requests } = await startFakeServer(handler);
  const path = await writeKubeconfig({ server: `http://127.0.0.1:${port}`, user: { token: 't0ken' } });
  const config = { kind: 'kubeconfig', id: 'main', path, reader: 'main', executor: 'main' } as const;
  const clusters = createKubernetesClusters([config], { backoffMs: 1, ...limits });
  return { cluster: await clusters.open('main', 'reader'), requests };
}

export async function startFakeServer(handler: RequestHandler): Promise<{ port: number; requests: RecordedRequest[] }> {
  const requests: RecordedRequest[] = [];
  const server = createServer(async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    const url = new URL(request.url ?? '/', 'http://server');
    const recorded = {
      method: request.method ?? '',
      url,
      headers: request.headers,
      body,
      port: request.socket.remotePort,
    };
    requests.push(recorded);
    const result = handler(recorded, requests.length, response);
    if (result === undefined) return;
    const { status: code = 200, headers = {}, body: payload = '' } = result;
    const raw = typeof payload === 'string' || payload instanceof Uint8Array;
    response.writeHead(code, { ...(!raw && { 'content-type': 'application/json' }), ...headers });
    response.end(raw ? payload : JSON.stringify(payload));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  return { port: typeof address === 'object' && address !== null ? address.port : 0, requests };
}

export async function writeKubeconfig(options: { server: string; user: object; cluster?: object; files?: object }) {
  const dir = await mkdtemp(join(tmpdir(), 'mendgate-kubeconfig-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  for (const [name, text] of Object.entries(options.files ?? {})) await writeFile(join(dir, name), text);
  const path = join(dir, 'config');
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'c', cluster: { server: options.server, ...options.cluster } }],
    users: [{ name: 'u', user: options.user }],
    contexts: [{ name: 'main', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'main',
  };
  await writeFile(path, JSON.stringify(config));
  return path;
}
