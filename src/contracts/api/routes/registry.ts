import type * as z from 'zod';
import type { PortName } from '../../deployment/wiring.ts';
import * as routeGroups from './groups.ts';
import type { RouteDefinition } from './route.ts';

const groups = Object.values(routeGroups);

type RegisteredGroup = (typeof routeGroups)[keyof typeof routeGroups];
type RegisteredRoute = RegisteredGroup['routes'][number];
/** The name of a route group. */
export type RouteGroup = RegisteredGroup['name'];
/** Any route of the API. */
export type Route = RouteDefinition & { readonly group: RouteGroup };

/**
 * All API routes. API Gateway, the local server, the CLI, the console and the OpenAPI document are derived from this
 * table.
 */
export const routes: readonly RegisteredRoute[] = groups.flatMap<RegisteredRoute>((group) => group.routes);

/** The ports that each route group uses. They determine its IAM policy and what its handlers receive. */
export const routeWiring = Object.fromEntries<readonly PortName[]>(groups.map(({ name, ports }) => [name, ports])) as {
  readonly [Group in RegisteredGroup as Group['name']]: Group['ports'];
};

/** The declaration of each route, with literal types for its method, path and schemas. */
export type RoutesById = { readonly [R in RegisteredRoute as R['id']]: R };
/** The operation ID of a route. */
export type RouteId = RegisteredRoute['id'];
/** The operation IDs in a route group. */
export type RouteIdInGroup<Group extends RouteGroup> = Extract<RegisteredRoute, { group: Group }>['id'];
/** The body of a route's successful response. */
export type RouteResponse<Id extends RouteId> = z.infer<RoutesById[Id]['response']>;
/** The HTTP statuses for which a route returns its response body. */
export type RouteStatus<Id extends RouteId> = RoutesById[Id]['statuses'][number];
/** The path parameters of a route, by name. */
export type RouteParams<Id extends RouteId> = Record<ParamNames<RoutesById[Id]['path']>, string>;
type ParamNames<Path> = Path extends `${string}:${infer Name}/${infer Rest}`
  ? Name | ParamNames<Rest>
  : Path extends `${string}:${infer Name}`
    ? Name
    : never;

/** Whether a user who is limited to projects can call a route. */
export const isOpenToProjectMembers = (route: Route): boolean => route.projectMembers === true;
