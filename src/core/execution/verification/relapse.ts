// Whether a fault has returned after a recovery. A watch looks at a hundred slots or more, so one bad slot is no relapse.
import type { Assessment, Measurement, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { findDisturbance, isLingering } from './controls.ts';
import { type Course, extendToSlots, isFailing, listCourses, selectSlots, wasBad } from './course.ts';
import { describeProblems } from './messages.ts';
import { type Count, getChanceOfRise } from './significance.ts';
import { minFailures, slotSeconds } from './slots.ts';
import {
  getMeanValue,
  isBad,
  listRuns,
  selectLastRun,
  selectSince,
  sumFailures,
  sumSeconds,
  sumTotals,
} from './timeline.ts';

/** A failure is checked again after this time. With the usual interval, that confirms it within two slots. */
export const confirmationSeconds = 10;
/** Counts are taken for the time since the last check, so one check can cover a slot and its own duration. */
const minCountedSeconds = slotSeconds + confirmationSeconds / 2;
/** The good slots since the fix must explain the failed requests less often than this. */
const maxChance = 0.001;
/** Failures that are smaller than this part of the fault may be noise, and have to last for a minute. */
const minPartOfFault = 0.1;

/**
 * Judges the measurements of a watch. Returns undefined while the verdict stands.
 *
 * @param wasReleased - Set after a later release. Its failures are another fault, unless they have the same finding.
 */
export function assessRelapse(evidence: RecoveryEvidence, wasReleased = false): Assessment | undefined {
  const disturbance = findDisturbance(evidence);
  if (disturbance && isLingering(disturbance, evidence)) return undefined;
  const affected = listCourses(evidence, disturbance?.endedAt).filter(
    ({ indicator }) => indicator.relation === 'affected',
  );
  const isBack = (course: Course) =>
    course.indicator.kind === 'cause'
      ? isFindingBack(course)
      : !wasReleased && (hasFailedForLong(course) || repeatsFault(course, affected, evidence));
  const relapsed = affected.filter(isBack).map(endAtLastFailure);
  if (relapsed.length === 0) return undefined;
  const message = `The fault returned after the fix: ${describeProblems(relapsed)}.`;
  return { verdict: 'still_failing', reason: 'relapse', message };
}

/** Whether a failure has just begun, so that the next check may confirm a relapse. */
export const maySoonRelapse = (evidence: RecoveryEvidence): boolean =>
  listCourses(evidence).some(
    (course) =>
      course.indicator.relation === 'affected' && course.now === 'bad' && getFailingSeconds(course) < 2 * slotSeconds,
  );

const getFailingSeconds = ({ after }: Course): number => sumSeconds(selectLastRun(after, 'bad'));

/** A plan without a finding of its own, such as a revert, takes any problem of a pod for one, which may pass. */
const isFindingBack = (course: Course): boolean =>
  course.now === 'bad' && (wasBad(course) || getFailingSeconds(course) >= confirmationSeconds);

const hasFailedForLong = (course: Course): boolean => course.spell.length > 0 && isFailing({ ...course, relapses: 0 });

/** Whether an indicator that showed the fault has clearly shown it again, even if that has ended by now. */
function repeatsFault(course: Course, affected: readonly Course[], evidence: RecoveryEvidence): boolean {
  const { indicator, before, counted } = course;
  const { watchedFrom = 0, settings } = evidence;
  // The window before the verdict was good as far as it had been reported. A late source can still add failures to it.
  const slots = selectSlots(selectSince(counted, watchedFrom - settings.stabilityWindowSeconds), indicator);
  const spell = listRuns(slots, 'bad').at(-1);
  if (spell === undefined || !wasBad(course) || werePodsStarting(spell, affected)) return false;
  const isCounted = indicator.kind === 'requests' || indicator.kind === 'errors';
  const minSeconds = isCounted ? minCountedSeconds : extendToSlots(confirmationSeconds, indicator);
  const isLarge = (getMeanValue(spell) ?? Infinity) >= minPartOfFault * (getMeanValue(before.filter(isBad)) ?? 0);
  return sumSeconds(spell) >= minSeconds && isLarge && (indicator.kind !== 'requests' || isBeyondChance(spell, course));
}

/** A service loses requests while a pod that was deleted or evicted is replaced. */
function werePodsStarting(spell: readonly Measurement[], affected: readonly Course[]): boolean {
  const [from, to] = [(spell[0]?.from ?? 0) - slotSeconds, (spell.at(-1)?.to ?? 0) + slotSeconds];
  return affected.some(
    ({ indicator, after }) =>
      indicator.kind === 'availability' &&
      after.some((item) => item.is === 'pending' && item.to >= from && item.from <= to),
  );
}

function isBeyondChance(spell: readonly Measurement[], { after }: Course): boolean {
  const count = (slots: readonly Measurement[]): Count => ({ total: sumTotals(slots), failed: sumFailures(slots) });
  const good = after.filter(({ is }) => is === 'good');
  return Math.round(sumFailures(spell)) >= minFailures && getChanceOfRise(count(good), count(spell)) < maxChance;
}

/** The message describes the failure, and not a pause that follows it. */
const endAtLastFailure = (course: Course): Course => ({
  ...course,
  after: course.after.slice(0, course.after.findLastIndex(isBad) + 1),
});
