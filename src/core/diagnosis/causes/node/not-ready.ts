import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findPodRejection } from '../../../evidence/cluster/admission/rejections.ts';
import {
  describeNodePods,
  getPodOwner,
  isDaemonOrStaticPod,
  isNetworkPlugin,
  listPodsOnNode,
  mayBeNetworkPlugin,
} from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode, type NodeView } from '../../../evidence/cluster/nodes/node-view.ts';
import { findPodProblem, type PodProblem } from '../../../evidence/cluster/pods/health.ts';
import { ageSeconds, findCondition, isActivePod } from '../../../evidence/cluster/pods/pod-state.ts';
import { listNodeInfos } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { createFinding, type Evidence, type Recommendation, toTarget } from '../../../evidence/finding.ts';
import { listServingWorkloads } from '../../../evidence/metrics/serving-workloads.ts';
import { getObjectEvents } from '../../../evidence/state/events.ts';
import { memoizeByLists } from '../../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { vacateNode } from '../fixes/nodes.ts';
import { describeBlockedPods } from './blocked-pods.ts';
import { getNotReadyReason, type NotReadyReason } from './readiness.ts';

/** Detects a node without pod networking. A finding on the plugin's DaemonSet takes precedence as the root cause. */
export const networkPluginNotReady = defineCause({
  id: 'node.network-plugin-not-ready',
  title: 'NetworkPluginNotReady: pod networking is unavailable on the node',
  summary: 'has no working network for pods',
  category: 'symptom',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod'],
  facts: { installed: z.boolean().optional() },
  recommendations: ['pod.delete', 'escalate'],
  detect: forNode((cluster, view) => {
    const readiness = getNotReadyReason(view.node, cluster.at);
    if (readiness?.cause !== 'network-plugin') return { is: 'healthy' };
    const daemons = listUnhealthyDaemons(cluster, view.name);
    const plugins = listServingWorkloads(cluster, undefined).flatMap(({ view }) =>
      view && mayBeNetworkPlugin(view) ? [view] : [],
    );
    const isMissing = plugins.length === 0 && lacksNetworkPlugin(cluster, undefined);
    return createFinding({
      view: view.candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(view.candidate), message: readiness.message },
        ...daemons.map(toEvidence),
        ...describeNodePods(cluster, view.name),
      ],
      facts: isMissing ? { installed: false } : {},
      causedBy: [
        ...daemons.map(({ pod }) => getPodOwner(pod)).filter(({ kind }) => kind === 'DaemonSet'),
        ...plugins
          .filter(
            (plugin) =>
              findPodRejection(cluster, plugin) && !plugin.pods.some(({ spec }) => spec.nodeName === view.name),
          )
          .map(({ object }) => toTarget(object)),
      ],
      groupKey: 'network plugin',
      recommendations: isMissing
        ? [
            {
              id: 'escalate',
              message: 'Install a network plugin (CNI): no node is Ready, and no pod of a plugin was found',
            },
          ]
        : recommendPluginRepair(cluster, view.name),
    });
  }),
  fixes: vacateNode,
});

const mayBePluginPod = (pod: Pod): boolean =>
  getPodOwner(pod).kind === 'DaemonSet' &&
  !/kube-proxy|exporter/.test(pod.metadata.name) &&
  (isNetworkPlugin(pod) || pod.spec.hostNetwork === true);

const lacksNetworkPlugin = memoizeByLists((cluster, _: undefined): boolean =>
  (listNodeInfos(cluster) ?? []).every(
    ({ node, pods }) =>
      findCondition(node.status?.conditions, 'Ready')?.status !== 'True' && pods?.some(mayBePluginPod) === false,
  ),
);

function recommendPluginRepair(cluster: ClusterState, node: string): Recommendation[] {
  const listed = listPodsOnNode(cluster, node);
  if (listed.is === 'unknown' || !listed.pods.some(mayBePluginPod))
    return [
      { id: 'escalate', message: `Check that the network plugin's DaemonSet selects ${node} and tolerates its taints` },
    ];
  return [
    { id: 'pod.delete', message: `Delete the network plugin pod on ${node} so that it rewrites its configuration` },
    { id: 'escalate', message: `If the problem persists, check /etc/cni/net.d and the network plugin logs on ${node}` },
  ];
}

/** Only host-network daemons can provide pod networking. */
function listUnhealthyDaemons(cluster: ClusterState, node: string): PodProblem[] {
  const nodePods = listPodsOnNode(cluster, node);
  if (nodePods.is === 'unknown') return [];
  return nodePods.pods
    .filter((pod) => isActivePod(pod) && isDaemonOrStaticPod(pod) && pod.spec.hostNetwork === true)
    .flatMap((pod) => findPodProblem(pod, cluster.at) ?? [])
    .slice(0, 3);
}

const toEvidence = ({ pod, message }: PodProblem): Evidence => ({ from: citeObject(pod), message });

/** Detects a node that is flapping, or is NotReady for a reason that no other analyzer recognizes. */
export const nodeNotReady = defineCause({
  id: 'node.not-ready',
  title: 'NotReady: node cannot run pods',
  summary: 'is not ready and cannot run pods',
  category: 'symptom',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod'],
  facts: {},
  recommendations: ['escalate', 'node.cordon'],
  detect: forNode((cluster, view) => {
    const readiness = getNotReadyReason(view.node, cluster.at) ?? detectFlapping(cluster, view);
    if (readiness?.cause !== 'other') return { is: 'healthy' };
    return createFinding({
      view: view.candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(view.candidate), message: readiness.message },
        ...describeBlockedPods(cluster, view.name),
        ...describeNodePods(cluster, view.name),
      ],
      facts: {},
      recommendations: [
        { id: 'escalate', message: `Check the kubelet logs on ${view.name} to find out why the node is not Ready` },
        { id: 'node.cordon', message: `Cordon ${view.name} until it is Ready again` },
      ],
    });
  }),
  fixes: vacateNode,
});

const minFlaps = 3;
const recentSeconds = 900;
/** Uses events, because the current Ready condition does not show earlier transitions. */
function detectFlapping(cluster: ClusterState, { candidate }: NodeView): NotReadyReason | undefined {
  const found = getObjectEvents(cluster, candidate);
  if (found.is === 'unknown') return undefined;
  const notReadyEvents = found.events.filter(({ reason }) => reason === 'NodeNotReady');
  const flaps = notReadyEvents.reduce((sum, { count }) => sum + count, 0);
  const last = ageSeconds(notReadyEvents.at(-1)?.last, cluster.at);
  if (flaps < minFlaps || last === undefined || last > recentSeconds) return undefined;
  return { cause: 'other', message: 'is currently Ready but has repeatedly become NotReady' };
}

/** Detects a running kubelet that cannot reach the container runtime. */
export const runtimeDown = defineCause({
  id: 'node.runtime-down',
  title: 'NotReady: container runtime is not responding',
  summary: 'is not ready because its container runtime does not respond',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod', 'Event'],
  facts: { condition: z.string() },
  recommendations: ['escalate', 'node.cordon'],
  detect: forNode((cluster, view) => {
    const readiness = getNotReadyReason(view.node, cluster.at);
    if (readiness?.cause !== 'runtime') return { is: 'healthy' };
    const events = getObjectEvents(cluster, view.candidate);
    const gcFailures: Evidence[] =
      events.is === 'unknown'
        ? []
        : events.events
            .filter(({ reason }) => reason === 'ContainerGCFailed' || reason === 'ImageGCFailed')
            .slice(-1)
            .map(({ from, reason, message }) => ({ from, message: `${reason}: ${shortenAround(message, 300)}` }));
    return createFinding({
      view: view.candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(view.candidate), message: readiness.message },
        ...describeBlockedPods(cluster, view.name),
        ...gcFailures,
        ...describeNodePods(cluster, view.name),
      ],
      facts: { condition: 'Ready' },
      recommendations: [
        {
          id: 'escalate',
          message: `Restart the container runtime on ${view.name} (containerd, CRI-O or Docker) and check its logs`,
        },
        { id: 'node.cordon', message: `Cordon ${view.name} until it is Ready again` },
      ],
    });
  }),
  fixes: vacateNode,
});
