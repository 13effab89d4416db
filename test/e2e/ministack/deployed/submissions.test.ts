import { inject, test } from 'vitest';
import { createWorkloadClient, pollUntil } from '../../../../tools/k8s/kube.ts';
import { appConfig, healthyDeployment } from '../../../support/cluster/faults.ts';
import { runSubmittedPlansJourney } from '../../../support/submitted-plans.ts';
import { createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const namespace = 'finance';
const until = (description: string, condition: () => Promise<boolean>) =>
  pollUntil(description, condition, { timeoutMs: 180_000 });

test('submitted plans are reviewed, executed and audited by API and WebSocket', async () => {
  const kube = createWorkloadClient(deployment.admin, namespace, 120_000);
  await kube.create('/api/v1/namespaces', { metadata: { name: namespace } });
  await until('default service account', () => kube.exists(`/api/v1/namespaces/${namespace}/serviceaccounts/default`));
  await kube.create(`/api/v1/namespaces/${namespace}/configmaps`, appConfig);
  await Promise.all(['web', 'cart', 'search'].map((name) => kube.createHealthy(healthyDeployment(name, 1))));
  const { address, config, outputs } = deployment;
  await runSubmittedPlansJourney({
    address,
    webSocketUrl: `${config.endpoint.replace('http', 'ws')}/_aws/execute-api/${outputs.WebSocketApiId}/live`,
    cluster: 'prod',
    namespace,
    ownerToken: await deployment.createUser('finance-owner', 'owner'),
    approver: { id: 'finance-approver', token: await deployment.createUser('finance-approver', 'approver') },
    until,
  });
});
