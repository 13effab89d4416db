// The room that nodes, quotas and databases have for more or larger pods.

import type { Deployment, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { formatDatabase } from '../../../../views/diagnosis/databases.ts';
import { listQuotaRooms } from '../../../evidence/cluster/admission/quotas.ts';
import { listBackendWorkloads, listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { buildLogQueries } from '../../../evidence/cluster/pods/pod-state.ts';
import { readAutoscaler } from '../../../evidence/cluster/scaling/autoscalers.ts';
import { countPlaceable, runsOnVirtualNodes } from '../../../evidence/cluster/scheduling/placement.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { findContention } from '../../../evidence/databases/contention.ts';
import { listDatabaseReads } from '../../../evidence/databases/servers.ts';
import { findClientWorkload } from '../../../evidence/databases/sessions.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { isSameTarget, toObjectKey } from '../../../evidence/format.ts';
import { detectEdgeProducts, findBackingDataStore, isDataStoreAddress } from '../../../evidence/graph/data-stores.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { findDependencyErrors } from '../../../evidence/graph/errors.ts';
import { listOngoingSignals } from '../../../evidence/logs/workload-signals.ts';
import { getDegradation } from '../../../evidence/metrics/degradation.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { type ClusterState, collectedNamespaces, type LogQuery } from '../../../evidence/types.ts';
import { applyChanges } from '../../patch.ts';
import { findObject, type ObjectChange, type PlanEffect, toWorkloadChange, type WorkloadChange } from '../effect.ts';
import { hasLargerRequests, preparePlacement } from '../rules/feasibility.ts';
import { measureAwsDependencies } from './aws.ts';
import { countFitting, type Growth, type Room } from './growth.ts';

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

const getReplicas = ({ spec }: Deployment): number => spec.replicas ?? 1;

/** Lists the workloads whose autoscaler gets a higher bound, as if they had reached it. */
function listAutoscaled({ cluster, getAfter }: PlanEffect, { before, after }: ObjectChange): WorkloadChange[] {
  const getBound = (object: KubeObject, field: string) => Number(asRecord(object.spec)[field] ?? 1);
  const raised = ['maxReplicas', 'minReplicas'].find((field) => getBound(after, field) > getBound(before, field));
  if (after.kind !== 'HorizontalPodAutoscaler' || raised === undefined) return [];
  const changes = [{ path: '/spec/replicas', after: getBound(after, raised) }];
  return findScaled(cluster, after).flatMap((workload) =>
    toWorkloadChange(cluster, getAfter, { before: workload, after: applyChanges(workload, changes), changes }),
  );
}

/** Lists the workloads that get more pods, or larger ones. */
export function listWorkloadGrowths(effect: PlanEffect): Growth[] {
  const { cluster, objects, workloads } = effect;
  const autoscaled = objects.flatMap((change) => listAutoscaled(effect, change));
  return [...workloads, ...autoscaled].flatMap((change): Growth | [] => {
    const { name, workload } = change;
    const [before, after] = [getReplicas(change.before), getReplicas(change.after)];
    const growth = { name, unit: 'replicas', after };
    const isAutoscaled = autoscaled.includes(change);
    if (after <= before && !isAutoscaled) {
      // The rule `node-fit` reports a pod that fits nowhere.
      const rooms = hasLargerRequests(change) ? measureNodes(cluster, change).filter(({ count }) => count !== 0) : [];
      return { ...growth, rooms };
    }
    const linked = (cluster.aws?.links ?? []).filter(({ object }) => isSameTarget(object, toTarget(workload.object)));
    const inAws = measureAwsDependencies(
      cluster,
      linked.map(({ resource }) => resource),
      before,
    );
    const rooms = [
      ...measureDatabases(cluster, workload.object, before),
      ...inAws.rooms,
      ...measureNodes(cluster, change),
      // The rule `quota` refuses replicas that a plan sets itself.
      ...(isAutoscaled ? measureQuotas(cluster, change) : []),
    ];
    return { ...growth, rooms, saturation: findSaturation(cluster, workload.object) ?? inAws.saturation };
  });
}

function measureDatabases(cluster: ClusterState, workload: KubeObject, present: number): Room[] {
  return listDatabaseReads(cluster, [workload]).flatMap((read): Room[] => {
    const [dependency, { result }] = [formatDatabase(read), read];
    if (result.is !== 'read') return [{ dependency, count: undefined, basis: 'its connections were not read' }];
    // A client that is not known may be the workload, behind a NAT gateway.
    const own = result.clients.filter(({ address }) => {
      const client = findClientWorkload(cluster, address);
      return client === undefined || toObjectKey(client) === toObjectKey(workload);
    });
    return result.limits.map(({ user, database, used, max }) => {
      const limited = own.filter(
        (item) => (user ?? item.user) === item.user && (database ?? item.database) === item.database,
      );
      const connections = limited.reduce((sum, client) => sum + client.connections, 0);
      const count = countFitting(present, { used, max, own: connections });
      return { dependency, count, basis: `${used} of ${max} connections are in use` };
    });
  });
}

/** No workload is placed further than this, which bounds the time that the simulation takes. */
const maxPlacedPods = 500;

function measureNodes(cluster: ClusterState, change: WorkloadChange): Room[] {
  const { pod, nodes } = preparePlacement(cluster, change);
  if (nodes === undefined || change.workload.object.kind === 'DaemonSet') return [];
  if (runsOnVirtualNodes(change.pods, nodes)) return [];
  const dependency = 'the cluster';
  if (nodes.some(({ pods }) => pods === undefined))
    return [{ dependency, count: undefined, basis: 'the pods on its nodes were not read' }];
  const wanted = Math.min(getReplicas(change.after), maxPlacedPods);
  const count = countPlaceable(cluster, pod, nodes, wanted);
  return count < wanted ? [{ dependency, count, basis: 'the others stay pending until a node is added' }] : [];
}

const measureQuotas = (cluster: ClusterState, { before, pods }: WorkloadChange): Room[] =>
  listQuotaRooms(cluster, before.metadata.namespace, pods[0] ?? before.spec.template).map(
    ({ name, count, evidence }) => ({
      dependency: `ResourceQuota ${name}`,
      count: getReplicas(before) + count,
      basis: evidence.message,
    }),
  );
