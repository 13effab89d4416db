import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { cluster } from '../../../../../support/builders/nodes.ts';
import { ago, event } from '../../../../../support/builders/objects.ts';
import { scheduledPod, unschedulableCart, workerNode } from '../../../../../support/builders/scheduling.ts';

const listFindings = (objects: KubeObject[]) =>
  diagnose(cluster([workerNode('a'), ...objects]), {}).findings.map((finding) => [finding.cause.id, finding.facts]);

const [deployment, set, pod] = unschedulableCart('0/1 nodes are available: 1 Insufficient cpu.', {}, { cpu: '1' }) as [
  KubeObject,
  KubeObject,
  KubeObject,
];
const withPod = (spec: object, status: object) => [
  deployment,
  set,
  { ...pod, spec: { ...(pod.spec as object), ...spec }, status: { phase: 'Pending', ...status } },
];
const gate = (name: string, since: number) =>
  withPod(
    { schedulingGates: [{ name }] },
    {
      conditions: [
        { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', lastTransitionTime: ago(since) },
      ],
    },
  );
const template = (nodeName: string) => {
  const objects = structuredClone(unschedulableCart('', { nodeName }));
  return objects.map((object) => (object.kind === 'Pod' ? { ...object, status: { phase: 'Pending' } } : object));
};
const preemptionEvent = (count: number) =>
  event(
    { ...pod, metadata: { ...pod.metadata, name: 'cart-6b7c9d-x7k2p' } },
    'Preempted',
    'Preempted by pod 1f on node a',
    {
      type: 'Normal',
      count,
    },
  );
const podWithSelector = { ...pod, spec: { ...(pod.spec as object), nodeSelector: { disk: 'sdd' } } };
const largePod = scheduledPod('one', 'a', { cpu: '3900m' });

const pinned = template('a').filter((object) => object.kind !== 'Pod');
const rejectedPod = (name: string): KubeObject => ({
  ...pod,
  metadata: { ...pod.metadata, name },
  spec: { ...(pod.spec as object), nodeName: 'a' },
  status: { phase: 'Failed', reason: 'OutOfcpu', message: "Node didn't have enough resource: cpu" },
});

const cases: [string, KubeObject[], unknown[]][] = [
  [
    'unhealthy: a scheduling gate is never removed',
    gate('example.com/quota', 4000),
    [['pod.scheduling-gated', { gates: ['example.com/quota'] }]],
  ],
  ['healthy: a gate that is minutes old', gate('example.com/quota', 300), []],
  ['healthy: queued by Kueue', gate('kueue.x-k8s.io/admission', 40_000), []],
  [
    'unhealthy: a scheduler that does not exist',
    withPod({ schedulerName: 'my-scheduler' }, {}),
    [['pod.scheduler-unresponsive', { scheduler: 'my-scheduler' }]],
  ],
  [
    'unhealthy: the default scheduler is unresponsive',
    withPod({}, {}),
    [['pod.scheduler-unresponsive', { scheduler: 'default-scheduler' }]],
  ],
  ['unhealthy: a node that does not exist', template('b'), [['pod.node-name-unknown', { nodeName: 'b' }]]],
  [
    'unhealthy: preempted repeatedly',
    [largePod, deployment, set, pod, preemptionEvent(4)],
    [['pod.preempted', { priorityClass: 'none' }]],
  ],
  [
    'borderline: preempted, but now blocked by its node selector',
    [...template('a').slice(0, 2), podWithSelector, preemptionEvent(4)],
    [['pod.node-selector-matches-nothing', { where: 'nodeSelector', required: 'disk=sdd' }]],
  ],
  [
    'healthy: a low-priority overprovisioning pod',
    withPod({ priority: -10 }, { conditions: (pod.status as { conditions: [] }).conditions }),
    [],
  ],
  [
    'unhealthy: rejected by the node in spec.nodeName',
    [...pinned, rejectedPod('cart-1'), rejectedPod('cart-2')],
    [['pod.rejected-by-kubelet', { reason: 'OutOfcpu', nodeName: 'a' }]],
  ],
  ['healthy: rejected only once', [...pinned, rejectedPod('cart-1')], []],
];

describe('gated, unprocessed, rejected and preempted pods', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});
