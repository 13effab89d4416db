// Finds the times after a fix in which the service's pods were starting for a reason that says nothing about the fix.
import { type Instant, parseInstant } from '../../../../../contracts/common/time.ts';
import type { Pod } from '../../../../../contracts/kubernetes/core.ts';
import { findPodProblem, getStartTime, hasLostReadiness } from '../../../../evidence/cluster/pods/health.ts';
import { findCondition, isReady, listContainers } from '../../../../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../../../../evidence/cluster/workloads/workload-view.ts';
import { toTargetKey } from '../../../../evidence/format.ts';
import { findDependencyPath } from '../../../../evidence/graph/dependency-path.ts';
import { listServingWorkloads } from '../../../../evidence/metrics/serving-workloads.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { type Period, type Round, toElapsed } from '../round.ts';
import { isChronic, listWatched } from '../workloads.ts';

/** A container may take this long to become ready, or as long as its probes allow. */
const startSeconds = 180;
/** The kubelet ends a container within this time after its liveness probe has begun to fail. */
const livenessSeconds = 120;
/** A client can crash this long after its dependency is ready again. */
const reconnectSeconds = 30;

/**
 * Lists the periods in which the affected workloads or their dependencies were restarting, as far as their present pods
 * show. The fix's own rollout is not among them.
 */
export async function readRestarts(round: Round): Promise<Period[]> {
  if (round.rollout.is !== 'complete') return [];
  const periods: Period[] = [];
  const affected = listWatched(round, 'affected').map(({ object }) => object);
  for (const [namespace, objects] of Map.groupBy(affected, (object) => object.namespace)) {
    const keys = new Set(objects.map(toTargetKey));
    const list = (cluster: ClusterState) => listRestarts(round, cluster, namespace, keys);
    periods.push(...(await round.cluster.evaluate({ namespace, logsOf: [] }, list)));
  }
  return periods;
}

function listRestarts(round: Round, cluster: ClusterState, namespace: string | undefined, affected: Set<string>) {
  const workloads = listServingWorkloads(cluster, namespace).flatMap(({ object, view }) =>
    view ? { object, view, replacements: listReplacements(round, view) } : [],
  );
  const own = workloads.filter(({ view }) => affected.has(toTargetKey(view)));
  const replaced = workloads.filter(({ replacements }) => replacements.length > 0);
  // The path can need further reads, so it is found only if it matters.
  const path = findDependencyPath(cluster, replaced.length > 0 ? own.map(({ object }) => object) : []);
  const related = replaced.filter(({ view }) => path.has(toTargetKey(view)));
  const crashes = own.flatMap(({ view }) => {
    const others = related.filter((other) => other.view !== view).flatMap(({ replacements }) => replacements);
    return listExplainedCrashes(round, view, others);
  });
  return [...related.flatMap(({ replacements }) => replacements), ...crashes];
}

/** Lists the starts of the pods that a deployment, a user or a controller has replaced. An eviction can be the fault. */
export function listReplacements(round: Round, view: WorkloadView): Period[] {
  const { elapsedSeconds: now, observedSeconds, rollout } = round;
  const { pods, olderPods, failedPods, object, shortfall } = view;
  if (failedPods.some((pod) => toTime(round, getReadinessChange(pod)) > 0)) return [];
  // The strategy Recreate has no pods until the old ones have ended. After a minute, that is a shortfall.
  const isUnavailable = findCondition(object.status?.conditions, 'Available')?.status === 'False';
  const isBetweenPods = isUnavailable && pods.length + olderPods.length === 0 && shortfall === undefined;
  const starts = pods.flatMap((pod) => {
    const from = toTime(round, parseInstant(pod.metadata.creationTimestamp));
    // A pod of the fix's own rollout that has become ready again was not starting.
    const isNew = from > (isReady(pod) ? (rollout.effectAt ?? 0) : 0);
    return isNew && listTerminations(pod).length === 0 ? listStart(round, pod, from) : [];
  });
  return [...starts, ...(isBetweenPods ? [{ from: now - observedSeconds, to: now }] : [])];
}

/**
 * Lists the restarts of containers whose end the fix could not prevent: they had started before it and were already
 * failing, or another workload of the service was being replaced.
 */
function listExplainedCrashes(round: Round, view: WorkloadView, replacements: readonly Period[]): Period[] {
  if (isChronic(round, view)) return [];
  return view.pods.flatMap((pod) => {
    const crashes = listTerminations(pod)
      .map(({ startedAt, finishedAt, reason }) => ({
        from: toTime(round, parseInstant(startedAt ?? finishedAt)),
        to: toTime(round, parseInstant(finishedAt)),
        isOutOfMemory: reason === 'OOMKilled',
      }))
      .sort((a, b) => a.to - b.to);
    const last = crashes.at(-1);
    if (last === undefined) return [];
    if (last.from < 0 && last.to <= livenessSeconds) return listStart(round, pod, 0);
    const isExplained = replacements.some(({ from, to }) => from <= last.to && last.to <= to + reconnectSeconds);
    return isExplained && !last.isOutOfMemory ? listStart(round, pod, last.to) : [];
  });
}

/** Returns the period until a pod became ready, unless that has taken too long or ended before the fix took effect. */
function listStart(round: Round, pod: Pod, from: number): Period[] {
  const to = isReady(pod) ? toTime(round, getReadinessChange(pod)) : round.elapsedSeconds;
  const isRecent = to - toTime(round, getStartTime(pod)) <= startSeconds;
  if (isReady(pod)) return isRecent && to > (round.rollout.effectAt ?? 0) ? [{ from, to }] : [];
  const symptom = findPodProblem(pod, round.now)?.symptom;
  const isBackingOff = symptom === 'crash' && listContainers(pod).some(({ status }) => !status.state?.running);
  const isSlow = (symptom === 'not-ready' || symptom === 'crash') && isRecent;
  return !hasLostReadiness(pod) && (symptom === undefined || isBackingOff || isSlow) ? [{ from, to }] : [];
}

const listTerminations = (pod: Pod) =>
  listContainers(pod).flatMap(({ init, status: { state, lastState } }) => {
    const isCompleted = init && state?.terminated?.exitCode === 0;
    return (isCompleted ? undefined : state?.terminated) ?? lastState?.terminated ?? [];
  });

const getReadinessChange = ({ status }: Pod): Instant | undefined =>
  parseInstant(findCondition(status?.conditions, 'Ready')?.lastTransitionTime);

/** A missing time counts as long before the fix. */
const toTime = (round: Round, time: Instant | undefined): number => (time ? toElapsed(round, time) : -Infinity);
