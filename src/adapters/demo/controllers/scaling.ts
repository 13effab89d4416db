import type { DeploymentRecord, ReplicaSetRecord } from '../state.ts';
import {
  type ControllerContext,
  countReadyPods,
  findCurrentReplicaSet,
  listReplicaSetPods,
  setReplicas,
} from './replica-sets.ts';

/** Returns `spec.replicas`, which defaults to 1. */
export const getDesiredReplicas = ({ object }: DeploymentRecord): number => object.spec.replicas ?? 1;

/** Resolves `maxSurge` and `maxUnavailable` to pod counts. */
export function getRolloutLimits(deployment: DeploymentRecord): { surge: number; unavailable: number } {
  const desired = getDesiredReplicas(deployment);
  const strategy = deployment.object.spec.strategy as
    | { type?: string; rollingUpdate?: { maxSurge?: number | string; maxUnavailable?: number | string } }
    | undefined;
  if (strategy?.type === 'Recreate') return { surge: 0, unavailable: desired };
  const resolve = (value: number | string | undefined, round: (share: number) => number): number =>
    typeof value === 'number' ? value : round((desired * Number.parseInt(value ?? '25%', 10)) / 100);
  const surge = resolve(strategy?.rollingUpdate?.maxSurge, Math.ceil);
  const unavailable = Math.min(desired, resolve(strategy?.rollingUpdate?.maxUnavailable, Math.floor));
  // A rollout cannot progress if both are zero.
  return surge === 0 && unavailable === 0 ? { surge, unavailable: 1 } : { surge, unavailable };
}

/** Performs one scaling step of a rollout. Returns false if no step is possible at this time. */
export function stepRollout(controller: ControllerContext, deployment: DeploymentRecord, at: number): boolean {
  const current = findCurrentReplicaSet(controller, deployment);
  if (current === undefined) return false;
  const desired = getDesiredReplicas(deployment);
  const old = controller.clusterState
    .listReplicaSets(deployment)
    .filter((set) => set !== current && set.replicas > 0)
    .sort((a, b) => a.revision - b.revision);
  if ((deployment.object.spec.strategy as { type?: string } | undefined)?.type === 'Recreate')
    return recreate(controller, deployment, { current, old, desired, at });
  const { surge, unavailable } = getRolloutLimits(deployment);
  const total = sumReplicas([current, ...old]);
  if (current.replicas > desired) return setReplicas(controller, current, desired, at);
  const scaleUp = Math.min(desired - current.replicas, desired + surge - total);
  if (scaleUp > 0) return setReplicas(controller, current, current.replicas + scaleUp, at);

  const minAvailable = desired - unavailable;
  const ready = countReadyPods(controller, current, at);
  let maxScaleDown = total - minAvailable - (current.replicas - ready);
  if (old.length === 0) return false;
  // Remove unready old pods first, since that does not reduce availability.
  for (const set of old) {
    const unhealthy = Math.min(maxScaleDown, set.replicas - countReadyPods(controller, set, at));
    if (unhealthy > 0) return setReplicas(controller, set, set.replicas - unhealthy, at);
  }
  maxScaleDown = Math.min(
    maxScaleDown,
    ready + old.reduce((count, set) => count + countReadyPods(controller, set, at), 0) - minAvailable,
  );
  const [first] = old;
  if (first === undefined || maxScaleDown <= 0) return false;
  return setReplicas(controller, first, Math.max(0, first.replicas - maxScaleDown), at);
}

function recreate(
  controller: ControllerContext,
  { object }: DeploymentRecord,
  options: { current: ReplicaSetRecord; old: ReplicaSetRecord[]; desired: number; at: number },
): boolean {
  const { current, old, desired, at } = options;
  const [first] = old;
  if (first !== undefined) return setReplicas(controller, first, 0, at);
  const hasTerminatingPods = [...controller.clusterState.pods.values()].some(
    (pod) =>
      pod.namespace === object.metadata.namespace &&
      pod.deployment === object.metadata.name &&
      pod.replicaSet !== current.name &&
      pod.deletedAt !== undefined &&
      at < pod.deletedAt + controller.timings.podStop,
  );
  return hasTerminatingPods ? false : setReplicas(controller, current, desired, at);
}

/** Returns the total desired replicas of the ReplicaSets. */
export const sumReplicas = (sets: readonly ReplicaSetRecord[]): number =>
  sets.reduce((count, set) => count + set.replicas, 0);

/** Counts updated pods, old pods and the updated pods that are ready. */
export function getReplicaCounts(controller: ControllerContext, deployment: DeploymentRecord, at: number) {
  const current = findCurrentReplicaSet(controller, deployment);
  const old = controller.clusterState.listReplicaSets(deployment).filter((set) => set !== current);
  return {
    updated: current === undefined ? 0 : listReplicaSetPods(controller, current).length,
    old: sumReplicas(old),
    available: current === undefined ? 0 : countReadyPods(controller, current, at),
  };
}
