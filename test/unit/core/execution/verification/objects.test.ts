import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../../../src/contracts/remediation/plan.ts';
import { buildEvictStep } from '../../../../../src/core/actions/kubernetes-steps.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { checkObject } from '../../../../../src/core/execution/verification/readers/kubernetes/objects.ts';
import { listSubjects } from '../../../../../src/core/execution/verification/readers/kubernetes/subjects.ts';
import { combineStates } from '../../../../../src/core/execution/verification/readers/target-state.ts';
import { at, pod, ranAt, record, shop } from './fixtures.ts';

const build = (kind: string, fields: object, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'cart', namespace: 'shop', generation: 2, creationTimestamp: at(1), ...metadata },
  ...fields,
});
const withConditions = (...types: string[]) => ({
  status: { conditions: types.map((type) => ({ type, status: 'True' })) },
});
const job = (condition: string, created = 1) =>
  build('Job', withConditions(condition), { creationTimestamp: at(created) });
const ingress = (name: string) =>
  build('Ingress', { spec: { rules: [{ http: { paths: [{ backend: { service: { name } } }] } }] } });
const pvc = (storage: string) =>
  build('PersistentVolumeClaim', {
    spec: { resources: { requests: { storage: '2Gi' } } },
    status: { phase: 'Bound', capacity: { storage } },
  });
const template = { metadata: { labels: { app: 'canary' } }, spec: { containers: [{ name: 'app' }] } };
const rollout = (status: object) =>
  build('Rollout', {
    spec: { replicas: 1, selector: { matchLabels: { app: 'canary' } }, template },
    status: { observedGeneration: '2', ...status },
  });
const rolloutPods = [
  build(
    'ReplicaSet',
    { spec: { template } },
    { name: 'canary', ownerReferences: [{ kind: 'Rollout', name: 'cart', controller: true }] },
  ),
  pod('canary-a', { labels: { app: 'canary' }, owner: { kind: 'ReplicaSet', name: 'canary', controller: true } }),
];

test.each<[string, string, KubeObject, KubeObject[]?]>([
  ['a completed Job', 'passed', job('Complete')],
  ['a running Job', 'waiting', build('Job', {})],
  ['a new Job that failed', 'failed', job('Failed')],
  ['an old Job that failed', 'waiting', job('Failed', -60)],
  ['a healthy Rollout', 'passed', rollout({ phase: 'Healthy' }), rolloutPods],
  ['a Rollout with a stale status', 'waiting', rollout({ phase: 'Healthy', observedGeneration: '1' }), rolloutPods],
  ['a paused Rollout', 'waiting', rollout({ phase: 'Paused' })],
  ['an aborted Rollout', 'failed', rollout({ phase: 'Degraded', abort: true, abortedAt: at(5) })],
  ['an Ingress with a ready backend', 'passed', ingress('cart')],
  ['an Ingress whose Service has no endpoints', 'waiting', ingress('web')],
  ['an Ingress whose Service is missing', 'waiting', ingress('ghost')],
  ['a resized PVC', 'passed', pvc('2048Mi')],
  ['a PVC that has not grown', 'waiting', pvc('1Gi')],
  ['a ready Node', 'passed', build('Node', withConditions('Ready'))],
  ['an HPA without metrics', 'waiting', build('HorizontalPodAutoscaler', withConditions('AbleToScale'))],
])('%s: %s', (_, is, object, extra = []) => {
  const state = record(shop({ extra }), 10);
  const context = { clusterState: createClusterState(state), startedAt: ranAt, hasNewRevision: true };
  expect(checkObject(object, context)).toMatchObject({ is });
});

test.each([
  ['new', true],
  ['other', false],
])('crashing pods count against a Rollout only if they have its current revision: %s', (currentPodHash, fails) => {
  const pods = [pod('cart-new-a', { ready: false, waiting: 'CrashLoopBackOff' })];
  const clusterState = createClusterState(record(shop({ pods }), 10));
  const check = checkObject(rollout({ currentPodHash }), { clusterState, startedAt: ranAt, hasNewRevision: true });
  expect('hasError' in check).toBe(fails);
});

test.each([
  ['an Ingress that waits for their endpoints does not hide', ingress('web'), at(90)],
  ['a Job that is still running hides', build('Job', {}), undefined],
])('%s that pods have failed', (_, object, failedAt) => {
  const context = { clusterState: createClusterState(record(shop(), 100)), startedAt: ranAt, hasNewRevision: true };
  const pods = { is: 'waiting', message: 'crashing', progress: 1, failedAt: at(90) } as const;
  expect(combineStates([checkObject(object, context), pods])).toMatchObject({ failedAt });
});

test('a drain is verified by the workloads that it moves, not by the node or its DaemonSets', () => {
  const step = buildEvictStep(build('Node', {}, { namespace: undefined }), [pod('cart-new-a'), pod('web-1-0')], {
    source: 'state',
  });
  const plan: Partial<Plan> = { target: step.ref, preconditions: [], steps: [step] };
  const affected = [{ kind: 'DaemonSet', namespace: 'shop', name: 'agent' }];
  expect(listSubjects(plan as Plan, affected, createClusterState(record(shop(), 0)))).toEqual([
    { kind: 'Deployment', namespace: 'shop', name: 'cart' },
    { kind: 'Deployment', namespace: 'shop', name: 'web' },
  ]);
});
