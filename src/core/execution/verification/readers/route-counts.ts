// Divides the requests that one metric counts into the routes that failed before the fix, and all others.
import { sum } from 'simple-statistics';
import * as z from 'zod';
import type { RequestSlot } from '../../../platform/ports/evidence-sources.ts';
import type { Count } from '../significance.ts';
import { getSlowMilliseconds, getUsualShare, hasUnusualFailures, type RequestCount, usualQuantile } from '../slots.ts';
import type { HealthChecks } from './health-checks.ts';
import { findRoutes, getRouteGroup, maxRoutes, type RouteGroup, Routes } from './routes.ts';
import { findRegularRoutes, RouteTraffic, selectUsualAnswers } from './silent-routes.ts';

/** Fewer requests do not show how long an answer usually takes. */
const minTimedRequests = 20;
/** Usual traffic of this many times the health checks does not fall to their level by chance. */
const usualTrafficFactor = 2;

/** The requests to one route in one slot. The route is empty if the metric has none. */
export type RouteSlot = RequestSlot & { route: string };

const Usual = z.object({ usualShare: z.number(), usualRate: z.number() });

/** What a metric showed before the fix. */
export const RouteBaseline = z.object({
  routes: Routes,
  /** From how many seconds on an answer of each route is a failure. */
  slowSeconds: z.array(z.tuple([z.string(), z.number()])),
  failed: Usual,
  others: Usual,
  traffic: RouteTraffic,
});
export type RouteBaseline = z.infer<typeof RouteBaseline>;

const groupByRoute = (slots: readonly RouteSlot[]) => Map.groupBy(slots, ({ route }) => route);
const add = (slots: readonly RequestCount[]) => ({
  total: sum(slots.map(({ total }) => total)),
  failed: sum(slots.map(({ failed }) => failed)),
});

/** Adds up the routes of each slot, and returns the slots in order. */
const mergeSlots = (slots: readonly RequestCount[]): RequestCount[] =>
  [...Map.groupBy(slots, ({ to }) => to)]
    .map(([to, same]) => ({ from: same[0]?.from ?? to, to, ...add(same) }))
    .sort((a, b) => a.to - b.to);

/**
 * Selects the period that says what is usual for a release. No fault is known before a release, so that is the time just
 * before it, unless fewer requests failed long before. The failures of an outage in either period must not become usual.
 */
export function selectCalmer(longBefore: readonly RouteSlot[], before: readonly RouteSlot[]): readonly RouteSlot[] {
  const getShare = ({ total, failed }: Count) => (total < minTimedRequests ? Infinity : failed / total);
  const earlierShare = getShare(add(longBefore));
  return earlierShare < Infinity && earlierShare <= getShare(add(before)) ? longBefore : before;
}

/** Compares the time just before the fix with the usual one. */
export function findBaseline(
  usual: readonly RouteSlot[],
  before: readonly RouteSlot[],
  checks: HealthChecks,
): RouteBaseline {
  const slowSeconds = [...groupByRoute(usual)]
    .sort(([, a], [, b]) => add(b).total - add(a).total)
    .flatMap(([route, slots]) => findSlowSeconds(slots).map((seconds): [string, number] => [route, seconds]))
    .slice(0, maxRoutes);
  const timed = failSlowAnswers(usual, slowSeconds);
  const usualCounts = new Map([...groupByRoute(timed)].map(([route, slots]) => [route, add(slots)]));
  const counts = [...groupByRoute(failSlowAnswers(before, slowSeconds))]
    .filter(([route]) => !checks.includes(route))
    .map(([route, slots]) => {
      const usualShare = getUsualShare(usualCounts.get(route) ?? add([]));
      const { failed } = add(mergeSlots(slots).filter((slot) => hasUnusualFailures(slot, usualShare)));
      return [route, { ...add(slots), failed }] as const;
    });
  const routes = findRoutes(new Map(counts), usualCounts);
  function getUsual(group: RouteGroup) {
    const slots = countGroup(timed, group, routes, checks);
    const seconds = sum(slots.map(({ from, to }) => to - from));
    return { usualShare: getUsualShare(add(slots)), usualRate: seconds && add(slots).total / seconds };
  }
  const isOfUsers = ({ route }: RouteSlot) => route !== '' && !checks.includes(route);
  const traffic = findRegularRoutes(selectUsualAnswers(usual.filter(isOfUsers), before.filter(isOfUsers)));
  return { routes, slowSeconds, failed: getUsual('failed'), others: getUsual('others'), traffic };
}

/** Returns the bound of the histogram from which a route's answers are far slower than in these slots, if it has one. */
function findSlowSeconds(slots: readonly RouteSlot[]): number[] {
  const { total } = add(slots);
  const bounds = [...new Set(slots.flatMap(({ slowerThan = [] }) => slowerThan.map(([seconds]) => seconds)))];
  bounds.sort((a, b) => a - b);
  const usual = bounds.find(
    (bound) => sum(slots.map((slot) => countSlower(slot, bound))) <= (1 - usualQuantile) * total,
  );
  if (total < minTimedRequests || usual === undefined) return [];
  return bounds.filter((bound) => bound >= getSlowMilliseconds(1000 * usual) / 1000).slice(0, 1);
}

const countSlower = ({ slowerThan = [] }: RouteSlot, bound = Infinity): number =>
  Math.max(0, ...slowerThan.filter(([seconds]) => seconds >= bound).map(([, requests]) => requests));

/** Counts slow answers as failures. An error can be slow too, so the larger of the two numbers counts. */
export function failSlowAnswers(slots: readonly RouteSlot[], slowSeconds: RouteBaseline['slowSeconds']): RouteSlot[] {
  const bounds = new Map(slowSeconds);
  return slots.map((slot) => {
    const slower = Math.min(slot.total, countSlower(slot, bounds.get(slot.route)));
    return { ...slot, failed: Math.max(slot.failed, slower) };
  });
}

/** Counts one group of routes in each slot. */
export function countGroup(
  slots: readonly RouteSlot[],
  group: RouteGroup,
  routes: Routes,
  checks: HealthChecks,
): RequestCount[] {
  return mergeSlots(
    slots.map((slot) => {
      const { from, to, route } = slot;
      if (getRouteGroup(routes, route) !== group) return { from, to, total: 0, failed: 0 };
      // Users may request a probed path too, such as `/`. What the checks cannot explain is theirs.
      const checked = checks.includes(route) ? checks.getMaxCount(to - from) : 0;
      return { from, to, total: Math.max(0, slot.total - checked), failed: Math.max(0, slot.failed - checked) };
    }),
  );
}

/** Counts all requests of users in each slot, with those that were rejected as its failures. */
export const countRejections = (slots: readonly RouteSlot[], checks: HealthChecks): RequestCount[] =>
  mergeSlots(
    slots.map(({ from, to, route, total, rejected }) =>
      rejected === undefined || checks.includes(route)
        ? { from, to, total: 0, failed: 0 }
        : { from, to, total: total + rejected, failed: rejected },
    ),
  );

/**
 * Leaves out the successes of the failed routes that may be only health checks. A request that hangs is not counted,
 * and a metric tells neither a load balancer from a user nor, without routes, the kubelet.
 */
export function dropUntelling(
  counts: readonly RequestCount[],
  { routes, failed: { usualRate } }: RouteBaseline,
  checks: HealthChecks,
): RequestCount[] {
  return counts.map((count) => {
    const seconds = count.to - count.from;
    const maxChecks = checks.getMaxCount(seconds);
    const haveUsersGone = count.total <= maxChecks && usualRate * seconds > usualTrafficFactor * maxChecks;
    return count.failed > 0 || (routes.awaited.length === 0 && !haveUsersGone) ? count : { ...count, total: 0 };
  });
}
