import type { Node } from '../../../contracts/kubernetes/cluster.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { isDaemonOrStaticPod, listPodsOnNode } from '../../evidence/cluster/nodes/node-pods.ts';
import { findCondition, isActivePod } from '../../evidence/cluster/pods/pod-state.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** Whether the node's Ready condition is true. */
export const isNodeReady = ({ status }: Node): boolean => findCondition(status?.conditions, 'Ready')?.status === 'True';

/** Lists the pods that a drain evicts. Returns undefined if pods cannot be listed cluster-wide. */
export function listDrainablePods(cluster: ClusterState, node: string): Pod[] | undefined {
  const listed = listPodsOnNode(cluster, node);
  return listed.is === 'found' ? listed.pods.filter((pod) => isActivePod(pod) && !isDaemonOrStaticPod(pod)) : undefined;
}
