import { PersistentVolumeClaim } from '../../../../contracts/kubernetes/storage.ts';
import type { Derivation } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { toAmount } from '../../../actions/objects/limits.ts';
import { provisionsVolumes } from '../../../actions/objects/storage.ts';
import { parsePods } from '../../../model/cluster-state/parse.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { isActivePod } from '../../../model/pods/pod-state.ts';
import { listPvcReferences } from '../../../model/storage/pvcs.ts';
import { getStorageClassName, readPvcs } from '../../../model/storage/volumes.ts';
import type { ClusterState } from '../../../model/types.ts';
import { askText, defineFix, type Fix, pickOnly } from './define.ts';
import { formatStoredAmount } from './limits.ts';

/** A full volume is two thirds full afterwards, well below the usage at which it is reported. */
const GROWTH_FACTOR = 1.5;
const GIB = 2 ** 30;

const expandVolume = defineFix(['pvc.filling-up'], 'pvc.expand', ({ analysis, cluster }) => {
  const pvc = readObject(cluster, analysis.object, PersistentVolumeClaim);
  const capacity = toAmount(pvc?.status?.capacity?.storage ?? pvc?.spec.resources?.requests?.storage);
  if (capacity === 0) return undefined;
  const size = formatStoredAmount('storage', Math.ceil((capacity * GROWTH_FACTOR) / GIB) * GIB);
  return { params: { size }, reason: 'At least a third of the expanded volume is free.' };
});

const remountVolume = defineFix(['pvc.expansion-incomplete'], 'pod.evict', ({ analysis, cluster }) => {
  const { namespace, name } = analysis.object;
  if (analysis.facts.by !== 'restart') return undefined;
  const pod = pickOnly(
    parsePods(listKnown(cluster, 'Pod', namespace)).valid.filter(
      (item) => isActivePod(item) && listPvcReferences(item).some(({ claim }) => claim === name),
    ),
  );
  return (
    pod && {
      params: { pods: [pod.metadata.name] },
      reason: 'The volume has grown, and its file system is resized when it is next mounted.',
    }
  );
});

/** Chooses the one plausible StorageClass as the parameter `param`, or asks for it. */
function chooseClass(cluster: ClusterState, param: string, requested = ''): Fix | undefined {
  const names = listKnown(cluster, 'StorageClass', undefined)
    .filter(provisionsVolumes)
    .map(({ metadata }) => metadata.name);
  if (names.length === 0) return undefined;
  const name = findSimilarName(requested, names) ?? pickOnly(names);
  if (name === undefined)
    return {
      params: {},
      inputs: [askText(param, `One of the classes ${names.slice(0, 10).join(', ')}`)],
      reason: 'Several classes can provision the volume.',
    };
  return {
    params: { [param]: name },
    reason: `${name} is the only class that provisions volumes, or the only one with a nearly identical name.`,
  };
}

const createMissingClass = defineFix(['pvc.class-missing'], 'storage-class.create', ({ analysis, cluster }) => {
  const name = String(analysis.facts.className);
  const pvcs = readPvcs(listKnown(cluster, 'PersistentVolumeClaim', analysis.object.namespace)).valid.filter(
    (pvc) => getStorageClassName(pvc) === name,
  );
  // Nothing shows that another class can provision a shared volume.
  if (pvcs.some(({ spec }) => spec.accessModes?.some((mode) => mode.endsWith('Many')))) return undefined;
  const fix = chooseClass(cluster, 'copyOf', name);
  return fix && { ...fix, target: { kind: 'StorageClass', name } };
});

// A StatefulSet would create its next PVC without a class again.
const assignClass = defineFix(['pvc.no-default-class'], 'pvc.set-class', ({ analysis, cluster }) =>
  analysis.object.kind === 'PersistentVolumeClaim' ? chooseClass(cluster, 'className') : undefined,
);

/** Derives fixes for findings on PVCs. */
export const storageDerivations: readonly Derivation[] = [expandVolume, remountVolume, createMissingClass, assignClass];
