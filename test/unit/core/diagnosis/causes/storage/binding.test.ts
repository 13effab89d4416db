import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { volumeBindingCauses } from '../../../../../../src/core/diagnosis/causes/storage/binding.ts';
import { provisioningCauses } from '../../../../../../src/core/diagnosis/causes/storage/provisioning.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import { ago, event } from '../../../../../support/builders/objects.ts';
import { unschedulableCart } from '../../../../../support/builders/scheduling.ts';
import {
  defaultStorageClass,
  persistentVolumeClaim,
  storageClass,
  storageCluster,
  volume,
} from '../../../../../support/builders/storage.ts';

function listFindings(record: ReturnType<typeof storageCluster>): unknown[] {
  const cluster = createClusterState(record);
  return [...provisioningCauses, ...volumeBindingCauses].flatMap((analyzer) =>
    analyzer.kinds.flatMap((kind) => {
      const listed = cluster.list(kind, undefined);
      return (listed.is === 'found' ? listed.objects : []).flatMap((candidate): unknown[] => {
        const verdict = analyzer.analyze(cluster, candidate);
        if (verdict.is === 'healthy') return [];
        if (verdict.is === 'unknown') return ['unknown'];
        return [[verdict.analysis.cause.id, candidate.metadata.name, verdict.analysis.facts]];
      });
    }),
  );
}

const data = persistentVolumeClaim('data', { storageClassName: 'standard' });
const manual = { storageClassName: 'manual' };
const local = storageClass('local', {
  provisioner: 'kubernetes.io/no-provisioner',
  volumeBindingMode: 'WaitForFirstConsumer',
});
const late = storageClass('late', { volumeBindingMode: 'WaitForFirstConsumer' });
const boundToOtherPvc = { claimRef: { namespace: 'shop', name: 'old', uid: 'x' } };
const statefulSet: KubeObject = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace: 'shop' },
  spec: { replicas: 2, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { storageClassName: 'fats' } }] },
};

const pendingWorkload = unschedulableCart(
  "0/1 nodes are available: 1 node(s) didn't find available persistent volumes to bind.",
  {
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
);

const cases: [string, KubeObject[], unknown[]][] = [
  [
    'unhealthy: missing StorageClass',
    [defaultStorageClass, persistentVolumeClaim('data', { storageClassName: 'fast' })],
    [['pvc.class-missing', 'data', { className: 'fast' }]],
  ],
  [
    'unhealthy: a missing StorageClass in a volume claim template is reported once',
    [
      defaultStorageClass,
      statefulSet,
      persistentVolumeClaim('data-db-0', { storageClassName: 'fats' }),
      persistentVolumeClaim('data-db-1', { storageClassName: 'fats' }),
    ],
    [['pvc.class-missing', 'db', { className: 'fats' }]],
  ],
  ['unhealthy: no class and no default', [late, persistentVolumeClaim('data')], [['pvc.no-default-class', 'data', {}]]],
  [
    'unhealthy: a volume that does not exist',
    [defaultStorageClass, persistentVolumeClaim('data', { volumeName: 'disk-7' })],
    [['pvc.volume-missing', 'data', { volume: 'disk-7' }]],
  ],
  [
    'unhealthy: the volume is bound to another PVC',
    [
      persistentVolumeClaim('data', { volumeName: 'disk-1', ...manual }),
      volume('disk-1', { ...manual, ...boundToOtherPvc }, 'Bound'),
    ],
    [['pvc.volume-already-bound', 'data', { volume: 'disk-1', claim: 'shop/old' }]],
  ],
  [
    'unhealthy: the volume still references the PVC from before it was recreated',
    [
      persistentVolumeClaim('data', { volumeName: 'disk-1', ...manual }),
      volume('disk-1', { ...manual, claimRef: { namespace: 'shop', name: 'data', uid: 'before' } }, 'Released'),
    ],
    [['pvc.volume-already-bound', 'data', { volume: 'disk-1', claim: 'shop/data' }]],
  ],
  [
    'unhealthy: the intended volume has a different StorageClass',
    [
      defaultStorageClass,
      persistentVolumeClaim('data', { storageClassName: 'nfs-v2' }),
      volume('disk-1', { storageClassName: 'nfs' }),
    ],
    [['pvc.no-matching-volume', 'data', { mismatches: ['class'] }]],
  ],
  [
    'unhealthy: the only volume is reserved for another PVC',
    [
      persistentVolumeClaim('data-0', manual),
      persistentVolumeClaim('data-1', manual),
      volume('disk-1', { ...manual, claimRef: { namespace: 'shop', name: 'data-0' } }),
    ],
    [['pvc.no-matching-volume', 'data-1', { mismatches: ['claimRef'] }]],
  ],
  [
    'unhealthy: no volume supports the access mode',
    [persistentVolumeClaim('data', { ...manual, accessModes: ['ReadWriteMany'] }), volume('disk-1', manual)],
    [['pvc.no-matching-volume', 'data', { mismatches: ['access mode'] }]],
  ],
  [
    'unhealthy: size and labels do not match',
    [
      persistentVolumeClaim('data', {
        ...manual,
        resources: { requests: { storage: '20Gi' } },
        selector: { matchLabels: { tier: 'gold' } },
      }),
      volume('disk-1', manual, 'Available', { tier: 'silver' }),
    ],
    [['pvc.no-matching-volume', 'data', { mismatches: ['labels', 'size'] }]],
  ],
  [
    'unhealthy: provisioning failed',
    [
      defaultStorageClass,
      data,
      event(
        data,
        'ProvisioningFailed',
        'failed to provision volume with StorageClass "standard": rpc error: code = ResourceExhausted',
      ),
    ],
    [['pvc.provisioning-failed', 'data', { className: 'standard' }]],
  ],
  [
    'unhealthy: the provisioner is unresponsive',
    [
      defaultStorageClass,
      data,
      event(data, 'ExternalProvisioning', 'Waiting for a volume to be created', { type: 'Normal', first: 3000 }),
    ],
    [['pvc.provisioner-unresponsive', 'data', { provisioner: 'disk.csi.example' }]],
  ],
  [
    'unhealthy: the bound volume was deleted',
    [defaultStorageClass, persistentVolumeClaim('data', { volumeName: 'pvc-1' }, 'Lost')],
    [['pvc.lost', 'data', { volume: 'pvc-1' }]],
  ],
  ['healthy: waiting for the first consumer', [late, persistentVolumeClaim('data', { storageClassName: 'late' })], []],
  [
    'healthy: a matching local volume is waiting for the first consumer',
    [
      local,
      persistentVolumeClaim('data', { storageClassName: 'local' }),
      volume('disk-1', { storageClassName: 'local' }),
    ],
    [],
  ],
  [
    'healthy: just created',
    [
      defaultStorageClass,
      persistentVolumeClaim('data', { storageClassName: 'fast' }, 'Pending', { creationTimestamp: ago(10) }),
    ],
    [],
  ],
  [
    'healthy: bound, with old failure events',
    [defaultStorageClass, persistentVolumeClaim('data', {}, 'Bound'), event(data, 'ProvisioningFailed', 'x')],
    [],
  ],
  ['healthy: an unused released volume', [defaultStorageClass, volume('disk-1', boundToOtherPvc, 'Released')], []],
  [
    'healthy: no local volume and no consumer',
    [local, persistentVolumeClaim('data', { storageClassName: 'local' })],
    [],
  ],
  [
    'unhealthy: no local volume, and a pod waits for one',
    [local, persistentVolumeClaim('data', { storageClassName: 'local' }), ...pendingWorkload],
    [['pvc.no-matching-volume', 'data', { mismatches: [] }]],
  ],
  [
    'borderline: the class exists only as a name on volumes',
    [persistentVolumeClaim('data', manual), volume('disk-1', manual)],
    [],
  ],
];

describe('unbound PVCs', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(storageCluster(objects))).toEqual(expected);
  });

  test('returns unknown only for a pending PVC without events', () => {
    const options = { unreadable: ['PersistentVolume', 'StorageClass'] as const };
    expect(listFindings(storageCluster([data], options))).toContain('unknown');
    expect(listFindings(storageCluster([persistentVolumeClaim('data', {}, 'Bound')], options))).toEqual([]);
    const failureEvent = event(data, 'ProvisioningFailed', 'storageclass.storage.k8s.io "fast" not found');
    expect(listFindings(storageCluster([data, failureEvent], options))).toEqual([
      ['pvc.class-missing', 'data', { className: 'fast' }],
    ]);
  });

  test('reports each of 2,000 PVCs that match none of 2,000 volumes', () => {
    const pvcs = Array.from({ length: 2000 }, (_, index) =>
      persistentVolumeClaim(`c${index}`, { ...manual, accessModes: ['ReadWriteMany'] }),
    );
    const volumes = Array.from({ length: 2000 }, (_, index) => volume(`v${index}`, manual));
    expect(listFindings(storageCluster([...pvcs, ...volumes]))).toHaveLength(2000);
  });
});
