import { type Instant, parseInstant, secondsBetween, toMillis } from '../../../../../contracts/common/time.ts';
import { EndpointSlice, type Pod, serviceNameLabel } from '../../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../../contracts/remediation/plan.ts';
import { findCondition, isActivePod, isReady } from '../../../../evidence/cluster/pods/pod-state.ts';
import { getController } from '../../../../evidence/cluster/workloads/ownership.ts';
import { parsePods, parseReplicaSets, parseServices, parseWorkload } from '../../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../../evidence/types.ts';

const runToCompletionPolicies: ReadonlySet<unknown> = new Set(['Never', 'OnFailure']);

/** Readiness of the target's Services and of the other workloads in its namespace. */
export interface NamespaceHealth {
  /** Ready pods behind each Service that selects the target's pods. */
  services: Record<string, number>;
  /** Ready pods of every other workload of the namespace, by `Kind/name`. */
  neighbors: Record<string, number>;
  /** All pods of those workloads. */
  neighborPods: Record<string, Pod[]>;
}

/**
 * Returns the desired replica count of a workload given as `Kind/name`. Undefined if it was not collected, does not
 * exist or is a bare pod.
 */
function getDesiredReplicas(
  clusterState: ClusterState,
  namespace: string | undefined,
  neighbor: string,
): number | undefined {
  const [kind, name] = neighbor.split('/');
  if (kind !== 'Deployment' && kind !== 'StatefulSet' && kind !== 'DaemonSet' && kind !== 'ReplicaSet')
    return undefined;
  const listed = clusterState.list(kind, namespace);
  if (listed.is === 'unknown') return undefined;
  const object = listed.objects.find((item) => item.metadata.name === name);
  if (object === undefined) return undefined;
  if (kind === 'ReplicaSet') {
    const replicaSet = parseReplicaSets([object]).valid[0];
    return replicaSet === undefined ? undefined : (replicaSet.spec.replicas ?? 1);
  }
  const parsed = parseWorkload(object);
  if ('reason' in parsed) return undefined;
  if (kind !== 'DaemonSet') return parsed.value.spec.replicas ?? 1;
  const nodes = parsed.value.status?.desiredNumberScheduled;
  return typeof nodes === 'number' ? nodes : undefined;
}

/**
 * Counts the target's ready endpoints and the ready pods of other workloads.
 *
 * @param labels - The target's pod template labels.
 */
export function getNamespaceHealth(
  clusterState: ClusterState,
  target: Target,
  labels: Record<string, string>,
): { is: 'found'; health: NamespaceHealth } | { is: 'unknown'; reason: string } {
  const namespace = target.namespace;
  const toUnknown = (source: string, reason: string) => ({ is: 'unknown' as const, reason: `${source}: ${reason}` });
  const pods = clusterState.list('Pod', namespace);
  if (pods.is === 'unknown') return toUnknown(pods.source, pods.reason);
  const replicaSets = clusterState.list('ReplicaSet', namespace);
  if (replicaSets.is === 'unknown') return toUnknown(replicaSets.source, replicaSets.reason);
  const listed = clusterState.list('Service', namespace);
  if (listed.is === 'unknown') return toUnknown(listed.source, listed.reason);
  const services = parseServices(listed.objects);
  const invalid = [
    ...services.invalid,
    ...parsePods(pods.objects).invalid,
    ...parseReplicaSets(replicaSets.objects).invalid,
  ][0];
  if (invalid !== undefined) return toUnknown(`${invalid.object.kind} ${invalid.object.metadata.name}`, invalid.reason);

  const ready: Record<string, number> = {};
  for (const service of services.valid) {
    const selector = Object.entries(service.spec.selector ?? {});
    if (selector.length === 0 || !selector.every(([key, value]) => labels[key] === value)) continue;
    // EndpointSlices are required only if a Service selects the target.
    const slices = clusterState.list('EndpointSlice', namespace);
    if (slices.is === 'unknown') return toUnknown(slices.source, slices.reason);
    ready[service.metadata.name] = countReadyEndpoints(service.metadata.name, slices.objects);
  }
  const owners = new Map<string, string>();
  for (const replicaSet of parseReplicaSets(replicaSets.objects).valid) {
    const owner = getController(replicaSet);
    if (owner !== undefined) owners.set(replicaSet.metadata.name, `${owner.kind}/${owner.name}`);
  }
  const neighbors: Record<string, number> = {};
  const neighborPods: NamespaceHealth['neighborPods'] = {};
  for (const pod of parsePods(pods.objects).valid) {
    const owner = getController(pod);
    // Run-to-completion pods are expected to terminate.
    if (owner?.kind === 'Job' || runToCompletionPolicies.has(pod.spec.restartPolicy)) continue;
    const parent = owner === undefined ? `Pod/${pod.metadata.name}` : `${owner.kind}/${owner.name}`;
    const name = (owner?.kind === 'ReplicaSet' ? owners.get(owner.name) : undefined) ?? parent;
    if (name === `${target.kind}/${target.name}`) continue;
    neighbors[name] = (neighbors[name] ?? 0) + (isServing(pod) ? 1 : 0);
    neighborPods[name] ??= [];
    neighborPods[name].push(pod);
  }
  return { is: 'found', health: { services: ready, neighbors, neighborPods } };
}

const isServing = (pod: Pod): boolean => isActivePod(pod) && isReady(pod);

/** A pod that became ready later than this after its creation may have lost its readiness in between. */
const startSeconds = 30;

/**
 * Lists since when the ready pods of a workload have been ready, oldest first. Autoscalers and node drains replace pods
 * often, so a pod that is newer than the plan counts from `ranAt`, if it became ready at once, has not restarted, and
 * no other has failed.
 */
export function listReadyTimes(pods: readonly Pod[], ranAt: Instant): Instant[] {
  const hasFailedPod = pods.some(({ status }) => status?.phase === 'Failed');
  const getReadyTime = ({ metadata, status }: Pod) => {
    const createdAt = parseInstant(metadata.creationTimestamp);
    const isNew = (createdAt ?? '') > ranAt;
    const hasRestarted = status?.containerStatuses?.some(({ restartCount }) => restartCount);
    const readyAt = parseInstant(findCondition(status?.conditions, 'Ready')?.lastTransitionTime);
    const isFirstReadiness = createdAt && readyAt && secondsBetween(createdAt, readyAt) <= startSeconds;
    return isNew && isFirstReadiness && !hasRestarted && !hasFailedPod ? ranAt : (readyAt ?? []);
  };
  return pods.filter(isServing).flatMap(getReadyTime).sort();
}

/** Counts distinct pods, because a dual-stack Service lists each pod once per address family. */
export function countReadyEndpoints(
  service: string,
  slices: readonly { metadata: { labels?: Record<string, string> | null | undefined } }[],
): number {
  const ready = new Set<string>();
  for (const [sliceIndex, object] of slices.entries()) {
    if (object.metadata.labels?.[serviceNameLabel] !== service) continue;
    const slice = EndpointSlice.safeParse(object);
    if (!slice.success) continue;
    // The EndpointSlice API defines an absent `ready` as true.
    for (const [index, endpoint] of (slice.data.endpoints ?? []).entries())
      if (endpoint.conditions?.ready !== false) ready.add(endpoint.targetRef?.name ?? `${sliceIndex}/${index}`);
  }
  return ready.size;
}

/**
 * Describes other workloads that have fewer ready pods than in the baseline, allowing for deliberate scale-downs.
 *
 * @returns Undefined if none is degraded.
 */
export function describeDegradedNeighbors(
  clusterState: ClusterState,
  namespace: string | undefined,
  options: { before: Record<string, number>; now: Record<string, number>; ranAt: Instant },
): string | undefined {
  const { before, now, ranAt } = options;
  const degraded = Object.entries(before).flatMap(([name, readyBefore]) => {
    const ready = now[name] ?? 0;
    const desired = ready < readyBefore ? getDesiredReplicas(clusterState, namespace, name) : undefined;
    if (
      ready >= Math.min(readyBefore, desired ?? readyBefore) ||
      wasDeployedSince(clusterState, namespace, name, ranAt)
    )
      return [];
    const scaleNote = desired !== undefined && desired < readyBefore ? ` (${desired} now desired)` : '';
    return [`${name} is degraded: ${ready} ready pods, down from ${readyBefore}${scaleNote}`];
  });
  return degraded.length > 1 ? `${degraded[0]}; ${degraded.length - 1} more degraded` : degraded[0];
}

/** Whether the workload got a new revision after execution. If so, rolling back the plan is unlikely to help it. */
export function wasDeployedSince(
  clusterState: ClusterState,
  namespace: string | undefined,
  neighbor: string,
  ranAt: Instant,
): boolean {
  const [kind, name] = neighbor.split('/');
  const replicaSets = kind === 'Deployment' ? clusterState.list('ReplicaSet', namespace) : undefined;
  if (replicaSets?.is !== 'found') return false;
  return replicaSets.objects.some(({ metadata }) => {
    const createdAt = parseInstant(metadata.creationTimestamp);
    const owned = (metadata.ownerReferences ?? []).some((owner) => owner.kind === kind && owner.name === name);
    return owned && createdAt !== undefined && toMillis(createdAt) >= toMillis(ranAt);
  });
}
