// An object of any kind can have an owner, and the API server has no index of that. So a deletion reads every kind.

import pMap from 'p-map';
import { matchesGrantName } from '../../contracts/deployment/clusters.ts';
import { nameKind } from '../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { dependentKinds } from '../actions/objects/deletion.ts';
import type { OwnedObjects } from '../evidence/types.ts';
import type { Cluster, ResourceType } from '../platform/ports/cluster.ts';

/** Each costs one request. */
const maxKinds = 100;
const concurrency = 8;

/** Secrets are never read, and nothing owns events or metrics. */
const isSkipped = ({ kind, group }: ResourceType): boolean =>
  group === '' ? kind === 'Secret' || kind === 'Event' : /^events\.k8s\.io$|\bmetrics\.k8s\.io$/.test(group);

/** The groups of Kubernetes itself have no dot, or end with `k8s.io`. */
const isCustom = ({ group }: ResourceType): boolean => group.includes('.') && !group.endsWith('.k8s.io');

/**
 * Reads the metadata of the objects that have an owner, in the served kinds besides {@link dependentKinds}. A read that
 * fails is named in the result.
 *
 * @param namespace - That of the deleted object. A cluster-scoped one can own objects anywhere.
 */
export async function fetchOwnedObjects(
  cluster: Cluster,
  namespace: string | undefined,
): Promise<OwnedObjects | undefined> {
  const { listByType, listResourceTypes, listReadableResources } = cluster;
  if (listResourceTypes === undefined) return undefined;
  const groups: string[] = [];
  const served = await listResourceTypes((group) => groups.push(`those of ${group}`)).catch(() => undefined);
  if (served === undefined) return undefined;
  // The review misses what a webhook authorizer allows, so it only decides the order.
  const granted = (await listReadableResources?.(namespace).catch(() => [])) ?? [];
  const rank = (type: ResourceType) =>
    2 * Number(granted.some((name) => matchesGrantName(name, type))) + Number(isCustom(type));
  const types = served
    .filter((type) => (type.namespaced || namespace === undefined) && !isSkipped(type))
    .filter((type) => !dependentKinds.some((kind) => kind === nameKind(type)))
    .sort((a, b) => rank(b) - rank(a));

  async function read(type: ResourceType): Promise<KubeObject[]> {
    const kind = nameKind(type);
    const query = { ...(namespace !== undefined && { namespace }), metadataOnly: true };
    const objects = await (listByType?.(type, query) ?? cluster.list(kind, namespace));
    return objects.flatMap(({ apiVersion, metadata }) =>
      metadata.ownerReferences?.length ? { apiVersion, kind, metadata } : [],
    );
  }
  const lists = await pMap(types.slice(0, maxKinds), (type) => read(type).catch(() => undefined), { concurrency });
  return {
    objects: lists.flatMap((objects) => objects ?? []),
    unread: [
      ...(listByType ? [] : ['those that the snapshot lacks']),
      ...groups,
      ...types.filter((_, index) => lists[index] === undefined).map(nameKind),
    ],
  };
}
