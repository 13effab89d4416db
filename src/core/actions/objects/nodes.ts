import * as z from 'zod';
import { Node } from '../../../contracts/kubernetes/cluster.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { describePendingDeletion, listFinalizers } from '../../../shared/kubernetes/dependents.ts';
import { findCondition, isActivePod, isReady } from '../../evidence/cluster/pods/pod-state.ts';
import {
  formatTaint,
  isConditionTaint,
  isControlPlaneTaint,
  isTerminationTaint,
} from '../../evidence/cluster/scheduling/taints.ts';
import { isBarePod } from '../../evidence/cluster/workloads/ownership.ts';
import { parsePods } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal, Write } from '../action.ts';
import { editObject, listKnown } from '../edit.ts';
import { ObjectName, readEditableTarget, readObject, toDraft } from './define.ts';
import { isNodeReady, listDrainablePods } from './disruption.ts';

const Names = z.array(ObjectName).min(1).max(250);
const nodeAction = { risk: 'high', group: 'nodes', rules: [{ kind: 'Node', verbs: ['patch'] }], reads: [] } as const;

const removalNote = 'PVCs are kept, and data in emptyDir volumes is lost.';

function readWorker(context: ActionContext): { object: Node } | ActionRefusal {
  const found = readEditableTarget(context, ['Node'], Node);
  if ('refused' in found) return found;
  const isControlPlane = Object.keys(found.object.metadata.labels ?? {}).some((key) => isControlPlaneTaint({ key }));
  return isControlPlane ? { refused: `${context.target.name} is a control plane node: change it manually` } : found;
}

const cordonNode = (node: Node): Write => ({
  ...editObject(node, (draft) => {
    draft.spec = { ...draft.spec, unschedulable: true };
  }),
  title: `Cordon node ${node.metadata.name}`,
});

const cordon: Action = {
  ...nodeAction,
  id: 'node.cordon',
  title: 'Cordon a node',
  params: z.strictObject({}),
  build(_params, context) {
    const found = readWorker(context);
    if ('refused' in found) return found;
    const summary = {
      title: `Cordon node ${context.target.name}`,
      solution: 'No new pods are scheduled there. The node still needs repair or replacement.',
    };
    return toDraft(summary, [cordonNode(found.object)]);
  },
};

const Uncordon = z.strictObject({
  nodes: Names,
  /** A taint to remove too, as `key=value:Effect`. */
  taint: z.string().max(400).optional(),
});

const uncordon: Action<z.infer<typeof Uncordon>> = {
  ...nodeAction,
  id: 'node.uncordon',
  title: 'Uncordon nodes or remove a taint',
  changesRelatedObjects: true,
  params: Uncordon,
  build({ nodes, taint }, { cluster }) {
    const writes: Write[] = [];
    for (const name of new Set(nodes)) {
      const node = readObject(cluster, { kind: 'Node', name }, Node);
      if (node === undefined || !canAcceptPods(node))
        return { refused: `node ${name} is unhealthy or is being removed` };
      const removed = node.spec?.taints?.find((item) => formatTaint(item) === taint);
      if (removed && (isConditionTaint(removed) || isControlPlaneTaint(removed)))
        return { refused: `the cluster manages the taint ${taint}` };
      writes.push(editObject(node, (draft) => makeSchedulable(draft, taint)));
    }
    const title = `${taint === undefined ? 'Uncordon' : `Remove the taint ${taint} from`} ${nodes.join(', ')}`;
    return toDraft(
      {
        title,
        solution:
          'Pending pods can then be scheduled there, and stay after a rollback. Reject this plan if maintenance is in progress.',
      },
      writes,
    );
  },
};

/** Whether a node is ready and not about to be removed. */
export const canAcceptPods = (node: Node): boolean =>
  isNodeReady(node) && !node.metadata.deletionTimestamp && !node.spec?.taints?.some(isTerminationTaint);

/** Removes fields instead of emptying them, as the API server does, so that the rollback finds what it expects. */
function makeSchedulable({ spec }: Node, taint: string | undefined): void {
  if (!spec) return;
  delete spec.unschedulable;
  if (taint === undefined) return;
  spec.taints = (spec.taints ?? []).filter((item) => formatTaint(item) !== taint);
  if (spec.taints.length === 0) delete spec.taints;
}

const Drain = z.strictObject({
  /** Limits the drain to these pods. */
  only: z.strictObject({ namespace: ObjectName, pods: Names }).optional(),
});

const drain: Action<z.infer<typeof Drain>> = {
  ...nodeAction,
  id: 'node.drain',
  title: 'Drain a node',
  risk: 'critical',
  rules: [...nodeAction.rules, { kind: 'Pod', verbs: ['evict'] }],
  reads: [],
  params: Drain,
  build({ only }, context) {
    const { cluster, target } = context;
    const found = readWorker(context);
    if ('refused' in found) return found;
    const pods = (listDrainablePods(cluster, target.name) ?? []).filter(
      ({ metadata }) =>
        only === undefined || (metadata.namespace === only.namespace && only.pods.includes(metadata.name)),
    );
    if (pods.length === 0) return { refused: `found no pods to evict from node ${target.name}` };
    const summary = {
      title: `Cordon node ${target.name} and evict ${pods.length} of its pods`,
      solution: `${removalNote} The node still needs repair or replacement.`,
    };
    return toDraft(summary, [cordonNode(found.object), { verb: 'evict', object: found.object, pods }]);
  },
};

/** Defines an action that removes pods in the target's namespace. Their controller, if they have one, replaces them. */
function definePodRemoval(verb: 'evict' | 'delete', title: string): Action<{ pods: string[] }> {
  return {
    id: `pod.${verb}`,
    title,
    risk: 'low',
    group: 'pods',
    rules: [{ kind: 'Pod', verbs: [verb] }],
    reads: [],
    params: z.strictObject({ pods: Names }),
    build({ pods: names }, { cluster, target }) {
      const named = parsePods(listKnown(cluster, 'Pod', target.namespace)).valid.filter(({ metadata }) =>
        names.includes(metadata.name),
      );
      const terminating = named.filter(({ metadata }) => metadata.deletionTimestamp);
      if (verb === 'delete' && terminating.length === names.length) return draftForcedDeletion(cluster, terminating);
      if (terminating[0] !== undefined)
        return { refused: `pod ${terminating[0].metadata.name} ${describePendingDeletion(terminating[0])}` };
      // A pod that has ended can still hold a name or a claim. Its controller, if it has one, has already replaced it.
      const pods = named.filter((pod) => isActivePod(pod) || isBarePod(pod));
      if (pods.length !== names.length)
        return { refused: `not all of the pods ${names.join(', ')} still exist: diagnose again` };
      if (verb === 'delete' && pods.some(isReady))
        return { refused: 'deleting a ready pod would bypass its PodDisruptionBudget: use pod.evict' };
      const summary = {
        title: `${verb === 'evict' ? 'Evict' : 'Delete'} pod ${names.join(', ')}`,
        solution: removalNote,
      };
      return toDraft(
        summary,
        pods.map((object) => ({ verb, object })),
      );
    },
  };
}

/** The kubelet of an unreachable node never confirms that a pod has stopped, so the pod stays, and keeps its name. */
function draftForcedDeletion(cluster: ClusterState, pods: readonly Pod[]): ActionDraft | ActionRefusal {
  for (const pod of pods) {
    const state = `pod ${pod.metadata.name} ${describePendingDeletion(pod)}`;
    if (listFinalizers(pod).length > 0) return { refused: `${state}, and force does not remove a finalizer` };
    const node = readObject(cluster, { kind: 'Node', name: pod.spec.nodeName ?? '' }, Node);
    if (findCondition(node?.status?.conditions, 'Ready')?.status !== 'Unknown')
      return { refused: `${state}, and its node is not known to be unreachable, so its kubelet must stop it` };
  }
  const summary = {
    title: `Delete pod ${pods.map(({ metadata }) => metadata.name).join(', ')} by force`,
    solution: 'Its node is unreachable, so the pod stays until the node is removed or the pod is deleted by force.',
  };
  const byUser = { reason: 'only a user can make sure that the pod no longer runs on its unreachable node' };
  return toDraft(
    summary,
    pods.map((object) => ({
      verb: 'delete',
      object,
      title: `Delete pod ${object.metadata.name} by force`,
      isForced: true,
      byUser,
    })),
  );
}

/** The actions that change where pods run, or replace them. */
export const nodeActions: readonly Action[] = [
  cordon,
  uncordon,
  drain,
  definePodRemoval('evict', 'Evict a pod'),
  definePodRemoval('delete', 'Delete an unready pod so that its controller recreates it'),
];
