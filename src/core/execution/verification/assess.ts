// Gives every verdict on a fix. docs/concepts/verification.md has the same rows in the same order.
import type { Assessment, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { findDisturbance, isLingering } from './controls.ts';
import {
  type Course,
  getStateSeconds,
  isDraining,
  isFailing,
  isQuiet,
  isUnreadable,
  isUnsteady,
  listCourses,
  mayHaveShownFault,
  selectUnsettled,
} from './course.ts';
import { listHarmed } from './harm.ts';
import {
  describeDisturbance,
  describeMissingWork,
  describeProblems,
  describeProgress,
  describeRecovery,
  describeWait,
} from './messages.ts';
import { getRemainingSeconds, hasPassed, listRunsToConfirm, maxConfirmSeconds } from './rule.ts';
import { selectLastRun, sumSeconds } from './timeline.ts';

/** A source counts as lost after this long. New pods can need two scrapes before their requests are reported. */
const lostSeconds = 120;

/** Judges a fix by its measurements. It is pure, so the evidence in an exported incident gives the same verdict again. */
export function assess(evidence: RecoveryEvidence): Assessment {
  const { rollout } = evidence;
  const disturbance = findDisturbance(evidence);
  const isDisturbed = disturbance !== undefined && isLingering(disturbance, evidence);
  const courses = listCourses(evidence, isDisturbed ? 0 : disturbance?.endedAt);
  const affected = courses.filter(({ indicator }) => indicator.relation === 'affected');
  const harmed = listHarmed(affected, evidence);
  const failing = listFailing(affected, evidence);
  const isOverdue = rollout.is === 'running' && rollout.waitedSeconds >= getDeadline(evidence);

  const unread = affected.filter((course) => isUnreadable(course) && mayHaveShownFault(course));
  // No earlier fault can hide in a source of a release, so the harm that another source shows stands.
  if (unread.length > 0 && !(evidence.isRelease && harmed.length > 0)) return wait(unread, evidence);
  if (harmed.length + failing.length > 0) {
    const problems = describeProblems([...harmed, ...failing]);
    if (isDisturbed) return notVerified('disturbed', `${problems}. ${describeDisturbance(disturbance)}`);
    if (harmed.length > 0) return { verdict: 'worse', message: `Worse: ${problems}.` };
    return { verdict: 'still_failing', message: `Still failing: ${problems}.` };
  }
  if (rollout.is === 'complete') return assessHealth(courses, evidence);
  const notGood = affected.filter(({ now }) => now !== 'good');
  if (!isOverdue || notGood.some(isUnreadable)) return wait(notGood, evidence);
  const problems = `the rollout has not ended in time, and ${describeProblems(notGood)}`;
  if (isDisturbed) return notVerified('disturbed', `${problems}. ${describeDisturbance(disturbance)}`);
  return { verdict: 'still_failing', reason: 'rollout', message: `Still failing: ${problems}.` };
}

function listFailing(affected: readonly Course[], evidence: RecoveryEvidence): Course[] {
  const { rollout, hasBacklog } = evidence;
  if (rollout.is === 'running') return [];
  // A rollout that has stalled or failed has had its time already.
  if (rollout.is !== 'complete') return affected.filter(({ now }) => now === 'bad');
  const isWorkingOff = hasBacklog && (rollout.waitedSeconds < getDeadline(evidence) || affected.some(isDraining));
  return affected.filter((course) => isFailing(course) && (!isWorkingOff || course.indicator.kind === 'availability'));
}

/** Returns for how many seconds a rollout may make no progress, or a verdict stay pending. */
export const getDeadline = ({ settings, rollout }: RecoveryEvidence): number =>
  Math.max(settings.deadlineSeconds, rollout.deadlineSeconds ?? 0);

/** The last two rows: the rollout is complete, and nothing is failing. */
function assessHealth(courses: readonly Course[], evidence: RecoveryEvidence): Assessment {
  const { rollout, settings } = evidence;
  const affected = courses.filter(({ indicator }) => indicator.relation === 'affected');
  if (affected.length === 0) return notVerified('unmeasured', 'nothing measures the result of this plan');
  // The callers of a release may always have failed, so its verdict compares them with the time before.
  const neighbors = evidence.isRelease ? [] : courses.filter(({ indicator }) => indicator.relation === 'neighbor');
  const doubts = [...affected, ...neighbors].filter((course) => !isQuiet(course, settings.stabilityWindowSeconds));
  const [run] = listRunsToConfirm(affected, settings);
  const [otherFault] = courses.filter(({ indicator, now }) => indicator.relation === 'other_fault' && now === 'bad');
  const conclude = (verdict: 'recovered' | 'looks_healthy', message: string): Assessment =>
    otherFault
      ? { verdict, reason: 'other_fault', message: `${message} However, ${describeProblems([otherFault])}.` }
      : { verdict, message };

  // A source that never showed the fault cannot object by being unreadable, but its last failures still stand.
  const objections = doubts.filter((course) => !isUnreadable(course) || course.spell.length > 0);
  if (run && hasPassed(run) && objections.length === 0) return conclude('recovered', describeRecovery(run));

  // A leak that may return, but has not, is a reason to measure on. It is no failure.
  const trends = doubts.filter(({ indicator, now }) => indicator.kind === 'trend' && now === 'pending');
  const problems = doubts.filter((course) => !trends.includes(course));
  if (problems.length > 0 || rollout.waitedSeconds < settings.stabilityWindowSeconds) return wait(problems, evidence);
  const canStillPass = (run !== undefined || trends.length > 0) && rollout.waitedSeconds < maxConfirmSeconds;
  const remaining = run && trends.length === 0 ? getRemainingSeconds(run) : Infinity;
  const expectedSeconds =
    rollout.waitedSeconds + remaining <= maxConfirmSeconds ? toWholeSeconds(remaining) : undefined;
  const message = run || trends[0] ? describeProgress(run, trends) : describeMissingWork(affected);
  if (!canStillPass) return conclude('looks_healthy', message);
  return { verdict: 'looks_healthy', reason: 'confirming', message, expectedSeconds };
}

/** No row applies yet. That ends if an indicator tells nothing for too long. */
function wait(problems: readonly Course[], evidence: RecoveryEvidence): Assessment {
  const { rollout, settings } = evidence;
  const lost = problems.filter((course) => course.now === 'unknown' && getStateSeconds(course) >= lostSeconds);
  if (lost.length > 0) return notVerified('unreadable', describeProblems(lost));
  const window = settings.stabilityWindowSeconds;
  const getWaitedSeconds = (course: Course) =>
    isUnsteady(course, window) ? sumSeconds(selectUnsettled(course, window)) : getStateSeconds(course);
  const isStuck = (course: Course) =>
    !isDraining(course) && getWaitedSeconds(course) >= getDeadline(evidence) + (course.indicator.lagSeconds ?? 0);
  const limit = maxConfirmSeconds + window + getDeadline(evidence);
  // An affected indicator that is bad soon gives a verdict by itself.
  const isDecisive = (course: Course) =>
    course.indicator.relation === 'affected' && course.now === 'bad' && !isDraining(course);
  const isOverdue = rollout.is === 'complete' && problems.some(isStuck) && !problems.some(isDecisive);
  if (isOverdue || rollout.waitedSeconds >= limit) return notVerified('overdue', describeProblems(problems));

  if (rollout.is !== 'complete')
    return { verdict: 'pending', reason: 'rollout', message: describeWait(problems, false) };
  const areAlerts = problems.length > 0 && problems.every(({ indicator }) => indicator.kind === 'alert');
  const expectedSeconds = toWholeSeconds(
    Math.max(window - rollout.waitedSeconds, ...problems.map((course) => estimateWait(course, evidence))),
  );
  return {
    verdict: 'pending',
    reason: areAlerts && rollout.waitedSeconds >= window ? 'alert' : 'window',
    message: describeWait(problems, true),
    expectedSeconds,
  };
}

/** Returns the seconds until a problem has cleared. They are infinite unless only time has to pass for that. */
function estimateWait(course: Course, { rollout: { waitedSeconds }, settings }: RecoveryEvidence): number {
  const { indicator, after, counted, now } = course;
  const { kind, lagSeconds = 0 } = indicator;
  const window = settings.stabilityWindowSeconds;
  if (now === 'good')
    return isUnsteady(course, window) ? Infinity : window - sumSeconds(selectLastRun(counted, 'good'));
  if (kind === 'metric' && now !== 'unknown' && waitedSeconds < lagSeconds) return lagSeconds - waitedSeconds;
  // A source has its first slot only after a while.
  return after.length === 0 && waitedSeconds < window ? 0 : Infinity;
}

const toWholeSeconds = (seconds: number): number | undefined =>
  seconds > 0 && Number.isFinite(seconds) ? Math.ceil(seconds) : undefined;

const notVerified = (reason: Assessment['reason'], problems: string): Assessment => ({
  verdict: 'unverified',
  reason,
  message: `Not verified: ${problems}.`,
});
