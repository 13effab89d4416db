// When a change in a cluster takes effect.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { findCondition, isReady, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { defaultGraceSeconds, getGraceSeconds } from '../../evidence/cluster/workloads/revisions.ts';
import { hasFailingPods, type StagedWorkload } from '../../evidence/cluster/workloads/stages.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { hasAnsweredBefore, listCurrentLines } from '../../evidence/logs/answers.ts';
import { memoizeByState } from '../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Difference } from './differences.ts';
import { listUses } from './exposure.ts';
import type { Loading } from './release.ts';

/** The kinds that decide whether a request reaches a pod. */
export const routingKinds: readonly string[] = ['Service', 'EndpointSlice', 'Ingress', 'HTTPRoute', 'NetworkPolicy'];

/** Clocks differ, and Kubernetes rounds times down to a second. */
const clockSeconds = 3;
/** The default interval of the change history. */
const readIntervalSeconds = 60;

/**
 * Says how a change had taken effect when a failure began. It is undefined if it took effect later.
 *
 * @param workload - The one through which the change has its effect.
 */
export function findLoading(
  difference: Difference,
  workload: StagedWorkload | undefined,
  onset: Instant,
): Loading | undefined {
  const { at, notBefore = at, wasHealthy, hasWorked } = difference;
  const lateSeconds = secondsBetween(onset, notBefore);
  // The edits of one author between two reads are recorded as one change, with the time of the last.
  const mayBeEarlier = hasWorked === undefined && difference.fields.length > 1 && lateSeconds <= readIntervalSeconds;
  if ((lateSeconds > clockSeconds && !mayBeEarlier) || (workload && isNewerThanPods(difference, workload)))
    return undefined;
  const isOwn =
    workload === undefined ||
    routingKinds.includes(difference.target.kind) ||
    toTargetKey(difference.target) === toTargetKey(workload.view);
  const { effectiveAt, weight } = isOwn ? { effectiveAt: at, weight: 1 } : weighLoading(difference, workload, onset);
  const doubt = (lateSeconds > clockSeconds ? 0.5 : 1) * (wasHealthy === false ? 0.5 : 1);
  return { delaySeconds: secondsBetween(effectiveAt, onset), weight: weight * doubt };
}

/** A crash loop keeps renewing the time of its failure, but pods that are older than a template do not have it. */
const isNewerThanPods = ({ target, fields, at, notBefore = at }: Difference, { view }: StagedWorkload): boolean =>
  toTargetKey(target) === toTargetKey(view) &&
  fields.every(({ path }) => path.includes('template')) &&
  view.problems.length > 0 &&
  view.problems.every(({ pod }) => secondsBetween(getCreationTime(pod) || at, notBefore) > readIntervalSeconds);

/** Pods read their configuration, and pass admission, when they start. A change takes effect then. */
function weighLoading(difference: Difference, workload: StagedWorkload, onset: Instant) {
  const { at, notBefore = at, type } = difference;
  const { pods, olderPods } = workload.view;
  const starts = [
    ...pods.map(({ metadata }) => metadata.creationTimestamp),
    ...pods.flatMap(listContainers).map(({ status }) => status.state?.running?.startedAt),
  ];
  const loads = starts
    .flatMap((time) => parseInstant(time) ?? [])
    .filter((time) => secondsBetween(notBefore, time) >= -clockSeconds)
    .sort();
  const effectiveAt = loads.findLast((time) => time <= onset) ?? (workload.stages.has('creation') ? onset : at);
  if (hasFailingPods(workload)) {
    const hasRunWithIt = olderPods.some(
      (pod) => isReady(pod) && (parseInstant(pod.metadata.creationTimestamp) ?? '') > at,
    );
    return { effectiveAt, weight: hasRunWithIt ? 0.1 : 1 };
  }
  // A running pod sees an edited file only if it reloads it, and keeps a deleted one.
  const isUnread = loads.length === 0 && listUses(difference, workload).length > 0;
  return { effectiveAt, weight: isUnread ? (type === 'deleted' ? 0.02 : 0.2) : 1 };
}

/**
 * Returns when the oldest pod of a workload was created, if all of its pods have a change. Unlike the time at which a
 * pod started, that survives a restart and a lost readiness.
 */
export function findLoadTime(difference: Difference, { view }: StagedWorkload): Instant | undefined {
  const { at, notBefore = at, editedAt = notBefore } = difference;
  // After a gap in the history, the change may be much younger than the pods.
  if (view.olderPods.some(isReady) || secondsBetween(notBefore, at) > 2 * readIntervalSeconds) return undefined;
  const [oldest] = view.pods.map(getCreationTime).sort();
  return oldest && secondsBetween(editedAt, oldest) >= -clockSeconds ? oldest : undefined;
}

const reconnectSeconds = 10;
/** Old pods finish their requests, and callers reconnect, for about this long after new pods are ready. */
const handoverSeconds = defaultGraceSeconds + reconnectSeconds;
/** Pods that start later than this after a change have replaced others that ran with it. */
const maxRolloutSeconds = 1800;
/** The kubelet updates a mounted ConfigMap within about this time. */
const propagationSeconds = 90;
/** Open connections survive a change of routing, so it can take this long to show. */
const connectionSeconds = 300;

/**
 * Says whether a workload worked with a change before the failure began (`served`), or the failure began as the change
 * took effect (`at-onset`). Undefined if that is not known.
 *
 * @param workedUntil - When the path was last seen at work.
 */
export function compareWithOnset(
  cluster: ClusterState,
  difference: Difference,
  workload: StagedWorkload | undefined,
  workedUntil: Instant | undefined,
): 'served' | 'at-onset' | undefined {
  const { at, notBefore = at, lastAt = at, hasWorked } = difference;
  if (routingKinds.includes(difference.target.kind))
    return secondsBetween(at, workedUntil ?? at) > connectionSeconds ? 'served' : undefined;
  if (workload === undefined) return undefined;
  const { view } = workload;
  // Earlier pods that are still ready have exactly the changes that work.
  if (hasFailingPods(workload) && view.olderPods.some(isReady)) return hasWorked ? 'served' : undefined;
  const isOwn = toTargetKey(difference.target) === toTargetKey(view);
  const isLoaded = view.pods.every((pod) => secondsBetween(lastAt, getCreationTime(pod)) >= -clockSeconds);
  if (isLoaded && (isOwn || difference.target.kind === 'ConfigMap') && hasAnswered(cluster, workload)) return 'served';
  if (workedUntil === undefined || secondsBetween(workedUntil, notBefore) > clockSeconds) return undefined;
  const sinceChange = secondsBetween(lastAt, workedUntil);
  if (isOwn && sinceChange > maxRolloutSeconds) return 'served';
  // A pod that started after the failure began says nothing about the time before.
  const earlier = view.pods.filter((pod) => getCreationTime(pod) <= workedUntil);
  const rolledOutAt = isOwn ? findEndOfRollout(view) : undefined;
  // Once the old pods have had to stop, only the new ones can have done the work.
  const grace = getGraceSeconds(view.earlier[0]?.template);
  if (rolledOutAt && rolledOutAt > lastAt && secondsBetween(rolledOutAt, workedUntil) > grace + reconnectSeconds)
    return 'served';
  // Restarts and a lost readiness erase the time at which a pod began to work, but not that of its rollout.
  const [firstStart] = [
    ...earlier.map(getStartTime),
    ...(rolledOutAt && rolledOutAt <= workedUntil ? [rolledOutAt] : []),
  ]
    .filter((time) => time > lastAt)
    .sort();
  if (firstStart === undefined && earlier.length === 0 && sinceChange > handoverSeconds) return undefined;
  const isReloaded = firstStart === undefined && difference.target.kind === 'ConfigMap';
  const delay = secondsBetween(firstStart ?? lastAt, workedUntil) - (isReloaded ? propagationSeconds : 0);
  return delay > handoverSeconds ? 'served' : 'at-onset';
}

const hasAnswered = memoizeByState(
  (cluster, workload: StagedWorkload): boolean =>
    !hasFailingPods(workload) && hasAnsweredBefore(listCurrentLines(cluster, workload.view), cluster.at),
);

const getCreationTime = ({ metadata }: Pod): Instant => parseInstant(metadata.creationTimestamp) ?? '';

/** Returns when all pods of a Deployment's current revision had become available. */
export function findEndOfRollout({ object }: WorkloadView): Instant | undefined {
  const progress = findCondition(object.status?.conditions, 'Progressing');
  return progress?.reason === 'NewReplicaSetAvailable' ? parseInstant(progress.lastUpdateTime) : undefined;
}

/** Returns when a pod last began to work. */
const getStartTime = (pod: Pod): Instant =>
  [
    isReady(pod) ? findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime : undefined,
    ...listContainers(pod).map(({ status }) => status.state?.running?.startedAt),
    pod.metadata.creationTimestamp,
  ]
    .flatMap((time) => parseInstant(time) ?? [])
    .sort()
    .at(-1) ?? '';

/** Whether a field can cause this failure after it has worked: memory takes time to fill, and a probe to kill. */
export function canActLate({ path }: FieldDiff, workload: StagedWorkload): boolean {
  const isOutOfMemory = workload.view.pods
    .flatMap(listContainers)
    .some(({ status }) => (status.state?.terminated ?? status.lastState?.terminated)?.reason === 'OOMKilled');
  return isOutOfMemory || (hasFailingPods(workload) && /Probe\b|\.limits\b|\.sizeLimit\b/.test(formatFieldPath(path)));
}
