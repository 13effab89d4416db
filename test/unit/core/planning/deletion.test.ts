import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { SourcedCall } from '../../../../src/contracts/remediation/plan.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { checkPlan } from '../../../../src/core/planning/check-plan.ts';
import { fetchPlanningState } from '../../../../src/core/planning/live-state.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { renderCommand } from '../../../../src/views/commands/render.ts';
import { summarizeSafety } from '../../../../src/views/remediation/safety.ts';
import { guardrails } from '../../../support/builders/actions.ts';
import { hoursAgo, object, ownedBy, toRecord, toTarget, workload } from '../actions/safety/world.ts';

function toCluster(objects: KubeObject[]) {
  const record = toRecord({ objects });
  const others = objects.filter(({ kind }) => kind.includes('.'));
  const reads = others.map((item) => ({
    query: { verb: 'list', kind: item.kind as `${string}.${string}` } as const,
    result: { is: 'objects' as const, objects: [item] },
  }));
  return createClusterState({ ...record, reads: [...record.reads, ...reads] });
}

/** Plans a submitted action on the first object. */
function submit(objects: KubeObject[], call: Partial<SourcedCall> = {}) {
  const analysis = createEmptyAnalysis(toTarget(objects[0] ?? expect.unreachable()), { id: 'external', title: '' });
  const action: SourcedCall = { id: 'object.delete', params: {}, risk: 'high', source: 'submitter', ...call };
  return buildPlan({ analysis, action, cluster: toCluster(objects), guardrails, chosenBy: 'submitter' });
}

function plan(...args: Parameters<typeof submit>) {
  const result = submit(...args);
  return 'plan' in result ? result.plan : expect.unreachable(result.refused);
}

const settings = (metadata = {}, data = { mode: 'a' }) => object('ConfigMap', 'old', { data }, metadata);
const binding = object('RoleBinding', 'reader', {}, ownedBy('ConfigMap', 'old'));
const clusterWide = { namespace: undefined };

describe('Mendgate deletes what it can put back', () => {
  test.each<[string, KubeObject[], string, string]>([
    ['an unused object', [settings()], 'review', 'This deletes ConfigMap shop/old. The undo creates it again'],
    ['one with an owner', [settings(ownedBy('Cache', 'main'))], 'review', 'managed by Cache main, which may create it'],
    [
      'one that pods need',
      [
        settings(),
        ...workload('web', [{ container: { envFrom: [{ configMapRef: { name: 'old' } }] }, pods: ['ready'] }]),
      ],
      'danger',
      'It configures 1 ready pod',
    ],
    ['a NetworkPolicy', [object('NetworkPolicy', 'deny', { spec: {} })], 'danger', 'may then be allowed'],
    [
      'a workload',
      workload('web', [{ pods: ['ready', 'ready'] }]),
      'danger',
      'and with it ReplicaSet web-h1, 2 Pod objects. That stops 2 ready pods',
    ],
  ])('%s', (_, objects, level, text) => {
    const result = plan(objects);
    expect(result.steps).toEqual([expect.objectContaining({ effect: 'reversible', manifest: expect.anything() })]);
    expect(result.steps[0]?.byUser).toBeUndefined();
    expect(summarizeSafety(result).level).toBe(level);
    expect(result.warnings?.map(({ message }) => message).join()).toContain(text);
  });

  test('but not once it has gained a finalizer or a dependent', () => {
    const approved = plan([settings()]);
    const recheck = (...objects: KubeObject[]) => checkPlan(approved, { cluster: toCluster(objects), guardrails });
    expect(recheck(settings({ finalizers: ['a.example/b'] }))).toMatchObject({
      refused: expect.stringMatching(/only a user may delete/),
    });
    expect(recheck(settings(), binding)).toMatchObject({
      refused: expect.stringMatching(/now owns RoleBinding reader/),
    });
  });
});

test.each<[string, KubeObject[], string, boolean]>([
  ['a claim', [object('PersistentVolumeClaim', 'data')], 'data on the volume', false],
  ['a Job', [object('Job', 'import')], 'unfinished work', false],
  ['a namespace', [object('Namespace', 'old', {}, clusterWide)], 'Everything in the namespace', false],
  ['a credential', [settings({}, { mode: 'postgres://app:hunter2-Zq81x@db/shop' })], 'look like secrets', false],
  ['a huge object', [settings({}, { mode: 'a '.repeat(20_000) })], 'too large', false],
  ['a finalizer', [settings({ finalizers: ['a.example/b'] })], '(a.example/b)', true],
  ['a custom resource', [object('Cache.example.com', 'main')], 'A controller can destroy', true],
  ['a cluster-scoped object', [object('PriorityClass', 'high', {}, clusterWide)], 'whole cluster', true],
  ['a binding', [object('RoleBinding', 'reader')], 'what the Kubernetes API allows', true],
  ['an account', [object('ServiceAccount', 'web')], 'their Secrets are deleted', true],
  ['the owner of a RoleBinding', [settings(), binding], 'and with it RoleBinding reader', true],
  ['an object in Git', [settings({ annotations: { 'argocd.argoproj.io/instance': 'shop' } })], 'from Git', true],
  [
    'a StatefulSet that deletes its claims',
    workload('db', [{}], {
      kind: 'StatefulSet',
      spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } },
    }),
    'their data',
    true,
  ],
])('a user runs a dangerous deletion: %s', (_, objects, text, hasUndo) => {
  const result = plan(objects);
  const [step = expect.unreachable()] = result.steps;
  expect(step).toMatchObject({ byUser: {}, effect: hasUndo ? 'lossy' : 'irreversible' });
  expect(summarizeSafety(result).dangers.join()).toContain(text);
  expect(renderCommand(step, 'forward', {})).toContain('delete');
  expect(renderCommand(step, 'rollback', {}) !== undefined).toBe(hasUndo);
  expect(JSON.stringify(result)).not.toContain('hunter2');
});

describe('the custom resources that an object owns', () => {
  const toType = (kind: string) => ({
    kind,
    group: 'example.com',
    version: 'v1',
    plural: `${kind.toLowerCase()}s`,
    namespaced: true,
  });
  const cache = object('Cache', 'main', {}, ownedBy('ConfigMap', 'old'));
  const shard = object('Shard', 'one', {}, ownedBy('Cache', 'main'));

  /** Plans the deletion of a ConfigMap in a cluster that serves these kinds. The reader may not list a Vault. */
  async function planLive(served: string[]) {
    const objects = [settings(), cache, shard, object('Cache', 'other')];
    const listed: string[] = [];
    const client: Pick<Cluster, 'list' | 'listByType' | 'listResourceTypes' | 'listReadableResources'> = {
      list: async (kind) => objects.filter((item) => item.kind === kind),
      listResourceTypes: async () => served.map(toType),
      listReadableResources: async () => ['caches.example.com'],
      async listByType({ kind }) {
        listed.push(kind);
        if (kind === 'Vault') throw new MendgateError('Forbidden', 'denied', 'Grant it.');
        return objects.filter((item) => item.kind === kind);
      },
    };
    const analysis = createEmptyAnalysis(toTarget(settings()), { id: 'external', title: '' });
    const action: SourcedCall = { id: 'object.delete', params: {}, risk: 'high', source: 'submitter' };
    const cluster = await fetchPlanningState(client as Cluster, [{ analysis, actions: [action] }], hoursAgo(0));
    const result = buildPlan({ analysis, action, cluster, guardrails, chosenBy: 'submitter' });
    return { ...('plan' in result ? result.plan : expect.unreachable(result.refused)), listed };
  }

  test('are listed at any depth, with the kinds that could not be read', async () => {
    const { steps, toConfirm } = await planLive(['Cache', 'Shard', 'Vault']);
    const dependents = [{ kind: 'Cache.example.com', name: 'main' }, { kind: 'Shard.example.com' }];
    expect(steps).toMatchObject([{ dependents, byUser: {} }]);
    expect(toConfirm?.join()).toContain(
      'may be incomplete, because Mendgate did not read these kinds: Secret, Vault.example.com.',
    );
  });

  test('are looked for in a limited number of kinds, the granted ones first', async () => {
    const { steps, toConfirm, listed } = await planLive([
      ...Array.from({ length: 300 }, (_, index) => `Kind${index}`),
      'Cache',
    ]);
    expect(listed).toHaveLength(100);
    expect(steps).toMatchObject([{ dependents: [{ name: 'main' }] }]);
    expect(toConfirm?.join()).toMatch(/may be incomplete.* and 196 more/);
  });
});

test('a model cannot delete a namespace, and nobody deletes an object that is terminating', () => {
  expect(submit([object('Namespace', 'old', {}, clusterWide)], { source: 'llm' })).toMatchObject({
    refused: expect.stringMatching(/an LLM cannot delete/),
  });
  expect(submit([settings({ deletionTimestamp: hoursAgo(1), finalizers: ['a.example/b'] })])).toMatchObject({
    refused: expect.stringMatching(/is terminating \(finalizers: a.example\/b\)/),
  });
});

describe('the deletion of a pod', () => {
  const call = { id: 'pod.delete', params: { pods: ['db-0'] } };
  const terminating = (status: string, metadata = {}) => [
    ...workload('db', [{ pods: ['ready'], podMetadata: { deletionTimestamp: hoursAgo(0.3), ...metadata } }], {
      kind: 'StatefulSet',
    }),
    object('Node', 'a', { spec: {}, status: { conditions: [{ type: 'Ready', status }] } }),
  ];

  test('is forced only by a user, and only on an unreachable node', () => {
    const result = plan(terminating('Unknown'), call);
    const [step = expect.unreachable()] = result.steps;
    expect(step).toMatchObject({ isForced: true, byUser: {} });
    expect(summarizeSafety(result).dangers.join()).toContain('two writers');
    expect(renderCommand(step, 'forward', {})).toMatch(/"gracePeriodSeconds": ?0/);
    expect(submit(terminating('True'), call)).toMatchObject({
      refused: expect.stringMatching(/its kubelet must stop it/),
    });
    expect(submit(terminating('Unknown', { finalizers: ['a.example/b'] }), call)).toMatchObject({
      refused: expect.stringMatching(/a.example\/b/),
    });
  });

  test('is left to a user if its claim must go with it', () => {
    const spec = { volumes: [{ name: 'scratch', ephemeral: {} }] };
    const objects = workload('db', [{ spec, pods: ['crashing'] }], { kind: 'StatefulSet' });
    expect(plan(objects, call).steps).toMatchObject([{ byUser: { reason: expect.stringContaining('claim') } }]);
  });
});
