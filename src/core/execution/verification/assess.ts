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
  listCourses,
  mayHaveShownFault,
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
  const harmed = listHarmed(affected, rollout);
  const failing = listFailing(affected, evidence);
  const isOverdue = rollout.is === 'running' && rollout.waitedSeconds >= getDeadline(evidence);

  const unread = affected.filter((course) => isUnreadable(course) && mayHaveShownFault(course));
  if (unread.length > 0) return wait(unread, evidence);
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

const getDeadline = ({ settings, rollout }: RecoveryEvidence): number =>
  Math.max(settings.deadlineSeconds, rollout.deadlineSeconds ?? 0);

/** The last two rows: the rollout is complete, and nothing is failing. */
function assessHealth(courses: readonly Course[], evidence: RecoveryEvidence): Assessment {
  const { rollout, settings } = evidence;
  const affected = courses.filter(({ indicator }) => indicator.relation === 'affected');
  if (affected.length === 0) return notVerified('unmeasured', 'nothing measures the result of this plan');
  const neighbors = courses.filter(({ indicator }) => indicator.relation === 'neighbor');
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
  const message = run || trends[0] ? describeProgress(run, trends, canStillPass) : describeMissingWork(affected);
  if (!canStillPass) return conclude('looks_healthy', message);
  const expectedSeconds = run && trends.length === 0 ? toWholeSeconds(getRemainingSeconds(run)) : undefined;
  return { verdict: 'looks_healthy', reason: 'confirming', message, expectedSeconds };
}

/** No row applies yet. That ends if an indicator tells nothing for too long. */
function wait(problems: readonly Course[], evidence: RecoveryEvidence): Assessment {
  const { rollout, settings } = evidence;
  const lost = problems.filter((course) => course.now === 'unknown' && getStateSeconds(course) >= lostSeconds);
  if (lost.length > 0) return notVerified('unreadable', describeProblems(lost));
  const isStuck = (course: Course) =>
    !isDraining(course) && getStateSeconds(course) >= getDeadline(evidence) + (course.indicator.lagSeconds ?? 0);
  const limit = maxConfirmSeconds + settings.stabilityWindowSeconds + getDeadline(evidence);
  if (rollout.waitedSeconds >= limit || (rollout.is === 'complete' && problems.some(isStuck)))
    return notVerified('overdue', describeProblems(problems));

  if (rollout.is !== 'complete') return { verdict: 'pending', reason: 'rollout', message: describeWait(problems) };
  const areAlerts = problems.length > 0 && problems.every(({ indicator }) => indicator.kind === 'alert');
  const expectedSeconds = toWholeSeconds(Math.max(...listWaits(problems, evidence)));
  return {
    verdict: 'pending',
    reason: areAlerts && rollout.waitedSeconds >= settings.stabilityWindowSeconds ? 'alert' : 'window',
    message: describeWait(problems, expectedSeconds),
    expectedSeconds,
  };
}

/** Lists how many more seconds each problem takes to clear at best. An alert can resolve at any moment. */
function listWaits(problems: readonly Course[], { rollout, settings }: RecoveryEvidence): number[] {
  const waits = problems.map(({ indicator: { kind, lagSeconds = 0 }, counted }) => {
    if (counted.length === 0) return kind === 'alert' ? 0 : lagSeconds - rollout.waitedSeconds;
    return settings.stabilityWindowSeconds - sumSeconds(selectLastRun(counted, 'good'));
  });
  return [settings.stabilityWindowSeconds - rollout.waitedSeconds, ...waits];
}

const toWholeSeconds = (seconds: number): number | undefined =>
  seconds > 0 && Number.isFinite(seconds) ? Math.ceil(seconds) : undefined;

const notVerified = (reason: Assessment['reason'], problems: string): Assessment => ({
  verdict: 'unverified',
  reason,
  message: `Not verified: ${problems}.`,
});
