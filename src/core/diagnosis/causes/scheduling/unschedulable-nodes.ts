import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import type { UnavailableNode } from '../../../evidence/cluster/scheduling/blockers.ts';
import { findControllersForKey } from '../../../evidence/cluster/scheduling/key-controllers.ts';
import { listNodeInfos } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { formatTaint } from '../../../evidence/cluster/scheduling/taints.ts';
import {
  findUnschedulablePod,
  listUnschedulablePods,
  type UnschedulablePod,
} from '../../../evidence/cluster/scheduling/unschedulable.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Recommendation } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause, type WithWording } from '../cause.ts';
import { reopenNodes } from '../fixes/nodes.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { named } from '../wording.ts';
import { defineSchedulingCause } from './define.ts';

/** The maximum number of node names in one finding. */
const maxListedNodes = 5;

interface BlockedPod {
  pod: UnschedulablePod['pod'];
  unavailable: UnavailableNode;
  /** Other nodes that would fit and are unavailable for the same reason. */
  similarNodes: readonly string[];
}
const indexCache = new WeakMap<ClusterState, Map<string, BlockedPod>>();

/**
 * Finds a pending pod that would fit on a cordoned or tainted node. If it would fit on several, only the first node is
 * reported.
 */
function findPodBlockedByNode(cluster: ClusterState, node: string): BlockedPod | undefined {
  let index = indexCache.get(cluster);
  if (index === undefined) {
    index = new Map();
    for (const { pod, blocker } of listUnschedulablePods(cluster)) {
      const candidates =
        blocker?.is === 'nodes-unavailable' ? blocker.nodes.filter(({ by }) => by !== 'condition') : [];
      const [unavailable] = candidates;
      if (unavailable === undefined || candidates.some((other) => index?.has(other.node))) continue;
      const similarNodes = candidates
        .filter((other) => other !== unavailable && other.by === unavailable.by)
        .map((other) => other.node);
      index.set(unavailable.node, { pod, unavailable, similarNodes });
    }
    indexCache.set(cluster, index);
  }
  return index.get(node);
}

const nodeFacts = { taint: z.string().optional() };

interface NodeRule extends WithWording<typeof nodeFacts> {
  id: `node.${string}`;
  by: UnavailableNode['by'];
  confidence: Grade;
  recommendations: readonly RecommendedActionId[];
  message(taint: string): string;
  /** `names` is `nodes` formatted for display. */
  recommend(names: string, taint: string, nodes: string[]): Recommendation[];
}

const rules: readonly NodeRule[] = [
  {
    id: 'node.cordoned',
    title: 'SchedulingDisabled: cordoned node blocks pending pods',
    summary: 'is cordoned, so pods that need it stay pending',
    by: 'cordon',
    confidence: 'confirmed',
    recommendations: ['node.uncordon'],
    message: () => 'is cordoned and accepts no new pods',
    recommend: (names, _, nodes) => [
      { id: 'node.uncordon', message: `Uncordon ${names}, unless maintenance is in progress`, params: { nodes } },
    ],
  },
  {
    id: 'node.unexpected-taint',
    title: 'New node taint blocks pods that previously ran there',
    summary: 'has a new taint that keeps away the pods that used to run there',
    describe: ({ taint }) => ({
      title: named`New taint ${taint} blocks pods`,
      summary: named`has the new taint ${taint}, which keeps away the pods that used to run there`,
    }),
    by: 'taint',
    confidence: 'confirmed',
    recommendations: ['node.uncordon', 'workload.set-scheduling'],
    message: (taint) => `has the taint ${taint}, which its existing pods do not tolerate either`,
    recommend: (names, taint, nodes) => [
      {
        id: 'node.uncordon',
        message: `Remove the taint ${taint} from ${names} if it is unintended`,
        params: { nodes, taint },
      },
      { id: 'workload.set-scheduling', message: `Add a toleration for ${taint} to the affected workloads` },
    ],
  },
];

/** Detects cordoned or newly tainted nodes that pending pods would otherwise fit on. */
export const unschedulableNodeCauses: readonly Cause[] = rules.map(defineRuleCause);

function defineRuleCause(rule: NodeRule): Cause {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    describe: rule.describe,
    blocksNewPodsOnly: true,
    kinds: ['Node'],
    requiredKinds: ['Node', 'Pod'],
    facts: nodeFacts,
    recommendations: rule.recommendations,
    fixes: [
      {
        action: 'node.uncordon',
        derive(context) {
          const { name } = context.analysis.object;
          const blocked = findPodBlockedByNode(context.cluster, name);
          return (
            blocked &&
            reopenNodes(context, [name, ...blocked.similarNodes], rule.by === 'taint' ? context.facts.taint : undefined)
          );
        },
      },
    ],
    detect(cluster, candidate) {
      const spec = candidate.spec as { unschedulable?: unknown; taints?: unknown } | undefined;
      // Fast path for the common case.
      if (spec?.unschedulable !== true && !Array.isArray(spec?.taints)) return { is: 'healthy' };
      const blocked = findPodBlockedByNode(cluster, candidate.metadata.name);
      if (blocked?.unavailable.by !== rule.by) return { is: 'healthy' };
      const { pod, unavailable, similarNodes } = blocked;
      const others = `${similarNodes.slice(0, maxListedNodes).join(', ')}${similarNodes.length > maxListedNodes ? ` and ${similarNodes.length - maxListedNodes} more` : ''}`;
      const taint = unavailable.taint === undefined ? '' : formatTaint(unavailable.taint);
      return createFinding({
        view: candidate,
        confidence: rule.confidence,
        evidence: [
          { from: citeObject(candidate), message: rule.message(taint) },
          ...(similarNodes.length === 0
            ? []
            : [{ from: citeObject(candidate), message: `the same is true of ${others}` }]),
          { from: citeObject(pod), message: 'fits on no schedulable node, but would fit on this one' },
        ],
        facts: taint === '' ? {} : { taint },
        recommendations: rule.recommend(
          similarNodes.length === 0 ? candidate.metadata.name : `${candidate.metadata.name}, ${others}`,
          taint,
          [candidate.metadata.name, ...similarNodes],
        ),
        pods: [pod],
      });
    },
  });
}

/** A new node has condition taints for its first few minutes. */
const joiningSeconds = 600;
const isJoining = (cluster: ClusterState, name: string): boolean => {
  const node = listNodeInfos(cluster)?.find((nodeInfo) => nodeInfo.node.metadata.name === name)?.node;
  return (ageSeconds(node?.metadata.creationTimestamp, cluster.at) ?? joiningSeconds) < joiningSeconds;
};

const stateDescriptions = { cordon: 'is cordoned', taint: 'has a new taint', condition: 'is unhealthy' } as const;

/** Reports the workloads that wait for cordoned or tainted nodes. A finding on the node is the root cause. */
export const nodesUnschedulable = defineSchedulingCause({
  id: 'pod.nodes-unschedulable',
  title: 'FailedScheduling: all matching nodes are cordoned or tainted',
  summary: 'cannot be scheduled because every matching node is cordoned or tainted',
  category: 'symptom',
  blocker: 'nodes-unavailable',
  facts: { by: z.enum(['taint', 'cordon', 'condition']).optional() },
  recommendations: ['node.uncordon', 'escalate'],
  explain({ nodes }, { cluster }) {
    if (nodes.length === 0) {
      const message =
        'Run `kubectl get nodes`, then restore or replace the workers that are cordoned, not Ready or missing';
      return {
        facts: { by: undefined },
        groupKey: 'unread nodes',
        lines: [],
        recommendations: [{ id: 'escalate', message }],
      };
    }
    if (nodes.every((candidate) => candidate.by === 'condition' && isJoining(cluster, candidate.node)))
      return undefined;
    const listedNodes = nodes.slice(0, maxListedNodes);
    return {
      facts: { by: nodes[0]?.by ?? 'cordon' },
      lines: listedNodes.map(({ node, by, taint }) => ({
        from: citeObject({ kind: 'Node', name: node }),
        message: `would fit the pod, but ${stateDescriptions[by]}${taint === undefined ? '' : ` (${formatTaint(taint)})`}`,
      })),
      recommendations: [
        {
          id: nodes.every(({ by }) => by === 'condition') ? 'escalate' : 'node.uncordon',
          message: `Make ${listedNodes.map((candidate) => candidate.node).join(', ')} schedulable again`,
          ...(nodes.every(({ by }) => by === 'cordon') && {
            params: { nodes: listedNodes.map((candidate) => candidate.node) },
          }),
        },
      ],
      causedBy: [
        ...nodes.map(({ node }) => ({ kind: 'Node', name: node })),
        ...nodes.flatMap(({ taint }) => (taint === undefined ? [] : findControllersForKey(cluster, taint.key))),
      ],
    };
  },
  fixes: [
    {
      action: 'node.uncordon',
      derive: (context) => {
        const view = findSubjectView(context);
        const blocker = view && findUnschedulablePod(context.cluster, view)?.blocker;
        if (blocker?.is !== 'nodes-unavailable' || !blocker.nodes.every(({ by }) => by === 'cordon')) return undefined;
        return reopenNodes(
          context,
          blocker.nodes.slice(0, maxListedNodes).map(({ node }) => node),
        );
      },
    },
  ],
});
