import type { TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { listDnsServices } from '../cluster/network/dns.ts';
import { getServicesByName } from '../cluster/network/resolve.ts';
import { getRouteBackends, listRoutesToService } from '../cluster/network/routes.ts';
import {
  listBackendWorkloads,
  listSelectedWorkloads,
  listWorkloadSummaries,
  selectsWorkload,
} from '../cluster/network/services.ts';
import { inferWorkloads } from '../cluster/workloads/inferred-workloads.ts';
import { isWorkloadKind, longRunningKinds } from '../cluster/workloads/kinds.ts';
import { getWorkloadView } from '../cluster/workloads/workload-view.ts';
import { toTarget } from '../finding.ts';
import { toObjectKey, toTargetKey } from '../format.ts';
import { listRecentSignals } from '../logs/workload-signals.ts';
import { getCallerName, parseCallee } from '../metrics/traces.ts';
import { memoizeByObject, memoizeByState } from '../state/list-cache.ts';
import { parseServices } from '../state/parse.ts';
import { type ClusterState, collectedNamespaces } from '../types.ts';
import { detectEdgeProducts } from './data-stores.ts';
import { getDependencyEdges, listConfiguredCallers } from './edges.ts';
import { getLoggedEdges } from './inferred-edges.ts';

/** The routes, Services and workloads that requests pass through, by key. `object` is absent if it does not exist or was not read. */
export type DependencyPath = ReadonlyMap<string, { target: Target; object: KubeObject | undefined }>;

/** Bounds the work in a namespace where everything calls everything. */
const maxObjects = 200;
/** The name of the DNS Service in most distributions, whichever server is behind it. */
export const clusterDns: Target = { kind: 'Service', namespace: 'kube-system', name: 'kube-dns' };

/**
 * Lists all that some objects lead to through routes, selectors and calls, nearest first. It says what to read or watch
 * where there is no graph of components yet.
 *
 * @param isFollowed - Whether the path continues behind an object.
 */
export function findDependencyPath(
  cluster: ClusterState,
  starts: readonly (KubeObject | Target)[],
  isFollowed: (object: KubeObject) => boolean = () => true,
): DependencyPath {
  const path = new Map(starts.slice(0, maxObjects).map(toEntry));
  for (const { object } of path.values()) {
    if (object === undefined || path.size > maxObjects || !isFollowed(object)) continue;
    for (const [key, next] of listDependencies(cluster, object).map(toEntry)) if (!path.has(key)) path.set(key, next);
  }
  return path;
}

function toEntry(item: KubeObject | Target) {
  const entry = 'metadata' in item ? { target: toTarget(item), object: item } : { target: item, object: undefined };
  return [toTargetKey(entry.target), entry] as const;
}

/** Lists what an object leads to directly: the Services that it routes to or calls, their workloads, and its workers. */
export const listDependencies = memoizeByState((cluster, object: KubeObject): (KubeObject | Target)[] => {
  const { namespace } = object.metadata;
  if (object.kind === 'Ingress' || object.kind === 'HTTPRoute')
    return getRouteBackends(object).map(({ service }) => findService(cluster, namespace, service));
  if (object.kind === 'Service')
    return parseServices([object]).valid.flatMap((service) => [
      ...listSelectedWorkloads(cluster, service).map((workload) => workload.object),
      ...listInferredBackends(cluster, service),
    ]);
  return isWorkloadKind(object.kind) ? [...listCalledServices(cluster, object), ...listWorkers(cluster, object)] : [];
});

/** A cluster dump has the pods of a StatefulSet, but not the StatefulSet. */
function listInferredBackends(cluster: ClusterState, service: Service): KubeObject[] {
  const { namespace } = service.metadata;
  return longRunningKinds
    .flatMap((kind) => (cluster.list(kind, namespace).is === 'unknown' ? inferWorkloads(cluster, kind, namespace) : []))
    .filter((workload) => {
      const result = getWorkloadView(cluster, workload);
      return result.is === 'found' && selectsWorkload(service, result.view);
    });
}

const findService = (cluster: ClusterState, namespace: string | undefined, name: string): Service | Target =>
  getServicesByName(cluster, namespace)?.get(name) ?? { kind: 'Service', namespace, name };

/** Lists the Services that a workload calls, according to its settings, its logs and traces. They may not exist. */
export const listCalledServices = memoizeByState((cluster, workload: KubeObject): (Service | Target)[] => {
  const result = getWorkloadView(cluster, workload);
  if (result.is !== 'found') return [];
  const called = [
    ...[...getDependencyEdges(cluster, workload), ...getLoggedEdges(cluster, workload)].flatMap(({ destination }) => {
      if (destination.to === 'unresolved') return [];
      return destination.to === 'service' ? destination.service.metadata : destination;
    }),
    ...listTracedCalls(cluster, workload).map(parseCallee),
    ...(failsToResolveNames(cluster, workload) ? listResolvers(cluster) : []),
  ].map(({ namespace = workload.metadata.namespace, name }) => findService(cluster, namespace, name));
  // The peers of a replicated server call each other through its own Service.
  return called.filter((item) => !('metadata' in item && selectsWorkload(item, result.view)));
});

function listResolvers(cluster: ClusterState): Pick<Target, 'namespace' | 'name'>[] {
  const services = listDnsServices(cluster);
  return services.length > 0 ? services.map(({ metadata }) => metadata) : [clusterDns];
}

const groupByCaller = memoizeByObject((calls: readonly TraceEdge[]) => Map.groupBy(calls, getCallerName));

/** Lists the calls that traces show a workload to make, under its own name or that of one of its Services. */
export function listTracedCalls(cluster: ClusterState, workload: KubeObject): TraceEdge[] {
  const traced = cluster.signals('calls', collectedNamespaces);
  if (traced.is !== 'found') return [];
  const names = new Set([workload, ...listServices(cluster, workload)].map(({ metadata }) => metadata.name));
  // A call can carry the namespace of either end. If that namespace has a caller of this name, the call is its own.
  return [...names].flatMap((name) =>
    (groupByCaller(traced.items).get(name) ?? []).filter(
      ({ namespace }) =>
        namespace === undefined ||
        namespace === workload.metadata.namespace ||
        listWorkloadsNamed(cluster, namespace, name).length === 0,
    ),
  );
}

/** Lists the workloads behind a Service name. Traces can also use the name of the workload itself. */
export function listWorkloadsNamed(cluster: ClusterState, namespace: string | undefined, name: string): KubeObject[] {
  const service = getServicesByName(cluster, namespace)?.get(name);
  const backends = service ? listBackendWorkloads(cluster, service) : [];
  if (backends.length > 0) return [...backends];
  return listWorkloadSummaries(cluster, namespace).flatMap(({ object }) =>
    object.metadata.name === name ? object : [],
  );
}

/** Lists the workloads that another calls. */
export const listCalledWorkloads = memoizeByState((cluster, caller: KubeObject): KubeObject[] => {
  const called = listCalledServices(cluster, caller).flatMap((service) => {
    const { namespace, name } = 'metadata' in service ? service.metadata : service;
    return listWorkloadsNamed(cluster, namespace, name);
  });
  return [...new Set(called)].filter((callee) => toObjectKey(callee) !== toObjectKey(caller));
});

const groupByCallee = memoizeByState((cluster) => {
  const calls = listWorkloadSummaries(cluster, collectedNamespaces).flatMap(({ object: caller }) =>
    listCalledWorkloads(cluster, caller).map((callee) => ({ caller, callee })),
  );
  return Map.groupBy(calls, ({ callee }) => toObjectKey(callee));
});

/** Lists the workloads that call another. */
export const listCallingWorkloads = (cluster: ClusterState, server: KubeObject): KubeObject[] =>
  (groupByCallee(cluster).get(toObjectKey(server)) ?? []).map(({ caller }) => caller);

const brokers = ['kafka', 'rabbitmq', 'nats'];

/**
 * Lists a server's workers, which get their work through a queue or database that it uses too.
 */
function listWorkers(cluster: ClusterState, server: KubeObject): KubeObject[] {
  if (listServices(cluster, server).length === 0) return [];
  return getDependencyEdges(cluster, server).flatMap((edge) => {
    const { address, destination } = edge;
    if (destination.to !== 'service' || address.text.startsWith('http')) return [];
    const isBroker = detectEdgeProducts(cluster, edge).some(({ name }) => brokers.includes(name));
    return listConfiguredCallers(cluster, destination.service)
      .map(({ workload }) => workload)
      .filter((workload) => workload !== server && servesNoRequests(cluster, workload, isBroker));
  });
}

/** Lists the clients of a message broker or of Redis that serve no requests, and so take their work from it. */
export function listQueueWorkers(cluster: ClusterState, queue: KubeObject): KubeObject[] {
  const callers = listServices(cluster, queue).flatMap((service) => listConfiguredCallers(cluster, service));
  const workers = callers.filter(({ workload, edge }) => {
    const products = detectEdgeProducts(cluster, edge).map(({ name }) => name);
    const isBroker = products.some((name) => brokers.includes(name));
    return (
      workload !== queue && (isBroker || products.includes('redis')) && servesNoRequests(cluster, workload, isBroker)
    );
  });
  return [...new Set(workers.map(({ workload }) => workload))];
}

/** A client of a message broker may have a Service that nothing calls, such as that for its metrics. */
const servesNoRequests = (cluster: ClusterState, workload: KubeObject, usesBroker: boolean): boolean =>
  ['Deployment', 'StatefulSet'].includes(workload.kind) &&
  listServices(cluster, workload).every(
    (service) =>
      usesBroker &&
      (service.spec.type ?? 'ClusterIP') === 'ClusterIP' &&
      listConfiguredCallers(cluster, service).length + listRoutesToService(cluster, service).length === 0,
  );

/** Whether a workload gets its work from some server through a queue or database. */
export const isWorker = (cluster: ClusterState, workload: KubeObject): boolean =>
  getDependencyEdges(cluster, workload)
    .flatMap(({ destination }) =>
      destination.to === 'service' ? listConfiguredCallers(cluster, destination.service) : [],
    )
    .some((caller) =>
      listWorkers(cluster, caller.workload).some((item) => toObjectKey(item) === toObjectKey(workload)),
    );

/** Lists the Services that select a workload. */
export const listServices = memoizeByState((cluster, workload: KubeObject): Service[] => {
  const result = getWorkloadView(cluster, workload);
  const services = [...(getServicesByName(cluster, workload.metadata.namespace)?.values() ?? [])];
  return result.is === 'found' ? services.filter((service) => selectsWorkload(service, result.view)) : [];
});

/** Whether a workload logs that a DNS server does not answer. */
export function failsToResolveNames(cluster: ClusterState, workload: KubeObject): boolean {
  const result = getWorkloadView(cluster, workload);
  return result.is === 'found' && listRecentSignals(cluster, result.view, ['lookup-failed']).length > 0;
}

/** Whether an object is on a path, or is a ConfigMap that defines an address on it. */
export const isOnPath = (cluster: ClusterState, path: DependencyPath, target: Target): boolean =>
  path.has(toTargetKey(target)) ||
  (target.kind === 'ConfigMap' &&
    [...path.values()].some(
      ({ object }) =>
        object !== undefined &&
        isWorkloadKind(object.kind) &&
        getDependencyEdges(cluster, object).some(({ definedIn }) => toObjectKey(definedIn) === toTargetKey(target)),
    ));
