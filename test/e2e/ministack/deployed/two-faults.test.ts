import { expect, inject, test } from 'vitest';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { createWorkloadClient } from '../../../../tools/k8s/workloads.ts';
import { faults, healthyDeployment } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault, patchDeployment } from '../../../support/cluster/helpers.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));

test('keeps the fix of one fault, and then fixes the fault that it hid', { timeout: 600_000 }, async () => {
  const namespace = 'shop-two-faults';
  const token = await deployment.createUser('two-faults-approver', 'approver');
  const sendAlert = await deployment.createWebhook('two-faults');
  await deployWithFault(deployment.admin, namespace, faults.pull, 'cart');
  await patchDeployment(deployment.admin, namespace, 'cart', [{ op: 'replace', path: '/spec/replicas', value: 0 }]);
  const kube = createWorkloadClient(deployment.admin, namespace, 60_000);
  const caller = healthyDeployment('web');
  caller.spec?.template.spec?.containers[0]?.env?.push({ name: 'CART_URL', value: 'http://cart' });
  await kube.createHealthy(caller);
  await pollUntil('cart to stop', async () => (await kube.pods('cart')).length === 0, { timeoutMs: 60_000 });
  await sendAlert(buildAlertPayload(namespace, 'cart'));

  for (const field of ['replicas', 'image']) {
    const { name, planHash, plan } = await deployment.waitForApprovalRequest(namespace, token);
    expect(plan.diff).toMatch(new RegExp(`^\\+.*${field}:`, 'm'));
    // If the scheduled recorder saw `cart` before it was stopped, the stop may be deliberate, which needs a confirmation.
    const body = { verdict: 'approved', planHash, confirm: field === 'replicas' };
    expect((await deployment.request('POST', `/api/v1/approvals/${name}/decision`, { token, body })).status).toBe(200);
  }

  const { id, status } = await deployment.waitForIncidentEnd(namespace, token);
  const { remediations } = await deployment.get<IncidentDetails>(`/api/v1/incidents/${id}`, token);
  expect(status).toBe('looks_healthy');
  expect(remediations.map(({ outcome }) => outcome).sort()).toEqual(['kept', 'looks_healthy']);
});
