import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { PatchOp } from '../../contracts/common/json.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { gitOpsKinds } from '../../contracts/gitops/source.ts';
import { getKindGroup, isKnownKind, nameKindOf, toApiObject } from '../../contracts/kubernetes/any-kind.ts';
import {
  formatApiVersion,
  formatObjectRef,
  KubeObject,
  type ObjectRef,
  rbacGroup,
} from '../../contracts/kubernetes/core.ts';
import type { Cluster, ListOptions, ResourceType, WriteOptions } from '../../core/platform/ports/cluster.ts';
import { applyJsonPatch, createConflictError } from '../shared/json-patch.ts';
import { listReadableResources } from './access-review.ts';
import { getApiPath, getCollectionPath, getObjectPath, validateSegment } from './api-paths.ts';
import type { CallerInfo, Connection, RequestLimits } from './connection.ts';
import {
  createTypeFinder,
  findResourceTypes,
  listCustomResources,
  listResourceTypes,
  readCapabilities,
} from './custom-resources.ts';
import { encodePatch, isPatchFailure, pinToVersion } from './json-patch.ts';
import { type Collection, listAll, listCollection, parseResponse } from './list.ts';
import { readLogs } from './logs.ts';
import { readOwnNamespace } from './own-namespace.ts';
import type { HttpResponse } from './request.ts';
import { getStatusMessage, isObjectNotFound, mapApiError, parseStatus, parseWarnings } from './response.ts';
import { createTransport } from './transport.ts';

const maxObjectBytes = 16 * 1024 * 1024;
/** Allows for network latency and the one-second resolution of the `Date` header. */
const clockSkewToleranceSeconds = 15;

/** Implements the `Cluster` port for one connection. Reads are retried; writes are not. */
export function createKubernetesCluster(
  connection: Connection,
  limits: RequestLimits,
  transport = createTransport(connection, limits),
): Cluster {
  const { description, unauthorizedHint } = connection;
  const caller: CallerInfo = { description, ...(unauthorizedHint !== undefined && { unauthorizedHint }) };

  const findType = createTypeFinder(transport, caller);
  const findPath = async (ref: ObjectRef) => getObjectPath(await findType(ref.kind), ref);

  /** Lists the objects of a type, or the one with `name`. They are returned with `type.kind` as their kind. */
  function listType(
    type: ResourceType,
    query: Pick<Collection, 'namespace' | 'name' | 'metadataOnly'>,
    options: ListOptions,
  ) {
    const path = getCollectionPath(type, query.namespace);
    const collection = { apiVersion: formatApiVersion(type), kind: type.kind, path, ...query };
    return listCollection(transport, caller, limits, collection, options);
  }

  const get = async (ref: ObjectRef): Promise<KubeObject | undefined> => {
    const { kind, namespace, name } = ref;
    // The reader may list roles and their bindings, but not get them.
    if (getKindGroup(kind) === rbacGroup)
      return (await listType({ ...(await findType(kind)), kind }, { namespace, name }, {})).find(
        (item) => item.metadata.name === name,
      );
    const response = await transport.read({ method: 'GET', path: await findPath(ref), maxBytes: maxObjectBytes });
    if (isObjectNotFound(response)) return undefined;
    if (response.status !== 200) throw mapApiError(response, { verb: 'get', resource: formatObjectRef(ref), caller });
    return parseObject(response, ref);
  };

  const sendJson = (method: 'POST' | 'DELETE', path: string, value: object, { dryRun }: WriteOptions) =>
    transport.write({
      method,
      path,
      body: { type: 'application/json', text: JSON.stringify(value) },
      maxBytes: maxObjectBytes,
      isRepeatable: dryRun,
    });

  return {
    toClusterTime(at) {
      const skewSeconds = transport.getClockSkewMs() / 1000;
      return Math.abs(skewSeconds) < clockSkewToleranceSeconds ? at : addSeconds(at, Math.round(skewSeconds));
    },
    list: async (kind, namespace, options = {}) =>
      isKnownKind(kind)
        ? listAll(transport, caller, limits, kind, namespace, options)
        : listType({ ...(await findType(kind)), kind }, { namespace }, options),
    getOwnNamespace: () => readOwnNamespace(connection),
    listCustomResources: (...args) => listCustomResources(transport, caller, limits, ...args),
    listByType: (type, { namespace, ...query }) =>
      listType(type, { namespace, ...query }, { omitManagedFields: query.metadataOnly === true }),
    listResourceTypes: (onUnreadable) => listResourceTypes(transport, caller, onUnreadable),
    listReadableResources: (namespace) => listReadableResources(transport, caller, namespace),
    findResourceTypes: (names) => findResourceTypes(transport, caller, names),
    readCapabilities: () => readCapabilities(transport, caller),
    get,
    logs: (request) => readLogs(transport, caller, request),

    async findGitOpsObjects(kind, name) {
      const { group, versions, plural } = gitOpsKinds[kind];
      const query = new URLSearchParams({ fieldSelector: `metadata.name=${name}` });
      for (const version of versions) {
        const path = `/apis/${group}/${version}/${plural}?${query}`;
        const response = await transport.read({ method: 'GET', path, maxBytes: maxObjectBytes });
        if (response.status === 200)
          return parseResponse(z.object({ items: z.array(KubeObject) }), response, plural).items;
        if (response.status !== 404) throw mapApiError(response, { verb: 'list', resource: plural, caller });
      }
      return [];
    },

    async patch(ref, ops, options) {
      const resource = formatObjectRef(ref);
      const path = `${await findPath(ref)}?${buildWriteQuery(options)}`;
      const send = (operations: readonly PatchOp[]) => {
        const body = { type: 'application/json-patch+json', text: encodePatch(operations) };
        return transport.write({ method: 'PATCH', path, body, maxBytes: maxObjectBytes, isRepeatable: options.dryRun });
      };
      let response = await send(ops);
      // A rejected patch has changed nothing, so it is safe to send again.
      if (isPatchFailure(response)) response = await send(pinToVersion(ops, await getIfPatchApplies(ref, ops)));
      if (response.status === 200)
        return {
          object: parseObject(response, ref),
          warnings: parseWarnings(response.headers.warning),
        };
      if (isPatchFailure(response)) throw createConflictError(resource, 'the object was modified concurrently');
      throw mapApiError(response, { verb: 'patch', resource, caller });
    },

    async create(object, options) {
      const { namespace, name } = object.metadata;
      const ref = { kind: nameKindOf(object), name, ...(namespace !== undefined && { namespace }) };
      // A manifest of one kind must not be sent under the name of another.
      if (ref.kind !== object.kind)
        throw new MendgateError(
          'Unprocessable',
          `create ${object.apiVersion} ${object.kind}: the kind is not in that API group`,
          `Write the kind as ${ref.kind}, or correct the API version.`,
        );
      const type = { ...(await findType(ref.kind)), version: validateSegment(object.apiVersion.replace(/.*\//, '')) };
      const path = `${getCollectionPath(type, namespace)}?${buildWriteQuery(options)}`;
      const response = await sendJson('POST', path, toApiObject(object), options);
      if (!isAccepted(response))
        throw mapApiError(response, { verb: 'create', resource: formatObjectRef(ref), caller });
      return { object: parseObject(response, ref), warnings: parseWarnings(response.headers.warning) };
    },

    async delete(ref, uid, options) {
      const response = await sendJson('DELETE', await findPath(ref), buildDeleteOptions(uid, options), options);
      if (isAccepted(response)) return 'deleted';
      if (isObjectNotFound(response)) return 'absent';
      if (response.status === 409 && (await get(ref))?.metadata.uid !== uid) return 'absent';
      throw mapApiError(response, { verb: 'delete', resource: formatObjectRef(ref), caller });
    },

    async evict({ namespace, name, uid }, options) {
      const ref: ObjectRef = { kind: 'Pod', namespace, name };
      const response = await sendJson(
        'POST',
        `${getApiPath('Pod', namespace, name)}/eviction?${buildWriteQuery(options)}`,
        {
          apiVersion: 'policy/v1',
          kind: 'Eviction',
          metadata: { namespace, name },
          deleteOptions: buildDeleteOptions(uid, options),
        },
        options,
      );
      if (isAccepted(response) || isObjectNotFound(response)) return {};
      if (response.status === 409 && (await get(ref))?.metadata.uid !== uid) return {};
      if (response.status === 409 || response.status === 429)
        return { blocked: getStatusMessage(parseStatus(response), response) };
      throw mapApiError(response, { verb: 'evict', resource: formatObjectRef(ref), caller });
    },
  };

  /** Returns the current object, or throws the reason why the patch does not apply to it. */
  async function getIfPatchApplies(ref: ObjectRef, ops: readonly PatchOp[]): Promise<KubeObject> {
    const resource = formatObjectRef(ref);
    const object = await get(ref);
    if (object === undefined)
      throw new MendgateError('NotFound', `patch ${resource}: the object no longer exists`, 'Run the diagnosis again.');
    // The server does not report which operation has failed.
    applyJsonPatch(resource, object, ops);
    return object;
  }
}

const parseObject = (response: HttpResponse, ref: ObjectRef): KubeObject => ({
  ...parseResponse(KubeObject, response, formatObjectRef(ref)),
  kind: ref.kind,
});

function buildWriteQuery({ dryRun, manager }: WriteOptions): URLSearchParams {
  // Strict validation rejects unknown and duplicate fields instead of dropping them.
  return new URLSearchParams({ fieldManager: manager, fieldValidation: 'Strict', ...(dryRun && { dryRun: 'All' }) });
}

const isAccepted = ({ status }: { status: number }): boolean => status >= 200 && status <= 202;

/**
 * Any other propagation policy would let the garbage collector delete a Secret or a RoleBinding that the object owns.
 * The API server ignores the query of a DELETE that has a body, so `dryRun` must be set here.
 */
const buildDeleteOptions = (uid: string, { dryRun }: WriteOptions) => ({
  preconditions: { uid },
  propagationPolicy: 'Orphan',
  ...(dryRun && { dryRun: ['All'] }),
});
