import type * as z from 'zod';
import { Role } from '../../auth/user.ts';
import type { ErrorCode } from '../../common/errors.ts';
import type { RouteGroup } from '../../deployment/wiring.ts';

/**
 * The definition of an API route. `auth` selects the credential: `user` needs a token or session of a user with one of
 * `roles`, `webhook` the webhook's secret, and `link` a signed link in the body. `none` routes expose no tenant data.
 */
export interface Route {
  readonly id: string;
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly auth: 'user' | 'webhook' | 'link' | 'none';
  readonly roles: readonly Role[];
  readonly group: RouteGroup;
  readonly summary: string;
  /** Additional text for the OpenAPI document. */
  readonly description?: string;
  /** Larger request bodies are rejected before they are read. */
  readonly maxBodyBytes: number;
  /** The media type of a body that has no schema. Defaults to JSON. */
  readonly mediaType?: string;
  /** Tells the client what to do about a body that is too large. */
  readonly tooLargeHint?: string;
  /** Set if the route exists only in local mode. */
  readonly only?: 'local';
  /** The schema of the query parameters, if any. */
  readonly query?: z.ZodType;
  /** The schema of the JSON request body. Omitted if the route takes no body or raw bytes. */
  readonly body?: z.ZodType;
  /**
   * How a repeated POST with the same `Idempotency-Key` is handled:
   *
   * - `receipt`: the handler deduplicates it in its own transaction.
   * - `response`: the stored response is replayed.
   * - `marker`: the response contains a secret, so only completion is stored.
   * - `inherent`: the request is safe to repeat.
   */
  readonly idempotency?: 'receipt' | 'response' | 'marker' | 'inherent';
  /** Whether the response has an `ETag` header. */
  readonly etag?: true;
  /** Whether an update requires or only accepts `If-Match`. */
  readonly ifMatch?: 'required' | 'optional';
  /** The schema of a successful response. The handler's return type is derived from it. */
  readonly response: z.ZodType;
  /** The statuses that return `response`. Any other status returns a problem document. */
  readonly statuses: readonly number[];
  /** Route-specific error codes. `listRouteErrors` adds the common ones. */
  readonly errors: readonly ErrorCode[];
  /** Schemas of problem documents that have extension members. */
  readonly errorSchemas?: Partial<Record<ErrorCode, z.ZodType>>;
}

export const allRoles: readonly Role[] = Role.options;
export const approverRoles: readonly Role[] = ['approver', 'owner'];
export const ownerRoles: readonly Role[] = ['owner'];

type GetOptions = Partial<Pick<Route, 'query' | 'errors' | 'roles' | 'etag' | 'description'>>;
/** Defines a GET route that, by default, any signed-in user can call. */
export const defineGetRoute = <
  Id extends string,
  Path extends string,
  Group extends RouteGroup,
  Response extends z.ZodType,
  const Options extends GetOptions = Record<never, never>,
>(
  id: Id,
  path: Path,
  group: Group,
  summary: string,
  response: Response,
  options: Options = {} as Options,
) =>
  ({
    id,
    method: 'GET',
    path,
    auth: 'user',
    roles: allRoles,
    group,
    summary,
    maxBodyBytes: 0,
    response,
    statuses: [200],
    errors: [] as readonly ErrorCode[],
    ...(options as NoInfer<Omit<Options, 'roles' | 'errors'>>),
  }) as const;
/** Defines a GET route that needs no authentication. */
export const definePublicRoute = <
  Id extends string,
  Path extends string,
  Group extends RouteGroup,
  Response extends z.ZodType,
>(
  id: Id,
  path: Path,
  group: Group,
  summary: string,
  response: Response,
  options: Partial<Pick<Route, 'etag' | 'description'>> = {},
) => ({ ...defineGetRoute(id, path, group, summary, response), ...options, auth: 'none', roles: [] }) as const;

/** Lists every error code that a route can return. */
export function listRouteErrors(
  route: Pick<Route, 'auth' | 'errors' | 'idempotency' | 'ifMatch'>,
): readonly ErrorCode[] {
  // Any route can return Forbidden (unknown Host header), TooLarge (body or path) and Throttled (gateway rate limit).
  const commonErrors: ErrorCode[] = [
    'Forbidden',
    'TooLarge',
    'Throttled',
    'HeadersTooLarge',
    'Internal',
    'Contended',
    'Unavailable',
  ];
  const authErrors: ErrorCode[] = route.auth === 'none' ? [] : ['Unauthorized'];
  const idempotencyErrors: ErrorCode[] =
    route.idempotency === undefined || route.idempotency === 'inherent' ? [] : ['InvalidInput', 'Conflict'];
  const keyReuseErrors: ErrorCode[] =
    route.idempotency === 'response' || route.idempotency === 'marker' ? ['Unprocessable'] : [];
  const versionErrors: ErrorCode[] = route.ifMatch === undefined ? [] : ['PreconditionFailed'];
  return [
    ...new Set([
      ...authErrors,
      ...route.errors,
      ...idempotencyErrors,
      ...keyReuseErrors,
      ...versionErrors,
      ...commonErrors,
    ]),
  ];
}
