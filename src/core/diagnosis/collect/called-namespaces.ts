import type { EvidenceQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { NamespaceName } from '../../../contracts/tenancy/project.ts';
import { listKnown } from '../../actions/edit.ts';
import { isKnownNamespace } from '../../evidence/cluster/network/resolve.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { clusterDns, failsToResolveNames } from '../../evidence/graph/dependency-path.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { runAnalyzer } from '../analyze-candidate.ts';
import { listWebhookNamespaces } from '../causes/admission/webhooks.ts';
import { componentStoppedCauses } from '../causes/control-plane/component-stopped.ts';

/** Lists the other namespaces that the workloads of one call, and those of a DNS server or webhook that does not answer. */
export function listCalledNamespaces(cluster: ClusterState, namespace: string): string[] {
  const called = listWorkloadSummaries(cluster, namespace).flatMap(({ object }) => [
    ...(failsToResolveNames(cluster, object) ? [clusterDns.namespace ?? ''] : []),
    ...listAddressedNamespaces(cluster, object),
  ]);
  return [...new Set([...listWebhookNamespaces(cluster, namespace), ...called])].filter((name) => name !== namespace);
}

const listAddressedNamespaces = (cluster: ClusterState, workload: KubeObject): string[] =>
  getDependencyEdges(cluster, workload).flatMap(({ address }) => {
    const labels = address.host.split('.');
    const svc = labels.indexOf('svc', 2);
    const name = (svc > 0 ? labels[svc - 1] : labels.length === 2 ? labels[1] : undefined) ?? '';
    // `example.com` has the form of `service.namespace`.
    return NamespaceName.safeParse(name).success && (svc > 0 || isKnownNamespace(cluster, name)) ? name : [];
  });

/** The namespace of the node daemons and the control plane, which every pod depends on. */
export const systemNamespace = 'kube-system';

/** Two short lists that show whether `systemNamespace` is worth reading. Its pods grow with the number of nodes. */
export const systemQueries: readonly EvidenceQuery[] = [
  { verb: 'list', kind: 'DaemonSet', namespace: systemNamespace },
  { verb: 'list', kind: 'Lease', namespace: systemNamespace },
];

/** Whether the results of `systemQueries` show a critical daemon with unready pods, or a stopped part of the control plane. */
export function isSystemFailing(cluster: ClusterState): boolean {
  const daemons = listWorkloadSummaries(cluster, systemNamespace).filter(
    ({ template: { spec } }) => spec.hostNetwork === true || spec.priorityClassName === 'system-node-critical',
  );
  const hasUnreadyPods = ({ status }: KubeObject) => {
    const { numberReady = 0, desiredNumberScheduled = 0 } = asRecord(status);
    return Number(numberReady) < Number(desiredNumberScheduled);
  };
  const isStale = (lease: KubeObject) =>
    componentStoppedCauses.some((cause) => runAnalyzer(cause, cluster, lease).is === 'finding');
  return (
    daemons.some(({ object }) => hasUnreadyPods(object)) || listKnown(cluster, 'Lease', systemNamespace).some(isStale)
  );
}
