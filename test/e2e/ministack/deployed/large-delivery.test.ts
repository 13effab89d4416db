import { expect, inject, test } from 'vitest';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { buildAlertPayload } from '../../../support/cluster/helpers.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const namespace = 'shop-storm';
const maxSqsMessageBytes = 1024 * 1024;

test('a delivery too large for one SQS message or one transaction joins one incident', async () => {
  const send = await deployment.createWebhook('storm');
  const token = await deployment.createUser('storm-viewer', 'viewer');
  const payload = buildAlertPayload(namespace, 'cart');
  const [template] = payload.alerts;
  const alerts = Array.from({ length: 250 }, (_, index) => ({
    ...template,
    labels: { ...template?.labels, shard: String(index) },
    annotations: { description: 'The shard has too few replicas. '.repeat(150) },
    fingerprint: index.toString(16).padStart(16, '0'),
  }));
  const body = JSON.stringify({ ...payload, alerts });
  expect(body.length).toBeGreaterThan(maxSqsMessageBytes);
  expect(await send(body)).toMatchObject({ status: 202, body: { alerts: alerts.length } });

  const isComplete = async () => {
    const incident = await deployment.findIncident(namespace, token);
    return incident?.alerts === alerts.length && incident.diagnosis !== undefined;
  };
  await pollUntil('all alerts and a diagnosis', isComplete, { timeoutMs: 180_000 });
});
