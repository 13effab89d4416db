// What the assessment of a verification means for a release. docs/concepts/verification.md has the same rows.

import type { ReleaseJudgment, ReleaseReason } from '../../contracts/releases/release.ts';
import type { Indicator, Measurement, Verification } from '../../contracts/remediation/verification.ts';
import { selectShown } from '../../views/remediation/measurement-rows.ts';
import { getDeadline } from '../execution/verification/assess.ts';
import { findDisturbance } from '../execution/verification/controls.ts';
import { type Course, isOfRejections, isUnreadable, listCourses, wasGood } from '../execution/verification/course.ts';
import { listHarmed } from '../execution/verification/harm.ts';
import { describeProblem, describeProblems } from '../execution/verification/messages.ts';
import { getRemainingSeconds, getRun, hasPassed } from '../execution/verification/rule.ts';
import { getChanceOfFailures } from '../execution/verification/significance.ts';
import { getUsualShare, hasUnusualFailures } from '../execution/verification/slots.ts';
import {
  count,
  isBad,
  isConclusive,
  selectBefore,
  selectLastRun,
  selectSince,
  sumSeconds,
  sumTotals,
} from '../execution/verification/timeline.ts';

const pending: ReleaseJudgment = { verdict: 'pending' };

const notMeasured = (reason: ReleaseReason, problems: readonly Course[] = []): ReleaseJudgment => ({
  verdict: 'not_measured',
  reason,
  ...(problems.length > 0 && { problem: describeProblems(problems) }),
});

/** Fewer requests are served if chance explains the fall less often than this. */
const fallChance = 0.001;

const listRelated = (verification: Verification, relation: Indicator['relation']): Course[] =>
  listCourses(verification).filter(({ indicator }) => indicator.relation === relation);
const isOfRequests = ({ indicator }: Course): boolean => indicator.kind === 'requests';
const isOfSilence = ({ indicator }: Course): boolean => indicator.kind === 'traffic';
const isBadNow = ({ now }: Course): boolean => now === 'bad';
const isNotGood = ({ now }: Course): boolean => now !== 'good';

/**
 * Judges a release by its latest check.
 *
 * @param isLoaded - Whether all that serves requests is known to have the release. Otherwise, it cannot be healthy.
 */
export function judgeRelease(verification: Verification, isLoaded: boolean): ReleaseJudgment {
  const affected = listRelated(verification, 'affected');
  const judgment = judgeAssessment(verification, affected, isLoaded);
  const isOverdue = verification.rollout.waitedSeconds >= getLimit(verification);
  return judgment.verdict === 'pending' && isOverdue
    ? notMeasured('inconclusive', affected.filter(isNotGood))
    : judgment;
}

/** Returns for how many seconds after its rollout a release can be pending. */
const getLimit = (verification: Verification): number =>
  getDeadline(verification) + verification.settings.stabilityWindowSeconds;

function judgeAssessment(verification: Verification, affected: readonly Course[], isLoaded: boolean): ReleaseJudgment {
  const callers = listRelated(verification, 'neighbor').filter(isOfRequests);
  const harmedCallers = callers.flatMap((caller) => listHarmed([caller], verification));
  switch (verification.verdict) {
    case 'pending':
      return pending;
    case 'worse':
      return judgeHarm(verification, listHarmed(affected, verification), harmedCallers);
    case 'unverified':
      return explainUnverified(verification, affected);
    case 'still_failing':
      return judgeFailure(verification, affected.filter(isBadNow), affected);
    default: {
      const work = affected.filter((course) => isOfRequests(course) && !isOfRejections(course));
      const judgment = judgeWork(verification, work, isLoaded);
      if (judgment.verdict !== 'healthy') return judgment;
      if (harmedCallers.length > 0) return notMeasured('clients_failing', harmedCallers);
      const mayBeHarmed = (caller: Course) => isBadNow(caller) && caller.before.at(-1)?.is === 'good';
      return callers.some(mayBeHarmed) ? pending : judgment;
    }
  }
}

/** A scanner is rejected too. Rejections are harm only if they take the place of served requests, or a caller fails. */
function judgeHarm(
  verification: Verification,
  harmed: readonly Course[],
  harmedCallers: readonly Course[],
): ReleaseJudgment {
  const failed = harmed.filter((course) => !isOfRejections(course));
  if (failed.length > 0 || harmed.length === 0) return describeHarm(verification, failed);
  if (harmedCallers.length > 0 || harmed.some(replacesWork))
    return { verdict: 'worse', reason: 'rejections', problem: describeProblems(harmed) };
  return hasHadTime(verification, harmed) ? notMeasured('clients_failing', harmed) : pending;
}

/** Whether the served requests have clearly fallen, by at least half as many as the rejected ones have risen. */
function replacesWork({ indicator, counted }: Course): boolean {
  function measure(timeline: readonly Measurement[]) {
    const slots = timeline.filter(isConclusive);
    const { total, failed } = count(slots);
    return { served: total - failed, rejected: failed, seconds: sumSeconds(slots) };
  }
  const [before, after] = [measure(selectBefore(indicator.measurements)), measure(counted)];
  const getRise = (key: 'served' | 'rejected') => after[key] / after.seconds - before[key] / before.seconds;
  // At an unchanged rate, each served request is from before the release with the share of that time.
  const chance = getChanceOfFailures(
    { total: before.served + after.served, failed: before.served },
    before.seconds / (before.seconds + after.seconds),
  );
  return chance < fallChance && -getRise('served') >= getRise('rejected') / 2;
}

function describeHarm(verification: Verification, harmed: readonly Course[]): ReleaseJudgment {
  const requests = harmed.every(isOfRequests) ? harmed[0] : undefined;
  if (requests)
    return { verdict: 'worse', reason: 'requests', requests: countRequests(verification, requests, 'failure') };
  const reason = harmed.some(isOfSilence) ? 'silence' : 'rollout';
  return { verdict: 'worse', reason, problem: describeProblems(harmed) };
}

function explainUnverified(verification: Verification, affected: readonly Course[]): ReleaseJudgment {
  const control = verification.reason === 'disturbed' ? findDisturbance(verification)?.control : undefined;
  // A failure that outlasts a disturbance is the release's own.
  if (control?.measurements.at(-1)?.is === 'good') return pending;
  if (control)
    return { ...notMeasured('disturbed'), problem: describeProblem(control, selectSince(control.measurements, 0)) };
  if (affected.some(isOfSilence)) return notMeasured('silence', affected.filter(isOfSilence));
  if (verification.reason === 'unreadable') return notMeasured('unreadable', affected.filter(isUnreadable));
  return notMeasured('inconclusive', affected.filter(isNotGood));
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
  if (reason === 'rollout' && health.some(wasGood)) return describeHarm(verification, health);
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
    return { verdict: 'healthy', requests: countRequests(verification, passed.course, 'good') };
  if (!hasHadTime(verification, requests)) return pending;
  if (passed) return isLoaded ? pending : notMeasured('not_loaded');
  if (runs.some((run) => rollout.waitedSeconds + getRemainingSeconds(run) <= getLimit(verification))) return pending;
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

/** Counts as the table of measurements does. A course would leave out some failures, such as those of restarts. */
function countRequests(verification: Verification, { indicator: { id } }: Course, part: 'failure' | 'good') {
  const indicator = verification.indicators.find((item) => item.id === id);
  const shown = indicator && selectShown(indicator, verification);
  const round = (slots: readonly Measurement[]) => {
    const { total, failed } = count(slots);
    return { total: Math.round(total), failed: Math.round(failed) };
  };
  return shown && { before: round(shown.before), after: round(shown[part]) };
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
  const measured = listRelated(verification, 'affected').filter(
    (course) => isOfRequests(course) || course.indicator.kind === 'availability',
  );
  return rollout.is === 'complete' && measured.every(hasRecovered);
}
