import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { NamespaceName } from '../../../contracts/tenancy/project.ts';
import { isKnownNamespace } from '../../evidence/cluster/network/resolve.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { clusterDns, failsToResolveNames } from '../../evidence/graph/dependency-path.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** Lists the other namespaces that the workloads of one call, including that of the cluster DNS if it does not answer. */
export function listCalledNamespaces(cluster: ClusterState, namespace: string): string[] {
  const called = listWorkloadSummaries(cluster, namespace).flatMap(({ object }) => [
    ...(failsToResolveNames(cluster, object) ? [clusterDns.namespace ?? ''] : []),
    ...listAddressedNamespaces(cluster, object),
  ]);
  return [...new Set(called)].filter((name) => name !== namespace);
}

/** Lists the namespaces in the addresses that the workloads of one are configured with. No log is used. */
export const listConfiguredNamespaces = (cluster: ClusterState, namespace: string): string[] =>
  listWorkloadSummaries(cluster, namespace).flatMap(({ object }) => listAddressedNamespaces(cluster, object));

const listAddressedNamespaces = (cluster: ClusterState, workload: KubeObject): string[] =>
  getDependencyEdges(cluster, workload).flatMap(({ address }) => {
    const labels = address.host.split('.');
    const svc = labels.indexOf('svc', 2);
    const name = (svc > 0 ? labels[svc - 1] : labels.length === 2 ? labels[1] : undefined) ?? '';
    // `example.com` has the form of `service.namespace`.
    return NamespaceName.safeParse(name).success && (svc > 0 || isKnownNamespace(cluster, name)) ? name : [];
  });
