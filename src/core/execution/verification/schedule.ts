// When a fix is measured again.

import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { defaultWatchSeconds } from '../../../contracts/config/settings.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { hasFixFailed, haveSymptomsEnded, isStillMeasured } from '../../../contracts/remediation/verification.ts';
import { isOnAws, type Subject } from './context.ts';
import { listCourses } from './course.ts';
import { confirmationSeconds, maySoonRelapse } from './relapse.ts';
import { slotSeconds } from './slots.ts';

/** For how long a fix that is not verified is measured after its remediation has ended. */
export const recheckSeconds = 6 * 3600;

/** After this many rounds, a new execution takes over. Each adds 9 events to a Step Functions history, which holds 25,000. */
export const maxRoundsPerExecution = 500;

/** A long window needs no more checks than this. */
const maxChecksPerWindow = 200;
/** The shortest interval grows to this share of the elapsed time. */
const elapsedShare = 0.02;
/** The longer nothing has changed, the less likely it is to change now. Six hours take about 100 checks. */
const backoff = { share: 0.25, maxSeconds: 60, recheckShare: 0.1 };
const intervalSeconds = { failing: 15, max: 300 };
/** CloudWatch charges for each read and has one new datapoint a minute. */
const cloudWatchSeconds = 60;
const wakeSeconds = 10;
/** A reading of the present state queries metrics, which change more slowly than checks are repeated. */
const readingSeconds = 60;
/** A metric's window shows a recovery within this time. Later readings would cost queries and show nothing new. */
const metricLagSeconds = 300;
/** A fault that returns usually does so soon, so each slot is checked at first. Half an hour takes about 60 checks. */
const watch = { closeSeconds: 600, share: 0.05 };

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
export function getCheckInterval(subject: Subject, verification: Verification): number {
  if (haveSymptomsEnded(verification) && verification.reason !== 'other_fault')
    return getWatchInterval(subject, verification);
  const floor = Math.max(getMinInterval(verification), getSourceInterval(subject));
  return Math.ceil(Math.max(floor, getUsefulInterval(verification)));
}

const getSourceInterval = (subject: Subject): number => (isOnAws(subject) ? cloudWatchSeconds : 0);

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

/** Returns the whole seconds until the next round. After a verdict, nothing needs the workflow between two checks. */
export const getWaitSeconds = (verification: Verification, now: Instant): number =>
  Math.max(
    1,
    Math.min(
      getTimeUntilCheck(verification, now),
      verification.phase === 'verifying' ? getWakeInterval(verification) : Infinity,
    ),
  );

/** Whether a check also reads the incident's present state. */
export const isReadingDue = (previous: Verification, next: Verification): boolean =>
  !isStillMeasured(next) ||
  next.verdict !== previous.verdict ||
  next.rollout.is !== previous.rollout.is ||
  previous.readAt === undefined ||
  secondsBetween(previous.readAt, next.checkedAt) >= readingSeconds;

/** Whether a check of a watch also reads the incident's present state. */
export const isWatchReadingDue = ({ watchedFrom = 0, elapsedSeconds, readAt, checkedAt }: Verification): boolean =>
  elapsedSeconds - watchedFrom <= metricLagSeconds && secondsBetween(readAt ?? checkedAt, checkedAt) >= readingSeconds;

/** Whether the verdict can still become `recovered`. */
export const isRechecked = ({ recheckUntil }: Verification, now: Instant): boolean =>
  recheckUntil !== undefined && now < recheckUntil;

/** Returns for how long a verdict is watched. A recovery long after a failure does not show that the verdict was wrong. */
export function getWatchSeconds(verification: Verification): number {
  const { watchSeconds = defaultWatchSeconds } = verification.settings;
  return hasFixFailed(verification) ? Math.min(watchSeconds, watch.closeSeconds) : watchSeconds;
}

/** Returns the whole seconds from the latest check of a watch to the next. */
export function getWatchInterval(subject: Subject, verification: Verification): number {
  const { settings, elapsedSeconds, watchedFrom = elapsedSeconds } = verification;
  const floor = Math.max(settings.checkIntervalSeconds, getSourceInterval(subject));
  if (hasFixFailed(verification)) return Math.max(floor, backoff.maxSeconds);
  const seconds = elapsedSeconds - watchedFrom;
  const usual = seconds < watch.closeSeconds ? slotSeconds : Math.min(intervalSeconds.max, seconds * watch.share);
  const interval = maySoonRelapse(verification) ? confirmationSeconds : usual;
  return Math.ceil(Math.max(floor, interval));
}
