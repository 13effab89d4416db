// Divides a workload's requests by route, for the readers of access logs and of metrics alike.
import { sum } from 'simple-statistics';
import * as z from 'zod';
import type { Count } from '../significance.ts';
import { getUsualShare, minFailures } from '../slots.ts';

/** Limits the size of the stored record. */
export const maxRoutes = 20;
const maxRouteLength = 100;
/** A route that had this many of the failures must answer after the fix, because a request that hangs is not counted. */
const awaitedFrom = { part: 0.1, failures: 10 };
/** A number, a UUID or a hash. */
const idSegment = /(?<=\/)(?:\d+|[0-9a-f-]{16,})(?=\/|$)/gi;

/** The requests to the routes that failed before a fix, or the rest. */
export type RouteGroup = 'failed' | 'others';

/** The routes of a workload that a fix is measured by. */
export const Routes = z.object({
  /** These show the fault, and the one that failed most is first. */
  failed: z.array(z.string()),
  /** These failed long before the incident too, and are not counted. */
  ignored: z.array(z.string()),
  /** These failed, and have not answered since the fix. Until they have, no success of `failed` counts. */
  awaited: z.array(z.string()),
});
export type Routes = z.infer<typeof Routes>;

/** Returns the route of a path. Paths that differ only by IDs or their query are one route. */
export const toRoute = (path: string): string =>
  path.replace(/\?.*/s, '').replace(idSegment, '{id}').slice(0, maxRouteLength);

/**
 * Whether a route always fails, given its count and that of all requests from long before the incident. Failures that
 * are a large share of all requests are an outage that began early.
 */
const isChronic = (usual: Count, allRequests: number): boolean =>
  usual.failed >= minFailures && getUsualShare(usual) === 0 && getUsualShare({ ...usual, total: allRequests }) > 0;

/**
 * Finds the routes that show the fault. One that fails much less often, or that always fails, would hide its end.
 *
 * @param before - The requests of each route just before the fix.
 * @param usual - Those from long before the incident.
 */
export function findRoutes(before: ReadonlyMap<string, Count>, usual: ReadonlyMap<string, Count>): Routes {
  const usualRequests = sum([...usual.values()].map(({ total }) => total));
  const ignored = [...usual].flatMap(([route, count]) => (isChronic(count, usualRequests) ? route : []));
  const failing = [...before]
    .filter(([route, { failed }]) => failed > 0 && !ignored.includes(route))
    .map(([route, { failed, total }]) => ({ route, failed, share: failed / total }));
  const repeated = failing.filter(({ failed }) => failed >= minFailures);
  const candidates = (repeated.length > 0 ? repeated : failing).sort((a, b) => b.failed * b.share - a.failed * a.share);
  const mainShare = candidates[0]?.share ?? 0;
  const awaitedFailures = Math.max(awaitedFrom.failures, awaitedFrom.part * sum(failing.map(({ failed }) => failed)));
  const failed = candidates.filter(({ share }) => share >= mainShare / 2).slice(0, maxRoutes);
  const awaited = candidates.filter((item) => item.failed >= awaitedFailures);
  return {
    failed: failed.map(({ route }) => route),
    ignored: ignored.slice(0, maxRoutes),
    awaited: awaited.map(({ route }) => route),
  };
}

/** Returns the group in which a route's requests are counted, if any. */
export function getRouteGroup({ failed, ignored }: Routes, route: string): RouteGroup | undefined {
  if (failed.includes(route)) return 'failed';
  return ignored.includes(route) ? undefined : 'others';
}

/**
 * Records the answers of routes since the fix. One of the failed routes stays awaited until a request succeeds, because
 * it may hang after its last failure, and the successes of the others in its group would hide that.
 */
export function recordAnswers<T extends Routes>(routes: T, answers: readonly (Count & { route: string })[]): T {
  const telling = answers.filter(({ route, total, failed }) => total > (routes.failed.includes(route) ? failed : 0));
  const answered = new Set(telling.map(({ route }) => route));
  return { ...routes, awaited: routes.awaited.filter((route) => !answered.has(route)) };
}
