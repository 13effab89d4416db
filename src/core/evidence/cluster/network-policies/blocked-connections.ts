import type { KubeObject, Pod, Service } from '../../../../contracts/kubernetes/core.ts';
import { NetworkPolicy } from '../../../../contracts/kubernetes/network-policy.ts';
import { listClientErrors } from '../../graph/client-errors.ts';
import { type Caller, listConfiguredCallers } from '../../graph/edges.ts';
import { findTracedCallers, listFailingCalls } from '../../graph/inferred-edges.ts';
import { memoizeByLists, memoizeByState } from '../../state/list-cache.ts';
import { createListParser } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { collectedNamespaces } from '../../types.ts';
import { listVisibleServices } from '../network/resolve.ts';
import {
  listServicePods,
  listWorkloadSummaries,
  matchesServiceSelector,
  type WorkloadSummary,
} from '../network/services.ts';
import type { Labels } from '../workloads/label-selector.ts';
import { getWorkloadView } from '../workloads/workload-view.ts';
import { type DestinationPort, findBlockingPolicies, type PolicyDirection, type Traffic } from './evaluate.ts';

/** Validates Kubernetes objects as NetworkPolicies. */
export const parseNetworkPolicies = createListParser(NetworkPolicy);

/** A connection from a caller to a Service that NetworkPolicies deny. */
export interface BlockedConnection {
  caller: Caller;
  service: Service;
  traffic: Traffic;
  direction: PolicyDirection;
  policies: readonly NetworkPolicy[];
}

/** Lists the configured dependencies that NetworkPolicies deny, in every namespace that was read. */
export const listConfiguredBlockedConnections = memoizeByLists((cluster): readonly BlockedConnection[] => {
  const listResult = cluster.list('NetworkPolicy', collectedNamespaces);
  if (listResult.is === 'unknown' || listResult.objects.length === 0) return [];
  const policies = parseNetworkPolicies(listResult.objects).valid;
  const getLabels = createNamespaceLabelLookup(cluster);
  return listVisibleServices(cluster).flatMap((service) => findBlockedCallers(cluster, service, policies, getLabels));
});

function findBlockedCallers(
  cluster: ClusterState,
  service: Service,
  policies: readonly NetworkPolicy[],
  getLabels: (name: string) => Labels,
): BlockedConnection[] {
  const callers = listConfiguredCallers(cluster, service);
  const selectedPods = callers.length === 0 ? undefined : listServicePods(cluster, service);
  const to = selectedPods?.is === 'found' ? selectedPods.pods[0] : undefined;
  if (to === undefined) return [];
  return callers.flatMap((caller) => {
    const viewResult = getWorkloadView(cluster, caller.workload);
    const from = viewResult.is === 'found' ? viewResult.view.pods[0] : undefined;
    const port = resolveTargetPort(service, caller.edge.address.port, to);
    if (from === undefined || port === undefined) return [];
    const traffic = { from, to, port };
    const blocked = findBlockingPolicies(traffic, policies, getLabels);
    return blocked === undefined ? [] : [{ caller, service, traffic, ...blocked }];
  });
}

/** Maps a Service port to the pod port, which is what NetworkPolicies apply to. */
export function resolveTargetPort(
  service: Service,
  servicePort: number | undefined,
  to: Pod,
): DestinationPort | undefined {
  const ports = service.spec.ports ?? [];
  const port =
    ports.find((candidate) => candidate.port === servicePort) ??
    (ports.length === 1 || servicePort === undefined ? ports[0] : undefined);
  if (port === undefined) return undefined;
  const target = port.targetPort ?? port.port;
  const protocol = port.protocol ?? 'TCP';
  const declared = to.spec.containers
    .flatMap((container) => container.ports ?? [])
    .find((candidate) => candidate.name === target || candidate.containerPort === Number(target));
  const number = declared?.containerPort ?? Number(target);
  return Number.isInteger(number) ? { number, name: declared?.name, protocol } : undefined;
}

const namespaceLabelCache = new WeakMap<readonly KubeObject[], Map<string, Labels>>();
/** Returns a function that looks up a namespace's labels, or undefined if they were not collected. */
export function createNamespaceLabelLookup(cluster: ClusterState): (name: string) => Labels {
  const listResult = cluster.list('Namespace', undefined);
  if (listResult.is === 'unknown') return () => undefined;
  let index = namespaceLabelCache.get(listResult.objects);
  if (index === undefined) {
    index = new Map(listResult.objects.map(({ metadata }) => [metadata.name, metadata.labels ?? {}]));
    namespaceLabelCache.set(listResult.objects, index);
  }
  const labelsByName = index;
  return (name) => labelsByName.get(name);
}

/**
 * Lists connections that fail according to logs or traces and that NetworkPolicies deny. This covers addresses that are
 * not in configuration, such as those an ingress controller discovers through the API server.
 */
export const listObservedBlockedConnections = memoizeByState(findObservedBlocks);

function findObservedBlocks(cluster: ClusterState): BlockedConnection[] {
  const listResult = cluster.list('NetworkPolicy', collectedNamespaces);
  if (listResult.is === 'unknown' || listResult.objects.length === 0) return [];
  const policies = parseNetworkPolicies(listResult.objects).valid;
  const getLabels = createNamespaceLabelLookup(cluster);
  const traced = listVisibleServices(cluster).flatMap((service) => {
    const { metadata } = service;
    if (listFailingCalls(cluster, metadata.namespace, metadata.name).length === 0) return [];
    const selectedPods = listServicePods(cluster, service);
    const to = selectedPods.is === 'found' ? selectedPods.pods[0] : undefined;
    return findTracedCallers(cluster, metadata.namespace, metadata.name).flatMap((caller): BlockedConnection[] => {
      const viewResult = getWorkloadView(cluster, caller.workload);
      const from = viewResult.is === 'found' ? viewResult.view.pods[0] : undefined;
      const port = to && resolveTargetPort(service, undefined, to);
      if (to === undefined || from === undefined || port === undefined) return [];
      const block = findBlockingPolicies({ from, to, port }, policies, getLabels);
      return block === undefined ? [] : [{ caller, service, traffic: { from, to, port }, ...block }];
    });
  });
  const logged = listWorkloadSummaries(cluster, collectedNamespaces).flatMap((workload) =>
    listClientErrors(cluster, workload.object).flatMap(({ client, signal, dependency }): BlockedConnection[] => {
      const service = dependency.service ?? findSelectingService(cluster, workload);
      const selectedPods = service === undefined ? undefined : listServicePods(cluster, service);
      const to = selectedPods?.is === 'found' ? selectedPods.pods[0] : undefined;
      const viewResult = getWorkloadView(cluster, client);
      const from =
        viewResult.is === 'found'
          ? viewResult.view.pods.find(({ metadata }) => metadata.name === signal.pod)
          : undefined;
      if (signal.kind !== 'timed-out' || service === undefined || to === undefined || from === undefined) return [];
      // A direct call to a pod IP already uses the container port.
      const port =
        resolveTargetPort(service, signal.port, to) ??
        (signal.port === undefined ? undefined : { number: signal.port, name: undefined, protocol: 'TCP' });
      const block = port && findBlockingPolicies({ from, to, port }, policies, getLabels);
      if (port === undefined || block === undefined) return [];
      const host = signal.host ?? service.metadata.name;
      const address = { text: signal.port === undefined ? host : `${host}:${signal.port}`, host };
      const destination = { to: 'service', service, port: 'unknown' } as const;
      const edge = dependency.edge ?? {
        address,
        destination,
        definedIn: client,
        location: 'logged address',
        name: '',
        container: undefined,
      };
      return [{ caller: { workload: client, edge }, service, traffic: { from, to, port }, ...block }];
    }),
  );
  return [...logged, ...traced];
}

const findSelectingService = (cluster: ClusterState, workload: WorkloadSummary): Service | undefined =>
  listVisibleServices(cluster).find(
    (service) =>
      service.metadata.namespace === workload.object.metadata.namespace && matchesServiceSelector(service, workload),
  );
