import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { Container, Pod } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, type Quantity, unitQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { memoizeByState } from '../../state/list-cache.ts';
import { parseNodes } from '../../state/parse.ts';
import { listPodsOnNode } from '../nodes/node-pods.ts';
import { getPodConstraints } from './constraints.ts';

/** A node and its non-terminal pods. `pods` is undefined if pods cannot be listed cluster-wide. */
export interface NodeInfo {
  node: Node;
  pods: readonly Pod[] | undefined;
}

const isNonTerminal = ({ status }: Pod): boolean => status?.phase !== 'Succeeded' && status?.phase !== 'Failed';

/** Lists all nodes with their pods. Returns undefined if nodes are unavailable. */
export const listNodeInfos = memoizeByState((cluster): readonly NodeInfo[] | undefined => {
  const listed = cluster.list('Node', undefined);
  const nodes = listed.is === 'found' ? parseNodes(listed.objects).valid : [];
  const nodeInfos = nodes.map((node) => {
    const nodePods = listPodsOnNode(cluster, node.metadata.name);
    return { node, pods: nodePods.is === 'found' ? nodePods.pods.filter(isNonTerminal) : undefined };
  });
  // An empty list means that nodes were not collected.
  return nodeInfos.length === 0 ? undefined : nodeInfos;
});

/** Quantities keyed by resource name. */
export type ResourceAmounts = ReadonlyMap<string, Quantity>;

/** Parses a Kubernetes resource list, skipping invalid quantities. */
export function parseResourceAmounts(
  resourceList: Readonly<Record<string, unknown>> | null | undefined,
): Map<string, Quantity> {
  const amounts = new Map<string, Quantity>();
  for (const [resource, value] of Object.entries(resourceList ?? {})) {
    const amount = parseQuantity(value);
    if (amount !== undefined) amounts.set(resource, amount);
  }
  return amounts;
}

const addAmounts = (target: Map<string, Quantity>, amounts: ResourceAmounts): void => {
  for (const [resource, amount] of amounts) target.set(resource, (target.get(resource) ?? 0n) + amount);
};
const raiseAmounts = (target: Map<string, Quantity>, minimums: ResourceAmounts): void => {
  for (const [resource, amount] of minimums) if (amount > (target.get(resource) ?? 0n)) target.set(resource, amount);
};

/** As in the API server, a missing request defaults to the limit. */
const getContainerRequests = ({ resources }: Container): ResourceAmounts =>
  parseResourceAmounts({ ...resources?.limits, ...resources?.requests });

/** Whether an init container keeps running beside the other containers. */
export const isSidecar = (init: Container): boolean => init.restartPolicy === 'Always';

const requestsCache = new WeakMap<object, ResourceAmounts>();

/**
 * Computes a pod's effective requests: the larger of all containers plus sidecars, and the largest init container plus
 * the sidecars started before it. Pod-level requests override the result, and pod overhead is added.
 */
export function getPodRequests(pod: Pick<Pod, 'spec'>): ResourceAmounts {
  const cached = requestsCache.get(pod.spec);
  if (cached !== undefined) return cached;
  const total = new Map<string, Quantity>();
  const sidecars = new Map<string, Quantity>();
  const initPeak = new Map<string, Quantity>();
  for (const container of pod.spec.containers) addAmounts(total, getContainerRequests(container));
  for (const init of pod.spec.initContainers ?? []) {
    const initRequests = getContainerRequests(init);
    if (isSidecar(init)) addAmounts(sidecars, initRequests);
    const concurrent = new Map(sidecars);
    if (!isSidecar(init)) addAmounts(concurrent, initRequests);
    raiseAmounts(initPeak, concurrent);
  }
  addAmounts(total, sidecars);
  raiseAmounts(total, initPeak);
  const constraints = getPodConstraints(pod);
  for (const [resource, amount] of parseResourceAmounts(constraints?.resources?.requests)) total.set(resource, amount);
  addAmounts(total, parseResourceAmounts(constraints?.overhead));
  requestsCache.set(pod.spec, total);
  return total;
}

interface NodeAllocation {
  allocatable: ResourceAmounts;
  allocated: ResourceAmounts;
}
const allocationCache = new WeakMap<NodeInfo, NodeAllocation>();

function getAllocation(nodeInfo: NodeInfo): NodeAllocation {
  let allocation = allocationCache.get(nodeInfo);
  if (allocation !== undefined) return allocation;
  const allocated = new Map<string, Quantity>();
  for (const pod of nodeInfo.pods ?? []) {
    for (const [resource, amount] of getPodRequests(pod))
      allocated.set(resource, (allocated.get(resource) ?? 0n) + amount);
  }
  allocation = { allocatable: parseResourceAmounts(nodeInfo.node.status?.allocatable), allocated };
  allocationCache.set(nodeInfo, allocation);
  return allocation;
}

/** A resource request that exceeds what is free on a node. */
export interface ResourceShortage {
  resource: string;
  requested: Quantity;
  free: Quantity;
  allocatable: Quantity;
}

/** Finds the pod's requests that do not fit on the node. A resource that the node does not list counts as zero. */
export function findResourceShortages(pod: Pick<Pod, 'spec'>, nodeInfo: NodeInfo): ResourceShortage[] {
  const { allocatable, allocated } = getAllocation(nodeInfo);
  // A node that reports no allocatable resources cannot be evaluated.
  if (allocatable.size === 0) return [];
  return [...getPodRequests(pod)].flatMap(([resource, requested]): ResourceShortage[] => {
    const total = allocatable.get(resource) ?? 0n;
    const free = total - (allocated.get(resource) ?? 0n);
    return requested > 0n && requested > free
      ? [{ resource, requested, free: free < 0n ? 0n : free, allocatable: total }]
      : [];
  });
}

/** Whether the node has reached its maximum number of pods. */
export const isAtPodLimit = (nodeInfo: NodeInfo): boolean => {
  const maxPods = getAllocation(nodeInfo).allocatable.get('pods');
  return (
    maxPods !== undefined && nodeInfo.pods !== undefined && BigInt(nodeInfo.pods.length + 1) * unitQuantity > maxPods
  );
};
