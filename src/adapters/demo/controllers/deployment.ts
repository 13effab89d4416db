import {
  getCombinedRestartCycle,
  getLastReadinessChange,
  getNextPodReadinessChange,
  getPodTimeline,
  isPodReady,
} from '../pods/timeline.ts';
import { type DeploymentRecord, getRecordKey, type Progress } from '../state.ts';
import { eventTtlMs } from '../timings.ts';
import { type ControllerContext, pruneReplicaSets, syncReplicaSet } from './replica-sets.ts';
import { getDesiredReplicas, getReplicaCounts, getRolloutLimits, stepRollout } from './scaling.ts';

/** Counts the ready pods of a Deployment at a given time. */
export const countAvailablePods = (
  { clusterState, timings }: ControllerContext,
  deployment: DeploymentRecord,
  at: number,
): number =>
  clusterState.listActivePods(deployment).filter((pod) => isPodReady(getPodTimeline(pod, timings), at)).length;

/**
 * Computes the Available condition at a time after the last reconciliation. It is derived from the pods, because
 * flapping pods change it between reconciliations.
 */
export function getAvailableCondition(
  controller: ControllerContext,
  deployment: DeploymentRecord,
  at: number,
): { status: boolean; since: number } {
  const { clusterState, timings } = controller;
  const { reconciledAt, available } = deployment;
  const minAvailable = getDesiredReplicas(deployment) - getRolloutLimits(deployment).unavailable;
  const hasMinimumAvailability = (time: number): boolean =>
    countAvailablePods(controller, deployment, time) >= minAvailable;
  const timelines = clusterState.listActivePods(deployment).map((pod) => getPodTimeline(pod, timings));
  const cycle = getCombinedRestartCycle(timelines);
  let time = at;
  for (;;) {
    const change = Math.max(
      ...timelines.flatMap(({ containers }) => containers.map((timeline) => getLastReadinessChange(timeline, time))),
    );
    if (!(change > reconciledAt)) return { status: available.status, since: available.since };
    if (hasMinimumAvailability(change) !== hasMinimumAvailability(change - 1))
      return { status: hasMinimumAvailability(at), since: change };
    time = change - 1;
    // No change in two periods means none in the whole periodic phase, so skip to its start.
    if (at - time > 2 * cycle.period && time > cycle.from) time = cycle.from;
  }
}

const never = Number.POSITIVE_INFINITY;

/** Returns the next time that a Deployment needs reconciling, or infinity if no rollout is in progress. */
function getNextReconcileTime({ clusterState, timings }: ControllerContext, deployment: DeploymentRecord): number {
  if (deployment.syncAt !== undefined) return deployment.syncAt;
  const { progress, reconciledAt, actedAt, object } = deployment;
  if (progress.reason === 'NewReplicaSetAvailable') return never;
  const deadline =
    progress.ok && getProgressDeadline(deployment) > reconciledAt ? getProgressDeadline(deployment) : never;
  const terminationTimes = [...clusterState.pods.values()]
    .filter((pod) => pod.namespace === object.metadata.namespace && pod.deployment === object.metadata.name)
    .flatMap((pod) => (pod.deletedAt === undefined ? [] : [pod.deletedAt + timings.podStop]))
    .filter((end) => end > reconciledAt);
  const timelines = clusterState.listActivePods(deployment).map((pod) => getPodTimeline(pod, timings));
  // After two periods without any action, further readiness changes cannot advance the rollout.
  const { from, period } = getCombinedRestartCycle(timelines);
  const isSteady = reconciledAt > Math.max(from, actedAt) + 2 * period;
  const changes = isSteady ? [] : timelines.map((timeline) => getNextPodReadinessChange(timeline, reconciledAt));
  return Math.min(deadline, ...terminationTimes, ...changes);
}

/** Runs the Deployment controller once: syncs the ReplicaSet, scales it and updates the conditions. */
function reconcileDeployment(controller: ControllerContext, deployment: DeploymentRecord, at: number): void {
  const before = getAvailableCondition(controller, deployment, at);
  const { progress, counts: previous } = deployment;
  let acted = deployment.syncAt !== undefined;
  deployment.syncAt = undefined;
  deployment.observedGeneration = deployment.object.metadata.generation ?? 1;
  const rolloutReason = deployment.object.spec.paused ? undefined : syncReplicaSet(controller, deployment, at);
  while (stepRollout(controller, deployment, at)) acted = true;

  const counts = getReplicaCounts(controller, deployment, at);
  const desired = getDesiredReplicas(deployment);
  const progressed =
    counts.updated > previous.updated || counts.old < previous.old || counts.available > previous.available;
  const complete = counts.updated === desired && counts.old === 0 && counts.available >= desired;
  // A completed rollout stays complete until the template changes, even if its pods fail.
  const staysComplete = progress.reason === 'NewReplicaSetAvailable' && rolloutReason === undefined && counts.old === 0;
  if (complete) pruneReplicaSets(controller.clusterState, deployment);
  if (complete || staysComplete) setProgress('NewReplicaSetAvailable', staysComplete);
  else if (rolloutReason !== undefined) setProgress(rolloutReason);
  else if (progressed) setProgress('ReplicaSetUpdated');
  else if (progress.ok && at >= getProgressDeadline(deployment)) setProgress('ProgressDeadlineExceeded');
  // Track the peak, so that flapping pods do not count as progress.
  const peakAvailable = rolloutReason === undefined ? Math.max(previous.available, counts.available) : counts.available;
  deployment.counts = { ...counts, available: peakAvailable };

  const status = countAvailablePods(controller, deployment, at) >= desired - getRolloutLimits(deployment).unavailable;
  deployment.available = { status, since: status === before.status ? before.since : at };
  deployment.reconciledAt = at;
  if (!acted && rolloutReason === undefined && deployment.progress === progress) return;
  deployment.actedAt = at;
  deployment.changedAt = at;
  deployment.writes += 1;

  function setProgress(reason: Progress['reason'], unchanged = false): void {
    if (unchanged) return;
    const ok = reason !== 'ProgressDeadlineExceeded';
    deployment.progress = { ok, reason, since: progress.ok === ok ? progress.since : at, updatedAt: at };
  }
}

function getProgressDeadline({ progress, object }: DeploymentRecord): number {
  const seconds = object.spec.progressDeadlineSeconds;
  return progress.updatedAt + (typeof seconds === 'number' ? seconds : 600) * 1000;
}

/** Whether any Deployment needs reconciling at or before `until`. */
export const isReconcileDue = (controller: ControllerContext, until: number): boolean =>
  findNextDue(controller, until) !== undefined;

/** Runs all reconciliations up to `until` in time order. Pod state is computed on demand and needs no updates. */
export function advanceSimulation(controller: ControllerContext, until: number): void {
  const { clusterState, timings } = controller;
  for (;;) {
    const due = findNextDue(controller, until);
    if (due === undefined) break;
    reconcileDeployment(controller, due.deployment, due.at);
  }
  // Remove deleted pods once their events have expired.
  for (const pod of [...clusterState.pods.values()])
    if (pod.deletedAt !== undefined && pod.deletedAt + timings.podStop + eventTtlMs < until) clusterState.remove(pod);
}

const findNextDue = (
  controller: ControllerContext,
  until: number,
): { deployment: DeploymentRecord; at: number } | undefined =>
  [...controller.clusterState.deployments.values()]
    .map((deployment) => ({ deployment, at: getNextReconcileTime(controller, deployment) }))
    .filter(({ at }) => at <= until)
    .sort((a, b) => a.at - b.at || (getRecordKey(a.deployment) < getRecordKey(b.deployment) ? -1 : 1))[0];
