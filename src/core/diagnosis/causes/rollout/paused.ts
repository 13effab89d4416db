import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findPodProblem } from '../../../evidence/cluster/pods/health.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { matchesTemplate } from '../../../evidence/cluster/workloads/ownership.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { onWorkload } from '../fixes/workloads.ts';

/** Controllers such as Kruise Rollouts keep a Deployment paused and manage its pods directly. */
const isManagedByRolloutController = ({ metadata }: KubeObject): boolean =>
  Object.keys(metadata.annotations ?? {}).some((key) => /^(?:.{0,100}\.)?rollouts?\./.test(key));

/** A short pause to inspect the first new pods is normal. */
const pauseGraceSeconds = 300;

/** Detects a Deployment that was left paused before all pods were updated. */
export const rolloutPaused = defineCause({
  id: 'rollout.paused',
  title: 'DeploymentPaused: rollout is paused with pending changes',
  summary: 'has changes that are not rolled out because it is paused',
  kinds: ['Deployment'],
  requiredKinds: ['Deployment'],
  facts: {},
  recommendations: ['rollout.resume', 'workload.roll-back'],
  detect: forWorkload((cluster, view) => {
    const { spec, status } = view.object;
    if (spec.paused !== true || isManagedByRolloutController(view.object)) return { is: 'healthy' };
    // `updatedReplicas` reveals a pending change without comparing templates.
    const updated = status?.updatedReplicas ?? 0;
    const desired = spec.replicas ?? 1;
    if (updated >= desired) return { is: 'healthy' };
    const progress = findCondition(status?.conditions, 'Progressing');
    const age = ageSeconds(progress?.lastUpdateTime ?? progress?.lastTransitionTime, cluster.at);
    if (age !== undefined && age < pauseGraceSeconds) return { is: 'healthy' };
    const isDegraded = view.problems.length > 0 || view.shortfall !== undefined;
    return createFinding({
      view,
      confidence: isDegraded ? 'confirmed' : 'likely',
      evidence: [
        {
          from: citeObject({ ...view.object, kind: view.kind }),
          message: `is paused, and ${updated} of ${desired} pods run the newest template`,
        },
      ],
      facts: {},
      recommendations: [
        { id: 'rollout.resume', message: 'Resume the rollout' },
        { id: 'workload.roll-back', message: 'Roll back the pending change if the pause was intentional' },
      ],
    });
  }),
  fixes: [
    {
      action: 'rollout.resume',
      derive: onWorkload(({ cluster, pods, template }) => {
        // A rollout whose new pods fail was probably paused for that reason.
        const isFailing = pods.some(
          (pod) => matchesTemplate(template, pod) && findPodProblem(pod, cluster.at) !== undefined,
        );
        return isFailing
          ? undefined
          : { params: {}, source: 'state', reason: 'A change is waiting, and no pod that has it is failing.' };
      }),
    },
  ],
});
