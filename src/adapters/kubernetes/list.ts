import { setImmediate } from 'node:timers/promises';
import * as z from 'zod';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { JsonMeter, parseJson } from '../../contracts/common/json.ts';
import { getApiVersion, type Kind, type KubeObject, Metadata } from '../../contracts/kubernetes/core.ts';
import type { ListOptions } from '../../core/platform/ports/cluster.ts';
import { getApiPath } from './api-paths.ts';
import type { CallerInfo, RequestLimits } from './connection.ts';
import type { HttpResponse } from './request.ts';
import { mapApiError } from './response.ts';
import type { Transport } from './transport.ts';

const ListPage = z.looseObject({
  metadata: z.looseObject({ continue: z.string().optional() }).optional(),
  items: z.array(z.unknown()).nullish(),
});

const maxEmptyPages = 20;
/** The API server stores no object of more than 1.5 MB. */
const minPageSize = 5;
/** A pod has about 500 JSON values. */
const maxValues = { response: 2_500_000, list: 10_000_000 };
/** A server that sends one object at a time must not choose the number of requests. */
const maxPages = 1000;
/**
 * Matches managed fields as the API server writes them. They are about a third of a pod list, so they are not even parsed.
 * Any bracket ends an attempt, which keeps the search linear. Those that have another form are removed after parsing.
 */
const managedFieldsText =
  /,"managedFields":\[(?=\{"manager":)(?:[^"[\]]*"[^"\\[\]]*(?:\\"[^"\\[\]]*){0,20}"){0,5000}[^"[\]]*\]/g;
/** Captures the continue token where the API server writes it, which is before the items. */
const leadingToken =
  /^\{"kind":"\w+","apiVersion":"[\w./-]+","metadata":\{"resourceVersion":"\d+","continue":"([\w-]+)"/;
/** A server that cannot reduce objects to their metadata sends all of them. */
export const metadataListType = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json';

/**
 * Lists all objects of a kind as plain JSON, one page at a time.
 *
 * The generated API classes of `@kubernetes/client-node` are not used: their serializer renames some fields, drops unknown
 * ones and has no limit on response size.
 *
 * @throws MendgateError `TooLarge` above the object or byte limit, `Unavailable` if the list does not end in time.
 */
export async function listAll(
  transport: Transport,
  caller: CallerInfo,
  limits: RequestLimits,
  kind: Kind,
  namespace: string | undefined,
  options: ListOptions = {},
): Promise<KubeObject[]> {
  return listCollection(
    transport,
    caller,
    limits,
    { apiVersion: getApiVersion(kind), kind, namespace, path: getApiPath(kind, namespace) },
    options,
  );
}

/** The type and API path of a list of objects. */
export interface Collection {
  apiVersion: string;
  kind: string;
  namespace: string | undefined;
  path: string;
  /** Selects one object. */
  name?: string | undefined;
  metadataOnly?: boolean | undefined;
}

/** Like {@link listAll}, for any API path. */
export async function listCollection(
  transport: Transport,
  caller: CallerInfo,
  limits: RequestLimits,
  collection: Collection,
  { omitManagedFields = false, selector, limit }: ListOptions,
): Promise<KubeObject[]> {
  const { kind, namespace } = collection;
  const resource = `${kind} in ${namespace ?? 'all namespaces'}`;
  const selection = formatSelection(collection.name, selector);
  const accept = collection.metadataOnly ? metadataListType : undefined;
  const objects: KubeObject[] = [];
  let bytes = 0;
  let restarted = false;
  let [pages, emptyPages] = [0, 0];
  const meter = new JsonMeter(maxValues.response, maxValues.list);
  const deadline = performance.now() + limits.listMs;
  let token = '';
  let nextPage: Promise<HttpResponse> | undefined;
  let { pageSize } = limits;
  async function readPage(): Promise<HttpResponse> {
    const path = `${collection.path}?limit=${pageSize}${selection}${token && `&continue=${encodeURIComponent(token)}`}`;
    try {
      return await transport.read({ method: 'GET', path, accept, maxBytes: limit?.bytes ?? limits.maxBytes - bytes });
    } catch (error) {
      // A page of large objects can exceed the limit by itself, and a list that may be cut should still return some.
      if (limit === undefined || pageSize <= minPageSize || toMendgateError(error).code !== 'TooLarge') throw error;
      pageSize = Math.max(minPageSize, Math.floor(pageSize / 10));
      return readPage();
    }
  }
  for (;;) {
    const response = await (nextPage ?? readPage());
    nextPage = undefined;
    // The continue token expired. Restart once, because pages from different resource versions are inconsistent.
    if (response.status === 410 && token !== '' && !restarted) {
      [restarted, bytes, objects.length] = [true, 0, 0];
      token = '';
      continue;
    }
    if (response.status !== 200) throw mapApiError(response, { verb: 'list', resource, caller });
    bytes += response.body.length;
    const text = response.body.toString('utf8');
    token = leadingToken.exec(text)?.[1] ?? '';
    const isFull = limit !== undefined && bytes >= limit.bytes;
    if (token !== '' && !isFull) {
      // The server prepares the next page while this one is parsed. If this one fails, nothing awaits the next.
      nextPage = readPage();
      nextPage.catch(() => undefined);
      await setImmediate();
    }
    const page = omitManagedFields ? text.replace(managedFieldsText, '') : text;
    const { items, metadata } = parseText(ListPage, page, resource, meter);
    for (const item of items ?? []) {
      const object = toKubeObject(item, collection) ?? throwInvalidResponse(resource);
      if (omitManagedFields && 'managedFields' in object.metadata)
        object.metadata = withoutManagedFields(object.metadata);
      objects.push(object);
    }
    const exceededLimit =
      objects.length > limits.maxObjects ? `${limits.maxObjects} objects` : `${limits.maxBytes} bytes`;
    if (objects.length > limits.maxObjects || bytes > limits.maxBytes)
      throw new MendgateError(
        'TooLarge',
        `list ${resource}: more than ${exceededLimit}`,
        'Limit the request to one namespace.',
      );
    token ||= metadata?.continue ?? '';
    if (token !== '' && isFull) limit.onCut();
    if (token === '' || isFull) return objects;
    // A filtering proxy may return a few empty pages. Many in a row indicate endless pagination.
    emptyPages = items?.length ? 0 : emptyPages + 1;
    if (++pages >= maxPages || emptyPages > maxEmptyPages || performance.now() > deadline)
      throw new MendgateError(
        'Unavailable',
        `list ${resource}: pagination did not finish`,
        'Limit the request to one namespace.',
        {
          responded: true,
        },
      );
  }
}

/** Returns the parameters of a request that select objects, each with a leading `&`. */
function formatSelection(name: string | undefined, { labels, podIP }: ListOptions['selector'] = {}): string {
  const fields = Object.entries({ 'metadata.name': name, 'status.podIP': podIP })
    .flatMap(([field, value]) => (value === undefined ? [] : `${field}=${value.replace(/[\\,=]/g, '\\$&')}`))
    .join(',');
  return Object.entries({ fieldSelector: fields, labelSelector: labels })
    .map(([parameter, value]) => (value ? `&${parameter}=${encodeURIComponent(value)}` : ''))
    .join('');
}

/**
 * Adds `apiVersion` and `kind` to a list item, in place to avoid copying large lists. Returns undefined if the item is
 * invalid.
 */
function toKubeObject(item: unknown, { apiVersion, kind }: Collection): KubeObject | undefined {
  if (typeof item !== 'object' || item === null || !('metadata' in item)) return undefined;
  if (!z.validate(Metadata, item.metadata)) return undefined;
  return Object.assign(item, { apiVersion, kind }) as KubeObject;
}

/** `delete` would turn the object into a hash table in V8, which is larger and slower to read. */
const withoutManagedFields = ({ managedFields: _, ...metadata }: KubeObject['metadata']) => metadata;

function throwInvalidResponse(resource: string): never {
  throw invalidResponseError(resource);
}

/**
 * Parses the JSON body of a successful response.
 *
 * @throws MendgateError `Unavailable` if it does not match the schema, for example a proxy's sign-in page, or
 * `TooLarge` if it has too many values.
 */
export const parseResponse = <T>(schema: z.ZodType<T>, response: HttpResponse, resource: string): T =>
  parseText(schema, response.body.toString('utf8'), resource, new JsonMeter(maxValues.response));

function parseText<T>(schema: z.ZodType<T>, text: string, resource: string, meter: JsonMeter): T {
  try {
    return schema.parse(parseJson(text, meter));
  } catch (error) {
    if (error instanceof MendgateError)
      throw new MendgateError('TooLarge', `${resource}: ${error.message}`, 'Limit the request to one namespace.');
    throw invalidResponseError(resource);
  }
}

const invalidResponseError = (resource: string): MendgateError =>
  new MendgateError(
    'Unavailable',
    `${resource}: the response is not a Kubernetes object`,
    'The response may come from a proxy. Check the API server address and the proxy settings.',
  );
