import { ageSeconds, findCondition, isReady } from '../../evidence/cluster/pods/pod-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isPodOf } from '../workloads/workload.ts';
import type { WorkloadChange } from './effect.ts';

/** Lists the pods of the current revision or, if revisions are unknown, all pods. */
export const listCurrentPods = ({ pods, current, workload }: WorkloadChange) =>
  pods.filter((pod) => current === undefined || isPodOf(pod, current, workload.object));

/** Returns for how many seconds the current revision is known to have worked, or undefined if it never has. */
export function getProvenSeconds({ at }: ClusterState, change: WorkloadChange): number | undefined {
  const { current, before } = change;
  const progress = findCondition(before.status?.conditions, 'Progressing');
  // Until the controller sees a new revision, the condition is about the previous one.
  const isComplete =
    progress?.reason === 'NewReplicaSetAvailable' &&
    current !== undefined &&
    progress.message?.includes(`"${current.replicaSet}"`);
  const times = [
    ...(isComplete ? [progress.lastUpdateTime ?? progress.lastTransitionTime] : []),
    ...listCurrentPods(change)
      .filter(isReady)
      .map(({ status }) => findCondition(status?.conditions, 'Ready')?.lastTransitionTime),
  ];
  return times.length === 0 ? undefined : Math.max(...times.map((time) => ageSeconds(time, at) ?? 0));
}

/** Formats an age of several hours or days. */
export const formatAge = (seconds: number): string =>
  seconds < 2 * 86_400 ? `${Math.round(seconds / 3600)} hours` : `${Math.round(seconds / 86_400)} days`;
