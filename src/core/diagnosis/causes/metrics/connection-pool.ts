import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { createFinding } from '../../../evidence/finding.ts';
import {
  classifyDegradation,
  forDegradedWorkload,
  toMetricEvidence,
} from '../../../evidence/metrics/degraded-workload.ts';
import { listRelatedObjects } from '../../../evidence/metrics/related-objects.ts';
import { defineCause } from '../cause.ts';

/** Detects degraded workloads whose connection pool is saturated. */
export const connectionsExhausted = defineCause({
  id: 'workload.connections-exhausted',
  title: 'Connection pool is exhausted',
  summary: 'has no free connections in its pool',
  canComeFromRelease: () => true,
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
  facts: {},
  recommendations: ['workload.set-env', 'workload.restart'],
  detect: forDegradedWorkload((cluster, degraded) => {
    if (classifyDegradation(cluster, degraded) !== 'connections') return { is: 'healthy' };
    const { view, degradation, symptoms } = degraded;
    return createFinding({
      view,
      confidence: degradation.connections.length > 1 ? 'likely' : 'possible',
      evidence: [...toMetricEvidence(view, degradation.connections), ...toMetricEvidence(view, symptoms)],
      facts: {},
      causedBy: listRelatedObjects(cluster, view),
      recommendations: [
        {
          id: 'workload.set-env',
          message: `Increase the pool size of ${view.name}, keeping the total for all clients within the database's connection limit`,
        },
        { id: 'workload.restart', message: `Restart ${view.name} if it is leaking connections` },
      ],
    });
  }),
});
