// Evictions, deletions and cordons that the rest of the cluster cannot absorb.

import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { PodDisruptionBudget } from '../../../../contracts/kubernetes/workloads.ts';
import { getPodOwner, isDaemonOrStaticPod } from '../../../evidence/cluster/nodes/node-pods.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { getPodConstraints } from '../../../evidence/cluster/scheduling/constraints.ts';
import { filterNodes } from '../../../evidence/cluster/scheduling/filters.ts';
import { listNodeInfos, type NodeInfo } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { isControlPlaneTaint } from '../../../evidence/cluster/scheduling/taints.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { matchesLabelSelector } from '../../../evidence/cluster/workloads/label-selector.ts';
import { isBarePod } from '../../../evidence/cluster/workloads/ownership.ts';
import { createListParser, parsePods } from '../../../evidence/state/parse.ts';
import { listKnown } from '../../edit.ts';
import { isNodeReady } from '../../objects/disruption.ts';
import { findObject, formatPod, isCordonedBy, listLastReadyPods, type PlanEffect } from '../effect.ts';
import { listRemovedPods } from '../effects/effects.ts';
import { adviseAgainst, confirmDanger, refuse, type SafetyRule } from '../rule.ts';

const parseBudgets = createListParser(PodDisruptionBudget);

const notRecreated: SafetyRule = {
  id: 'not-recreated',
  check: ({ plan, cluster }) =>
    // This includes a pod that has ended, which still has its logs.
    parsePods(listRemovedPods(plan).flatMap((pod) => findObject(cluster, pod)))
      .valid.filter((pod) => isBarePod(pod) || getPodOwner(pod).kind === 'Node')
      .flatMap((pod) =>
        confirmDanger(`nothing will recreate ${formatPod(pod)}, so its work and whatever it holds are lost for good`),
      ),
};

/** A dry run tests each eviction alone, so it would miss a plan that gets blocked halfway. */
const disruptionBudget: SafetyRule = {
  id: 'disruption-budget',
  check: ({ cluster, removed }) =>
    [...Map.groupBy(removed.filter(isReady), ({ metadata }) => metadata.namespace)].flatMap(([namespace, ready]) =>
      parseBudgets(listKnown(cluster, 'PodDisruptionBudget', namespace)).valid.flatMap(({ metadata, spec, status }) => {
        const needed = ready.filter((pod) => matchesLabelSelector(spec.selector, pod.metadata.labels)).length;
        const allowed = status?.disruptionsAllowed ?? 0;
        if (needed <= allowed) return [];
        return refuse(
          `PodDisruptionBudget ${namespace}/${metadata.name} allows ${allowed} of the ${needed} evictions: add replicas or drain manually`,
        );
      }),
    ),
};

/** Whether a node is not ready, or has a finding other than being cordoned or tainted. */
const isFaulty = ({ findings }: PlanEffect, { node }: NodeInfo): boolean =>
  !isNodeReady(node) ||
  findings.some(
    ({ object, cause }) =>
      object.kind === 'Node' &&
      object.name === node.metadata.name &&
      !['node.cordoned', 'node.unexpected-taint'].includes(cause.id),
  );

const isClosed = (effect: PlanEffect, { node }: NodeInfo): boolean => isCordonedBy(effect, node.metadata.name);

/** Simulates scheduling the pods of a drained node on the healthy ones, one after another. */
const rescheduling: SafetyRule = {
  id: 'rescheduling',
  check(effect) {
    const { cluster, removed } = effect;
    if (removed.length === 0) return [];
    const all = listNodeInfos(cluster) ?? [];
    const getSource = ({ spec }: Pod) => all.find(({ node }) => node.metadata.name === spec.nodeName)?.node;
    const moving = removed.filter((pod) => isCordonedBy(effect, pod.spec.nodeName) && !isDaemonOrStaticPod(pod));
    // Only a working kubelet confirms that a pod has stopped, which releases its name and volumes.
    const stuck = moving.find((pod) => {
      const source = getSource(pod);
      const isStateful = getPodOwner(pod).kind === 'StatefulSet' || listPvcReferences(pod).length > 0;
      return isStateful && source !== undefined && !isNodeReady(source);
    });
    if (stuck !== undefined)
      return refuse(`${formatPod(stuck)} cannot move until node ${stuck.spec.nodeName} is repaired or shut down`);
    let nodes = all.filter((info) => !isClosed(effect, info) && !isFaulty(effect, info));
    for (const pod of moving) {
      const results = filterNodes(cluster, pod, getPodConstraints(pod) ?? {}, nodes);
      const chosen = results.find(({ failures }) => failures.length === 0)?.nodeInfo;
      if (chosen === undefined)
        return adviseAgainst(`${formatPod(pod)} fits on no other node, so it stays down until capacity is added`);
      const moved = { ...pod, spec: { ...pod.spec, nodeName: chosen.node.metadata.name } };
      nodes = nodes.map((info) => (info === chosen ? { ...info, pods: [...(info.pods ?? []), moved] } : info));
    }
    return [];
  },
};

const remainingNodes: SafetyRule = {
  id: 'remaining-nodes',
  check(effect) {
    if (!effect.objects.some(({ before }) => before.kind === 'Node')) return [];
    const workers = (listNodeInfos(effect.cluster) ?? []).filter(
      ({ node }) => !node.spec?.taints?.some(isControlPlaneTaint),
    );
    // Closing a node that is not ready takes nothing away.
    const name = workers.find((info) => isClosed(effect, info) && isNodeReady(info.node))?.node.metadata.name;
    if (name === undefined) return [];
    const others = workers.filter((info) => !isClosed(effect, info));
    const down = others.filter((info) => isFaulty(effect, info));
    const left = others.filter((info) => !down.includes(info) && !info.node.spec?.unschedulable).length;
    if (left === 0) return adviseAgainst(`${name} is the last node that accepts pods`);
    const serving = effect.removed.filter(isReady);
    const last = listLastReadyPods(effect);
    const isSameApplication = ({ pods = [] }: NodeInfo) =>
      pods.some(
        (pod) => !isDaemonOrStaticPod(pod) && last.some((own) => own.metadata.namespace === pod.metadata.namespace),
      );
    // In a large cluster, some node is always down.
    const other = left <= workers.length / 2 ? down[0] : down.find(isSameApplication);
    if (other === undefined || serving.length === 0) return [];
    return adviseAgainst(
      `${name} still runs ready pods while node ${other.node.metadata.name} is failing, and draining it would leave ${left} of ${workers.length} nodes: repair ${other.node.metadata.name} first`,
    );
  },
};

/** The rules about removing pods and closing nodes. */
export const evictionRules = [notRecreated, disruptionBudget, rescheduling, remainingNodes];
