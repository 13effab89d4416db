import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import { AnyKind, type Deployment, type KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatKind, formatResource } from '../../../views/common/resource.ts';
import { getManifest } from '../../evidence/changes/desired-state.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { findResourceManager } from '../../evidence/cluster/resource-manager.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { ActionContext, ActionDraft, ActionRefusal } from '../action.ts';
import { listConsumers, listReferences } from '../consumers.ts';
import { toDraft } from '../objects/define.ts';
import { listWorkloadPods, templateKinds } from '../workloads/workload.ts';
import { type GroupsByKind, leaveUngrantable, omit, restartConsumers, toRules } from './support.ts';

/** Creating a kind also allows deleting it, so a kind that no other action creates has a group of its own. */
const groups: GroupsByKind = {
  Service: 'missing-objects',
  ServiceAccount: 'missing-objects',
  NetworkPolicy: 'network-policies',
  ...Object.fromEntries(templateKinds.map((kind) => [kind, 'recreate-workloads'])),
  ConfigMap: 'recreate-configuration',
  Ingress: 'recreate-routes',
  HTTPRoute: 'recreate-routes',
  HorizontalPodAutoscaler: 'recreate-limits',
  PodDisruptionBudget: 'recreate-limits',
  ResourceQuota: 'recreate-limits',
  LimitRange: 'recreate-limits',
};

/** The writes of a recreation, by the kind of its target. */
export const recreationRules = toRules('create', groups);

/** Drafts the creation of the target from its last recorded state. */
export function draftRecreation(manifest: KubeObject, context: ActionContext): ActionDraft | ActionRefusal {
  const { target } = context;
  const object = getManifest(manifest);
  const refusal = findObstacle(manifest, object, context);
  if (refusal !== undefined) return refusal;
  const title = `Recreate ${formatKind(target.kind)} ${target.name}`;
  const solution = 'Create it from its last recorded state.';
  const runner = hasPlaceholder(object)
    ? {
        byUser: { reason: 'some of its values look like secrets, so they were not recorded and must be entered again' },
      }
    : leaveUngrantable(object, groups);
  const write = { verb: 'create', object, isRecreation: true, ...runner } as const;
  if (target.kind !== 'ConfigMap') return toDraft({ title, solution }, [write]);
  const consumers = listConsumers(context).filter((consumer) => needsRestart(context, consumer));
  const restarts = restartConsumers(context, consumers, JSON.stringify(object.data));
  if ('refused' in restarts) return restarts;
  return toDraft({ title, solution: `${solution} ${restarts.solution}` }, [write, ...restarts.writes]);
}

/**
 * Ready pods that require the ConfigMap started before it was deleted, so they have its values. They are left alone,
 * because after a rollback their replacements could not start.
 */
function needsRestart({ cluster, target }: ActionContext, consumer: Deployment): boolean {
  const pods = listWorkloadPods(cluster, consumer);
  const isOptional = listReferences(consumer.spec, target.name).every(({ optional }) => optional === true);
  return isOptional || pods.length === 0 || !pods.every(isReady);
}

function findObstacle(
  manifest: KubeObject,
  object: KubeObject,
  { cluster, target }: ActionContext,
): ActionRefusal | undefined {
  const label = formatResource(target);
  if (toObjectKey(manifest) !== toTargetKey(target))
    return { refused: `the manifest is not that of ${label}: diagnose again` };
  const kind = AnyKind.safeParse(target.kind).data;
  if (kind === undefined) return omit(`the API group of ${label} was not recorded: apply its manifest yourself`);
  const found = cluster.get({ kind, namespace: target.namespace, name: target.name });
  if (found.is === 'found') return { refused: `${label} exists again: diagnose again` };
  if (kind === 'PersistentVolumeClaim')
    return omit(
      `a new ${label} would not have the data of the deleted one: bind its retained volume, or restore a backup`,
    );
  // Only its kubelet can register a node, and a namespace is deleted with everything in it.
  if (kind === 'Node' || kind === 'Namespace')
    return omit(
      `a new ${label} would be empty: ${kind === 'Node' ? 'restart its kubelet, or replace the machine' : 'deploy its applications again'}`,
    );
  const manager = findResourceManager(manifest);
  const canRestoreInGit = findResourceManager(object)?.isGitOps && !hasPlaceholder(object);
  if (manager?.reverts && !canRestoreInGit)
    return omit(`${label} was managed by ${manager.name}, which would remove it again: restore it at the source`);
  // A snapshot never shows that an object of another kind is absent. Its creation fails if it is not.
  const isUnread = found.is === 'unknown' && isKnownKind(kind);
  return isUnread ? { refused: `${label} could not be read: ${found.reason}` } : undefined;
}
