import { type Instant, parseInstant, toMillis } from '../../../../../contracts/common/time.ts';
import type { Pod } from '../../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../../contracts/remediation/plan.ts';
import type { RevalidationResult } from '../../../../diagnosis/revalidate.ts';
import { findPodProblem } from '../../../../evidence/cluster/pods/health.ts';
import {
  findCondition,
  isAwaitingRestart,
  isReady,
  listContainers,
} from '../../../../evidence/cluster/pods/pod-state.ts';
import { findTrueCondition } from '../../../../evidence/cluster/workloads/jobs.ts';
import { getWorkloadView } from '../../../../evidence/cluster/workloads/workload-view.ts';
import { listNewPatterns } from '../../../../evidence/logs/workload-patterns.ts';
import { asRecord } from '../../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { minFailures } from '../../slots.ts';
import type { TargetState } from '../target-state.ts';
import { adjustForAutoscaling, type Baseline, countHealthyPods, sumCounts } from './baseline.ts';
import { getNamespaceHealth } from './namespace-health.ts';
import { getRolloutStatus, keepsOldPods, type RolloutStatus } from './rollout.ts';

/** The API server sets this on every Deployment, so only a higher value says that a workload is slow. */
const defaultProgressDeadlineSeconds = 600;
/** Controllers retry a rejected pod after up to 1,000 s, and raising a quota does not wake them. */
const creationRetrySeconds = 1100;

/** Checks the rollout, pods and endpoints of a Deployment, StatefulSet or DaemonSet. Reports the first problem. */
export function checkWorkload(options: {
  clusterState: ClusterState;
  target: Target;
  baseline: Baseline;
  /** The state of the workload's finding, unless it has none or that has resolved. */
  revalidation: RevalidationResult | undefined;
  startedAt: Instant;
  /** Whether the plan changed the pod template. Only then are failing pods evidence against the plan. */
  hasNewRevision: boolean;
  /** Set if new pods that crash have failed, although they have no finding. */
  failsOnCrash?: boolean;
}): TargetState {
  const { clusterState, target, revalidation, startedAt } = options;
  const name = `${target.kind} ${target.name}`;
  const lookup = getRolloutStatus(clusterState, target);
  if (lookup.is === 'unknown') return { is: 'unknown', message: lookup.reason };
  if (lookup.is === 'absent') return { is: 'waiting', message: `${name} no longer exists` };
  const { rollout } = lookup;
  const namespaceHealth = getNamespaceHealth(clusterState, target, rollout.labels);
  if (namespaceHealth.is === 'unknown') return { is: 'unknown', message: namespaceHealth.reason };

  const isObserved = rollout.observedGeneration !== undefined && rollout.observedGeneration >= rollout.generation;
  const newPods = isObserved && options.hasNewRevision ? listNewPods(rollout, startedAt) : [];
  const isFailing = revalidation?.is === 'valid' || (revalidation?.is === 'changed' && revalidation.signal !== 'gone');
  // Added replicas that fail are no loss, so the share is of the size before the plan.
  const healthyShare = countHealthyPods(clusterState, rollout.object) / Math.max(1, options.baseline.desired);
  const size = { unhealthyShare: Math.max(0, 1 - healthyShare), generation: rollout.object.metadata.generation };
  const crashing =
    isFailing || options.failsOnCrash ? newPods.find((pod) => hasCrashedSince(pod, startedAt)) : undefined;
  if (crashing !== undefined) {
    const count = countRestarts(crashing);
    const restarts = `pod ${crashing.metadata.name} ${count < 2 ? 'was OOM-killed' : `restarted ${count} times`}`;
    const runs = listContainerStatuses(crashing).flatMap((status) => getLastRun(status) ?? []);
    const times = runs.some(isOutOfMemory) ? [] : runs.flatMap(({ finishedAt }) => parseInstant(finishedAt) ?? []);
    const message = `${isFailing ? 'the problem recurred on the new revision' : name}: ${restarts}`;
    return { is: 'failed', message, crashedAt: times.sort().at(-1), ...size };
  }
  const baseline = adjustForAutoscaling(options.baseline, clusterState, target, rollout.desired);
  const startError = newPods.map(describeStartError).find((error) => error !== undefined);
  const problem =
    startError ??
    checkRollout(rollout, isObserved, baseline) ??
    checkPods(rollout) ??
    checkEndpoints(namespaceHealth.health.services, rollout, baseline);
  if (problem === undefined) return { ...toPassedCheck(rollout.pods ?? []), ...size };
  const failedAt = isObserved ? findLastFailure(rollout, options) : undefined;
  return {
    is: 'waiting',
    message: `${name}: ${problem}`,
    ...(failedAt && { failedAt }),
    ...size,
    hasError: startError !== undefined,
    isServing: newPods.some(isRunningAndReady),
    // Counts of an earlier generation describe the previous rollout.
    ...(isObserved && measureProgress(rollout)),
  };
}

/** Returns when a current pod was last seen to fail. One that is starting, or waits for a node or a retry, has not. */
function findLastFailure(
  { object, pods = [] }: RolloutStatus,
  { clusterState, startedAt, revalidation }: Parameters<typeof checkWorkload>[0],
): Instant | undefined {
  const { at } = clusterState;
  const logsErrors = () => {
    const found = getWorkloadView(clusterState, object);
    if (found.is !== 'found') return false;
    // An application that is only slow to start can log an error on its way. One that is stuck repeats it.
    const minCount = minFailures * Math.max(1, found.view.unready.length);
    return listNewPatterns(clusterState, found.view).some(({ count }) => count >= minCount);
  };
  const times = pods.flatMap((pod) => {
    const isNew = isSince(pod.metadata.creationTimestamp, startedAt);
    switch (findPodProblem(pod, at)?.symptom) {
      case 'crash':
        // A run that started before the plan did not have the fix.
        return listContainerStatuses(pod)
          .flatMap((status) => getLastRun(status) ?? [])
          .filter((run) => isNew || isSince(run.startedAt ?? run.finishedAt, startedAt))
          .flatMap(({ finishedAt }) => parseInstant(finishedAt) ?? []);
      case 'image':
      case 'config':
        return isNew ? at : [];
      case 'not-ready':
        return (isNew && revalidation?.is === 'valid') || logsErrors() ? at : [];
      default:
        return [];
    }
  });
  return times.sort().at(-1);
}

/** Builds a passed check that lets the caller notice restarts and readiness changes of these pods between checks. */
export function toPassedCheck(pods: readonly Pod[]): TargetState {
  const readyTimes = pods.flatMap(
    (pod) => parseInstant(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime) ?? [],
  );
  return {
    is: 'passed',
    restarts: Object.fromEntries(pods.map((pod) => [pod.metadata.name, countRestarts(pod)])),
    steadySince: readyTimes.sort().at(-1),
  };
}

const listNewPods = ({ object, pods = [] }: RolloutStatus, startedAt: Instant): readonly Pod[] =>
  keepsOldPods(object) ? pods.filter((pod) => isSince(pod.metadata.creationTimestamp, startedAt)) : pods;

function measureProgress({ object, desired, total, updated, pods = [] }: RolloutStatus) {
  const spec = asRecord(object.spec);
  const ownDeadline = Number(spec.progressDeadlineSeconds ?? 0);
  const isRejected = findTrueCondition(object, 'ReplicaFailure') !== undefined;
  const awaitsCreation = isRejected || (total < desired && pods.every(isRunningAndReady));
  return {
    progress: updated + pods.filter(isRunningAndReady).length,
    progressDeadlineSeconds: Math.max(
      awaitsCreation ? creationRetrySeconds : 0,
      2 * Number(spec.minReadySeconds ?? 0),
      ownDeadline > defaultProgressDeadlineSeconds ? ownDeadline : 0,
    ),
  };
}

/** Describes why a pod cannot start. A pod that is only slow has no such reason. */
export function describeStartError(pod: Pod): string | undefined {
  const reasons = [
    findCondition(pod.status?.conditions, 'PodScheduled')?.reason,
    ...listContainerStatuses(pod).map((status) => status.state?.waiting?.reason),
    // For much of its back-off, a container is reported as terminated instead of waiting.
    listContainers(pod).some(isAwaitingRestart) ? 'CrashLoopBackOff' : undefined,
  ];
  const reason = reasons.find((item) => /Unschedulable|BackOff|Err|Invalid/.test(item ?? ''));
  return reason ? `pod ${pod.metadata.name} of the new revision is not running and ready (${reason})` : undefined;
}

function checkRollout(rollout: RolloutStatus, isObserved: boolean, baseline: Baseline): string | undefined {
  const { desired, updated, available, total } = rollout;
  if (rollout.object.metadata.deletionTimestamp) return 'the workload is being deleted';
  if (desired <= 0) return 'the workload is scaled to zero';
  if (desired < baseline.desired) return `the workload was scaled down to ${desired} from ${baseline.desired}`;
  if (!isObserved) return 'the controller has not observed the new template yet';
  // Check `total` too, or an old available pod could hide a new unavailable one.
  if ((updated !== desired && !keepsOldPods(rollout.object)) || available !== desired || total !== desired)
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

const getLastRun = ({ state, lastState }: ReturnType<typeof listContainerStatuses>[number]) =>
  state?.terminated ?? lastState?.terminated;
const isOutOfMemory = (run: ReturnType<typeof getLastRun>): boolean => run?.reason === 'OOMKilled';

/**
 * Whether a container has restarted at least twice, most recently after execution, and is not ready. Restarts can be
 * normal at startup, unless the container ran out of memory.
 */
function hasCrashedSince(pod: Pod, ranAt: Instant): boolean {
  return listContainerStatuses(pod).some(
    (status) =>
      ((status.restartCount >= 2 && !status.ready) || isOutOfMemory(getLastRun(status))) &&
      (isSince(pod.metadata.creationTimestamp, ranAt) || isSince(getLastRun(status)?.finishedAt, ranAt)),
  );
}

/** Whether a Kubernetes timestamp, which has one-second precision, is at or after an instant. */
export function isSince(timestamp: unknown, since: Instant): boolean {
  const instant = parseInstant(timestamp);
  return instant !== undefined && toMillis(instant) >= Math.floor(toMillis(since) / 1000) * 1000;
}
