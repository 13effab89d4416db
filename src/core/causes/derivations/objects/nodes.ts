import { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { Derivation, DerivationContext } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { isNodeReady, listDrainablePods } from '../../../actions/objects/disruption.ts';
import { canAcceptPods } from '../../../actions/objects/nodes.ts';
import { asRecord } from '../../../model/cluster-state/parse.ts';
import { toTarget } from '../../../model/finding.ts';
import { isKubeProxy, listPodsOnNode } from '../../../model/nodes/node-pods.ts';
import { findPodProblem } from '../../../model/pods/health.ts';
import { isReady } from '../../../model/pods/pod-state.ts';
import { listNodeInfos } from '../../../model/scheduling/node-resources.ts';
import { isConditionTaint } from '../../../model/scheduling/taints.ts';
import { getAnalyzer } from '../../registry.ts';
import { defineFix, findSubjectView, pickOnly } from './define.ts';

const reopenNodes = defineFix(
  ['node.cordoned', 'node.unexpected-taint', 'pod.nodes-unschedulable'],
  'node.uncordon',
  ({ analysis, cluster, guardrails }) => {
    const params = analysis.recommendations?.find(({ id }) => id === 'node.uncordon')?.params;
    const names = Array.isArray(params?.nodes) ? params.nodes : [];
    const nodes = (listNodeInfos(cluster) ?? [])
      .filter(({ node }) => names.includes(node.metadata.name) && canAcceptPods(node))
      .map(({ node }) => node.metadata.name)
      .slice(0, guardrails.maxOperations);
    const [name] = nodes;
    if (name === undefined) return undefined;
    return {
      target: { kind: 'Node', name },
      params: { ...params, nodes },
      reason: 'These nodes are ready, and the pending pods fit on no others.',
    };
  },
);

const restartServiceProxy = defineFix(['node.daemon-stopped'], 'pod.evict', ({ analysis, cluster }) => {
  const listed = listPodsOnNode(cluster, analysis.object.name);
  if (analysis.facts.daemon !== 'proxy' || listed.is === 'unknown') return undefined;
  // A proxy that reports itself unhealthy is already retrying, so the obstacle is on the host.
  if (analysis.evidence.some(({ message }) => /healthz.{0,20}\b503\b/.test(message))) return undefined;
  const proxy = pickOnly(listed.pods.filter(isKubeProxy));
  // The kubelet has already restarted a proxy that crashes.
  if (proxy === undefined || !isReady(proxy)) return undefined;
  return {
    target: toTarget(proxy),
    params: { pods: [proxy.metadata.name] },
    reason: 'kube-proxy is running but fails its health check. It rebuilds all routing rules when it starts.',
  };
});

/** Faults of the host. Memory, CPU and PID pressure are excluded, because they move with the pods that cause them. */
const hostFaults = [
  'node.clock-skewed',
  'node.daemon-stopped',
  'node.disk-pressure',
  'node.host-down',
  'node.kubelet-stopped',
  'node.localized-pod-failures',
  'node.network-degraded',
  'node.network-plugin-not-ready',
  'node.not-ready',
  'node.problem-reported',
  'node.runtime-down',
  'node.services-unreachable',
];

/** Whether more than one node and more than a third of all nodes have the fault, which suggests a common cause. */
function isWidespread({ analysis, cluster }: DerivationContext): boolean {
  const nodes = listKnown(cluster, 'Node', undefined);
  const analyzer = getAnalyzer(analysis.analyzer);
  const affected = nodes.filter((node) => analyzer?.analyze(cluster, node).is === 'finding');
  return affected.length > Math.max(1, nodes.length / 3);
}

const vacateNode: Derivation = {
  causes: hostFaults,
  actions: ['node.drain', 'node.cordon'],
  derive(context) {
    const { analysis, cluster } = context;
    const node = readObject(cluster, analysis.object, Node);
    const pods = listDrainablePods(cluster, analysis.object.name);
    if (node === undefined || pods === undefined || isWidespread(context)) return [];
    if (pods.length > 0)
      return [{ id: 'node.drain', params: {}, reason: 'The fault is in the node, and its pods fit on other nodes.' }];
    const takesPods = isNodeReady(node) && !node.spec?.taints?.some(isConditionTaint);
    return takesPods
      ? [
          {
            id: 'node.cordon',
            params: {},
            reason: 'The node runs no workloads yet, but the scheduler would still use it.',
          },
        ]
      : [];
  },
};

const moveFailingPods = defineFix(
  ['pod.image-pull-disk-full', 'pod.runtime-stuck', 'pod.sandbox-failed'],
  'node.drain',
  (context) => {
    const view = findSubjectView(context);
    if (view?.namespace === undefined || view.kind === 'DaemonSet') return undefined;
    const name = pickOnly([...new Set(view.unready.map(({ spec }) => spec.nodeName))]);
    if (name === undefined || !view.pods.some((pod) => isReady(pod) && pod.spec.nodeName !== name)) return undefined;
    const only = { namespace: view.namespace, pods: view.unready.map(({ metadata }) => metadata.name) };
    return {
      target: { kind: 'Node', name },
      params: { only },
      reason: `The pods fail only on ${name}. The same revision is ready on other nodes.`,
    };
  },
);

const replaceOldPods = defineFix(['statefulset.blocked-by-old-pod'], 'pod.delete', (context) => {
  const view = findSubjectView(context);
  if (view === undefined || view.problems.length > 0) return undefined;
  // A pod below the partition is recreated from the old revision.
  const partition = Number(asRecord(asRecord(view.object.spec.updateStrategy).rollingUpdate).partition ?? 0);
  const pods = view.olderPods
    .filter((pod) => !isReady(pod) && findPodProblem(pod, context.cluster.at) !== undefined)
    .map(({ metadata }) => metadata.name)
    .filter((name) => Number(name.split('-').at(-1)) >= partition);
  return pods.length === 0
    ? undefined
    : {
        params: { pods },
        reason: 'The template has changed, but the controller does not replace a pod that is not ready.',
      };
});

/** Derives fixes that open nodes, move pods off them, or replace pods. */
export const nodeDerivations: readonly Derivation[] = [
  reopenNodes,
  restartServiceProxy,
  vacateNode,
  moveFailingPods,
  replaceOldPods,
];
