// @module-tag smoke
import { expect, inject, test } from 'vitest';
import { pollUntil, readAudit } from '../../../../tools/k8s/kube.ts';
import { faults } from '../../../support/cluster/faults.ts';
import { deployWithFault, filterPersistedWrites } from '../../../support/cluster/helpers.ts';
import { buildAlarmStateChange, createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));

const buildDatadogNotification = (namespace: string, isFiring: boolean) => ({
  title: `[${isFiring ? 'Triggered' : 'Recovered'} on {kube_deployment:cart,kube_namespace:${namespace}}] Cart is restarting`,
  body: 'Containers restarted 6 times in 5 minutes.',
  event_type: 'query_alert_monitor',
  date: String(Date.now()),
});

function buildAlarmEvent(namespace: string, isFiring: boolean) {
  const dimensions = { ClusterName: 'prod', Namespace: namespace, PodName: 'cart' };
  const metric = { namespace: 'ContainerInsights', name: 'pod_number_of_container_restarts', dimensions };
  return buildAlarmStateChange(namespace, metric, isFiring ? 'ALARM' : 'OK');
}

test.for([
  { source: 'datadog', buildPayload: buildDatadogNotification },
  { source: 'cloudwatch', buildPayload: buildAlarmEvent },
])('an alert from $source recovers after an approval through the email link', async ({ source, buildPayload }) => {
  // A retried test needs new names.
  const namespace = `${source}-${Date.now().toString(36)}`;
  const send = await deployment.createWebhook(namespace, source);
  const approver = `${namespace}-approver`;
  const token = await deployment.createUser(approver, 'approver');
  await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
  expect((await send(buildPayload(namespace, true))).status).toBe(202);

  const { name, planHash, incident } = await deployment.waitForApprovalRequest(namespace, token);
  const { link } = await deployment.waitForApprovalEmail(approver, incident);
  const body = { verdict: 'approved', planHash, link: link.text };
  expect((await deployment.request('POST', `/api/v1/approvals/${name}/decision`, { token, body })).status).toBe(200);
  const findWrite = async () => filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace).at(0);
  await pollUntil('the patch', findWrite, { timeoutMs: 120_000 });

  expect((await send(buildPayload(namespace, false))).status).toBe(202);
  expect(await deployment.waitForIncidentEnd(namespace, token)).toMatchObject({ source, status: 'recovered' });
});
