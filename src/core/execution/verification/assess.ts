// Gives every verdict on a fix. docs/concepts/verification.md has these rules as a table.
import { formatResource } from '../../../contracts/common/resource.ts';
import type { Assessment, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { describeProblems, describeRecovery, describeWindow } from './messages.ts';
import { getMeanValue, isBad, selectBefore, selectLastRun, selectSince, sumSeconds, sumTotals } from './timeline.ts';
import { hasOwnPeriod, listTrends, type Trend } from './trend.ts';
import { defaultAlertResolveSeconds, getWindow, isStray } from './window.ts';

/**
 * For how many seconds something must last before it decides a verdict. `lingering` is for a failure that has shrunk or
 * had ended, because that may be a right fix that needs time, or noise.
 */
export const patience = { worse: 40, unchanged: 60, unknown: 120, lingering: 240 };
/** Pods that failed this share of their requests were of no use, so losing them makes nothing worse. */
const outageShare = 0.9;

/** The trends of a verification, grouped by what they mean for the verdict. */
interface Groups {
  affected: Trend[];
  /** Those that a recovery needs, and that have not been good for the whole window. */
  open: Trend[];
  /** Those whose latest read has failed. */
  unknown: Trend[];
  /** The controls that have failed recently. */
  disturbed: Trend[];
  otherFaults: Trend[];
}

/** Judges a fix by its measurements. It is pure, so the evidence in an exported incident gives the same verdict again. */
export function assess(evidence: RecoveryEvidence): Assessment {
  const groups = groupTrends(evidence);
  if (evidence.rollout.is === 'complete' && groups.open.length === 0) return assessHealth(groups, evidence);
  const failing = groups.affected.filter((trend) => hasStayedBad(trend, evidence));
  const assessment = failing.length > 0 ? assessFailure(failing, groups, evidence) : undefined;
  return assessment ?? assessWait(groups, evidence);
}

/** Every indicator has been good for the whole window. */
function assessHealth({ affected, otherFaults }: Groups, evidence: RecoveryEvidence): Assessment {
  const ended = affected.filter(provesRecovery);
  if (ended.length === 0 && !evidence.followsMitigation)
    return inconclusive('no_symptom', 'nothing that was measured showed the problem before the plan ran');
  if (otherFaults.length === 0) return { verdict: 'recovered', message: describeRecovery(ended, affected, evidence) };
  const message = `The symptoms that this fix was for have ended, but ${describeProblems(otherFaults)}.`;
  return { verdict: 'better', reason: 'other_fault', message };
}

/** Direct measurements have stayed bad. Returns undefined while it is too early to say whether others got better. */
function assessFailure(failing: Trend[], groups: Groups, evidence: RecoveryEvidence): Assessment | undefined {
  const { affected, unknown, disturbed, otherFaults } = groups;
  const { rollout, otherFix } = evidence;
  const problems = describeProblems(failing);
  if (disturbed.length > 0)
    return inconclusive(
      'disturbed',
      `${problems}. The cause may lie elsewhere, because ${describeProblems(disturbed)}`,
    );
  if (unknown.length > 0) return inconclusive('unreadable', `${problems}; ${describeProblems(unknown)}`);
  if (rollout.is === 'running') return inconclusive('rollout', `${problems}, and the rollout has not ended`);

  const hopeful = affected.filter((trend) => mayHaveImproved(trend, evidence));
  const isRollbackSafe = hopeful.length === 0 && isComparable(failing, affected) && !wasDisturbed(evidence);
  const failure = { message: `Not recovered: ${problems}.`, ...(isRollbackSafe && { isRollbackSafe }) };
  if (failing.some((trend) => isWorse(trend, affected))) {
    const [improved] = hopeful;
    if (improved)
      return inconclusive('mixed', `${problems}, although ${improved.indicator.name} got better after the fix`);
    const lagging = findLaggingSymptom(failing, affected, evidence);
    if (lagging) return inconclusive('mixed', `${problems}, and ${lagging.indicator.name} cannot show the fix yet`);
    return { verdict: 'worse', ...failure };
  }
  if (affected.some((trend) => !failing.includes(trend) && isUnsettled(trend, evidence))) return undefined;
  // Until a rollout is complete, a smaller failure may be due to the old pods, and a pause to a restart.
  const lasting = rollout.is === 'complete' ? hopeful : hopeful.filter(({ isGood }) => isGood);
  const hasHelped = lasting.some((trend) => trend.change === 'reduced' || hasEnded(trend, failing));
  if (hasHelped || otherFaults.length > 0 || otherFix !== undefined)
    return { verdict: 'better', reason: 'partial', message: failure.message };
  return { verdict: 'no_effect', ...failure };
}

/** Nothing shows yet that the fix has worked or failed. */
function assessWait({ open }: Groups, evidence: RecoveryEvidence): Assessment {
  const { rollout, settings, otherFix } = evidence;
  const { deadlineSeconds, alertResolveSeconds = defaultAlertResolveSeconds } = settings;
  const window = getWindow(evidence);
  const notGood = open.filter(showsProblem);
  const waitUpTo = (seconds: number, reason: Assessment['reason'], trends: Trend[]): Assessment =>
    rollout.waitedSeconds >= seconds
      ? inconclusive(reason, describeProblems(trends))
      : { verdict: 'pending', reason, message: `Not recovered yet: ${describeProblems(trends)}.` };

  const lost = open.filter(({ after }) => sumSeconds(selectLastRun(after, 'unknown')) >= patience.unknown);
  if (lost.length > 0) return waitUpTo(patience.unknown, 'unreadable', lost);
  if (rollout.is !== 'complete')
    return waitUpTo(Math.max(deadlineSeconds, rollout.deadlineSeconds ?? 0), 'rollout', notGood);
  if (open.every(({ indicator, after }) => indicator.kind === 'alert' && after.at(-1)?.is === 'bad')) {
    // The plan that waits for this one may be what ends the alert.
    if (otherFix === 'blocked' || rollout.waitedSeconds >= window + alertResolveSeconds)
      return inconclusive('alert', describeProblems(open));
    return { verdict: 'pending', reason: 'alert', message: `Checks pass; ${describeProblems(open)}.` };
  }

  const deadline = window + Math.max(deadlineSeconds, alertResolveSeconds, rollout.deadlineSeconds ?? 0);
  const problems = notGood.filter(({ indicator }) => !hasOwnPeriod(indicator));
  if (problems.length > 0) return waitUpTo(deadline, 'window', problems);
  const filling = open.filter(({ after, goodSeconds }) => after.at(-1)?.is === 'good' && goodSeconds < window);
  // A window that began in time may end after the deadline.
  const isLate = filling.some(({ goodSeconds }) => rollout.waitedSeconds - goodSeconds >= deadline);
  if (filling.length === 0 || isLate) return waitUpTo(deadline, 'window', open);
  return { verdict: 'pending', reason: 'window', message: describeWindow(filling, evidence) };
}

/** A moment without requests between two failures must not read as a check that passes. */
const showsProblem = ({ after, change }: Trend): boolean =>
  (change !== undefined && change !== 'ended' && change !== 'paused') || (after.at(-1)?.is ?? 'good') !== 'good';

const inconclusive = (reason: Assessment['reason'], problems: string): Assessment => ({
  verdict: 'inconclusive',
  reason,
  message: `Applied, not verified: ${problems}.`,
});

/**
 * Whether a fault is back after a recovery. That only starts an investigation, so a relapse gets no extra time.
 *
 * @param wasReleased - Set after a later release. Its failures are another fault, unless they have the same finding.
 */
export function hasFaultReturned(evidence: RecoveryEvidence, wasReleased = false): boolean {
  const { affected, disturbed } = groupTrends(evidence);
  const isBack = (trend: Trend) =>
    trend.indicator.kind === 'cause'
      ? trend.after.at(-1)?.is === 'bad'
      : !wasReleased && hasStayedBad({ ...trend, hasRelapsed: false }, evidence);
  return disturbed.length === 0 && affected.some(isBack);
}

/** Whether a control has failed since the plan started. */
export const wasDisturbed = (evidence: RecoveryEvidence): boolean =>
  listTrends(evidence).some((trend) => showsDisturbance(trend, 0));

function groupTrends(evidence: RecoveryEvidence): Groups {
  const all = listTrends(evidence);
  const isOutranked = ({ indicator }: Trend) =>
    all.some((other) => other.indicator.id === indicator.outrankedBy && other.isGood);
  const trends = all.filter((trend) => trend.isGood || !isOutranked(trend));
  const select = (...relations: Trend['indicator']['relation'][]) =>
    trends.filter(({ indicator }) => relations.includes(indicator.relation));
  // A failure that came with a disturbance stays explained by it, however long ago both have ended.
  const failures = select('affected').filter((trend) => hasStayedBad(trend, evidence));
  const times = failures.flatMap(({ after }) => after.findLast(isBad)?.to ?? []);
  const recently = (times.length > 0 ? Math.max(...times) : evidence.elapsedSeconds) - patience.lingering;
  return {
    affected: select('affected'),
    open: select('affected', 'neighbor').filter(({ isGood }) => !isGood),
    unknown: select('affected', 'neighbor', 'control').filter(({ after }) => after.at(-1)?.is === 'unknown'),
    disturbed: trends.filter((trend) => showsDisturbance(trend, recently)),
    otherFaults: select('other_fault').filter(({ after }) => after.at(-1)?.is === 'bad'),
  };
}

/** Whether a control has failed since a time. One that was never good has a problem of its own. */
export function showsDisturbance({ indicator }: Trend, since: number): boolean {
  const { relation, measurements } = indicator;
  if (relation !== 'control' && relation !== 'neighbor') return false;
  const bad = selectSince(measurements, Math.max(0, since)).filter(isBad);
  const wasEverGood = measurements.some(({ is, total }) => is === 'good' && total !== 0);
  return bad.length > 0 && !isStray(indicator, bad) && wasEverGood;
}

/** Whether a direct indicator has been bad for long enough to count against the fix. */
function hasStayedBad(trend: Trend, { rollout, hasBacklog }: RecoveryEvidence): boolean {
  const { indicator, change, hasRelapsed, badSeconds, after } = trend;
  if (indicator.evidence !== 'direct' || rollout.effectAt === undefined) return false;
  const isPartOfRollout = indicator.kind === 'availability' || indicator.kind === 'check';
  // A rollout that has stalled or failed has had its time already.
  if (isPartOfRollout && rollout.is !== 'complete') return rollout.is !== 'running' && after.at(-1)?.is === 'bad';
  if (change === 'worse') return badSeconds >= patience.worse;
  if (rollout.is === 'running' || hasBacklog) return false;
  if (change === 'reduced' || hasRelapsed) return badSeconds >= patience.lingering;
  return badSeconds >= patience.unchanged;
}

/** Whether anything speaks for the fix. Pods that are healthy only until they crash do not. */
function mayHaveImproved({ indicator, change, hasRelapsed }: Trend, { rollout }: RecoveryEvidence): boolean {
  if (indicator.evidence === 'weak') return false;
  if (change === 'ended') return true;
  return rollout.is !== 'failed' && (change === 'paused' || change === 'reduced' || hasRelapsed);
}

/** Whether an indicator that is not failing has yet to show if the fix has changed it. */
function isUnsettled(trend: Trend, { rollout, elapsedSeconds }: RecoveryEvidence): boolean {
  const { indicator, change, hasRelapsed, after } = trend;
  const { evidence, stepSeconds = 0 } = indicator;
  const isDue = after.length === 0 && elapsedSeconds < (rollout.effectAt ?? 0) + stepSeconds;
  const mayBeWorse = evidence === 'direct' && (isDue || change === 'elevated' || change === 'worse');
  const mayBeBetter =
    (evidence !== 'weak' && change === 'paused') || (evidence === 'direct' && (hasRelapsed || change === 'undecided'));
  return mayBeWorse || (mayBeBetter && rollout.is === 'complete');
}

/** A workload that still fails has not got better because its pods became ready, or because one error has stopped. */
function hasEnded({ indicator: { resource }, change }: Trend, failing: readonly Trend[]): boolean {
  // An alert's query is only assumed to be about the plan's target. Requests show where the failure is.
  const hasRequests = failing.some(({ indicator }) => indicator.kind === 'requests');
  const located = failing.filter(({ indicator }) => !hasRequests || indicator.kind !== 'metric');
  const names = located.flatMap(({ indicator }) => (indicator.resource ? formatResource(indicator.resource) : []));
  return change === 'ended' && !(resource && names.includes(formatResource(resource)));
}

const isWorse = ({ indicator, change }: Trend, affected: readonly Trend[]): boolean =>
  change === 'worse' && !(indicator.kind === 'availability' && affected.some(wasOutage));

function wasOutage({ indicator }: Trend): boolean {
  const counted = selectBefore(indicator.measurements).filter(({ total }) => total);
  const latest = selectSince(counted, (counted.at(-1)?.to ?? 0) - patience.unchanged);
  return indicator.kind === 'requests' && !isStray(indicator, latest) && (getMeanValue(latest) ?? 0) >= outageShare;
}

/** A process that hangs logs no error either, so an empty log proves nothing. */
const provesRecovery = ({ indicator, before, after }: Trend): boolean =>
  before === 'bad' && (indicator.kind !== 'errors' || sumTotals(selectLastRun(after, 'good')) > 0);

/** Whether every failure has a baseline, and no improvement can have been missed. */
const isComparable = (failing: readonly Trend[], affected: readonly Trend[]): boolean =>
  failing.every(({ before }) => before !== 'unknown') &&
  !affected.some(({ before, after }) => before === 'bad' && after.some(({ is }) => is === 'unknown'));

/** If only new failures are known, finds a symptom whose source has had no time to show that the fix has ended it. */
function findLaggingSymptom(failing: readonly Trend[], affected: readonly Trend[], evidence: RecoveryEvidence) {
  const { rollout, elapsedSeconds } = evidence;
  if (rollout.is !== 'complete' || failing.some(({ before }) => before === 'bad')) return undefined;
  const seconds = elapsedSeconds - (rollout.effectAt ?? 0);
  return affected.find(({ before, indicator: { lagSeconds = 0 } }) => before === 'bad' && seconds < lagSeconds);
}
