import type { ClusterStateRecord, RecordedQuery } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { cluster } from './nodes.ts';
import { ago } from './objects.ts';

type UnknownRecord = Record<string, unknown>;

/** A PVC in `shop`. By default it has been Pending for an hour. */
export const persistentVolumeClaim = (
  name: string,
  spec: UnknownRecord = {},
  phase = 'Pending',
  metadata: UnknownRecord = {},
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: {
    name,
    namespace: 'shop',
    uid: `${name}-uid`,
    creationTimestamp: ago(3600),
    ...metadata,
  } as KubeObject['metadata'],
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } }, ...spec },
  status: { phase },
});

export const volume = (
  name: string,
  spec: UnknownRecord = {},
  phase = 'Available',
  labels: UnknownRecord = {},
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name, labels } as KubeObject['metadata'],
  spec: { accessModes: ['ReadWriteOnce'], capacity: { storage: '10Gi' }, ...spec },
  status: { phase },
});

export const storageClass = (name: string, overrides: UnknownRecord = {}): KubeObject => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'disk.csi.example',
  volumeBindingMode: 'Immediate',
  ...overrides,
});
export const defaultStorageClass = storageClass('standard', {
  metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
});

/** A cluster in which all storage kinds were listed, including empty ones. */
export const storageCluster = (
  objects: readonly KubeObject[],
  options: Parameters<typeof cluster>[1] = {},
): ClusterStateRecord => {
  const kinds = ['PersistentVolumeClaim', 'PersistentVolume', 'StorageClass', 'ResourceQuota', 'StatefulSet'] as const;
  const missingKinds = kinds.filter(
    (kind) => !objects.some((item) => item.kind === kind) && !options.unreadable?.includes(kind),
  );
  const empty = missingKinds.map(
    (kind): RecordedQuery => ({ query: { verb: 'list', kind }, result: { is: 'objects', objects: [] } }),
  );
  return cluster(objects, { ...options, reads: [...empty, ...(options.reads ?? [])] });
};
