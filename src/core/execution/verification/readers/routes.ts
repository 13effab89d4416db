// What the readers of access logs and of metrics have in common when they divide a workload's requests by route.
import type { Count } from '../significance.ts';
import { getUsualShare, minFailures } from '../slots.ts';

/** Limits the size of the stored record. */
export const maxRoutes = 20;
const maxRouteLength = 100;
/** A number, a UUID or a hash. */
const idSegment = /(?<=\/)(?:\d+|[0-9a-f-]{16,})(?=\/|$)/gi;

/** The requests to the routes that failed before a fix, or the rest. */
export type RouteGroup = 'failed' | 'others';

/** Returns the route of a path. Paths that differ only by IDs or their query are one route. */
export const toRoute = (path: string): string =>
  path.replace(/\?.*/s, '').replace(idSegment, '{id}').slice(0, maxRouteLength);

/**
 * Whether a route always fails, given its count and that of all requests from long before the incident. Failures that
 * are a large share of all requests are an outage that began early.
 */
export const isChronic = (usual: Count, allRequests: number): boolean =>
  usual.failed >= minFailures && getUsualShare(usual) === 0 && getUsualShare({ ...usual, total: allRequests }) > 0;
