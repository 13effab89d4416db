import type * as z from 'zod';
import type { TokenScope } from '../../auth/scopes.ts';
import { Role } from '../../auth/user.ts';
import type { ErrorCode } from '../../common/errors.ts';
import type { PortName } from '../../deployment/wiring.ts';

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE';

/** Which signed-in callers a route allows. */
interface UserAccess {
  /** The least privileged role that may call it. */
  readonly role: Role;
  /** The scope that a service token needs. Without it, service tokens are denied. */
  readonly scope?: TokenScope;
  /**
   * Allows users who are limited to projects, who are otherwise denied. Set it only if the data is about the caller, is
   * divided by project, or is shared by all projects and only read.
   */
  readonly projectMembers?: true;
  /** Denies the users of all other tenants. */
  readonly primaryTenant?: true;
}

/** A route as it is written in {@link defineRoutes}. */
interface RouteDeclaration {
  /** The method and path, such as `GET /api/v1/users/:user`. */
  readonly endpoint: `${Method} /${string}`;
  readonly summary: string;
  /** Additional text for the OpenAPI document. */
  readonly description?: string;
  /**
   * Who may call it. The handler of a `webhook` or `link` route verifies the secret or signature itself. `none` routes
   * expose no tenant data.
   */
  readonly access: UserAccess | 'webhook' | 'link' | 'none';
  /** Set if the route exists only in local mode. */
  readonly only?: 'local';
  /** The schema of the query parameters, if any. */
  readonly query?: z.ZodType;
  /** The schema of the JSON request body. Omitted if the route takes no body or raw bytes. */
  readonly body?: z.ZodType;
  /** Set if the valid bodies depend on the path. `body` then only describes them, and the handler validates them. */
  readonly handlerParsesBody?: true;
  /** The media type of a body that has no schema. Defaults to JSON. */
  readonly mediaType?: string;
  /** Larger request bodies are rejected before they are read. Defaults to 64 KiB for POST and PUT, and otherwise 0. */
  readonly maxBodyBytes?: number;
  /** Tells the client what to do about a body that is too large. */
  readonly tooLargeHint?: string;
  /**
   * How a repeated POST with the same `Idempotency-Key` is handled:
   *
   * - `receipt`: the handler deduplicates it in its own transaction.
   * - `response`: the stored response is replayed.
   * - `marker`: the response contains a secret, so only completion is stored.
   * - `inherent`: the request is safe to repeat.
   */
  readonly idempotency?: 'receipt' | 'response' | 'marker' | 'inherent';
  /** Set for what an operator needs in an emergency. Its writes may use the space that is reserved for a full disk. */
  readonly isUrgent?: true;
  /** Whether an update or a deletion requires or only accepts `If-Match`. */
  readonly ifMatch?: 'required' | 'optional';
  /** Whether the response has an `ETag` header. */
  readonly etag?: true;
  /** The schema of a successful response. The handler's return type is derived from it. */
  readonly response: z.ZodType;
  /** The statuses that return `response`, by default 200. Any other status returns a problem document. */
  readonly statuses?: readonly number[];
  /** The error codes of the handler. `listRouteErrors` adds those of authentication and validation. */
  readonly errors?: readonly ErrorCode[];
  /** Schemas of problem documents that have extension members. */
  readonly errorSchemas?: Partial<Record<ErrorCode, z.ZodType>>;
}

/** A declared route with its defaults applied. */
export interface RouteDefinition extends Omit<RouteDeclaration, 'endpoint' | 'access'>, Omit<UserAccess, 'role'> {
  readonly id: string;
  readonly group: string;
  readonly method: Method;
  readonly path: string;
  readonly auth: 'user' | 'webhook' | 'link' | 'none';
  /** Empty unless `auth` is `user`. */
  readonly roles: readonly Role[];
  readonly maxBodyBytes: number;
  readonly statuses: readonly number[];
}

type LiteralField = 'query' | 'body' | 'handlerParsesBody' | 'response';
/** A {@link RouteDefinition} that keeps the literal types that handlers and clients are derived from. */
type TypedRoute<Group, Id, D extends RouteDeclaration> = Omit<
  RouteDefinition,
  LiteralField | 'id' | 'group' | 'method' | 'path' | 'auth' | 'statuses'
> &
  Pick<D, LiteralField & keyof D> & {
    readonly id: Id;
    readonly group: Group;
    readonly method: D['endpoint'] extends `${infer Name} ${string}` ? Name : never;
    readonly path: D['endpoint'] extends `${Method} ${infer Path}` ? Path : never;
    readonly auth: D['access'] extends string ? D['access'] : 'user';
    readonly statuses: D extends { statuses: infer Statuses } ? Statuses : readonly [200];
  };

/** The compiler accepts misspelled fields in an inferred type, and a misspelled restriction would have no effect. */
type OnlyFields<T, Known> = T extends string ? unknown : Record<Exclude<keyof T, keyof Known>, never>;

/**
 * Declares a group of routes by operation ID. A group runs in one Lambda function.
 *
 * @param ports - The ports that its handlers receive. Routes for users need `store`, and `Idempotency-Key` also `clock`.
 */
export function defineRoutes<
  Name extends string,
  const Ports extends readonly PortName[],
  const D extends Record<string, RouteDeclaration>,
>(
  name: Name,
  ports: Ports,
  declarations: D & {
    [Id in keyof D]: OnlyFields<D[Id], RouteDeclaration> & { access: OnlyFields<D[Id]['access'], UserAccess> };
  },
) {
  const routes = Object.entries<RouteDeclaration>(declarations).map(
    ([id, { endpoint, access, ...fields }]): RouteDefinition => {
      const [method, path] = endpoint.split(' ') as [Method, string];
      const maxBodyBytes = method === 'POST' || method === 'PUT' ? 64 * 1024 : 0;
      return { id, group: name, method, path, maxBodyBytes, statuses: [200], ...fields, ...resolveAccess(access) };
    },
  );
  return {
    name,
    ports,
    routes: routes as unknown as readonly { [Id in keyof D]: TypedRoute<Name, Id, D[Id]> }[keyof D][],
  };
}

function resolveAccess(access: RouteDeclaration['access']) {
  if (typeof access === 'string') return { auth: access, roles: [] };
  const { role, ...limits } = access;
  return { auth: 'user', roles: Role.options.slice(Role.options.indexOf(role)), ...limits } as const;
}

const abbreviatedParams = [
  'incident',
  'approvalRequest',
  'execution',
  'run',
  'silence',
  'deadLetter',
  'token',
] as const;
/** A path parameter that also accepts a unique prefix of its ID. */
export type AbbreviatedParam = (typeof abbreviatedParams)[number];
export const isAbbreviatedParam = (name: string): boolean => abbreviatedParams.some((param) => param === name);

/** Lists every error code that a route can return. */
export function listRouteErrors({
  auth,
  path,
  errors = [],
  query,
  body,
  idempotency,
  ifMatch,
}: RouteDefinition): ErrorCode[] {
  // Any route can return Forbidden (unknown Host header), TooLarge (body or path) and Throttled (gateway rate limit).
  const codes: ErrorCode[] = [
    'Forbidden',
    'TooLarge',
    'Throttled',
    'HeadersTooLarge',
    'Internal',
    'Contended',
    'Unavailable',
  ];
  if (auth !== 'none') codes.push('Unauthorized');
  if (query !== undefined || path.split(/\/:?/).some(isAbbreviatedParam)) codes.push('InvalidInput');
  if (body !== undefined) codes.push('InvalidInput', 'Unsupported');
  if (idempotency !== undefined && idempotency !== 'inherent') codes.push('InvalidInput', 'Conflict');
  if (idempotency === 'response' || idempotency === 'marker') codes.push('Unprocessable');
  if (ifMatch !== undefined) codes.push('PreconditionFailed');
  return [...new Set([...errors, ...codes])];
}
