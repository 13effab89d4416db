import { expect, inject, test } from 'vitest';
import { pollUntil, readAudit } from '../../../../tools/k8s/kube.ts';
import { faults } from '../../../support/cluster/faults.ts';
import { deployWithFault, filterPersistedWrites } from '../../../support/cluster/helpers.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const namespace = 'shop-datadog';

const buildNotification = (transition: string) => ({
  title: `[${transition} on {kube_deployment:cart,kube_namespace:${namespace}}] Cart is restarting`,
  body: 'Containers restarted 6 times in 5 minutes.',
  event_type: 'query_alert_monitor',
  date: String(Date.now()),
});

test('a Datadog alert reaches a verified fix on the deployed stack', async () => {
  const send = await deployment.createWebhook('datadog', 'datadog');
  const token = await deployment.createUser('datadog-approver', 'approver');
  await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
  expect((await send(buildNotification('Triggered'))).status).toBe(202);

  const { name, planHash } = await deployment.waitForApprovalRequest(namespace, token);
  const body = { verdict: 'approved', planHash };
  expect((await deployment.request('POST', `/api/v1/approvals/${name}/decision`, { token, body })).status).toBe(200);
  const findWrite = async () => filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace).at(0);
  await pollUntil('the patch', findWrite, { timeoutMs: 120_000 });

  expect((await send(buildNotification('Recovered'))).status).toBe(202);
  expect(await deployment.waitForIncidentEnd(namespace, token)).toMatchObject({
    source: 'datadog',
    status: 'recovered',
  });
});
