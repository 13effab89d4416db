import * as z from 'zod';
import type { CauseId } from '../../../contracts/diagnosis/facts.ts';
import { type Deployment, type KubeObject, type PodTemplate, ReplicaSet } from '../../../contracts/kubernetes/core.ts';
import { type Action, formatKubectl, parseCauseFacts } from './action.ts';
import { diffPodTemplates } from './template-diff.ts';
import { findPatchableWorkload } from './workload.ts';

const Params = z.strictObject({ revision: z.int().min(0), replicaSet: z.string().min(1) });
type Params = z.infer<typeof Params>;
const causes = ['pod.variable-missing', 'workload.bad-revision', 'pod.image-not-found'] as const satisfies CauseId[];

/** Restores the pod template of a Deployment's last healthy revision, like `kubectl rollout undo`. */
export const rollBackWorkload: Action<Params> = {
  id: 'workload.roll-back',
  title: 'Roll back a workload to its last healthy revision',
  risk: 'medium',
  writes: ['Deployment'],
  causes,
  params: Params,

  propose(analysis) {
    const cause = causes.find((id) => id === analysis.cause.id);
    const parsed = cause === undefined ? undefined : parseCauseFacts(analysis, cause);
    if (parsed !== undefined && 'refused' in parsed) return parsed;
    const lastGood = parsed?.facts.lastGood ?? analysis.lastGood;
    if (lastGood === undefined) return { refused: 'there is no known healthy revision to roll back to' };
    return { params: { revision: lastGood.number, replicaSet: lastGood.replicaSet } };
  },

  computeChanges(params, target, objects) {
    const found = findPatchableWorkload(target, objects);
    if ('refused' in found) return found;
    const template = findRevisionTemplate(params, found.workload, objects);
    if ('refused' in template) return template;
    const changes = diffPodTemplates(found.workload.spec.template, template.template);
    if (changes.length === 0)
      return { refused: `${target.name} already runs revision ${params.revision}: diagnose again` };
    return { computeChanges: changes };
  },

  describe: (params, target) => ({
    title: `Roll ${target.name} back to revision ${params.revision}`,
    solution: `Restore the pod template from ReplicaSet ${params.replicaSet} (revision ${params.revision}), the last healthy revision.`,
    preview: formatKubectl(
      target,
      'rollout',
      'undo',
      `${target.kind.toLowerCase()}/${target.name}`,
      `--to-revision=${params.revision}`,
    ),
  }),
};

/** Returns the revision's pod template without the `pod-template-hash` label. */
function findRevisionTemplate(
  params: Params,
  workload: Deployment,
  objects: readonly KubeObject[],
): { template: PodTemplate } | { refused: string } {
  const found = objects.find(
    ({ kind, metadata }) =>
      kind === 'ReplicaSet' &&
      metadata.name === params.replicaSet &&
      metadata.namespace === workload.metadata.namespace,
  );
  if (found === undefined)
    return {
      refused: `ReplicaSet ${params.replicaSet} (revision ${params.revision}) no longer exists: fix the pod template manually`,
    };
  const parsed = ReplicaSet.safeParse(found);
  if (!parsed.success)
    return { refused: `ReplicaSet ${params.replicaSet} cannot be parsed: fix the pod template manually` };
  const isOwned = (parsed.data.metadata.ownerReferences ?? []).some(
    (owner) =>
      owner.kind === 'Deployment' &&
      (owner.uid === undefined ? owner.name === workload.metadata.name : owner.uid === workload.metadata.uid),
  );
  if (!isOwned)
    return { refused: `ReplicaSet ${params.replicaSet} does not belong to ${workload.metadata.name}: diagnose again` };
  // The controller renumbers a ReplicaSet on rollback, so a different number means that one has already happened.
  const revision = parsed.data.metadata.annotations?.['deployment.kubernetes.io/revision'];
  if (revision !== undefined && revision !== String(params.revision))
    return {
      refused: `ReplicaSet ${params.replicaSet} is now revision ${revision}, not ${params.revision}: diagnose again`,
    };
  const template = structuredClone(parsed.data.spec.template);
  if (template.metadata?.labels) delete template.metadata.labels['pod-template-hash'];
  return { template };
}
