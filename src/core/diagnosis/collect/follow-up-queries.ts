import { type EvidenceQuery, formatQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import { type AnyKind, type KubeObject, ObjectRef, type Pod } from '../../../contracts/kubernetes/core.ts';
import { listKnown } from '../../actions/edit.ts';
import { listBackendWorkloads } from '../../evidence/cluster/network/services.ts';
import { listPodsOnNode } from '../../evidence/cluster/nodes/node-pods.ts';
import { ageSeconds, buildLogQueries } from '../../evidence/cluster/pods/pod-state.ts';
import { listPvcReferences } from '../../evidence/cluster/storage/pvcs.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, listHealthyPods, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { hasClientImpact } from '../../evidence/graph/client-errors.ts';
import { sampleDataStoreClients } from '../../evidence/graph/data-stores.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { extractLogSignals } from '../../evidence/logs/extract.ts';
import { isFinalError } from '../../evidence/logs/signal.ts';
import { parsePods } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { getAnalyzerQueries } from '../analyze-candidate.ts';
import { findCandidates } from '../candidates.ts';
import { analyzedKinds, getCausesForKind } from '../causes/registry.ts';
import { getScopeNamespace, type Scope } from '../scope.ts';

/** The number of unhealthy pods per workload whose logs are read. Replicas usually fail in the same way. */
const maxUnhealthyPods = 3;
/**
 * Requests can fail while every pod is ready, so logs of healthy workloads are read too. Up to this many logs are all
 * read; larger clusters are sampled.
 */
const fullScanLogLimit = 150;
const healthyLogSampleSize = 40;
const maxReplicas = 3;
/** An upgrade of the cluster changes dozens. */
const maxChangedClusterRoles = 10;

/**
 * Plans the next collection round: analyzer queries first, then logs of unhealthy workloads, then logs of healthy ones.
 *
 * @param options - `hasLocalLogs` disables sampling, because logs are cheap to read, as in a snapshot. Nothing is read
 * for the `skipped` workloads.
 * @returns Unique queries in a deterministic order.
 */
export function planFollowUpQueries(
  cluster: ClusterState,
  scope: Scope,
  { hasLocalLogs, skipped = [] }: { hasLocalLogs?: true | undefined; skipped?: readonly KubeObject[] } = {},
): EvidenceQuery[] {
  const views = skipped.flatMap((workload) => findView(cluster, workload) ?? []);
  const skippedKeys = new Set(
    [...skipped, ...views.flatMap(({ pods, olderPods }) => [...pods, ...olderPods])].map(toObjectKey),
  );
  const isSkipped = (query: EvidenceQuery) =>
    query.verb === 'logs' && skippedKeys.has(toTargetKey({ kind: 'Pod', namespace: query.namespace, name: query.pod }));
  const candidates = findCandidates(cluster, scope, analyzedKinds).candidates.filter(
    (object) => !skippedKeys.has(toObjectKey(object)),
  );
  const queries = new Map<string, EvidenceQuery>();
  const add = (batch: readonly EvidenceQuery[]) => {
    for (const query of batch) if (!queries.has(formatQuery(query))) queries.set(formatQuery(query), query);
  };
  const prioritized = candidates.filter((object) => object.metadata.name === scope.object?.name);
  for (const candidate of [...prioritized, ...candidates]) {
    for (const analyzer of getCausesForKind(candidate.kind)) add(getAnalyzerQueries(analyzer, cluster, candidate));
  }
  for (const candidate of candidates) add(getUnhealthyPodLogQueries(cluster, candidate));
  for (const candidate of candidates) add(getPlanningQueries(cluster, candidate));
  add(getChangeQueries(cluster, getScopeNamespace(scope), candidates));
  const workloads = candidates.filter((object) => isWorkloadKind(object.kind));
  const unhealthy = workloads.filter((object) => isUnhealthy(cluster, object));
  const healthy = workloads.filter((object) => !isUnhealthy(cluster, object));
  const suspected = (scope.object === undefined ? healthy : []).filter((object) => {
    const view = findView(cluster, object);
    return view !== undefined && hasClientImpact(cluster, object, view);
  });
  const samplePods = selectSamplePods(cluster, workloads);
  for (const candidate of unhealthy) add(getCurrentLogQueries(samplePods.get(candidate)));
  if (hasLocalLogs) for (const candidate of healthy) add(getCurrentLogQueries(samplePods.get(candidate)));
  else if (scope.object === undefined) {
    const prioritized = new Set([
      ...suspected,
      ...sampleDataStoreClients(cluster, healthy),
      ...sortByDependencyCount(cluster, healthy),
    ]);
    const logs = [...prioritized].flatMap((object) => getCurrentLogQueries(samplePods.get(object)));
    add(logs.length <= fullScanLogLimit ? logs : logs.slice(0, healthyLogSampleSize));
  }
  for (const [candidate, samplePod] of samplePods)
    add(getCurrentLogQueries(findConfirmationPod(cluster, candidate, samplePod)));
  // One bad replica shows only next to the others. In a larger scope, they are read only where requests fail.
  const listReplicas = (objects: readonly KubeObject[]) =>
    [...new Set(objects)].flatMap((object) => findView(cluster, object)?.pods.slice(0, maxReplicas) ?? []);
  const all = scope.object === undefined ? listReplicas(workloads) : [];
  const replicas =
    all.length <= healthyLogSampleSize
      ? all
      : listReplicas(suspected.flatMap((object) => [object, ...listCallees(cluster, object)]));
  add(replicas.slice(0, healthyLogSampleSize).flatMap(getCurrentLogQueries));
  return [...queries.values()].filter((query) => !isSkipped(query));
}

const listCallees = (cluster: ClusterState, workload: KubeObject): KubeObject[] =>
  getDependencyEdges(cluster, workload).flatMap(({ destination }) =>
    destination.to === 'service' ? listBackendWorkloads(cluster, destination.service) : [],
  );

/** If the sampled log ends with an error, picks a second pod to confirm it. A single error is inconclusive. */
function findConfirmationPod(cluster: ClusterState, candidate: KubeObject, samplePod: Pod): Pod | undefined {
  const endsWithError = buildLogQueries(samplePod, true).some((query) => {
    const log = cluster.hasLogQuery(samplePod.metadata) ? cluster.logs(query) : undefined;
    return log?.is === 'found' && extractLogSignals(log.text, cluster.at, log.ages).some(isFinalError);
  });
  const view = endsWithError ? findView(cluster, candidate) : undefined;
  return view && listHealthyPods(view).find((pod) => pod !== samplePod);
}

/** Workloads with more dependencies are more likely to log a failure elsewhere in the cluster. */
const sortByDependencyCount = (cluster: ClusterState, workloads: readonly KubeObject[]): KubeObject[] =>
  workloads
    .map((workload) => ({ workload, dependencyCount: getDependencyEdges(cluster, workload).length }))
    .sort((a, b) => b.dependencyCount - a.dependencyCount)
    .map(({ workload }) => workload);

/** Whether a node has a finding that a drain could fix, and a pod whose data the drain could leave behind. */
function mayDrainVolumes(cluster: ClusterState, node: KubeObject): boolean {
  const listed = listPodsOnNode(cluster, node.metadata.name);
  const hasVolumes = listed.is === 'found' && listed.pods.some((pod) => listPvcReferences(pod).length > 0);
  return hasVolumes && mayNeedDrain(cluster, node);
}

/** Lists what a drain needs from all namespaces, if a node with a pod of one namespace may need one. */
export function getDrainQueries(cluster: ClusterState, namespace: string): EvidenceQuery[] {
  const hosts = new Set(parsePods(listKnown(cluster, 'Pod', namespace)).valid.map(({ spec }) => spec.nodeName));
  const nodes = listKnown(cluster, 'Node', undefined).filter(({ metadata }) => hosts.has(metadata.name));
  const kinds = ['Pod', 'PodDisruptionBudget', 'PersistentVolumeClaim', 'PersistentVolume'] as const;
  return nodes.some((node) => mayNeedDrain(cluster, node)) ? kinds.map((kind) => ({ verb: 'list', kind })) : [];
}

function mayNeedDrain(cluster: ClusterState, node: KubeObject): boolean {
  try {
    return getCausesForKind('Node')
      .filter(({ fixes }) => fixes.some(({ action }) => action === 'node.drain'))
      .some((cause) => cause.analyze(cluster, node).is === 'finding');
  } catch {
    // The analysis reports it.
    return false;
  }
}

/**
 * Evidence that only a fix needs: the volumes on a failing node, the Rollout to patch, and the logs of init containers
 * that may have run a migration.
 */
function getPlanningQueries(cluster: ClusterState, candidate: KubeObject): EvidenceQuery[] {
  const { kind, metadata } = candidate;
  if (kind === 'Node' && mayDrainVolumes(cluster, candidate))
    return [
      { verb: 'list', kind: 'PersistentVolumeClaim' },
      { verb: 'list', kind: 'PersistentVolume' },
    ];
  const rollouts: EvidenceQuery[] = kind === 'Rollout' ? [{ verb: 'list', kind, namespace: metadata.namespace }] : [];
  const pod = findView(cluster, candidate)?.problems[0]?.pod;
  if (pod?.spec.initContainers === undefined) return rollouts;
  const names = pod.spec.initContainers.map(({ name }) => name);
  const logs = buildLogQueries(pod, true).filter(({ container }) => names.includes(container));
  return [...rollouts, ...logs.map((query): EvidenceQuery => ({ verb: 'logs', ...query }))];
}

/** Reads the objects that have recorded changes, and the revisions of workloads whose pods are newer than a day. */
function getChangeQueries(cluster: ClusterState, namespace: string | undefined, candidates: readonly KubeObject[]) {
  const changes = cluster.signals('changes', namespace);
  const refs = (changes.is === 'found' ? changes.items : []).flatMap(({ type, object }) =>
    type ? (ObjectRef.safeParse(object).data ?? []) : [],
  );
  const changed = refs.filter((ref) => ref.namespace).map(({ kind }) => kind);
  // Every diagnosis lists the other cluster-scoped kinds. A cluster has too many roles for that.
  const clusterRoles = refs.filter(({ kind }) => kind === 'ClusterRole' || kind === 'ClusterRoleBinding');
  const isRevised = (object: KubeObject) =>
    ['StatefulSet', 'DaemonSet'].includes(object.kind) &&
    (object.metadata.generation ?? 1) > 1 &&
    findView(cluster, object)?.pods.some(
      ({ metadata }) => (ageSeconds(metadata.creationTimestamp, cluster.at) ?? 0) < 86_400,
    );
  const kinds = new Set<AnyKind>([
    ...changed,
    ...(candidates.some(isRevised) ? (['ControllerRevision'] as const) : []),
  ]);
  return [
    ...[...kinds].map((kind): EvidenceQuery => ({ verb: 'list', kind, ...(namespace !== undefined && { namespace }) })),
    ...clusterRoles.slice(0, maxChangedClusterRoles).map((ref): EvidenceQuery => ({ verb: 'get', ...ref })),
  ];
}

/** Lists the logs of a workload's first few failing pods. */
export function getUnhealthyPodLogQueries(
  cluster: ClusterState,
  candidate: KubeObject,
): Extract<EvidenceQuery, { verb: 'logs' }>[] {
  return (findView(cluster, candidate)?.problems ?? [])
    .slice(0, maxUnhealthyPods)
    .flatMap(({ pod }) => buildLogQueries(pod))
    .map((query) => ({ verb: 'logs', ...query }));
}

/**
 * Selects one healthy pod per workload, spread across nodes so that node-specific failures are detected. Depends only
 * on lists, so every round selects the same pods.
 */
function selectSamplePods(cluster: ClusterState, workloads: readonly KubeObject[]): ReadonlyMap<KubeObject, Pod> {
  const samplesPerNode = new Map<string, number>();
  const countSamples = ({ spec }: Pod): number => samplesPerNode.get(spec.nodeName ?? '') ?? 0;
  const samplePods = new Map<KubeObject, Pod>();
  for (const workload of workloads) {
    const view = findView(cluster, workload);
    const [first, ...rest] = view === undefined ? [] : listHealthyPods(view);
    if (first === undefined) continue;
    const pod = rest.reduce((best, other) => (countSamples(other) < countSamples(best) ? other : best), first);
    samplePods.set(workload, pod);
    samplesPerNode.set(pod.spec.nodeName ?? '', countSamples(pod) + 1);
  }
  return samplePods;
}

/** A healthy pod's log is a baseline: errors that it also contains do not explain the unhealthy pods. */
const getCurrentLogQueries = (pod: Pod | undefined): EvidenceQuery[] =>
  pod === undefined
    ? []
    : buildLogQueries(pod, true).flatMap((query) => (query.previous ? [] : [{ verb: 'logs', ...query }]));

const isUnhealthy = (cluster: ClusterState, candidate: KubeObject): boolean =>
  (findView(cluster, candidate)?.problems.length ?? 0) > 0;

function findView(cluster: ClusterState, candidate: KubeObject): WorkloadView | undefined {
  const result = isWorkloadKind(candidate.kind) ? getWorkloadView(cluster, candidate) : undefined;
  return result?.is === 'found' ? result.view : undefined;
}
