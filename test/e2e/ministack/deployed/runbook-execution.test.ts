import { expect, inject, test } from 'vitest';
import type { ApprovalList } from '../../../../src/contracts/api/approvals.ts';
import type { Execution } from '../../../../src/contracts/api/executions.ts';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { startApi } from '../../../support/server/executions.ts';
import { buildAlertmanagerPayload } from '../../../support/server/http.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const patience = { timeoutMs: 180_000 };
const source = `
name: skip-job
title: Skip a stuck job
match: { alerts: [PrintJobStuck] }
connection: printer
steps:
  - { id: find, name: Find the job, http: { url: /jobs }, outputs: { job: result.json.stuck } }
  - { name: Skip it, checkpoint: true, http: { method: POST, url: '/jobs/\${{ steps.find.outputs.job }}/skip' } }
verification:
  - { name: No job is stuck, http: { url: /jobs }, expect: result.json.stuck == 0 }
`;

test('runs a matching runbook through a checkpoint', async () => {
  let stuck = 7;
  const api = await startApi((request) => {
    if (request === 'POST /jobs/7/skip') stuck = 0;
    return { stuck };
  });
  const token = await deployment.createUser('executions-owner', 'owner');
  async function send(method: string, path: string, body: object): Promise<void> {
    const response = await deployment.request(method, `/api/v1/${path}`, { token, body });
    expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
  }
  const waitForRequest = (kind: string) =>
    pollUntil(
      `a request of kind ${kind}`,
      async () => {
        const { items } = await deployment.get<ApprovalList>('/api/v1/approvals', token);
        return items.find((item) => item.kind === kind && item.plan.runbook?.name === 'skip-job');
      },
      patience,
    );
  await send('PUT', 'credentials/printer', { type: 'token', value: 'printer-test-token' });
  await send('PUT', 'connections/printer', { ...api.spec, credential: 'printer', readOnly: false });
  await send('POST', 'runbooks', { source });
  await send('POST', 'runbooks/skip-job/active', { version: 1 });
  const sendAlert = await deployment.createWebhook('executions');
  const payload = JSON.stringify(buildAlertmanagerPayload({ alertname: 'PrintJobStuck', namespace: 'printing' }));
  await sendAlert(payload);

  const { name, planHash, incident, remediation } = await waitForRequest('plan_approval');
  await send('POST', `approvals/${name}/decision`, { verdict: 'approved', planHash });
  const checkpoint = await waitForRequest('confirmation');
  expect(checkpoint.confirmation?.command).toBe('POST /jobs/7/skip');
  expect(api.listWrites()).toEqual([]);
  await send('POST', `approvals/${checkpoint.name}/decision`, { verdict: 'approved', planHash });
  await sendAlert(payload.replaceAll('"firing"', '"resolved"'));

  expect(await deployment.waitForIncidentEnd('printing', token, patience.timeoutMs)).toMatchObject({
    status: 'recovered',
  });
  expect(api.listWrites()).toEqual(['POST /jobs/7/skip']);
  const { steps } = await deployment.get<Execution>(`/api/v1/incidents/${incident}/executions/${remediation}`, token);
  expect(steps).toMatchObject([{ log: '{"stuck":7}' }, { outcome: 'done', checkpoint: { status: 'approved' } }]);
});
