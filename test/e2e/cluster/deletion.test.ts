// Deletes objects on a real API server with its garbage collector.

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import { buildManifests } from '../../../src/adapters/kubernetes/manifests.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { PlanStep, StepOutput } from '../../../src/contracts/remediation/step.ts';
import {
  buildCreateStep,
  buildDeleteStep,
  buildEvictStep,
  buildPatchStep,
} from '../../../src/core/actions/kubernetes-steps.ts';
import { getManifest } from '../../../src/core/evidence/changes/desired-state.ts';
import type { ExecutionContext, StepResult } from '../../../src/core/execution/executors/executor.ts';
import { getExecutor } from '../../../src/core/execution/executors/registry.ts';
import { resolveGrants } from '../../../src/core/planning/permissions.ts';
import type { Clusters } from '../../../src/core/platform/ports/cluster.ts';
import { renderCommand } from '../../../src/views/commands/render.ts';
import { ensureClient } from '../../../tools/clients/install.ts';
import { createWorkloadClient, patchTypes, pollUntil } from '../../../tools/k8s/kube.ts';
import { applyManifests, isRbacEffective } from '../../../tools/k8s/rbac.ts';
import { healthyDeployment } from '../../support/cluster/faults.ts';
import { buildAlertPayload, createAppNamespace } from '../../support/cluster/helpers.ts';
import { startServerForTest, useControlPlane } from '../../support/cluster/server.ts';
import { answerWith, buildFinding, buildStep, scriptAgent } from '../../support/llm/agent-script.ts';

const { controlPlane, admin } = useControlPlane({ nodes: 2 });

const rbac = 'rbac.authorization.k8s.io';
const apis = {
  ConfigMap: ['v1', 'configmaps'],
  Secret: ['v1', 'secrets'],
  ServiceAccount: ['v1', 'serviceaccounts'],
  Pod: ['v1', 'pods'],
  Job: ['batch/v1', 'jobs'],
  Deployment: ['apps/v1', 'deployments'],
  RoleBinding: [`${rbac}/v1`, 'rolebindings'],
  EndpointSlice: ['discovery.k8s.io/v1', 'endpointslices'],
} as const;
type TestKind = keyof typeof apis;

const wait = (what: string, check: () => Promise<boolean>) => pollUntil(what, check, { timeoutMs: 60_000 });
const viewRole = { roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'view' } };

/** Creates a namespace with a healthy `cart`, and returns what an administrator does in it. */
async function openNamespace(namespace: string) {
  await createAppNamespace(admin, namespace, 'cart');
  const kube = createWorkloadClient(admin, namespace, 60_000);
  await kube.createHealthy(healthyDeployment('cart', 2));
  const toPath = (kind: TestKind, name = '') =>
    `/${apis[kind][0] === 'v1' ? 'api' : 'apis'}/${apis[kind][0]}/namespaces/${namespace}/${apis[kind][1]}/${name}`;
  const read = (kind: TestKind, name: string) => kube.read<KubeObject>(toPath(kind, name));
  async function create(kind: TestKind, name: string, fields: object = {}, metadata: object = {}) {
    await kube.create(toPath(kind), { metadata: { name, ...metadata }, ...fields });
    return read(kind, name);
  }
  return {
    ...kube,
    toPath,
    read,
    create,
    exists: (kind: TestKind, name: string) => kube.exists(toPath(kind, name)),
    /** Gives an object a Secret and, unless `kinds` says otherwise, a RoleBinding. Both have its name. */
    async addDependents({ apiVersion, kind, metadata: { name, uid } }: KubeObject, kinds = ['Secret', 'RoleBinding']) {
      const ownerReferences = [{ apiVersion, kind, name, uid, controller: true }];
      for (const item of kinds as TestKind[])
        await create(item, name, item === 'Secret' ? {} : viewRole, { ownerReferences });
    },
    /** Returns the owners of that Secret and that RoleBinding. One with an owner that is gone would still be collected. */
    listOwners: (name: string, kinds = ['Secret', 'RoleBinding']) =>
      Promise.all(kinds.map(async (kind) => (await read(kind as TestKind, name)).metadata.ownerReferences ?? [])),
  };
}

describe("a model's deletion", () => {
  /** Starts a server whose model deletes an object, grants its kind, and sends an alert for the Service `cart`. */
  async function propose(namespace: string, object: string, kind: string) {
    const grants = resolveGrants([`${kind}=${namespace}`]);
    await applyManifests(admin, buildManifests(grants));
    await wait('the grant', () => isRbacEffective(admin, grants));
    const server = await startServerForTest(
      controlPlane,
      scriptAgent([], (input) => {
        const observations = input.observations.filter(({ type }) => type === 'cluster');
        const finding = {
          object: { kind: 'Deployment', namespace, name: 'cart' },
          plan: [buildStep('object.delete', object)],
          advice: null,
        };
        return answerWith(buildFinding({ observations }, finding, observations[0]?.text.slice(0, 30)));
      }),
      { recovery: { alertResolveSeconds: 60 } },
    );
    const payload = buildAlertPayload(namespace, 'cart');
    const labels = { alertname: 'HighErrorRate', cluster: 'prod', namespace, service: 'cart', severity: 'warning' };
    const alert = { ...payload, alerts: payload.alerts.map((item) => ({ ...item, labels })) };
    await server.sendAlert(alert);
    const request = await server.waitForRequest(namespace);
    const alerts = alert.alerts.map((item) => ({ ...item, status: 'resolved', endsAt: toInstant(Date.now()) }));
    async function undo() {
      const body = { type: 'undo', id: request.proposal };
      const response = await server.send('POST', `/api/v1/proposals/incidents/${request.incident}`, body);
      expect(response).toMatchObject({ status: 202 });
      await server.approve(await server.waitForRequest(namespace, request), { confirm: true });
    }
    return { server, request, undo, resolve: () => server.sendAlert({ ...alert, status: 'resolved', alerts }) };
  }

  test('of a wrongly created EndpointSlice is dry-run, approved, verified and undone', async () => {
    const kube = await openNamespace('slice');
    const slice = await kube.create(
      'EndpointSlice',
      'cart-old',
      { addressType: 'IPv4', endpoints: [{ addresses: ['10.9.9.9'] }], ports: [{ port: 8080 }] },
      { labels: { 'kubernetes.io/service-name': 'cart' } },
    );
    const { server, request, resolve, undo } = await propose(
      'slice',
      'EndpointSlice/cart-old',
      'endpointslices.discovery.k8s.io',
    );
    expect(request.dryRun).toMatchObject({ methods: ['server'], forward: { ok: true }, rollback: { ok: true } });
    expect(request.plan.diff).toMatch(/^- +- 10\.9\.9\.9$/m);
    expect(request.plan.toConfirm).toEqual([expect.stringContaining('This deletes EndpointSlice slice/cart-old.')]);
    expect(await kube.exists('EndpointSlice', 'cart-old')).toBe(true);

    await server.approve(request, { confirm: true });
    await wait('the deletion', async () => !(await kube.exists('EndpointSlice', 'cart-old')));
    await resolve();
    expect(await server.waitForEnd('slice')).toMatchObject({ status: 'looks_healthy' });

    await undo();
    await wait('the undo', () => kube.exists('EndpointSlice', 'cart-old'));
    const { endpoints, ports, metadata } = slice;
    expect(await kube.read('EndpointSlice', 'cart-old')).toMatchObject({
      endpoints,
      ports,
      metadata: { labels: metadata.labels },
    });
  });

  test('of a Deployment removes its pods, keeps the Secret that it owns, and is verified on the others', async () => {
    const kube = await openNamespace('stray');
    await kube.createHealthy(healthyDeployment('cart-copy', 2));
    await kube.addDependents(await kube.read('Deployment', 'cart-copy'), ['Secret']);
    const { server, request, resolve, undo } = await propose('stray', 'Deployment/cart-copy', 'deployments.apps');
    expect(request.plan.diff.match(/(?:replicaset|pod)\/stray\/cart-copy/g)).toHaveLength(3);

    await server.approve(request, { confirm: true });
    await wait('the deletion of the pods', async () => (await kube.pods('cart-copy')).length === 0);
    await resolve();
    expect(await server.waitForEnd('stray')).toMatchObject({ status: 'looks_healthy' });
    expect(await kube.listOwners('cart-copy', ['Secret'])).toEqual([[]]);

    await undo();
    await wait('the undo', async () => (await kube.pods('cart-copy')).length === 2);
  });

  test('lists the custom resources that the object owns, and names a kind that may not be read', async () => {
    const kube = await openNamespace('owner');
    const { apiVersion, kind, metadata } = await kube.create('ConfigMap', 'cart-old', { data: { mode: 'a' } });
    const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }];
    const schema = { openAPIV3Schema: { type: 'object' } };
    for (const [kind, plural] of [
      ['Cache', 'caches'],
      ['Vault', 'vaults'],
    ]) {
      await admin('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
        metadata: { name: `${plural}.example.com` },
        spec: {
          group: 'example.com',
          scope: 'Namespaced',
          names: { plural, kind },
          versions: [{ name: 'v1', served: true, storage: true, schema }],
        },
      });
      const owned = { apiVersion: 'example.com/v1', kind, metadata: { name: 'main', ownerReferences } };
      const path = `/apis/example.com/v1/namespaces/owner/${plural}`;
      await wait(`the ${kind}`, async () => (await admin('POST', path, owned)).code === 201);
    }
    const reader = { name: 'cache-reader' };
    await admin('POST', `/apis/${rbac}/v1/namespaces/owner/roles`, {
      metadata: reader,
      rules: [{ apiGroups: ['example.com'], resources: ['caches'], verbs: ['list'] }],
    });
    await kube.create('RoleBinding', reader.name, {
      roleRef: { kind: 'Role', ...reader },
      subjects: [{ kind: 'Group', name: 'mendgate:readers' }],
    });

    const { request } = await propose('owner', 'ConfigMap/cart-old', 'configmaps');
    expect(request.plan.diff).toContain('cache.example.com/owner/main');
    expect(request.plan.steps).toMatchObject([{ byUser: { reason: expect.stringContaining('it owns Cache') } }]);
    expect(request.plan.toConfirm?.join()).toContain('did not read these kinds: Secret, Vault.example.com');
  });

  test('does not run if the object has gained a dependent since the plan was made', async () => {
    const kube = await openNamespace('late');
    const settings = await kube.create('ConfigMap', 'cart-old', { data: { mode: 'a' } });
    const { server, request } = await propose('late', 'ConfigMap/cart-old', 'configmaps');
    await kube.addDependents(settings);
    await server.approve(request, { confirm: true });

    await wait('the refusal', async () =>
      JSON.stringify(await server.get(`/api/v1/incidents/${request.incident}/log`)).includes('now owns RoleBinding'),
    );
    expect(await kube.exists('ConfigMap', 'cart-old')).toBe(true);
  });
});

describe('an executor that was granted everything', () => {
  const source = 'llm';
  let clusters: Clusters;
  let home: Awaited<ReturnType<typeof openNamespace>>;
  let kube: typeof home;

  beforeAll(async () => {
    [home, kube] = await Promise.all([openNamespace('home'), openNamespace('shop')]);
    await home.create('ServiceAccount', 'executor');
    await admin('POST', `/apis/${rbac}/v1/clusterrolebindings`, {
      metadata: { name: 'mistake' },
      roleRef: { ...viewRole.roleRef, name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'home', name: 'executor' }],
    });
    const { text } = await admin('POST', `${home.toPath('ServiceAccount', 'executor')}/token`, { spec: {} });
    const kubeconfig = parse(readFileSync(controlPlane.kubeconfigs.admin, 'utf8'));
    kubeconfig.users[0].user = { token: JSON.parse(text).status.token };
    const path = join(controlPlane.dir, 'mistake.kubeconfig');
    writeFileSync(path, stringify(kubeconfig));
    const context = kubeconfig.contexts[0].name;
    clusters = createKubernetesClusters([{ kind: 'kubeconfig', id: 'real', path, reader: context, executor: context }]);
  });

  /** Returns a function that runs a step or its rollback until it has ended, or `isEnough` accepts its result. */
  function prepare(step: PlanStep) {
    let output: StepOutput = {};
    const reportProgress = async (added: StepOutput = {}) => {
      output = { ...output, ...added };
    };
    const plan = { action: { id: 'object.patch' }, steps: [step] };
    const base = { ports: { clusters }, proposal: { id: 'p1', cluster: 'real', plan } };
    return async (method: 'execute' | 'rollBack' = 'execute', isEnough = (_: StepResult) => false) => {
      let result: StepResult | undefined;
      await wait(step.title, async () => {
        const context = { ...base, attempt: result ? 'poll' : 'first', now: toInstant(Date.now()), output };
        result = await getExecutor(step)
          [method]?.(step, { ...context, reportProgress } as unknown as ExecutionContext)
          .catch(({ message }) => ({ outcome: 'refused', message }) as const);
        await reportProgress(result?.output);
        return result !== undefined && (result.outcome !== 'pending' || isEnough(result));
      });
      return result;
    };
  }

  const podSpec = { restartPolicy: 'Never', containers: [{ name: 'app', image: 'shop/report:1' }] };
  const toDeletion = (object: KubeObject) => buildDeleteStep(object, { source, manifest: getManifest(object) });
  const addLabel = (object: KubeObject) =>
    buildPatchStep(object, [{ path: '/metadata/labels', after: { a: 'b' } }], { source });

  test('keeps the Secret and the RoleBinding of a deleted ConfigMap, Job or pod', async () => {
    const settings = await kube.create('ConfigMap', 'settings');
    const template = { metadata: { labels: { app: 'report' } }, spec: podSpec };
    const job = await kube.create('Job', 'report', { spec: { template } });
    const [deleted, evicted] = await Promise.all(
      (await kube.pods('cart')).map((pod) => kube.read('Pod', pod.metadata?.name ?? '')),
    );
    if (!deleted || !evicted) return expect.unreachable();
    await wait('the pod of the Job', async () => (await kube.pods('report')).length > 0);
    const run = await kube.read('Pod', (await kube.pods('report'))[0]?.metadata?.name ?? '');
    const owners = [settings, job, run, deleted, evicted];
    for (const owner of owners) await kube.addDependents(owner);

    for (const step of [
      toDeletion(settings),
      buildDeleteStep(job, { source }),
      buildDeleteStep(deleted, { source }),
      buildEvictStep(evicted, [evicted], { source }),
    ])
      expect(await prepare(step)()).toMatchObject({ outcome: 'done' });
    await wait('the pod of the Job to go', async () => (await kube.pods('report')).length === 0);
    for (const { metadata } of owners) expect(await kube.listOwners(metadata.name)).toEqual([[], []]);
  });

  test('keeps them when it rolls back a creation', async () => {
    const manifest = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name: 'created' } };
    const run = prepare(buildCreateStep(manifest, { source }));
    await run();
    await kube.addDependents(await kube.read('ConfigMap', 'created'));
    expect(await run('rollBack')).toMatchObject({ outcome: 'done' });
    expect(await kube.listOwners('created')).toEqual([[], []]);
  });

  test('writes nothing that is protected, in either direction', async () => {
    const binding = await kube.create('RoleBinding', 'access', viewRole);
    const own = await home.create('ConfigMap', 'own');
    const plain = await kube.create('ConfigMap', 'plain');
    const account = await kube.create('ServiceAccount', 'account');
    const pod = await home.read('Pod', (await home.pods('cart'))[0]?.metadata?.name ?? '');
    const namespace = await createWorkloadClient(admin, 'shop').read<KubeObject>('/api/v1/namespaces/shop');
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'gone' }];
    const rename = (object: KubeObject, metadata: object = {}) => {
      const manifest = getManifest(object);
      return { ...manifest, metadata: { ...manifest.metadata, name: 'new', ...metadata } };
    };
    const steps: [PlanStep, ('execute' | 'rollBack')?][] = [
      ...[binding, own].flatMap((object): [PlanStep, ('execute' | 'rollBack')?][] => [
        [addLabel(object)],
        [buildDeleteStep(object, { source })],
        [buildCreateStep(rename(object), { source })],
        [toDeletion({ ...rename(object), metadata: { ...rename(object).metadata, uid: 'gone' } }), 'rollBack'],
      ]),
      [buildCreateStep({ ...rename(plain), kind: 'Secret.core' }, { source })],
      [buildDeleteStep(namespace, { source })],
      [buildDeleteStep(account, { source })],
      [buildEvictStep(pod, [pod], { source })],
      [buildPatchStep(plain, [{ path: '/metadata/ownerReferences', after: ownerReferences }], { source })],
      [buildCreateStep(rename(plain, { ownerReferences }), { source })],
    ];
    for (const [step, method] of steps)
      expect.soft(await prepare(step)(method), step.title).toMatchObject({
        outcome: 'refused',
        message: expect.stringMatching(/never (?:changes|reads)/),
      });
    expect(await kube.read('RoleBinding', 'access')).toEqual(binding);
    expect(await home.read('ConfigMap', 'own')).toEqual(own);
  });

  test('keeps an object that was edited, and reports one that does not go away', async () => {
    const edited = await kube.create('ConfigMap', 'edited', { data: { mode: 'a' } });
    await admin('PATCH', kube.toPath('ConfigMap', 'edited'), { data: { mode: 'b' } }, { type: patchTypes.merge });
    expect(await prepare(toDeletion(edited))()).toMatchObject({ outcome: 'refused' });

    const held = await kube.create('ConfigMap', 'held', {}, { finalizers: ['example.com/hold'] });
    expect(await prepare(toDeletion(held))()).toMatchObject({ outcome: 'refused' });
    expect(await prepare(buildDeleteStep(held, { source }))('execute', () => true)).toMatchObject({
      outcome: 'pending',
      message: 'ConfigMap held is terminating (finalizers: example.com/hold)',
    });
  });

  test("a user's commands delete an object of any kind, and create it again", async () => {
    const env = {
      ...process.env,
      PATH: `${ensureClient('kubectl')}:${process.env.PATH}`,
      KUBECONFIG: controlPlane.kubeconfigs.admin,
    };
    const path = '/api/v1/namespaces/shop/podtemplates';
    const client = createWorkloadClient(admin, 'shop');
    await client.create(path, { metadata: { name: 'old' }, template: { spec: podSpec } });
    const step = toDeletion({ ...(await client.read<KubeObject>(`${path}/old`)), kind: 'PodTemplate.core' });
    const paste = (direction: 'forward' | 'rollback') =>
      execFileSync('bash', ['-c', renderCommand(step, direction, {}) ?? ''], { env, stdio: 'pipe' });
    paste('forward');
    expect(await client.exists(`${path}/old`)).toBe(false);
    paste('rollback');
    // The new object has another UID.
    expect(() => paste('forward')).toThrow('is not as the plan expects');
  });
});
