import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject, citeSignals } from '../../../../views/diagnosis/provenance.ts';
import { describeNodePods, listPodsOnNode, listStuckPods } from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode } from '../../../evidence/cluster/nodes/node-view.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { parseLeases } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { collectedNamespaces } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { vacateNode } from '../fixes/nodes.ts';
import { adviseOnBlockedPods, describeBlockedPods } from './blocked-pods.ts';
import { getNotReadyReason } from './readiness.ts';

/** Evidence that distinguishes a host outage from a stopped kubelet. */
export interface HostStatus {
  host: 'down' | 'up' | 'unknown';
  evidence: Evidence[];
}

/** Set by the cloud controller manager or by an administrator. */
const shutdownTaints = new Set(['node.cloudprovider.kubernetes.io/shutdown', 'node.kubernetes.io/out-of-service']);
/** Leases are renewed every few seconds, so a renewal this recent shows that the holder is running. */
const renewedSeconds = 60;

/** Determines whether a node's host is up from its taints, service checks and Leases. */
function getHostStatus(cluster: ClusterState, node: Node): HostStatus {
  const { name } = node.metadata;
  const taint = node.spec?.taints?.find(({ key }) => shutdownTaints.has(key));
  if (taint !== undefined)
    return { host: 'down', evidence: [{ from: citeObject({ kind: 'Node', name }), message: `taint ${taint.key}` }] };
  const status = getStatusFromChecks(cluster, name);
  return status ?? getStatusFromLeases(cluster, name) ?? { host: 'unknown', evidence: [] };
}

/** Any running service on the node shows that the host is up. */
function getStatusFromChecks(cluster: ClusterState, node: string): HostStatus | undefined {
  const checks = cluster.signals('checks', collectedNamespaces);
  if (checks.is !== 'found') return undefined;
  const nodeChecks = checks.items.filter(
    ({ type, target, from }) => type === 'node-service' && (target.name === node || from?.node === node),
  );
  if (nodeChecks.length === 0) return undefined;
  const evidence = nodeChecks.slice(0, 4).map(({ target, ok, message }) => ({
    from: citeSignals('checks', { name: node }),
    message: `${target.service ?? target.name} ${ok ? 'is running' : 'is not running'}${message === undefined ? '' : `: ${shortenAround(message, 200)}`}`,
  }));
  return { host: nodeChecks.some(({ ok }) => ok) ? 'up' : 'unknown', evidence };
}

/** A pod on the node that still renews a Lease shows that the host and its network are up. */
function getStatusFromLeases(cluster: ClusterState, node: string): HostStatus | undefined {
  const listed = cluster.list('Lease', undefined);
  const nodePods = listPodsOnNode(cluster, node);
  if (listed.is === 'unknown' || nodePods.is === 'unknown') return undefined;
  const pods = new Set(nodePods.pods.map(({ metadata }) => metadata.name));
  for (const { metadata, spec } of parseLeases(listed.objects).valid) {
    const holder = spec?.holderIdentity ?? '';
    const pod = holder.split('_')[0] ?? '';
    const age = ageSeconds(spec?.renewTime, cluster.at);
    if (metadata.namespace === 'kube-node-lease' || !pods.has(pod) || age === undefined || age > renewedSeconds)
      continue;
    const message = `renewed by pod ${pod} on this node, so the host is up`;
    return { host: 'up', evidence: [{ from: citeObject({ kind: 'Lease', metadata }), message }] };
  }
  return undefined;
}

/** Detects a node that the cloud provider or an administrator has marked as shut down. */
export const hostDown = defineCause({
  id: 'node.host-down',
  title: 'NotReady: host is shut down',
  summary: 'is not ready because its host is shut down',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod'],
  facts: {},
  recommendations: ['escalate', 'node.drain'],
  detect: forNode((cluster, view) => {
    const notReady = getNotReadyReason(view.node, cluster.at);
    if (notReady?.cause !== 'unreachable') return { is: 'healthy' };
    const hostStatus = getHostStatus(cluster, view.node);
    if (hostStatus.host !== 'down') return { is: 'healthy' };
    const blocked = adviseOnBlockedPods(cluster, view.name);
    const removal = ', or delete the Node if the host was removed permanently';
    return createFinding({
      view: view.candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(view.candidate), message: notReady.message },
        ...describeBlockedPods(cluster, view.name),
        ...hostStatus.evidence,
        ...describeNodePods(cluster, view.name),
      ],
      facts: {},
      recommendations: [
        { id: 'escalate', message: `Start the host of ${view.name}${blocked ? `. ${blocked}` : removal}` },
      ],
    });
  }),
  fixes: vacateNode,
});

/** Detects a node that stopped reporting. Usually the kubelet has stopped, but the host or network may also be down. */
export const kubeletStopped = defineCause({
  id: 'node.kubelet-stopped',
  title: 'NotReady: kubelet stopped posting node status',
  summary: 'is not ready because its kubelet has stopped reporting',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod', 'Lease'],
  facts: {},
  recommendations: ['escalate', 'node.drain'],
  detect: forNode((cluster, view) => {
    const notReady = getNotReadyReason(view.node, cluster.at);
    if (notReady?.cause !== 'unreachable') return { is: 'healthy' };
    const hostStatus = getHostStatus(cluster, view.node);
    if (hostStatus.host === 'down') return { is: 'healthy' };
    const { name } = view;
    const advice =
      hostStatus.host === 'up'
        ? `Restart the kubelet on ${name} and check its logs. The host is up`
        : `Log in to ${name}, restart the kubelet and check its logs. If you cannot connect, the host or its network is down`;
    const blocked = adviseOnBlockedPods(cluster, name);
    const drain = {
      id: 'node.drain' as const,
      message: `Drain ${name} if it does not recover. Do not force-delete StatefulSet pods until the host is confirmed to be off`,
    };
    return createFinding({
      view: view.candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(view.candidate), message: notReady.message },
        ...describeBlockedPods(cluster, view.name),
        ...hostStatus.evidence,
        ...describeNodePods(cluster, name),
      ],
      facts: {},
      recommendations: [
        { id: 'escalate', message: blocked ? `${advice}. ${blocked}` : advice },
        ...(listStuckPods(cluster, name).length > 0 ? [] : [drain]),
      ],
    });
  }),
  fixes: vacateNode,
});
