import { MendgateError } from '../../contracts/common/errors.ts';
import type { PatchOp } from '../../contracts/common/json.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { formatObjectRef, Kind, KubeObject, type ObjectRef } from '../../contracts/kubernetes/core.ts';
import type { Cluster, WriteOptions } from '../../core/ports.ts';
import { getApiPath, getApiVersion } from './api-paths.ts';
import type { CallerInfo, Connection, RequestLimits } from './connection.ts';
import { listAll, parseResponse } from './list.ts';
import { readLogs } from './logs.ts';
import { explainPatchFailure, isPatchFailure } from './patch-errors.ts';
import { isObjectNotFound, mapApiError, parseWarnings } from './response.ts';
import { createTransport } from './transport.ts';

const MAX_OBJECT_BYTES = 16 * 1024 * 1024;
/** Allows for network latency and the one-second resolution of the `Date` header. */
const CLOCK_SKEW_TOLERANCE_SECONDS = 15;

/** Implements the `Cluster` port for one connection. Reads are retried; writes are not. */
export function createKubernetesCluster(connection: Connection, limits: RequestLimits): Cluster {
  const transport = createTransport(connection, limits);
  const { description, unauthorizedHint } = connection;
  const caller: CallerInfo = { description, ...(unauthorizedHint !== undefined && { unauthorizedHint }) };

  const get = async (ref: ObjectRef): Promise<KubeObject | undefined> => {
    const path = getApiPath(ref.kind, ref.namespace, ref.name);
    const response = await transport.read({ method: 'GET', path, maxBytes: MAX_OBJECT_BYTES });
    if (isObjectNotFound(response)) return undefined;
    if (response.status !== 200) throw mapApiError(response, { verb: 'get', resource: formatObjectRef(ref), caller });
    return parseResponse(KubeObject, response, formatObjectRef(ref));
  };

  return {
    demo: false,
    toClusterTime(at) {
      const skewSeconds = transport.getClockSkewMs() / 1000;
      return Math.abs(skewSeconds) < CLOCK_SKEW_TOLERANCE_SECONDS ? at : addSeconds(at, Math.round(skewSeconds));
    },
    list: (kind, namespace, options) => listAll(transport, caller, limits, kind, namespace, options),
    get,
    logs: (request) => readLogs(transport, caller, request),

    async patch(ref, ops, options) {
      const resource = formatObjectRef(ref);
      const path = `${getApiPath(ref.kind, ref.namespace, ref.name)}?${buildWriteQuery(options)}`;
      const body = { type: 'application/json-patch+json', text: JSON.stringify(ops) };
      const response = await transport.write({ method: 'PATCH', path, body, maxBytes: MAX_OBJECT_BYTES });
      if (response.status === 200)
        return {
          object: parseResponse(KubeObject, response, resource),
          warnings: parseWarnings(response.headers.warning),
        };
      if (isPatchFailure(response)) throw await diagnosePatchFailure(ref, ops);
      throw mapApiError(response, { verb: 'patch', resource, caller });
    },

    async dryRunCreate(object, { manager }) {
      const kind = Kind.safeParse(object.kind);
      if (!kind.success || getApiVersion(kind.data) !== object.apiVersion)
        throw new MendgateError(
          'Unprocessable',
          `create ${object.apiVersion} ${object.kind}: unsupported kind or API version`,
          `Supported kinds: ${Kind.options.join(', ')}.`,
        );
      const { namespace, name } = object.metadata;
      const path = `${getApiPath(kind.data, namespace)}?${buildWriteQuery({ dryRun: true, manager })}`;
      const body = { type: 'application/json', text: JSON.stringify(object) };
      const response = await transport.write({ method: 'POST', path, body, maxBytes: MAX_OBJECT_BYTES });
      if (response.status === 200 || response.status === 201)
        return { warnings: parseWarnings(response.headers.warning) };
      const resource = formatObjectRef({ kind: kind.data, name, ...(namespace !== undefined && { namespace }) });
      throw mapApiError(response, { verb: 'create', resource, caller });
    },
  };

  async function diagnosePatchFailure(ref: ObjectRef, ops: readonly PatchOp[]): Promise<MendgateError> {
    const object = await get(ref);
    if (object !== undefined) return explainPatchFailure(formatObjectRef(ref), object, ops);
    return new MendgateError(
      'NotFound',
      `patch ${formatObjectRef(ref)}: the object no longer exists`,
      'Run the diagnosis again.',
    );
  }
}

function buildWriteQuery({ dryRun, manager }: WriteOptions): URLSearchParams {
  // Strict validation rejects unknown and duplicate fields instead of dropping them.
  return new URLSearchParams({ fieldManager: manager, fieldValidation: 'Strict', ...(dryRun && { dryRun: 'All' }) });
}
