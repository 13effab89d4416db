import { secondsBetween } from '../../../contracts/common/time.ts';
import type { TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import { citeSignals } from '../../../views/diagnosis/provenance.ts';
import { forWorkload, type WorkloadView } from '../cluster/workloads/workload-view.ts';
import type { Detection, Evidence, NoFinding } from '../finding.ts';
import { memoizeByState } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';
import {
  findDegradedCalls,
  getDegradationWithCallerImpact,
  hasSlowEgress,
  isImpaired,
  listEffectiveCallees,
  listEffectiveCallers,
} from './caller-impact.ts';
import { formatMetricChange, type MetricChange } from './changes.ts';
import type { MetricName } from './definitions.ts';
import { metricDefinitions } from './definitions.ts';
import { type Degradation, getDegradation, isLatencyNoise } from './degradation.ts';
import { findUsageLimit } from './limits.ts';
import { listCallers } from './serving-workloads.ts';

/** A workload with healthy pods and abnormal metrics. */
export interface DegradedWorkload {
  view: WorkloadView;
  degradation: Degradation;
  /** The workload's own request symptoms or, if it has none, those of its callers. */
  symptoms: readonly MetricChange[];
  /** Inbound calls that are delayed or fail in transit. */
  degradedCalls: readonly TraceEdge[];
  /** The neighbors that it gets its degradation from. If there are any, its own metrics name no cause. */
  suspects: readonly WorkloadView[];
}

/**
 * Wraps an analysis so that it runs only for degraded workloads. Workloads with unhealthy pods are left to the pod
 * analyzers. Absent metrics are not an evidence gap, but a failed metrics query is.
 */
export const forDegradedWorkload = <R extends Detection>(
  analyze: (cluster: ClusterState, degraded: DegradedWorkload) => R,
) =>
  forWorkload((cluster, view): R | NoFinding => {
    const metrics = cluster.signals('metrics', view.namespace);
    if (metrics.is === 'unknown') return metrics;
    const degraded = findDegradedWorkload(cluster, view);
    return degraded ? analyze(cluster, degraded) : { is: 'healthy' };
  });

/** Describes a workload whose pods are healthy, if its metrics or the traced calls to it are abnormal. */
export const findDegradedWorkload = memoizeByState((cluster, view: WorkloadView): DegradedWorkload | undefined => {
  const isMeasured = (['metrics', 'calls'] as const).some((of) => cluster.signals(of, view.namespace).is === 'found');
  if (!isMeasured || view.problems.length > 0 || view.shortfall !== undefined) return undefined;
  const degradation = getDegradationWithCallerImpact(cluster, view);
  const isNormal = !isImpaired(cluster, view) && degradation.cpu.length === 0 && degradation.memory.length === 0;
  if (isNormal || isLatencyNoise(cluster, view.namespace, degradation.symptoms)) return undefined;
  const callerSymptoms = listEffectiveCallers(cluster, view)
    .filter((caller) => !hasLowerPacketLoss(cluster, view, caller))
    .flatMap((caller) => getDegradation(cluster, caller).symptoms);
  return {
    view,
    degradation,
    symptoms: degradation.symptoms.length > 0 ? degradation.symptoms : callerSymptoms,
    degradedCalls: findDegradedCalls(cluster, view),
    suspects: listSuspectedNeighbors(cluster, view),
  };
});

/** Converts the first three metric changes to evidence lines. */
export const toMetricEvidence = (view: WorkloadView, changes: readonly MetricChange[]): Evidence[] =>
  changes.slice(0, 3).map((change) => {
    const { pod, service, workload } = change.metric.labels;
    const limit = findUsageLimit(view, change.metric);
    const limitText = limit && `, with a limit of ${metricDefinitions[change.metric.name].format(limit)}`;
    return {
      from: citeSignals(
        'metrics',
        { namespace: view.namespace, name: pod ?? service ?? workload ?? view.name },
        change.metric.name,
      ),
      message: `${formatMetricChange(change)}${limitText ?? ''}`,
    };
  });

/** The cause that a degraded workload's metrics point to, in decreasing order of certainty. */
export type DegradationCause = 'network' | 'throttled' | 'connections' | 'cpu' | 'latency';

/** Older releases are not considered as a cause. */
const recentReleaseSeconds = 3600;
/** Some extra latency is expected while a rollout is in progress. */
const rolloutSeconds = 120;

/**
 * Determines the most likely cause of a workload's degradation from its metrics.
 *
 * @returns Undefined if another workload explains the degradation or the metrics are inconclusive.
 */
export function classifyDegradation(
  cluster: ClusterState,
  { view, degradation, symptoms, suspects }: DegradedWorkload,
): DegradationCause | undefined {
  if (suspects.length > 0) return undefined;
  const isThrottled =
    degradation.throttled.length > 0 &&
    view.template.spec.containers.some((container) => container.resources?.limits?.cpu);
  if (symptoms.length === 0) {
    // Without request metrics, report throttling if CPU usage grew faster than traffic.
    const isBusy = hasGrown(degradation.cpu[0]) && exceedsTrafficGrowth(degradation.cpu[0], degradation.load);
    const isUnmeasured = !degradation.hasRequestMetrics && degradation.noTraffic.length === 0;
    return isThrottled && isUnmeasured && isBusy ? 'throttled' : undefined;
  }
  if (degradation.network.length > 0) return 'network';
  if (isThrottled) return 'throttled';
  // Empty if only its callers are degraded.
  const ownSymptoms = degradation.symptoms;
  if (degradation.connections.length > 0) return 'connections';
  // A caller's new release may be responsible for the extra load.
  const isNewAndDegraded = (caller: WorkloadView) =>
    isRecentlyReleased(cluster, caller) && getDegradation(cluster, caller).symptoms.length > 0;
  if (ownSymptoms.length === 0 && listEffectiveCallers(cluster, view).some(isNewAndDegraded)) return undefined;
  if (exceedsTrafficGrowth(degradation.cpu[0], degradation.load)) return 'cpu';
  // Degraded callers of a workload with no symptoms of its own suggest a network problem.
  if (ownSymptoms.length === 0) return isImpaired(cluster, view) ? 'latency' : undefined;
  return ownSymptoms.some(({ metric }) => !serverErrorMetrics.has(metric.name)) ? 'latency' : undefined;
}

/** These metrics show that requests reach the workload. */
const serverErrorMetrics: ReadonlySet<MetricName> = new Set(['request_success_percent', 'log_error_lines']);
const hasGrown = (cpu: MetricChange | undefined): boolean => cpu?.metric.baselineSource === 'past';
/** Whether CPU usage grew by more than the request rate explains. */
const exceedsTrafficGrowth = (cpu: MetricChange | undefined, load: MetricChange | undefined): boolean =>
  cpu !== undefined && (load?.direction !== 'up' || cpu.factor > 2 * load.factor);

/** Whether the current revision is between two minutes and an hour old, and is not the first revision. */
export function isRecentlyReleased(cluster: ClusterState, { current, earlier }: WorkloadView): boolean {
  if (current?.createdAt === undefined || earlier.length === 0) return false;
  const age = secondsBetween(current.createdAt, cluster.at);
  return age >= rolloutSeconds && age <= recentReleaseSeconds;
}

/** Lists the callees that can pass a failure on to a workload, or the callers that send it nothing or delay its requests. */
function listSuspectedNeighbors(cluster: ClusterState, view: WorkloadView): WorkloadView[] {
  const callers = listCallers(cluster, view);
  if (isIdle(cluster, view)) return callers.filter((caller) => caller.problems.length > 0 || isIdle(cluster, caller));
  // A delay on a caller's network also counts towards the latency that its callees measure.
  const slowCallers = hasSlowEgress(cluster, view) ? [] : callers.filter((caller) => hasSlowEgress(cluster, caller));
  if (slowCallers.length > 0) return slowCallers;
  return listEffectiveCallees(cluster, view).filter(
    (callee) => isImpaired(cluster, callee) && !isRuledOut(cluster, view, callee),
  );
}

/** Whether metrics or traces show that the calls to a callee do not carry the failure of its caller. */
export const isRuledOut = (cluster: ClusterState, caller: WorkloadView, callee: WorkloadView): boolean =>
  isIdle(cluster, caller) ||
  (isIdle(cluster, callee) && getDegradation(cluster, caller).symptoms.length === 0) ||
  hasSlowEgress(cluster, caller) ||
  isLessDegradedInCycle(cluster, caller, callee) ||
  hasLowerPacketLoss(cluster, callee, caller);

/** Whether all that a workload shows is that its traffic has stopped. */
function isIdle(cluster: ClusterState, view: WorkloadView): boolean {
  const { noTraffic, symptoms, network } = getDegradation(cluster, view);
  return noTraffic.length > 0 && symptoms.length === 0 && network.length === 0;
}

/** Two workloads that call each other slow down together. The one with the larger change is treated as the cause. */
function isLessDegradedInCycle(cluster: ClusterState, view: WorkloadView, callee: WorkloadView): boolean {
  if (callee.problems.length > 0) return false;
  const getFactor = (workload: WorkloadView) => getDegradation(cluster, workload).symptoms[0]?.factor ?? 0;
  return getFactor(callee) < getFactor(view) && listCallers(cluster, view).includes(callee);
}

/**
 * Whether `view` serves requests normally and loses fewer packets than `other`. Both ends of a lossy connection
 * retransmit, but the faulty end does so on all of its connections.
 */
function hasLowerPacketLoss(cluster: ClusterState, view: WorkloadView, other: WorkloadView): boolean {
  const { symptoms, network } = getDegradation(cluster, view);
  const [ownLoss] = network;
  if (ownLoss === undefined || symptoms.length > 0) return false;
  const otherLoss = getDegradation(cluster, other).network.find(({ metric }) => metric.name === ownLoss.metric.name);
  return otherLoss !== undefined && (otherLoss.metric.current ?? 0) > (ownLoss.metric.current ?? 0);
}
