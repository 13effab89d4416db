import type { Target } from '../../../contracts/remediation/plan.ts';
import { listDnsServices, listReferencedConfigMaps } from '../cluster/network/dns.ts';
import { listBackendWorkloads, selectsWorkload } from '../cluster/network/services.ts';
import {
  listConfiguredBlockedConnections,
  listObservedBlockedConnections,
} from '../cluster/network-policies/blocked-connections.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import { toTarget } from '../finding.ts';
import { type DependencyEdge, getDependencyEdges } from '../graph/edges.ts';
import { findServiceCallers, getLoggedEdges } from '../graph/inferred-edges.ts';
import { parseServices } from '../state/parse.ts';
import type { ClusterState } from '../types.ts';
import { collectedNamespaces } from '../types.ts';
import { listServingWorkloads } from './serving-workloads.ts';
import { getCallerName, parseCallee } from './traces.ts';

/**
 * Lists the objects that could break traffic to or from a workload: known blockers, the Services it calls, and cluster
 * DNS. Metrics alone cannot distinguish a blocked path from an unresponsive application.
 */
export const listNetworkPathObjects = (cluster: ClusterState, view: WorkloadView): Target[] => [
  ...findPathBlockers(cluster, view),
  ...listDependencyServices(cluster, view),
  ...listDnsObjects(cluster, view),
];

/**
 * Finds NetworkPolicies that block a workload's traffic, and objects with a wrong address for it or its dependencies.
 */
export function findPathBlockers(cluster: ClusterState, view: WorkloadView): Target[] {
  const isSameWorkload = ({
    kind,
    metadata,
  }: {
    kind: string;
    metadata: { namespace?: string | undefined; name: string };
  }) => kind === view.kind && metadata.name === view.name && metadata.namespace === view.namespace;
  const blockingPolicies = [...listConfiguredBlockedConnections(cluster), ...listObservedBlockedConnections(cluster)]
    .filter(({ caller, service }) => isSameWorkload(caller.workload) || selectsWorkload(service, view))
    .flatMap(({ policies }) => policies.map((policy) => toTarget(policy)));
  const listed = cluster.list('Service', view.namespace);
  const ownServices =
    listed.is === 'found'
      ? parseServices(listed.objects).valid.filter((service) => selectsWorkload(service, view))
      : [];
  const calls = ownServices.flatMap((service) => findServiceCallers(cluster, service)).map(({ edge }) => edge);
  const misconfigured = [...calls, ...listOutboundEdges(cluster, view)]
    .filter(
      ({ destination }) =>
        destination.to === 'missing' || (destination.to === 'service' && destination.port === 'not served'),
    )
    .map(({ definedIn }) => toTarget(definedIn))
    .filter(({ kind, name }) => kind !== view.kind || name !== view.name);
  return [...blockingPolicies, ...misconfigured];
}

function listOutboundEdges(cluster: ClusterState, view: WorkloadView): DependencyEdge[] {
  const object = listServingWorkloads(cluster, view.namespace).find((workload) => workload.view === view)?.object;
  return object === undefined ? [] : [...getDependencyEdges(cluster, object), ...getLoggedEdges(cluster, object)];
}

/** Lists the Services that a workload calls, according to configuration, logs and traces. */
function listDependencyServices(cluster: ClusterState, view: WorkloadView): Target[] {
  const calls = cluster.signals('calls', collectedNamespaces);
  const traced = (calls.is === 'found' ? calls.items : [])
    .filter((call) => getCallerName(call) === view.name)
    .map((call) => ({ kind: 'Service', namespace: view.namespace ?? '', ...parseCallee(call) }));
  const configured = listOutboundEdges(cluster, view).flatMap(({ destination }) =>
    destination.to === 'service' ? [toTarget(destination.service)] : [],
  );
  return [...configured, ...traced];
}

/** Lists the cluster DNS workloads and their ConfigMaps, on which every workload depends. */
const listDnsObjects = (cluster: ClusterState, view: WorkloadView): Target[] =>
  listDnsServices(cluster)
    .flatMap((service) => listBackendWorkloads(cluster, service))
    .flatMap((workload) => [workload, ...listReferencedConfigMaps(cluster, workload)].map(toTarget))
    .filter(({ kind, name, namespace }) => kind !== view.kind || name !== view.name || namespace !== view.namespace);
