import { type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { getObjectEvents, type NormalizedEvent } from '../state/events.ts';
import type { ClusterState } from '../types.ts';
import { findCondition, isReady, listContainers, type PodContainer } from './pods/pod-state.ts';

/** Event reasons that indicate a failure. */
const failureReasons = new Set(['BackOff', 'Failed', 'Unhealthy', 'Killing', 'FailedMount', 'FailedScheduling']);

/** The reasons of the failures between which a pod can be ready. The others repeat while it waits to start. */
const intermittentReasons = new Set(['Unhealthy', 'Killing']);

/** The longest time for which the kubelet delays the restart of a container. */
const maxBackOffSeconds = 300;

/**
 * Computes the highest restart count, the longest pause of the fault and the earliest failure across pods. Time in
 * which a pod was not ready is no pause.
 */
export function computeFailureStats(
  cluster: ClusterState,
  pods: readonly Pod[],
  container?: string,
): AnalysisResult['failureStats'] {
  let restarts = 0;
  let gap = 0;
  let since: Instant | undefined;
  const trackEarliest = (time: Instant | undefined) => {
    if (time !== undefined && (since === undefined || time < since)) since = time;
  };
  for (const pod of pods) {
    for (const item of listContainers(pod)) {
      if (container !== undefined && item.spec.name !== container) continue;
      restarts = Math.max(restarts, Math.floor(item.status.restartCount));
      trackEarliest(listExits(item)[0]);
      gap = Math.max(gap, ...listReadyRuns(item));
    }
    for (const event of listFailureEvents(cluster, pod, container)) {
      trackEarliest(event.first);
      gap = Math.max(gap, getPauseBetweenEvents(pod, event));
    }
  }
  const stats = { restarts, longestGapSeconds: Math.round(gap * 1000) / 1000 };
  return since === undefined ? stats : { ...stats, since };
}

/** Lists the finished runs that a container's status records, oldest first. */
const listRuns = ({ status }: PodContainer) =>
  [status.lastState, status.state].flatMap((state) => state?.terminated ?? []);

const listExits = (container: PodContainer): Instant[] =>
  listRuns(container).flatMap(({ finishedAt }) => parseInstant(finishedAt) ?? []);

/** Lists the seconds for which each finished run can have served. A container with a leak can serve for hours. */
function listReadyRuns(container: PodContainer): number[] {
  const { pod, spec, init } = container;
  // A pod is not ready while an init container runs, unless that container is a sidecar.
  if (init && spec.restartPolicy !== 'Always') return [];
  return listRuns(container).map((run) =>
    getReadySeconds(pod, parseInstant(run.startedAt), parseInstant(run.finishedAt)),
  );
}

/** Returns the seconds of a period in which a pod can have been ready. A pod records only its last change of readiness. */
function getReadySeconds(pod: Pod, start: Instant | undefined, end: Instant | undefined): number {
  if (start === undefined || end === undefined) return 0;
  const changedAt = parseInstant(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime);
  const readyUntil = !isReady(pod) && changedAt !== undefined && changedAt < end ? changedAt : end;
  return Math.max(0, secondsBetween(start, readyUntil));
}

function listFailureEvents(cluster: ClusterState, pod: Pod, container: string | undefined): NormalizedEvent[] {
  const found = getObjectEvents(cluster, pod);
  // The statistics are supplementary, so missing events do not invalidate the finding.
  if (found.is === 'unknown') return [];
  return found.events.filter(
    (event) => failureReasons.has(event.reason) && (!container || !event.container || event.container === container),
  );
}

/** An aggregated event has only first and last timestamps. The mean interval is a lower bound on the longest one. */
function getPauseBetweenEvents(pod: Pod, { reason, message, count, first, last }: NormalizedEvent): number {
  if (count < 2 || first === undefined || last === undefined) return 0;
  if (!intermittentReasons.has(reason) || /startup probe/i.test(message)) return 0;
  const interval = secondsBetween(first, last) / (count - 1);
  const hasRestarted = listContainers(pod)
    .flatMap(listExits)
    .some((exit) => exit >= first);
  return Math.min(interval - (hasRestarted ? maxBackOffSeconds : 0), getReadySeconds(pod, first, last));
}
