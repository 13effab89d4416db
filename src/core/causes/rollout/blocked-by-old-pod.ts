import { createFinding, formatObjectRef, formatPodRef } from '../../model/finding.ts';
import { findPodProblem } from '../../model/pods/health.ts';
import type { Analyzer } from '../../model/types.ts';
import { forWorkload } from '../../model/workloads/workload-view.ts';

/**
 * Detects a StatefulSet rollout that is blocked by an unhealthy pod of the old revision. The controller waits for that
 * pod to become ready, even if only the new revision would fix it.
 */
export const blockedByOldPod: Analyzer & { id: 'statefulset.blocked-by-old-pod' } = {
  id: 'statefulset.blocked-by-old-pod',
  title: 'Unhealthy pod of an old revision blocks the StatefulSet rollout',
  version: 1,
  failureModes: [53],
  kinds: ['StatefulSet'],
  requiredKinds: ['Pod'],
  recommendations: ['pod.delete'],
  analyze: forWorkload((cluster, view) => {
    const problems = view.olderPods.flatMap((pod) => findPodProblem(pod, cluster.at) ?? []);
    const [first] = problems;
    if (first === undefined) return { is: 'healthy' };
    const { updateRevision } = (view.object.status ?? {}) as { updateRevision?: string };
    const parallel = view.object.spec.podManagementPolicy === 'Parallel';
    return createFinding(blockedByOldPod, cluster, {
      view,
      confidence: parallel ? 0.7 : 0.9,
      evidence: [
        { from: formatPodRef(first.pod), message: `runs an old revision: ${first.message}` },
        {
          from: formatObjectRef({ ...view.object, kind: view.kind }),
          message: `update revision is ${updateRevision}, ${view.pods.length} of ${view.object.spec.replicas ?? 1} pods are updated`,
        },
      ],
      facts: { updateRevision: updateRevision ?? '' },
      recommendations: [
        {
          id: 'pod.delete',
          message: `Delete pod ${first.pod.metadata.name} to recreate it from the current template; its volumes are retained`,
          params: { pod: first.pod.metadata.name },
        },
      ],
      pods: problems.map(({ pod }) => pod),
    });
  }),
};
