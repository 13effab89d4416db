import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { PodAffinityTerm, PodSchedulingSpec } from '../../../../contracts/kubernetes/scheduling.ts';
import { memoizeByObject } from '../../state/list-cache.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { type Labels, matchesLabelSelector } from '../workloads/label-selector.ts';
import { getPodConstraints } from './constraints.ts';
import type { NodeInfo } from './node-resources.ts';

type AffinityType = 'podAffinity' | 'podAntiAffinity';
/** Returns the required terms of a pod's affinity or anti-affinity. */
export const getRequiredTerms = (
  constraints: PodSchedulingSpec | undefined,
  type: AffinityType,
): readonly PodAffinityTerm[] => constraints?.affinity?.[type]?.requiredDuringSchedulingIgnoredDuringExecution ?? [];

/** Falls back to the well-known name label if the Namespace object is unavailable. */
function getNamespaceLabels(cluster: ClusterState, name: string): Labels {
  const result = cluster.get({ kind: 'Namespace', name });
  return result.is === 'found' ? result.object.metadata.labels : { 'kubernetes.io/metadata.name': name };
}

/** Whether an affinity term of a pod in `ownNamespace` selects the other pod. */
function matchesTerm(
  cluster: ClusterState,
  term: PodAffinityTerm,
  ownNamespace: string | undefined,
  other: Pod,
): boolean {
  const otherNamespace = other.metadata.namespace ?? '';
  const namespaces = term.namespaces ?? [];
  const isInScope =
    namespaces.length === 0 && !term.namespaceSelector
      ? otherNamespace === (ownNamespace ?? '')
      : namespaces.includes(otherNamespace) ||
        matchesLabelSelector(term.namespaceSelector, getNamespaceLabels(cluster, otherNamespace));
  return isInScope && matchesLabelSelector(term.labelSelector, other.metadata.labels);
}

/** Lists the pods in a pod's namespace that its required affinity selects. */
export function listAffinityPeers(cluster: ClusterState, pod: Pod): Pod[] {
  const { namespace } = pod.metadata;
  const terms = getRequiredTerms(getPodConstraints(pod), 'podAffinity');
  const listed = cluster.list('Pod', namespace);
  const pods = listed.is === 'found' ? parsePods(listed.objects).valid : [];
  return pods.filter((other) => terms.some((term) => matchesTerm(cluster, term, namespace, other)));
}

/** A node that is excluded by required pod anti-affinity. */
export interface AntiAffinityConflict {
  node: string;
  topologyKey: string;
  /** Whether the term belongs to the pending pod or to a pod that is already running. */
  by: 'itself' | 'another';
  /** Whether the term selects the pod's own replicas, which allows one replica per topology domain. */
  matchesSelf: boolean;
}

/** Returns, for each term, the topology domains that contain a matching pod. */
function findMatchingDomains(
  cluster: ClusterState,
  terms: readonly PodAffinityTerm[],
  pod: Pod,
  nodes: readonly NodeInfo[],
): Set<string>[] {
  return terms.map((term) => {
    const values = new Set<string>();
    for (const { node, pods } of nodes) {
      const value = node.metadata.labels?.[term.topologyKey];
      if (value === undefined || values.has(value)) continue;
      if (pods?.some((other) => matchesTerm(cluster, term, pod.metadata.namespace, other))) values.add(value);
    }
    return values;
  });
}

interface AntiAffinityPod {
  node: NodeInfo['node'];
  pod: Pod;
  terms: readonly PodAffinityTerm[];
}
/** Lists the scheduled pods that have required anti-affinity. Cached across pending pods. */
const listAntiAffinityPods = memoizeByObject((nodes: readonly NodeInfo[]): readonly AntiAffinityPod[] =>
  nodes.flatMap(({ node, pods }) =>
    (pods ?? []).flatMap((pod): AntiAffinityPod[] => {
      const terms = pod.spec.affinity === undefined ? [] : getRequiredTerms(getPodConstraints(pod), 'podAntiAffinity');
      return terms.length === 0 ? [] : [{ node, pod, terms }];
    }),
  ),
);

/** Finds the nodes excluded by the required anti-affinity of the pod or of running pods, keyed by node name. */
export function findAntiAffinityConflicts(
  cluster: ClusterState,
  pod: Pod,
  nodes: readonly NodeInfo[],
): Map<string, AntiAffinityConflict> {
  const found = new Map<string, AntiAffinityConflict>();
  const ownTerms = getRequiredTerms(getPodConstraints(pod), 'podAntiAffinity');
  const values = findMatchingDomains(cluster, ownTerms, pod, nodes);
  const forbid = (term: PodAffinityTerm, value: string, by: AntiAffinityConflict['by'], matchesSelf: boolean) => {
    for (const { node } of nodes) {
      const { name, labels } = node.metadata;
      if (labels?.[term.topologyKey] !== value || found.has(name)) continue;
      found.set(name, { node: name, topologyKey: term.topologyKey, by, matchesSelf });
    }
  };
  for (const [index, term] of ownTerms.entries()) {
    const matchesSelf = matchesTerm(cluster, term, pod.metadata.namespace, pod);
    for (const value of values[index] ?? []) forbid(term, value, 'itself', matchesSelf);
  }
  for (const { node, pod: other, terms } of listAntiAffinityPods(nodes)) {
    for (const term of terms) {
      const value = node.metadata.labels?.[term.topologyKey];
      if (value !== undefined && matchesTerm(cluster, term, other.metadata.namespace, pod))
        forbid(term, value, 'another', false);
    }
  }
  return found;
}

/**
 * Returns a predicate for nodes that satisfy the pod's required pod affinity. The first pod of a group with affinity to
 * itself can be scheduled in any domain.
 */
export function createPodAffinityFilter(
  cluster: ClusterState,
  pod: Pod,
  nodes: readonly NodeInfo[],
): (nodeInfo: NodeInfo) => boolean {
  const terms = getRequiredTerms(getPodConstraints(pod), 'podAffinity');
  if (terms.length === 0) return () => true;
  const values = findMatchingDomains(cluster, terms, pod, nodes);
  const isFirst =
    values.every((domains) => domains.size === 0) &&
    terms.every((term) => matchesTerm(cluster, term, pod.metadata.namespace, pod));
  return ({ node }) =>
    terms.every((term, index) => {
      const value = node.metadata.labels?.[term.topologyKey];
      return value !== undefined && (isFirst || values[index]?.has(value) === true);
    });
}
