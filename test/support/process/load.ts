// A workload for a real server process. Each alert names a queue, and its fix is one POST that a test can count.
import { expect } from 'vitest';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import { startApi } from '../server/executions.ts';
import { buildAlertmanagerPayload } from '../server/http.ts';
import type { ServerProcess } from './server-process.ts';

const runbook = `
name: drain
title: Drain a queue
match: { alerts: [QueueStuck] }
connection: main
parameters:
  queue: { from: alert.labels.service, pattern: '[a-z0-9-]+' }
steps:
  - name: Drain
    http: { method: POST, url: '/drain/\${{ params.queue }}' }
    rollback: { http: { method: POST, url: '/refill/\${{ params.queue }}' } }
verification:
  - { name: Healthy, http: { url: '/health/\${{ params.queue }}' }, expect: result.json.ok }
`;

/** Sends a request that must succeed. */
export async function configure(server: ServerProcess, method: 'POST' | 'PUT', path: string, body: object) {
  const response = await server.send(method, `/api/v1/${path}`, body);
  expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
}

/** Starts the API of the queues. A queue is healthy once it has been drained, while `isUp` allows that. */
export async function startQueueApi(isUp = () => true) {
  const api = await startApi((request): object => ({
    ok: isUp() && api.requests.includes(request.replace('GET /health/', 'POST /drain/')),
  }));
  return api;
}

/** Activates the runbook on a connection with a stored credential. */
export async function addQueueRunbook(server: ServerProcess, connection: object): Promise<void> {
  await configure(server, 'PUT', 'credentials/main', { type: 'token', value: 'token-of-the-queue-api' });
  await configure(server, 'PUT', 'connections/main', { readOnly: false, credential: 'main', ...connection });
  await configure(server, 'POST', 'runbooks', { source: runbook });
  await configure(server, 'POST', 'runbooks/drain/active', { version: 1 });
}

export const buildQueueAlert = (service: string): unknown =>
  buildAlertmanagerPayload({ alertname: 'QueueStuck', severity: 'warning', service });

/** Reads every page of a list. */
export async function listAll<T>(server: ServerProcess, path: string): Promise<T[]> {
  const items: T[] = [];
  for (let query = ''; ;) {
    const page = await server.get<{ items: T[]; cursor: string | null }>(`/api/v1/${path}?limit=50${query}`);
    items.push(...page.items);
    if (page.cursor === null) return items;
    query = `&cursor=${encodeURIComponent(page.cursor)}`;
  }
}

export const listApprovals = (server: ServerProcess) => listAll<ApprovalDetails>(server, 'approvals');

export const approve = (server: ServerProcess, { name, planHash }: ApprovalDetails) =>
  server.send('POST', `/api/v1/approvals/${name}/decision`, { verdict: 'approved', planHash });
