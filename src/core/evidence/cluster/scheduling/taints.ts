import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { PodSchedulingSpec, Toleration } from '../../../../contracts/kubernetes/scheduling.ts';

/** An entry of a node's `spec.taints`. */
export type Taint = NonNullable<NonNullable<Node['spec']>['taints']>[number];

const blocksScheduling = ({ effect }: Taint): boolean => effect === 'NoSchedule' || effect === 'NoExecute';

/** Whether a toleration matches a taint. The `Gt` and `Lt` operators compare values numerically. */
export function tolerates(toleration: Toleration, taint: Taint): boolean {
  if (toleration.effect && toleration.effect !== taint.effect) return false;
  if (toleration.key && toleration.key !== taint.key) return false;
  switch (toleration.operator || 'Equal') {
    case 'Exists':
      return true;
    case 'Equal':
      return (toleration.value ?? '') === (taint.value ?? '');
    case 'Gt':
      return Number(taint.value) > Number(toleration.value);
    case 'Lt':
      return Number(taint.value) < Number(toleration.value);
    default:
      return false;
  }
}

/** Lists the taints that keep the pod off the node, except the cordon taint (see `isCordoned`). */
export const listUntoleratedTaints = (node: Node, constraints: PodSchedulingSpec | undefined): Taint[] =>
  (node.spec?.taints ?? []).filter(
    (taint) =>
      blocksScheduling(taint) &&
      taint.key !== cordonTaintKey &&
      !(constraints?.tolerations ?? []).some((toleration) => tolerates(toleration, taint)),
  );

const cordonTaintKey = 'node.kubernetes.io/unschedulable';
const cordonTaint: Taint = { key: cordonTaintKey, effect: 'NoSchedule' };

/** Whether the node is cordoned and the pod does not tolerate that. DaemonSet pods do. */
export const isCordoned = (node: Node, constraints: PodSchedulingSpec | undefined): boolean =>
  node.spec?.unschedulable === true &&
  !(constraints?.tolerations ?? []).some((toleration) => tolerates(toleration, cordonTaint));

/** Whether the taint reserves the node for the control plane. */
export const isControlPlaneTaint = ({ key }: Taint): boolean =>
  /^node-role\.kubernetes\.io\/(?:control-plane|master|etcd|controlplane)$/.test(key);

/** Whether a role label or the name identifies a control plane node. */
export const isControlPlaneNode = ({ metadata: { name, labels } }: Node): boolean =>
  Object.keys(labels ?? {}).some((key) => isControlPlaneTaint({ key })) ||
  /(?:^|-)(?:master|control-?plane)(?:-?\d{1,3})?$/.test(labels?.['kubernetes.io/role'] ?? name);

/** Whether the taint marks the node for removal by an autoscaler or a spot interruption. */
export const isTerminationTaint = ({ key }: Taint): boolean =>
  /^ToBeDeletedByClusterAutoscaler$|^karpenter\.sh\/disrupt(?:ed|ion)$|\bnode-termination\b/.test(key);

/**
 * Whether a controller sets the taint while the node is unhealthy, starting or terminating. Such a taint indicates a
 * node problem, not a missing toleration.
 */
export const isConditionTaint = (taint: Taint): boolean =>
  isTerminationTaint(taint) ||
  /^(?:node\.kubernetes\.io\/|node\.cloudprovider\.kubernetes\.io\/|DeletionCandidateOfClusterAutoscaler$|karpenter\.sh\/unregistered$)|[/-]not-ready$/.test(
    taint.key,
  );

/** Formats a taint as `key=value:Effect`. */
export const formatTaint = ({ key, value, effect }: Taint): string =>
  `${key}${value ? `=${value}` : ''}${effect ? `:${effect}` : ''}`;
