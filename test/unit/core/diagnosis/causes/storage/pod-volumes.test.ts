import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { kubeletStoppedCondition, node } from '../../../../../support/builders/nodes.ts';
import {
  ago,
  container,
  deployment,
  event,
  pod,
  replicaSetName,
  template,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { scheduledPod, unschedulableCart, workerNode } from '../../../../../support/builders/scheduling.ts';
import {
  defaultStorageClass,
  persistentVolumeClaim,
  storageClass,
  storageCluster,
  volume,
} from '../../../../../support/builders/storage.ts';

const listFindings = (objects: KubeObject[], overrides: Parameters<typeof storageCluster>[1] = {}) => {
  const { findings } = diagnose(storageCluster([workerNode('a'), defaultStorageClass, ...objects], overrides), {});
  return findings.map((finding) => [finding.cause.id, finding.object.name, finding.affected.map(({ name }) => name)]);
};

const mounts = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] };
const absent = unschedulableCart('0/1 nodes are available: persistentvolumeclaim "data" not found.', mounts);
const unbound = unschedulableCart('0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.', mounts);
const quota = (used: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'storage', namespace: 'shop' },
  spec: {},
  status: { hard: { 'requests.storage': '100Gi' }, used: { 'requests.storage': used } },
});
/** A pod that was scheduled ten minutes ago and is still waiting for its volumes. */
const creating = unbound.map((object) =>
  object.kind !== 'Pod'
    ? object
    : {
        ...object,
        spec: { ...(object.spec as object), nodeName: 'a' },
        status: {
          phase: 'Pending',
          startTime: ago(590),
          conditions: [
            { type: 'PodScheduled', status: 'True', lastTransitionTime: ago(590) },
            { type: 'Ready', status: 'False', lastTransitionTime: ago(590) },
          ],
        },
      },
);
const [, , creatingPod] = creating as [KubeObject, KubeObject, KubeObject];
const failed = (reason: string, message: string, overrides = {}) => [
  ...creating,
  persistentVolumeClaim('data', { volumeName: 'v1' }, 'Bound'),
  event(creatingPod, reason, message, overrides),
];
const zoned = volume('v1', {}, 'Bound', { 'topology.kubernetes.io/zone': 'b' });

const onB = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['b'] }] };

const oldPod = scheduledPod('cart-old', 'b', {}, mounts, { ready: false });

const driver = [container({ args: ['--driver=disk.csi.example'] })];

const cases: [string, KubeObject[], unknown[]][] = [
  [
    'unhealthy: a mount timeout without a driver error',
    failed(
      'FailedMount',
      'Unable to attach or mount volumes: unmounted volumes=[data]: timed out waiting for the condition',
    ),
    [['pod.volume-not-mounted', 'cart', []]],
  ],
  ['unhealthy: missing PVC', absent, [['pod.pvc-missing', 'cart', []]]],
  [
    'unhealthy: a PVC is missing because the quota is exhausted',
    [...absent, quota('98Gi')],
    [['quota.storage-exhausted', 'storage', ['cart']]],
  ],
  [
    'borderline: a quota with free space does not explain a missing PVC',
    [...absent, quota('40Gi')],
    [['pod.pvc-missing', 'cart', []]],
  ],
  [
    'unhealthy: the PVC is the root cause and the workload is affected',
    [...unbound, persistentVolumeClaim('data', { storageClassName: 'fast' })],
    [['pvc.class-missing', 'data', ['cart']]],
  ],
  [
    'unhealthy: a CSI driver that cannot start is the root cause',
    [
      ...unbound,
      persistentVolumeClaim('data', { storageClassName: 'standard' }),
      event(persistentVolumeClaim('data'), 'ExternalProvisioning', 'Waiting for a volume', {
        type: 'Normal',
        first: 3000,
      }),
      ...deployment('csi', [{ number: 1, template: template('csi', driver) }]),
      pod('csi-x', {
        set: replicaSetName('csi', 1),
        containers: driver,
        statuses: [waiting('app', 'ErrImagePull', 'not found')],
      }),
    ],
    [['pod.image-not-found', 'csi', ['cart', 'data']]],
  ],
  [
    'unhealthy: the volume is in a zone without a node',
    [
      ...unschedulableCart('0/1 nodes are available: 1 node(s) had volume node affinity conflict.', mounts),
      persistentVolumeClaim('data', { volumeName: 'v1' }, 'Bound'),
      zoned,
    ],
    [['pod.volume-node-affinity-conflict', 'cart', []]],
  ],
  [
    'unhealthy: the only matching local volume is on an ineligible node',
    [
      storageClass('local', { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'WaitForFirstConsumer' }),
      persistentVolumeClaim('data', { storageClassName: 'local' }),
      volume('v1', { storageClassName: 'local', nodeAffinity: { required: { nodeSelectorTerms: [onB] } } }),
      workerNode('b', { cordoned: true }),
      ...unschedulableCart("0/2 nodes are available: 2 node(s) didn't find available persistent volumes to bind.", {
        ...mounts,
        nodeSelector: { 'kubernetes.io/hostname': 'a' },
      }),
    ],
    [['pod.volume-node-affinity-conflict', 'cart', []]],
  ],
  [
    'unhealthy: attached elsewhere',
    failed('FailedAttachVolume', 'Multi-Attach error for volume "v1" Volume is already used by pod(s) cart-old'),
    [['pod.volume-attached-elsewhere', 'cart', []]],
  ],
  [
    'unhealthy: attached to an unreachable node, which is the root cause',
    [
      ...failed(
        'FailedAttachVolume',
        'Multi-Attach error for volume "v1" Volume is already exclusively attached to one node',
      ),
      { ...oldPod, metadata: { ...oldPod.metadata, deletionTimestamp: ago(500) } },
      node('b', [kubeletStoppedCondition(900)]),
    ],
    [[expect.stringMatching(/^node\./), 'b', ['cart']]],
  ],
  [
    'unhealthy: a specific mount error is followed by a generic timeout',
    [
      ...failed('FailedMount', 'MountVolume.SetUp failed for volume "v1" : mount failed: exit status 32', { last: 60 }),
      event(creatingPod, 'FailedMount', 'Unable to attach or mount volumes: timed out waiting for the condition', {
        last: 10,
      }),
    ],
    [['pod.volume-not-mounted', 'cart', []]],
  ],
  [
    'unhealthy: hostPath has the wrong type',
    failed(
      'FailedMount',
      'MountVolume.SetUp failed for volume "sock" : hostPath type check failed: /run/x.sock is not a socket file',
    ),
    [['pod.host-path-invalid', 'cart', []]],
  ],
  [
    'healthy: the PVC is waiting for its first consumer',
    [
      scheduledPod('one', 'a'),
      storageClass('late', { volumeBindingMode: 'WaitForFirstConsumer' }),
      persistentVolumeClaim('data', { storageClassName: 'late' }),
    ],
    [],
  ],
];

describe('pod volumes', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });

  test('falls back to the scheduler message if PVCs cannot be listed', () => {
    const options = { unreadable: ['PersistentVolumeClaim'] as const };
    expect(listFindings(absent, options)).toEqual([['pod.pvc-missing', 'cart', []]]);
    expect(listFindings(unbound, options)).toEqual([['pod.pvc-unbound', 'cart', []]]);
    const failureEvent = event(
      persistentVolumeClaim('data'),
      'ProvisioningFailed',
      'storageclass.storage.k8s.io "fast" not found',
    );
    const [analysis] = diagnose(storageCluster([workerNode('a'), ...unbound, failureEvent], options), {}).findings;
    expect(analysis?.evidence.map((line) => line.message)).toContain(
      'PVC data: storageclass.storage.k8s.io "fast" not found',
    );
  });
});
