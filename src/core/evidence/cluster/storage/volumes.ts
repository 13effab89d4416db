import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../../../contracts/kubernetes/storage.ts';
import { createListParser } from '../../state/parse.ts';
import type { ClusterState, UnknownResult } from '../../types.ts';

/** Parses PersistentVolumeClaims, separating valid from malformed objects. */
export const readPvcs = createListParser(PersistentVolumeClaim);
/** Parses PersistentVolumes, separating valid from malformed objects. */
const readVolumes = createListParser(PersistentVolume);
/** Parses StorageClasses, separating valid from malformed objects. */
const readStorageClasses = createListParser(StorageClass);

/** Lookup tables for the cluster's PersistentVolumes. */
export interface VolumeIndex {
  byName: ReadonlyMap<string, PersistentVolume>;
  /** Keyed by StorageClass name, or by an empty string for volumes without a class. */
  byClass: ReadonlyMap<string, readonly PersistentVolume[]>;
  /** Keyed by the `namespace/name` in `spec.claimRef`. */
  byClaim: ReadonlyMap<string, PersistentVolume>;
  all: readonly PersistentVolume[];
}

const legacyClassAnnotation = 'volume.beta.kubernetes.io/storage-class';
/**
 * Returns the StorageClass name: empty for no class, undefined for the default class. The legacy annotation takes
 * precedence over `spec.storageClassName`.
 */
export const getStorageClassName = (object: PersistentVolumeClaim | PersistentVolume): string | undefined =>
  object.metadata.annotations?.[legacyClassAnnotation] ?? object.spec.storageClassName;

const indexCache = new WeakMap<readonly KubeObject[], VolumeIndex>();
/** Indexes all PersistentVolumes. Returns an unknown result if they cannot be listed. */
export function getVolumeIndex(cluster: ClusterState): { is: 'found'; volumes: VolumeIndex } | UnknownResult {
  const listed = cluster.list('PersistentVolume', undefined);
  if (listed.is === 'unknown') return listed;
  let volumes = indexCache.get(listed.objects);
  if (volumes === undefined) {
    const all = readVolumes(listed.objects).valid;
    const byClass = new Map<string, PersistentVolume[]>();
    for (const volume of all) {
      const name = getStorageClassName(volume) ?? '';
      const group = byClass.get(name);
      if (group === undefined) byClass.set(name, [volume]);
      else group.push(volume);
    }
    volumes = {
      all,
      byClass,
      byName: new Map(all.map((volume) => [volume.metadata.name, volume])),
      byClaim: new Map(
        all.flatMap((volume) => {
          const { namespace = '', name } = volume.spec.claimRef ?? {};
          return name === undefined ? [] : [[`${namespace}/${name}`, volume]];
        }),
      ),
    };
    indexCache.set(listed.objects, volumes);
  }
  return { is: 'found', volumes };
}

/** Lists all StorageClasses. Returns an unknown result if they cannot be listed. */
export function listStorageClasses(
  cluster: ClusterState,
): { is: 'found'; classes: readonly StorageClass[] } | UnknownResult {
  const listed = cluster.list('StorageClass', undefined);
  return listed.is === 'unknown' ? listed : { is: 'found', classes: readStorageClasses(listed.objects).valid };
}
