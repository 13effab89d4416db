import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type ApiResponse, createKubeClient } from '../../../k8s/api.ts';
import type { ControlPlane } from '../../../k8s/control-plane.ts';
import { createTimeMapper, rewriteTimestamps } from './timeline.ts';

/** A server on 127.0.0.1. */
export interface LocalServer {
  port: number;
  stop(): void;
}

/** Serves HTTPS with the API server's certificate. */
export async function serve(
  plane: ControlPlane,
  handle: (url: URL, request: IncomingMessage) => Promise<ApiResponse>,
): Promise<LocalServer> {
  const read = (file: string) => readFileSync(join(plane.dir, 'certs', file));
  const options = { cert: read('apiserver.crt'), key: read('apiserver.key'), keepAliveTimeout: 600_000 };
  const server = createServer(options, async (request, response) => {
    const url = new URL(request.url ?? '/', plane.server);
    const reply = await handle(url, request).catch((error) => ({ code: 503, text: String(error) }));
    response.writeHead(reply.code, { 'content-type': 'application/json' }).end(reply.text);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { port: (server.address() as AddressInfo).port, stop: () => server.close().closeAllConnections() };
}

/** When each phase of a run began, in epoch milliseconds. */
export interface Phases {
  installedAt: number;
  injectedAt: number;
  observedAt: number;
}

/** Fields that record when something happened. Heartbeats and fields of a spec are not among them. */
const pastTimes =
  /"(\w+Timestamp|eventTime|time|startTime|completionTime|startedAt|finishedAt|last(Transition|Update|Observed|Schedule|Successful|Scale)Time)":"[^"]+"/g;

/** Makes the installation nine days old and the fault 18 minutes old. Times after the alert stay real. */
function ageTimestamps(json: string, phases: Phases): string {
  const toPast = createTimeMapper({ ...phases, at: phases.observedAt, minutes: 18 });
  const mapTime = (real: number) => (real >= phases.observedAt ? real : toPast(real));
  return json.replace(pastTimes, (field) => rewriteTimestamps(field, mapTime));
}

/**
 * Starts the proxy through which Mendgate reaches the API server. Requests keep their credentials and bodies. Responses
 * get simulated container logs and older timestamps, because diagnosis gives new pods up to 15 minutes to start.
 *
 * @returns The server and the path of a kubeconfig for it.
 */
export async function startProxy(
  plane: ControlPlane,
  phases: Phases,
  readLog: (namespace: string, pod: string, previous: boolean) => string,
): Promise<LocalServer & { kubeconfig: string }> {
  const forward = createKubeClient(plane.kubeconfigs.reader);
  const server = await serve(plane, async (url, request) => {
    const { authorization = '', 'content-type': type = 'application/json' } = request.headers;
    const body = (await text(request)) || undefined;
    const reply = await forward(request.method ?? 'GET', url.pathname + url.search, body, {
      type,
      headers: { authorization },
    });
    const [, namespace, pod] = /namespaces\/([^/]+)\/pods\/([^/]+)\/log$/.exec(url.pathname) ?? [];
    if (namespace && pod && reply.code === 200)
      return { code: 200, text: readLog(namespace, pod, url.searchParams.has('previous')) };
    return { code: reply.code, text: ageTimestamps(reply.text, phases) };
  });
  const kubeconfig = join(plane.dir, 'proxy.kubeconfig');
  const direct = readFileSync(plane.kubeconfigs.mendgate, 'utf8');
  writeFileSync(kubeconfig, direct.replace(plane.server, `https://127.0.0.1:${server.port}`), { mode: 0o600 });
  return { ...server, kubeconfig };
}
