import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { getObjectEvents } from '../../state/events.ts';
import { parseNodes } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds, findCondition, isReady } from '../pods/pod-state.ts';
import { getPodConstraints, matchesNodeConstraints } from './constraints.ts';
import { parseSchedulerMessage } from './scheduler-messages.ts';

/** An upper bound on the time a cloud provider needs to start a node. */
const scaleUpSeconds = 600;

/** Whether Cluster Autoscaler or Karpenter is currently provisioning a node for the pod. */
export function isAwaitingScaleUp(cluster: ClusterState, pod: Pick<Pod, 'metadata'>): boolean {
  const found = getObjectEvents(cluster, { kind: 'Pod', metadata: pod.metadata });
  if (found.is === 'unknown') return false;
  const last = found.events.findLast(({ reason }) => /^(?:TriggeredScaleUp|NotTriggerScaleUp|Nominated)$/.test(reason));
  if (last === undefined || last.reason === 'NotTriggerScaleUp') return false;
  return (ageSeconds(last.last, cluster.at) ?? scaleUpSeconds) < scaleUpSeconds;
}

/**
 * Whether the pod is a redundant Deployment replica that anti-affinity or a host port keeps pending in a single-node
 * cluster. Many charts default to two replicas. StatefulSets, which may need a quorum, and revisions with no ready pod
 * do not qualify.
 */
export function isSpareReplicaOnSingleNode(
  cluster: ClusterState,
  { kind }: KubeObject,
  pod: Pod,
  siblings: readonly Pod[],
): boolean {
  const scheduled = findCondition(pod.status?.conditions, 'PodScheduled');
  if (kind !== 'Deployment' || scheduled?.status !== 'False' || !siblings.some(isReady)) return false;
  const nodes = cluster.list('Node', undefined);
  if (nodes.is === 'unknown' || nodes.objects.length !== 1) return false;
  const reasons = parseSchedulerMessage(scheduled.message ?? '');
  return reasons.length > 0 && reasons.every(({ is }) => is === 'anti-affinity' || is === 'port');
}

/** Labels and taints that identify Fargate and Virtual Kubelet nodes. */
const virtualNodeMarkers =
  /^(?:eks\.amazonaws\.com\/compute-type=fargate|type=virtual-kubelet|virtual-kubelet\.io\/provider=.{0,63})$/;

/** Whether a node stands for a platform that runs each pod on capacity of its own. */
export const isVirtualNode = ({ metadata, spec }: Node): boolean =>
  [...Object.entries(metadata.labels ?? {}), ...(spec?.taints ?? []).map(({ key, value }) => [key, value])].some(
    ([key, value]) => virtualNodeMarkers.test(`${key}=${value ?? ''}`),
  );

/** Whether a DaemonSet created the pod for a virtual node. Such pods stay pending and are harmless. */
export function isDaemonPodForVirtualNode(cluster: ClusterState, pod: Pick<Pod, 'metadata' | 'spec'>): boolean {
  if (!(pod.metadata.ownerReferences ?? []).some(({ kind }) => kind === 'DaemonSet')) return false;
  const constraints = getPodConstraints(pod);
  const terms = constraints?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  // The DaemonSet controller pins each pod to its node with `matchFields`.
  if (constraints === undefined || !terms?.some(({ matchFields }) => (matchFields ?? []).length > 0)) return false;
  const listed = cluster.list('Node', undefined);
  return (
    listed.is === 'found' &&
    parseNodes(listed.objects).valid.some((node) => matchesNodeConstraints(constraints, node) && isVirtualNode(node))
  );
}
