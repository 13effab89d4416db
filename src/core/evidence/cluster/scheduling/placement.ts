import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { ClusterState } from '../../types.ts';
import { getPodConstraints } from './constraints.ts';
import { isVirtualNode } from './expected-pending.ts';
import { filterNodes } from './filters.ts';
import type { NodeInfo } from './node-resources.ts';

/** Whether some pods run on Fargate or another platform that provides a node for each new pod. */
export const runsOnVirtualNodes = (pods: readonly Pod[], nodes: readonly NodeInfo[]): boolean =>
  nodes.some(({ node }) => isVirtualNode(node) && pods.some(({ spec }) => spec.nodeName === node.metadata.name));

/** Places up to `wanted` copies of a pod, one after another, and returns how many fit. */
export function countPlaceable(cluster: ClusterState, pod: Pod, initial: readonly NodeInfo[], wanted: number): number {
  const constraints = getPodConstraints(pod);
  if (constraints === undefined) return wanted;
  let nodes = initial;
  for (let placed = 0; placed < wanted; placed++) {
    const free = filterNodes(cluster, pod, constraints, nodes).find(({ failures }) => failures.length === 0)?.nodeInfo;
    if (free === undefined) return placed;
    const copy = { ...pod, spec: { ...pod.spec, nodeName: free.node.metadata.name } };
    nodes = nodes.with(nodes.indexOf(free), { ...free, pods: [...(free.pods ?? []), copy] });
  }
  return wanted;
}
