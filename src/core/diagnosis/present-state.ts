// The state of an incident's target, in the terms that an on-call engineer reports: down, degraded, or unable to roll out.

import { type AlertQuery, isViolation } from '../../contracts/alerts/query.ts';
import { type Instant, toMillis } from '../../contracts/common/time.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Reading } from '../../contracts/incidents/reading.ts';
import { addPeriod } from '../../text/text.ts';
import { appendUnit, formatThreshold, formatValue } from '../../views/alerts/query.ts';
import { hasRecovered as isRunningSteadily } from '../evidence/cluster/pods/health.ts';
import { getRecentTermination, isReady } from '../evidence/cluster/pods/pod-state.ts';
import { findView, type WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../evidence/finding.ts';
import { countRecentRequests } from '../evidence/logs/answers.ts';
import { findMetricChanges, formatMetricChange } from '../evidence/metrics/changes.ts';
import { getWorkloadMetrics } from '../evidence/metrics/lookup.ts';
import { getLatest } from '../evidence/metrics/metric.ts';
import { findSeriesEnd } from '../evidence/metrics/series-end.ts';
import type { ClusterState } from '../evidence/types.ts';
import { type Alerting, isAlerting } from './symptoms.ts';

const maxTargets = 5;
/** CloudWatch publishes a datapoint up to this long after its period has ended. */
const publishingDelaySeconds = 300;
/** Fewer failures in the last minute of an access log are not worth reporting. */
const minFailedRequests = 3;

/** Selects the workload that shows an incident's state: one that is alerting or explained, and preferably impaired. */
export function selectWorkload(cluster: ClusterState, [finding]: readonly Finding[], { subjects }: Alerting) {
  const explained = finding ? [finding.object, ...finding.affected] : [];
  const named = subjects.flatMap(({ resource, objects = [] }) =>
    resource.kind === 'Namespace' ? [] : objects.slice(0, 1).map(({ kind, metadata }) => ({ kind, ...metadata })),
  );
  const targets = [...explained.filter((target) => isAlerting(target, subjects)), ...named, ...explained];
  const views = targets.slice(0, maxTargets).flatMap((target) => findView(cluster, target) ?? []);
  const [first] = views;
  const view = first && describeRequests(cluster, first) ? first : (views.find(describeFailingPods) ?? first);
  return view && toTarget(view);
}

/**
 * Describes a workload's pods and requests, or else its pods and what an alert measures.
 *
 * @param hasRecovered - Set if verification has seen the symptoms end. A metric shows them for minutes after that.
 * @returns No text if nothing could be measured.
 */
export function describeState(
  cluster: ClusterState,
  { workload, query }: Pick<Reading, 'workload' | 'query'>,
  hasRecovered = false,
): Pick<Reading, 'text' | 'showsOnlyReadiness'> {
  const view = workload && findView(cluster, workload);
  const failure =
    view && (describeFailingPods(view) ?? (hasRecovered ? undefined : describeRestarts(view, cluster.at)));
  const pods = failure ?? (view && describeReadyPods(view));
  const requests = view && !hasRecovered && (describeRequests(cluster, view) ?? describeLoggedRequests(cluster, view));
  if (requests) return { text: `${pods}, and its requests are affected: ${requests}.` };
  const value = query && describeAlertValue(query, cluster.at, hasRecovered);
  return {
    text: [pods, value].flatMap((text) => (text ? addPeriod(text) : [])).join(' ') || undefined,
    ...(pods && !failure && !value && !hasRecovered && { showsOnlyReadiness: true }),
  };
}

function describeFailingPods({ name, object, pods, unready, olderPods, problems }: WorkloadView): string | undefined {
  const desired = object.spec.replicas ?? 1;
  const older = olderPods.filter(isReady).length;
  const ready = pods.filter(isReady).length + older;
  // During a rollout, there can be more pods than replicas.
  const count = `${ready} of ${Math.max(desired, ready + unready.length)} pods ready`;
  if (ready === 0) return `${name} is down (${count})`;
  if (ready < desired) return `${name} is degraded (${count})`;
  if (problems.length === 0) return unready.length > 0 ? `${name} has ${count}` : undefined;
  return older > 0
    ? `${name} cannot roll out: its new pods fail, and ${older === 1 ? '1 old pod is' : `${older} old pods are`} still ready`
    : `${name} is unstable: ${new Set(problems.map(({ pod }) => pod)).size} of its ${pods.length} pods failed recently`;
}

/** A pod is ready between two crashes, and counts as crash-looping only after several. */
function describeRestarts({ name, pods, unstableContainers }: WorkloadView, at: Instant): string | undefined {
  const crashed = unstableContainers.filter(
    ({ status, init }) => !init && getRecentTermination(status, at) && !isRunningSteadily(status, at),
  );
  const count = new Set(crashed.map(({ pod }) => pod)).size;
  return count > 0
    ? `${name} is unstable: ${count} of its ${pods.length} pods crashed and restarted recently`
    : undefined;
}

/** Ready pods are not called healthy, because they do not show that requests succeed. */
function describeReadyPods({ name, pods, olderPods }: WorkloadView): string {
  const [newer, older] = [pods.filter(isReady).length, olderPods.filter(isReady).length];
  return older > 0
    ? `${name} has not finished its rollout (ready pods: ${newer} new, ${older} old)`
    : `${name} has ${newer} of ${newer} pods ready`;
}

function describeRequests(cluster: ClusterState, view: WorkloadView): string | undefined {
  const metrics = getWorkloadMetrics(cluster, view).map((metric) => ({ ...metric, current: getLatest(metric) }));
  const changes = [
    findMetricChanges(metrics, ['request_success_percent'], 'down'),
    findMetricChanges(metrics, ['request_latency_p90_milliseconds'], 'up'),
  ].flatMap(([worst]) => (worst ? formatMetricChange(worst) : []));
  return changes.join('; ') || undefined;
}

function describeLoggedRequests(cluster: ClusterState, view: WorkloadView): string | undefined {
  const { failed, total } = countRecentRequests(cluster, view, 60);
  return failed >= minFailedRequests ? `${failed} of the last ${total} that it logged have failed` : undefined;
}

/** A value that restates its threshold or the status of an object, such as 1 for a pod that is not ready, adds nothing. */
function describeAlertValue({ title, result }: AlertQuery, at: Instant, hasRecovered: boolean): string | undefined {
  const threshold = result?.rule.measures[0]?.threshold;
  if (!result?.violation || !threshold || threshold.operator === '==' || result.rule.isObjectStatus) return undefined;
  const samples = result.series.flatMap(({ values }) => values.slice(-1));
  const last = Math.max(...samples.map(([time]) => time));
  if (last < toMillis(at) / 1000 - result.rule.windowSeconds - publishingDelaySeconds)
    return `The metric of ${title} has no recent data`;
  // The series of a replaced pod ends earlier than the others.
  const values = samples.flatMap(([time, value]) => (time === last ? value : []));
  const violating = values.find((value) => isViolation(value, threshold));
  if (violating !== undefined && hasRecovered) return undefined;
  const newest = result.series.find((series) => series.values.at(-1)?.[0] === last);
  const end = findSeriesEnd(newest?.values ?? [], at);
  const value = appendUnit(formatValue(violating ?? values[0] ?? 0), result.unit);
  const state = end === undefined ? `is ${value}` : `was last ${value}, at ${end.slice(11, 16)} UTC`;
  return `The metric of ${title} ${state} (alerts at ${appendUnit(formatThreshold(threshold), result.unit)})`;
}
