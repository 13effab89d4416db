import { expect, inject, test } from 'vitest';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { faults } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deploymentPath, deployWithFault } from '../../../support/cluster/helpers.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));

test('the function that reads the cluster keeps an incident with resolved alerts open, and then closes it', async () => {
  const namespace = `lapse-${Date.now().toString(36)}`;
  const token = await deployment.createUser(namespace, 'approver');
  const sendAlert = await deployment.createWebhook(namespace);
  await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
  const payload = buildAlertPayload(namespace, 'cart');
  await sendAlert(payload);
  await deployment.waitForApprovalRequest(namespace, token);

  await sendAlert(JSON.stringify(payload).replaceAll('"firing"', '"resolved"'));
  const findObjection = async () => (await deployment.findIncident(namespace, token))?.resolution?.objection;
  expect(await pollUntil('the reading', findObjection, { timeoutMs: 60_000 })).toContain('Mendgate still finds');

  await deployment.admin('DELETE', deploymentPath(namespace, 'cart'));
  const ended = await deployment.waitForIncidentEnd(namespace, token, 240_000);
  expect(ended).toMatchObject({ status: 'closed', reason: 'all alerts have resolved' });
}, 400_000);
