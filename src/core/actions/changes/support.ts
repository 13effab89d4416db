import type { Deployment, Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatKind } from '../../../views/common/resource.ts';
import type { ActionContext, ActionRefusal, Write, WriteRule } from '../action.ts';
import { draftRestarts, type Restarts, restartedKinds } from '../consumers.ts';
import { describeRollout, findRolloutBlockers, keepsUnreadyPods } from '../workloads/template-action.ts';

/** The permission group that allows a write to each kind. */
export type GroupsByKind = Partial<Record<Kind, string>>;

/** Builds the rules for one write to each kind of target, and for the restarts after one to a ConfigMap. */
export function toRules(verb: 'patch' | 'create', groups: GroupsByKind): WriteRule[] {
  const rules = (Object.entries(groups) as [Kind, string][]).map(([kind, group]) => ({
    kind,
    verbs: [verb],
    group,
    target: kind,
  }));
  const group = groups.ConfigMap ?? 'configuration';
  return [
    ...rules,
    ...restartedKinds.map((kind): WriteRule => ({ kind, verbs: ['patch'], group, target: 'ConfigMap' })),
    { kind: 'Pod', verbs: ['delete'], group: 'workloads', target: 'ConfigMap' },
  ];
}

/** The kinds that link a ConfigMap to its consumers and their pods. */
export const consumerKinds: readonly Kind[] = [...restartedKinds, 'ReplicaSet', 'ControllerRevision'];

/** Drafts the restart of each consumer, and the deletion of the unready pods that a rollout would wait for. */
export function restartConsumers(
  { cluster, target }: ActionContext,
  consumers: readonly Deployment[],
  version: string,
): Restarts | ActionRefusal {
  const restarts = draftRestarts(consumers, `ConfigMap ${target.name}`, version);
  if ('refused' in restarts) return restarts;
  const writes = restarts.writes.map(
    (write): Write => ({ ...write, ...(keepsUnreadyPods(write.object) && { rollBackPods: true }) }),
  );
  const sentences = [restarts.solution];
  for (const consumer of consumers) {
    const blockers = findRolloutBlockers(cluster, consumer);
    if ('refused' in blockers) return blockers;
    writes.push(...blockers.map((object): Write => ({ verb: 'delete', object })));
    sentences.push(...describeRollout(consumer.kind, blockers));
  }
  return { writes, solution: sentences.join(' ') };
}

/** Leaves a write to a user if no grant can cover it. Only an action group covers a cluster-scoped kind. */
export const leaveUngrantable = ({ kind, metadata }: KubeObject, groups: GroupsByKind): Pick<Write, 'byUser'> =>
  metadata.namespace === undefined && !Object.hasOwn(groups, kind)
    ? { byUser: { reason: `${formatKind(kind)} is cluster-scoped, and a kind can be granted only in namespaces` } }
    : {};

/** Why a change cannot be undone exactly. Unlike after any other refusal, the rest of its release can still be undone. */
export interface Omission extends ActionRefusal {
  isOmission: true;
}

/** Refuses a change that cannot be undone exactly. `refused` says in words what a user can do instead. */
export const omit = (refused: string): Omission => ({ refused, isOmission: true });
