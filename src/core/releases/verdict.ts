// What the assessment of a verification means for a release. docs/concepts/verification.md has the same rows.

import type { ReleaseJudgment, ReleaseReason } from '../../contracts/releases/release.ts';
import type { Measurement, Verification } from '../../contracts/remediation/verification.ts';
import { getDeadline } from '../execution/verification/assess.ts';
import { findDisturbance } from '../execution/verification/controls.ts';
import { type Course, isUnreadable, listCourses, selectSlots, wasGood } from '../execution/verification/course.ts';
import { listHarmed } from '../execution/verification/harm.ts';
import { describeProblem, describeProblems } from '../execution/verification/messages.ts';
import { getRemainingSeconds, getRun, hasPassed } from '../execution/verification/rule.ts';
import { getUsualShare, hasUnusualFailures } from '../execution/verification/slots.ts';
import { count, isBad, selectLastRun, selectSince, sumSeconds, sumTotals } from '../execution/verification/timeline.ts';

const pending: ReleaseJudgment = { verdict: 'pending' };

const notMeasured = (reason: ReleaseReason, problems: readonly Course[] = []): ReleaseJudgment => ({
  verdict: 'not_measured',
  reason,
  ...(problems.length > 0 && { problem: describeProblems(problems) }),
});

const listAffected = (verification: Verification): Course[] =>
  listCourses(verification).filter(({ indicator }) => indicator.relation === 'affected');
const isOfRequests = ({ indicator }: Course): boolean => indicator.kind === 'requests';
const isBadNow = ({ now }: Course): boolean => now === 'bad';

/**
 * Judges a release by its latest check.
 *
 * @param isLoaded - Whether all that serves requests is known to have the release. Otherwise, it cannot be healthy.
 */
export function judgeRelease(verification: Verification, isLoaded: boolean): ReleaseJudgment {
  const { verdict, rollout, settings } = verification;
  const affected = listAffected(verification);
  if (verdict === 'worse') return describeHarm(listHarmed(affected, verification));
  if (verdict === 'unverified') return explainUnverified(verification, affected);
  const judgment =
    verdict === 'pending'
      ? pending
      : verdict === 'still_failing'
        ? judgeFailure(verification, affected.filter(isBadNow), affected)
        : judgeWork(verification, affected.filter(isOfRequests), isLoaded);
  const isOverdue = rollout.waitedSeconds >= getDeadline(verification) + settings.stabilityWindowSeconds;
  const problems = affected.filter(({ now }) => now !== 'good');
  return judgment.verdict === 'pending' && isOverdue ? notMeasured('inconclusive', problems) : judgment;
}

function describeHarm(harmed: readonly Course[]): ReleaseJudgment {
  const requests = harmed.every(isOfRequests) ? harmed[0] : undefined;
  if (requests) return { verdict: 'worse', reason: 'requests', requests: countRequests(requests) };
  return { verdict: 'worse', reason: 'rollout', problem: describeProblems(harmed) };
}

function explainUnverified(verification: Verification, affected: readonly Course[]): ReleaseJudgment {
  const control = verification.reason === 'disturbed' ? findDisturbance(verification)?.control : undefined;
  if (control)
    return { ...notMeasured('disturbed'), problem: describeProblem(control, selectSince(control.measurements, 0)) };
  if (verification.reason === 'unreadable') return notMeasured('unreadable', affected.filter(isUnreadable));
  return notMeasured(
    'inconclusive',
    affected.filter(({ now }) => now !== 'good'),
  );
}

/** A source needs some time to report new pods, and its first slots are too few to tell. */
function hasHadTime({ rollout, settings }: Verification, courses: readonly Course[]): boolean {
  const steps = courses.map(({ indicator }) => indicator.stepSeconds ?? 0);
  return rollout.waitedSeconds >= Math.max(2 * settings.stabilityWindowSeconds, 4 * Math.max(0, ...steps));
}

/** Something fails, but not clearly more than before. Further requests can show that, unless the earlier ones cannot. */
function judgeFailure(
  verification: Verification,
  failing: readonly Course[],
  affected: readonly Course[],
): ReleaseJudgment {
  const { reason, rollout, settings } = verification;
  const health = affected.filter(({ indicator }) => indicator.kind === 'availability');
  if (reason === 'rollout' && health.some(wasGood)) return describeHarm(health);
  const problems = reason === 'rollout' ? health : failing;
  if (problems.length === 0 || (rollout.is === 'complete' && !hasHadTime(verification, problems))) return pending;
  if (problems.every(({ before }) => before.length === 0)) return notMeasured('no_baseline', problems);
  const wasFailing = ({ before }: Course) =>
    selectSince(before, (before.at(-1)?.to ?? 0) - settings.stabilityWindowSeconds).some(isBad);
  return problems.every(wasFailing) ? notMeasured('was_failing', problems) : pending;
}

/** Nothing fails. That is healthy only with enough requests. */
function judgeWork(verification: Verification, requests: readonly Course[], isLoaded: boolean): ReleaseJudgment {
  const { rollout, settings } = verification;
  // A stray failure before a release is no fault whose pauses have to be outlasted.
  const runs = requests.map((course) => ({ ...getRun({ ...course, before: [] }, settings), course }));
  const passed = runs.find(hasPassed);
  if (passed && isLoaded && !requests.some(hasRisen))
    return { verdict: 'healthy', requests: countRequests(passed.course) };
  if (!hasHadTime(verification, requests)) return pending;
  if (passed) return isLoaded ? pending : notMeasured('not_loaded');
  const limit = getDeadline(verification) + settings.stabilityWindowSeconds;
  if (runs.some((run) => rollout.waitedSeconds + getRemainingSeconds(run) <= limit)) return pending;
  if (requests.some(({ counted }) => counted.some(isBad))) return pending;
  // Every workload has a log, which need not have its requests.
  const hasSource = requests.some(
    ({ indicator }) => indicator.reader !== 'logs' || sumTotals(indicator.measurements) > 0,
  );
  return notMeasured(hasSource ? 'no_traffic' : 'no_metrics');
}

/** With few requests, each slot can be within the usual share of failures although their sum is not. */
const hasRisen = ({ before, after }: Course): boolean =>
  hasUnusualFailures(count(selectLastRun(after, 'good')), getUsualShare(count(before)));

function countRequests({ indicator, before, counted }: Course): ReleaseJudgment['requests'] {
  const round = (slots: readonly Measurement[]) => {
    const { total, failed } = count(slots);
    return { total: Math.round(total), failed: Math.round(failed) };
  };
  return { before: round(before), after: round(selectSlots(counted, indicator)) };
}

/**
 * Whether the service of a release that was worse works again.
 *
 * @param wasFixed - Without a fix, a minute without failures may be only a pause.
 */
export function isHealthyAgain(verification: Verification, wasFixed: boolean): boolean {
  const { rollout, settings } = verification;
  const hasRecovered = (course: Course) => {
    const seconds = sumSeconds(selectLastRun(course.after, 'good'));
    if (seconds >= getDeadline(verification)) return true;
    const hasFailedRequests = isOfRequests(course) && selectSince(course.indicator.measurements, 0).some(isBad);
    const hasWork = !hasFailedRequests || hasPassed(getRun({ ...course, before: [], relapses: 0 }, settings));
    return wasFixed && seconds >= settings.stabilityWindowSeconds && hasWork;
  };
  const measured = listAffected(verification).filter(
    (course) => isOfRequests(course) || course.indicator.kind === 'availability',
  );
  return rollout.is === 'complete' && measured.every(hasRecovered);
}
