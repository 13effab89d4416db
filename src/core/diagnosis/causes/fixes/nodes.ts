import { Node } from '../../../../contracts/kubernetes/cluster.ts';
import { listKnown } from '../../../actions/edit.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { isNodeReady, listDrainablePods } from '../../../actions/objects/disruption.ts';
import { canAcceptPods } from '../../../actions/objects/nodes.ts';
import { listStuckPods } from '../../../evidence/cluster/nodes/node-pods.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { listNodeInfos } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { isConditionTaint } from '../../../evidence/cluster/scheduling/taints.ts';
import { type Fix, type FixContext, type FixValues, findOnly } from '../fix.ts';
import { findSubjectView } from './objects.ts';

/** Uncordons the nodes that are ready, or removes a taint from them. */
export function reopenNodes(
  { cluster, guardrails }: FixContext,
  names: readonly string[],
  taint?: string,
): FixValues | undefined {
  const nodes = (listNodeInfos(cluster) ?? [])
    .filter(({ node }) => names.includes(node.metadata.name) && canAcceptPods(node))
    .map(({ node }) => node.metadata.name)
    .slice(0, guardrails.maxOperations);
  const [name] = nodes;
  if (name === undefined) return undefined;
  return {
    target: { kind: 'Node', name },
    params: { nodes, ...(taint !== undefined && { taint }) },
    source: 'state',
    reason: 'These nodes are ready, and the pending pods fit on no others.',
  };
}

/**
 * Drains a node with a fault of the host, or cordons it if it runs no workloads. Not for memory, CPU or PID pressure,
 * which move with the pods that cause them.
 */
export const vacateNode: readonly Fix[] = [
  {
    action: 'node.drain',
    derive: (context) =>
      (findFaultyNode(context)?.pods.length ?? 0) > 0
        ? { params: {}, source: 'state', reason: 'The node is unhealthy, and its pods fit on other nodes.' }
        : undefined,
  },
  {
    action: 'node.cordon',
    derive(context) {
      const { node, pods } = findFaultyNode(context) ?? {};
      return node && pods?.length === 0 && isNodeReady(node) && !node.spec?.taints?.some(isConditionTaint)
        ? {
            params: {},
            source: 'state',
            reason: 'The node runs no workloads yet, but the scheduler would still use it.',
          }
        : undefined;
    },
  },
];

function findFaultyNode({ analysis, cluster, hasSameCause }: FixContext) {
  const node = readObject(cluster, analysis.object, Node);
  const pods = listDrainablePods(cluster, analysis.object.name);
  if (node === undefined || pods === undefined) return undefined;
  // The pods that a drain evicts would get stuck like those before them.
  if (!isNodeReady(node) && listStuckPods(cluster, node.metadata.name).length > 0) return undefined;
  const nodes = listKnown(cluster, 'Node', undefined);
  // A fault on several nodes, and on more than a third of them, suggests a common cause.
  return nodes.filter(hasSameCause).length > Math.max(1, nodes.length / 3) ? undefined : { node, pods };
}

/** Moves pods off the one node on which they fail. */
export const moveFailingPods: Fix = {
  action: 'node.drain',
  derive: (context) => {
    const view = findSubjectView(context);
    if (view?.namespace === undefined || view.kind === 'DaemonSet') return undefined;
    const name = findOnly(view.unready.map(({ spec }) => spec.nodeName));
    if (name === undefined || !view.pods.some((pod) => isReady(pod) && pod.spec.nodeName !== name)) return undefined;
    const only = { namespace: view.namespace, pods: view.unready.map(({ metadata }) => metadata.name) };
    return {
      target: { kind: 'Node', name },
      params: { only },
      source: 'state',
      reason: `The pods fail only on ${name}. The same revision is ready on other nodes.`,
    };
  },
};
