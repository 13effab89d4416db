import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { toObjectKey, toTargetKey } from '../../format.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { assessPod } from '../pods/assessment.ts';
import { isActivePod } from '../pods/pod-state.ts';
import { isWorkloadKind, workloadKinds } from './kinds.ts';
import { inferWorkloadSpec, normalizeWorkload } from './normalize.ts';
import { getController, isOwner, listActivePodsByOwner } from './ownership.ts';
import { resolveWorkloadPods } from './workload-pods.ts';

/**
 * Finds workloads that cannot be reached from `candidates` because an owner is missing from the evidence.
 *
 * @returns The direct owner of each such unhealthy pod (a missing ReplicaSet is rebuilt from its pods), or else the pod itself,
 * and the latest Job of each missing CronJob.
 */
export function findOrphanedWorkloads(
  cluster: ClusterState,
  namespace: string | undefined,
  candidates: readonly KubeObject[],
): KubeObject[] {
  const known = new Set(candidates.map(toObjectKey));
  const orphans = findOrphanedJobs(cluster, namespace, known);
  const unhealthy = listPods(cluster, namespace).filter(
    (pod) => isActivePod(pod) && assessPod(cluster, pod) !== undefined,
  );
  const namespaces = new Set(unhealthy.map((pod) => pod.metadata.namespace));
  const covered = new Set(
    [...candidates, ...orphans]
      .filter((workload) => isWorkloadKind(workload.kind) && namespaces.has(workload.metadata.namespace))
      .flatMap((workload) => findPods(cluster, workload).map(toObjectKey)),
  );
  for (const pod of unhealthy) {
    if (covered.has(toObjectKey(pod))) continue;
    const owner = resolveOwner(cluster, pod);
    if (known.has(toObjectKey(owner))) continue;
    known.add(toObjectKey(owner));
    orphans.push(owner);
    for (const sibling of findPods(cluster, owner)) covered.add(toObjectKey(sibling));
  }
  // Earlier runs of a known CronJob are analyzed with that CronJob.
  return orphans.filter((workload) => workload.kind !== 'Job' || !known.has(getControllerKey(workload)));
}

function getControllerKey(object: KubeObject): string {
  const owner = getController(object);
  return owner === undefined
    ? ''
    : toTargetKey({ kind: owner.kind, namespace: object.metadata.namespace, name: owner.name });
}

function listPods(cluster: ClusterState, namespace: string | undefined): readonly Pod[] {
  const listed = cluster.list('Pod', namespace);
  return listed.is === 'found' ? parsePods(listed.objects).valid : [];
}

function findPods(cluster: ClusterState, workload: KubeObject): Pod[] {
  const parsed = normalizeWorkload(workload);
  if ('reason' in parsed) return [];
  const result = resolveWorkloadPods(cluster, workload, parsed.value, listPods(cluster, workload.metadata.namespace));
  return 'is' in result ? [] : [...result.pods, ...(result.older ?? [])];
}

function findOrphanedJobs(
  cluster: ClusterState,
  namespace: string | undefined,
  known: ReadonlySet<string>,
): KubeObject[] {
  const jobs = cluster.list('Job', namespace);
  if (jobs.is === 'unknown') return [];
  const orphans = jobs.objects.filter(
    (job) => getController(job)?.kind === 'CronJob' && !known.has(getControllerKey(job)),
  );
  return [...Map.groupBy(orphans, getControllerKey).values()].map((runs) =>
    runs.reduce((a, b) => ((a.metadata.creationTimestamp ?? '') > (b.metadata.creationTimestamp ?? '') ? a : b)),
  );
}

function resolveOwner(cluster: ClusterState, pod: Pod): KubeObject {
  const owner = getController(pod);
  const kind = workloadKinds.find((workloadKind) => workloadKind === owner?.kind);
  if (owner === undefined || kind === undefined || ['Pod', 'Deployment', 'CronJob'].includes(kind)) return pod;
  const { namespace } = pod.metadata;
  const metadata = { name: owner.name, ...(namespace !== undefined && { namespace }) };
  const stored = cluster.get({ kind, ...metadata });
  if (stored.is === 'found')
    return isOwner(stored.object, [owner]) && 'value' in normalizeWorkload(stored.object) ? stored.object : pod;
  if (kind !== 'ReplicaSet') return pod;
  const pods = listActivePodsByOwner(listPods(cluster, namespace), kind, owner.name);
  return { apiVersion: 'apps/v1', kind, metadata, spec: inferWorkloadSpec(pods, pods.length) };
}
