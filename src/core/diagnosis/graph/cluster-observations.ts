// Everything that was seen on a Kubernetes object.

import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { Observation, ObservationOf } from '../../../contracts/diagnosis/observation.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { describeDiff } from '../../../views/changes/sentence.ts';
import { citeObject, citeSignals, type Provenance } from '../../../views/diagnosis/provenance.ts';
import { listSelectedLabels } from '../../evidence/cluster/network/selected-labels.ts';
import { ageSeconds, findCondition, isReady, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { filterFailingChecks, listObjectChecks, toCheckEvidence } from '../../evidence/cluster/probes/checks.ts';
import { listAutoscalers } from '../../evidence/cluster/scaling/autoscalers.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { detectMetricChange, findLastNormalTime, type MetricChange } from '../../evidence/metrics/changes.ts';
import { metricDefinitions } from '../../evidence/metrics/definitions.ts';
import { findDegradedWorkload } from '../../evidence/metrics/degraded-workload.ts';
import { getNodeMetrics } from '../../evidence/metrics/lookup.ts';
import { toCallEvidence } from '../../evidence/metrics/traces.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import type { NormalizedEvent } from '../../evidence/state/events.ts';
import { listKnownEvents, shortenMessage } from '../../evidence/state/events.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { listDifferences } from '../changes/differences.ts';
import { hasEffect } from '../changes/field-weight.ts';
import { toOrigin } from './component.ts';
import { isSinceOnset } from './onset.ts';
import { observeRemovedPods } from './removed-pods.ts';
import { listFailingChecks } from './signals.ts';

/** Events outlive their problem by an hour. */
const recentSeconds = 1800;
const maxPods = 5;
const maxCalls = 2;

/** Lists the events, failing checks and changes of an object and, for a node, the metrics that moved. */
export function observeObject(
  cluster: ClusterState,
  resource: Target,
  object: KubeObject | undefined,
  onset: Onset,
): Observation[] {
  const metrics = resource.kind === 'Node' ? getNodeMetrics(cluster, resource.name) : [];
  const checks = object ? filterFailingChecks(listObjectChecks(cluster, object)).map(toCheckEvidence) : [];
  const labels = listSelectedLabels(cluster, resource.namespace);
  // A label, a checksum or an object that nothing uses yet would crowd out the changes that can have an effect.
  const changes = listDifferences(cluster, resource.namespace)
    .filter(({ target, type }) => type !== 'created' && toTargetKey(target) === toTargetKey(resource))
    .map((change) => ({ ...change, fields: change.fields.filter((field) => hasEffect(field, resource.kind, labels)) }))
    .filter(({ type, fields }) => type === 'deleted' || fields.length > 0);
  // The normal events of a new or changed object only narrate its rollout.
  const isSettled =
    changes.length === 0 &&
    (parseInstant(object?.metadata.creationTimestamp) ?? '') < addSeconds(onset.earliest, -startupSeconds);
  const events = (object ? listKnownEvents(cluster, object) : []).filter(({ type }) => type === 'Warning' || isSettled);
  return [
    ...observeEvents(cluster, resource, events, onset),
    ...checks.map(({ from, message }): Observation => ({ type: 'check', ...toOrigin(resource, from), message })),
    ...metrics.flatMap((metric) => detectMetricChange(metric) ?? []).map((change) => observeMetric(resource, change)),
    ...changes.map(
      ({ type, fields, at, by }): Observation => ({
        type: 'change',
        ...toOrigin(resource, citeObject(resource)),
        summary:
          type === 'updated' ? `a change ${describeDiff(resource, fields, { omitsObject: true })}` : `it was ${type}`,
        at,
        ...(by && { by }),
      }),
    ),
  ];
}

/** Lists what Kubernetes, checks and traces report about the pods of a workload. */
export function observePods(cluster: ClusterState, resource: Target, view: WorkloadView, onset: Onset): Observation[] {
  const { problems, shortfall, unready, pods } = view;
  const states = [...Map.groupBy(problems, ({ symptom }) => symptom).values()].flatMap(([first]) =>
    first ? { from: citeObject(first.pod), message: first.message } : [],
  );
  const measured = [
    ...listFailingChecks(cluster, view).slice(0, maxPods).map(toCheckEvidence),
    ...(findDegradedWorkload(cluster, view)?.degradedCalls ?? []).slice(0, maxCalls).map(toCallEvidence),
  ];
  const examined = [...new Set([...problems.map(({ pod }) => pod), ...unready, ...pods])].slice(0, maxPods);
  // The normal events of a pod that still exists only narrate its start.
  const warnings = examined.flatMap((pod) =>
    listKnownEvents(cluster, pod).filter(
      ({ type, last = cluster.at }) => type === 'Warning' && last > (getEndOfStart(pod) ?? ''),
    ),
  );
  return [
    ...[...(shortfall ? [{ from: citeObject(view), message: shortfall }] : []), ...states, ...measured].map(
      ({ from, message }): Observation => ({ type: 'check', ...toOrigin(resource, from), message }),
    ),
    ...observeRemovedPods(cluster, view, onset),
    ...observeEvents(
      cluster,
      resource,
      warnings,
      onset,
      problems.some(({ symptom }) => symptom === 'pending') ? Infinity : recentSeconds,
    ),
  ];
}

/** A step that comes later than this after the start of a failure is a reaction to it. */
const scalingSeconds = 60;

/** Describes the last step that each autoscaler of a workload took when a failure began. */
export function observeScaling(
  cluster: ClusterState,
  resource: Target,
  onset: Onset,
  failingSince = onset.latest,
): Observation[] {
  const [start = failingSince] = [failingSince, onset.latest].sort();
  const isAtOnset = (at: Instant) => isSinceOnset(at, onset) && at <= addSeconds(start, scalingSeconds);
  return listAutoscalers(cluster, resource).flatMap(({ metadata }): Observation[] => {
    const step = listKnownEvents(cluster, { kind: 'HorizontalPodAutoscaler', metadata })
      .filter(({ type }) => type === 'Normal')
      // Kubernetes folds the steps to the same size into one event.
      .flatMap((event) => [event.first, event.last].flatMap((at) => (at && isAtOnset(at) ? { ...event, at } : [])))
      .sort((a, b) => compareStrings(a.at, b.at))
      .at(-1);
    if (step === undefined) return [];
    const message = `${step.reason} by autoscaler ${metadata.name}: ${shortenMessage(step.message)}`;
    return [{ type: 'event', ...toOrigin(resource, step.from), message, at: step.at, isScaling: true }];
  });
}

/** The time in which a pod usually gets its volumes and passes its first probe. */
const startupSeconds = 600;

/** Returns when the start of a pod was complete, unless it has restarted since. The warnings before that are over. */
function getEndOfStart(pod: Pod): Instant | undefined {
  const statuses = listContainers(pod).map(({ status }) => status);
  if (statuses.some(({ restartCount }) => restartCount > 0)) return undefined;
  const readyAt = parseInstant(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime);
  if (readyAt && isReady(pod) && (ageSeconds(pod.metadata.creationTimestamp, readyAt) ?? 0) <= startupSeconds)
    return readyAt;
  // A pod whose containers run has been scheduled and has its volumes.
  const starts = statuses.map(({ state }) => parseInstant(state?.running?.startedAt));
  return starts.includes(undefined) ? undefined : starts.sort()[0];
}

/** Whether an event only repeats the status of a container, as `Error: ImagePullBackOff` does. */
const restatesStatus = (message: string): boolean => /^(?:Back-off |Error: \w+$)/.test(message);

/**
 * Folds the recent warnings about some objects, and their normal events since the onset, by their reason.
 *
 * @param maxAge - For a warning, in seconds. One about a state that lasts has no limit.
 */
function observeEvents(
  cluster: ClusterState,
  resource: Target,
  all: readonly NormalizedEvent[],
  onset: Onset,
  maxAge = recentSeconds,
) {
  const isRecent = ({ type, last = cluster.at }: NormalizedEvent) =>
    type === 'Warning' ? (ageSeconds(last, cluster.at) ?? 0) <= maxAge : isSinceOnset(last, onset);
  const recent = all.filter((event) => isRecent(event) && !restatesStatus(event.message));
  return [...Map.groupBy(recent, ({ reason }) => reason)].flatMap(([reason, events]): Observation[] => {
    const latest = events.toSorted((a, b) => compareStrings(a.last ?? '', b.last ?? '')).at(-1);
    if (latest === undefined) return [];
    const count = events.reduce((sum, event) => sum + Math.max(1, event.count), 0);
    const message = `${reason}: ${shortenMessage(latest.message)}`;
    const isWarning = latest.type === 'Warning';
    const isNew = events.every(({ first = cluster.at }) => first >= onset.earliest || isSinceOnset(first, onset));
    // A failed probe shows how a pod fails, and not why.
    const isDisruption = isWarning && isNew && reason !== 'Unhealthy' && isSinceOnset(latest.last ?? cluster.at, onset);
    return [
      {
        type: 'event',
        ...toOrigin(resource, latest.from),
        message,
        count,
        ...(latest.last && { at: latest.last }),
        ...(isDisruption && { isDisruption }),
        ...(!isWarning && { isRoutine: true }),
      },
    ];
  });
}

/** These follow the amount of work, so a move in either direction is no fault by itself. */
const volumes = /^(?:requests_per_second|cpu_cores|memory_bytes|network_(?:packets|bytes))/;

const isWorse = ({ metric: { name }, direction }: MetricChange): boolean =>
  !volumes.test(name) && direction === (name === 'request_success_percent' ? 'down' : 'up');

/** Describes a metric that has moved. `limit` is in the unit of the metric. */
export function observeMetric(resource: Target, change: MetricChange, limit?: number): ObservationOf<'signal'> {
  const { name, labels, baseline, baselineSource, current = 0, endedAt } = change.metric;
  const { label, format } = metricDefinitions[name];
  const series = labels.pod ?? labels.service ?? labels.workload ?? resource.name;
  const from: Provenance = citeSignals('metrics', { namespace: resource.namespace, name: series });
  const since = baselineSource === 'past' ? findLastNormalTime(change) : undefined;
  return {
    type: 'signal',
    ...toOrigin(resource, from),
    name: labels.direction === undefined ? label : `${label} (${labels.direction})`,
    ...(baseline && baselineSource === 'past' && { before: { value: baseline.median, text: format(baseline.median) } }),
    after: { value: current, text: format(current) },
    ...(limit !== undefined && { limit: { name: 'limit', value: limit, text: format(limit) } }),
    ...(since && { since }),
    ...(endedAt && { ended: { at: endedAt, hasData: false } }),
    isWorse: isWorse(change),
  };
}
