import type { Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { compareStrings } from '../../state/cluster-state.ts';
import { parsePods } from '../../state/parse.ts';
import { type ClusterState, collectedNamespaces, type UnknownResult } from '../../types.ts';
import { isActivePod, isReady } from '../pods/pod-state.ts';
import { isStuckTerminating } from '../pods/terminating.ts';
import { listPvcReferences } from '../storage/pvcs.ts';
import { getController, hasFailed } from '../workloads/ownership.ts';

interface NodePods {
  is: 'found';
  /** All pods bound to the node, including terminated ones. */
  pods: readonly Pod[];
  /** The pods that are not ready or have failed. Precomputed because many analyzers need them. */
  unready: readonly Pod[];
}
const indexCache = new WeakMap<readonly Pod[], Map<string | undefined, NodePods>>();
const noPods: NodePods = { is: 'found', pods: [], unready: [] };

/** Lists the pods bound to a node. Returns an unknown result if pods cannot be listed cluster-wide. */
export function listPodsOnNode(cluster: ClusterState, node: string): NodePods | UnknownResult {
  const listed = cluster.list('Pod', undefined);
  if (listed.is === 'unknown') return listed;
  const allPods = parsePods(listed.objects).valid;
  let index = indexCache.get(allPods);
  if (index === undefined) {
    index = new Map();
    for (const [name, pods] of Map.groupBy(allPods, ({ spec }) => spec.nodeName))
      index.set(name, { is: 'found', pods, unready: pods.filter((pod) => !isReady(pod) || hasFailed(pod)) });
    indexCache.set(allPods, index);
  }
  return index.get(node) ?? noPods;
}

/** Whether the pod is a DaemonSet pod or a static pod. These remain when a node is drained. */
export const isDaemonOrStaticPod = (pod: Pod): boolean =>
  (pod.metadata.ownerReferences ?? []).some(({ kind }) => kind === 'DaemonSet' || kind === 'Node');

/** Lists the pods whose deletion a node has not finished, apart from its daemons. Only its kubelet can finish that. */
export function listStuckPods(cluster: ClusterState, node: string): Pod[] {
  const listed = cluster.list('Pod', collectedNamespaces);
  return (listed.is === 'found' ? parsePods(listed.objects).valid : []).filter(
    (pod) => pod.spec.nodeName === node && isStuckTerminating(pod, cluster.at) && !isDaemonOrStaticPod(pod),
  );
}

/**
 * Whether the replacement of a pod waits until the pod is gone. A StatefulSet runs each name only once, and most volumes
 * are attached to one node at a time.
 *
 * @see https://kubernetes.io/docs/tasks/run-application/force-delete-stateful-set-pod/
 */
export const blocksReplacement = (pod: Pod): boolean =>
  getController(pod)?.kind === 'StatefulSet' || listPvcReferences(pod).length > 0;

const maxListedOwners = 4;

/** Returns an evidence line that lists the workloads on a node, excluding DaemonSets and static pods. */
export function describeNodePods(cluster: ClusterState, node: string): Evidence[] {
  const nodePods = listPodsOnNode(cluster, node);
  if (nodePods.is === 'unknown') return [];
  const pods = nodePods.pods.filter((pod) => isActivePod(pod) && !isDaemonOrStaticPod(pod));
  if (pods.length === 0) return [];
  const owners = [...new Set(pods.map(formatOwner))].sort(compareStrings);
  const more = owners.length > maxListedOwners ? ` and ${owners.length - maxListedOwners} more` : '';
  return [
    {
      from: citeObject({ kind: 'Node', metadata: { name: node } }),
      message: `runs ${pods.length} ${pods.length === 1 ? 'pod' : 'pods'} of ${owners.slice(0, maxListedOwners).join(', ')}${more}`,
    },
  ];
}

const formatOwner = (pod: Pod): string => {
  const { namespace, name } = getPodOwner(pod);
  return `${namespace ?? ''}/${name}`;
};

/** Returns the owner of a pod, or the pod itself if it has none. A ReplicaSet resolves to its Deployment by name. */
export function getPodOwner({ metadata, spec }: Pod): Target {
  const { namespace } = metadata;
  const scope = namespace === undefined ? {} : { namespace };
  const owner = getController({ metadata, spec });
  if (owner === undefined) return { kind: 'Pod', ...scope, name: metadata.name };
  const hash = metadata.labels?.['pod-template-hash'];
  if (owner.kind !== 'ReplicaSet' || hash === undefined || !owner.name.endsWith(`-${hash}`))
    return { kind: owner.kind, ...scope, name: owner.name };
  return { kind: 'Deployment', ...scope, name: owner.name.slice(0, -hash.length - 1) };
}

const kubeProxyImage = /(?:^|\/)[\w-]{0,40}kube-proxy[\w-]{0,20}(?:[:@]|$)/;
/** Images of network plugins that can replace kube-proxy. */
const proxyReplacementImage =
  /(?:^|\/)(?:cilium|calico-node|node|antrea-[\w-]{1,20}|kube-router|ovn-[\w-]{1,20})(?:[:@]|$)/;
/** The pod name must match too, to distinguish `calico/node` from other images named `node`. */
const proxyPodName = /proxy|cilium|calico|antrea|kube-router|ovn/;

/** Whether the pod implements Service routing on its node: kube-proxy or a network plugin that can replace it. */
export const isServiceProxy = (pod: Pod): boolean =>
  isDaemonOrStaticPod(pod) &&
  (isKubeProxy(pod) || (proxyPodName.test(pod.metadata.name) && hasImage(pod, proxyReplacementImage)));

/** Whether the pod runs a kube-proxy image. */
export const isKubeProxy = (pod: Pod): boolean => hasImage(pod, kubeProxyImage);

const hasImage = (pod: Pod, images: RegExp): boolean =>
  pod.spec.containers.some(({ image }) => image !== undefined && images.test(image));

/** Whether the pod is a node networking daemon, such as a CNI plugin. */
export const isNetworkPlugin = (pod: Pod): boolean =>
  isDaemonOrStaticPod(pod) && (isServiceProxy(pod) || /\bcni\b|flannel|weave|multus|aws-node/.test(pod.metadata.name));

/** Whether a workload could provide pod networking, judging by its template. It need not have pods. */
export const mayBeNetworkPlugin = ({
  kind,
  name,
  template,
}: {
  kind: string;
  name: string;
  template: PodTemplate;
}): boolean => kind === 'DaemonSet' && template.spec.hostNetwork === true && !/kube-proxy|exporter/.test(name);
