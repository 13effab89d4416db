import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { type PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../../../../contracts/kubernetes/storage.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { asRecord } from '../../state/parse.ts';
import type { ClusterState, UnknownResult } from '../../types.ts';
import { getPodConstraints } from '../scheduling/constraints.ts';
import { getStorageClassName, listStorageClasses, readPvcs } from './volumes.ts';

/** A pod volume that is backed by a PersistentVolumeClaim. */
export interface PvcReference {
  /** The volume name in the pod spec. */
  volume: string;
  claim: string;
  /** Whether this is a generic ephemeral volume, whose PVC is created for the pod. */
  ephemeral: boolean;
}

/** Lists the PVCs that a pod uses, including those of generic ephemeral volumes. */
export function listPvcReferences(pod: Pick<Pod, 'spec' | 'metadata'>): PvcReference[] {
  return (getPodConstraints(pod)?.volumes ?? []).flatMap(
    ({ name, persistentVolumeClaim, ephemeral }): PvcReference[] => {
      if (persistentVolumeClaim) return [{ volume: name, claim: persistentVolumeClaim.claimName, ephemeral: false }];
      return ephemeral ? [{ volume: name, claim: `${pod.metadata.name}-${name}`, ephemeral: true }] : [];
    },
  );
}

/** Whether the retention policy in the spec of a StatefulSet deletes its PVCs when it is deleted, or scaled down. */
export const isDeletingPvcs = (spec: unknown, when: 'whenDeleted' | 'whenScaled'): boolean =>
  asRecord(asRecord(spec).persistentVolumeClaimRetentionPolicy)[when] === 'Delete';

const pvcIndexCache = new WeakMap<readonly KubeObject[], ReadonlyMap<string, PersistentVolumeClaim>>();
/** Returns the PVCs of a namespace, keyed by name. */
export function getPvcsByName(
  cluster: ClusterState,
  namespace: string | undefined,
): { is: 'found'; claims: ReadonlyMap<string, PersistentVolumeClaim> } | UnknownResult {
  const listed = cluster.list('PersistentVolumeClaim', namespace);
  if (listed.is === 'unknown') return listed;
  let claims = pvcIndexCache.get(listed.objects);
  if (claims === undefined) {
    claims = new Map(readPvcs(listed.objects).valid.map((pvc) => [pvc.metadata.name, pvc]));
    pvcIndexCache.set(listed.objects, claims);
  }
  return { is: 'found', claims };
}

/** A PVC that prevents a pod from being scheduled on any node. */
export interface PvcBlocker extends PvcReference {
  is: 'claim';
  state: 'absent' | 'unbound' | 'lost' | 'deleted';
}

/** Finds the pod's first missing, unbound, lost or terminating PVC. Ignores PVCs waiting for their first consumer. */
export function findPvcBlocker(cluster: ClusterState, pod: Pod): PvcBlocker | undefined {
  const references = listPvcReferences(pod);
  if (references.length === 0) return undefined;
  const listed = getPvcsByName(cluster, pod.metadata.namespace);
  if (listed.is === 'unknown') return undefined;
  for (const reference of references) {
    const state = getBlockingState(cluster, listed.claims.get(reference.claim));
    if (state !== undefined) return { is: 'claim', ...reference, state };
  }
  return undefined;
}

function getBlockingState(
  cluster: ClusterState,
  pvc: PersistentVolumeClaim | undefined,
): PvcBlocker['state'] | undefined {
  if (pvc === undefined) return 'absent';
  if (pvc.status?.phase === 'Lost') return 'lost';
  if (pvc.metadata.deletionTimestamp) return 'deleted';
  return pvc.status?.phase === 'Pending' && !isWaitingForFirstConsumer(cluster, pvc) ? 'unbound' : undefined;
}

/** The scheduler annotates the PVC with the selected node and does not update the pod until the volume exists. */
const hasSelectedNode = ({ metadata }: PersistentVolumeClaim): boolean =>
  metadata.annotations?.['volume.kubernetes.io/selected-node'] !== undefined;

/** Whether the scheduler has selected a node for the pod and is waiting for a volume to be provisioned. */
export function isAwaitingVolumeBinding(cluster: ClusterState, pod: Pod): boolean {
  const listed = getPvcsByName(cluster, pod.metadata.namespace);
  if (listed.is === 'unknown') return false;
  const pvcs = listPvcReferences(pod).flatMap((reference) => listed.claims.get(reference.claim) ?? []);
  return pvcs.some((pvc) => pvc.status?.phase === 'Pending' && hasSelectedNode(pvc));
}

/** Whether the PVC is unbound and its StorageClass uses `WaitForFirstConsumer` binding. */
export function isWaitingForFirstConsumer(cluster: ClusterState, pvc: PersistentVolumeClaim): boolean {
  const listed = listStorageClasses(cluster);
  const name = getStorageClassName(pvc);
  if (listed.is === 'unknown' || pvc.spec.volumeName !== undefined) return false;
  return listed.classes.some(
    (storageClass) => storageClass.metadata.name === name && storageClass.volumeBindingMode === 'WaitForFirstConsumer',
  );
}

interface VolumeClaimTemplate {
  name: string;
  className: string | undefined;
}
const templateIndexCache = new WeakMap<readonly KubeObject[], Map<string, VolumeClaimTemplate>>();

function indexVolumeClaimTemplates(
  cluster: ClusterState,
  namespace: string | undefined,
): ReadonlyMap<string, VolumeClaimTemplate> {
  const listed = cluster.list('StatefulSet', namespace);
  if (listed.is === 'unknown') return new Map();
  let index = templateIndexCache.get(listed.objects);
  if (index !== undefined) return index;
  index = new Map();
  for (const statefulSet of listed.objects) {
    const { volumeClaimTemplates } = (statefulSet.spec ?? {}) as { volumeClaimTemplates?: unknown };
    for (const template of Array.isArray(volumeClaimTemplates) ? volumeClaimTemplates : []) {
      const { metadata, spec } = (template ?? {}) as { metadata?: { name?: unknown }; spec?: unknown };
      const parsed = PersistentVolumeClaimSpec.safeParse(spec);
      if (typeof metadata?.name !== 'string') continue;
      const className = parsed.success ? parsed.data.storageClassName : undefined;
      index.set(`${metadata.name}-${statefulSet.metadata.name}`, { name: metadata.name, className });
    }
  }
  templateIndexCache.set(listed.objects, index);
  return index;
}

/**
 * Finds the StatefulSet template that a PVC was created from. A problem in the template recurs with every new replica.
 *
 * @returns Undefined if there is no template or its StorageClass differs from the PVC's.
 */
export function findVolumeClaimTemplate(
  cluster: ClusterState,
  pvc: PersistentVolumeClaim,
): VolumeClaimTemplate | undefined {
  const prefix = /^(.{1,240})-\d{1,6}$/.exec(pvc.metadata.name)?.[1];
  const template =
    prefix === undefined ? undefined : indexVolumeClaimTemplates(cluster, pvc.metadata.namespace).get(prefix);
  // The API server sets the default StorageClass on PVCs but not on templates.
  return template !== undefined && (template.className ?? getStorageClassName(pvc)) === getStorageClassName(pvc)
    ? template
    : undefined;
}

/** Lists the PVCs of a workload's pending pods, including pods that are still within their grace period. */
export const listAwaitedPvcs = ({
  pods,
  namespace,
}: {
  pods: readonly Pod[];
  namespace: string | undefined;
}): Target[] =>
  pods
    .filter(({ status }) => status?.phase === 'Pending')
    .flatMap(listPvcReferences)
    .map(({ claim }) => ({ kind: 'PersistentVolumeClaim', name: claim, ...(namespace && { namespace }) }));
