import * as z from 'zod';
import type { Container, KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { joinSentences } from '../../../text/text.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { type RecommendedActionId, recommendedActions } from '../../../views/diagnosis/recommended-actions.ts';
import { findContainer } from '../../evidence/cluster/configuration/environment.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { isOwner } from '../../evidence/cluster/workloads/ownership.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal, Write } from '../action.ts';
import { diffFields, listKnown } from '../edit.ts';
import {
  findWorkload,
  getTemplatePath,
  listAllContainers,
  listWorkloadPods,
  templateKinds,
  type Workload,
} from './workload.ts';

/** The name of a Kubernetes object, container, volume or key. */
export const ObjectName = z.string().regex(/^[\w.-]{1,253}$/, 'must be a Kubernetes name');

/** The text for an edit. */
export interface EditDescription {
  title: string;
  /** What neither the title nor the diff says. */
  solution?: string;
}

/** An action's context with the workload, and the copy of its pod template to edit. */
export interface EditContext extends ActionContext {
  workload: Workload;
  template: PodTemplate;
}

interface TemplateAction<P, C> extends Pick<Action<P>, 'params'> {
  id: RecommendedActionId;
  edit(params: P, context: C): EditDescription | ActionRefusal;
}

/** Defines an action that edits the pod template of any kind of workload, and gets the change to the failing pods. */
export function defineTemplateAction<P>({ id, params, edit }: TemplateAction<P, EditContext>): Action<P> {
  return {
    id,
    ...recommendedActions[id],
    group: 'workloads',
    rules: [
      ...templateKinds.map((kind) => ({ kind, verbs: ['patch'] as const })),
      { kind: 'Pod', verbs: ['delete'] },
      { kind: 'Job', verbs: ['delete'] },
    ],
    reads: [],
    params,
    build: (values, context) => buildTemplateDraft(context, (editContext) => edit(values, editContext)),
  };
}

/** Defines a template action on the container that its `container` parameter names. */
export function defineContainerAction<P extends { container: string }>(
  action: TemplateAction<P, EditContext & { container: Container }>,
): Action<P> {
  return defineTemplateAction({
    ...action,
    edit(params, context) {
      const container = findContainer(context.template, params.container);
      if (container !== undefined) return action.edit(params, { ...context, container });
      const names = listAllContainers(context.template).map(({ name }) => name);
      return {
        refused: `the pod template of ${context.target.name} has no container ${params.container}: if it is injected, change the injector's configuration; otherwise name one of its containers (${names.join(', ')})`,
      };
    },
  });
}

/** Names a container in a title. The name of its workload is enough if the container is the only or the main one. */
export const nameContainer = ({ name }: Container, template: EditContext['template'], workload: Target): string =>
  name === workload.name || listAllContainers(template).length === 1
    ? workload.name
    : `${workload.name} (container ${name})`;

/** Refuses a template change of a paused workload. */
export const refusePaused = (target: Target): ActionRefusal => ({
  refused: `the rollout of ${formatResource(target)} is paused, so no pod would get the change: resume it first`,
});

function buildTemplateDraft(
  context: ActionContext,
  edit: (context: EditContext) => EditDescription | ActionRefusal,
): ActionDraft | ActionRefusal {
  const { target, cluster } = context;
  const workload = findWorkload(context);
  if ('refused' in workload) return workload;
  if (workload.normalized.spec.paused === true) return refusePaused(target);
  const template = structuredClone(workload.template);
  const description = edit({ ...context, workload, template });
  if ('refused' in description) return description;
  const blockers = findRolloutBlockers(cluster, workload.object);
  if ('refused' in blockers) return blockers;
  const changes = diffFields(getTemplatePath(target.kind), workload.template, template);
  return {
    title: description.title,
    solution: joinSentences(description.solution, ...describeRollout(target.kind, blockers)),
    writes: [
      { verb: 'patch', object: workload.object, changes, rollBackPods: keepsUnreadyPods(workload.object) },
      ...blockers.map((object): Write => ({ verb: 'delete', object })),
    ],
  };
}

/** Whether a workload's controller leaves unready pods in place when their template changes. */
export const keepsUnreadyPods = ({ kind, spec }: KubeObject): boolean =>
  kind === 'StatefulSet' || asRecord(asRecord(spec).updateStrategy).type === 'OnDelete';

/**
 * Finds the failing pods or Jobs that the controller would not replace after the template changes.
 *
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback
 */
export function findRolloutBlockers(cluster: ClusterState, object: KubeObject): KubeObject[] | ActionRefusal {
  const { name } = object.metadata;
  if (object.kind === 'CronJob') return findBlockingJobs(cluster, object);
  const strategy = asRecord(asRecord(object.spec).updateStrategy);
  if (!keepsUnreadyPods(object)) return [];
  const pods = listWorkloadPods(cluster, object);
  const unready = pods.filter((pod) => !isReady(pod));
  if (strategy.type === 'OnDelete' && unready.length === 0 && pods.length > 0)
    return {
      refused: `${name} uses the OnDelete strategy and its pods are ready: change it and replace them manually`,
    };
  const partition = Number(asRecord(strategy.rollingUpdate).partition ?? 0);
  const excluded = (unready.length > 0 ? unready : pods).find(
    ({ metadata }) => Number(metadata.name.split('-').at(-1)) < partition,
  );
  if (excluded !== undefined)
    return {
      refused: `pod ${excluded.metadata.name} is below partition ${partition} and would not get the change: lower the partition first`,
    };
  return unready;
}

/** With `concurrencyPolicy: Forbid`, a Job whose pods cannot start prevents every later run. */
function findBlockingJobs(cluster: ClusterState, cronJob: KubeObject): KubeObject[] {
  if (asRecord(cronJob.spec).concurrencyPolicy !== 'Forbid') return [];
  const pods = listWorkloadPods(cluster, cronJob);
  if (pods.some(({ status }) => status?.phase !== 'Pending')) return [];
  return listKnown(cluster, 'Job', cronJob.metadata.namespace).filter((job) =>
    pods.some(({ metadata }) => isOwner(job, metadata.ownerReferences)),
  );
}

/** Says how a template change reaches the pods, if a rolling update does not do that. */
export function describeRollout(kind: string, blockers: readonly KubeObject[]): string[] {
  const names = blockers.map(({ metadata }) => metadata.name).join(', ');
  if (kind === 'Rollout') return ['Argo Rollouts applies the change with the steps and pauses of its strategy.'];
  if (kind === 'CronJob')
    return [
      names === ''
        ? 'The change applies from the next run.'
        : `Then delete Job ${names}, which cannot start and blocks the next run.`,
    ];
  return names === ''
    ? []
    : [`Then delete ${names}, because this ${kind} does not replace unready pods. PVCs are kept.`];
}
