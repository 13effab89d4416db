import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import { createKubernetesCluster } from '../../../src/adapters/kubernetes/cluster.ts';
import { defaultLimits, serverLimits } from '../../../src/adapters/kubernetes/connection.ts';

/** A server that accepts requests and never answers, unless `answer` does. */
export async function startHangingServer(
  answer: (request: IncomingMessage, response: ServerResponse) => void = () => {},
) {
  const requests: string[] = [];
  const waiting = new Set<ServerResponse>();
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    waiting.add(response.once('close', () => waiting.delete(response)));
    answer(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, waiting };
}

/** Connects the real Kubernetes client. By default, no request times out during a test. */
export const connectToCluster = (server: string, requestMs = 3_600_000) =>
  createKubernetesCluster(
    { server, description: 'a test', credentials: async () => ({}) },
    { ...defaultLimits, ...serverLimits, requestMs, maxAttempts: 1 },
  );
