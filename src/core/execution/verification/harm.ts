// Whether a fix has clearly made things worse. Only that starts a rollback unasked.

import type { Measurement, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { type Course, extendToSlots, isFailing, isOfRejections, selectSlots, wasGood } from './course.ts';
import { getChanceOfRise } from './significance.ts';
import { minFailures } from './slots.ts';
import { count, isBad, selectBefore, selectFailure, selectSince, sumFailures, sumSeconds } from './timeline.ts';

/** The periods that are compared last this long, so that the few failures of a rollout are no harm. */
const harmSeconds = 40;
/** More requests fail if chance explains the rise less often than this. */
const riseChance = 0.001;
/** The same for the last slot before the change, which has few requests. */
const lastSlotChance = 0.05;
/** Pods that crash in turns change their share by themselves, so it must rise by this much if some were unhealthy. */
const minUnhealthyRise = 0.5;

/** Lists the affected indicators that show harm. */
export function listHarmed(affected: readonly Course[], evidence: RecoveryEvidence): Course[] {
  const ended = affected.filter(
    (course) => course.indicator.kind === 'requests' && course.now === 'good' && !isOfRejections(course),
  );
  // A rollback would bring back the failures that the fix has ended elsewhere.
  const endedRate = Math.max(0, ...ended.map(({ before }) => getFailuresPerSecond(selectFailure(before))));
  const outweighs = ({ indicator, spell }: Course) =>
    indicator.kind !== 'requests' || getFailuresPerSecond(spell) > endedRate;
  return affected.filter((course) => showsHarm(course, evidence) && outweighs(course));
}

const getFailuresPerSecond = (slots: readonly Measurement[]): number => sumFailures(slots) / (sumSeconds(slots) || 1);

function showsHarm(course: Course, { rollout, isRelease }: RecoveryEvidence): boolean {
  const { indicator, counted, spell } = course;
  if (indicator.kind === 'traffic') return isFailing(course);
  const isCounted = indicator.kind === 'requests';
  // A release is healthy after a minute of good slots, so its pauses are short, and all of its failures are one fault.
  const failure = isRelease && isCounted && spell.length > 0 ? selectFailure(selectSlots(counted, indicator)) : spell;
  const hasLasted = sumSeconds(failure.filter(isBad)) >= extendToSlots(harmSeconds, indicator);
  if (isCounted) return hasLasted && failsMoreRequests(course, failure, isRelease);
  if (indicator.kind !== 'availability' || rollout.is === 'running') return false;
  // A rollout that has stalled or failed has had its time already.
  return course.now === 'bad' && (hasLasted || rollout.is !== 'complete') && hasLostPods(course);
}

function hasLostPods(course: Course): boolean {
  const getShare = (timeline: Measurement[]) => Math.max(0, ...timeline.filter(isBad).map(({ value = 1 }) => value));
  const { before, spell } = course;
  return wasGood(course) || (before.length > 0 && getShare(spell.slice(-1)) >= getShare(before) + minUnhealthyRise);
}

/** Compares the present failure with the worst period before the change, so that a burst or a growing fault is no harm. */
function failsMoreRequests({ indicator, before }: Course, failure: Measurement[], isRelease = false): boolean {
  if (sumSeconds(before) < (indicator.windows ?? 1) * harmSeconds) return false;
  const bad = before.filter(isBad);
  // The worst period can include the onset of a fault that had reached its present share by the time of the change.
  const last = before.slice(-1).filter(isBad);
  if (sumFailures(last) >= minFailures && getChanceOfRise(count(last), count(failure)) >= lastSlotChance) return false;
  const periods = (
    isRelease ? listWindows(before, sumSeconds(failure)) : bad.map((_, index) => selectPeriod(bad, index))
  ).map(count);
  // Without any failure, all of the earlier requests speak for the earlier state.
  const [earlier = count(before)] = periods.sort((a, b) => b.failed / b.total - a.failed / a.total);
  return getChanceOfRise(earlier, count(failure)) < riseChance;
}

/**
 * Lists the periods of one length that have a bad slot. Before a release, such a slot is usually a stray failure, which
 * alone would have too few requests to compare with.
 */
function listWindows(before: readonly Measurement[], seconds: number): Measurement[][] {
  return before.filter(isBad).map((slot) => {
    const from = Math.min(slot.from, (before.at(-1)?.to ?? 0) - seconds);
    return selectBefore(selectSince(before, from), from + seconds);
  });
}

/** Selects the fewest slots around one that last for {@link harmSeconds}. */
function selectPeriod(slots: readonly Measurement[], index: number): Measurement[] {
  let [start, end] = [index, index + 1];
  while (sumSeconds(slots.slice(start, end)) < harmSeconds && end - start < slots.length)
    if (end < slots.length) end++;
    else start--;
  return slots.slice(start, end);
}
