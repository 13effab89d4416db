import * as z from 'zod';
import { MendgateError } from '../../../../../contracts/common/errors.ts';
import type { KubeObject } from '../../../../../contracts/kubernetes/core.ts';
import type { Usage } from '../../../../../contracts/learning/episode.ts';
import type { Target } from '../../../../../contracts/remediation/plan.ts';
import { listWorkloadPods } from '../../../../actions/workloads/workload.ts';
import { findPodProblem } from '../../../../evidence/cluster/pods/health.ts';
import { findCondition, isReady } from '../../../../evidence/cluster/pods/pod-state.ts';
import { getContainerUsage } from '../../../../evidence/cluster/pods/resources.ts';
import { listAutoscalers } from '../../../../evidence/cluster/scaling/autoscalers.ts';
import { verificationKinds } from '../../../../evidence/cluster/workloads/kinds.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { getNamespaceHealth } from './namespace-health.ts';
import { getRolloutStatus } from './rollout.ts';

/** The size of a workload just before execution, which verification compares against. */
export const Baseline = z.strictObject({
  desired: z.int(),
  readyEndpoints: z.int(),
});
export type Baseline = z.infer<typeof Baseline>;

/**
 * Captures the health of the workload just before execution.
 *
 * @param isRedirected - Whether a Service is about to get other endpoints. The workload need not keep its endpoints.
 * @throws MendgateError `Unavailable` on any evidence gap, because every check would pass against an empty baseline;
 * `Unprocessable` if the workload does not exist.
 */
export function captureBaseline(
  clusterState: ClusterState,
  target: Target,
  isRedirected?: (service: Target) => boolean,
): Baseline {
  const lookup = getRolloutStatus(clusterState, target);
  const hint = `Make sure that ${verificationKinds.join(', ')} can be listed in the namespace, then retry.`;
  if (lookup.is === 'unknown')
    throw new MendgateError('Unavailable', `cannot capture a baseline: ${lookup.reason}`, hint);
  if (lookup.is === 'absent')
    throw new MendgateError(
      'Unprocessable',
      `cannot capture a baseline: ${target.kind} ${target.name} does not exist`,
      'Diagnose again.',
    );
  const namespaceHealth = getNamespaceHealth(clusterState, target, lookup.rollout.labels);
  if (namespaceHealth.is === 'unknown')
    throw new MendgateError('Unavailable', `cannot capture a baseline: ${namespaceHealth.reason}`, hint);
  const kept = Object.entries(namespaceHealth.health.services).filter(
    ([name]) => !isRedirected?.({ kind: 'Service', namespace: target.namespace, name }),
  );
  return {
    desired: lookup.rollout.desired,
    readyEndpoints: sumCounts(Object.fromEntries(kept)),
  };
}

/** Counts the pods of all revisions that are ready, and not only between two crashes. */
export const countHealthyPods = (clusterState: ClusterState, workload: KubeObject): number =>
  listWorkloadPods(clusterState, workload).filter((pod) => isReady(pod) && !findPodProblem(pod, clusterState.at))
    .length;

/** Reads a workload's usage from metrics-server. Pods that are not ready do no work, so they are left out. */
export function measureUsage(clusterState: ClusterState, target: Target): Usage | null {
  const lookup = getRolloutStatus(clusterState, target);
  if (lookup.is !== 'found') return null;
  const samples = listWorkloadPods(clusterState, lookup.rollout.object)
    .filter(isReady)
    .flatMap((pod) =>
      pod.spec.containers.flatMap((container) => getContainerUsage(clusterState, pod, container) ?? []),
    );
  const getPeak = (field: keyof Usage) => {
    const values = samples.flatMap((sample) => sample[field] ?? []);
    return values.length === 0 ? null : Math.max(...values);
  };
  const [cpuCores, memoryBytes] = [getPeak('cpuCores'), getPeak('memoryBytes')];
  if (cpuCores === null || memoryBytes === null) return null;
  return { cpuCores, memoryBytes, memoryShare: getPeak('memoryShare') };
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
  // The size of a DaemonSet follows the nodes that it selects.
  return isAutoscaled || target.kind === 'DaemonSet' ? scaleBaseline(baseline, desired) : baseline;
}

/** Lowers the baseline for an intended scale-down. */
export function scaleBaseline(baseline: Baseline, desired: number): Baseline {
  if (desired >= baseline.desired) return baseline;
  return { desired, readyEndpoints: Math.floor((baseline.readyEndpoints * desired) / baseline.desired) };
}
