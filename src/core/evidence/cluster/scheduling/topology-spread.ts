import type { LabelSelector, Pod } from '../../../../contracts/kubernetes/core.ts';
import type { PodSchedulingSpec, TopologySpreadConstraint } from '../../../../contracts/kubernetes/scheduling.ts';
import { matchesLabelSelector } from '../workloads/label-selector.ts';
import { matchesNodeConstraints } from './constraints.ts';
import type { NodeInfo } from './node-resources.ts';
import { isCordoned, listUntoleratedTaints } from './taints.ts';

/** A topology domain and the number of matching pods in it. */
interface Domain {
  value: string;
  pods: number;
}
/** A topology spread constraint that scheduling the pod would violate. */
export interface SpreadViolation {
  topologyKey: string;
  maxSkew: number;
  /** The domain with the fewest matching pods. Undefined if the node lacks the topology label. */
  emptiest: Domain | undefined;
}

/** Returns a function that finds the topology spread constraint violated on a node. Ignores `ScheduleAnyway`. */
export function createSpreadFilter(
  pod: Pod,
  constraints: PodSchedulingSpec,
  nodes: readonly NodeInfo[],
): (nodeInfo: NodeInfo) => SpreadViolation | undefined {
  const required = (constraints.topologySpreadConstraints ?? []).filter(
    (entry) => entry.whenUnsatisfiable !== 'ScheduleAnyway',
  );
  const labels = pod.metadata.labels ?? {};
  const counted = required.map((constraint) => {
    const selector = withLabelKeys(constraint, labels);
    const domains = countPodsByDomain(pod, constraints, constraint, selector, nodes, required);
    const self = isEmpty(selector) ? constraint.labelSelector : matchesLabelSelector(selector, labels);
    return { constraint, domains, self: self ? 1 : 0 };
  });
  return ({ node }) => {
    for (const { constraint, domains, self } of counted) {
      const { topologyKey, maxSkew, minDomains } = constraint;
      const value = node.metadata.labels?.[topologyKey];
      if (value === undefined) return { topologyKey, maxSkew, emptiest: undefined };
      const [emptiest] = [...domains].sort((a, b) => a.pods - b.pods || (a.value < b.value ? -1 : 1));
      const globalMinimum = domains.length < (minDomains ?? 1) ? 0 : (emptiest?.pods ?? 0);
      const podsInDomain = domains.find((entry) => entry.value === value)?.pods ?? 0;
      if (podsInDomain + self - globalMinimum > maxSkew) return { topologyKey, maxSkew, emptiest };
    }
    return undefined;
  };
}

/** `matchLabelKeys` narrows the selector to pods with the same label values, typically one revision. */
function withLabelKeys(
  { labelSelector, matchLabelKeys }: TopologySpreadConstraint,
  labels: Record<string, string>,
): LabelSelector {
  const ownLabels = Object.fromEntries(
    (matchLabelKeys ?? []).flatMap((key) => (labels[key] === undefined ? [] : [[key, labels[key]]])),
  );
  return { ...labelSelector, matchLabels: { ...labelSelector?.matchLabels, ...ownLabels } };
}

/** The scheduler counts no pods for an empty selector. */
const isEmpty = ({ matchLabels, matchExpressions }: LabelSelector): boolean =>
  Object.keys(matchLabels ?? {}).length + (matchExpressions ?? []).length === 0;

/** `nodeTaintsPolicy` treats a cordon as a taint. */
const isTaintedOrCordoned = (node: NodeInfo['node'], constraints: PodSchedulingSpec): boolean =>
  listUntoleratedTaints(node, constraints).length > 0 || isCordoned(node, constraints);

/** By default, node affinity is honored and taints are ignored, so a control plane node can be the emptiest domain. */
function countPodsByDomain(
  pod: Pod,
  constraints: PodSchedulingSpec,
  constraint: TopologySpreadConstraint,
  selector: LabelSelector,
  nodes: readonly NodeInfo[],
  required: readonly TopologySpreadConstraint[],
): Domain[] {
  const counts = new Map<string, number>();
  for (const { node, pods } of nodes) {
    const value = node.metadata.labels?.[constraint.topologyKey];
    if (value === undefined || required.some((other) => node.metadata.labels?.[other.topologyKey] === undefined))
      continue;
    if (constraint.nodeAffinityPolicy !== 'Ignore' && !matchesNodeConstraints(constraints, node)) continue;
    if (constraint.nodeTaintsPolicy === 'Honor' && isTaintedOrCordoned(node, constraints)) continue;
    const matchingPods = (isEmpty(selector) ? [] : (pods ?? [])).filter(
      (other) =>
        other.metadata.namespace === pod.metadata.namespace &&
        !other.metadata.deletionTimestamp &&
        matchesLabelSelector(selector, other.metadata.labels),
    );
    counts.set(value, (counts.get(value) ?? 0) + matchingPods.length);
  }
  return [...counts].map(([value, pods]) => ({ value, pods }));
}
