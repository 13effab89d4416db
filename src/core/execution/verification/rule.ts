// The rule by which an indicator of work confirms a recovery.

import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Measurement } from '../../../contracts/remediation/verification.ts';
import { type Course, extendToSlots, selectSlots, wasBad } from './course.ts';
import { hasUnusualFailures } from './slots.ts';
import { isBad, listRuns, selectLastRun, sumFailures, sumSeconds, sumTotals } from './timeline.ts';

/** A fault that goes on pauses for as long as the rule asks once in this many times. */
export const odds = 100;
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
  return selectWork(affected)
    .map((course) => getRun(course, settings))
    .sort((a, b) => getRemainingSeconds(a) - getRemainingSeconds(b));
}

/** Selects the indicators of work that showed the fault, and only the counted requests if those clearly did. */
export function selectWork(affected: readonly Course[]): Course[] {
  const work = affected.filter((course) => course.indicator.isWork && wasBad(course));
  const requests = work.filter(({ indicator }) => indicator.kind === 'requests');
  const others = work.filter((course) => !requests.includes(course));
  // An alert or a check would pass in a pause that the counts can tell from a recovery.
  return others.length === 0 || requests.some(hadMoreThanStrays) ? requests : others;
}

const hadMoreThanStrays = ({ before }: Course): boolean =>
  hasUnusualFailures({ total: sumTotals(before), failed: sumFailures(before) }, 0);

function getRun(course: Course, { stabilityWindowSeconds, minRequests }: RecoverySettings): Run {
  const { indicator, before, after, relapses } = course;
  const slots = selectSlots(selectLastRun(after, 'good'), indicator);
  const minSeconds = extendToSlots((indicator.windows ?? 1) * stabilityWindowSeconds, indicator);
  return {
    course,
    seconds: sumSeconds(slots),
    requests: sumTotals(slots),
    requiredSeconds: 2 ** relapses * Math.max(minSeconds, getUnlikelyPause(before)),
    requiredRequests: 2 ** relapses * (indicator.kind === 'requests' ? minRequests : 0),
  };
}

/**
 * Returns the seconds of a pause that a fault with these slots makes only once in {@link odds} times. If its `k` spells
 * began at random during `P` good seconds, the chance of a pause of `t` seconds is (P / (P + t))^k.
 */
export function getUnlikelyPause(before: readonly Measurement[]): number {
  const fault = before.slice(Math.max(0, before.findIndex(isBad)));
  const pauses = listRuns(fault, 'good');
  // A pause that still lasts at the fix counts as if the next spell had begun then.
  return sumSeconds(pauses.flat()) * (odds ** (1 / (pauses.length + 1)) - 1);
}

/** Whether a run confirms a recovery. Counts are estimates, so they are rounded. */
export const hasPassed = (run: Run): boolean =>
  run.seconds >= run.requiredSeconds && Math.round(run.requests) >= run.requiredRequests;

/** Estimates the seconds until a run passes if nothing fails. Without any traffic, that is infinite. */
export function getRemainingSeconds(run: Run): number {
  if (hasPassed(run)) return 0;
  const { course, seconds, requests, requiredSeconds, requiredRequests } = run;
  const counted = course.indicator.measurements.filter(({ total }) => total !== undefined);
  const missing = requiredRequests - requests;
  const trafficSeconds = missing > 0 ? (missing * Math.max(1, sumSeconds(counted))) / sumTotals(counted) : 0;
  return Math.max(1, requiredSeconds - seconds, trafficSeconds);
}
