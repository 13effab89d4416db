import { isKnownBuiltInKind } from '../../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { isCustomResourceType } from '../../../../shared/kubernetes/custom-resources.ts';
import { toTarget } from '../../finding.ts';
import { toObjectKey, toTargetKey } from '../../format.ts';
import { compareStrings } from '../../state/cluster-state.ts';
import { memoizeByLists } from '../../state/list-cache.ts';
import { asRecord } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { listMissingObjects } from '../admission/missing-objects.ts';
import { listWorkloadSummaries } from '../network/services.ts';
import { listPvcReferences } from '../storage/pvcs.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { type ControllerReport, listControllerReports } from './reports.ts';

/** Returns the custom resources by key. One that only Warning events name has no spec or status. */
export const indexCustomResources = memoizeByLists(
  (cluster, namespace: string | undefined): ReadonlyMap<string, KubeObject> => {
    const listedKinds = new Set(cluster.listCustomResources().map(({ kind }) => kind));
    const events = cluster.list('Event', namespace);
    const named = (events.is === 'found' ? events.objects : []).flatMap(listNamedResources);
    // If its kind was listed, a resource that only events name has been deleted.
    const all = [...named.filter(({ kind }) => !listedKinds.has(kind)), ...cluster.listCustomResources()];
    return new Map(
      all.map((object) => [toObjectKey(object), object] as const).sort(([a], [b]) => compareStrings(a, b)),
    );
  },
);

function listNamedResources(event: KubeObject): KubeObject[] {
  if (event.type !== 'Warning') return [];
  if (event.reason === 'FailedScheduling')
    return listExhaustedNodePools(String(event.message)).map((name) => ({
      apiVersion: 'karpenter.sh/v1',
      kind: 'NodePool',
      metadata: { name },
    }));
  const { apiVersion, kind, name, namespace } = asRecord(event.involvedObject);
  if (!isCustomResourceType(apiVersion, kind) || typeof name !== 'string') return [];
  const metadata = { name, ...(typeof namespace === 'string' && { namespace }) };
  return [{ apiVersion: String(apiVersion), kind: String(kind), metadata }];
}

const poolAtLimit = /(?:exceed limits|limits have been exhausted) for nodepool:? (?:"|\(NodePool=)([a-z0-9.-]{1,253})/g;
/** Lists the NodePools that a Karpenter message reports as being at their limits. */
export const listExhaustedNodePools = (message: string): string[] =>
  [...message.matchAll(poolAtLimit)].flatMap(([, name]) => name ?? []);

/** Lists the objects that a spec names in fields such as `secretStoreRef` or `issuerRef`. */
export function listSpecReferences(spec: unknown, namespace: string | undefined): Target[] {
  return Object.entries(asRecord(spec)).flatMap(([field, value]): Target[] => {
    if (!field.endsWith('Ref')) return listSpecReferences(value, namespace);
    const { name, kind = field.charAt(0).toUpperCase() + field.slice(1, -'Ref'.length) } = asRecord(value);
    if (typeof name !== 'string' || typeof kind !== 'string') return [];
    // The referenced kind may be cluster-scoped.
    return [toTarget({ kind, namespace, name }), { kind, name }];
  });
}

/** Lists the workloads and custom resources that a resource owns, or that carry its name in a label. */
export function listManagedObjects(cluster: ClusterState, { kind, metadata }: KubeObject): readonly Target[] {
  const index = indexByManager(cluster, metadata.namespace);
  const entries = [...(index.get(`${kind}/${metadata.name}`) ?? []), ...(index.get(metadata.name) ?? [])];
  return entries.map(({ target }) => target);
}

const indexByManager = memoizeByLists((cluster, namespace: string | undefined) => {
  const workloads =
    namespace === undefined ? [] : listWorkloadSummaries(cluster, namespace).map(({ object }) => object);
  const entries = [...workloads, ...(groupByNamespace(cluster, undefined).get(namespace) ?? [])].flatMap((object) => {
    const owners = (object.metadata.ownerReferences ?? []).map(({ kind, name }) => `${kind}/${name}`);
    return [...owners, ...Object.values(object.metadata.labels ?? {})].map((key) => ({
      key,
      target: toTarget(object),
    }));
  });
  return Map.groupBy(entries, ({ key }) => key);
});

const groupByNamespace = memoizeByLists((cluster, _: undefined) =>
  Map.groupBy(cluster.listCustomResources(), ({ metadata }) => metadata.namespace),
);

/** Lists the workloads that wait for the Secret that a resource should create. */
export function listSecretConsumers(cluster: ClusterState, { kind, metadata, spec }: KubeObject): Target[] {
  if (!/Secret$|^Certificate$/.test(kind)) return [];
  const { secretName, destination, target = destination } = asRecord(spec);
  const secret = String(secretName ?? asRecord(target).name ?? metadata.name);
  return (indexMissingSecrets(cluster, metadata.namespace).get(secret) ?? []).map(({ requiredBy }) =>
    toTarget(requiredBy),
  );
}

const indexMissingSecrets = memoizeByLists((cluster, namespace: string | undefined) =>
  Map.groupBy(listMissingObjects(cluster, 'Secret', namespace), ({ name }) => name),
);

/** Lists the failures that controllers report on an unhealthy workload's pod, PVCs and custom owners. */
export function listRelatedReports(cluster: ClusterState, view: WorkloadView): ControllerReport[] {
  const { kind, namespace, name, object, problems } = view;
  const pod = problems[0]?.pod;
  const owners = [{ kind, name }, ...(object.metadata.ownerReferences ?? [])]
    .filter((owner) => !isKnownBuiltInKind(owner.kind))
    .flatMap(
      (owner) => indexCustomResources(cluster, undefined).get(toTargetKey(toTarget({ ...owner, namespace }))) ?? [],
    );
  // The events of a running pod are about its containers, which have their own analyzers.
  const pending = pod?.status?.phase === 'Pending' ? [pod] : [];
  const claims = pending
    .flatMap(listPvcReferences)
    .map(({ claim }) => ({ kind: 'PersistentVolumeClaim', metadata: { namespace, name: claim } }));
  return [...pending, ...claims, ...owners]
    .flatMap((subject) => listControllerReports(cluster, subject))
    .filter(({ reason }) => reason !== 'Failed' && reason !== 'BackOff');
}
