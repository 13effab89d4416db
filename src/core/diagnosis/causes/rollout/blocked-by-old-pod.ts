import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findPodProblem } from '../../../evidence/cluster/pods/health.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';
import { findSubjectView } from '../fixes/objects.ts';

/**
 * Detects a StatefulSet rollout that is blocked by an unhealthy pod of the old revision. The controller waits for that
 * pod to become ready, even if only the new revision would fix it.
 */
export const blockedByOldPod = defineCause({
  id: 'statefulset.blocked-by-old-pod',
  title: 'Unhealthy pod of an old revision blocks the StatefulSet rollout',
  summary: 'cannot roll out while an unhealthy pod of an old revision remains',
  kinds: ['StatefulSet'],
  requiredKinds: ['Pod'],
  facts: { updateRevision: z.string() },
  recommendations: ['pod.delete'],
  // The next pod has the same fault if the change that broke this one is still in effect.
  canComeFromRelease: () => true,
  detect: forWorkload((cluster, view) => {
    const problems = view.olderPods.flatMap((pod) => findPodProblem(pod, cluster.at) ?? []);
    const [first] = problems;
    if (first === undefined) return { is: 'healthy' };
    const { updateRevision } = (view.object.status ?? {}) as { updateRevision?: string };
    const parallel = view.object.spec.podManagementPolicy === 'Parallel';
    return createFinding({
      view,
      confidence: parallel ? 'possible' : 'confirmed',
      evidence: [
        { from: citeObject(first.pod), message: `runs an old revision: ${first.message}` },
        {
          from: citeObject({ ...view.object, kind: view.kind }),
          message: `update revision is ${updateRevision}, ${view.pods.length} of ${view.object.spec.replicas ?? 1} pods are updated`,
        },
      ],
      facts: { updateRevision: updateRevision ?? '' },
      recommendations: [
        {
          id: 'pod.delete',
          message: `Delete pod ${first.pod.metadata.name} to recreate it from the current template; its volumes are retained`,
          params: { pods: [first.pod.metadata.name] },
        },
      ],
      pods: problems.map(({ pod }) => pod),
    });
  }),
  fixes: [
    {
      action: 'pod.delete',
      derive: (context) => {
        const view = findSubjectView(context);
        if (view === undefined || view.problems.length > 0) return undefined;
        // A pod below the partition is recreated from the old revision.
        const partition = Number(asRecord(asRecord(view.object.spec.updateStrategy).rollingUpdate).partition ?? 0);
        const pods = view.olderPods
          .filter((pod) => !isReady(pod) && findPodProblem(pod, context.cluster.at) !== undefined)
          .map(({ metadata }) => metadata.name)
          .filter((name) => Number(name.split('-').at(-1)) >= partition);
        return pods.length === 0
          ? undefined
          : {
              params: { pods },
              source: 'state',
              reason: 'The template has changed, but the controller does not replace a pod that is not ready.',
            };
      },
    },
  ],
});
