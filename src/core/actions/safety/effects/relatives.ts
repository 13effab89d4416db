// The objects that belong to a resource's own configuration.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { listReferences } from '../../consumers.ts';
import { listKnown } from '../../edit.ts';
import { findObject } from '../effect.ts';

/** Lists the workloads that use a ConfigMap. Any other resource has none. */
export const listUsers = (cluster: ClusterState, { kind, namespace, name }: Resource): KubeObject[] =>
  (kind === 'ConfigMap' ? listWorkloadSummaries(cluster, namespace) : [])
    .filter(({ template }) => listReferences(template.spec, name).length > 0)
    .map(({ object }) => object);

/** Lists the ConfigMaps of a namespace that any of these specs refers to. */
export const listUsedConfigMaps = (
  cluster: ClusterState,
  namespace: string | undefined,
  specs: unknown,
): KubeObject[] =>
  namespace === undefined
    ? []
    : listKnown(cluster, 'ConfigMap', namespace).filter(
        ({ metadata }) => listReferences(specs, metadata.name).length > 0,
      );

/** Lists an object, the workloads that use it, and the ConfigMaps that any of those use. */
export function listRelatives(cluster: ClusterState, resource: Resource): KubeObject[] {
  const objects = [...findObject(cluster, resource), ...listUsers(cluster, resource)];
  const specs = objects.map(({ spec }) => spec);
  return [...new Set([...objects, ...listUsedConfigMaps(cluster, resource.namespace, specs)])];
}
