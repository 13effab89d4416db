// A small operator runs a Deployment for each Cache. A server fixes the Cache, and never its Deployment.

import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildManifests } from '../../../src/adapters/kubernetes/manifests.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { ProposedStep } from '../../../src/contracts/llm/investigation.ts';
import { resolveGrants } from '../../../src/core/planning/permissions.ts';
import { openStoredHistory } from '../../../src/runtime/local/stored-history.ts';
import { ensureClient } from '../../../tools/clients/install.ts';
import { createWorkloadClient, patchTypes, pollUntil } from '../../../tools/k8s/kube.ts';
import { applyManifests } from '../../../tools/k8s/rbac.ts';
import { faults, healthyDeployment } from '../../support/cluster/faults.ts';
import { buildAlertPayload, createAppNamespace, waitForSymptom } from '../../support/cluster/helpers.ts';
import { type ClusterServer, startServerForTest, useControlPlane } from '../../support/cluster/server.ts';
import {
  type AgentInput,
  answerWith,
  buildFinding,
  buildStep,
  patchStep,
  scriptAgent,
} from '../../support/llm/agent-script.ts';
import { runCli } from '../../support/process/server-process.ts';
import { paste } from '../../support/process/shell.ts';

type Cache = KubeObject & { spec: { tiers: [{ 'max memory': string }] } };
const kind = 'Cache.example.com';
const apiVersion = 'example.com/v1';
const password = 'hunter2-Zq81x';
const toSpec = (memory: string) => ({ tiers: [{ 'max memory': memory }] });
const toPath = (namespace: string) => `/apis/${apiVersion}/namespaces/${namespace}/caches/cart`;

const { controlPlane, admin } = useControlPlane({ nodes: 2 });
let isRunning = true;
let operator: Promise<void>;

beforeAll(async () => {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await admin('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'caches.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'caches', kind: 'Cache' },
      versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
    },
  });
  const isServed = async () => (await admin('GET', `/apis/${apiVersion}/caches`)).code === 200;
  await pollUntil('the CRD', isServed, { timeoutMs: 60_000 });
  operator = runOperator();
});
afterAll(async () => {
  isRunning = false;
  await operator;
});

async function runOperator(): Promise<void> {
  for (; isRunning; await wait(500)) {
    const caches: Cache[] = JSON.parse((await admin('GET', `/apis/${apiVersion}/caches`)).text).items;
    for (const { metadata, spec } of caches) {
      const { name, namespace = '', uid, generation } = metadata;
      const deployment = JSON.parse(
        JSON.stringify(healthyDeployment(name, 2)).replace('256Mi', spec.tiers[0]['max memory']),
      );
      deployment.metadata.ownerReferences = [{ apiVersion, kind: 'Cache', name, uid, controller: true }];
      const path = `/apis/apps/v1/namespaces/${namespace}/deployments/${name}?fieldManager=cache-operator&force=true`;
      await admin('PATCH', path, deployment, { type: patchTypes.apply });
      const status = { observedGeneration: generation };
      await admin('PATCH', `${toPath(namespace)}/status`, { status }, { type: patchTypes.merge });
    }
  }
}

const readMemory = async (namespace: string) =>
  (JSON.parse((await admin('GET', toPath(namespace))).text) as Cache).spec?.tiers[0]['max memory'];

/** Creates a Cache in a new namespace, and grants its kind there to the given identities. */
async function install(namespace: string, identities: RegExp, fields: object): Promise<void> {
  await createAppNamespace(admin, namespace, 'cart');
  const manifests = buildManifests(resolveGrants([`caches.example.com=${namespace}`]));
  await applyManifests(
    admin,
    manifests.filter(({ metadata: { name } }) => name.includes('caches') && identities.test(name)),
  );
  const cache = { apiVersion, kind: 'Cache', metadata: { name: 'cart' }, ...fields };
  await createWorkloadClient(admin, namespace).create(toPath(namespace).replace(/\/cart$/, ''), cache);
}

/** Waits until the Deployment is healthy, and the history has seen the Cache. */
async function waitForBaseline(server: ClusterServer, namespace: string): Promise<void> {
  const kube = createWorkloadClient(admin, namespace);
  const isReady = async () => (await kube.deployment('cart')).status?.readyReplicas === 2;
  await pollUntil('ready pods', isReady, { timeoutMs: 60_000 });
  using history = openStoredHistory(server.data);
  await pollUntil('the first read', async () => history?.getReadTime('prod'), { timeoutMs: 60_000 });
}

async function lowerMemory(server: ClusterServer, namespace: string): Promise<void> {
  await waitForBaseline(server, namespace);
  await admin('PATCH', toPath(namespace), { spec: toSpec('64Mi') }, { type: patchTypes.merge });
  await waitForSymptom(admin, namespace, faults.oom, 'cart');
  await server.sendAlert(buildAlertPayload(namespace, 'cart'));
}

function recommend({ observations: all }: AgentInput, namespace: string, step: ProposedStep) {
  const observations = all.filter(({ type }) => type === 'cluster');
  const overrides = { object: { kind: 'Service', namespace, name: 'cart' }, plan: [step], advice: null };
  return answerWith(buildFinding({ observations }, overrides, observations[0]?.text.slice(0, 30)));
}

test("without a model, the owner's change is reverted, verified and undone", async () => {
  const namespace = 'rules';
  await install(namespace, /./, { spec: toSpec('256Mi') });
  const server = await startServerForTest(controlPlane);
  await lowerMemory(server, namespace);

  const request = await server.waitForRequest(namespace);
  expect(request.plan).toMatchObject({
    title: expect.stringMatching(/^Revert .* of Cache cart$/),
    steps: [{ ref: { kind } }],
  });
  expect(request.plan.blastRadius).toMatchObject({ workloads: 1, replicas: 2 });
  expect(request.dryRun).toMatchObject({ ok: true, methods: ['server'] });
  expect(await server.approve(request, { confirm: true })).toMatchObject({ status: 200 });
  const incident = await server.waitForEnd(namespace);
  expect(incident.status).toBe('looks_healthy');
  expect(await readMemory(namespace)).toBe('256Mi');

  const asked = await server.send('POST', `/api/v1/proposals/incidents/${incident.id}`, { type: 'undo' });
  expect(asked).toMatchObject({ status: 202 });
  expect(await server.approve(await server.waitForRequest(namespace, request), { confirm: true })).toMatchObject({
    status: 200,
  });
  await expect.poll(() => readMemory(namespace), { timeout: 60_000 }).toBe('64Mi');
});

test("a model's edit of the Deployment is refused with the name of its owner, which the model then patches", async () => {
  const namespace = 'model';
  await install(namespace, /./, { spec: { ...toSpec('64Mi'), password } });
  await waitForSymptom(admin, namespace, faults.oom, 'cart');
  const seen: string[] = [];
  const server = await startServerForTest(
    controlPlane,
    scriptAgent([], (input) => {
      seen.push(JSON.stringify(input));
      const owner = /make it in (\S+) cart/.exec(input.problems.join())?.[1];
      const step = owner
        ? patchStep(`${owner}/cart`, { path: 'spec.tiers[0]["max memory"]', value: '128Mi' })
        : buildStep('workload.set-resources', 'Deployment/cart', { container: 'app', memoryLimit: '128Mi' });
      return recommend(input, namespace, step);
    }),
  );
  await server.sendAlert(buildAlertPayload(namespace, 'cart'));

  const request = await server.waitForRequest(namespace);
  expect(request.steps).toMatchObject([{ title: 'Patch Cache cart', runBy: 'mendgate' }]);
  expect(request.plan.unlinked).toBeUndefined();
  expect(await server.approve(request, { confirm: true })).toMatchObject({ status: 200 });
  expect(await server.waitForEnd(namespace)).toMatchObject({ status: 'looks_healthy' });
  expect(await readMemory(namespace)).toBe('128Mi');
  expect(JSON.stringify([seen, request])).not.toContain(password);
});

test('a deleted custom resource is recreated, and its operator brings the workload back', async () => {
  const namespace = 'deleted';
  await install(namespace, /./, { spec: toSpec('256Mi') });
  const recreate = buildStep('change.recreate', `${kind}/cart`);
  const server = await startServerForTest(
    controlPlane,
    scriptAgent([], (input) => recommend(input, namespace, recreate)),
  );
  await waitForBaseline(server, namespace);
  await admin('DELETE', toPath(namespace));
  const kube = createWorkloadClient(admin, namespace);
  await pollUntil('the garbage collector', async () => (await kube.pods('cart')).length === 0, { timeoutMs: 90_000 });
  await server.sendAlert(buildAlertPayload(namespace, 'cart'));

  const request = await server.waitForRequest(namespace);
  expect(request.steps).toMatchObject([{ title: 'Create Cache cart', runBy: 'mendgate' }]);
  expect(await server.approve(request, { confirm: true })).toMatchObject({ status: 200 });
  const incident = await server.waitForEnd(namespace);
  expect(incident.status).toBe('looks_healthy');
  expect((await kube.deployment('cart')).status?.readyReplicas).toBe(2);

  const asked = await server.send('POST', `/api/v1/proposals/incidents/${incident.id}`, { type: 'undo' });
  expect(asked).toMatchObject({ status: 202 });
  expect((await server.waitForRequest(namespace, request)).steps, 'only a user deletes it again').toMatchObject([
    { runBy: 'user' },
  ]);
});

test('without the grant, a user runs the command, and the plan names the grant', async () => {
  const namespace = 'ungranted';
  await install(namespace, /reader/, { spec: toSpec('256Mi') });
  const server = await startServerForTest(controlPlane);
  await lowerMemory(server, namespace);

  const request = await server.waitForRequest(namespace);
  expect(request.dryRun?.missingGrants).toContain(`"--allow caches.example.com=${namespace}"`);
  const snapshot = join(server.data, '..', 'snapshot');
  const source = ['--kubeconfig', controlPlane.kubeconfigs.mendgate, '--context', 'reader', '--cluster', 'prod'];
  await runCli(['snapshot', snapshot, ...source, '--namespace', namespace, `--data=${server.data}`]);
  const { stdout } = await runCli(['diagnose', '--plan', '--snapshot', snapshot]);
  expect(stdout.replace(/\s+/g, ' '), 'a snapshot gives the same plan').toContain(request.plan.title);

  // The command names the cluster as the server knows it.
  const command = request.steps[0]?.command?.replace('--context prod', '--context admin');
  const terminal = {
    bin: ensureClient('kubectl'),
    env: { KUBECONFIG: controlPlane.kubeconfigs.admin, HOME: controlPlane.dir },
  };
  expect(await paste(command, 'bash', terminal)).toMatchObject({ code: 0, stderr: '' });
  expect(await server.waitForEnd(namespace)).toMatchObject({ status: 'looks_healthy' });
});
