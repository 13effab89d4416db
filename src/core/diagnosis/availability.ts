// How badly an incident affects its workload, in the terms that an on-call engineer reports: down, degraded, or unable to roll out.
import { formatThreshold, formatValue } from '../../contracts/alerts/query.ts';
import { formatUtcMinute } from '../../contracts/common/time.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import { Kind } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { isReady } from '../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView, type WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { findMetricChanges, formatMetricChange } from '../evidence/metrics/changes.ts';
import { getWorkloadMetrics } from '../evidence/metrics/lookup.ts';
import type { ClusterState } from '../evidence/types.ts';
import { type Alerting, isAlerting } from './symptoms.ts';

const servingKinds = Kind.extract(['Deployment', 'StatefulSet', 'DaemonSet']);
const maxTargets = 5;

/**
 * Describes the state of the workload that alerts are about, and what they measured. It is in the past tense, because
 * it is shown until the next diagnosis.
 *
 * @returns Undefined if no pods fail, none are outdated and nothing was measured.
 */
export function describeAvailability(
  cluster: ClusterState,
  [finding]: readonly Finding[],
  alerting: Alerting,
): string | undefined {
  const explained = finding ? [finding.object, ...finding.affected] : [];
  const named = alerting.subjects.flatMap(({ resource, objects = [] }) =>
    resource.kind === 'Namespace' ? [] : objects.slice(0, 1).map(({ kind, metadata }) => ({ kind, ...metadata })),
  );
  const targets = [...explained.filter((target) => isAlerting(target, alerting.subjects)), ...named, ...explained];
  const views = targets.slice(0, maxTargets).flatMap((target) => findView(cluster, target) ?? []);
  const [view] = views;
  const requests = view && describeRequests(cluster, view);
  const text = requests
    ? `${describePods(view) ?? `${view.name} was degraded, although its pods were ready`}: ${requests}`
    : (views.map(describePods).find(Boolean) ??
      [describeAlertValue(alerting), view && describeRollout(view)].filter(Boolean).join(', while '));
  return text ? `At ${formatUtcMinute(cluster.at)}, ${text}.` : undefined;
}

function findView(cluster: ClusterState, { kind: name, ...identity }: Target): WorkloadView | undefined {
  const kind = servingKinds.safeParse(name).data;
  const found = kind && cluster.get({ kind, namespace: identity.namespace, name: identity.name });
  const result = found?.is === 'found' ? getWorkloadView(cluster, found.object) : undefined;
  return result?.is === 'found' ? result.view : undefined;
}

/** Ready pods are not reported, because they do not show that requests succeed. */
function describePods({ name, object, pods, unready, olderPods, problems }: WorkloadView): string | undefined {
  const desired = object.spec.replicas ?? 1;
  const older = olderPods.filter(isReady).length;
  const ready = pods.filter(isReady).length + older;
  // During a rollout, there can be more pods than replicas.
  const count = `${ready} of ${Math.max(desired, ready + unready.length)} pods ready`;
  if (ready === 0) return `${name} was down (${count})`;
  if (ready < desired) return `${name} was degraded (${count})`;
  if (problems.length === 0) return unready.length > 0 ? `${name} had ${count}` : undefined;
  return older > 0
    ? `${name} could not roll out, and ${older === 1 ? '1 old pod was' : `${older} old pods were`} still ready`
    : `${name} was unstable (${count}, but ${new Set(problems.map(({ pod }) => pod)).size} with recent failures)`;
}

function describeRollout({ name, pods, olderPods }: WorkloadView): string | undefined {
  const [newer, older] = [pods.filter(isReady).length, olderPods.filter(isReady).length];
  return older > 0 ? `${name} had not finished its rollout (ready pods: ${newer} new, ${older} old)` : undefined;
}

function describeRequests(cluster: ClusterState, view: WorkloadView): string | undefined {
  const metrics = getWorkloadMetrics(cluster, view);
  const changes = [
    findMetricChanges(metrics, ['request_success_percent'], 'down'),
    findMetricChanges(metrics, ['request_latency_p90_milliseconds'], 'up'),
  ].flatMap(([worst]) => (worst ? formatMetricChange(worst) : []));
  return changes.join('; ') || undefined;
}

/** A value that restates its threshold or the status of an object, such as 1 for a pod that is not ready, adds nothing. */
function describeAlertValue({ firing }: Alerting): string | undefined {
  for (const { query } of firing) {
    if (query === undefined) continue;
    const { rule, violation } = query.result ?? {};
    const threshold = rule?.measures[0]?.threshold;
    if (violation?.value !== undefined && threshold && threshold.operator !== '==' && !rule?.isObjectStatus)
      return `the metric of ${query.title} had crossed its threshold (${formatThreshold(threshold)}), with a median of ${formatValue(violation.value)} since then`;
  }
  return undefined;
}
