import type { Pod } from '../../../contracts/kubernetes/core.ts';
import type { PodSchedulingSpec } from '../../../contracts/kubernetes/scheduling.ts';
import type { PersistentVolume } from '../../../contracts/kubernetes/storage.ts';
import type { ClusterState } from '../types.ts';
import { matchesNodeConstraints } from './constraints.ts';
import { findHostPortConflict, type HostPort, listHostPorts } from './host-ports.ts';
import { findResourceShortages, isAtPodLimit, type NodeInfo, type ResourceShortage } from './node-resources.ts';
import { type AntiAffinityConflict, createPodAffinityFilter, findAntiAffinityConflicts } from './pod-affinity.ts';
import { isCordoned, listUntoleratedTaints, type Taint } from './taints.ts';
import { createSpreadFilter, type SpreadViolation } from './topology-spread.ts';
import { createVolumeTopologyFilter } from './volume-topology.ts';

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
