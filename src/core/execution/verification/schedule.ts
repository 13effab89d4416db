// When a fix is measured again.

import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { isStillMeasured } from '../../../contracts/remediation/verification.ts';
import { listCourses } from './course.ts';
import { slotSeconds } from './slots.ts';

/** For how long a fix that is not verified is measured after its remediation has ended. */
export const recheckSeconds = 6 * 3600;

/** Keeps an execution below the Step Functions limit of 25,000 history events. */
const maxChecksPerWindow = 200;
/** The shortest interval grows to this share of the elapsed time, for the same reason. */
const elapsedShare = 0.02;
/** The longer nothing has changed, the less likely it is to change now. Six hours take about 100 checks. */
const backoff = { share: 0.25, maxSeconds: 60, recheckShare: 0.1 };
const intervalSeconds = { failing: 15, max: 300 };
/** CloudWatch charges for each read and has one new datapoint a minute. */
const cloudWatchSeconds = 60;
const wakeSeconds = 10;
/** A reading of the present state queries metrics, which change more slowly than checks are repeated. */
const readingSeconds = 60;
/** A problem that returns usually does so soon. The interval grows with the elapsed time, which makes about 10 checks. */
const watch = { defaultSeconds: 1800, minIntervalSeconds: 30 };

/** Returns the shortest wait in whole seconds: the configured interval, or more for a long window or a long rollout. */
export function getMinInterval(verification: Verification): number {
  const { settings, checkedAt, firstCheckAt = checkedAt } = verification;
  return Math.max(
    settings.checkIntervalSeconds,
    Math.ceil(settings.stabilityWindowSeconds / maxChecksPerWindow),
    // After a step of the clock, the elapsed time can be months.
    Math.min(backoff.maxSeconds, Math.floor(secondsBetween(firstCheckAt, checkedAt) * elapsedShare)),
  );
}

/** Returns the whole seconds from the latest check to the next. */
export function getCheckInterval(plan: Plan, verification: Verification): number {
  const floor = Math.max(getMinInterval(verification), plan.verification.type === 'aws' ? cloudWatchSeconds : 0);
  return Math.ceil(Math.max(floor, getUsefulInterval(verification)));
}

function getUsefulInterval(verification: Verification): number {
  const { rollout, reason, expectedSeconds = Infinity, recheckUntil, checkedAt, settings } = verification;
  if (recheckUntil !== undefined) {
    const elapsed = recheckSeconds - secondsBetween(checkedAt, recheckUntil);
    return Math.min(intervalSeconds.max, Math.max(settings.stabilityWindowSeconds / 2, elapsed * backoff.recheckShare));
  }
  if (rollout.effectAt === undefined) return Math.min(backoff.maxSeconds, rollout.waitedSeconds * backoff.share);
  if (rollout.is !== 'complete') return Math.min(intervalSeconds.failing, rollout.waitedSeconds * backoff.share);
  if (reason === 'alert') return Math.min(backoff.maxSeconds, rollout.waitedSeconds);
  const affected = listCourses(verification).filter(({ indicator }) => indicator.relation === 'affected');
  // A probe that fails between two checks leaves no trace, unlike a pod, a log or a metric.
  if (affected.some(({ indicator }) => indicator.kind === 'check')) return 0;
  if (affected.some(({ spell }) => spell.length > 0)) return intervalSeconds.failing;
  const relaxed = Math.min(backoff.maxSeconds, rollout.waitedSeconds * backoff.share);
  return Math.min(expectedSeconds, Math.max(relaxed, Math.min(settings.stabilityWindowSeconds, slotSeconds)));
}

/** Returns the whole seconds until the next check is due. It is due at once if the clock has been set back. */
export const getTimeUntilCheck = ({ checkedAt, nextCheckAt }: Verification, now: Instant): number =>
  secondsBetween(now, checkedAt) > wakeSeconds ? 0 : Math.max(0, Math.ceil(secondsBetween(now, nextCheckAt ?? now)));

/** Returns the longest wait between two reads of the store, which may have a resolved alert or a request to stop. */
export const getWakeInterval = (verification: Verification): number =>
  Math.max(verification.reason === 'alert' ? 0 : wakeSeconds, getMinInterval(verification));

/** Whether a check also reads the incident's present state. */
export const isReadingDue = (previous: Verification, next: Verification): boolean =>
  !isStillMeasured(next) ||
  next.verdict !== previous.verdict ||
  next.rollout.is !== previous.rollout.is ||
  previous.readAt === undefined ||
  secondsBetween(previous.readAt, next.checkedAt) >= readingSeconds;

/** Marks a verification so that measuring goes on after its remediation has ended. */
export const scheduleRecheck = (verification: Verification, now: Instant): Verification => ({
  ...verification,
  recheckUntil: addSeconds(now, recheckSeconds),
});

/** Whether the verdict can still become `recovered`. */
export const isRechecked = ({ recheckUntil }: Verification, now: Instant): boolean =>
  recheckUntil !== undefined && now < recheckUntil;

/**
 * Returns the whole seconds until a recovered target is measured again, or undefined if the watch is over. Only a
 * cluster is watched, because its reads are free and run no commands.
 */
export function getWatchInterval(
  plan: Plan,
  { watchSeconds = watch.defaultSeconds }: RecoverySettings,
  elapsedSeconds: number,
): number | undefined {
  if (elapsedSeconds >= watchSeconds || plan.verification.type !== 'kubernetes') return undefined;
  const interval = Math.max(watch.minIntervalSeconds, elapsedSeconds);
  return Math.ceil(Math.min(interval, intervalSeconds.max, watchSeconds - elapsedSeconds));
}
