import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { app, object } from '../../../../support/builders/network.ts';
import { condition, node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  container,
  deployment,
  event,
  owner,
  pod,
  replicaSetName,
  template,
  waiting,
} from '../../../../support/builders/objects.ts';
import { runningWorkload } from '../../../../support/builders/platform.ts';
import { autoscaler, type Fields, testHealthyScenarios } from './fixtures.ts';

const unschedulablePod = (name: string, options: { metadata: Fields; spec: Fields; message: string }): KubeObject => {
  const base = pod(name, {
    phase: 'Pending',
    statuses: [],
    metadata: options.metadata,
    conditions: [
      {
        type: 'PodScheduled',
        status: 'False',
        reason: 'Unschedulable',
        message: options.message,
        lastTransitionTime: ago(9000),
      },
    ],
  });
  const { nodeName: _, ...spec } = base.spec as Fields;
  return { ...base, spec: { ...spec, ...options.spec } };
};

testHealthyScenarios({
  'an HPA has equal minimum and maximum replicas': {
    objects: [
      ...app('cart'),
      autoscaler(
        { minReplicas: 2, maxReplicas: 2 },
        { type: 'ScalingLimited', status: 'True', reason: 'TooManyReplicas', lastTransitionTime: ago(86_400) },
      ),
    ],
  },
  'a DaemonSet is disabled with a node selector that matches nothing': {
    objects: [
      node('node-1'),
      object('DaemonSet', 'agent', {
        metadata: { generation: 2, creationTimestamp: ago(864_000), uid: owner('DaemonSet', 'agent').uid },
        spec: {
          selector: { matchLabels: { app: 'agent' } },
          template: template('agent', [container()], { nodeSelector: { 'non-existing': 'true' } }),
        },
        status: { desiredNumberScheduled: 0, numberReady: 0, observedGeneration: 2 },
      }),
      ...[1, 2].map((revision) =>
        object('ControllerRevision', `agent-${revision}`, {
          metadata: {
            creationTimestamp: ago(revision === 1 ? 864_000 : 3600),
            ownerReferences: [owner('DaemonSet', 'agent')],
          },
          revision,
          data: {
            spec: {
              template: template('agent', [container()], {
                nodeSelector: revision === 1 ? { 'kubernetes.io/hostname': 'node-1' } : { 'non-existing': 'true' },
              }),
            },
          },
        }),
      ),
    ],
  },
  'an old, unused PVC references a deleted StorageClass': {
    objects: [
      ...app('cart'),
      object('StorageClass', 'standard', { provisioner: 'disk.csi.example' }),
      object('PersistentVolumeClaim', 'old', {
        metadata: { creationTimestamp: ago(8_640_000) },
        spec: { storageClassName: 'gone', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
        status: { phase: 'Pending' },
      }),
    ],
  },
  'a PodDisruptionBudget is new and no node is being drained': {
    objects: [
      node('node-1'),
      ...[...app('cart'), pod('cart-2', { set: replicaSetName('cart', 1), ready: true })].map((item) => ({
        ...item,
        metadata: { ...item.metadata, creationTimestamp: ago(86_400) },
      })),
      object('PodDisruptionBudget', 'cart', {
        metadata: { creationTimestamp: ago(60) },
        spec: { minAvailable: 2, selector: { matchLabels: { app: 'cart' } } },
        status: { disruptionsAllowed: 0, expectedPods: 2, currentHealthy: 2, desiredHealthy: 2 },
      }),
    ],
  },
  'Cluster Autoscaler is removing a node': {
    objects: [
      node('node-1'),
      node('node-2', [condition('Ready', 'Unknown', 'NodeStatusUnknown', 'Kubelet stopped posting node status.', 90)], {
        spec: {
          unschedulable: true,
          taints: [{ key: 'ToBeDeletedByClusterAutoscaler', value: '1772532000', effect: 'NoSchedule' }],
        },
      }),
    ],
  },
  'a node pool is scaling up from zero': (() => {
    const [base, set] = deployment(
      'train',
      [{ number: 1, template: template('train', [container()], { nodeSelector: { pool: 'gpu' } }) }],
      {
        spec: { replicas: 1 },
      },
    );
    const pendingPod = pod('train-x', {
      set: replicaSetName('train', 1),
      phase: 'Pending',
      statuses: [],
      metadata: { creationTimestamp: ago(120) },
      conditions: [
        {
          type: 'PodScheduled',
          status: 'False',
          reason: 'Unschedulable',
          message: "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.",
          lastTransitionTime: ago(119),
        },
      ],
    });
    const { nodeName: _, ...spec } = pendingPod.spec as Fields;
    const gpuPod = { ...pendingPod, spec: { ...spec, nodeSelector: { pool: 'gpu' } } };
    return {
      objects: [
        node('node-1'),
        base as KubeObject,
        set as KubeObject,
        gpuPod,
        event(pendingPod, 'TriggeredScaleUp', 'pod triggered scale-up: [{gpu 0->1 (max: 4)}]', {
          type: 'Normal',
          first: 100,
          last: 100,
          count: 1,
        }),
      ],
    };
  })(),
  'a large image takes minutes to pull': {
    objects: [
      ...deployment('cart', [{ number: 1, template: template('cart'), age: 400 }]),
      pod('cart-x', {
        set: replicaSetName('cart', 1),
        phase: 'Pending',
        readySince: 390,
        metadata: { creationTimestamp: ago(400) },
        status: { startTime: ago(395) },
        statuses: [waiting('app', 'ContainerCreating', '')],
      }),
      event(pod('cart-x'), 'Pulling', 'Pulling image "registry.example/shop/cart:1.4.2"', {
        type: 'Normal',
        first: 390,
        last: 390,
        count: 1,
      }),
    ],
  },
  'the kubelet rate-limits image pulls': {
    objects: [
      ...deployment('cart', [{ number: 1, template: template('cart'), age: 40 }]),
      pod('cart-x', {
        set: replicaSetName('cart', 1),
        phase: 'Pending',
        readySince: 35,
        metadata: { creationTimestamp: ago(40) },
        status: { startTime: ago(39) },
        statuses: [waiting('app', 'ErrImagePull', 'pull QPS exceeded')],
      }),
    ],
  },
  'pods are still starting on a replacement node': {
    objects: [
      node('node-1'),
      node('node-2', [condition('Ready', 'True', 'KubeletReady', '', 100)], { age: 130 }),
      ...app('cart'),
      pod('agent-x', {
        owner: owner('DaemonSet', 'agent'),
        phase: 'Pending',
        readySince: 60,
        metadata: { creationTimestamp: ago(120) },
        status: { startTime: ago(118) },
        statuses: [waiting('app', 'ContainerCreating', '')],
      }),
      event(pod('agent-x'), 'FailedCreatePodSandBox', 'plugin type="cilium-cni" failed: agent not running', {
        first: 115,
        last: 90,
      }),
    ],
  },
  'a PVC is waiting for its first consumer': {
    objects: [
      ...app('cart'),
      object('StorageClass', 'standard', {
        provisioner: 'disk.csi.example',
        volumeBindingMode: 'WaitForFirstConsumer',
      }),
      object('PersistentVolumeClaim', 'later', {
        metadata: { creationTimestamp: ago(7200) },
        spec: {
          storageClassName: 'standard',
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: '1Gi' } },
        },
        status: { phase: 'Pending' },
      }),
    ],
  },
  'a node is cordoned and no pods are pending': {
    objects: [
      node('node-1', [], {
        spec: { unschedulable: true, taints: [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }] },
      }),
      node('node-2'),
      ...app('cart'),
    ],
  },
  'a pod was evicted days ago and never deleted': {
    objects: [
      node('node-1'),
      ...app('cart'),
      pod('cart-evicted', {
        set: replicaSetName('cart', 1),
        phase: 'Failed',
        metadata: { creationTimestamp: ago(400_000) },
        status: { reason: 'Evicted', message: 'The node was low on resource: memory.', startTime: ago(400_000) },
        statuses: [],
      }),
    ],
  },
  'a DaemonSet that tolerates all taints has a pending pod for a Fargate node': {
    objects: [
      node('node-1'),
      node('fargate-ip-10-0-1-7', [], {
        labels: { 'eks.amazonaws.com/compute-type': 'fargate' },
        spec: { taints: [{ key: 'eks.amazonaws.com/compute-type', value: 'fargate', effect: 'NoSchedule' }] },
      }),
      ...runningWorkload('shop', 'agent', { kind: 'DaemonSet', pod: { tolerations: [{ operator: 'Exists' }] } }),
      unschedulablePod('agent-fargate', {
        metadata: { creationTimestamp: ago(90_000), ownerReferences: [owner('DaemonSet', 'agent')] },
        spec: {
          tolerations: [{ operator: 'Exists' }],
          affinity: {
            nodeAffinity: {
              requiredDuringSchedulingIgnoredDuringExecution: {
                nodeSelectorTerms: [
                  { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['fargate-ip-10-0-1-7'] }] },
                ],
              },
            },
          },
        },
        message: "0/2 nodes are available: 1 Too many pods, 1 node(s) didn't match Pod's node affinity/selector.",
      }),
    ],
  },
});
