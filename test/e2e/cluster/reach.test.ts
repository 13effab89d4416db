import { expect, test } from 'vitest';
import type { ProposedStep } from '../../../src/contracts/llm/investigation.ts';
import { createWorkloadClient, patchTypes } from '../../../tools/k8s/kube.ts';
import { faults, healthyDeployment } from '../../support/cluster/faults.ts';
import { buildAlertPayload, createAppNamespace, deployWithFault } from '../../support/cluster/helpers.ts';
import { startServerForTest, useControlPlane } from '../../support/cluster/server.ts';
import {
  type AgentInput,
  answerWith,
  buildFinding,
  buildStep,
  candidateStep,
  findCandidate,
  patchStep,
  scriptAgent,
} from '../../support/llm/agent-script.ts';

const { controlPlane, admin } = useControlPlane({ nodes: 2 });

/** Answers with a plan for `cart`, and quotes the first evidence from the cluster. */
function recommend(input: AgentInput, namespace: string, plan: ProposedStep[]) {
  const quote = input.observations.find(({ type }) => type === 'cluster')?.text.slice(0, 30);
  const observations = input.observations.filter(({ type }) => type === 'cluster');
  const object = { kind: 'Deployment', namespace, name: 'cart' };
  return answerWith(buildFinding({ observations }, { object, plan, advice: null }, quote));
}

const webhooksPath = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';

/** Breaks a release, and leaves a webhook for its Deployments whose Service is gone. Both have the name of the namespace. */
async function breakReleaseBehindWebhook(namespace: string): Promise<void> {
  await deployWithFault(admin, namespace, faults.pull, 'cart');
  const webhook = {
    name: `${namespace}.example.com`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    clientConfig: { service: { namespace: 'policy', name: 'checker' } },
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    rules: [{ apiGroups: ['apps'], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['deployments'] }],
  };
  await createWorkloadClient(admin, namespace).create(webhooksPath, {
    metadata: { name: namespace },
    webhooks: [webhook],
  });
}

test('without a model, the error of a dry run leads to the webhook that refuses the fix', async () => {
  await breakReleaseBehindWebhook('rules');
  const server = await startServerForTest(controlPlane);
  await server.sendAlert(buildAlertPayload('rules', 'cart'));

  const { status, diagnosis } = await server.waitForEnd('rules');
  expect(status).toBe('escalated');
  expect(diagnosis?.findings).toContainEqual(
    expect.objectContaining({
      object: { kind: 'ValidatingWebhookConfiguration', name: 'rules' },
      evidence: expect.arrayContaining([expect.objectContaining({ message: expect.stringContaining('"checker"') })]),
    }),
  );
});

test('a model that gets the error of a dry run plans for the webhook and the release', async () => {
  const namespace = 'model';
  await breakReleaseBehindWebhook(namespace);
  const path = `webhooks[${namespace}.example.com].failurePolicy`;
  const server = await startServerForTest(
    controlPlane,
    scriptAgent([], (input) => {
      const isBlocked = input.observations.some(({ text }) => text.includes('failed calling webhook'));
      const unblock = patchStep(`ValidatingWebhookConfiguration/${namespace}`, { path, value: 'Ignore' });
      return recommend(input, namespace, [
        ...(isBlocked ? [unblock] : []),
        candidateStep(findCandidate(input, '1.4.2')),
      ]);
    }),
  );
  await server.sendAlert(buildAlertPayload(namespace, 'cart'));

  const request = await server.waitForRequest(namespace);
  expect(request.plan.steps.map(({ ref, byUser }) => [ref.kind, byUser !== undefined])).toEqual([
    ['ValidatingWebhookConfiguration', true],
    ['Deployment', false],
  ]);
  expect(request.dryRun?.warnings).toEqual([expect.stringContaining('fails unless')]);
  expect(await server.approve(request, { confirm: true })).toMatchObject({ status: 200 });
  const pause = await server.waitForRequest(namespace, request);
  const ignore = [{ op: 'replace', path: '/webhooks/0/failurePolicy', value: 'Ignore' }];
  await admin('PATCH', `${webhooksPath}/${namespace}`, ignore, { type: patchTypes.json });
  await server.report(pause);
  expect(await server.waitForEnd(namespace)).toMatchObject({ status: 'looks_healthy' });
});

test('a model can change a workload in another namespace, once the approver confirms that target', async () => {
  for (const [namespace, name] of [
    ['shop', 'cart'],
    ['reports', 'export'],
  ] as const) {
    await createAppNamespace(admin, namespace, name);
    await createWorkloadClient(admin, namespace, 60_000).createHealthy(healthyDeployment(name, 2));
  }
  const target = { kind: 'Deployment', namespace: 'reports', name: 'export' };
  const stop = { ...buildStep('workload.scale', 'Deployment/export', { replicas: 1 }), target };
  const server = await startServerForTest(
    controlPlane,
    scriptAgent([], (input) => recommend(input, 'shop', [stop])),
  );
  await server.sendAlert(buildAlertPayload('shop', 'cart'));

  const request = await server.waitForRequest('shop');
  expect(request.plan.toConfirm).toContainEqual(
    expect.stringContaining('Only the LLM links Deployment reports/export'),
  );
  expect((await server.approve(request)).status).toBeGreaterThanOrEqual(400);
  expect(await server.approve(request, { confirm: true })).toMatchObject({ status: 200 });
  await expect
    .poll(async () => (await createWorkloadClient(admin, 'reports').deployment('export')).spec?.replicas, {
      timeout: 60_000,
    })
    .toBe(1);
});
