import type { Instant } from '../../../../contracts/common/time.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { listKnownEvents } from '../../state/events.ts';
import type { ClusterState } from '../../types.ts';
import type { PodProblem } from '../pods/health.ts';
import { ageSeconds, findCondition, isReady, listContainers } from '../pods/pod-state.ts';
import { isAwaitingScaleUp, isDaemonPodForVirtualNode } from '../scheduling/expected-pending.ts';

/** The default `progressDeadlineSeconds` of a Deployment. */
const maxStartupSeconds = 600;
/** Images that contain drivers or models can be tens of gigabytes. */
const maxPullSeconds = 1800;
/** Load balancers require several successful health checks before they mark a new pod healthy. */
const readinessGateSeconds = 300;

/**
 * Whether an unready pod is still starting normally: its node is being provisioned, its image is being pulled, or its
 * startup time is comparable to that of other replicas.
 */
export function isStartingNormally(
  cluster: ClusterState,
  { pod, symptom }: PodProblem,
  siblings: readonly Pod[],
): boolean {
  if (symptom === 'pending' && pod.spec.nodeName === undefined)
    return isAwaitingScaleUp(cluster, pod) || isDaemonPodForVirtualNode(cluster, pod);
  if (symptom === 'pending') return isPulling(cluster, pod);
  if (symptom === 'not-ready' && isAwaitingReadinessGates(pod, cluster.at)) return true;
  if (symptom !== 'not-ready' || listContainers(pod).some(({ status }) => status.restartCount > 0)) return false;
  const age = ageSeconds(pod.status?.startTime, cluster.at);
  const fastestStartup = Math.min(...siblings.flatMap((sibling) => getStartupSeconds(sibling, cluster.at) ?? []));
  return age !== undefined && Number.isFinite(fastestStartup) && age < Math.min(2 * fastestStartup, maxStartupSeconds);
}

/** Whether the containers became ready recently and only readiness gates are pending. */
function isAwaitingReadinessGates({ status }: Pod, at: Instant): boolean {
  const containersReady = findCondition(status?.conditions, 'ContainersReady');
  const since = containersReady?.status === 'True' ? ageSeconds(containersReady.lastTransitionTime, at) : undefined;
  return since !== undefined && since < readinessGateSeconds;
}

/** Whether the pod's latest event is a recent first attempt to pull an image. */
function isPulling(cluster: ClusterState, pod: Pod): boolean {
  const latest = listKnownEvents(cluster, pod).at(-1);
  if (latest?.reason !== 'Pulling' || latest.count > 1) return false;
  return (ageSeconds(latest.last, cluster.at) ?? maxPullSeconds) < maxPullSeconds;
}

/** Returns the seconds from start to ready, or undefined if the pod is unready or has restarted. */
function getStartupSeconds(pod: Pod, at: Instant): number | undefined {
  if (!isReady(pod) || listContainers(pod).some(({ status }) => status.restartCount > 0)) return undefined;
  const startAge = ageSeconds(pod.status?.startTime, at);
  const readyAge = ageSeconds(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime, at);
  return startAge === undefined || readyAge === undefined ? undefined : startAge - readyAge;
}
