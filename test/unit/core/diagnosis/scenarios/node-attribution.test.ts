import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { cluster, condition, kubeletStoppedCondition, node } from '../../../../support/builders/nodes.ts';
import {
  crashLoopStatus,
  deployment,
  owner,
  pod,
  replicaSetName,
  template,
} from '../../../../support/builders/objects.ts';

const summarize = (objects: readonly KubeObject[], scope = {}) =>
  diagnose(cluster(objects), scope).findings.map(({ object, cause, affected }) => [
    `${object.kind} ${object.name}`,
    cause.id,
    ...affected.map((item) => `${item.kind} ${item.name}`),
  ]);
const onNode = (name: string, object: KubeObject): KubeObject => ({
  ...object,
  spec: { ...(object.spec as object), nodeName: name },
});
const web = deployment('web', [{ number: 1, template: template('web'), available: 1 }]);
const unreadyPod = onNode('n1', pod('web-a', { set: replicaSetName('web', 1) }));
const readyPod = onNode('n2', pod('web-b', { set: replicaSetName('web', 1), ready: true }));

test('lists a workload as affected when its unhealthy pods are on an unhealthy node', () => {
  expect(summarize([node('n1', [kubeletStoppedCondition()]), node('n2'), ...web, unreadyPod, readyPod])).toEqual([
    ['Node n1', 'node.kubelet-stopped', 'Deployment web'],
  ]);
});

test('attributes a node without networking to its failing CNI DaemonSet', () => {
  const proxy = {
    ...(deployment('net', [{ number: 1, template: template('net') }])[0] as KubeObject),
    kind: 'DaemonSet',
  };
  const unhealthy = onNode(
    'n1',
    pod('net-x', { owner: owner('DaemonSet', 'net'), statuses: [crashLoopStatus('app', 137, 'OOMKilled')] }),
  );
  const daemon = { ...unhealthy, spec: { ...(unhealthy.spec as object), hostNetwork: true } };
  const unready = condition('Ready', 'False', 'KubeletNotReady', 'cni plugin not initialized', 600);
  expect(summarize([node('n1', [unready]), proxy, daemon])).toEqual([
    ['DaemonSet net', 'pod.memory-limit-exceeded', 'Node n1'],
  ]);
  expect(summarize([node('n1', [unready])])).toEqual([['Node n1', 'node.network-plugin-not-ready']]);
});

test('reports only the nodes that host pods of the requested namespace', () => {
  const objects = [
    node('n1', [kubeletStoppedCondition()]),
    node('n2'),
    node('n3', [kubeletStoppedCondition()]),
    ...web,
    unreadyPod,
    readyPod,
  ];
  expect(summarize(objects, { namespace: 'shop' })).toEqual([['Node n1', 'node.kubelet-stopped', 'Deployment web']]);
  expect(summarize(objects)).toHaveLength(2);
});
