import type { PersistentVolume, PersistentVolumeClaim } from '../../../../contracts/kubernetes/storage.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { matchesLabelSelector } from '../workloads/label-selector.ts';
import { getStorageClassName, type VolumeIndex } from './volumes.ts';

/** A way in which a PersistentVolume does not match a PVC. Shown to users in evidence. */
export type VolumeMismatch = 'class' | 'access mode' | 'size' | 'volume mode' | 'labels' | 'claimRef' | 'not available';

const getVolumeMode = (object: PersistentVolumeClaim | PersistentVolume): string =>
  object.spec.volumeMode ?? 'Filesystem';

/** Whether the volume's `claimRef` points to the PVC. UIDs are compared if both are set. */
export const isReservedFor = ({ spec }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean =>
  spec.claimRef?.name === metadata.name &&
  spec.claimRef.namespace === metadata.namespace &&
  (spec.claimRef.uid === undefined || metadata.uid === undefined || spec.claimRef.uid === metadata.uid);

/** Lists every mismatch that prevents the PVC from binding to the volume. */
export function listVolumeMismatches(pvc: PersistentVolumeClaim, volume: PersistentVolume): VolumeMismatch[] {
  const mismatches: VolumeMismatch[] = [];
  const requested = parseQuantity(pvc.spec.resources?.requests?.storage) ?? 0n;
  if ((getStorageClassName(pvc) ?? '') !== (getStorageClassName(volume) ?? '')) mismatches.push('class');
  if ((pvc.spec.accessModes ?? []).some((mode) => !volume.spec.accessModes?.includes(mode)))
    mismatches.push('access mode');
  if ((parseQuantity(volume.spec.capacity?.storage) ?? 0n) < requested) mismatches.push('size');
  if (getVolumeMode(pvc) !== getVolumeMode(volume)) mismatches.push('volume mode');
  if (pvc.spec.selector !== undefined && !matchesLabelSelector(pvc.spec.selector, volume.metadata.labels))
    mismatches.push('labels');
  if (volume.spec.claimRef !== undefined && !isReservedFor(volume, pvc)) mismatches.push('claimRef');
  else if (volume.metadata.deletionTimestamp || (volume.status?.phase ?? 'Available') !== 'Available')
    mismatches.push('not available');
  return mismatches;
}

/** A candidate volume and its mismatches with a PVC. */
export interface VolumeMatch {
  volume: PersistentVolume;
  mismatches: readonly VolumeMismatch[];
}

const matchCache = new WeakMap<VolumeIndex, Map<string, VolumeMatch | undefined>>();
/** PVCs with the same requirements, such as those of one StatefulSet, share a cache entry. */
const getCacheKey = (pvc: PersistentVolumeClaim): string => {
  const { accessModes, resources, selector, volumeMode } = pvc.spec;
  return JSON.stringify([getStorageClassName(pvc), accessModes, resources?.requests?.storage, selector, volumeMode]);
};

/**
 * Finds the closest match for a PVC: the volume reserved for it, else the best one in its StorageClass, else one that
 * differs only in class. Volumes that are bound or unavailable rank lower.
 */
export function findClosestVolume(volumes: VolumeIndex, pvc: PersistentVolumeClaim): VolumeMatch | undefined {
  const { namespace = '', name } = pvc.metadata;
  const reserved = volumes.byClaim.get(`${namespace}/${name}`);
  if (reserved !== undefined && isReservedFor(reserved, pvc)) {
    return {
      volume: reserved,
      mismatches: listVolumeMismatches(pvc, reserved).filter((mismatch) => mismatch !== 'not available'),
    };
  }
  const matches = matchCache.get(volumes) ?? new Map<string, VolumeMatch | undefined>();
  matchCache.set(volumes, matches);
  const key = getCacheKey(pvc);
  if (!matches.has(key)) {
    const sameClass = volumes.byClass.get(getStorageClassName(pvc) ?? '');
    const closest = selectClosest(sameClass ?? volumes.all, pvc);
    matches.set(key, sameClass !== undefined || closest?.mismatches.join() === 'class' ? closest : undefined);
  }
  return matches.get(key);
}

function selectClosest(volumes: readonly PersistentVolume[], pvc: PersistentVolumeClaim): VolumeMatch | undefined {
  let closest: VolumeMatch | undefined;
  for (const volume of volumes) {
    const mismatches = listVolumeMismatches(pvc, volume);
    if (closest === undefined || scoreMismatches(mismatches) < scoreMismatches(closest.mismatches))
      closest = { volume, mismatches };
  }
  return closest;
}

const scoreMismatches = (mismatches: readonly VolumeMismatch[]): number =>
  mismatches.reduce((sum, mismatch) => sum + (mismatch === 'claimRef' || mismatch === 'not available' ? 2 : 1), 0);

/** Lists the existing volumes that the PVC could bind to. */
export const listMatchingVolumes = (volumes: VolumeIndex, pvc: PersistentVolumeClaim): readonly PersistentVolume[] =>
  (volumes.byClass.get(getStorageClassName(pvc) ?? '') ?? []).filter(
    (volume) => listVolumeMismatches(pvc, volume).length === 0,
  );
