import { parseInstant } from '../../../../contracts/common/time.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { PodSchedulingSpec } from '../../../../contracts/kubernetes/scheduling.ts';
import { ageSeconds } from '../pods/pod-state.ts';
import { matchesRequirement } from '../workloads/label-selector.ts';
import {
  findUnmetNodeConstraint,
  getNodeFields,
  getPodConstraints,
  listNodeRequirements,
  type UnmetNodeConstraint,
} from './constraints.ts';
import type { FilterFailure, NodeFilterResult } from './filters.ts';
import type { NodeInfo, ResourceShortage } from './node-resources.ts';
import { isConditionTaint, isControlPlaneNode, isControlPlaneTaint, type Taint, tolerates } from './taints.ts';

/** A node that would fit the pod if it were not cordoned or tainted. */
export interface UnavailableNode {
  node: string;
  /** `taint` is a taint added after pods were scheduled there. `condition` is a taint managed by a controller. */
  by: 'cordon' | 'taint' | 'condition';
  taint?: Taint;
}

/** DaemonSet and static pods do not indicate which workloads a node is intended for. */
const isWorkloadPod = ({ metadata }: Pod): boolean =>
  !(metadata.ownerReferences ?? []).some(({ kind }) => kind === 'DaemonSet' || kind === 'Node');

/**
 * Whether pods that do not tolerate the taint run on the node or were recently evicted. If so, the taint is new and
 * does not mark a dedicated node.
 */
const wasTaintAddedLater = (taint: Taint, nodeInfo: NodeInfo, evicting: boolean): boolean =>
  (evicting && taint.effect === 'NoExecute') ||
  (nodeInfo.pods ?? []).some(
    (pod) =>
      isWorkloadPod(pod) &&
      !(getPodConstraints(pod)?.tolerations ?? []).some((toleration) => tolerates(toleration, taint)),
  );

/** A toleration with the right key but a different value or effect indicates a mistake in the pod spec. */
const hasTolerationForKey = (taint: Taint, constraints: PodSchedulingSpec): boolean =>
  (constraints.tolerations ?? []).some(({ key }) => key === taint.key);

/**
 * Describes a node that rejects the pod only because of a cordon, a condition taint or a new taint.
 *
 * @param evicting - Whether taints recently caused evictions.
 */
function toUnavailableNode(
  constraints: PodSchedulingSpec,
  { nodeInfo, failures }: NodeFilterResult,
  evicting: boolean,
): UnavailableNode | undefined {
  if (!failures.every(({ is }) => is === 'cordon' || is === 'taint')) return undefined;
  const node = nodeInfo.node.metadata.name;
  const taints = failures.flatMap((failure) => (failure.is === 'taint' ? failure.taints : []));
  const custom = taints.filter((taint) => !isConditionTaint(taint));
  const isDedicated = custom.some(
    (taint) =>
      isControlPlaneTaint(taint) ||
      hasTolerationForKey(taint, constraints) ||
      !wasTaintAddedLater(taint, nodeInfo, evicting),
  );
  if (isDedicated) return undefined;
  const taint = taints.find(isConditionTaint) ?? custom[0];
  if (taint === undefined) return { node, by: 'cordon' };
  return { node, by: isConditionTaint(taint) ? 'condition' : 'taint', taint };
}

type FailureOfType<K extends FilterFailure['is']> = Extract<FilterFailure, { is: K }>;

/** The main reason why a pod cannot be scheduled. Optional details are missing if only the scheduler's message is known. */
export type SchedulingBlocker =
  | { is: 'node-affinity'; unmet: UnmetNodeConstraint }
  | { is: 'pod-affinity' }
  | { is: 'taint'; taint?: Taint | undefined }
  /** The nodes that would fit are cordoned or tainted. */
  | { is: 'nodes-unavailable'; nodes: readonly UnavailableNode[] }
  /** The pod requests more than the allocatable resources of any node. */
  | { is: 'exceeds-allocatable'; shortage: ResourceShortage }
  | { is: 'insufficient-resources'; shortage: Partial<ResourceShortage> }
  | { is: 'pod-limit' }
  | { is: 'attachments' }
  | { is: 'claim-in-use' }
  | WithOptionalDetails<'volume'>
  | WithOptionalDetails<'port'>
  | WithOptionalDetails<'anti-affinity'>
  | WithOptionalDetails<'topology-spread'>;
type WithOptionalDetails<K extends FilterFailure['is']> = { is: K } & Partial<FailureOfType<K>>;

const hasFailure = (result: NodeFilterResult, is: FilterFailure['is']): boolean =>
  result.failures.some((failure) => failure.is === is);
const findFailure = <K extends FilterFailure['is']>(
  nodes: readonly NodeFilterResult[],
  is: K,
): FailureOfType<K> | undefined =>
  nodes.flatMap((node) => node.failures).find((failure): failure is FailureOfType<K> => failure.is === is);

const longStandingSeconds = 86_400;

/** Some installers cordon the control plane instead of tainting it. That does not apply if it runs the pod's neighbors. */
function isReservedControlPlane(pod: Pod, result: NodeFilterResult): boolean {
  const { node, pods = [] } = result.nodeInfo;
  if (findFailure([result], 'taint')?.taints.some(isControlPlaneTaint)) return true;
  const isNeighbor = (other: Pod) => isWorkloadPod(other) && other.metadata.namespace === pod.metadata.namespace;
  return hasFailure(result, 'cordon') && isControlPlaneNode(node) && !pods.some(isNeighbor);
}

/** A node that was cordoned or failed long before the pod was created does not explain a new failure. */
function wasUnavailableLongBefore(pod: Pod, result: NodeFilterResult): boolean {
  const createdAt = parseInstant(pod.metadata.creationTimestamp);
  if (createdAt === undefined || !(hasFailure(result, 'cordon') || hasFailure(result, 'taint'))) return false;
  return (result.nodeInfo.node.spec?.taints ?? []).some(
    (taint) => isConditionTaint(taint) && (ageSeconds(taint.timeAdded, createdAt) ?? 0) > longStandingSeconds,
  );
}

/** Drops the nodes that match the predicate, unless that would leave none. */
function preferWithout(nodes: readonly NodeFilterResult[], predicate: (result: NodeFilterResult) => boolean) {
  const others = nodes.filter((result) => !predicate(result));
  return others.length > 0 ? others : nodes;
}

const placementFilters = ['node-affinity', 'volume', 'pod-affinity'] as const;

/**
 * Reduces per-node filter failures to one blocker. Affinity and volume constraints take precedence, then cordons and
 * taints, then capacity.
 *
 * @param evicting - Whether taints recently caused evictions.
 * @returns Undefined if a node passes every filter, which means that the real blocker is not simulated.
 */
export function findSchedulingBlocker(
  pod: Pod,
  constraints: PodSchedulingSpec,
  results: readonly NodeFilterResult[],
  evicting = false,
): SchedulingBlocker | undefined {
  if (results.length === 0 || results.some((result) => result.failures.length === 0)) return undefined;
  let remaining = preferWithout(results, (result) => isReservedControlPlane(pod, result));
  for (const is of placementFilters) {
    const next = remaining.filter((result) => !hasFailure(result, is));
    if (next.length === 0) {
      const nodes = remaining.map((result) => result.nodeInfo.node);
      // The pod may target the control plane and only lack the toleration. It does if it asks for something that no other
      // node has, but not if the control plane merely lacks an excluded label.
      const isTargeted =
        is !== 'node-affinity' ||
        listNodeRequirements(constraints).some(
          (item) =>
            !matchesRequirement(item, {}) && !nodes.some((node) => matchesRequirement(item, getNodeFields(node))),
        );
      const matching = results.filter(
        (result) => isTargeted && !placementFilters.some((filter) => hasFailure(result, filter)),
      );
      const blocker =
        is === 'node-affinity'
          ? { is, unmet: findUnmetNodeConstraint(constraints, nodes) }
          : findFailure(remaining, is);
      return findTaintBlocker(matching) ?? blocker;
    }
    remaining = next;
  }
  remaining = preferWithout(remaining, (result) => wasUnavailableLongBefore(pod, result));
  const unavailable = remaining.flatMap((result) => toUnavailableNode(constraints, result, evicting) ?? []);
  if (unavailable.length > 0) return { is: 'nodes-unavailable', nodes: unavailable };
  const untainted = remaining.filter((result) => !hasFailure(result, 'taint'));
  if (untainted.length === 0) return findTaintBlocker(remaining);
  return findCapacityBlocker(preferWithout(untainted, (result) => hasFailure(result, 'cordon')));
}

function findTaintBlocker(nodes: readonly NodeFilterResult[]): SchedulingBlocker | undefined {
  const closest = nodes.toSorted((a, b) => a.failures.length - b.failures.length);
  const taints = findFailure(closest, 'taint')?.taints ?? [];
  const taint = taints.find((candidate) => !isConditionTaint(candidate)) ?? taints[0];
  return taint === undefined ? undefined : { is: 'taint', taint };
}

/** In tie-break order. Constraints that are visible in the manifest come before resource shortages. */
const capacityFailures = ['port', 'anti-affinity', 'topology-spread', 'resources', 'pod-limit'] as const;

/** Picks the failure that is the only one on the most nodes, breaking ties by overall frequency. */
function findCapacityBlocker(nodes: readonly NodeFilterResult[]): SchedulingBlocker | undefined {
  const countSoleFailures = (is: FilterFailure['is']) =>
    nodes.filter((result) => result.failures.every((failure) => failure.is === is)).length;
  const countFailures = (is: FilterFailure['is']) => nodes.filter((result) => hasFailure(result, is)).length;
  const [worst] = [...capacityFailures].sort(
    (a, b) => countSoleFailures(b) - countSoleFailures(a) || countFailures(b) - countFailures(a),
  );
  if (worst === undefined || countFailures(worst) === 0) return undefined;
  if (worst === 'pod-limit') return { is: 'pod-limit' };
  return worst === 'resources' ? findResourceBlocker(nodes) : findFailure(nodes, worst);
}

function findResourceBlocker(nodes: readonly NodeFilterResult[]): SchedulingBlocker | undefined {
  const shortages = nodes.flatMap((entry) => findFailure([entry], 'resources')?.shortages ?? []);
  const largest = (resource: string): ResourceShortage | undefined =>
    shortages
      .filter((entry) => entry.resource === resource)
      .sort((a, b) => (a.allocatable < b.allocatable ? 1 : -1))[0];
  const resources = [...new Set(shortages.map((entry) => entry.resource))].sort();
  // A request that exceeds every node's allocatable amount blocks the pod permanently.
  for (const resource of resources) {
    const exceedsAllNodes = nodes.every((entry) =>
      findFailure([entry], 'resources')?.shortages.some(
        (shortage) => shortage.resource === resource && shortage.requested > shortage.allocatable,
      ),
    );
    const shortage = largest(resource);
    if (exceedsAllNodes && shortage !== undefined) return { is: 'exceeds-allocatable', shortage };
  }
  const count = (resource: string): number => shortages.filter((entry) => entry.resource === resource).length;
  const [scarcest] = resources.sort((a, b) => count(b) - count(a));
  const shortage = scarcest === undefined ? undefined : findSmallestShortage(shortages, scarcest);
  return shortage === undefined ? undefined : { is: 'insufficient-resources', shortage };
}

const findSmallestShortage = (shortages: readonly ResourceShortage[], resource: string): ResourceShortage | undefined =>
  shortages.filter((shortage) => shortage.resource === resource).sort((a, b) => (a.free < b.free ? 1 : -1))[0];
