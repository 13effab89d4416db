import { isKnownBuiltInKind } from '../../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { memoizeByLists } from '../../state/list-cache.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { isActivePod } from '../pods/pod-state.ts';
import { findTrueCondition } from './jobs.ts';
import { inferWorkloadSpec, normalizeWorkload } from './normalize.ts';
import { getController } from './ownership.ts';

/**
 * Lists the pod labels of ReplicaSets owned by a custom controller, including those scaled to zero. A preview Service
 * keeps selecting the last revision by its hash until the next release.
 */
export const listCustomRevisionLabels = memoizeByLists(
  (cluster: ClusterState, namespace: string | undefined): readonly Readonly<Record<string, string>>[] => {
    const listed = cluster.list('ReplicaSet', namespace);
    if (listed.is === 'unknown') return [];
    return listed.objects.filter(hasCustomController).flatMap((replicaSet) => {
      const parsed = normalizeWorkload(replicaSet);
      return 'value' in parsed ? [parsed.value.spec.template.metadata?.labels ?? {}] : [];
    });
  },
);

const hasCustomController = ({ metadata }: KubeObject): boolean =>
  (metadata.ownerReferences ?? []).some(({ kind, controller }) => controller !== false && !isKnownBuiltInKind(kind));

type Owner = NonNullable<KubeObject['metadata']['ownerReferences']>[number];

interface CustomWorkload {
  owner: Owner;
  ownerNamespace: string | undefined;
  pods: Pod[];
  /** An owned ReplicaSet that cannot create pods. */
  failedReplicaSet?: KubeObject;
}

/**
 * Lists workloads of kinds that are not collected, such as operator-managed databases, Argo Rollouts and
 * ReplicationControllers. Their names and templates are inferred from their active pods.
 */
export const listCustomWorkloads: (cluster: ClusterState, namespace: string | undefined) => readonly KubeObject[] =
  memoizeByLists(inferCustomWorkloads);

function inferCustomWorkloads(cluster: ClusterState, namespace: string | undefined): KubeObject[] {
  const listed = cluster.list('Pod', namespace);
  if (listed.is === 'unknown') return [];
  const replicaSets = cluster.list('ReplicaSet', namespace);
  const replicaSetOwners = new Map(
    (replicaSets.is === 'found' ? replicaSets.objects : []).flatMap((replicaSet) => {
      const owner = getController(replicaSet);
      return owner === undefined || isKnownBuiltInKind(owner.kind)
        ? []
        : [[`${replicaSet.metadata.namespace}/${replicaSet.metadata.name}`, owner]];
    }),
  );
  const workloads = new Map<string, CustomWorkload>();
  const getOrCreate = (owner: Owner, ownerNamespace: string | undefined): CustomWorkload => {
    const key = `${ownerNamespace ?? ''}/${owner.kind}/${owner.name}`;
    const workload = workloads.get(key) ?? { owner, ownerNamespace, pods: [] };
    workloads.set(key, workload);
    return workload;
  };
  for (const pod of parsePods(listed.objects).valid) {
    const controller = getController(pod);
    // Fast path: most pods belong to a ReplicaSet, and few ReplicaSets have a custom owner.
    if (
      controller === undefined ||
      (controller.kind === 'ReplicaSet' && replicaSetOwners.size === 0) ||
      !isActivePod(pod)
    )
      continue;
    const owner =
      controller.kind === 'ReplicaSet'
        ? replicaSetOwners.get(`${pod.metadata.namespace}/${controller.name}`)
        : controller;
    if (owner === undefined || isKnownBuiltInKind(owner.kind)) continue;
    getOrCreate(owner, pod.metadata.namespace).pods.push(pod);
  }
  for (const replicaSet of replicaSetOwners.size > 0 && replicaSets.is === 'found' ? replicaSets.objects : []) {
    const owner = replicaSetOwners.get(`${replicaSet.metadata.namespace}/${replicaSet.metadata.name}`);
    if (owner !== undefined && findTrueCondition(replicaSet, 'ReplicaFailure') !== undefined)
      getOrCreate(owner, replicaSet.metadata.namespace).failedReplicaSet = replicaSet;
  }
  return [...workloads.values()].map(
    ({ owner: { kind, name, apiVersion }, ownerNamespace, pods, failedReplicaSet }) => {
      const metadata = { name, ...(ownerNamespace === undefined ? {} : { namespace: ownerNamespace }) };
      return {
        apiVersion: typeof apiVersion === 'string' ? apiVersion : 'v1',
        kind,
        metadata,
        spec:
          pods.length === 0 && failedReplicaSet !== undefined
            ? failedReplicaSet.spec
            : inferWorkloadSpec(pods, pods.length),
        ...(failedReplicaSet !== undefined && {
          status: { conditions: (failedReplicaSet.status as { conditions?: unknown }).conditions },
        }),
      };
    },
  );
}
