import { MendgateError } from '../../../contracts/common/errors.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Precondition, Target } from '../../../contracts/remediation/plan.ts';
import type { Baseline } from '../../../contracts/remediation/remediation.ts';
import { createClusterState } from '../../diagnosis/model/cluster-state/cluster-state.ts';
import { findCondition } from '../../diagnosis/model/pods/pod-state.ts';
import { listAutoscalers } from '../../diagnosis/model/scaling/autoscalers.ts';
import type { ClusterState } from '../../diagnosis/model/types.ts';
import { verificationKinds } from '../../diagnosis/model/workloads/kinds.ts';
import { getNamespaceHealth } from './namespace-health.ts';
import { getRolloutStatus } from './rollout.ts';

/**
 * Captures the health of the workload and its namespace just before execution.
 *
 * @throws MendgateError `Unavailable` on any evidence gap, because every check would pass against an empty baseline;
 * `Unprocessable` if the workload does not exist.
 */
export function captureBaseline(
  record: ClusterStateRecord,
  precondition: Precondition,
  longestGapSeconds: number,
): Baseline {
  const clusterState = createClusterState(record);
  const lookup = getRolloutStatus(clusterState, precondition.object);
  const hint = `Make sure that ${verificationKinds.join(', ')} can be listed in the namespace, then retry.`;
  if (lookup.is === 'unknown')
    throw new MendgateError('Unavailable', `cannot capture a baseline: ${lookup.reason}`, hint);
  if (lookup.is === 'absent')
    throw new MendgateError(
      'Unprocessable',
      `cannot capture a baseline: ${precondition.object.kind} ${precondition.object.name} does not exist`,
      'Diagnose again.',
    );
  const namespaceHealth = getNamespaceHealth(clusterState, precondition.object, lookup.rollout.labels);
  if (namespaceHealth.is === 'unknown')
    throw new MendgateError('Unavailable', `cannot capture a baseline: ${namespaceHealth.reason}`, hint);
  return {
    at: record.at,
    desired: lookup.rollout.desired,
    readyEndpoints: sumCounts(namespaceHealth.health.services),
    longestGapSeconds: Math.max(0, longestGapSeconds),
    neighbors: namespaceHealth.health.neighbors,
  };
}

/** Adds up the values of a map of counts. */
export const sumCounts = (counts: Record<string, number>): number => Object.values(counts).reduce((a, b) => a + b, 0);

/**
 * Lowers the baseline if an active HorizontalPodAutoscaler scaled the workload down, which is normal after recovery.
 * Expected endpoints shrink in proportion, so a Service that lost all endpoints is still detected.
 */
export function adjustForAutoscaling(
  baseline: Baseline,
  clusterState: ClusterState,
  target: Target,
  desired: number,
): Baseline {
  if (desired <= 0 || desired >= baseline.desired) return baseline;
  const isAutoscaled = listAutoscalers(clusterState, target).some(
    ({ status }) =>
      status?.desiredReplicas === desired && findCondition(status.conditions, 'ScalingActive')?.status === 'True',
  );
  if (!isAutoscaled) return baseline;
  return { ...baseline, desired, readyEndpoints: Math.floor((baseline.readyEndpoints * desired) / baseline.desired) };
}
