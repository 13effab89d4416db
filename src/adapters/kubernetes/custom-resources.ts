import pMap from 'p-map';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { customResources, summarizeCustomResource } from '../../contracts/kubernetes/custom-resources.ts';
import { validateSegment } from './api-paths.ts';
import type { CallerInfo, RequestLimits } from './connection.ts';
import { type Collection, listCollection, parseResponse } from './list.ts';
import { mapApiError } from './response.ts';
import type { Transport } from './transport.ts';

const maxDiscoveryBytes = 4 * 1024 * 1024;
const concurrency = 4;
const GroupList = z.object({
  groups: z.array(z.object({ name: z.string(), preferredVersion: z.object({ version: z.string() }) })).default([]),
});
const ResourceList = z.object({
  resources: z.array(z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean() })),
});

/**
 * Lists the installed {@link customResources} in their preferred versions. A resource that cannot be read is passed to
 * `onUnreadable`, so that a missing permission or a broken conversion webhook does not hide the others.
 */
export async function listCustomResources(
  transport: Transport,
  caller: CallerInfo,
  limits: RequestLimits,
  namespace?: string,
  onUnreadable?: (source: string, error: Error) => void,
): Promise<KubeObject[]> {
  async function discover<T>(path: string, schema: z.ZodType<T>): Promise<T> {
    const response = await transport.read({ method: 'GET', path, maxBytes: maxDiscoveryBytes });
    if (response.status !== 200) throw mapApiError(response, { verb: 'get', resource: path, caller });
    return parseResponse(schema, response, path);
  }

  async function findCollections(group: string, version: string): Promise<Collection[]> {
    const apiVersion = `${group}/${validateSegment(version)}`;
    const { resources } = await discover(`/apis/${apiVersion}`, ResourceList);
    return resources
      .filter(({ name }) => customResources[group]?.includes(name))
      .map(({ name, kind, namespaced }) => {
        const scope = namespaced && namespace !== undefined ? `/namespaces/${validateSegment(namespace)}` : '';
        return { apiVersion, kind, namespace, path: `/apis/${apiVersion}${scope}/${name}` };
      });
  }

  function skip(name: string, error: unknown, isOutOfScope = false): never[] {
    if (!(error instanceof MendgateError)) throw error;
    if (!isOutOfScope) onUnreadable?.(`custom resources ${name}`, error);
    return [];
  }

  function read(collection: Collection): Promise<KubeObject[]> {
    // A user who is limited to a namespace is not expected to read cluster-scoped kinds.
    const isOutOfScope = namespace !== undefined && !collection.path.includes('/namespaces/');
    return listCollection(transport, caller, limits, collection, { omitManagedFields: true }).catch((error) =>
      skip(`${collection.apiVersion} ${collection.kind}`, error, isOutOfScope),
    );
  }

  const { groups } = await discover('/apis', GroupList);
  const collections = await pMap(
    groups.filter(({ name }) => Object.hasOwn(customResources, name)),
    ({ name, preferredVersion }) => findCollections(name, preferredVersion.version).catch((error) => skip(name, error)),
    { concurrency },
  );
  const lists = await pMap(collections.flat(), read, { concurrency });
  return lists.flat().flatMap((object) => summarizeCustomResource(object) ?? []);
}
