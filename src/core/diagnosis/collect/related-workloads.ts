import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { findDependencyPath } from '../../evidence/graph/dependency-path.ts';
import {
  listCallersOfMissingService,
  listConfigMapCallers,
  listConfiguredCallers,
} from '../../evidence/graph/edges.ts';
import { listServiceNames } from '../../evidence/metrics/lookup.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** A database can have hundreds of clients. A few show whether it fails for all of them. */
const maxCallersPerObject = 10;

/** Whether the workloads that an object concerns are known. A node or a NetworkPolicy, for example, can concern any. */
export const hasKnownLinks = ({ kind }: { kind: string }): boolean =>
  isWorkloadKind(kind) || ['Service', 'Ingress', 'HTTPRoute', 'ConfigMap'].includes(kind);

/**
 * Lists the workloads whose logs can say something about these objects, nearest first: those on their dependency path,
 * and the callers of anything on that path.
 */
export function listRelatedWorkloads(cluster: ClusterState, objects: readonly KubeObject[]): KubeObject[] {
  const path = [...findDependencyPath(cluster, objects).values()].flatMap(({ object }) => object ?? []);
  const callers = path.flatMap((object) => [...new Set(listClients(cluster, object))].slice(0, maxCallersPerObject));
  return [...new Set([...path, ...callers])].filter(({ kind }) => isWorkloadKind(kind));
}

function listClients(cluster: ClusterState, object: KubeObject): KubeObject[] {
  const { namespace } = object.metadata;
  const listOfService = (name: string) =>
    [
      ...listConfiguredCallers(cluster, { metadata: { namespace, name } }),
      ...listCallersOfMissingService(cluster, namespace, name),
    ].map(({ workload }) => workload);
  if (object.kind === 'Service') return listOfService(object.metadata.name);
  if (object.kind === 'ConfigMap') return listConfigMapCallers(cluster, object).map(({ workload }) => workload);
  const result = isWorkloadKind(object.kind) ? getWorkloadView(cluster, object) : undefined;
  return result?.is === 'found' ? listServiceNames(cluster, result.view).flatMap(listOfService) : [];
}
