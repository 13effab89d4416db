// Tells a release whose requests hang from one that no longer gets any. A metric counts neither.

import { addSeconds } from '../../../../contracts/common/time.ts';
import type { Indicator, Measurement } from '../../../../contracts/remediation/verification.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { findDependencyPath } from '../../../evidence/graph/dependency-path.ts';
import {
  getServingObject,
  listServingWorkloads,
  listUpstreamCallers,
} from '../../../evidence/metrics/serving-workloads.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import { selectBefore, selectSince, sumTotals } from '../timeline.ts';
import { isSince } from './kubernetes/workload.ts';
import { inspect, type Round } from './round.ts';
import { hasReadyPods, listReadyPods } from './workloads.ts';

/** This time before a release shows how many requests it should get. */
const rateSeconds = 60;
const minMissedRequests = 20;

/**
 * Makes the silence of a release's routes a failure if no other request to it is counted, and nothing else explains that.
 *
 * @param silent - From a metric that goes on reporting the workload. A log can also fall silent because it was turned off.
 * @param counted - The requests of all metrics. A route or a metric that was renamed shows there.
 */
export async function blameSilence(round: Round, silent: Indicator, counted: readonly Indicator[]): Promise<Indicator> {
  const { resource, measurements } = silent;
  const others = round.subject.release?.others;
  if (others === undefined || resource === undefined) return silent;
  const timelines = counted
    .filter((item) => item.resource && isSameObject(item.resource, resource))
    .map((item) => item.measurements);
  const hasAnswered = timelines.some((timeline) => sumTotals(selectSince(timeline, measurements[0]?.from ?? 0)) > 0);
  // A route is regular by an earlier time, and can have been idle since, as that of a blue-green deployment is.
  const missed = Math.max(...timelines.map(getLastRate)) * round.rollout.waitedSeconds;
  if (hasAnswered || missed < minMissedRequests) return silent;

  const mayHaveOtherCause = await inspect(round, resource, (cluster, view) => {
    if (view === undefined || listReadyPods(view).length === 0) return true;
    const reached = findDependencyPath(cluster, [getServingObject(cluster, view)]);
    const hasNewPods = ({ pods }: WorkloadView) =>
      pods.some(({ metadata }) => isSince(metadata.creationTimestamp, addSeconds(round.startedAt, -rateSeconds)));
    const restarted = listServingWorkloads(cluster, resource.namespace).flatMap((item) =>
      item.view && hasNewPods(item.view) ? item.view : [],
    );
    // Not every call is known, so any other release in the namespace may be that of a caller.
    const mayBeCallers = [...others, ...restarted].filter(
      (other) => other.namespace === resource.namespace && !reached.has(toTargetKey(other)),
    );
    return mayBeCallers.length > 0 || !listUpstreamCallers(cluster, view).every(hasReadyPods);
  });
  return mayHaveOtherCause ? silent : { ...silent, measurements: measurements.map((item) => ({ ...item, is: 'bad' })) };
}

/** Returns the requests per second at the end of the time before the release. */
function getLastRate(timeline: readonly Measurement[]): number {
  const before = selectBefore(timeline);
  return sumTotals(selectSince(before, (before.at(-1)?.to ?? 0) - rateSeconds)) / rateSeconds;
}
