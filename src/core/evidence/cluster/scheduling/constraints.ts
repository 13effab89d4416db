import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { Pod, SelectorRequirement } from '../../../../contracts/kubernetes/core.ts';
import { type NodeSelectorTerm, PodSchedulingSpec } from '../../../../contracts/kubernetes/scheduling.ts';
import { matchesRequirement } from '../workloads/label-selector.ts';

const constraintsCache = new WeakMap<object, PodSchedulingSpec | undefined>();

/** Parses and caches a pod's scheduling constraints. Returns undefined if they are malformed. */
export function getPodConstraints(pod: Pick<Pod, 'spec'>): PodSchedulingSpec | undefined {
  if (constraintsCache.has(pod.spec)) return constraintsCache.get(pod.spec);
  const parsed = PodSchedulingSpec.safeParse(pod.spec);
  const constraints = parsed.success ? parsed.data : undefined;
  constraintsCache.set(pod.spec, constraints);
  return constraints;
}

/** Whether a node matches a node selector term. An empty term matches no nodes. */
export const matchesNodeTerm = ({ matchExpressions, matchFields }: NodeSelectorTerm, { metadata }: Node): boolean =>
  (matchExpressions ?? []).length + (matchFields ?? []).length > 0 &&
  (matchExpressions ?? []).every((requirement) => matchesRequirement(requirement, metadata.labels)) &&
  (matchFields ?? []).every((requirement) => matchesRequirement(requirement, { 'metadata.name': metadata.name }));

const getNodeAffinityTerms = (constraints: PodSchedulingSpec): readonly NodeSelectorTerm[] | undefined =>
  constraints.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? undefined;

/** Whether a node matches the pod's node selector and required node affinity. */
export const matchesNodeConstraints = (constraints: PodSchedulingSpec, node: Node): boolean =>
  getSelectorRequirements(constraints).every((requirement) => matchesRequirement(requirement, node.metadata.labels)) &&
  (getNodeAffinityTerms(constraints)?.some((term) => matchesNodeTerm(term, node)) ?? true);

const getSelectorRequirements = ({ nodeSelector }: PodSchedulingSpec): SelectorRequirement[] =>
  Object.entries(nodeSelector ?? {}).map(([key, value]) => ({ key, operator: 'In', values: [value] }));

/** Lists the requirements of the node selector and of every term of the required node affinity. */
export const listNodeRequirements = (constraints: PodSchedulingSpec): SelectorRequirement[] => [
  ...getSelectorRequirements(constraints),
  ...(getNodeAffinityTerms(constraints) ?? []).flatMap((term) => [
    ...(term.matchExpressions ?? []),
    ...(term.matchFields ?? []),
  ]),
];

/** Returns what node requirements are tested against: the node's labels and its name. */
export const getNodeFields = ({ metadata }: Pick<Node, 'metadata'>): Record<string, string> => ({
  ...metadata.labels,
  'metadata.name': metadata.name,
});

/** A constraint that no node satisfies. `requirement` is absent if no single requirement is responsible. */
export interface UnmetNodeConstraint {
  where: 'nodeSelector' | 'nodeAffinity';
  requirement?: SelectorRequirement;
  /** The values that existing nodes have for the requirement's key. */
  availableValues: readonly string[];
}

/** Finds the node selector or node affinity requirement that none of the nodes satisfies. */
export function findUnmetNodeConstraint(constraints: PodSchedulingSpec, nodes: readonly Node[]): UnmetNodeConstraint {
  const listLabelValues = ({ key }: SelectorRequirement): string[] =>
    [...new Set(nodes.flatMap((node) => node.metadata.labels?.[key] ?? []))].sort();
  const matchesNoNode = (requirement: SelectorRequirement): boolean =>
    !nodes.some((node) => matchesRequirement(requirement, node.metadata.labels));
  const selector = getSelectorRequirements(constraints);
  const unmetSelector = selector.find(matchesNoNode);
  if (unmetSelector !== undefined)
    return { where: 'nodeSelector', requirement: unmetSelector, availableValues: listLabelValues(unmetSelector) };
  // Terms are ORed, so a specific requirement is reported only if there is a single term.
  const [term, ...others] = getNodeAffinityTerms(constraints) ?? [];
  const unmetField = (term?.matchFields ?? []).find(
    (requirement) => !nodes.some((node) => matchesRequirement(requirement, { 'metadata.name': node.metadata.name })),
  );
  if (others.length === 0 && unmetField !== undefined) {
    const names = nodes.map((node) => node.metadata.name).sort();
    return { where: 'nodeAffinity', requirement: unmetField, availableValues: names };
  }
  const unmet = others.length > 0 ? undefined : term?.matchExpressions?.find(matchesNoNode);
  if (unmet !== undefined)
    return { where: 'nodeAffinity', requirement: unmet, availableValues: listLabelValues(unmet) };
  return { where: term === undefined ? 'nodeSelector' : 'nodeAffinity', availableValues: [] };
}

/** Formats everything that a pod requires of node labels. */
export function formatNodeConstraints(constraints: PodSchedulingSpec): string {
  const terms = (getNodeAffinityTerms(constraints) ?? []).map(({ matchExpressions, matchFields }) =>
    [...(matchExpressions ?? []), ...(matchFields ?? [])].map(formatRequirement).join(' and '),
  );
  return [...getSelectorRequirements(constraints).map(formatRequirement), terms.join(' or ')]
    .filter(Boolean)
    .join(', ');
}

/** Formats a selector requirement, for example `disk=ssd` or `zone in (a, b)`. */
export const formatRequirement = ({ key, operator, values }: SelectorRequirement): string => {
  const valueList = (values ?? []).join(', ');
  if (operator === 'In') return (values ?? []).length === 1 ? `${key}=${valueList}` : `${key} in (${valueList})`;
  return valueList === '' ? `${key} ${operator}` : `${key} ${operator} ${valueList}`;
};
