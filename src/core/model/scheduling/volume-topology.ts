import type { Node } from '../../../contracts/kubernetes/cluster.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import type { PersistentVolume } from '../../../contracts/kubernetes/storage.ts';
import { getPvcsByName, isWaitingForFirstConsumer, listPvcReferences } from '../storage/pvcs.ts';
import { listMatchingVolumes } from '../storage/volume-matching.ts';
import { getVolumeIndex } from '../storage/volumes.ts';
import type { ClusterState } from '../types.ts';
import { matchesNodeTerm } from './constraints.ts';

const zoneLabels = ['topology.kubernetes.io/zone', 'failure-domain.beta.kubernetes.io/zone'] as const;
const regionLabels = ['topology.kubernetes.io/region', 'failure-domain.beta.kubernetes.io/region'] as const;

/** Lists, for each PVC of the pod, the bound volume or the volumes that it could bind to. */
function listCandidateVolumes(cluster: ClusterState, pod: Pod): (readonly PersistentVolume[])[] {
  const references = listPvcReferences(pod);
  if (references.length === 0) return [];
  const pvcs = getPvcsByName(cluster, pod.metadata.namespace);
  const listed = getVolumeIndex(cluster);
  if (pvcs.is === 'unknown' || listed.is === 'unknown') return [];
  return references.flatMap(({ claim: name }) => {
    const pvc = pvcs.claims.get(name);
    if (pvc === undefined) return [];
    if (pvc.spec.volumeName !== undefined) return [[listed.volumes.byName.get(pvc.spec.volumeName) ?? []].flat()];
    // An empty list does not restrict the pod, because a volume can still be provisioned for its node.
    return isWaitingForFirstConsumer(cluster, pvc) ? [listMatchingVolumes(listed.volumes, pvc)] : [];
  });
}

/** Returns a function that finds a volume that the pod needs but cannot access from a given node. */
export function createVolumeTopologyFilter(
  cluster: ClusterState,
  pod: Pod,
): (node: Node) => PersistentVolume | undefined {
  const candidates = listCandidateVolumes(cluster, pod);
  return (node) => candidates.find((volumes) => !volumes.some((volume) => isAccessibleFromNode(volume, node)))?.[0];
}

/** Checks the volume's node affinity and its zone and region labels. */
function isAccessibleFromNode(volume: PersistentVolume, node: Node): boolean {
  const terms = volume.spec.nodeAffinity?.required?.nodeSelectorTerms;
  if (terms !== undefined && !terms.some((term) => matchesNodeTerm(term, node))) return false;
  return [zoneLabels, regionLabels].every((keys) => {
    const nodeLocation = getFirstLabel(node.metadata.labels, keys);
    const volumeLocation = getFirstLabel(volume.metadata.labels, keys);
    // An unlabeled node implies a single-zone cluster. Multi-zone volumes separate their zones with `__`.
    return (
      nodeLocation === undefined || volumeLocation === undefined || volumeLocation.split('__').includes(nodeLocation)
    );
  });
}

const getFirstLabel = (labels: Node['metadata']['labels'], keys: readonly string[]): string | undefined =>
  keys.flatMap((key) => labels?.[key] ?? [])[0];
