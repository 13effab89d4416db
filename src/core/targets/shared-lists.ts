import { toMendgateError } from '../../contracts/common/errors.ts';
import { type Kind, type KubeObject, kinds } from '../../contracts/kubernetes/core.ts';
import { collectedKinds } from '../diagnosis/collect/collect.ts';
import type { Cluster, ListOptions } from '../ports.ts';

/**
 * Returns a client for one collection, in which the change history and the evidence share one list of each kind.
 *
 * The history compares a list with versions that it has loaded before, so its own lists are never reused ones.
 *
 * @param scope - The namespace that is collected, or undefined for the whole cluster.
 */
export function shareLists(client: Cluster, scope: string | undefined): Cluster {
  const { listObjects } = client;
  const lists = new Map<string, Promise<KubeObject[]>>();
  const toKey = (kind: Kind, namespace: string | undefined) => `${kind}/${namespace ?? ''}`;
  function remember(kind: Kind, namespace: string | undefined, options?: ListOptions) {
    const objects = client.list(kind, namespace, options);
    lists.set(toKey(kind, namespace), objects);
    return objects;
  }
  return {
    ...client,
    list: (kind, namespace, options) => lists.get(toKey(kind, namespace)) ?? remember(kind, namespace, options),
    ...(listObjects && {
      async listObjects(type, query) {
        const { namespace, name } = query;
        const kind = [...collectedKinds].find((item) => item === type.kind && kinds[item].group === type.group);
        const exceedsScope = type.namespaced && namespace === undefined && scope !== undefined;
        if (kind === undefined || exceedsScope || name !== undefined) return listObjects(type, query);
        // The metadata of a list that is too large may still fit.
        return remember(kind, namespace).catch((error: unknown) => {
          if (toMendgateError(error).code === 'TooLarge' && query.metadataOnly) return listObjects(type, query);
          throw error;
        });
      },
    }),
  };
}
