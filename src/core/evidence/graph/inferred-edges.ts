import type { TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { resolveAddress } from '../cluster/network/resolve.ts';
import { listServicePods, listWorkloadSummaries } from '../cluster/network/services.ts';
import { getWorkloadView } from '../cluster/workloads/workload-view.ts';
import type { Evidence } from '../finding.ts';
import type { LogSignalKind } from '../logs/signal.ts';
import { listFailureSignals, listReadyPodSignals } from '../logs/workload-signals.ts';
import { getCallerName, parseCallee, parseTraceHost } from '../metrics/traces.ts';
import { memoizeByLists, memoizeByState } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';
import { collectedNamespaces } from '../types.ts';
import { failedCallKinds } from './attribution.ts';
import { detectDataStoreProducts } from './data-stores.ts';
import {
  type Caller,
  type DependencyEdge,
  getDependencyEdges,
  groupCallersByMissingService,
  listConfiguredCallers,
} from './edges.ts';

/** The `location` of an edge known only from logs, for example because the address is in a Secret or in code. */
export const logLocation = 'logged address';
const connectionErrorKinds: readonly LogSignalKind[] = [...failedCallKinds, 'name-not-found'];

/**
 * Returns edges for addresses that appear in a workload's connection errors but not in its configuration. For ready
 * pods, only recent errors count. They must go on, unless the Service has no pods that could answer.
 */
export const getLoggedEdges = memoizeByState(inferEdgesFromLogs);

function inferEdgesFromLogs(cluster: ClusterState, workload: KubeObject): DependencyEdge[] {
  const viewResult = getWorkloadView(cluster, workload);
  if (viewResult.is !== 'found') return [];
  const { view } = viewResult;
  const { namespace } = workload.metadata;
  const signals = [
    ...listFailureSignals(cluster, view, connectionErrorKinds),
    ...listReadyPodSignals(cluster, view, connectionErrorKinds).filter(
      ({ isOngoing, host }) => isOngoing || hasNoPods(cluster, host, namespace),
    ),
  ];
  const edges = new Map<string, DependencyEdge>();
  for (const { host, port, container } of signals) {
    if (host === undefined || isNodeName(cluster, host)) continue;
    const address = { text: port === undefined ? host : `${host}:${port}`, host, ...(port !== undefined && { port }) };
    const destination = resolveAddress(cluster, address, namespace);
    // Applications often log a shortened form of the configured hostname.
    const isConfigured = getDependencyEdges(cluster, workload).some(
      (edge) =>
        edge.address.host === host || edge.address.host.startsWith(`${host}.`) || hasSameService(edge, destination),
    );
    if (destination.to === 'unresolved' || isConfigured || edges.has(host)) continue;
    edges.set(host, { address, destination, definedIn: workload, location: logLocation, name: '', container });
  }
  return [...edges.values()];
}

function hasNoPods(cluster: ClusterState, host: string | undefined, namespace: string | undefined): boolean {
  const destination = host === undefined ? undefined : resolveAddress(cluster, { text: host, host }, namespace);
  const selected = destination?.to === 'service' ? listServicePods(cluster, destination.service) : undefined;
  return selected?.is === 'found' && selected.pods.length === 0;
}

const hasSameService = ({ destination }: DependencyEdge, other: DependencyEdge['destination']): boolean =>
  destination.to === 'service' && other.to === 'service' && destination.service === other.service;

/** A node name can be mistaken for a short Service name. */
export function isNodeName(cluster: ClusterState, host: string): boolean {
  const nodes = cluster.list('Node', undefined);
  return nodes.is === 'found' && nodes.objects.some(({ metadata }) => metadata.name === host);
}

const listLoggedCallers = memoizeByState((cluster): readonly Caller[] =>
  listWorkloadSummaries(cluster, collectedNamespaces)
    .filter(({ hasReplicas }) => hasReplicas)
    .flatMap(({ object }) => getLoggedEdges(cluster, object).map((edge) => ({ workload: object, edge }))),
);

/** Finds the callers of a Service that are known only from their logs. */
const findLoggedCallers = (cluster: ClusterState, service: Service): Caller[] =>
  listLoggedCallers(cluster).filter(
    ({ edge: { destination } }) => destination.to === 'service' && destination.service === service,
  );

/** Lists the callers that log connection errors for a nonexistent Service. */
export const listLoggedCallersOfMissingServices = (cluster: ClusterState): Caller[] =>
  listLoggedCallers(cluster).filter(
    ({ edge: { destination } }) => destination.to === 'missing' && destination.missing === 'service',
  );

const callIndexCache = new WeakMap<readonly TraceEdge[], Map<string, TraceEdge[]>>();

function listCallsTo(cluster: ClusterState, namespace: string | undefined, name: string): readonly TraceEdge[] {
  const index = getCallIndex(cluster, namespace);
  return (index?.get(name) ?? []).filter((call) => (parseCallee(call).namespace ?? namespace) === namespace);
}
function getCallIndex(
  cluster: ClusterState,
  namespace: string | undefined,
): ReadonlyMap<string, TraceEdge[]> | undefined {
  const calls = cluster.signals('calls', namespace);
  if (calls.is !== 'found' || calls.items.length === 0) return undefined;
  let index = callIndexCache.get(calls.items);
  if (index === undefined) {
    index = Map.groupBy(calls.items, (call) => parseCallee(call).name);
    callIndexCache.set(calls.items, index);
  }
  return index;
}

/** The `location` of an edge known only from traces. */
export const traceLocation = 'traces';
/** Finds the running workloads that call a service according to traces, regardless of their configuration. */
export function findTracedCallers(cluster: ClusterState, namespace: string | undefined, name: string): Caller[] {
  const callsByCaller = new Map(listCallsTo(cluster, namespace, name).map((call) => [getCallerName(call), call]));
  if (callsByCaller.size === 0) return [];
  return listWorkloadSummaries(cluster, namespace).flatMap(({ object, hasReplicas }): Caller[] => {
    const call = callsByCaller.get(object.metadata.name);
    if (call === undefined || !hasReplicas || object.metadata.name === name) return [];
    const address = { text: call.to, host: name };
    const destination = resolveAddress(cluster, address, namespace);
    return [
      {
        workload: object,
        edge: { address, destination, definedIn: object, location: traceLocation, name: '', container: undefined },
      },
    ];
  });
}

/** Finds a Service's callers in configuration (or else in traces) and in logs. */
export function findServiceCallers(cluster: ClusterState, service: Service): readonly Caller[] {
  const { namespace, name } = service.metadata;
  const configured = listConfiguredCallers(cluster, service);
  const known = configured.length > 0 ? configured : findTracedCallers(cluster, namespace, name);
  return [...known, ...findLoggedCallers(cluster, service)];
}

/** Quotes up to three addresses that callers use. For a caller known only from logs, the log line is the evidence. */
export const describeCallers = (callers: readonly Caller[]): Evidence[] =>
  callers
    .filter(({ edge }) => edge.location !== logLocation)
    .slice(0, 3)
    .map(({ workload, edge }) => ({
      from: citeObject(workload),
      message: `${edge.location} = ${edge.address.text}`,
    }));

const failingPercent = 25;
/** Lists the traced calls to a service that have an error rate of at least 25%. */
export const listFailingCalls = (
  cluster: ClusterState,
  namespace: string | undefined,
  name: string,
): readonly TraceEdge[] =>
  listCallsTo(cluster, namespace, name).filter(({ errorPercent = 0 }) => errorPercent >= failingPercent);

/**
 * Lists nonexistent Services for which every traced caller has a high error rate. Skips names that also appear as
 * callers or that identify a data store product, because those are tracing labels rather than hostnames.
 */
function listMissingTracedServices(
  cluster: ClusterState,
  namespace: string | undefined,
): { namespace: string; name: string }[] {
  const index = getCallIndex(cluster, namespace);
  if (index === undefined) return [];
  const callers = new Set([...index.values()].flat().map(getCallerName));
  return [...index].flatMap(([name, calls]) => {
    const [first] = calls;
    if (first === undefined || callers.has(name) || detectDataStoreProducts(name).length > 0) return [];
    if (calls.some(({ errorPercent = 0 }) => errorPercent < failingPercent)) return [];
    const destination = resolveAddress(
      cluster,
      { text: first.to, host: parseTraceHost(first.to) },
      parseCallee(first).namespace ?? namespace,
    );
    return destination.to === 'missing' && destination.missing === 'service'
      ? [{ namespace: destination.namespace, name: destination.name }]
      : [];
  });
}

const listMissingConfiguredServices = memoizeByLists((cluster, namespace: string | undefined): readonly KubeObject[] =>
  groupCallersByMissingService(cluster).flatMap(([caller]) => {
    const destination = caller?.edge.destination;
    return destination?.to === 'missing' && destination.missing === 'service'
      ? toPlaceholderService(namespace, destination)
      : [];
  }),
);

/** Lists nonexistent Services that running workloads call, as placeholder objects with only a name and namespace. */
export function listMissingServices(cluster: ClusterState, namespace: string | undefined): readonly KubeObject[] {
  const services = [...listMissingConfiguredServices(cluster, namespace)];
  for (const ref of [...listMissingTracedServices(cluster, namespace), ...listMissingLoggedServices(cluster)])
    if (!services.some(({ metadata }) => isSameRef(metadata, ref)))
      services.push(...toPlaceholderService(namespace, ref));
  return services;
}

const listMissingLoggedServices = (cluster: ClusterState): ServiceRef[] =>
  listLoggedCallersOfMissingServices(cluster).flatMap(({ edge: { destination } }) =>
    destination.to === 'missing' ? destination : [],
  );

type ServiceRef = Pick<KubeObject['metadata'], 'namespace' | 'name'>;
const isSameRef = (a: ServiceRef, b: ServiceRef): boolean => a.name === b.name && a.namespace === b.namespace;
const toPlaceholderService = (scope: string | undefined, { namespace, name }: ServiceRef): KubeObject[] =>
  scope !== undefined && namespace !== scope
    ? []
    : [{ apiVersion: 'v1', kind: 'Service', metadata: { name, namespace } }];
