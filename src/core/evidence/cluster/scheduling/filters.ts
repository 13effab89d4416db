import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { PodSchedulingSpec } from '../../../../contracts/kubernetes/scheduling.ts';
import type { PersistentVolume } from '../../../../contracts/kubernetes/storage.ts';
import type { ClusterState } from '../../types.ts';
import { getPvcsByName, isWaitingForFirstConsumer, listPvcReferences } from '../storage/pvcs.ts';
import { listMatchingVolumes } from '../storage/volume-matching.ts';
import { getVolumeIndex } from '../storage/volumes.ts';
import { matchesNodeConstraints, matchesNodeTerm } from './constraints.ts';
import { findHostPortConflict, type HostPort, listHostPorts } from './host-ports.ts';
import { findResourceShortages, isAtPodLimit, type NodeInfo, type ResourceShortage } from './node-resources.ts';
import { type AntiAffinityConflict, createPodAffinityFilter, findAntiAffinityConflicts } from './pod-affinity.ts';
import { isCordoned, listUntoleratedTaints, type Taint } from './taints.ts';
import { createSpreadFilter, type SpreadViolation } from './topology-spread.ts';

/** A reason why a pod cannot be scheduled on a node. */
export type FilterFailure =
  | { is: 'node-affinity' }
  | { is: 'volume'; volume: PersistentVolume }
  | { is: 'pod-affinity' }
  | { is: 'taint'; taints: readonly Taint[] }
  | { is: 'cordon' }
  | { is: 'pod-limit' }
  | { is: 'resources'; shortages: readonly ResourceShortage[] }
  | { is: 'port'; port: HostPort; holder: Pod }
  | { is: 'anti-affinity'; rule: AntiAffinityConflict }
  | { is: 'topology-spread'; rule: SpreadViolation };

/** The result of running all scheduling filters against one node. */
export interface NodeFilterResult {
  nodeInfo: NodeInfo;
  /** Empty if the node passes every simulated filter. */
  failures: readonly FilterFailure[];
}

/** Simulates the kube-scheduler filter phase. Unlike the scheduler, it reports every failure for each node. */
export function filterNodes(
  cluster: ClusterState,
  pod: Pod,
  constraints: PodSchedulingSpec,
  nodes: readonly NodeInfo[],
): NodeFilterResult[] {
  const findVolumeConflict = createVolumeTopologyFilter(cluster, pod);
  const ports = listHostPorts(pod);
  const satisfiesPodAffinity = createPodAffinityFilter(cluster, pod, nodes);
  const antiAffinityConflicts = findAntiAffinityConflicts(cluster, pod, nodes);
  const findSpreadViolation = createSpreadFilter(pod, constraints, nodes);
  return nodes.map((nodeInfo) => {
    const { node } = nodeInfo;
    const failures: FilterFailure[] = [];
    if (!matchesNodeConstraints(constraints, node)) failures.push({ is: 'node-affinity' });
    const volume = findVolumeConflict(node);
    if (volume !== undefined) failures.push({ is: 'volume', volume });
    if (!satisfiesPodAffinity(nodeInfo)) failures.push({ is: 'pod-affinity' });
    const taints = listUntoleratedTaints(node, constraints);
    if (taints.length > 0) failures.push({ is: 'taint', taints });
    if (isCordoned(node, constraints)) failures.push({ is: 'cordon' });
    if (isAtPodLimit(nodeInfo)) failures.push({ is: 'pod-limit' });
    const shortages = findResourceShortages(pod, nodeInfo);
    if (shortages.length > 0) failures.push({ is: 'resources', shortages });
    const portConflict = findHostPortConflict(ports, nodeInfo);
    if (portConflict !== undefined) failures.push({ is: 'port', port: portConflict.port, holder: portConflict.pod });
    const rule = antiAffinityConflicts.get(node.metadata.name);
    if (rule !== undefined) failures.push({ is: 'anti-affinity', rule });
    const skew = findSpreadViolation(nodeInfo);
    if (skew !== undefined) failures.push({ is: 'topology-spread', rule: skew });
    return { nodeInfo, failures };
  });
}

/** The labels that name the zone of a node or volume. */
export const zoneLabels = ['topology.kubernetes.io/zone', 'failure-domain.beta.kubernetes.io/zone'] as const;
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
function createVolumeTopologyFilter(cluster: ClusterState, pod: Pod): (node: Node) => PersistentVolume | undefined {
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
