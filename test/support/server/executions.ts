import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { Execution, ExecutionList } from '../../../src/contracts/api/executions.ts';
import { formatApprovalName } from '../../../src/core/approvals/requests.ts';
import { buildAlertmanagerPayload, startTestServer } from './http.ts';
import type { PendingRequest } from './pending-approvals.ts';
import { findEndedIncident, findPendingApproval, type TestServerOptions } from './test-server.ts';

/** Starts a test server with short verification, and adds helpers for one incident that runs a runbook. */
export async function startRunbookServer({ config = (defaults) => defaults, ...options }: TestServerOptions = {}) {
  const server = await startTestServer({
    ...options,
    config: (defaults) => config({ ...defaults, recovery: { ...defaults.recovery, checkIntervalSeconds: 60 } }),
  });
  async function call(method: string, path: string, body?: object) {
    const response = await server.send(method, `/api/v1/${path}`, { as: 'owner', body });
    expect(response.status, response.bytes.toString()).toBeLessThan(300);
    return response.body;
  }
  async function execution(): Promise<Execution> {
    const [item] = ExecutionList.parse(await call('GET', 'executions')).items;
    if (item === undefined) throw new Error(`no runbook ran: ${(await server.incident()).reason}`);
    return Execution.parse(await call('GET', `incidents/${item.incident}/executions/${item.id}`));
  }
  const advance = () =>
    server.until('a request or the end', async () => (await findPendingApproval(server)) ?? findEndedIncident(server));
  async function answer(request: PendingRequest, verdict = 'approved'): Promise<void> {
    const { planHash, userSteps } = request;
    const response = await (userSteps && verdict === 'approved'
      ? server.send('POST', `/api/v1/approvals/${formatApprovalName(request)}/report`, {
          as: 'ada',
          body: { planHash },
        })
      : server.decide(request, { as: 'ada', body: { verdict, planHash } }));
    expect(response.status, response.bytes.toString()).toBeLessThan(300);
  }
  return {
    ...server,
    call,
    execution,
    answer,
    async activate(source: string): Promise<void> {
      const { name, version } = await call('POST', 'runbooks', { source });
      await call('POST', `runbooks/${name}/active`, { version });
    },
    /** Adds the writable connection `main`. */
    async connect(spec: object, credential?: { type: string; value: string }): Promise<void> {
      if (credential) await call('PUT', 'credentials/main', credential);
      await call('PUT', 'connections/main', { readOnly: false, ...(credential && { credential: 'main' }), ...spec });
    },
    alert: (alertname: string, labels: Record<string, string> = {}) =>
      server.deliver(buildAlertmanagerPayload({ alertname, connection: 'main', ...labels })),
    async nextRequest(): Promise<PendingRequest> {
      const next = await advance();
      if ('planHash' in next) return next;
      throw new Error(`the incident ended: ${next.reason}`);
    },
    /** Approves every request, or reports its steps as run, until the incident ends, and checks the outcome. */
    async finish(outcome = 'recovered'): Promise<Execution> {
      for (let next = await advance(); 'planHash' in next; next = await advance()) await answer(next);
      const result = await execution();
      expect(result.remediation.outcome, result.remediation.reason).toBe(outcome);
      return result;
    },
  };
}

/** Serves a JSON API. `respond` gets each request as `METHOD path body`; without a result, the status is 500. */
export async function startApi(respond: (request: string, response: ServerResponse) => unknown) {
  const requests: string[] = [];
  const server = createServer(async (request, response) => {
    const line = `${request.method} ${request.url} ${await text(request)}`.trim();
    requests.push(line);
    const body = await respond(line, response);
    response.writeHead(body === undefined ? 500 : 200, { connection: 'close' }).end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server[Symbol.asyncDispose]());
  const spec = { type: 'http', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  return { spec, requests, listWrites: () => requests.filter((line) => !line.startsWith('GET')) };
}
