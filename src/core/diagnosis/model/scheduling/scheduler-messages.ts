import type { PodSchedulingSpec } from '../../../../contracts/kubernetes/scheduling.ts';

/** The category of a FailedScheduling reason. The exact wording varies between Kubernetes versions. */
export type SchedulerReasonType =
  | 'node-affinity'
  | 'volume'
  | 'pod-affinity'
  | 'taint'
  | 'cordon'
  | 'pod-limit'
  | 'resources'
  | 'port'
  | 'anti-affinity'
  | 'topology-spread'
  | 'claim'
  | 'claim-missing'
  | 'claim-in-use'
  | 'attachments';

/** One reason in a FailedScheduling message. */
export interface SchedulerReason {
  is: SchedulerReasonType;
  /** The number of nodes that the reason applies to. Defaults to all nodes. */
  nodes: number;
  message: string;
  /** The resource, taint or PVC named in the reason. */
  subject?: string;
}

/** Order matters: anti-affinity must precede pod affinity, and volume affinity must precede node affinity. */
const reasonPatterns: readonly { is: SchedulerReasonType; pattern: RegExp }[] = [
  { is: 'claim-in-use', pattern: /ReadWriteOncePod/i },
  { is: 'claim-missing', pattern: /persistentvolumeclaim "([^"]{1,253})" not found/i },
  {
    is: 'claim',
    pattern:
      /persistentvolumeclaims? "?([^" ]{0,253})|unbound (?:immediate )?persistentvolumeclaims|available persistent volumes to bind|enough free storage/i,
  },
  { is: 'volume', pattern: /volume node affinity|persistentvolume's node affinity|volume zone/i },
  { is: 'attachments', pattern: /max volume count/i },
  { is: 'anti-affinity', pattern: /anti-affinity/i },
  { is: 'pod-affinity', pattern: /pod affinity(?:\/anti-affinity)? rules/i },
  { is: 'topology-spread', pattern: /topology spread/i },
  { is: 'node-affinity', pattern: /node affinity|node selector|requested node name|nodeselector/i },
  { is: 'taint', pattern: /taints?(?: \{([^}]{1,400})\}|.{0,40}tolerate|\(s\))/i },
  { is: 'cordon', pattern: /were unschedulable/i },
  { is: 'pod-limit', pattern: /too many pods/i },
  { is: 'port', pattern: /free ports/i },
  // "cannot allocate all claims" refers to Dynamic Resource Allocation (Kubernetes 1.31 and later).
  { is: 'resources', pattern: /insufficient ([\w./-]{0,200}\w)|cannot allocate all claims/i },
];

const MAX_MESSAGE_LENGTH = 4000;

/**
 * Parses a message such as "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. preemption: …".
 * The scheduler reports only the first failing filter of each node.
 */
export function parseSchedulerMessage(message: string): SchedulerReason[] {
  const [summary = ''] = message.slice(0, MAX_MESSAGE_LENGTH).split(/\bpreemption:/i);
  const total = Number(/\b0\/(\d{1,6}) nodes/.exec(summary)?.[1] ?? 0);
  const list = summary.replace(/^.{0,200}?nodes are (?:un)?available:/s, '');
  // A taint can contain a comma, so split only at commas that are followed by a node count.
  return list.split(/,\s(?=\d{1,6} )/).flatMap((part): SchedulerReason[] => {
    const text = part.trim().replace(/[.\s]{1,4}$/, '');
    for (const { is, pattern } of reasonPatterns) {
      const match = pattern.exec(text);
      if (match === null) continue;
      const nodes = Number(/^(\d{1,6}) /.exec(text)?.[1] ?? total);
      const subject = match[1]?.trim().replace(/:$/, '');
      return [{ is, nodes, message: text, ...(subject ? { subject } : {}) }];
    }
    return [];
  });
}

/**
 * Selects the most relevant reason when nodes cannot be inspected. PVC reasons come first because they apply to all
 * nodes, then the reason with the most nodes. Taints come last because control plane nodes always have one.
 */
export function selectMainReason(
  reasons: readonly SchedulerReason[],
  constraints: PodSchedulingSpec | undefined,
): SchedulerReason | undefined {
  const hasNodeConstraints = constraints?.nodeSelector || constraints?.affinity?.nodeAffinity;
  const applicable = reasons.filter(({ is }) => is !== 'node-affinity' || hasNodeConstraints);
  const weight = ({ is, nodes }: SchedulerReason): number =>
    is.startsWith('claim') ? Number.POSITIVE_INFINITY : is === 'taint' ? nodes / 1_000_000 : nodes;
  return [...applicable].sort((a, b) => weight(b) - weight(a))[0];
}
