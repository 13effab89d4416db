import type * as z from 'zod';
import {
  type Route,
  type RouteId,
  type RouteParams,
  type RouteResponse,
  type RoutesById,
  routes,
} from '../../contracts/api/routes/registry.ts';
import { MendgateError } from '../../contracts/common/errors.ts';

/** The JSON body that a route accepts. */
export type RequestBody<Id extends RouteId> = RoutesById[Id] extends { body: infer Schema } ? z.input<Schema> : never;

/** The query parameters that a route accepts. Undefined ones are not sent. */
export type RequestQuery<Id extends RouteId> = RoutesById[Id] extends { query: infer Schema }
  ? QueryValues<z.input<Schema>>
  : never;
/** The input type of a coerced number is `unknown`. */
type QueryValues<Input> = {
  [Name in keyof Input]?: unknown extends Input[Name] ? string | number | undefined : Input[Name];
};

/** The body of a successful response. A download is a `Blob`. */
type ResponseBody<Id extends RouteId> = RouteResponse<Id> extends Uint8Array ? Blob : RouteResponse<Id>;

/** The input of a route. A `Blob` body is sent unchanged, for uploads and for text that only the server validates. */
export type RouteRequest<Id extends RouteId> = ([keyof RouteParams<Id>] extends [never]
  ? { params?: never }
  : { params: RouteParams<Id> }) &
  (RoutesById[Id] extends { body: unknown }
    ? { body: RequestBody<Id> | Blob }
    : { body?: RoutesById[Id]['method'] extends 'POST' ? Blob | undefined : never }) & {
    query?: RequestQuery<Id>;
    /** The ETag of the version that an update replaces. */
    ifMatch?: string | undefined;
    /** Makes a route that creates or replaces a record refuse to replace one. */
    mustBeNew?: boolean;
    idempotencyKey?: string | undefined;
    signal?: AbortSignal | undefined;
  };

/** The arguments after a route's ID. The request can be omitted if the route has no path parameters and no body. */
type RouteArguments<Id extends RouteId> =
  Record<never, never> extends RouteRequest<Id> ? [request?: RouteRequest<Id>] : [request: RouteRequest<Id>];

/** The routes that return one page of a list. */
export type PagedRouteId = { [Id in RouteId]: 'cursor' extends keyof NonNever<RequestQuery<Id>> ? Id : never }[RouteId];
type NonNever<T> = [T] extends [never] ? unknown : T;
/** One page of a list. `cursor` is null on the last page. */
export type Page<Id extends PagedRouteId> = ResponseBody<Id> & { items: PageItem<Id>[]; cursor?: string | null };
type PageItem<Id extends PagedRouteId> = RouteResponse<Id> extends { items: (infer Item)[] } ? Item : never;

/** Calls the API by route ID. All types are derived from the route table. */
export interface Client<Known extends RouteId = RouteId> {
  call<Id extends Known>(id: Id, ...request: RouteArguments<Id>): Promise<ResponseBody<Id>>;
  /** Also returns the ETag, for the `ifMatch` of a later update. */
  callWithEtag<Id extends Known>(id: Id, ...request: RouteArguments<Id>): Promise<HttpResult<ResponseBody<Id>>>;
  /** Fetches the pages of a list in order, from `query.cursor` if it is set. A filtered page can be short or empty. */
  iteratePages<Id extends Known & PagedRouteId>(id: Id, request: RouteRequest<Id>): AsyncGenerator<Page<Id>>;
  /** Fetches every item of a list, by default in pages of 200. */
  listAll<Id extends Known & PagedRouteId>(id: Id, ...request: RouteArguments<Id>): Promise<PageItem<Id>[]>;
}

/** A request that lacks only the server's address and the credentials. */
export interface HttpRequest {
  route: Route;
  params: Record<string, string>;
  query: Record<string, string>;
  /** The encoded path and query. */
  path: string;
  init: { method: string; headers: Record<string, string>; body?: string | Blob; signal?: AbortSignal };
}
/** The decoded body of a successful response, and its ETag. */
export interface HttpResult<Body = unknown> {
  body: Body;
  etag: string | undefined;
}

interface UntypedRequest {
  params?: Record<string, string>;
  query?: Record<string, unknown>;
  body?: unknown;
  ifMatch?: string;
  mustBeNew?: boolean;
  idempotencyKey?: string;
  signal?: AbortSignal;
}

const routesById = new Map<string, Route>(routes.map((route) => [route.id, route]));

/**
 * Creates a client. Its calls throw what `send` throws, or MendgateError `NotFound` for a path parameter that cannot
 * name a resource.
 *
 * @param send - Sends a request with credentials, and decodes the response.
 */
export function createClient(send: (request: HttpRequest) => Promise<HttpResult>): Client {
  const callWithEtag = async (id: RouteId, request: UntypedRequest = {}) => send(buildRequest(id, request));
  const call = async (id: RouteId, request?: UntypedRequest) => (await callWithEtag(id, request)).body;
  async function* iteratePages(id: RouteId, request: UntypedRequest = {}) {
    for (let { query } = request; ;) {
      const page = (await call(id, { ...request, query: { ...query } })) as {
        items: unknown[];
        cursor?: string | null;
      };
      yield page;
      if (!page.cursor) return;
      query = { ...query, cursor: page.cursor };
    }
  }
  async function listAll(id: RouteId, request: UntypedRequest = {}) {
    const items: unknown[] = [];
    for await (const page of iteratePages(id, { ...request, query: { limit: 200, ...request.query } }))
      items.push(...page.items);
    return items;
  }
  return { call, callWithEtag, iteratePages, listAll } as Client;
}

function buildRequest(id: RouteId, request: UntypedRequest): HttpRequest {
  const { params = {}, query = {}, body, ifMatch, mustBeNew, idempotencyKey, signal } = request;
  const route = routesById.get(id) as Route;
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) search.set(name, String(value));
  const path = route.path.replaceAll(/:(\w+)/g, (_, name: string) => encodeSegment(name, params[name]));
  return {
    route,
    params,
    query: Object.fromEntries(search),
    path: search.size > 0 ? `${path}?${search}` : path,
    init: {
      method: route.method,
      headers: {
        ...(body !== undefined && { 'content-type': route.mediaType ?? 'application/json' }),
        // A proxy that compresses a response marks its ETag as weak, and `If-Match` accepts only a strong one.
        ...(ifMatch !== undefined && { 'if-match': ifMatch.replace(/^W\//, '') }),
        ...(mustBeNew && { 'if-none-match': '*' }),
        ...(idempotencyKey !== undefined && { 'idempotency-key': idempotencyKey }),
      },
      ...(body !== undefined && { body: body instanceof Blob ? body : JSON.stringify(body) }),
      ...(signal && { signal }),
    },
  };
}

function encodeSegment(name: string, value = ''): string {
  // URL parsers resolve `.` and `..` even if they are percent-encoded, which would select another route.
  if (/^\.{0,2}$/.test(value)) throw new MendgateError('NotFound', `${name} "${value}" not found`, 'Check the ID.');
  return encodeURIComponent(value);
}
