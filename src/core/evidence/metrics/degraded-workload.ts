import { secondsBetween } from '../../../contracts/common/time.ts';
import { citeSignals } from '../../../contracts/diagnosis/provenance.ts';
import type { TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { selectsWorkload } from '../cluster/network/services.ts';
import { listAutoscalers } from '../cluster/scaling/autoscalers.ts';
import type { Revision } from '../cluster/workloads/revisions.ts';
import { forWorkload, listHealthyPods, type WorkloadView } from '../cluster/workloads/workload-view.ts';
import { type Detection, type Evidence, type NoFinding, toTarget } from '../finding.ts';
import { getDependencyEdges } from '../graph/edges.ts';
import { parseServices } from '../state/parse.ts';
import type { ClusterState } from '../types.ts';
import { listNetworkPathObjects } from './blocked-paths.ts';
import { type Callee, listCalledServices, listCallees, listCallers, listConfiguredCallees } from './call-graph.ts';
import {
  findDegradedCalls,
  getDegradationWithCallerImpact,
  hasSlowEgress,
  isOnlySharedDependency,
  listEffectiveCallers,
} from './caller-impact.ts';
import { formatMetricChange, type MetricChange } from './changes.ts';
import type { MetricName } from './definitions.ts';
import { type Degradation, getDegradation, hasOnlyLostTraffic, isDegraded, isLatencyNoise } from './degradation.ts';

/** A workload with healthy pods and abnormal metrics. */
export interface DegradedWorkload {
  view: WorkloadView;
  degradation: Degradation;
  /** The workload's own request symptoms or, if it has none, those of its callers. */
  symptoms: readonly MetricChange[];
  /** Inbound calls that are delayed or fail in transit. */
  degradedCalls: readonly TraceEdge[];
  /** Unhealthy workloads that explain the degradation. */
  degradedDependencies: readonly Target[];
  /** Objects whose findings would explain the degradation: its Services, its nodes and callees without pods. */
  relatedObjects: readonly Target[];
  /**
   * Transitive configured dependencies, called Services and autoscalers. Their findings explain the degradation if the
   * workload's own metrics do not.
   */
  indirectCauses: readonly Target[];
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
    if (metrics.is === 'absent' && cluster.signals('calls', view.namespace).is !== 'found') return { is: 'healthy' };
    if (view.problems.length > 0 || view.shortfall !== undefined) return { is: 'healthy' };
    const degradation = getDegradationWithCallerImpact(cluster, view);
    const degradedCalls = findDegradedCalls(cluster, view);
    const isNormal = !isDegraded(degradation) && degradation.cpu.length === 0 && degradation.memory.length === 0;
    if (isNormal && degradedCalls.length === 0 && !isOnlySharedDependency(cluster, view)) return { is: 'healthy' };
    if (isLatencyNoise(cluster, view.namespace, degradation.symptoms)) return { is: 'healthy' };
    const callerSymptoms = listEffectiveCallers(cluster, view)
      .filter((caller) => !hasLowerPacketLoss(cluster, view, caller))
      .flatMap((caller) => getDegradation(cluster, caller).symptoms);
    const symptoms = degradation.symptoms.length > 0 ? degradation.symptoms : callerSymptoms;
    const degradedDependencies = findDegradedDependencies(cluster, view);
    return analyze(cluster, {
      view,
      degradation,
      symptoms,
      degradedCalls,
      degradedDependencies,
      relatedObjects: listRelatedObjects(cluster, view),
      indirectCauses: listIndirectCauses(cluster, view),
    });
  });

function listIndirectCauses(cluster: ClusterState, view: WorkloadView): Target[] {
  const seen = new Set([view]);
  for (const object of seen)
    for (const callee of listConfiguredCallees(cluster, object)) if ('view' in callee) seen.add(callee.view);
  const autoscalers = listAutoscalers(cluster, view).map((object) => toTarget(object));
  return [...[...seen].slice(1).map(toTarget), ...listCalledServices(cluster, view), ...autoscalers];
}

function listRelatedObjects(cluster: ClusterState, view: WorkloadView): Target[] {
  const services = cluster.list('Service', view.namespace);
  const selectingServices =
    services.is === 'found'
      ? parseServices(services.objects).valid.filter((service) => selectsWorkload(service, view))
      : [];
  const nodes = new Set(view.pods.flatMap(({ spec }: Pod) => spec.nodeName ?? []));
  const calleesWithoutPods = listCallees(cluster, view).flatMap((callee) =>
    'withoutPods' in callee ? toTarget(callee.withoutPods) : [],
  );
  // Include the Service of the same name, which may have been deleted or have a wrong selector.
  const sameNameService = {
    kind: 'Service',
    name: view.name,
    ...(view.namespace !== undefined && { namespace: view.namespace }),
  };
  const missing = getDependencyEdges(cluster, { ...view.object, kind: view.kind }).flatMap(({ destination }) =>
    destination.to === 'missing' && destination.missing === 'service'
      ? { kind: 'Service', namespace: destination.namespace, name: destination.name }
      : [],
  );
  return [
    ...listNetworkPathObjects(cluster, view),
    ...selectingServices.map(toTarget),
    sameNameService,
    ...missing,
    ...calleesWithoutPods,
    ...[...nodes].map((name) => ({ kind: 'Node', name })),
  ];
}

/** Converts the first three metric changes to evidence lines. */
export const toMetricEvidence = (view: WorkloadView, changes: readonly MetricChange[]): Evidence[] =>
  changes.slice(0, 3).map((change) => {
    const { pod, service, workload } = change.metric.labels;
    return {
      from: citeSignals('metrics', { namespace: view.namespace, name: pod ?? service ?? workload ?? view.name }),
      message: formatMetricChange(change),
    };
  });

/** The cause that a degraded workload's metrics point to, in decreasing order of certainty. */
export type DegradationCause = 'network' | 'throttled' | 'connections' | 'cpu' | 'latency' | 'errors' | 'no-traffic';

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
  { view, degradation, symptoms, degradedCalls, degradedDependencies }: DegradedWorkload,
): DegradationCause | undefined {
  if (degradedDependencies.length > 0) return undefined;
  const isThrottled =
    degradation.throttled.length > 0 &&
    view.template.spec.containers.some((container) => container.resources?.limits?.cpu);
  if (symptoms.length === 0) {
    if (degradation.noTraffic.length > 0) return 'no-traffic';
    // Without request metrics, report throttling if CPU usage grew faster than traffic.
    if (
      isThrottled &&
      !degradation.hasRequestMetrics &&
      hasGrown(degradation.cpu[0]) &&
      exceedsTrafficGrowth(degradation.cpu[0], degradation.load)
    )
      return 'throttled';
    return degradedCalls.length > 0 ? 'errors' : undefined;
  }
  if (degradation.network.length > 0) return 'network';
  if (isThrottled) return 'throttled';
  // Empty if only its callers are degraded.
  const ownSymptoms = degradation.symptoms;
  if (degradation.connections.length > 0) return 'connections';
  // A caller's new release may be responsible for the extra load.
  if (
    ownSymptoms.length === 0 &&
    listEffectiveCallers(cluster, view).some((caller) => hasReleaseRegression(cluster, caller))
  )
    return undefined;
  if (exceedsTrafficGrowth(degradation.cpu[0], degradation.load)) return 'cpu';
  // Degraded callers of a workload with no symptoms of its own suggest a network problem.
  if (ownSymptoms.length === 0)
    return isDegraded(degradation) || degradedCalls.length > 0 || isOnlySharedDependency(cluster, view)
      ? 'latency'
      : undefined;
  return ownSymptoms.some(({ metric }) => !serverErrorMetrics.has(metric.name)) ? 'latency' : 'errors';
}

/** These metrics show that requests reach the workload. */
const serverErrorMetrics: ReadonlySet<MetricName> = new Set(['request_success_percent', 'log_error_lines']);
const hasGrown = (cpu: MetricChange | undefined): boolean => cpu?.metric.baselineSource === 'past';
/** Whether CPU usage grew by more than the request rate explains. */
const exceedsTrafficGrowth = (cpu: MetricChange | undefined, load: MetricChange | undefined): boolean =>
  cpu !== undefined && (load?.direction !== 'up' || cpu.factor > 2 * load.factor);

/** Finds the recent revision that was rolled out before the given metric changes, unless it is the first revision. */
function findPrecedingRelease(
  cluster: ClusterState,
  view: WorkloadView,
  changes: readonly MetricChange[],
): Revision | undefined {
  const release = findRecentRelease(cluster, view);
  const releasedAt = Date.parse(release?.createdAt ?? '') / 1000;
  return changes.some((change) => hasStartedAfter(change, releasedAt)) ? release : undefined;
}

const hasReleaseRegression = (cluster: ClusterState, view: WorkloadView): boolean =>
  findPrecedingRelease(cluster, view, getDegradation(cluster, view).symptoms) !== undefined;

/** Returns the current revision if it is between two minutes and an hour old and is not the first revision. */
export function findRecentRelease(cluster: ClusterState, { current, earlier }: WorkloadView): Revision | undefined {
  if (current?.createdAt === undefined || earlier.length === 0) return undefined;
  const age = secondsBetween(current.createdAt, cluster.at);
  return age < rolloutSeconds || age > recentReleaseSeconds ? undefined : current;
}

/** Defaults to true if the metric has no samples from before the release. */
function hasStartedAfter({ metric, direction }: MetricChange, releasedAt: number): boolean {
  const { samples, baseline, current } = metric;
  const first = samples[0]?.[0];
  if (baseline === undefined || current === undefined || first === undefined || first > releasedAt) return true;
  const midpoint = (baseline.median + current) / 2;
  const startedAt = samples.find(([, value]) => (direction === 'up' ? value > midpoint : value < midpoint))?.[0];
  // Allow for the sampling interval.
  return startedAt === undefined || startedAt >= releasedAt - 60;
}

/**
 * Finds the unhealthy direct and transitive dependencies of a workload, nearest first. If there are any, the workload
 * is not the root cause. If its only symptom is that traffic stopped, its callers are searched instead.
 */
function findDegradedDependencies(cluster: ClusterState, view: WorkloadView): Target[] {
  if (hasOnlyLostTraffic(getDegradation(cluster, view)))
    return traverse(view, (workload) =>
      listCallers(cluster, workload).filter(
        (caller) => caller.problems.length > 0 || hasOnlyLostTraffic(getDegradation(cluster, caller)),
      ),
    ).map(toTarget);
  // A delay on a caller's network also counts towards the latency that its callees measure.
  if (hasSlowEgress(cluster, view)) return [];
  const slowCallers = listCallers(cluster, view).filter((caller) => hasSlowEgress(cluster, caller));
  if (slowCallers.length > 0) return slowCallers.map(toTarget);
  const followsRelease = findPrecedingRelease(cluster, view, getDegradation(cluster, view).symptoms) !== undefined;
  return traverse(view, (workload) =>
    listEffectiveCallees(cluster, workload).filter(
      (callee) =>
        isUnhealthy(cluster, callee) &&
        // The callee still has healthy pods, so the caller's new release is the more likely cause.
        !(followsRelease && listHealthyPods(callee).length > 0 && !isUnhealthy(cluster, { ...callee, problems: [] })) &&
        !isLessDegradedInCycle(cluster, workload, callee) &&
        !hasLowerPacketLoss(cluster, callee, workload),
    ),
  ).map(toTarget);
}

/** Lists callees, following calls through poolers and proxies that have no request metrics. */
function listEffectiveCallees(cluster: ClusterState, view: WorkloadView): WorkloadView[] {
  const seen = new Set(toWorkloadViews(listCallees(cluster, view)));
  for (const workload of seen)
    if (!getDegradation(cluster, workload).hasRequestMetrics && !isUnhealthy(cluster, workload))
      for (const callee of toWorkloadViews(listCallees(cluster, workload))) seen.add(callee);
  seen.delete(view);
  return [...seen];
}
const toWorkloadViews = (callees: readonly Callee[]): WorkloadView[] =>
  callees.flatMap((callee) => ('view' in callee ? callee.view : []));

/** Breadth-first traversal that excludes the starting workload. */
function traverse(from: WorkloadView, next: (view: WorkloadView) => readonly WorkloadView[]): WorkloadView[] {
  const seen = new Set([from]);
  for (const workload of seen) for (const neighbor of next(workload)) seen.add(neighbor);
  return [...seen].slice(1);
}

function isUnhealthy(cluster: ClusterState, view: WorkloadView): boolean {
  if (view.problems.length > 0 || findDegradedCalls(cluster, view).length > 0) return true;
  const degradation = getDegradationWithCallerImpact(cluster, view);
  if (isLatencyNoise(cluster, view.namespace, degradation.symptoms))
    return isDegraded({ ...degradation, symptoms: [] });
  return isDegraded(degradation) || isOnlySharedDependency(cluster, view);
}

/** Two workloads that call each other slow down together. The one with the larger change is treated as the cause. */
function isLessDegradedInCycle(cluster: ClusterState, view: WorkloadView, callee: WorkloadView): boolean {
  if (!listCallers(cluster, view).includes(callee)) return false;
  const getFactor = (workload: WorkloadView) => getDegradation(cluster, workload).symptoms[0]?.factor ?? 0;
  return getFactor(callee) < getFactor(view);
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
