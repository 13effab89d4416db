// The rule by which an indicator of work confirms a recovery.

import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Indicator, Measurement } from '../../../contracts/remediation/verification.ts';
import { type Course, extendToSlots, isOwnRequests, selectSlots, wasBad } from './course.ts';
import { getChanceOfRise } from './significance.ts';
import { hasUnusualFailures, minFailures } from './slots.ts';
import { count, isBad, listRuns, selectLastRun, sumFailures, sumSeconds, sumTotals } from './timeline.ts';

/** A fault that goes on pauses for as long as the rule asks once in this many times. */
export const odds = 100;
/** A spell that has lasted this long at the fix is an outage, which stray failures before it are no part of. */
const outageSeconds = 60;
/** After this long, a fix that only looks healthy is no longer measured. */
export const maxConfirmSeconds = 3600;

/** How far the latest run of good slots is from confirming a recovery. */
export interface Run {
  course: Course;
  seconds: number;
  requests: number;
  requiredSeconds: number;
  requiredRequests: number;
}

/** Lists the runs of the indicators that can confirm a recovery, with the one that should pass first at the start. */
export function listRunsToConfirm(affected: readonly Course[], settings: RecoverySettings): Run[] {
  // A probe would pass in a pause that only Mendgate's own requests have seen.
  const ownPause = getUnlikelyPause(affected.find(isOwnRequests)?.before ?? []);
  return selectWork(affected)
    .map((course) => getRun(course, settings, course.indicator.kind === 'requests' ? 0 : ownPause))
    .sort((a, b) => getRemainingSeconds(a) - getRemainingSeconds(b));
}

/** Selects the indicators of work that showed the fault, and only the counted requests if those of users clearly did. */
export function selectWork(affected: readonly Course[]): Course[] {
  const work = affected.filter((course) => course.indicator.isWork && wasBad(course));
  const requests = work.filter(({ indicator }) => indicator.kind === 'requests');
  const others = work.filter((course) => !requests.includes(course));
  // An alert or a check would pass in a pause that the counts can tell from a recovery.
  if (others.length === 0 || requests.some((course) => !isOwnRequests(course) && hadMoreThanStrays(course)))
    return requests;
  return [...others, ...requests.filter(hadMoreThanStrays)];
}

const hadMoreThanStrays = ({ before }: Course): boolean => hasUnusualFailures(count(before), 0);

/** Returns an indicator's latest run of good slots, which must also outlast `pause` seconds. */
export function getRun(course: Course, { stabilityWindowSeconds, minRequests }: RecoverySettings, pause = 0): Run {
  const { indicator, before, after, relapses } = course;
  const slots = selectSlots(selectLastRun(after, 'good'), indicator);
  const minSeconds = extendToSlots((indicator.windows ?? 1) * stabilityWindowSeconds, indicator);
  return {
    course,
    seconds: sumSeconds(slots),
    requests: countWork(slots, indicator),
    requiredSeconds: 2 ** relapses * Math.max(minSeconds, pause, getUnlikelyPause(before)),
    requiredRequests: 2 ** relapses * (indicator.kind === 'requests' ? minRequests : 0),
  };
}

const countWork = (slots: readonly Measurement[], { checksPerSecond = 0 }: Indicator): number =>
  Math.max(0, sumTotals(slots) - checksPerSecond * sumSeconds(slots));

/**
 * Returns the seconds of a pause that a fault with these slots makes only once in {@link odds} times. If its `k` spells
 * began at random during `P` good seconds, the chance of a pause of `t` seconds is (P / (P + t))^k.
 */
export function getUnlikelyPause(before: readonly Measurement[]): number {
  const fault = before.slice(Math.max(0, before.findIndex(isBad)));
  const pauses = isOutageAfterStrays(fault) ? [] : listRuns(fault, 'good');
  // A pause that still lasts at the fix counts as if the next spell had begun then.
  return sumSeconds(pauses.flat()) * (odds ** (1 / (pauses.length + 1)) - 1);
}

/** Every service fails a request now and then. The time from such a failure to an outage is no pause of the fault. */
function isOutageAfterStrays(fault: readonly Measurement[]): boolean {
  const outage = selectLastRun(fault, 'bad');
  const spells = listRuns(fault.slice(0, fault.length - outage.length), 'bad');
  const isStray = (spell: Measurement[]) =>
    sumFailures(spell) < minFailures && getChanceOfRise(count(spell), count(outage)) < 1 / odds;
  return sumSeconds(outage) >= outageSeconds && spells.every(isStray);
}

/** Whether a run confirms a recovery. Counts are estimates, so they are rounded. */
export const hasPassed = (run: Run): boolean =>
  run.seconds >= run.requiredSeconds && Math.round(run.requests) >= run.requiredRequests;

/** Estimates the seconds until a run passes if nothing fails. Without any traffic, that is infinite. */
export function getRemainingSeconds(run: Run): number {
  if (hasPassed(run)) return 0;
  const { course, seconds, requests, requiredSeconds, requiredRequests } = run;
  // The traffic since the fix says when enough requests will have arrived.
  const counted = course.after.filter(({ total }) => total !== undefined);
  const missing = requiredRequests - requests;
  const trafficSeconds =
    missing > 0 ? (missing * Math.max(1, sumSeconds(counted))) / countWork(counted, course.indicator) : 0;
  return Math.max(1, requiredSeconds - seconds, trafficSeconds);
}
