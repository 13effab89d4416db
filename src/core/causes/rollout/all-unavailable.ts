import * as z from 'zod';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { ageSeconds, findCondition, isReady } from '../../model/pods/pod-state.ts';
import { forWorkload, type WorkloadView } from '../../model/workloads/workload-view.ts';
import { defineCause } from '../cause.ts';
import { rollBack } from '../fixes/rollback.ts';

const graceSeconds = 120;

/** Detects an outage in which `maxUnavailable` allowed every old pod to be removed and no new pod is ready. */
export const rolloutAllUnavailable = defineCause({
  id: 'rollout.all-unavailable',
  title: 'Rollout removed all old pods and no new pod is ready',
  kinds: ['Deployment'],
  requiredKinds: ['Deployment', 'ReplicaSet', 'Pod'],
  facts: { rule: z.string() },
  recommendations: ['workload.roll-back', 'workload.set-strategy'],
  detect: forWorkload((cluster, view) => {
    const rule = describeUnsafeStrategy(view);
    if (rule === undefined || view.earlier.length === 0 || view.pods.length === 0) return { is: 'healthy' };
    if ([...view.pods, ...view.olderPods].some(isReady)) return { is: 'healthy' };
    const available = findCondition(view.object.status?.conditions, 'Available');
    if (available?.status !== 'False' || (ageSeconds(available.lastTransitionTime, cluster.at) ?? 0) < graceSeconds)
      return { is: 'healthy' };
    const from = formatObjectRef({ ...view.object, kind: view.kind });
    return createFinding({
      view,
      confidence: 0.78,
      evidence: [
        { from, message: `${rule}; none of ${view.pods.length} new pods is ready, and no old pods remain` },
        { from, message: `Available=False since ${available.lastTransitionTime}` },
      ],
      facts: { rule },
      recommendations: [
        { id: 'workload.roll-back', message: 'Roll back to the previous revision', params: { revision: 0 } },
        { id: 'workload.set-strategy', message: 'Then set maxUnavailable and maxSurge to 25%' },
      ],
      pods: view.pods,
    });
  }),
  fixes: [rollBack('any')],
});

function describeUnsafeStrategy({ object: { spec } }: WorkloadView): string | undefined {
  const { strategy } = spec as { strategy?: { rollingUpdate?: { maxUnavailable?: unknown } | null } | null };
  const maxUnavailable = strategy?.rollingUpdate?.maxUnavailable;
  const replicas = spec.replicas ?? 1;
  const coversAllReplicas = typeof maxUnavailable === 'number' ? maxUnavailable >= replicas : maxUnavailable === '100%';
  return coversAllReplicas ? `maxUnavailable is ${String(maxUnavailable)} of ${replicas}` : undefined;
}
