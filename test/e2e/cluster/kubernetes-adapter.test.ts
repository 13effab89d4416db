import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import { loadSnapshot } from '../../../src/adapters/snapshot/reader.ts';
import { writeSnapshot } from '../../../src/adapters/snapshot/writer.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import type { ClusterConfig } from '../../../src/contracts/deployment/clusters.ts';
import { Kind, type KubeObject, kinds, type ObjectRef } from '../../../src/contracts/kubernetes/core.ts';
import { createEvidenceRedactor } from '../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster, Clusters } from '../../../src/core/platform/ports/cluster.ts';
import {
  type ControlPlane,
  createKubeClient,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';

// The identities get exactly the declared RBAC rules, so a missing rule fails these tests.

const cart: ObjectRef = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const dryRunOptions = { dryRun: true, manager: 'mendgate-test' };
let controlPlane: ControlPlane;
let clusters: Clusters;
let reader: Cluster;
let dryRunner: Cluster;
let executor: Cluster;

beforeAll(async () => {
  controlPlane = await startControlPlane({ nodes: 1 });
  clusters = createKubernetesClusters([config()]);
  [reader, dryRunner, executor] = await Promise.all([
    clusters.open('real', 'reader'),
    clusters.open('real', 'dryRun'),
    clusters.open('real', 'executor'),
  ]);
  const admin = createKubeClient(controlPlane.kubeconfigs.admin);
  const create = async (path: string, object: object): Promise<void> => {
    const { code, text } = await admin('POST', path, object);
    if (code !== 201) throw new Error(`${path}: ${code} ${text}`);
  };
  const namespace = (name: string, labels = {}) =>
    create('/api/v1/namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
  await namespace('shop');
  await namespace('strict', { 'pod-security.kubernetes.io/enforce': 'restricted' });
  const template = {
    metadata: { labels: { app: 'cart' }, annotations: { 'fault.sim/needs-memory': '200Mi' } },
    spec: {
      containers: [
        {
          name: 'app',
          image: 'registry.example/cart:1.0.0',
          resources: { limits: { memory: '128Mi' } },
          env: [{ name: 'DATABASE_PASSWORD', value: 'correct-horse' }],
        },
      ],
    },
  };
  const spec = { replicas: 1, selector: { matchLabels: { app: 'cart' } }, template };
  await create('/apis/apps/v1/namespaces/shop/deployments', {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'cart' },
    spec,
  });
  await pollUntil('the crashing container', async () => (await findCrashedPod()) !== undefined, { timeoutMs: 60_000 });
});
afterAll(async () => {
  if (controlPlane) await stopControlPlane({ dir: controlPlane.dir });
});

const config = (): ClusterConfig => ({
  kind: 'kubeconfig',
  id: 'real',
  path: controlPlane.kubeconfigs.mendgate,
  reader: 'reader',
  dryRun: 'dry-run',
  executor: 'executor',
});
const podSpec = (overrides: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'cart-try', namespace: 'shop' },
  spec: { containers: [{ name: 'app', image: 'registry.example/cart:1.0.0', ...overrides }] },
});
async function findCrashedPod(): Promise<KubeObject | undefined> {
  const pods = await reader.list('Pod', 'shop');
  return pods.find((pod) => /"restartCount":[1-9]/.test(JSON.stringify(pod)));
}
const replicas = async (): Promise<unknown> =>
  ((await reader.get(cart)) as { spec?: { replicas?: number } })?.spec?.replicas;

/** The metrics and Gateway APIs are add-ons that are not installed here. */
const isServed = (kind: Kind): boolean => !/^(metrics|gateway|argoproj)\./.test(kinds[kind].group);

describe('reading', () => {
  test.each(Kind.options.filter(isServed))('every identity lists %s', async (kind) => {
    for (const cluster of [reader, dryRunner, executor])
      for (const object of await cluster.list(kind))
        expect(object).toMatchObject({ kind, metadata: { name: expect.any(String) } });
  });
  test('discovers custom resources and includes their summaries in snapshots', async () => {
    const admin = createKubeClient(controlPlane.kubeconfigs.admin);
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    await admin('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'nodepools.karpenter.sh' },
      spec: {
        group: 'karpenter.sh',
        scope: 'Cluster',
        names: { plural: 'nodepools', kind: 'NodePool' },
        versions: [{ name: 'v1beta1', served: true, storage: true, schema }],
      },
    });
    const pool = {
      apiVersion: 'karpenter.sh/v1beta1',
      kind: 'NodePool',
      metadata: { name: 'general' },
      spec: { limits: { cpu: '8' } },
    };
    await pollUntil(
      'the NodePool',
      async () => {
        await admin('POST', '/apis/karpenter.sh/v1beta1/nodepools', pool);
        return (await reader.listCustomResources?.('shop'))?.length === 1;
      },
      { timeoutMs: 60_000 },
    );
    const dir = join(controlPlane.dir, 'custom-snapshot');
    await writeSnapshot(reader, dir, { at: toInstant(Date.now()), redactor: createEvidenceRedactor() });
    expect(await (await loadSnapshot(dir)).cluster.listCustomResources?.()).toMatchObject([pool]);
  });
  test('discovers the types that can be listed, without subresources', async () => {
    const admin = createKubeClient(controlPlane.kubeconfigs.admin);
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    await admin('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'queues.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'queues', kind: 'Queue' },
        versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
      },
    });
    const listTypes = async () => (await reader.listResourceTypes?.())?.map(({ plural }) => plural) ?? [];
    await pollUntil('discovery', async () => (await listTypes()).includes('queues'), { timeoutMs: 60_000 });
    expect((await listTypes()).filter((plural) => /\/|reviews$/.test(plural))).toEqual([]);
  });
  test('reports an unserved kind as Unavailable instead of an empty list', async () => {
    await expect(reader.list('PodMetrics')).rejects.toMatchObject({ code: 'Unavailable' });
    await expect(reader.get({ kind: 'PodMetrics', namespace: 'shop', name: 'x' })).rejects.toMatchObject({
      code: 'Unavailable',
    });
  });
  test('returns the same list when paginated', async () => {
    const paged = await createKubernetesClusters([config()], { pageSize: 1 }).open('real', 'reader');
    const unpaged = names(await reader.list('EndpointSlice'));
    expect(names(await paged.list('ReplicaSet'))).toEqual(names(await reader.list('ReplicaSet')));
    expect(names(await paged.list('EndpointSlice'))).toEqual(unpaged);
    expect((await paged.list('Event', 'shop')).length).toBeGreaterThan(1);
  });
  test('gets an object, or undefined if it does not exist', async () => {
    expect(await reader.get(cart)).toMatchObject({ kind: 'Deployment', metadata: { name: 'cart', namespace: 'shop' } });
    expect(await reader.get({ ...cart, name: 'nonexistent' })).toBeUndefined();
    expect(await reader.list('Pod', 'nowhere')).toEqual([]);
  });
  test('reads current and previous logs, or undefined for an unknown container', async () => {
    const pod = (await findCrashedPod())?.metadata.name ?? '';
    const request = { namespace: 'shop', pod, container: 'app', previous: false, lines: 2 };
    expect((await reader.logs(request))?.trimEnd().split('\n')).toHaveLength(2);
    expect(await reader.logs({ ...request, previous: true })).toBeTypeOf('string');
    expect(await reader.logs({ ...request, container: 'nonexistent' })).toBeUndefined();
    expect(await reader.logs({ ...request, pod: 'nonexistent' })).toBeUndefined();
  });
});

describe('writing', () => {
  const setReplicas = (value: number) => ({ op: 'replace', path: '/spec/replicas', value }) as const;

  test('a dry run returns the patched object without persisting it', async () => {
    const { object } = await dryRunner.patch(
      cart,
      [{ op: 'test', path: '/spec/replicas', value: 1 }, setReplicas(2)],
      dryRunOptions,
    );
    expect(object).toMatchObject({ spec: { replicas: 2 } });
    expect(await replicas()).toBe(1);
  });
  test.each([
    [
      'a failed test operation',
      [{ op: 'test', path: '/spec/replicas', value: 7 }, setReplicas(2)],
      'PreconditionFailed',
      '/spec/replicas does not have the expected value',
    ],
    [
      'a different UID',
      [{ op: 'test', path: '/metadata/uid', value: 'other' }, setReplicas(2)],
      'PreconditionFailed',
      '/metadata/uid does not have the expected value',
    ],
    ['a missing path', [{ op: 'remove', path: '/spec/nope' }], 'Unprocessable', 'cannot remove /spec/nope'],
    ['an unknown field', [{ op: 'add', path: '/spec/nope', value: 1 }], 'Unprocessable', 'unknown field "spec.nope"'],
    ['a value out of bounds', [setReplicas(-1)], 'Unprocessable', 'must be greater than or equal to 0'],
    [
      'an immutable field',
      [{ op: 'replace', path: '/spec/selector/matchLabels/app', value: 'x' }],
      'Unprocessable',
      'immutable',
    ],
  ] as const)('rejects %s', async (_case, ops, code, expectedMessage) => {
    const failure = await dryRunner.patch(cart, ops, dryRunOptions).catch((error) => error);
    expect(failure).toMatchObject({ code, message: expect.stringContaining(expectedMessage) });
    expect(failure.message).not.toContain('correct-horse');
    expect(await replicas()).toBe(1);
  });
  test("enforces each identity's permissions", async () => {
    await expect(reader.patch(cart, [setReplicas(2)], dryRunOptions)).rejects.toMatchObject({ code: 'Forbidden' });
    await expect(dryRunner.patch(cart, [setReplicas(2)], { ...dryRunOptions, dryRun: false })).rejects.toMatchObject({
      code: 'Forbidden',
    });
    await expect(executor.create(podSpec(), dryRunOptions)).rejects.toMatchObject({ code: 'Forbidden' });
    await expect(
      executor.patch({ ...cart, name: 'nonexistent' }, [setReplicas(2)], dryRunOptions),
    ).rejects.toMatchObject({
      code: 'NotFound',
    });
    expect(await replicas()).toBe(1);
  });
  test('a Pod dry run returns warnings and admission errors without creating the Pod', async () => {
    expect(await dryRunner.create(podSpec(), dryRunOptions)).toMatchObject({ warnings: [] });
    const duplicateEnv = podSpec({ env: ['1', '2'].map((value) => ({ name: 'A', value })) });
    expect((await dryRunner.create(duplicateEnv, dryRunOptions)).warnings).toEqual([
      expect.stringContaining('hides previous definition'),
    ]);
    await expect(dryRunner.create(podSpec({ nope: 1 }), dryRunOptions)).rejects.toMatchObject({
      code: 'Unprocessable',
    });
    const strict = { ...podSpec(), metadata: { name: 'cart-try', namespace: 'strict' } };
    await expect(dryRunner.create(strict, dryRunOptions)).rejects.toMatchObject({ code: 'Unprocessable' });
    expect(await reader.get({ kind: 'Pod', namespace: 'shop', name: 'cart-try' })).toBeUndefined();
  });
  test('creates, deletes and evicts only the given instance, and nothing in a dry run', async () => {
    const options = { ...dryRunOptions, dryRun: false };
    const ref: ObjectRef = { kind: 'Service', namespace: 'shop', name: 'extra' };
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace: 'shop', name: 'extra' },
      spec: { ports: [{ port: 80 }] },
    };
    const uid = (await executor.create(service, options)).object.metadata.uid ?? '';
    expect(await dryRunner.delete(ref, uid, dryRunOptions)).toBe('deleted');
    await expect(dryRunner.delete(ref, uid, options)).rejects.toMatchObject({ code: 'Forbidden' });
    expect(await executor.delete(ref, 'another-uid', options)).toBe('absent');
    expect(await executor.delete(ref, uid, options)).toBe('deleted');
    // The object stays until the garbage collector has released its dependents.
    await expect.poll(() => executor.delete(ref, uid, options), { timeout: 30_000 }).toBe('absent');

    const [live] = await reader.list('Pod', 'shop');
    const pod = { namespace: 'shop', name: live?.metadata.name ?? '', uid: live?.metadata.uid ?? '' };
    expect(await dryRunner.evict(pod, dryRunOptions)).toEqual({});
    await expect(dryRunner.evict(pod, options)).rejects.toMatchObject({ code: 'Forbidden' });
    expect(await executor.evict({ ...pod, uid: 'another-uid' }, options)).toEqual({});
    await createKubeClient(controlPlane.kubeconfigs.admin)(
      'POST',
      '/apis/policy/v1/namespaces/shop/poddisruptionbudgets',
      {
        metadata: { name: 'cart' },
        spec: { minAvailable: 1, selector: { matchLabels: { app: 'cart' } } },
      },
    );
    expect(await executor.evict(pod, options)).toEqual({ blocked: expect.stringContaining('disruption budget') });
    const after = await reader.get({ kind: 'Pod', namespace: 'shop', name: pod.name });
    expect([after?.metadata.uid, after?.metadata.deletionTimestamp]).toEqual([pod.uid, undefined]);
  });
  test('applies a patch once and fails its precondition on a repeat', async () => {
    const ops = [{ op: 'test', path: '/spec/replicas', value: 1 }, setReplicas(2)] as const;
    const { object } = await executor.patch(cart, ops, { dryRun: false, manager: 'mendgate-test' });
    expect(JSON.stringify(object.metadata.managedFields)).toContain('mendgate-test');
    expect(await replicas()).toBe(2);
    await expect(executor.patch(cart, ops, { dryRun: false, manager: 'm' })).rejects.toMatchObject({
      code: 'PreconditionFailed',
    });
  });
});

test('rejects an untrusted certificate with a hint', async () => {
  const text = JSON.parse(await readFile(controlPlane.kubeconfigs.reader, 'utf8'));
  delete text.clusters[0].cluster['certificate-authority'];
  const path = join(controlPlane.dir, 'no-ca.kubeconfig');
  await writeFile(path, JSON.stringify(text));
  const cluster = await createKubernetesClusters([{ kind: 'kubeconfig', id: 'x', path, reader: 'reader' }]).open(
    'x',
    'reader',
  );
  const hint = expect.stringContaining('certificate-authority');
  await expect(cluster.list('Pod')).rejects.toMatchObject({ code: 'Unavailable', hint });
});

test('a snapshot matches the cluster and redacts secrets', async () => {
  const dir = join(controlPlane.dir, 'snapshot');
  const written = await writeSnapshot(reader, dir, {
    redactor: createEvidenceRedactor(),
    at: '2026-01-01T00:00:00.000Z',
  });
  expect(written.logs).toBeGreaterThan(0);
  const { cluster, at, unreadable } = await loadSnapshot(dir);
  expect(at).toBe('2026-01-01T00:00:00.000Z');
  expect(unreadable.map(({ source: request }) => request)).toEqual(
    Kind.options
      .filter((kind) => !isServed(kind))
      .map((kind) => `list ${kind} in all namespaces`)
      .sort(),
  );
  for (const kind of ['Deployment', 'Service', 'ReplicaSet', 'EndpointSlice'] as const)
    expect(names(await cluster.list(kind))).toEqual(names(await reader.list(kind)));
  expect(JSON.stringify(await cluster.get(cart))).toMatch(/secret:\d{8}/);
  expect(JSON.stringify(await cluster.list('Pod'))).not.toContain('correct-horse');
});
const names = (objects: KubeObject[]): unknown[] => objects.map(({ metadata }) => [metadata.namespace, metadata.name]);

test('applies a patch that tests an integer which JavaScript cannot represent', async () => {
  const labels = { app: 'patient' };
  const spec = { terminationGracePeriodSeconds: 1, containers: [{ name: 'app', image: 'a:1' }] };
  const deployment = {
    metadata: { name: 'patient' },
    spec: { replicas: 0, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
  const body = JSON.stringify(deployment).replace('Seconds":1', 'Seconds":9007199254740993');
  await createKubeClient(controlPlane.kubeconfigs.admin)('POST', '/apis/apps/v1/namespaces/default/deployments', body);
  const ref: ObjectRef = { kind: 'Deployment', namespace: 'default', name: 'patient' };
  const ops = [
    { op: 'test', path: '/spec/template/spec/terminationGracePeriodSeconds', value: 2 ** 53 },
    { op: 'replace', path: '/spec/replicas', value: 1 },
  ] as const;
  // The controller's first status updates change the version.
  const { object } = await pollUntil('the patch', () => dryRunner.patch(ref, ops, dryRunOptions), {
    timeoutMs: 30_000,
  });
  expect(object.spec).toMatchObject({ replicas: 1 });
});
