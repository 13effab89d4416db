import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { findCallerErrors } from '../../graph/caller-errors.ts';
import { type Caller, getDependencyEdges } from '../../graph/edges.ts';
import { listLoggedCallersOfMissingServices } from '../../graph/inferred-edges.ts';
import { listKnownEvents } from '../../state/events.ts';
import type { ClusterState } from '../../types.ts';
import { parseMissingObject } from '../configuration/references.ts';
import { listWorkloadSummaries } from '../network/services.ts';
import { listContainers } from '../pods/pod-state.ts';
import { findUnschedulablePod } from '../scheduling/unschedulable.ts';
import { filterTopLevel, workloadKinds } from '../workloads/kinds.ts';
import { getWorkloadView } from '../workloads/workload-view.ts';

/** Kinds that workloads depend on and that an object count quota can limit. */
export type QuotaCountedKind = 'Service' | 'ConfigMap' | 'Secret' | 'PersistentVolumeClaim';
/** The name of a missing object and the workload that requires it. */
export interface RequiredObject {
  name: string;
  requiredBy: KubeObject;
}

/** Lists objects of a kind that the namespace's workloads require but that do not exist. */
export function listMissingObjects(
  cluster: ClusterState,
  kind: QuotaCountedKind,
  namespace: string | undefined,
): RequiredObject[] {
  const workloads = workloadKinds.flatMap((workloadKind) => {
    const listed = cluster.list(workloadKind, namespace);
    return listed.is === 'found' ? filterTopLevel(listed.objects) : [];
  });
  const configured = workloads.flatMap((workload) =>
    [...new Set(listMissingNames(cluster, kind, workload))].map((name) => ({ name, requiredBy: workload })),
  );
  if (kind !== 'Service' || configured.length > 0) return configured;
  return listLoggedCallersOfMissingServices(cluster).flatMap(({ workload, edge: { destination } }) =>
    destination.to === 'missing' && destination.namespace === namespace
      ? [{ name: destination.name, requiredBy: workload }]
      : [],
  );
}

/**
 * Applications are often configured with optional dependencies that were never installed. A Service counts as required
 * only if its client is failing or a workload of the same name exists.
 */
function isServiceRequired(cluster: ClusterState, caller: Caller, name: string): boolean {
  const lookup = getWorkloadView(cluster, caller.workload);
  return (
    (lookup.is === 'found' && lookup.view.problems.length > 0) ||
    findCallerErrors(cluster, [caller]).length > 0 ||
    listWorkloadSummaries(cluster, caller.workload.metadata.namespace).some(
      ({ object }) => object.metadata.name === name,
    )
  );
}

function listMissingNames(cluster: ClusterState, kind: QuotaCountedKind, workload: KubeObject): string[] {
  const { namespace } = workload.metadata;
  if (kind === 'Service') {
    return getDependencyEdges(cluster, workload).flatMap((edge) => {
      const { destination } = edge;
      const isAbsent =
        destination.to === 'missing' && destination.missing === 'service' && destination.namespace === namespace;
      return isAbsent && isServiceRequired(cluster, { workload, edge }, destination.name) ? [destination.name] : [];
    });
  }
  const lookup = getWorkloadView(cluster, workload);
  if (lookup.is !== 'found') return [];
  if (kind === 'PersistentVolumeClaim') {
    const blocker = findUnschedulablePod(cluster, lookup.view)?.blocker;
    return blocker?.is === 'claim' && blocker.state === 'absent' ? [blocker.claim] : [];
  }
  return lookup.view.unready.flatMap((pod) => {
    const waiting = listContainers(pod).map(({ status }) => status.state?.waiting?.message ?? '');
    const events = pod.status?.phase === 'Pending' ? listKnownEvents(cluster, pod) : [];
    return [...waiting, ...events.map(({ message }) => message)].flatMap((message) => {
      const missing = parseMissingObject(message);
      return missing?.kind === kind && missing.name !== undefined && missing.key === undefined ? [missing.name] : [];
    });
  });
}
