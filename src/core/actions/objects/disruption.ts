import type { Node } from '../../../contracts/kubernetes/cluster.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { PodDisruptionBudget } from '../../../contracts/kubernetes/workloads.ts';
import { createListParser, parsePods } from '../../model/cluster-state/parse.ts';
import { toObjectKey } from '../../model/format.ts';
import { getPodOwner, isDaemonOrStaticPod, listPodsOnNode } from '../../model/nodes/node-pods.ts';
import { findCondition, isActivePod, isReady } from '../../model/pods/pod-state.ts';
import { getPodConstraints } from '../../model/scheduling/constraints.ts';
import { filterNodes } from '../../model/scheduling/filters.ts';
import { listNodeInfos } from '../../model/scheduling/node-resources.ts';
import { listPvcReferences } from '../../model/storage/pvcs.ts';
import type { ClusterState } from '../../model/types.ts';
import { matchesLabelSelector } from '../../model/workloads/label-selector.ts';
import type { ActionRefusal } from '../action.ts';
import { listKnown } from '../edit.ts';

const parseBudgets = createListParser(PodDisruptionBudget);
const formatPod = ({ metadata }: Pod): string => `pod ${metadata.namespace}/${metadata.name}`;

/** Refuses pods that no controller would recreate. */
export function checkRecreated(pods: readonly Pod[]): ActionRefusal | undefined {
  const unmanaged = pods.find(({ metadata }) => !metadata.ownerReferences?.some(({ kind }) => kind !== 'Node'));
  return unmanaged && { refused: `no controller would recreate ${formatPod(unmanaged)}` };
}

/**
 * Refuses evictions that together exceed a PodDisruptionBudget. A dry run tests each one alone, so it would miss a plan
 * that gets blocked halfway.
 */
export function checkDisruptionBudgets(cluster: ClusterState, pods: readonly Pod[]): ActionRefusal | undefined {
  for (const [namespace, ready] of Map.groupBy(pods.filter(isReady), ({ metadata }) => metadata.namespace)) {
    for (const { metadata, spec, status } of parseBudgets(listKnown(cluster, 'PodDisruptionBudget', namespace)).valid) {
      const needed = ready.filter((pod) => matchesLabelSelector(spec.selector, pod.metadata.labels)).length;
      const allowed = status?.disruptionsAllowed ?? 0;
      if (needed > allowed)
        return {
          refused: `PodDisruptionBudget ${namespace}/${metadata.name} allows ${allowed} of the ${needed} evictions: add replicas or drain manually`,
        };
    }
  }
  return undefined;
}

/** Whether the node's Ready condition is true. */
export const isNodeReady = ({ status }: Node): boolean => findCondition(status?.conditions, 'Ready')?.status === 'True';

/** Simulates scheduling the pods on the other ready nodes, one after another, and refuses if one cannot move. */
export function checkRescheduling(
  cluster: ClusterState,
  source: Node,
  pods: readonly Pod[],
): ActionRefusal | undefined {
  // Only a working kubelet confirms that a pod has stopped, which releases its name and volumes.
  const stateful = isNodeReady(source)
    ? undefined
    : pods.find((pod) => getPodOwner(pod).kind === 'StatefulSet' || listPvcReferences(pod).length > 0);
  if (stateful !== undefined)
    return {
      refused: `${formatPod(stateful)} cannot move until node ${source.metadata.name} is repaired or shut down`,
    };
  let nodes = (listNodeInfos(cluster) ?? []).filter(
    ({ node }) => node.metadata.name !== source.metadata.name && isNodeReady(node),
  );
  for (const pod of pods) {
    const results = filterNodes(cluster, pod, getPodConstraints(pod) ?? {}, nodes);
    const chosen = results.find(({ failures }) => failures.length === 0)?.nodeInfo;
    if (chosen === undefined) return { refused: `${formatPod(pod)} fits on no other node: add capacity first` };
    const moved = { ...pod, spec: { ...pod.spec, nodeName: chosen.node.metadata.name } };
    nodes = nodes.map((info) => (info === chosen ? { ...info, pods: [...(info.pods ?? []), moved] } : info));
  }
  return undefined;
}

/** Lists the pods that a drain evicts. Returns undefined if pods cannot be listed cluster-wide. */
export function listDrainablePods(cluster: ClusterState, node: string): Pod[] | undefined {
  const listed = listPodsOnNode(cluster, node);
  return listed.is === 'found' ? listed.pods.filter((pod) => isActivePod(pod) && !isDaemonOrStaticPod(pod)) : undefined;
}

/** Describes the downtime and data loss that removing the pods causes. */
export function describeDisruption(cluster: ClusterState, pods: readonly Pod[]): string {
  const removed = new Set(pods.map(toObjectKey));
  const hasOtherReplica = (pod: Pod): boolean =>
    parsePods(listKnown(cluster, 'Pod', pod.metadata.namespace)).valid.some(
      (other) =>
        !removed.has(toObjectKey(other)) && isReady(other) && getPodOwner(other).name === getPodOwner(pod).name,
    );
  const unavailable = new Set(
    pods.filter((pod) => isReady(pod) && !hasOtherReplica(pod)).map((pod) => getPodOwner(pod).name),
  );
  const downtime =
    unavailable.size === 0 ? '' : ` Unavailable until a new pod is ready: ${[...unavailable].join(', ')}.`;
  return `Controllers create new pods. PVCs are kept, and data in emptyDir volumes is lost.${downtime}`;
}
