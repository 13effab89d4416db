import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { ago, event, pod, replicaSetName } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import { type Fixture, isObject, type UnknownRecord, workloadFixtures } from './fixtures.ts';

const largeRequests = { resources: { requests: { cpu: '3', memory: '256Mi' } } };
const insufficientCpu =
  '0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes are available: 3 No preemption victims found for incoming pod.';
const scheduledCondition = (since: number) => ({
  type: 'PodScheduled',
  status: 'True',
  lastTransitionTime: ago(since),
});
const unschedulableCondition = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'Unschedulable',
  message: insufficientCpu,
  lastTransitionTime: ago(7690),
};

const withStatus = (fixtures: readonly Fixture[], status: UnknownRecord): Fixture[] =>
  fixtures.map((fixture) =>
    !isObject(fixture) || fixture.kind !== 'Pod' ? fixture : ({ ...fixture, status } as KubeObject),
  );
/** A high-priority workload that fills all nodes and was scheduled 30 seconds after its creation. */
const search = (age: number): Fixture[] =>
  workloadFixtures('shop/search', {
    nodes: ['node-1', 'node-2', 'node-3'],
    container: largeRequests,
    spec: { priority: 100_000 },
    releaseAge: age,
  }).map((fixture) => {
    if (!isObject(fixture) || fixture.kind !== 'Pod') return fixture;
    const status = fixture.status as { conditions: UnknownRecord[] };
    return {
      ...fixture,
      status: { ...status, conditions: [scheduledCondition(age - 30), ...status.conditions.slice(1)] },
    };
  });
const render = withStatus(
  workloadFixtures('batch/render', { nodes: [''], unhealthy: { 0: {} }, container: largeRequests, age: 7699 }),
  {
    phase: 'Pending',
    conditions: [unschedulableCondition],
  },
);
const preemptedPod = pod(`${replicaSetName('render', 2)}-old1x`, { namespace: 'batch' });

describeScenarios('higher-priority pods use all capacity', {
  'detects preemption from the scheduler event': {
    expected: ['Deployment/render pod.preempted'],
    fixtures: [
      ...search(7700),
      ...render,
      event(preemptedPod, 'Preempted', 'Preempted by pod 3f1c9d0e-aaaa-4bbb-8ccc-111122223333 on node node-2'),
    ],
  },
  'infers preemption from timing after events expire': {
    expected: ['Deployment/render pod.preempted'],
    fixtures: [...search(7700), ...render],
  },
  'does not infer preemption if the higher-priority pods are older': {
    expected: ['Deployment/render pod.insufficient-resources'],
    fixtures: [...search(90_000), ...render],
  },
});
