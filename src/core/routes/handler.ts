import type * as z from 'zod';
import {
  isOpenToProjectMembers,
  type Route,
  type RouteGroup,
  type RouteId,
  type RouteIdInGroup,
  type RouteParams,
  type RouteResponse,
  type RouteStatus,
  type RoutesById,
  routes,
  routeWiring,
} from '../../contracts/api/routes/registry.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { type ErrorCode, MendgateError, toInputError, toMendgateError } from '../../contracts/common/errors.ts';
import { copyAsJson, type Json } from '../../contracts/common/json.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { IdempotencyRecord } from '../../contracts/store/items.ts';
import type { WebhookQuota } from '../alerts/quota.ts';
import { assertTenantWide } from '../platform/access/tenancy/projects.ts';
import { bindBulkheads, scopeRequestPorts } from '../platform/access/tenancy/scoped-ports.ts';
import { assertNotSuspended, assertPrimaryTenant } from '../platform/access/tenancy/tenants.ts';
import { parseUntrustedJson } from '../platform/common/parse-json.ts';
import { withOwnPatterns } from '../platform/common/secrets/own-patterns.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { attributeToCredential } from '../platform/store/audit/record-change.ts';
import { withPriority } from '../platform/store/commit.ts';
import { deriveId, hashJson, sha256Hex } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { loadOwnPatterns } from '../platform/store/settings.ts';
import { type Precondition, toEtag } from '../platform/store/versions.ts';
import { resolveIds } from './resolve-ids.ts';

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
  // A body can have a secret. The key is not stored, so the digest cannot confirm a guess.
  const requestDigest = hashJson([key, route.id, request.params, request.query, sha256Hex(request.body)]);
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
      : { response: { status, body: copyAsJson(body) as Json, ...(headers && { headers }) } };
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
  /** Set, with an empty `body`, for a webhook request whose body has not been read yet. */
  readBody?: BodyReader;
  /**
   * Counts other data that the request holds until it ends. Absent if a process serves one request at a time.
   *
   * @throws MendgateError `Unavailable` if the sender's requests hold too much.
   */
  reserveMemory?: (bytes: number) => void;
  /** Absent if a gateway limits the request rate instead. */
  limitRate?: RateLimiter;
  /** Set for the route that receives alerts. */
  chargeQuota?: WebhookQuota;
}
/**
 * Reads the body of a webhook request, once the handler has checked the headers. A second call returns the same body,
 * and counts it against the tenant from then on.
 *
 * @param tenant - The sender's tenant, or undefined if the body is needed to authenticate the sender.
 * @throws MendgateError `TooLarge`, `Unavailable` if bodies hold too much memory, or `InvalidInput` if it is incomplete.
 */
export type BodyReader = (tenant: string | undefined) => Promise<Uint8Array>;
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

/** What every handler receives. */
interface BaseRequest<Params> extends Pick<ApiRequest, 'headers' | 'reserveMemory' | 'limitRate' | 'chargeQuota'> {
  params: Params;
  /** The body as it was sent. */
  bytes: Uint8Array;
  /** Read from `If-Match` and `If-None-Match`, for `assertVersion`. */
  precondition: Precondition;
}
/** The request of a signed-in user, with the named path parameters. */
export type UserRequest<Param extends string = never> = BaseRequest<Record<Param, string>> & { user: Principal };
/** A validated request. It has `user` and `body` only if the route declares them. Without a schema, `query` is as sent. */
type HandlerRequest<Id extends RouteId, R = RoutesById[Id]> = BaseRequest<RouteParams<Id>> &
  (R extends { auth: 'user' } ? { user: Principal } : unknown) &
  (R extends { auth: 'webhook' } ? { readBody: BodyReader } : unknown) &
  (R extends { query: infer Query } ? { query: z.output<Query> } : Pick<ApiRequest, 'query'>) &
  (R extends { body: infer Body; handlerParsesBody?: never } ? { body: z.output<Body> } : unknown);

/** The ports available to a route group. */
export type RoutePorts<G extends RouteGroup> = Pick<Ports, (typeof routeWiring)[G][number]>;
/** A route handler. The types of its request, response and statuses come from the route table. */
export type Handler<G extends RouteGroup, Id extends RouteId, Request = HandlerRequest<Id>> = (
  ports: RoutePorts<G>,
  request: Request,
) => Promise<ApiResponse<RouteResponse<Id>, RouteStatus<Id>>>;
/** The handlers of routes that share the same ports, as a runtime calls them after authentication. */
export interface HandlerGroup<G extends RouteGroup> {
  readonly group: G;
  readonly uses: readonly string[];
  readonly handle: { readonly [Id in RouteIdInGroup<G>]: Handler<G, Id, ApiRequest> };
}

/** Defines the handlers of a route group. Each is called only with a request that its route allows. */
export function defineHandlers<G extends RouteGroup>(
  group: G,
  handlers: { readonly [Id in RouteIdInGroup<G>]: Handler<G, Id> },
): HandlerGroup<G> {
  const byId = handlers as unknown as Record<string, UntypedHandler>;
  const handle = routes.flatMap((route) => {
    const handler = byId[route.id];
    return handler ? [[route.id, (ports: Ports, request: ApiRequest) => dispatch(route, handler, ports, request)]] : [];
  });
  return { group, uses: routeWiring[group], handle: Object.fromEntries(handle) };
}
type UntypedHandler = (ports: Ports, request: object) => Promise<ApiResponse>;

/**
 * Applies, in this order and in every runtime: the caller's tenant and project limits, `Idempotency-Key`, short
 * IDs, and the schemas of the query and the body. A test checks that each group has the ports that this needs.
 */
async function dispatch(
  route: Route,
  handler: UntypedHandler,
  groupPorts: Ports,
  request: ApiRequest,
): Promise<ApiResponse> {
  const ports = route.isUrgent ? { ...groupPorts, store: withPriority(groupPorts.store, 'urgent') } : groupPorts;
  if (route.auth !== 'user') return handler(ports, validateRequest(route, request));
  const { user } = request;
  if (user === undefined)
    throw new MendgateError(
      'Internal',
      'an authenticated route was called without a user',
      'This is a bug in Mendgate. Please report it.',
    );
  await assertNotSuspended(ports.store, user.tenant);
  if (!isOpenToProjectMembers(route)) assertTenantWide(user, 'this request');
  const bound = bindBulkheads(ports, { tenant: user.tenant, step: 'api' });
  const scoped = attributeToCredential(scopeRequestPorts(bound, user), user);
  if (route.primaryTenant) await assertPrimaryTenant(scoped.store, user.tenant, 'manage tenants');
  const handle = async () => {
    const params = await resolveIds({
      store: scoped.store,
      user,
      params: request.params,
      isRead: route.method === 'GET',
    });
    // An invalid setting must block neither its own repair nor an emergency control.
    const isExempt = route.isUrgent || ['settings', 'me', 'kill-switch'].includes(route.group);
    const patterns = await loadOwnPatterns(ports, user.tenant).catch((error) =>
      isExempt ? [] : Promise.reject(error),
    );
    return withOwnPatterns(patterns, () => handler(scoped, validateRequest(route, { ...request, params })));
  };
  if (route.idempotency === undefined || route.idempotency === 'inherent') return handle();
  return runIdempotently(route, scoped, request, user, handle);
}

function validateRequest(route: Route, { query, body: bytes, ...rest }: ApiRequest) {
  const request = { ...rest, bytes };
  return {
    readBody: async () => bytes,
    ...request,
    precondition: {
      ifMatch: rest.headers['if-match'],
      mustBeNew: rest.headers['if-none-match'] === '*',
      isRequired: route.ifMatch === 'required',
    },
    query: route.query ? parseFields(route.query, query, 'parameters') : query,
    body: route.body && !route.handlerParsesBody ? parseBody(request, route.body) : undefined,
  };
}

/** A larger body is read only up to its first problem, because each of its values could have several. */
const maxFullyReportedBytes = 16 * 1024;

function parseFields<T>(schema: z.ZodType<T>, input: unknown, noun: string, abortEarly = false): T {
  // This is the option that `z.validate` uses. The type of `safeParse` does not declare it.
  const parsed = schema.safeParse(input, { abortEarly } as object);
  if (parsed.success) return parsed.data;
  throw toInputError(parsed.error, `Correct the listed ${noun} and retry.`);
}

/** Builds a 200 response. */
export const ok = <Body>(body: Body, headers?: Record<string, string>): ApiResponse<Body, 200> => ({
  status: 200,
  body,
  ...(headers && { headers }),
});

/**
 * Parses and validates a JSON request body. Only the handler of a route with `handlerParsesBody` needs to call it.
 *
 * @throws MendgateError `Unsupported` for another content type, `TooLarge` if a limit is exceeded, or `InvalidInput`.
 */
export function parseBody<T>(request: Pick<BaseRequest<unknown>, 'headers' | 'bytes'>, schema: z.ZodType<T>): T {
  const type = (request.headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase();
  if (type !== 'application/json')
    throw new MendgateError(
      'Unsupported',
      `unsupported content type: ${type || '(none)'}`,
      'Send JSON with content-type: application/json.',
    );
  return parseFields(
    schema,
    parseUntrustedJson(request.bytes, { bytes: 1024 * 1024, depth: 32, nodes: 50_000 }),
    'fields',
    request.bytes.length > maxFullyReportedBytes,
  );
}

/** Builds a 200 response with a stored record and the ETag that its next write checks. */
export const okWithEtag = <T>(stored: Stored<T>): ApiResponse<T, 200> => ok(stored.value, { etag: toEtag(stored) });
