import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject, toEvidenceGap } from '../../../../views/diagnosis/provenance.ts';
import type { Detection, NoFinding } from '../../finding.ts';
import { parseNodes } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds, findCondition, isActivePod } from '../pods/pod-state.ts';
import { isTerminationTaint } from '../scheduling/taints.ts';
import { blocksReplacement, isDaemonOrStaticPod, listPodsOnNode, listStuckPods } from './node-pods.ts';

/** The input of a node analyzer. Contains only values that are cheap to compute. */
export interface NodeView {
  candidate: KubeObject;
  node: Node;
  name: string;
  /** Seconds since the node was created, if known. */
  age: number | undefined;
}

/** Wraps a node analysis: parses the node and suppresses findings for nodes that are being removed. */
export const forNode =
  <R extends Detection>(analyze: (cluster: ClusterState, view: NodeView) => R) =>
  (cluster: ClusterState, candidate: KubeObject): R | NoFinding => {
    const { valid, invalid } = parseNodes([candidate]);
    const [node] = valid;
    const name = candidate.metadata.name;
    if (node === undefined)
      return {
        is: 'unknown',
        ...toEvidenceGap(citeObject({ kind: 'Node', name }), invalid[0]?.reason ?? 'unreadable'),
      };
    const result = analyze(cluster, {
      candidate,
      node,
      name,
      age: ageSeconds(node.metadata.creationTimestamp, cluster.at),
    });
    // Checked last because most nodes are healthy.
    return result.is === 'finding' && isBeingRemoved(cluster, node) ? { is: 'healthy' } : result;
  };

/** Whether the node is being deleted, is marked for termination, or is cordoned and drained. */
function isBeingRemoved(cluster: ClusterState, { metadata, spec, status }: Node): boolean {
  // A node that is down cannot finish its drain.
  const isDown = findCondition(status?.conditions, 'Ready')?.status !== 'True';
  if (isDown && listStuckPods(cluster, metadata.name).some(blocksReplacement)) return false;
  if (metadata.deletionTimestamp) return true;
  if (spec?.taints?.some(isTerminationTaint)) return true;
  // A control plane node is often cordoned permanently and must still be healthy.
  if (spec?.unschedulable !== true || isControlPlane(metadata.labels)) return false;
  const nodePods = listPodsOnNode(cluster, metadata.name);
  return nodePods.is === 'found' && !nodePods.pods.some((pod) => isActivePod(pod) && !isDaemonOrStaticPod(pod));
}

const isControlPlane = (labels: Node['metadata']['labels']): boolean =>
  Object.keys(labels ?? {}).some((label) => /^node-role\.kubernetes\.io\/(?:control-plane|master|etcd)$/.test(label));

/** Returns the node's status condition of the given type, if present. */
export const getNodeCondition = ({ node }: NodeView, type: string) => findCondition(node.status?.conditions, type);
