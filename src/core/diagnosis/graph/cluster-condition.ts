// How a Kubernetes object fails, and since when.

import { type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { getServiceSelector, listServicePods } from '../../evidence/cluster/network/services.ts';
import type { PodProblem } from '../../evidence/cluster/pods/health.ts';
import { findCondition, isReady, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { normalizeWorkload } from '../../evidence/cluster/workloads/normalize.ts';
import { hasFailingPods, type StagedWorkload } from '../../evidence/cluster/workloads/stages.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { failsRequests, hasOnlyGatewayErrors, listCurrentLines } from '../../evidence/logs/answers.ts';
import { readErrorText, readUsualLines } from '../../evidence/logs/error-text.ts';
import { listErrorsWithoutWork, listNewPatterns } from '../../evidence/logs/workload-patterns.ts';
import { findLastNormalTime, type MetricChange } from '../../evidence/metrics/changes.ts';
import { getDegradation, isLatencyNoise } from '../../evidence/metrics/degradation.ts';
import { memoizeByState } from '../../evidence/state/list-cache.ts';
import { asRecord, parseServices } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { findEndOfRollout } from '../changes/timing.ts';
import type { Condition, FailureSign } from './condition.ts';

/** Describes an object that has no pods of its own. `object` is absent if it does not exist or was not read. */
export function describeObjectCondition(
  cluster: ClusterState,
  resource: Target,
  object: KubeObject | undefined,
): Condition {
  // The rules examine a Service that is only referred to as if it existed.
  const mayBeMissing = object === undefined || resource.kind === 'Service';
  const isMissing = mayBeMissing && cluster.get({ ...resource, kind: 'Service' }).is === 'absent';
  const isEmpty = object !== undefined && (asRecord(object.spec).replicas === 0 || selectsNoReadyPod(cluster, object));
  const sign = isMissing || hasStalledRollout(object) ? 'unready' : isEmpty ? 'empty' : 'nothing';
  return { sign, stages: new Set(['requests']), errorText: '', usualText: '' };
}

/** If its pods cannot be read or are still within a grace period, only the status of a Deployment shows that they do not become ready. */
function hasStalledRollout(object: KubeObject | undefined): boolean {
  const parsed = object?.kind === 'Deployment' ? normalizeWorkload(object) : undefined;
  if (parsed === undefined || 'reason' in parsed || parsed.value.spec.replicas === 0) return false;
  return findCondition(parsed.value.status?.conditions, 'Progressing')?.reason === 'ProgressDeadlineExceeded';
}

const selectsNoReadyPod = (cluster: ClusterState, object: KubeObject): boolean =>
  parseServices(object.kind === 'Service' ? [object] : []).valid.some((service) => {
    const selected = listServicePods(cluster, service);
    const isExternal = service.spec.type === 'ExternalName';
    return (
      !isExternal && getServiceSelector(service).length > 0 && selected.is === 'found' && !selected.pods.some(isReady)
    );
  });

/** Describes a workload. */
export function describeWorkloadCondition(cluster: ClusterState, workload: StagedWorkload): Condition {
  const { view, stages } = workload;
  const errors = listNewPatterns(cluster, view);
  return {
    sign: findSign(cluster, workload),
    stages,
    workedUntil: hasFailingPods(workload)
      ? findLossOfReadiness(workload.problems)
      : (findFirst(errors.map(({ since }) => since)) ??
        findFirst(listWorseMetrics(cluster, view).map(findLastNormalTime))),
    failingSince: findFirstSign(cluster, workload),
    errorsSince: errors.flatMap(({ since, firstAt }) => since ?? firstAt ?? []).sort()[0],
    rolledOutAt: findEndOfRollout(view),
    hasWorkingPredecessor: view.olderPods.some(isReady),
    errorText: readErrorText(cluster, workload),
    get usualText() {
      return readUsualLines(cluster, view);
    },
  };
}

/** Lists the metrics that show a workload to be slow or failing. */
export function listWorseMetrics(cluster: ClusterState, view: WorkloadView): readonly MetricChange[] {
  const { symptoms } = getDegradation(cluster, view);
  return isLatencyNoise(cluster, view.namespace, symptoms) ? [] : symptoms;
}

/** Whether the pods of a workload are unhealthy, log something new or serve worse than usual. */
export const showsNewFailure = (cluster: ClusterState, workload: StagedWorkload): boolean =>
  ['unready', 'errors', 'latency'].includes(findSign(cluster, workload));

const findSign = memoizeByState((cluster, workload: StagedWorkload): FailureSign => {
  const { view } = workload;
  if (hasFailingPods(workload) || (view.unready.length > 0 && hasStalledRollout(view.object as KubeObject)))
    return 'unready';
  if (listNewPatterns(cluster, view).length > 0) return 'errors';
  const worse = listWorseMetrics(cluster, view);
  if (worse.length > 0)
    return worse.every(({ metric }) => metric.name === 'request_latency_p90_milliseconds') ? 'latency' : 'errors';
  if (!failsRequests(cluster, view)) return listErrorsWithoutWork(cluster, view).length > 0 ? 'failed-work' : 'nothing';
  return hasOnlyGatewayErrors(listCurrentLines(cluster, view)) ? 'gateway-errors' : 'failed-work';
});

function findFirstSign(cluster: ClusterState, workload: StagedWorkload): Instant | undefined {
  const { view, problems } = workload;
  const isUnready = hasFailingPods(workload);
  const conditions = [
    ...problems.map(({ pod }) => findCondition(pod.status?.conditions, pod.spec.nodeName ? 'Ready' : 'PodScheduled')),
    findCondition(view.object.status?.conditions, 'Available'),
  ];
  const isStillServing = (pod: Pod) => isUnready && view.olderPods.includes(pod) && isReady(pod);
  const times = [
    ...conditions.flatMap((item) => (isUnready && item?.status === 'False' ? [item.lastTransitionTime] : [])),
    findCondition(view.object.status?.conditions, 'ReplicaFailure')?.lastTransitionTime,
    // The pods of an earlier revision may log errors for another reason than that for which the new ones fail.
    ...listNewPatterns(cluster, view).flatMap(({ since, pods }) => (pods.every(isStillServing) ? [] : [since])),
  ];
  return times.flatMap((time) => parseInstant(time) ?? []).sort()[0];
}

/** Returns the earliest time, unless one is unknown. */
const findFirst = (times: readonly (Instant | undefined)[]): Instant | undefined =>
  times.includes(undefined) ? undefined : times.toSorted()[0];

/** Without a readiness probe, a container that crashes at once is ready for a moment after each restart. */
const findLossOfReadiness = (problems: readonly PodProblem[]): Instant | undefined =>
  findFirst(
    problems.map(({ pod }) => {
      const ready = findCondition(pod.status?.conditions, 'Ready');
      const isTelling = listContainers(pod).every(({ status }) => status.restartCount === 0 && status.state?.running);
      return isTelling && ready?.status === 'False' ? parseInstant(ready.lastTransitionTime) : undefined;
    }),
  );
