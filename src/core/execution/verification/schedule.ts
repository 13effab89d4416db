import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Verification } from '../../../contracts/remediation/remediation.ts';
import type { Observation } from './verifier.ts';
import { getStabilityWindow } from './verify.ts';

/** Keeps an execution below the Step Functions limit of 25,000 history events. */
const maxChecksPerWindow = 200;
/** The shortest interval grows to this share of the elapsed time, for the same reason. */
const elapsedShare = 0.02;
/** The longer nothing has changed, the less likely it is to change now. */
const backoff = { share: 0.25, maxSeconds: 60 };
/** A verdict is near while requests or logs show that a fix has not helped. */
const failingIntervalSeconds = 15;
/** Enough samples for the trend of a usage. */
const checksPerWindow = 3;
/** The target is still checked this often after a long time, or if an alert's query has a longer period. */
const maxPeriodSeconds = 300;
const wakeSeconds = 10;
/** A reading of the present state queries metrics, which change more slowly than checks are repeated. */
const readingSeconds = 60;

/** Returns the shortest wait in whole seconds: the configured interval, or more for a long window or a long rollout. */
export function getMinInterval(
  settings: RecoverySettings,
  { longestGapSeconds, firstCheckAt }: Pick<Verification, 'longestGapSeconds' | 'firstCheckAt'>,
  now: Instant,
): number {
  return Math.max(
    settings.checkIntervalSeconds,
    Math.ceil(getStabilityWindow(settings, longestGapSeconds) / maxChecksPerWindow),
    // After a step of the clock, the elapsed time can be months.
    Math.min(maxPeriodSeconds, Math.floor(secondsBetween(firstCheckAt ?? now, now) * elapsedShare)),
  );
}

/**
 * Decides when the target is checked again.
 *
 * @returns The whole seconds until then, and whether the end of the alerts brings that check forward.
 */
export function scheduleCheck(
  verification: Verification,
  { settings, now, seesPastFailures, firingAlert, symptoms, periodSeconds = 0 }: Observation,
): { seconds: number; awaitsAlert: boolean } {
  const { stableSince, progressAt, firstCheckAt = now, longestGapSeconds } = verification;
  const after = (seconds: number, awaitsAlert = false) => {
    const floor = Math.max(getMinInterval(settings, verification, now), Math.min(periodSeconds, maxPeriodSeconds));
    return { seconds: Math.ceil(Math.max(floor, Math.min(seconds, backoff.maxSeconds))), awaitsAlert };
  };
  if (
    symptoms?.statuses.some((status) => status.is !== 'ended' && status.is !== 'open' && status.shownBy) &&
    verification.failingSince
  )
    return {
      seconds: Math.max(getMinInterval(settings, verification, now), failingIntervalSeconds),
      awaitsAlert: false,
    };
  const unchangedSeconds = secondsBetween(stableSince ?? progressAt ?? firstCheckAt, now);
  if (stableSince === undefined) return after(unchangedSeconds * backoff.share);
  const window = getStabilityWindow(settings, longestGapSeconds);
  if (unchangedSeconds < window)
    return after(seesPastFailures ? Math.min(window / checksPerWindow, window - unchangedSeconds) : 0);
  const awaitsAlert = firingAlert !== undefined;
  const awaitsOnlyAlert = awaitsAlert && seesPastFailures && symptoms?.statuses.every(({ is }) => is === 'ended');
  return after(awaitsOnlyAlert ? unchangedSeconds : unchangedSeconds * backoff.share, awaitsAlert);
}

/** Returns the whole seconds until the next check is due. It is due at once if the clock has been set back. */
export function getTimeUntilCheck({ nextCheckAt }: Verification, now: Instant): number {
  const seconds = Math.ceil(secondsBetween(now, nextCheckAt ?? now));
  return seconds > maxPeriodSeconds ? 0 : Math.max(0, seconds);
}

/**
 * Whether a check may leave out the search for other problems, because a later one decides about recovery. After a
 * relapse, that search must pass before a new stability window starts.
 */
export function isInterimCheck(previous: Verification, settings: RecoverySettings, now: Instant): boolean {
  const { stableSince, restartsHash, longestGapSeconds } = previous;
  const hasRelapsed = stableSince === undefined && restartsHash !== undefined;
  return !hasRelapsed && secondsBetween(stableSince ?? now, now) < getStabilityWindow(settings, longestGapSeconds);
}

/** Whether a check also reads the incident's present state. An undo is read later, when it has taken effect. */
export const isReadingDue = (plan: Plan, previous: Verification, next: Verification, now: Instant): boolean =>
  plan.verification.type !== 'none' &&
  (next.verdict !== 'verifying' ||
    Boolean(next.stableSince) !== Boolean(previous.stableSince) ||
    previous.readAt === undefined ||
    secondsBetween(previous.readAt, now) >= readingSeconds);

/** Returns the longest wait between two reads of the store, which may have an approver's request to stop. */
export const getWakeInterval = (settings: RecoverySettings, verification: Verification, now: Instant): number =>
  Math.max(wakeSeconds, getMinInterval(settings, verification, now));
