import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { getActivity } from '../../evidence/logs/container-log.ts';
import { listDominantErrors } from '../../evidence/logs/dominant-errors.ts';
import { findNovelLogs } from '../../evidence/logs/novelty.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { findLastHealthyTime, getSpacing } from '../alert-query/series.ts';
import type { ObservedAlert } from '../symptoms.ts';

/** Rules commonly wait for 15 minutes, on a rate over several more. */
const maxAlertDelaySeconds = 1800;
/** A request that times out is logged this long after it was sent. */
const timeoutSeconds = 10;

/** Dates a failure by the first new errors of these workloads, if they agree with its alerts, and else by the alerts. */
export function estimateOnset(
  cluster: ClusterState,
  views: readonly WorkloadView[],
  firing: readonly ObservedAlert[],
): Onset {
  const [alerted] = firing
    .flatMap((alert) => dateAlert(alert) ?? [])
    .sort((a, b) => compareStrings(a.latest, b.latest));
  const { earliest, latest } = alerted ?? goBack(cluster.at, maxAlertDelaySeconds);
  const isWithin = (at: Instant) => at >= earliest && at <= latest;
  const [since] = views
    .flatMap((view) => findNovelLogs(cluster, view))
    .flatMap(({ since, isOngoing }) => (isOngoing && since && isWithin(since) ? since : []))
    .sort();
  if (since !== undefined) return goBack(since, timeoutSeconds);
  // A workload that has stopped its work and logs errors instead was still working then.
  const [workedAt = earliest] = views
    .filter((view) => listDominantErrors(cluster, view).length > 0)
    .flatMap((view) => view.pods.map((pod) => getActivity(cluster, view, pod)))
    .flatMap((activity) => (activity.is === 'silent' && isWithin(activity.since) ? activity.since : []))
    .sort();
  return { earliest: workedAt, latest };
}

function dateAlert({ startedAt, query }: ObservedAlert): Onset | undefined {
  const result = query?.result;
  if (!result?.violation || result.violation.beganEarlier)
    return startedAt ? goBack(startedAt, maxAlertDelaySeconds) : undefined;
  const { violation, rule, series } = result;
  const onset = goBack(violation.from, (rule.windowSeconds ?? 0) + (getSpacing(series) ?? 0) + timeoutSeconds);
  return { ...onset, earliest: findLastHealthyTime(result) ?? onset.earliest };
}

const goBack = (latest: Instant, seconds: number): Onset => ({ earliest: addSeconds(latest, -seconds), latest });
