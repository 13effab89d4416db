import { type Instant, parseInstant, toMillis } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import type { Precondition } from '../../../contracts/remediation/plan.ts';
import type { Baseline } from '../../../contracts/remediation/remediation.ts';
import type { RevalidationResult } from '../../diagnosis/engine/revalidate.ts';
import { createClusterState } from '../../diagnosis/model/cluster-state/cluster-state.ts';
import { findCondition, isReady } from '../../diagnosis/model/pods/pod-state.ts';
import { adjustForAutoscaling, sumCounts } from './baseline.ts';
import { describeDegradedNeighbors, getNamespaceHealth } from './namespace-health.ts';
import { getRolloutStatus, type RolloutStatus } from './rollout.ts';

/** The result of one recovery check. */
export type RecoveryCheck =
  /** All checks passed. `steadySince` is the last time that a pod became ready. */
  | { is: 'passed'; restarts: Record<string, number>; steadySince: Instant | undefined }
  /** `recurred`: the original failure is back. `targetHealthy`: only another workload is degraded. */
  | { is: 'failed'; message: string; recurred: boolean; targetHealthy: boolean }
  | { is: 'unknown'; message: string };

/**
 * Checks the original failure, the rollout, the pods, the endpoints and the other workloads in the namespace. Reports
 * the first problem.
 */
export function checkRecovery(options: {
  record: ClusterStateRecord;
  precondition: Precondition;
  baseline: Baseline;
  revalidation: RevalidationResult;
  ranAt: Instant;
}): RecoveryCheck {
  const { record, precondition, revalidation, ranAt } = options;
  if (record.at < ranAt) return { is: 'unknown', message: 'the evidence was collected before the execution' };
  const clusterState = createClusterState(record);
  const lookup = getRolloutStatus(clusterState, precondition.object);
  if (lookup.is === 'unknown') return { is: 'unknown', message: lookup.reason };
  if (lookup.is === 'absent')
    return toFailedCheck(`${precondition.object.kind} ${precondition.object.name} no longer exists`);
  const { rollout } = lookup;
  const namespaceHealth = getNamespaceHealth(clusterState, precondition.object, rollout.labels);
  if (namespaceHealth.is === 'unknown') return { is: 'unknown', message: namespaceHealth.reason };
  if (revalidation.is === 'unknown')
    return { is: 'unknown', message: `cannot determine whether the problem has resolved: ${revalidation.message}` };

  const isObserved = rollout.observedGeneration !== undefined && rollout.observedGeneration >= rollout.generation;
  // If the failure has cleared but the workload is not yet healthy, the checks below report what is missing.
  if (revalidation.is === 'valid' || (revalidation.is === 'changed' && revalidation.signal !== 'gone')) {
    const crashingPod = isObserved ? rollout.pods?.find((pod) => hasCrashedSince(pod, ranAt)) : undefined;
    // Without new crashes, the failure may still clear, so it does not count as a recurrence.
    if (crashingPod === undefined)
      return toFailedCheck(
        revalidation.is === 'changed' ? revalidation.message : 'the original problem is still present',
      );
    const message = `the problem recurred on the new revision: pod ${crashingPod.metadata.name} restarted ${countRestarts(crashingPod)} times`;
    return { is: 'failed', message, recurred: true, targetHealthy: false };
  }
  const baseline = adjustForAutoscaling(options.baseline, clusterState, precondition.object, rollout.desired);
  const problem =
    checkRollout(rollout, isObserved, baseline) ??
    checkPods(rollout) ??
    checkEndpoints(namespaceHealth.health.services, rollout, baseline);
  if (problem !== undefined) return toFailedCheck(problem);
  if (revalidation.is === 'changed' || revalidation.state !== 'healthy') return toFailedCheck(revalidation.message);
  const degradation = describeDegradedNeighbors(clusterState, precondition.object.namespace, {
    before: baseline.neighbors,
    now: namespaceHealth.health.neighbors,
    ranAt,
  });
  // Checked last, so the target is known to be healthy. This blocks recovery but is not a recurrence.
  if (degradation !== undefined) return { is: 'failed', message: degradation, recurred: false, targetHealthy: true };
  const pods = rollout.pods ?? [];
  return {
    is: 'passed',
    restarts: Object.fromEntries(pods.map((pod) => [pod.metadata.name, countRestarts(pod)])),
    steadySince: pods
      .flatMap((pod) => parseInstant(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime) ?? [])
      .reduce<Instant | undefined>(
        (latest, time) => (latest === undefined || time > latest ? time : latest),
        undefined,
      ),
  };
}

const toFailedCheck = (message: string): RecoveryCheck => ({
  is: 'failed',
  message,
  recurred: false,
  targetHealthy: false,
});

function checkRollout(rollout: RolloutStatus, isObserved: boolean, baseline: Baseline): string | undefined {
  const { desired, updated, available, total } = rollout;
  if (rollout.object.metadata.deletionTimestamp) return 'the workload is being deleted';
  if (desired <= 0) return 'the workload is scaled to zero';
  if (desired < baseline.desired) return `the workload was scaled down to ${desired} from ${baseline.desired}`;
  if (!isObserved) return 'the controller has not observed the new template yet';
  // Check `total` too, or an old available pod could hide a new unavailable one.
  if (updated !== desired || available !== desired || total !== desired)
    return `the rollout is in progress: ${updated} updated, ${available} available, ${total} total, ${desired} desired`;
  return undefined;
}

function checkPods(rollout: RolloutStatus): string | undefined {
  if (rollout.pods === undefined) return 'no revision has the new template yet';
  if (rollout.pods.length !== rollout.desired)
    return `the new revision has ${rollout.pods.length} pods, expected ${rollout.desired}`;
  const unready = rollout.pods.find((pod) => !isRunningAndReady(pod));
  return unready === undefined
    ? undefined
    : `pod ${unready.metadata.name} of the new revision is not running and ready`;
}

/** Each Service must have an endpoint per desired pod, and the total must not fall below the baseline. */
function checkEndpoints(
  services: Record<string, number>,
  rollout: RolloutStatus,
  baseline: Baseline,
): string | undefined {
  const underserved = Object.entries(services).find(([, ready]) => ready < rollout.desired);
  if (underserved !== undefined)
    return `Service ${underserved[0]} has ${underserved[1]} ready endpoints, expected ${rollout.desired}`;
  const ready = sumCounts(services);
  return ready < baseline.readyEndpoints
    ? `${ready} endpoints are ready, down from ${baseline.readyEndpoints}`
    : undefined;
}

/** Checks the phase, the Ready condition and every container status. */
const isRunningAndReady = (pod: Pod): boolean =>
  pod.status?.phase === 'Running' &&
  isReady(pod) &&
  (pod.status.containerStatuses ?? []).length >= pod.spec.containers.length &&
  (pod.status.containerStatuses ?? []).every((status) => status.ready && status.state?.running !== undefined);

const listContainerStatuses = (pod: Pod) => [
  ...(pod.status?.containerStatuses ?? []),
  ...(pod.status?.initContainerStatuses ?? []),
];
const countRestarts = (pod: Pod): number =>
  listContainerStatuses(pod).reduce((sum, status) => sum + status.restartCount, 0);

/**
 * Whether a container has restarted at least twice, most recently after execution. One restart can be normal at
 * startup.
 */
function hasCrashedSince(pod: Pod, ranAt: Instant): boolean {
  // Kubernetes timestamps have one-second precision.
  const executedMillis = Math.floor(toMillis(ranAt) / 1000) * 1000;
  const isAfterExecution = (time: unknown): boolean => {
    const instant = parseInstant(time);
    return instant !== undefined && toMillis(instant) >= executedMillis;
  };
  return listContainerStatuses(pod).some(
    (status) =>
      status.restartCount >= 2 &&
      (isAfterExecution(pod.metadata.creationTimestamp) ||
        isAfterExecution((status.lastState ?? status.state)?.terminated?.finishedAt)),
  );
}
