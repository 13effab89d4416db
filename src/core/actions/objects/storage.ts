import * as z from 'zod';
import { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { PersistentVolumeClaim } from '../../../contracts/kubernetes/storage.ts';
import { getStorageClassName } from '../../evidence/cluster/storage/volumes.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Action } from '../action.ts';
import {
  containsCredential,
  defineObjectEdit,
  draftCreation,
  ObjectName,
  PositiveQuantity,
  readObject,
} from './define.ts';
import { toAmount } from './limits.ts';

const pvcEdit = {
  risk: 'high',
  group: 'storage',
  kinds: ['PersistentVolumeClaim'],
  reads: ['StorageClass'],
  schema: PersistentVolumeClaim,
} as const;

const readClass = (cluster: ClusterState, name: string) =>
  readObject(cluster, { kind: 'StorageClass', name }, KubeObject);

/** Whether a StorageClass creates volumes on demand. */
export const provisionsVolumes = ({ provisioner }: KubeObject): boolean =>
  typeof provisioner === 'string' && provisioner !== 'kubernetes.io/no-provisioner';

const expandPvc = defineObjectEdit({
  ...pvcEdit,
  id: 'pvc.expand',
  title: 'Expand a PersistentVolumeClaim',
  irreversible: true,
  params: z.strictObject({ size: PositiveQuantity }),
  edit(pvc, { size }, { cluster }) {
    const { name } = pvc.metadata;
    const className = getStorageClassName(pvc);
    const storageClass = cluster.get({ kind: 'StorageClass', name: className ?? '' });
    // If the class was not collected, the dry run decides.
    const isExpandable =
      storageClass.is === 'found' ? storageClass.object.allowVolumeExpansion === true : storageClass.is === 'unknown';
    if (!className || !isExpandable) return { refused: `the StorageClass of PVC ${name} does not allow expansion` };
    const requests = pvc.spec.resources?.requests;
    if (!requests || pvc.status?.phase !== 'Bound') return { refused: `PVC ${name} is not bound` };
    const capacity = pvc.status.capacity?.storage ?? requests.storage;
    if (toAmount(requests.storage) > toAmount(capacity)) return { refused: `PVC ${name} is already being expanded` };
    if (toAmount(size) <= toAmount(capacity)) return { refused: `PVC ${name} already has ${capacity}` };
    requests.storage = size;
    return {
      title: `Expand PVC ${name} from ${capacity} to ${size}`,
      solution:
        'A volume cannot shrink. Some drivers resize the file system only when the pod restarts. Find out why usage grew, or the volume may fill again.',
    };
  },
});

const setPvcClass = defineObjectEdit({
  ...pvcEdit,
  id: 'pvc.set-class',
  title: 'Assign a StorageClass to a PVC that has none',
  irreversible: true,
  params: z.strictObject({ className: ObjectName }),
  edit(pvc, { className }, { cluster }) {
    const { name } = pvc.metadata;
    if (getStorageClassName(pvc) !== undefined) return { refused: `PVC ${name} already has a class` };
    if (readClass(cluster, className) === undefined) return { refused: `StorageClass ${className} does not exist` };
    pvc.spec.storageClassName = className;
    return {
      title: `Set the class of PVC ${name} to ${className}`,
      solution: 'The provisioner creates an empty volume. The class cannot be changed again.',
    };
  },
});

// The class of a PVC is immutable. Creating the class avoids the permission to delete PVCs and StatefulSets.
const copyClass: Action<{ copyOf: string }> = {
  id: 'storage-class.create',
  title: 'Create a missing StorageClass as a copy of another',
  risk: 'critical',
  group: 'storage-classes',
  rules: [{ kind: 'StorageClass', verbs: ['create'] }],
  reads: [],
  params: z.strictObject({ copyOf: ObjectName }),
  build({ copyOf }, { cluster, target: { name } }) {
    const source = readClass(cluster, copyOf);
    if (source === undefined || !provisionsVolumes(source))
      return { refused: `StorageClass ${copyOf} does not exist or does not provision volumes` };
    if (containsCredential(source.parameters ?? {}))
      return { refused: `StorageClass ${copyOf} contains a credential, which a plan must not store: copy it manually` };
    const summary = {
      title: `Create StorageClass ${name} as a copy of ${copyOf}`,
      solution: `Every PVC that requests ${name} gets a volume with the performance, encryption and reclaim policy of ${copyOf}. A rollback keeps those volumes.`,
    };
    return draftCreation(cluster, summary, { ...source, metadata: { name } });
  },
};

/** The actions on storage. None of them deletes data. */
export const storageActions: readonly Action[] = [expandPvc, setPvcClass, copyClass];
