import { type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { getObjectEvents, type NormalizedEvent } from '../state/events.ts';
import type { ClusterState } from '../types.ts';
import { listContainers } from './pods/pod-state.ts';

/** Event reasons that indicate a failure. */
const failureReasons = new Set(['BackOff', 'Failed', 'Unhealthy', 'Killing', 'FailedMount', 'FailedScheduling']);

/** Computes the highest restart count, the longest interval between failures and the earliest failure across pods. */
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
    for (const { spec, status } of listContainers(pod)) {
      if (container !== undefined && spec.name !== container) continue;
      restarts = Math.max(restarts, Math.floor(status.restartCount));
      const previousExit = parseInstant(status.lastState?.terminated?.finishedAt);
      const currentExit = parseInstant(status.state?.terminated?.finishedAt);
      trackEarliest(previousExit ?? currentExit);
      if (previousExit !== undefined && currentExit !== undefined)
        gap = Math.max(gap, secondsBetween(previousExit, currentExit));
      // Include run time: a container with a leak can run for an hour before it fails, so verification must wait as
      // long.
      for (const { terminated } of [status.lastState ?? {}, status.state ?? {}]) {
        const [startedAt, finishedAt] = [parseInstant(terminated?.startedAt), parseInstant(terminated?.finishedAt)];
        if (startedAt !== undefined && finishedAt !== undefined)
          gap = Math.max(gap, secondsBetween(startedAt, finishedAt));
      }
    }
    for (const event of listFailureEvents(cluster, pod, container)) {
      trackEarliest(event.first);
      gap = Math.max(gap, getMeanInterval(event));
    }
  }
  const stats = { restarts: Math.max(0, restarts), longestGapSeconds: Math.max(0, Math.round(gap * 1000) / 1000) };
  return since === undefined ? stats : { ...stats, since };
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
function getMeanInterval(event: NormalizedEvent): number {
  if (event.count < 2 || event.first === undefined || event.last === undefined) return 0;
  return Math.max(0, secondsBetween(event.first, event.last) / (event.count - 1));
}
