import * as z from 'zod';
import type { Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { type RecommendedActionId, recommendedActions } from '../../../views/diagnosis/recommended-actions.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Action, ActionContext, ActionRefusal } from '../action.ts';
import { editObject, findTarget, listKnown } from '../edit.ts';
import { defineTemplateAction, type EditDescription, ObjectName } from './template-action.ts';
import { getRevisions } from './workload.ts';

/** Restores the pod template of an earlier revision, like `kubectl rollout undo`. */
export const rollBackWorkload = defineTemplateAction({
  id: 'workload.roll-back',
  params: z.strictObject({
    revision: z.int().min(0),
    /** The ReplicaSet, ControllerRevision or Job that holds the template. */
    replicaSet: ObjectName,
  }),
  edit({ revision: number, replicaSet }, { target, cluster, workload, template }) {
    const { current, earlier } = getRevisions(cluster, workload);
    const revision = [current, ...earlier].find((item) => item?.replicaSet === replicaSet);
    if (revision === undefined)
      return {
        refused: `revision ${number} (${replicaSet}) of ${target.name} no longer exists: fix the pod template manually`,
      };
    // The controller renumbers a revision on rollback, so a different number means that one has already happened.
    if (revision.number !== number)
      return { refused: `${replicaSet} is now revision ${revision.number}, not ${number}: diagnose again` };
    template.spec = structuredClone(revision.template.spec);
    // The controllers of these kinds add their own labels to each revision.
    if (target.kind !== 'CronJob' && target.kind !== 'Rollout') {
      template.metadata = structuredClone(revision.template.metadata);
      delete template.metadata?.labels?.['pod-template-hash'];
    }
    return {
      title: `Roll ${target.name} back to ${target.kind === 'CronJob' ? `the template of Job ${replicaSet}` : `revision ${number}`}`,
    };
  },
});

/** Replaces the pods with the workload's own rollout strategy, like `kubectl rollout restart`. */
export const restartWorkload = defineTemplateAction({
  id: 'workload.restart',
  params: z.strictObject({}),
  edit(_, { target, cluster, template }) {
    if (target.kind === 'CronJob')
      return { refused: 'a CronJob starts new pods for every run, so it cannot be restarted' };
    const annotations = { ...template.metadata?.annotations, 'kubectl.kubernetes.io/restartedAt': cluster.at };
    template.metadata = { ...template.metadata, annotations };
    return { title: `Restart ${target.name}` };
  },
});

interface SpecAction<P> extends Pick<Action<P>, 'params' | 'reads'> {
  id: RecommendedActionId;
  kinds: readonly Kind[];
  /** Returns the fields of `spec` to replace. An undefined value removes the field. */
  edit(params: P, context: ActionContext): (EditDescription & { spec: object }) | ActionRefusal;
}

function defineSpecAction<P>({ kinds, edit, ...action }: SpecAction<P>): Action<P> {
  return {
    ...action,
    ...recommendedActions[action.id],
    group: 'workloads',
    rules: kinds.map((kind) => ({ kind, verbs: ['patch'] })),
    build(params, context) {
      const { target } = context;
      if (!kinds.some((kind) => kind === target.kind))
        return { refused: `${action.id} does not support a ${target.kind}` };
      const found = findTarget(context);
      if ('refused' in found) return found;
      const result = edit(params, context);
      if ('refused' in result) return result;
      const { title, solution = '', spec } = result;
      const write = editObject(found.object, (draft) => {
        draft.spec = { ...asRecord(draft.spec), ...spec };
      });
      return { title, solution, writes: [write] };
    },
  };
}

/** Sets the replica count. */
export const scaleWorkload = defineSpecAction({
  id: 'workload.scale',
  kinds: ['Deployment', 'StatefulSet', 'Rollout'],
  reads: [],
  params: z.strictObject({ replicas: z.int().min(0).max(1000) }),
  edit: ({ replicas }, { target }) => ({
    title: `Scale ${target.name} to ${replicas} ${replicas === 1 ? 'replica' : 'replicas'}`,
    spec: { replicas },
  }),
});

/** Finds the HorizontalPodAutoscaler of a workload. */
export const findAutoscaler = (cluster: ClusterState, target: Target): KubeObject | undefined =>
  listKnown(cluster, 'HorizontalPodAutoscaler', target.namespace).find(({ spec }) => {
    const { kind, name } = asRecord(asRecord(spec).scaleTargetRef);
    return kind === target.kind && name === target.name;
  });

/** Resumes a rollout that a user paused. */
export const resumeRollout = defineSpecAction({
  id: 'rollout.resume',
  kinds: ['Deployment', 'Rollout'],
  reads: [],
  params: z.strictObject({}),
  edit: (_, { target }) => ({
    title: `Resume the rollout of ${target.name}`,
    spec: { paused: undefined },
  }),
});

/** Makes a Deployment stop old pods before it starts new ones, either all at once or one at a time. */
export const setStrategy = defineSpecAction({
  id: 'workload.set-strategy',
  kinds: ['Deployment'],
  reads: [],
  params: z.strictObject({ type: z.enum(['Recreate', 'RollingUpdate']) }),
  edit: ({ type }, { target }) =>
    type === 'Recreate'
      ? { title: `Switch ${target.name} to the Recreate strategy`, spec: { strategy: { type } } }
      : {
          title: `Replace the pods of ${target.name} one at a time, without a surge pod`,
          spec: { strategy: { type, rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } },
        },
});
