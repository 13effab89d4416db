import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode } from '../../../evidence/cluster/nodes/node-view.ts';
import { findPodProblem, type PodProblem } from '../../../evidence/cluster/pods/health.ts';
import { isActivePod, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { findSharedTraits } from '../../../evidence/cluster/pods/shared-traits.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { memoizeByLists } from '../../../evidence/state/list-cache.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { vacateNode } from '../fixes/nodes.ts';
import { getNotReadyReason } from './readiness.ts';

interface ReplicaGroup {
  owner: Target;
  problems: PodProblem[];
  healthy: Pod[];
}
interface FailureIndex {
  /** Per node: the number of groups that also run elsewhere, and the groups that fail only on this node. */
  groups: Map<string, { total: number; localized: ReplicaGroup[] }>;
}

/** With at least this many failing workloads, a smaller share of the node's workloads is sufficient. */
const manyWorkloads = 3;

/** Detects a Ready node on which several workloads fail while their replicas on other nodes are healthy. */
export const localizedPodFailures = defineCause({
  id: 'node.localized-pod-failures',
  title: 'Pods fail on this node but are healthy on other nodes',
  summary: 'runs pods that fail there and work on other nodes',
  category: 'symptom',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod'],
  facts: {},
  recommendations: ['node.cordon', 'escalate'],
  detect: forNode((cluster, view) => {
    const nodeGroups = getFailureIndex(cluster).groups.get(view.name);
    if (nodeGroups === undefined || nodeGroups.localized.length < 2) return { is: 'healthy' };
    const { total, localized } = nodeGroups;
    if (localized.length / total < (localized.length >= manyWorkloads ? 0.3 : 0.5)) return { is: 'healthy' };
    // NotReady nodes are covered by more specific analyzers.
    if (getNotReadyReason(view.node, cluster.at) !== undefined) return { is: 'healthy' };
    const problems = localized.flatMap((group) => group.problems.slice(-1));
    return createFinding({
      view: view.candidate,
      confidence: localized.length >= manyWorkloads ? 'likely' : 'possible',
      evidence: [
        {
          from: citeObject(view.candidate),
          message: `${localized.length} of ${total} workloads fail on this node and are healthy on other nodes`,
        },
        ...problems.slice(0, 3).map(({ pod, message }) => ({ from: citeObject(pod), message })),
      ],
      facts: {},
      affects: localized.map(({ owner }) => owner),
      recommendations: [
        {
          id: 'node.cordon',
          message: `Cordon ${view.name}, then delete the unhealthy pods so that they are rescheduled`,
        },
        {
          id: 'escalate',
          message: `Compare ${view.name} with the other nodes: network, disk, clock, kernel and container runtime`,
        },
      ],
    });
  }),
  fixes: vacateNode,
});

const getFailureIndex = memoizeByLists((cluster): FailureIndex => {
  const listed = cluster.list('Pod', undefined);
  return buildFailureIndex(listed.is === 'found' ? parsePods(listed.objects).valid : [], cluster);
});

function buildFailureIndex(pods: readonly Pod[], cluster: ClusterState): FailureIndex {
  const byOwner = new Map<string, ReplicaGroup>();
  for (const pod of pods) {
    const node = pod.spec.nodeName;
    const controller = pod.metadata.ownerReferences?.[0];
    if (
      node === undefined ||
      controller === undefined ||
      controller.kind === 'Node' ||
      controller.kind === 'Job' ||
      !isActivePod(pod)
    )
      continue;
    // Group by direct owner, because pods of different revisions are not comparable.
    const key = controller.uid ?? `${pod.metadata.namespace ?? ''}/${controller.kind}/${controller.name}`;
    const group = byOwner.get(key) ?? { owner: getPodOwner(pod), problems: [], healthy: [] };
    byOwner.set(key, group);
    const problem = isReady(pod) ? undefined : findPodProblem(pod, cluster.at);
    if (problem !== undefined && !/ConfigError:/.test(problem.message)) group.problems.push(problem);
    else if (isReady(pod)) group.healthy.push(pod);
  }
  const groups: FailureIndex['groups'] = new Map();
  for (const group of byOwner.values()) {
    const failing = group.problems.map(({ pod }) => pod);
    const nodes = new Set([...failing, ...group.healthy].flatMap(({ spec }) => spec.nodeName ?? []));
    // A comparison needs at least two nodes.
    if (nodes.size < 2) continue;
    const traits = findSharedTraits(cluster, failing, group.healthy);
    for (const node of nodes) {
      const nodeGroups = groups.get(node) ?? { total: 0, localized: [] };
      groups.set(node, nodeGroups);
      nodeGroups.total += 1;
      if (traits.some(({ target }) => target?.name === node)) nodeGroups.localized.push(group);
    }
  }
  return { groups };
}
