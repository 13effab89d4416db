import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { cluster } from '../../../../../support/builders/nodes.ts';
import { ago, event } from '../../../../../support/builders/objects.ts';
import {
  controlPlane,
  scheduledPod,
  unschedulableCart,
  workerNode,
} from '../../../../../support/builders/scheduling.ts';

/** Runs the full diagnosis, which merges the node and the pending workload into one finding. */
const listFindings = (objects: KubeObject[], options: Parameters<typeof cluster>[1] = {}) => {
  const { findings } = diagnose(cluster(objects, options), {});
  return findings.map((finding) => [finding.cause.id, finding.object.name, finding.affected.map(({ name }) => name)]);
};
const pendingWorkload = unschedulableCart(
  '0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu.',
  {},
  { cpu: '1' },
);
const largePod = scheduledPod('one', 'b', { cpu: '3900m' });
const teamTaints = [{ key: 'team', value: 'red', effect: 'NoSchedule' }];

const largerPendingWorkload = unschedulableCart('0/1 nodes are available: 1 Insufficient cpu.', {}, { cpu: '3' }).map(
  (item) => JSON.parse(JSON.stringify(item).replaceAll('cart', 'tiles')) as KubeObject,
);

const joiningNode = workerNode('a', { taints: [{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }] });

const cases: [string, KubeObject[], unknown[]][] = [
  [
    'unhealthy: the only node with capacity is cordoned',
    [controlPlane, workerNode('a', { cordoned: true }), workerNode('b'), largePod, ...pendingWorkload],
    [['node.cordoned', 'a', ['cart']]],
  ],
  [
    'unhealthy: existing pods do not tolerate a new taint',
    [
      controlPlane,
      workerNode('a', { taints: teamTaints }),
      scheduledPod('two', 'a'),
      workerNode('b'),
      largePod,
      ...pendingWorkload,
    ],
    [['node.unexpected-taint', 'a', ['cart']]],
  ],
  [
    'unhealthy: a NoExecute taint evicted all pods',
    [
      controlPlane,
      workerNode('a', { taints: [{ key: 'team', value: 'red', effect: 'NoExecute' }] }),
      ...pendingWorkload,
      event(pendingWorkload[2] as KubeObject, 'TaintManagerEviction', 'Marking for deletion Pod shop/cart-old', {
        type: 'Normal',
      }),
    ],
    [['node.unexpected-taint', 'a', ['cart']]],
  ],
  [
    'a node that was cordoned weeks ago does not explain a new pending pod',
    [
      workerNode('a', {
        cordoned: true,
        taints: [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule', timeAdded: ago(2_000_000) }],
      }),
      workerNode('b'),
      largePod,
      ...pendingWorkload,
    ],
    [['pod.insufficient-resources', 'cart', []]],
  ],
  [
    'a cordoned worker is reported without the cordoned control plane',
    [workerNode('master', { cordoned: true }), workerNode('worker', { cordoned: true }), ...pendingWorkload],
    [['node.cordoned', 'worker', ['cart']]],
  ],
  [
    'a cordoned control plane is the cause if it is the only node',
    [workerNode('master', { cordoned: true }), ...pendingWorkload],
    [['node.cordoned', 'master', ['cart']]],
  ],
  [
    'borderline: the cordoned node is also full',
    [
      workerNode('a', { cordoned: true }),
      scheduledPod('two', 'a', { cpu: '3900m' }),
      workerNode('b'),
      largePod,
      ...pendingWorkload,
    ],
    [['pod.insufficient-resources', 'cart', []]],
  ],
  [
    'borderline: the tainted node is dedicated to other workloads',
    [
      workerNode('a', { taints: teamTaints }),
      scheduledPod('two', 'a', {}, { tolerations: [{ key: 'team', operator: 'Exists' }] }),
      workerNode('b'),
      largePod,
      ...pendingWorkload,
    ],
    [['pod.insufficient-resources', 'cart', []]],
  ],
  [
    'unhealthy: a full cluster is reported once, on the workload with the largest requests',
    [workerNode('b'), largePod, ...pendingWorkload, ...largerPendingWorkload],
    [['pod.insufficient-resources', 'tiles', ['cart']]],
  ],
  [
    'a node that has just joined is not blamed for pending pods',
    [
      { ...joiningNode, metadata: { ...joiningNode.metadata, creationTimestamp: ago(90) } },
      workerNode('b'),
      largePod,
      ...pendingWorkload,
    ],
    [['workload.cause-unknown', 'cart', []]],
  ],
  [
    'healthy: cordoned with no pending pods',
    [workerNode('a', { cordoned: true }), scheduledPod('two', 'a'), workerNode('b')],
    [],
  ],
  [
    'healthy: a cordoned control plane',
    [{ ...controlPlane, spec: { ...(controlPlane.spec as object), unschedulable: true } }, workerNode('b')],
    [],
  ],
];

describe('cordoned and tainted nodes', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });

  test('reports only the first of several cordoned nodes', () => {
    const nodes = ['a', 'b', 'c', 'd', 'e'].map((name) => workerNode(name, { cordoned: true }));
    expect(listFindings([...nodes, ...pendingWorkload]).map((item) => item[1])).toEqual(['a']);
  });

  test('reports the workload if nodes cannot be listed', () => {
    const cordonOnly = pendingWorkload.map(
      (item) => JSON.parse(JSON.stringify(item).replace(', 2 Insufficient cpu', '')) as KubeObject,
    );
    expect(listFindings(cordonOnly, { unreadable: ['Node'] })).toEqual([['pod.nodes-unschedulable', 'cart', []]]);
  });
});
