// Prints the counts for "One incident" in docs/guides/aws-costs.md.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import recovery from '../../../layers/default-config/recovery.json' with { type: 'json' };
import { faults } from '../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault } from '../../support/cluster/helpers.ts';
import { createDeploymentClient } from '../ministack/deployed/client.ts';
import { startDeployment } from '../ministack/deployed/deploy.ts';
import { listTransitions } from '../ministack/deployed/transitions.ts';

const namespace = 'shop';
/** The API's load depends on the console's users, and scheduled functions are an idle cost. */
const excluded = /^mendgate-(api|sweeper|change-recorder) /;
const waitOptions = { timeout: 900_000, interval: 2000 };

test('one remediated incident, with the default recovery settings', async () => {
  const { deployed, close } = await startDeployment({ recovery });
  onTestFinished(close, 60_000);
  const deployment = createDeploymentClient(deployed);
  const sendAlert = await deployment.createWebhook('cost');
  const token = await deployment.createUser('cost-approver', 'approver');
  await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
  const readRequests = () => readFileSync(join(deployed.emulator.dir, 'requests.log'), 'utf8').split('\n').slice(0, -1);
  const earlier = readRequests().length;
  const listRequests = () =>
    readRequests()
      .slice(earlier)
      .filter((line) => !excluded.test(line));

  const payload = buildAlertPayload(namespace, 'cart') as { alerts: object[] };
  await sendAlert(payload);
  const { name, planHash } = await deployment.waitForApprovalRequest(namespace, token);
  const body = { verdict: 'approved', planHash };
  await deployment.request('POST', `/api/v1/approvals/${name}/decision`, { token, body });
  await expect.poll(listRequests, waitOptions).toContain('mendgate-verifier invocation');
  const resolved = { status: 'resolved', endsAt: new Date().toISOString() };
  await sendAlert({
    ...payload,
    status: 'resolved',
    alerts: payload.alerts.map((alert) => ({ ...alert, ...resolved })),
  });
  const incident = await deployment.waitForIncidentEnd(namespace, token, waitOptions.timeout);
  expect(incident.status).toBe('recovered');
  const states = await listTransitions(deployment, incident.id);
  const checks = states.filter((state) => state === 'Verify recovery').length;

  // The summary and the indexing follow the end of the incident.
  await expect
    .poll(listRequests, waitOptions)
    .toEqual(expect.arrayContaining(['mendgate-llm-worker invocation', 'mendgate-knowledge-worker invocation']));
  const sizes: number[] = [];
  const isIdle = () => {
    sizes.push(listRequests().length);
    return sizes.at(-1) === sizes.at(-10);
  };
  await expect.poll(isIdle, waitOptions).toBe(true);
  const counts = Map.groupBy(listRequests(), (line) => line.split(' ')[1]);
  console.table({
    transitions: states.length,
    checks,
    ...Object.fromEntries([...counts].map(([action, lines]) => [action, lines.length])),
  });
});
