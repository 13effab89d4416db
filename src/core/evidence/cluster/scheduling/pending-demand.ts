import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { quantityToNumber } from '../../../../shared/kubernetes/quantity.ts';
import { memoizeByState } from '../../state/list-cache.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { getController } from '../workloads/ownership.ts';
import { getPodRequests, listNodeInfos, parseResourceAmounts } from './node-resources.ts';
import { listUnschedulablePods } from './unschedulable.ts';

/**
 * Finds the workload whose pending pods request the most resources, so that a full cluster is reported as one root
 * cause.
 *
 * @returns Undefined unless at least two workloads are pending for lack of resources.
 */
export const findLargestPendingWorkload = memoizeByState(computeLargestPendingWorkload);

function computeLargestPendingWorkload(cluster: ClusterState): Target | undefined {
  const listed = cluster.list('Pod', undefined);
  const nodes = listNodeInfos(cluster) ?? [];
  if (listed.is === 'unknown' || nodes.length === 0) return undefined;
  const blockedOwners = new Set(
    listUnschedulablePods(cluster).flatMap(({ pod, blocker }) =>
      blocker?.is === 'insufficient-resources' ? [getOwnerKey(pod)] : [],
    ),
  );
  if (blockedOwners.size < 2) return undefined;
  const allocatable = parseResourceAmounts(nodes[0]?.node.status?.allocatable);
  const demandByOwner = new Map<string, { pod: Pod; share: number }>();
  for (const pod of parsePods(listed.objects).valid) {
    const key = getOwnerKey(pod);
    if (pod.spec.nodeName !== undefined || pod.status?.phase !== 'Pending' || !blockedOwners.has(key)) continue;
    let share = demandByOwner.get(key)?.share ?? 0;
    // Normalize CPU and memory to fractions of a node so that they can be added.
    for (const [resource, amount] of getPodRequests(pod)) {
      const capacity = quantityToNumber(allocatable.get(resource) ?? 0n);
      if (capacity > 0) share += quantityToNumber(amount) / capacity;
    }
    demandByOwner.set(key, { pod, share });
  }
  const [largest] = [...demandByOwner].sort(([a, x], [b, y]) => y.share - x.share || (a < b ? -1 : 1));
  return largest === undefined ? undefined : getTopLevelOwner(cluster, largest[1].pod);
}

const getOwnerKey = (pod: Pod): string =>
  `${pod.metadata.namespace ?? ''}/${getController(pod)?.name ?? pod.metadata.name}`;

/** Resolves a pod to its top-level owner, such as a Deployment or CronJob. */
export function getTopLevelOwner(cluster: ClusterState, pod: Pod): Target {
  const { namespace, name } = pod.metadata;
  const owner = getController(pod);
  const createTarget = (kind: string, objectName: string): Target => ({
    kind,
    ...(namespace === undefined ? {} : { namespace }),
    name: objectName,
  });
  if (owner === undefined) return createTarget('Pod', name);
  if (owner.kind !== 'ReplicaSet' && owner.kind !== 'Job') return createTarget(owner.kind, owner.name);
  const listed = cluster.list(owner.kind, namespace);
  const ownerObject =
    listed.is === 'found' ? listed.objects.find((object) => object.metadata.name === owner.name) : undefined;
  const top = ownerObject === undefined ? undefined : getController(ownerObject);
  return createTarget((top ?? owner).kind, (top ?? owner).name);
}
