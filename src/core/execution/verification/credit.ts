// A plan gets credit for a recovery only if the failure ended as the plan took effect.

import type { RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { wasDisturbed } from './controls.ts';
import { type Course, listCourses, wasBad } from './course.ts';
import { getUnlikelyPause, selectWork } from './rule.ts';
import { isBad, selectBefore, selectFailure, selectLastRun, sumSeconds, sumTotals } from './timeline.ts';

/** A failure that goes on for this long after a fix has taken effect was not ended by it. */
const outlastingSeconds = 40;

/**
 * Whether the measurements show that the failure ended before the fix, or well after it.
 *
 * @param wasMadeEarlier - Set if the fix was made at an unknown time before its verification began.
 */
export function hasEndedByItself(evidence: RecoveryEvidence, wasMadeEarlier = false): boolean {
  const { rollout, hasBacklog, otherFix, indicators } = evidence;
  const isDelayExplained =
    hasBacklog ||
    otherFix !== undefined ||
    indicators.some(({ relation }) => relation === 'other_fault') ||
    wasDisturbed(evidence);
  if (!isDelayExplained && (rollout.crashedSeconds ?? 0) >= outlastingSeconds) return true;

  const symptoms = listCourses(evidence).filter((course) => course.indicator.relation === 'affected' && wasBad(course));
  const select = (kind: Course['indicator']['kind']) => symptoms.filter(({ indicator }) => indicator.kind === kind);
  // A fix that made pods ready or gave a Service endpoints has done something, whatever the requests show.
  if (select('availability').length > 0) return false;
  // Other indicators lag, so they cannot tell when a failure ended.
  const requests = selectWork(symptoms).filter(({ indicator }) => indicator.kind === 'requests');
  const prompt = requests.length > 0 ? requests : select('errors');
  if (prompt.length === 0) return false;
  if (!isDelayExplained && prompt.every(hasOutlastedFix)) return true;
  return !wasMadeEarlier && prompt.every((course) => hadEndedBefore(course, evidence));
}

/** Whether the time just before the fix would have passed the rule. */
function hadEndedBefore({ before }: Course, { settings }: RecoveryEvidence): boolean {
  const good = selectLastRun(before, 'good');
  const required = Math.max(settings.stabilityWindowSeconds, getUnlikelyPause(selectFailure(before)));
  return sumSeconds(good) >= required && sumTotals(good) >= settings.minRequests;
}

/** Whether the failure went on after the fix. A bad slot is only known to have a failure at its start. */
function hasOutlastedFix({ indicator: { stepSeconds = 0 }, counted }: Course): boolean {
  const end = counted.findLast(isBad)?.to ?? 0;
  return sumSeconds(selectBefore(counted, end).filter(isBad)) >= outlastingSeconds + stepSeconds;
}
