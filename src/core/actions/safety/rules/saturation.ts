// More clients for a dependency that cannot serve those that it has.

import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listBackendWorkloads, listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { buildLogQueries } from '../../../evidence/cluster/pods/pod-state.ts';
import { readAutoscaler } from '../../../evidence/cluster/scaling/autoscalers.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { findContention } from '../../../evidence/databases/contention.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { detectEdgeProducts, findBackingDataStore, isDataStoreAddress } from '../../../evidence/graph/data-stores.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { findDependencyErrors } from '../../../evidence/graph/errors.ts';
import { listOngoingSignals } from '../../../evidence/logs/workload-signals.ts';
import { getDegradation } from '../../../evidence/metrics/degradation.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { type ClusterState, collectedNamespaces, type LogQuery } from '../../../evidence/types.ts';
import { findObject, type ObjectChange } from '../effect.ts';
import { adviseAgainst, type SafetyRule } from '../rule.ts';

/** Returns the workload that an object is or scales. */
export function findScaled(cluster: ClusterState, object: KubeObject): KubeObject[] {
  const ref = object.kind === 'HorizontalPodAutoscaler' ? readAutoscaler(object)?.spec.scaleTargetRef : undefined;
  return findObject(cluster, { ...toTarget(object), ...(ref && { kind: ref.kind, name: ref.name }) });
}

function listViews(cluster: ClusterState, workloads: readonly KubeObject[]): WorkloadView[] {
  return workloads
    .map((item) => getWorkloadView(cluster, item))
    .flatMap((item) => (item.is === 'found' ? item.view : []));
}

/** Lists the data stores and poolers that a workload connects to, and the data stores behind those poolers. */
function listDataStores(cluster: ClusterState, workload: KubeObject): KubeObject[] {
  const stores = getDependencyEdges(cluster, workload)
    .filter((edge) => isDataStoreAddress(edge.address) || detectEdgeProducts(cluster, edge).length > 0)
    .flatMap(({ destination }) =>
      destination.to === 'service' ? listBackendWorkloads(cluster, destination.service) : [],
    )
    .flatMap((store) => [store, findBackingDataStore(cluster, store)]);
  return [...new Set(stores)].filter((store) => store !== workload);
}

/** Says in a clause what shows that a dependency of a workload is saturated, if anything does. */
function findSaturation(cluster: ClusterState, workload: KubeObject): string | undefined {
  const stores = listDataStores(cluster, workload);
  const [contention] = findContention(cluster, [workload, ...stores]);
  if (contention !== undefined)
    return `${contention.database.name} has ${contention.type === 'lock' ? 'clients that wait for a lock' : 'no free connections'}`;
  const hosts = getDependencyEdges(cluster, workload).map(({ address }) => address.host);
  for (const { object: client } of listWorkloadSummaries(cluster, collectedNamespaces)) {
    const found = findDependencyErrors(cluster, client, ['too-many-connections', 'rate-limited']);
    const error = (found && 'errors' in found ? found.errors : []).find(
      ({ dependency: { workloads, edge } }) =>
        // A workload that limits its own clients is the bottleneck, and more replicas relieve it.
        !workloads.includes(workload) &&
        (client === workload ||
          workloads.some((item) => stores.includes(item)) ||
          hosts.includes(edge?.address.host ?? '')),
    );
    if (error !== undefined)
      return `${client.metadata.name} logs that ${error.dependency.name} ${error.signal.kind === 'rate-limited' ? 'limits its request rate' : 'has no free connections'}`;
  }
  const full = listViews(cluster, stores).find(
    (view) => listOngoingSignals(cluster, view, ['too-many-connections']).length > 0,
  );
  if (full !== undefined) return `${full.name} logs that it has no free connections`;
  const waiting = listViews(cluster, [workload, ...stores]).find(
    (view) => getDegradation(cluster, view).connections.length > 0,
  );
  return waiting && `metrics show that ${waiting.name} is running out of connections`;
}

const maxLogQueries = 10;

/** Lists the logs that the rule reads for a workload or its autoscaler: those of two pods, and of each data store. */
export function listSaturationLogs(cluster: ClusterState, object: KubeObject): LogQuery[] {
  const workloads = findScaled(cluster, object).flatMap((item) => [item, ...listDataStores(cluster, item)]);
  return listViews(cluster, workloads)
    .flatMap(({ pods }) => pods.slice(0, 2))
    .flatMap((pod) => buildLogQueries(pod, true))
    .slice(0, maxLogQueries);
}

const addsReplicas = ({ before, after }: ObjectChange): boolean =>
  ['replicas', 'minReplicas', 'maxReplicas'].some(
    (field) => Number(asRecord(after.spec)[field] ?? 1) > Number(asRecord(before.spec)[field] ?? 1),
  );

/** Advises against more replicas, or higher bounds of an autoscaler, for a client of a saturated dependency. */
export const saturation: SafetyRule = {
  id: 'saturation',
  check: ({ cluster, objects }) =>
    objects
      .filter(addsReplicas)
      .flatMap(({ after }) => findScaled(cluster, after))
      .flatMap((workload) => {
        const sign = findSaturation(cluster, workload);
        return sign
          ? adviseAgainst(`more replicas of ${workload.metadata.name} would overload a dependency further: ${sign}`)
          : [];
      }),
};
