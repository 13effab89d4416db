// Measures the error rates and latencies of the watched workloads by their series, which lag by minutes.

import * as z from 'zod';
import type { Resource } from '../../../../contracts/common/resource.ts';
import { findSourceFailure, isFailedRead } from '../../../../contracts/diagnosis/evidence.ts';
import type { Indicator, Measurement } from '../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { detectMetricChange } from '../../../evidence/metrics/changes.ts';
import { metricDefinitions } from '../../../evidence/metrics/definitions.ts';
import { getDegradation, isLatencyNoise } from '../../../evidence/metrics/degradation.ts';
import { getWorkloadMetrics } from '../../../evidence/metrics/lookup.ts';
import { getLatest, type Metric } from '../../../evidence/metrics/metric.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { isSameObject } from '../../executors/kubernetes/client.ts';
import { addMeasurements, selectBefore, selectSince } from '../timeline.ts';
import { describeCounts } from './counts.ts';
import {
  type Definition,
  findIndicator,
  getEarlierPeriods,
  getUnreadPeriod,
  inspect,
  listOwnIndicators,
  type Round,
  recordPeriods,
  recordSample,
  type Sample,
  toElapsed,
  toUnreadable,
} from './round.ts';
import { findSucceedingRequests } from './work.ts';
import { listReadyPods, listWatched } from './workloads.ts';

/** The usual value is recorded once, because a long outage would become the baseline. */
const State = z.object({
  name: z.enum([
    'request_success_percent',
    'request_latency_p90_milliseconds',
    'http_client_errors',
    'log_error_lines',
  ]),
  median: z.number(),
  spread: z.number(),
});
type State = z.infer<typeof State>;

/** The window of the rates that sources compute. */
const seriesLagSeconds = 300;

/** Lists a workload's series of one metric. That of a replaced pod lasts for minutes, and says nothing about the fix. */
export const listLiveMetrics = (cluster: ClusterState, view: WorkloadView, name: string): Metric[] =>
  getWorkloadMetrics(cluster, view).filter(
    ({ labels: { pod }, ...metric }) =>
      metric.name === name && (pod === undefined || view.pods.some(({ metadata }) => metadata.name === pod)),
  );

/** Returns why a configured source did not deliver all of its signals of one type, if so. */
export function findSignalGap(cluster: ClusterState, type: 'metrics' | 'checks', namespace: string | undefined) {
  const read = cluster.signals(type, namespace);
  if (read.is === 'found') return findSourceFailure(read.gaps)?.reason;
  return read.is === 'unknown' && isFailedRead(read) && read.cause !== 'forbidden' ? read.reason : undefined;
}

/** Measures each workload's success rate and the other metrics that were degraded, unless counts replace them. */
export async function readMetrics(round: Round): Promise<Indicator[]> {
  const indicators: Indicator[] = [];
  for (const { object } of listWatched(round, 'affected')) {
    const own = listOwnIndicators(round).filter(({ resource }) => resource && isSameObject(resource, object));
    const known = own.flatMap(({ state }) => State.safeParse(state).data ?? []);
    const { isCounted, isTimed } = describeCounts(round, object);
    const isReplaced = ({ name }: State) =>
      name === 'request_success_percent' ? isCounted : name === 'request_latency_p90_milliseconds' && isTimed;
    const wasUnreadable = round.isBeforeFix || known.length < own.length || findIndicator(round, round.reader);
    // A workload that was down has no success rate until it serves again.
    const isSearching = wasUnreadable || (round.mayRecover && !isCounted);
    const { found = [], gap } = isSearching ? await findMetrics(round, object, Boolean(wasUnreadable)) : {};
    if (gap !== undefined) {
      const name = `the metrics of ${formatResource(object)}`;
      const definition = { id: `metrics ${toTargetKey(object)}`, name, resource: object, kind: 'metric' } as const;
      indicators.push(recordSample(round, definition, toUnreadable(gap)));
    }
    for (const state of new Map([...found, ...known].map((item) => [item.name, item])).values())
      if (!isReplaced(state))
        indicators.push({
          ...(await readMetric(round, object, state)),
          outrankedBy: findFasterWork(round, object, state),
        });
  }
  return indicators;
}

/**
 * While a series of errors still includes the time before the fix, the workload's own requests tell more. A latency
 * and a success rate are waited for, because they can show what the requests in the logs of two pods do not.
 */
function findFasterWork({ indicators, elapsedSeconds, rollout }: Round, object: Resource, { name }: State) {
  const isLagging = elapsedSeconds < (rollout.effectAt ?? 0) + seriesLagSeconds;
  const own = indicators.filter(({ resource }) => resource && isSameObject(resource, object));
  return isLagging && (name === 'http_client_errors' || name === 'log_error_lines')
    ? findSucceedingRequests(own)?.id
    : undefined;
}

const findMetrics = (round: Round, object: Resource, withDegraded: boolean) =>
  inspect(round, object, (cluster, view) => {
    const symptoms = view && withDegraded ? getDegradation(cluster, view).symptoms : [];
    const degraded = isLatencyNoise(cluster, object.namespace, symptoms) ? [] : symptoms.map(({ metric }) => metric);
    const success = view ? listLiveMetrics(cluster, view, 'request_success_percent') : [];
    const found = [...success.filter(({ current }) => current !== undefined), ...degraded.reverse()];
    return {
      found: found.flatMap(({ name, baseline }) => State.safeParse({ name, ...baseline }).data ?? []),
      gap: findSignalGap(cluster, 'metrics', object.namespace),
    };
  });

async function readMetric(round: Round, object: Resource, state: State): Promise<Indicator> {
  const id = `metric ${toTargetKey(object)} ${state.name}`;
  const name = `the ${metricDefinitions[state.name].label} of ${formatResource(object)}`;
  const definition: Definition = { id, name, resource: object, kind: 'metric', lagSeconds: seriesLagSeconds, state };
  const isKnown = findIndicator(round, id) !== undefined;

  return inspect(round, object, (cluster, view) => {
    const metrics = view
      ? listLiveMetrics(cluster, view, state.name).filter(({ current }) => current !== undefined)
      : [];
    const gap = findSignalGap(cluster, 'metrics', object.namespace);
    if (gap !== undefined && isKnown) return recordSample(round, definition, toUnreadable(gap));
    if (metrics.length === 0) {
      const is = listReadyPods(view).length > 0 ? 'unknown' : 'pending';
      return recordSample(round, definition, { is, omitsName: true, message: 'is no longer reported' });
    }
    if (metrics.some(({ samples }) => samples.length < 2))
      return recordSample(
        round,
        definition,
        compareWithUsual(
          object,
          state,
          metrics.flatMap((item) => getLatest(item) ?? []),
        ),
      );
    return recordPeriods(round, definition, measureSeries(round, definition, object, state, metrics));
  });
}

/** Each sample stands for the time since the one before it. */
function measureSeries(
  round: Round,
  { id }: Definition,
  object: Resource,
  state: State,
  metrics: readonly Metric[],
): Measurement[] {
  const byTime = Map.groupBy(
    metrics.flatMap(({ samples }) => samples),
    ([time]) => toElapsed(round, time),
  );
  const times = [...byTime.keys()].sort((a, b) => a - b);
  const all = times.map((time, index): Measurement => {
    const to = Math.min(time, round.elapsedSeconds);
    const from = Math.min(to, Math.max(times[index - 1] ?? to, to - seriesLagSeconds));
    return {
      from,
      to,
      ...compareWithUsual(
        object,
        state,
        (byTime.get(time) ?? []).map(([, value]) => value),
      ),
    };
  });
  const before = selectSince(
    all.filter(({ to }) => to <= 0),
    getEarlierPeriods(round).baseline.from,
  );
  const timeline = [...selectBefore(findIndicator(round, id)?.measurements ?? before), ...selectSince(all, 0)];
  const unread = getUnreadPeriod(round, timeline);
  const isStale = unread !== undefined && unread.to - unread.from > seriesLagSeconds;
  return isStale
    ? addMeasurements(timeline, [{ ...unread, is: 'unknown', omitsName: true, message: 'has no recent sample' }])
    : timeline;
}

/** Judges the worst of the values that a workload's series have at one time. */
function compareWithUsual(object: Resource, { name, ...baseline }: State, values: readonly number[]): Sample {
  const isPercent = name === 'request_success_percent';
  const current = isPercent ? Math.min(...values) : Math.max(...values);
  const label = formatResource(object);
  if (!Number.isFinite(current) || current < 0 || (isPercent && Math.round(current) > 100))
    return {
      is: 'unknown',
      message: `the ${metricDefinitions[name].label} of ${label} has the impossible value ${current}`,
    };
  const change = detectMetricChange({ name, labels: {}, baseline, baselineSource: 'past', current, samples: [] });
  if (change?.direction !== (isPercent ? 'down' : 'up')) return { is: 'good' };
  const { label: metric, format } = metricDefinitions[name];
  return {
    is: 'bad',
    value: Math.abs(current - baseline.median),
    message: `${label} has ${metric} ${format(current)} (usually ${format(baseline.median)})`,
  };
}
