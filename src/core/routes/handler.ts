import type * as z from 'zod';
import {
  type Route,
  type RouteGroup,
  type RouteId,
  type RouteIdInGroup,
  type RouteResponse,
  type RouteStatus,
  routes,
  routeWiring,
} from '../../contracts/api/routes/registry.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { type ErrorCode, formatIssues, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { IdempotencyRecord } from '../../contracts/store/items.ts';
import { isOpenToProjectMembers } from '../../contracts/tenancy/routes.ts';
import { assertTenantWide } from '../access/tenancy/projects.ts';
import { scopeRequestPorts } from '../access/tenancy/scoped-ports.ts';
import { parseUntrustedJson } from '../common/parse-json.ts';
import type { Ports } from '../ports.ts';
import { attributeToCredential } from '../store/audit/record-change.ts';
import { deriveId, hashJson, sha256Hex } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { deleteItem, type Stored, schemas, updateItem, upsertItem } from '../store/schemas.ts';

const idempotencyTtlSeconds = 24 * 3600;
/** No handler runs longer than this, so an older in-progress request was interrupted. */
const maxRequestSeconds = 60;

/**
 * After these errors, the request may have taken effect. Repeating a secret rotation would invalidate the secret in
 * use.
 */
const indeterminateErrors: ReadonlySet<ErrorCode> = new Set(['Unavailable', 'Internal']);

/**
 * Runs a handler at most once per `Idempotency-Key` and replays its response for retries. A rejected request releases
 * the key.
 *
 * @throws MendgateError `Unprocessable` if the key was used for a different request, `Contended` while the first
 * request is in progress, or `Conflict` if its result is unknown or cannot be replayed.
 */
async function runIdempotently(
  route: Pick<Route, 'id' | 'idempotency'>,
  ports: Pick<Ports, 'store' | 'clock'>,
  request: ApiRequest,
  user: Principal,
  handle: () => Promise<ApiResponse>,
): Promise<ApiResponse> {
  const key = request.headers['idempotency-key'];
  if (key === undefined) return handle();
  if (!/^[\x21-\x7e]{1,255}$/.test(key))
    throw new MendgateError(
      'InvalidInput',
      'Idempotency-Key must be 1 to 255 visible ASCII characters',
      'Use a unique value for each request, such as a UUID.',
    );
  if (route.idempotency === 'receipt') return handle();
  const { tenant } = user;
  const id = deriveId('once', user.id, key);
  const recordKey = keys.idempotency(tenant, id);
  const now = ports.clock.now();
  const requestDigest = hashJson([route.id, request.params, request.query, sha256Hex(request.body)]);
  const existing = await loadItem(ports.store, schemas.idempotency, recordKey);
  if (existing !== undefined && existing.value.until > now) return replayResponse(existing.value, requestDigest, now);

  const record: IdempotencyRecord = {
    id,
    tenant,
    request: requestDigest,
    state: 'in_progress',
    at: now,
    until: addSeconds(now, idempotencyTtlSeconds),
  };
  const lock = await ports.store.write([upsertItem(schemas.idempotency, recordKey, existing, record)]);
  if (!lock.ok) throw inProgressError();
  const stored: Stored<IdempotencyRecord> = { key: recordKey, rev: (existing?.rev ?? 0) + 1, value: record };
  let response: ApiResponse;
  try {
    response = await handle();
  } catch (error) {
    if (!(route.idempotency === 'marker' && indeterminateErrors.has(toMendgateError(error).code)))
      await ports.store.write([deleteItem(stored)]);
    throw error;
  }
  const { status, body, headers } = response;
  const cached =
    route.idempotency === 'marker'
      ? {}
      : { response: { status, body: JSON.parse(JSON.stringify(body)) as Json, ...(headers && { headers }) } };
  await ports.store.write([updateItem(schemas.idempotency, stored, { ...record, state: 'done', ...cached })]);
  return response;
}

function replayResponse(existing: IdempotencyRecord, requestDigest: string, now: Instant): ApiResponse {
  if (existing.request !== requestDigest)
    throw new MendgateError(
      'Unprocessable',
      'this Idempotency-Key was used for a different request',
      'Use a new key for each request. Reuse a key only for retries.',
    );
  if (existing.response !== undefined) {
    const { status, body, headers } = existing.response;
    return { status, body, ...(headers && { headers }) };
  }
  if (existing.state === 'done')
    throw new MendgateError(
      'Conflict',
      'this request was already completed, and its response is returned only once',
      'If the response was lost, repeat the request with a new key.',
    );
  if (secondsBetween(existing.at, now) < maxRequestSeconds) throw inProgressError();
  throw new MendgateError(
    'Conflict',
    'a request with this Idempotency-Key was interrupted, and its result is unknown',
    'Check whether it took effect. If not, repeat it with a new key.',
  );
}

const inProgressError = () =>
  new MendgateError('Contended', 'a request with this Idempotency-Key is in progress', 'Retry in a moment.');

/** A runtime-independent HTTP request, with lowercase header names and the raw body. */
export interface ApiRequest {
  params: Record<string, string>;
  query: Record<string, string>;
  headers: Record<string, string | undefined>;
  body: Uint8Array;
  /** The signed-in user. Set only for routes with `user` authentication. */
  user?: Principal;
  /** Set, with an empty body, if a webhook request was too large to read. The handler reports it and throws it. */
  tooLarge?: MendgateError;
  /** Absent if a gateway limits the request rate instead. */
  limitRate?: RateLimiter;
}
/**
 * Counts a request of an authenticated caller.
 *
 * @throws MendgateError `Throttled`, with `retryAfterSeconds` and the number of `rejectedRequests` in this window.
 */
export type RateLimiter = (kind: 'user' | 'webhook', caller: { tenant: string; id: string }) => Promise<void>;
/** An HTTP response. `body` is serialized as JSON unless it is a byte array. */
export interface ApiResponse<Body = unknown, Status extends number = number> {
  status: Status;
  body: Body;
  headers?: Record<string, string>;
}

/** The ports available to a route group. */
export type RoutePorts<G extends RouteGroup> = Pick<Ports, (typeof routeWiring)[G][number]>;
/** A route handler. Its response type and statuses come from the route table. */
export type Handler<G extends RouteGroup, Id extends RouteId> = (
  ports: RoutePorts<G>,
  request: ApiRequest,
) => Promise<ApiResponse<RouteResponse<Id>, RouteStatus<Id>>>;
/** The handlers of routes that share the same ports. */
export interface HandlerGroup<G extends RouteGroup> {
  readonly group: G;
  readonly uses: readonly string[];
  readonly handle: { readonly [Id in RouteIdInGroup<G>]: Handler<G, Id> };
}
/** Defines the handlers of a route group and adds `Idempotency-Key` support where the route table specifies it. */
export const defineHandlers = <G extends RouteGroup>(group: G, handle: HandlerGroup<G>['handle']): HandlerGroup<G> => ({
  group,
  uses: routeWiring[group],
  handle: Object.fromEntries(
    Object.entries<UntypedHandler<G>>(handle).map(([id, handler]) => [
      id,
      withAccessControl(id, withIdempotency(id, handler)),
    ]),
  ) as HandlerGroup<G>['handle'],
});
type UntypedHandler<G extends RouteGroup> = (ports: RoutePorts<G>, request: ApiRequest) => Promise<ApiResponse>;

/** Applies the caller's tenant and project limits to every authenticated route, in every runtime. */
function withAccessControl<G extends RouteGroup>(id: string, handler: UntypedHandler<G>): UntypedHandler<G> {
  const definition: Route | undefined = routes.find((route) => route.id === id);
  if (definition?.auth !== 'user') return handler;
  return async (ports, request) => {
    const caller = getCaller(request);
    if (!isOpenToProjectMembers(definition)) assertTenantWide(caller, 'this request');
    return handler(attributeToCredential(scopeRequestPorts(ports, caller), caller), request);
  };
}

/** Wrapping the handler here makes idempotency apply in every runtime. */
function withIdempotency<G extends RouteGroup>(id: string, handler: UntypedHandler<G>): UntypedHandler<G> {
  const definition: Route | undefined = routes.find((route) => route.id === id);
  if (definition?.idempotency === undefined || definition.idempotency === 'inherent') return handler;
  return (ports, request) =>
    // A test checks that groups with idempotent routes have both ports.
    runIdempotently(definition, ports as unknown as Pick<Ports, 'store' | 'clock'>, request, getCaller(request), () =>
      handler(ports, request),
    );
}

/** Builds a 200 response. */
export const ok = <Body>(body: Body, headers?: Record<string, string>): ApiResponse<Body, 200> => ({
  status: 200,
  body,
  ...(headers && { headers }),
});

/**
 * Returns the signed-in user.
 *
 * @throws MendgateError `Internal` if the runtime did not authenticate the request.
 */
export function getCaller(request: ApiRequest): Principal {
  if (request.user === undefined)
    throw new MendgateError(
      'Internal',
      'an authenticated route was called without a user',
      'This is a bug in Mendgate. Please report it.',
    );
  return request.user;
}

/**
 * Returns a path parameter.
 *
 * @throws MendgateError `InvalidInput` if it is missing or empty.
 */
export function getPathParam(request: ApiRequest, name: string): string {
  const value = request.params[name];
  if (value === undefined || value === '')
    throw new MendgateError('InvalidInput', `path parameter ${name} is missing`, `Include the ${name} in the URL.`);
  return value;
}

/**
 * Parses and validates a JSON request body.
 *
 * @throws MendgateError `Unsupported` for another content type, `TooLarge` if a limit is exceeded, or `InvalidInput`.
 */
export function parseBody<T>(request: ApiRequest, schema: z.ZodType<T>): T {
  const type = (request.headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase();
  if (type !== 'application/json')
    throw new MendgateError(
      'Unsupported',
      `unsupported content type: ${type || '(none)'}`,
      'Send JSON with content-type: application/json.',
    );
  const parsed = schema.safeParse(parseUntrustedJson(request.body, { bytes: 1024 * 1024, depth: 32, nodes: 50_000 }));
  if (!parsed.success)
    throw new MendgateError('InvalidInput', formatIssues(parsed.error), 'Correct the listed fields and retry.');
  return parsed.data;
}

/**
 * Validates the query parameters.
 *
 * @throws MendgateError `InvalidInput`, listing the invalid parameters.
 */
export function parseQuery<T>(request: ApiRequest, schema: z.ZodType<T>): T {
  const parsed = schema.safeParse(request.query);
  if (!parsed.success)
    throw new MendgateError('InvalidInput', formatIssues(parsed.error), 'Correct the listed parameters and retry.');
  return parsed.data;
}

/**
 * Checks the `If-Match` header against the current ETag.
 *
 * @throws MendgateError `PreconditionFailed` if it differs, or `InvalidInput` if it is required and missing.
 */
export function assertIfMatch(request: ApiRequest, etag: string, mode: 'required' | 'optional'): void {
  const header = request.headers['if-match'];
  if (header === undefined && mode === 'optional') return;
  if (header === undefined)
    throw new MendgateError(
      'InvalidInput',
      'If-Match is missing',
      'Send the ETag of the version that you edited in the If-Match header.',
    );
  if (header !== etag)
    throw new MendgateError(
      'PreconditionFailed',
      `the current version is ${etag.replaceAll('"', '')}, but If-Match is ${header.slice(0, 80)}`,
      'Fetch the current version and repeat your edit.',
    );
}
