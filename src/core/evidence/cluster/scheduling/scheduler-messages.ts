import type { PodSchedulingSpec } from '../../../../contracts/kubernetes/scheduling.ts';
import { isControlPlaneTaint, type Taint } from './taints.ts';

/** The categories of FailedScheduling reasons, in the order in which the scheduler's filters reject a node. */
const filterOrder = [
  'cordon',
  'taint',
  'node-affinity',
  'port',
  'pod-limit',
  'resources',
  'attachments',
  'volume',
  'topology-spread',
  'pod-affinity',
  'anti-affinity',
  // Problems with a PVC apply to every node.
  'claim',
  'claim-in-use',
  'claim-missing',
] as const;
/** The category of a FailedScheduling reason. `cordon` includes nodes that are unhealthy or terminating. */
export type SchedulerReasonType = (typeof filterOrder)[number];

/** One reason in a FailedScheduling message. */
export interface SchedulerReason {
  is: SchedulerReasonType;
  /** The number of nodes that the reason applies to. Defaults to all nodes. */
  nodes: number;
  message: string;
  /** The resource, taint or PVC named in the reason. */
  subject?: string;
}

/** Tried in order. Names such as `MatchNodeSelector` are the predicates of old schedulers and of Volcano. */
const reasonPatterns: readonly { is: SchedulerReasonType; pattern: RegExp }[] = [
  {
    is: 'taint',
    pattern: /taints?(?: \{([^}]{1,400})\}|.{0,40}tolerate|\(s\))|(?<=untolerated )taint|ToleratesNodeTaints/i,
  },
  { is: 'claim-in-use', pattern: /ReadWriteOncePod|no available disk|NoDiskConflict/i },
  { is: 'claim-missing', pattern: /persistentvolumeclaims? "([^"]{1,253})" (?:not found|is being deleted)/i },
  {
    is: 'claim',
    pattern:
      /persistentvolumeclaims?(?: "([^"]{1,253}))?|volumes to bind|enough free storage|binding volumes|non-existent pv/i,
  },
  { is: 'volume', pattern: /volume(?:'s)? ?node ?affinity|volume ?zone/i },
  { is: 'attachments', pattern: /max ?volume ?count|insufficient attachable-volumes/i },
  { is: 'anti-affinity', pattern: /(?<!affinity\/)anti-? ?affinity/i },
  { is: 'pod-affinity', pattern: /pod ?affinity/i },
  { is: 'topology-spread', pattern: /topology ?spread/i },
  { is: 'node-affinity', pattern: /node ?(?:affinity|selector)|requested (?:node |host)name/i },
  {
    is: 'cordon',
    pattern: /were (?:unschedulable|not ready)|Node(?:Unschedulable|NotReady)|pressure|no nodes available/i,
  },
  { is: 'pod-limit', pattern: /too many pods|insufficient pods|pod number exceeded/i },
  { is: 'port', pattern: /free ports|PodFitsHostPorts/i },
  // "cannot allocate all claims" refers to Dynamic Resource Allocation (Kubernetes 1.31 and later).
  { is: 'resources', pattern: /insufficient ([\w./-]{0,200}\w)|cannot allocate all claims|resource fit failed/i },
];

const maxMessageLength = 4000;

/**
 * Parses a message such as "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. preemption: …".
 * The scheduler reports only the first failing filter of each node.
 */
export function parseSchedulerMessage(message: string): SchedulerReason[] {
  const [summary = ''] = message.slice(0, maxMessageLength).split(/\bpreemption:/i);
  const total = Number(/\b0\/(\d{1,6}) nodes/.exec(summary)?.[1] ?? 0);
  const list = summary.replace(/^.{0,200}?(?:nodes are (?:un)?available|predicates:?):/s, '');
  // A taint can contain a comma, so split only at commas next to a node count.
  return list.split(/,\s(?=\d{1,6} )|(?<=\d\)),\s/).flatMap((part): SchedulerReason[] => {
    const text = part.trim().replace(/[.\s]{1,4}$/, '');
    for (const { is, pattern } of reasonPatterns) {
      const match = pattern.exec(text);
      if (match === null) continue;
      const nodes = Number(/^\d{1,6}(?= )|\d{1,6}(?=\)$)/.exec(text)?.[0] ?? total);
      const subject = match[1]?.trim().replace(/:$/, '');
      return [{ is, nodes, message: text, ...(subject ? { subject } : {}) }];
    }
    return [];
  });
}

/** Returns the taint that a reason names, such as `{dedicated: batch}`. Messages omit the effect. */
export function getReportedTaint({ is, subject }: SchedulerReason): Taint | undefined {
  if (is !== 'taint' || subject === undefined) return undefined;
  const [key = '', value] = subject.split(/: ?/);
  return { key, ...(value && { value }) };
}

/**
 * Selects the reason of the nodes that came closest to fitting, which is the latest filter. Nodes that an earlier
 * filter rejects are usually meant for other pods, however many there are.
 */
export function selectMainReason(
  reasons: readonly SchedulerReason[],
  constraints: PodSchedulingSpec | undefined,
): SchedulerReason | undefined {
  const selection = JSON.stringify([constraints?.nodeSelector, constraints?.affinity?.nodeAffinity]);
  const getDepth = (reason: SchedulerReason): number => {
    // A pod that is pinned by name, as a DaemonSet's is, is expected not to match the other nodes.
    if (reason.is === 'node-affinity' && selection.includes('"metadata.name"')) return -1;
    const taint = getReportedTaint(reason);
    // The pod selects the tainted nodes, so the remaining nodes are expected not to match.
    if (taint && selection.includes(`"${taint.key}"`)) return filterOrder.indexOf('port');
    if (taint && isControlPlaneTaint(taint)) return -2;
    // An unnamed taint may be that of the control plane, so the node count decides between it and a cordon.
    return filterOrder.indexOf(reason.is === 'taint' && !taint ? 'cordon' : reason.is);
  };
  const isTaint = ({ is }: SchedulerReason) => Number(is === 'taint');
  return reasons.toSorted((a, b) => getDepth(b) - getDepth(a) || b.nodes - a.nodes || isTaint(a) - isTaint(b))[0];
}
