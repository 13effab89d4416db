import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../../contracts/kubernetes/storage.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import {
  findClosestVolume,
  isReservedFor,
  listVolumeMismatches,
  type VolumeMismatch,
} from '../../../evidence/cluster/storage/volume-matching.ts';
import {
  getStorageClassName,
  getVolumeIndex,
  listStorageClasses,
  type VolumeIndex,
} from '../../../evidence/cluster/storage/volumes.ts';
import { listKnownEvents, type NormalizedEvent } from '../../../evidence/state/events.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';

/** The reason why a PVC is not bound. */
export type BindingFailure =
  | { is: 'class-missing'; className: string; classes: readonly string[] }
  | { is: 'no-default-class'; classes: readonly string[] }
  | { is: 'volume-missing'; volume: string }
  | { is: 'volume-already-bound'; volume: PersistentVolume }
  | { is: 'no-matching-volume'; volume: PersistentVolume | undefined; mismatches: readonly VolumeMismatch[] }
  | { is: 'provisioning-failed'; event: NormalizedEvent }
  | { is: 'provisioner-unresponsive'; provisioner: string; event: NormalizedEvent | undefined }
  | { is: 'lost'; volume: string | undefined };

/** Provisioning normally takes about a minute. A provisioner that has not reported an error gets longer. */
const graceSeconds = 60;
const provisionerTimeoutSeconds = 300;
/** A pending PVC that no pod uses after a day is considered abandoned. */
const abandonedSeconds = 86_400;
const noProvisioner = 'kubernetes.io/no-provisioner';
const defaultClassAnnotation = /^storageclass(?:\.beta)?\.kubernetes\.io\/is-default-class$/;

/**
 * Determines why a PVC is not bound.
 *
 * @returns Undefined if the PVC is bound, new, abandoned or waiting for its first consumer.
 */
export function findBindingFailure(
  cluster: ClusterState,
  pvc: PersistentVolumeClaim,
): BindingFailure | UnknownResult | undefined {
  const { status, metadata, spec } = pvc;
  if (status?.phase === 'Lost') return { is: 'lost', volume: spec.volumeName };
  if (status?.phase !== 'Pending' || metadata.deletionTimestamp) return undefined;
  const isNew = (ageSeconds(metadata.creationTimestamp, cluster.at) ?? graceSeconds) < graceSeconds;
  if (isNew && !hasPendingConsumer(cluster, pvc)) return undefined;
  if ((ageSeconds(metadata.creationTimestamp, cluster.at) ?? 0) > abandonedSeconds && !isPvcInUse(cluster, pvc))
    return undefined;
  const failureEvent = findLatestEvent(cluster, pvc, 'ProvisioningFailed');
  const volumes = getVolumeIndex(cluster);
  const classes = listStorageClasses(cluster);
  // Fall back to the ProvisioningFailed event if volumes or StorageClasses are unavailable.
  if (volumes.is === 'unknown' || classes.is === 'unknown') {
    const missing = /storageclass\S{0,20} "([^"]{1,253})" not found/i.exec(failureEvent?.message ?? '')?.[1];
    if (missing !== undefined) return { is: 'class-missing', className: missing, classes: [] };
    if (isNew) return undefined;
    if (failureEvent !== undefined) return { is: 'provisioning-failed', event: failureEvent };
    const request = findLatestEvent(cluster, pvc, 'ExternalProvisioning');
    const provisioner = /provisioner ["']([^"']{1,253})/.exec(request?.message ?? '')?.[1];
    if (provisioner !== undefined) return checkProvisioning(cluster, pvc, { provisioner }, undefined);
    return volumes.is === 'unknown' ? volumes : classes.is === 'unknown' ? classes : undefined;
  }
  if (spec.volumeName) return checkNamedVolume(pvc, spec.volumeName, volumes.volumes);
  const volumeIndex = volumes.volumes;
  const names = classes.classes.map((candidate) => candidate.metadata.name);
  const className = getStorageClassName(pvc);
  const storageClass = classes.classes.find((candidate) =>
    className === undefined ? isDefault(candidate) : candidate.metadata.name === className,
  );
  if (storageClass !== undefined && storageClass.provisioner !== noProvisioner)
    return isNew ? undefined : checkProvisioning(cluster, pvc, storageClass, failureEvent);
  if (storageClass?.volumeBindingMode === 'WaitForFirstConsumer' && !hasPendingConsumer(cluster, pvc)) return undefined;
  // Statically provisioned volumes can use a class name that has no StorageClass object.
  const nearest = findClosestVolume(volumeIndex, pvc);
  if (nearest?.mismatches.length === 0) return undefined;
  if (nearest !== undefined || storageClass !== undefined)
    return { is: 'no-matching-volume', volume: nearest?.volume, mismatches: nearest?.mismatches ?? [] };
  if (className === undefined) return { is: 'no-default-class', classes: names };
  return className === ''
    ? { is: 'no-matching-volume', volume: undefined, mismatches: [] }
    : { is: 'class-missing', className, classes: names };
}

const isDefault = ({ metadata }: StorageClass): boolean =>
  Object.entries(metadata.annotations ?? {}).some(
    ([key, value]) => defaultClassAnnotation.test(key) && value === 'true',
  );

function checkNamedVolume(
  pvc: PersistentVolumeClaim,
  name: string,
  { byName }: VolumeIndex,
): BindingFailure | undefined {
  const volume = byName.get(name);
  if (volume === undefined) return { is: 'volume-missing', volume: name };
  if (volume.spec.claimRef !== undefined && !isReservedFor(volume, pvc)) return { is: 'volume-already-bound', volume };
  const mismatches = listVolumeMismatches(pvc, volume).filter(
    (mismatch) => mismatch !== 'not available' || volume.metadata.deletionTimestamp,
  );
  return mismatches.length === 0 ? undefined : { is: 'no-matching-volume', volume, mismatches };
}

/** With `WaitForFirstConsumer`, the timeout applies only after provisioning has been requested. */
function checkProvisioning(
  cluster: ClusterState,
  pvc: PersistentVolumeClaim,
  { provisioner = '', volumeBindingMode }: Pick<StorageClass, 'provisioner' | 'volumeBindingMode'>,
  failureEvent: NormalizedEvent | undefined,
): BindingFailure | undefined {
  if (failureEvent !== undefined) return { is: 'provisioning-failed', event: failureEvent };
  const requestEvent = findLatestEvent(cluster, pvc, 'ExternalProvisioning');
  if (requestEvent === undefined && volumeBindingMode === 'WaitForFirstConsumer') return undefined;
  const waitSeconds = ageSeconds(requestEvent?.first ?? pvc.metadata.creationTimestamp, cluster.at) ?? 0;
  return waitSeconds < provisionerTimeoutSeconds
    ? undefined
    : { is: 'provisioner-unresponsive', provisioner, event: requestEvent };
}

/** Whether an unscheduled pod uses the PVC. */
const hasPendingConsumer = (cluster: ClusterState, pvc: PersistentVolumeClaim): boolean =>
  listConsumers(cluster, pvc).some((pod) => pod.spec.nodeName === undefined && pod.status?.phase === 'Pending');
/** Whether any pod references the PVC. Assumes true if pods cannot be listed. */
export const isPvcInUse = (cluster: ClusterState, pvc: PersistentVolumeClaim): boolean =>
  cluster.list('Pod', pvc.metadata.namespace).is === 'unknown' || listConsumers(cluster, pvc).length > 0;

function listConsumers(cluster: ClusterState, { metadata }: PersistentVolumeClaim): Pod[] {
  const pods = cluster.list('Pod', metadata.namespace);
  if (pods.is === 'unknown') return [];
  return parsePods(pods.objects).valid.filter(
    (pod) =>
      pod.metadata.namespace === metadata.namespace &&
      listPvcReferences(pod).some((reference) => reference.claim === metadata.name),
  );
}

function findLatestEvent(
  cluster: ClusterState,
  pvc: PersistentVolumeClaim,
  reason: string,
): NormalizedEvent | undefined {
  return listKnownEvents(cluster, pvc).findLast((event) => event.reason === reason);
}
