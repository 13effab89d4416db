import * as z from 'zod';
import type { Quantity } from '../../../contracts/kubernetes/quantity.ts';
import { readObject } from '../../actions/objects/define.ts';
import { EditableQuota } from '../../actions/objects/limits.ts';
import { getQuotaUsagePerPod, listQuotaUsage } from '../../model/admission/quotas.ts';
import { listRejectedWorkloads } from '../../model/admission/rejections.ts';
import { createFinding, type Evidence } from '../../model/finding.ts';
import { listServingWorkloads } from '../../model/metrics/serving-workloads.ts';
import { listAutoscalers } from '../../model/scaling/autoscalers.ts';
import type { ClusterState } from '../../model/types.ts';
import type { WorkloadView } from '../../model/workloads/workload-view.ts';
import { defineCause } from '../cause.ts';
import { getLargestPodUsage, raiseToFit } from '../fixes/limits.ts';

/**
 * Detects a nearly full quota that would block the next rollout or autoscaler scale-up. Other full quotas are not
 * reported, because many are full by design.
 */
export const quotaNearlyFull = defineCause({
  id: 'quota.nearly-full',
  title: 'ResourceQuota is nearly full and will block the next rollout',
  category: 'symptom',
  kinds: ['ResourceQuota'],
  requiredKinds: ['Event', 'Pod'],
  facts: { resource: z.string() },
  recommendations: ['quota.set-limits', 'workload.set-resources'],
  detect(cluster, candidate) {
    const { namespace } = candidate.metadata;
    if (listRejectedWorkloads(cluster, namespace).length > 0) return { is: 'healthy' };
    for (const { resource, hard, remaining, evidence } of listQuotaUsage(candidate)) {
      const isNearlyFull = hard > 0n && remaining >= 0n && remaining * 10n <= hard;
      const blocked = isNearlyFull ? findBlockedWorkload(cluster, namespace, resource, remaining) : undefined;
      if (blocked === undefined) continue;
      return createFinding({
        view: candidate,
        confidence: 0.7,
        evidence: [evidence, blocked],
        facts: { resource },
        recommendations: [
          { id: 'quota.set-limits', message: `Raise ${resource} before the next deployment` },
          { id: 'workload.set-resources', message: 'Or lower the requests of overprovisioned pods' },
        ],
      });
    }
    return { is: 'healthy' };
  },
  fixes: [
    {
      action: 'quota.set-limits',
      derive: ({ analysis, cluster }) => {
        const quota = readObject(cluster, analysis.object, EditableQuota);
        const getDemand = (resource: string) => getLargestPodUsage({ analysis, cluster }, resource);
        return quota && raiseToFit(quota, getDemand, 'This leaves room for one more pod of the largest workload.');
      },
    },
  ],
});

function findBlockedWorkload(
  cluster: ClusterState,
  namespace: string | undefined,
  resource: string,
  remaining: Quantity,
): Evidence | undefined {
  for (const { view } of listServingWorkloads(cluster, namespace)) {
    if (view === undefined || getQuotaUsagePerPod(view.template, resource) <= remaining) continue;
    const from = `${view.kind.toLowerCase()}/${view.namespace ?? ''}/${view.name}`;
    if (view.kind === 'Deployment' && !allowsUnavailablePod(view))
      return { from, message: 'needs a surge pod for rolling updates, which would exceed the quota' };
    const [autoscaler] = listAutoscalers(cluster, view);
    if (autoscaler !== undefined && (autoscaler.status?.currentReplicas ?? 0) < (autoscaler.spec.maxReplicas ?? 0))
      return {
        from,
        message: `can autoscale to ${autoscaler.spec.maxReplicas} pods, but one more would exceed the quota`,
      };
  }
  return undefined;
}

/** Whether the strategy can remove a pod before creating its replacement. A `maxUnavailable` percentage rounds down. */
function allowsUnavailablePod({ object }: WorkloadView): boolean {
  const { strategy, replicas = 1 } = object.spec as { strategy?: RolloutStrategy | null; replicas?: number };
  if (strategy?.type === 'Recreate') return true;
  const maxUnavailable = strategy?.rollingUpdate?.maxUnavailable ?? '25%';
  const percent = /^(\d{1,3})%$/.exec(String(maxUnavailable));
  return percent === null ? Number(maxUnavailable) >= 1 : Math.floor((replicas * Number(percent[1])) / 100) >= 1;
}
interface RolloutStrategy {
  type?: string;
  rollingUpdate?: { maxUnavailable?: string | number } | null;
}
