import type { KubeObject, Pod, ReplicaSet } from '../../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../../contracts/remediation/plan.ts';
import { isActivePod } from '../../../../evidence/cluster/pods/pod-state.ts';
import { getRevisionNumber } from '../../../../evidence/cluster/workloads/revisions.ts';
import { asRecord, parsePods, parseReplicaSets, parseWorkload } from '../../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { isJsonEqual } from '../../../../platform/common/json.ts';

/** The rollout progress of a workload's current template. */
export interface RolloutStatus {
  object: KubeObject;
  labels: Record<string, string>;
  generation: number;
  /** Undefined until the controller reports a status. */
  observedGeneration: number | undefined;
  desired: number;
  total: number;
  updated: number;
  available: number;
  /** Active pods with the current template. Undefined until the controller creates the revision. */
  pods: readonly Pod[] | undefined;
}
/** A rollout status, or the reason that it is not available. */
export type RolloutLookup =
  { is: 'found'; rollout: RolloutStatus } | { is: 'absent' } | { is: 'unknown'; reason: string };

/** Reads the rollout status of a Deployment, StatefulSet or DaemonSet. Returns `unknown` for other kinds. */
export function getRolloutStatus(clusterState: ClusterState, target: Target): RolloutLookup {
  const { kind, namespace, name } = target;
  if (namespace === undefined || (kind !== 'Deployment' && kind !== 'StatefulSet' && kind !== 'DaemonSet'))
    return { is: 'unknown', reason: `cannot identify the pods of the latest revision of a ${kind}` };
  const found = clusterState.get({ kind, namespace, name });
  if (found.is === 'absent') return found;
  const pods = clusterState.list('Pod', namespace);
  const replicaSets = kind === 'Deployment' ? clusterState.list('ReplicaSet', namespace) : undefined;
  for (const read of [found, pods, replicaSets])
    if (read?.is === 'unknown') return { is: 'unknown', reason: `${read.source}: ${read.reason}` };
  if (found.is === 'unknown' || pods.is === 'unknown') return { is: 'absent' };
  const parsed = parseWorkload(found.object);
  if ('reason' in parsed) return { is: 'unknown', reason: `${kind} ${name}: ${parsed.reason}` };
  const unreadable = parsePods(pods.objects).invalid[0];
  // An unparsable pod could be the one that is crashing.
  if (unreadable !== undefined)
    return { is: 'unknown', reason: `pod ${unreadable.object.metadata.name}: ${unreadable.reason}` };
  const { spec, status } = parsed.value;
  const activePods = parsePods(pods.objects).valid.filter(isActivePod);
  const updatedPods =
    replicaSets?.is === 'found'
      ? filterByReplicaSet(activePods, findCurrentReplicaSet(parsed.value, parseReplicaSets(replicaSets.objects).valid))
      : filterByRevision(activePods, found.object);
  return {
    is: 'found',
    rollout: {
      object: found.object,
      labels: spec.template.metadata?.labels ?? {},
      // Without a generation, never treat the template as observed.
      generation: found.object.metadata.generation ?? Number.POSITIVE_INFINITY,
      observedGeneration: status?.observedGeneration,
      ...getCounts(found.object),
      pods: updatedPods,
    },
  };
}

/**
 * Finds the latest ReplicaSet whose template matches the Deployment's. Several match if they differ only in what
 * collection removes, such as ignored annotations.
 */
function findCurrentReplicaSet(
  workload: { metadata: KubeObject['metadata']; spec: { template: unknown } },
  replicaSets: readonly ReplicaSet[],
): ReplicaSet | undefined {
  const newestFirst = replicaSets.toSorted((a, b) => (getRevisionNumber(b) ?? 0) - (getRevisionNumber(a) ?? 0));
  return newestFirst.find((replicaSet) => {
    if (!hasOwnerReference(replicaSet.metadata, 'Deployment', workload.metadata)) return false;
    const template = structuredClone(replicaSet.spec.template);
    if (template.metadata?.labels) delete template.metadata.labels['pod-template-hash'];
    return isJsonEqual(template, workload.spec.template);
  });
}

const filterByReplicaSet = (pods: readonly Pod[], replicaSet: ReplicaSet | undefined): readonly Pod[] | undefined =>
  replicaSet === undefined
    ? undefined
    : pods.filter((pod) => hasOwnerReference(pod.metadata, 'ReplicaSet', replicaSet.metadata));

/**
 * Uses pod labels, because after a rollback `currentRevision` equals `updateRevision` while the broken pod is still
 * running.
 */
function filterByRevision(pods: readonly Pod[], owner: KubeObject): readonly Pod[] | undefined {
  const owned = pods.filter((pod) => hasOwnerReference(pod.metadata, owner.kind, owner.metadata));
  if (keepsOldPods(owner)) return owned;
  if (owner.kind === 'DaemonSet') {
    const { total, updated } = getCounts(owner);
    // After a rollback, pods of an earlier generation can be up to date too.
    if (updated === total) return owned;
    const generation = owner.metadata.annotations?.['deprecated.daemonset.template.generation'];
    return owned.filter((pod) => pod.metadata.labels?.['pod-template-generation'] === generation);
  }
  const revision = asRecord(owner.status).updateRevision;
  if (typeof revision !== 'string') return undefined;
  return owned.filter((pod) => pod.metadata.labels?.['controller-revision-hash'] === revision);
}

/** Whether the update strategy leaves pods on an earlier revision on purpose. */
export function keepsOldPods({ spec }: KubeObject): boolean {
  const strategy = asRecord(asRecord(spec).updateStrategy);
  return strategy.type === 'OnDelete' || Number(asRecord(strategy.rollingUpdate).partition ?? 0) > 0;
}

function getCounts(workload: KubeObject): Pick<RolloutStatus, 'desired' | 'total' | 'updated' | 'available'> {
  const count = (field: string): number => Number(asRecord(workload.status)[field] ?? 0);
  if (workload.kind === 'DaemonSet')
    return {
      desired: count('desiredNumberScheduled'),
      total: count('currentNumberScheduled'),
      updated: count('updatedNumberScheduled'),
      available: count('numberAvailable'),
    };
  return {
    desired: Number(asRecord(workload.spec).replicas ?? 1),
    total: count('replicas'),
    updated: count('updatedReplicas'),
    available: count('availableReplicas'),
  };
}

/** Whether an object has this owner. Compares uids if both are present. */
function hasOwnerReference(metadata: KubeObject['metadata'], kind: string, owner: KubeObject['metadata']): boolean {
  return (metadata.ownerReferences ?? []).some(
    (reference) =>
      reference.kind === kind &&
      reference.name === owner.name &&
      (reference.uid === undefined || owner.uid === undefined || reference.uid === owner.uid),
  );
}
