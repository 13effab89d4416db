import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import { expect, onTestFinished } from 'vitest';
import { createDemoMonitor, type DemoMonitor } from '../../../src/adapters/demo/monitor.ts';
import { alertSources } from '../../../src/contracts/alerts/sources.ts';
import { Problem } from '../../../src/contracts/common/errors.ts';
import { formatApprovalName } from '../../../src/core/approvals/requests.ts';
import { buildWebhookHeaders } from '../../../src/core/platform/access/auth/webhooks.ts';
import { addSamples, recordDemoChanges, recordDemoReleases } from '../../../src/runtime/local/demo/run.ts';
import { startHttpServer } from '../../../src/runtime/local/http/server.ts';
import type { PendingRequest } from './pending-approvals.ts';
import {
  createTestServer,
  findPendingApproval,
  type TestServer,
  type TestServerOptions,
  type TestUserName,
  tokenFor,
  webhookSecret,
} from './test-server.ts';

export interface TestResponse {
  status: number;
  headers: IncomingHttpHeaders;
  bytes: Buffer;
  body: { [field: string]: unknown };
}
export interface TestRequest {
  as?: TestUserName | undefined;
  /** Strings and bytes are sent unchanged. Other values are serialized as JSON. */
  body?: unknown;
  headers?: Record<string, string>;
  /** Uses chunked encoding instead of Content-Length. */
  chunked?: boolean;
}

export interface HttpTestServer extends TestServer {
  readonly address: string;
  readonly monitor: DemoMonitor;
  send(method: string, path: string, init?: TestRequest): Promise<TestResponse>;
  /** Posts to the Alertmanager webhook, by default with valid credentials. */
  deliver(body: unknown, init?: TestRequest & { path?: string }): Promise<TestResponse>;
  decide(approvalRequest: Parameters<typeof formatApprovalName>[0], init: TestRequest): Promise<TestResponse>;
  /** Shuts down the HTTP server. Idempotent. */
  stop(): Promise<void>;
  /** Sends the demo alert and runs the workflow until approval is required. */
  openApprovalRequest(): Promise<PendingRequest>;
}

/** Serves a test server on 127.0.0.1 until the test ends. Jobs run only in `drain` and `until`. */
export async function startTestServer(options: TestServerOptions = {}): Promise<HttpTestServer> {
  const server = await createTestServer(options);
  const onError = (operation: string, error: unknown) => void server.errors.push(`${operation}: ${error}`);
  const monitor = createDemoMonitor({
    demo: server.demo,
    clock: server,
    send: (payload, source) =>
      deliver(payload, {
        path: `/webhooks/${source}/${source}`,
        headers: buildWebhookHeaders(alertSources[source], webhookSecret),
      }),
    addRunbook: (path) => addSamples(server.ports, path, server.drain),
    recordChanges: () => recordDemoChanges(server.ports),
    recordReleases: (releases) => recordDemoReleases(server.ports, releases),
    wait: async (seconds) => server.advance(seconds),
  });
  const metrics = server.telemetry && { telemetry: server.telemetry, isExposed: false };
  const httpServer = await startHttpServer(server.ports, 0, onError, server.sockets, undefined, metrics, monitor);
  let stopped: Promise<void> | undefined;
  const stop = () => (stopped ??= httpServer.close());
  onTestFinished(stop);
  const send = (method: string, path: string, init: TestRequest = {}) =>
    sendRequest(httpServer.address, method, path, init);
  const deliver: HttpTestServer['deliver'] = (body, { path = '/webhooks/alertmanager/alertmanager', ...init } = {}) =>
    send('POST', path, { ...init, body, headers: { authorization: `Bearer ${webhookSecret}`, ...init.headers } });
  return {
    ...server,
    address: httpServer.address,
    monitor,
    stop,
    send,
    deliver,
    decide: (approvalRequest, init) =>
      send('POST', `/api/v1/approvals/${formatApprovalName(approvalRequest)}/decision`, init),
    async openApprovalRequest() {
      const { status } = await deliver(server.alertPayload());
      if (status !== 202) throw new Error(`the alert was rejected with HTTP ${status}`);
      return server.until('an approval request', () => findPendingApproval(server));
    },
  };
}

/** Asserts that a response is an RFC 9457 problem with a detail and a hint. */
export function expectProblem(response: TestResponse, status: number, title: string): Problem {
  expect({ status: response.status, title: response.body.title }).toEqual({ status, title });
  expect(response.headers['content-type']).toBe('application/problem+json');
  const problem = Problem.parse(response.body);
  expect(problem.status).toBe(status);
  expect(problem.type).toMatch(/^urn:mendgate:error:/);
  for (const text of [problem.detail, problem.hint]) expect(text.length).toBeGreaterThan(5);
  return problem;
}

/** Sends a request with node:http, because fetch does not allow overriding headers such as Host. */
export function sendRequest(address: string, method: string, path: string, init: TestRequest): Promise<TestResponse> {
  const { body } = init;
  const bytes =
    body === undefined
      ? undefined
      : body instanceof Uint8Array
        ? body
        : Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
  return new Promise((resolve, reject) => {
    const request = httpRequest(address + encodeURI(path).replaceAll('%25', '%'), {
      method,
      agent: false,
      headers: {
        ...(init.as !== undefined && { authorization: `Bearer ${tokenFor(init.as)}` }),
        ...(bytes !== undefined && { 'content-type': 'application/json' }),
        ...(bytes !== undefined && !init.chunked && { 'content-length': String(bytes.length) }),
        ...init.headers,
      },
    });
    let hasResponse = false;
    request.on('response', (response) => {
      hasResponse = true;
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => {
        const responseBytes = Buffer.concat(chunks);
        const json = responseBytes.length > 0 && /json/.test(response.headers['content-type'] ?? '');
        resolve({
          status: response.statusCode ?? 0,
          headers: response.headers,
          bytes: responseBytes,
          body: json ? (JSON.parse(responseBytes.toString()) as TestResponse['body']) : {},
        });
      });
    });
    // The server can respond and close during the upload. Ignore write errors after a response.
    request.on('error', (error) => {
      if (!hasResponse) reject(error);
    });
    if (bytes === undefined) return void request.end();
    if (!init.chunked) return void request.end(bytes);
    for (let offset = 0; offset < bytes.length; offset += 65_536)
      request.write(bytes.subarray(offset, offset + 65_536));
    request.end();
  });
}

/** Builds an Alertmanager payload with one alert per label set. */
export const buildAlertmanagerPayload = (...labels: Record<string, string>[]): unknown => ({
  version: '4',
  status: 'firing',
  alerts: labels.map((labelSet) => ({
    status: 'firing',
    labels: { alertname: 'KubePodCrashLooping', severity: 'critical', ...labelSet },
    annotations: { summary: 'Pod is crash looping.' },
    startsAt: '2026-03-01T07:59:00Z',
  })),
});
