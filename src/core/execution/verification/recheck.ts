import { addSeconds, formatDuration, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Verification } from '../../../contracts/remediation/remediation.ts';
import type { Observation } from './verifier.ts';
import { updateVerification } from './verify.ts';

/** How long a fix that is not verified is checked again after its remediation has ended. */
export const recheckSeconds = 6 * 3600;
/** The interval grows with the time since the verdict, which makes about 100 checks. */
const backoffShare = 0.1;
const maxIntervalSeconds = 300;

/** Follows the reason of a remediation whose checks continue. */
export const recheckNotice = `Checks continue for up to ${formatDuration(recheckSeconds)}.`;

/** Marks a verification that ends without evidence, so that its checks continue after the remediation has ended. */
export const scheduleRecheck = (verification: Verification, now: Instant): Verification => ({
  ...verification,
  recheckUntil: addSeconds(now, recheckSeconds),
  nextCheckAt: now,
});

/** Whether the verdict can still become `recovered`. */
export const isRechecked = ({ recheckUntil }: Verification, now: Instant): boolean =>
  recheckUntil !== undefined && now < recheckUntil;

/** Returns the whole seconds until the next recheck. */
export function getRecheckInterval({ recheckUntil }: Verification, settings: RecoverySettings, now: Instant): number {
  const elapsed = recheckSeconds - secondsBetween(now, recheckUntil ?? now);
  return Math.ceil(Math.min(maxIntervalSeconds, Math.max(settings.stabilityWindowSeconds / 2, elapsed * backoffShare)));
}

/** Returns the state that a recheck starts from. It has no deadline. */
export const reopenVerification = (verification: Verification, now: Instant): Verification => ({
  ...verification,
  verdict: 'verifying',
  progressAt: now,
});

/**
 * Updates a verification with a recheck. Evidence of recovery or failure ends the rechecks.
 *
 * @param hadEnded - Set if the symptoms of the fix had ended, so that their return is a failure.
 */
export function updateRecheck(previous: Verification, observation: Observation, hadEnded = false): Verification {
  const next = updateVerification({ ...observation, previous: reopenVerification(previous, observation.now) });
  // The change is no longer rolled back, so a symptom that persists may still end.
  const hasFailed = observation.check.is === 'failed' || (hadEnded && next.verdict === 'not_recovered');
  const isFinal = (next.verdict === 'recovered' && !next.awaitsOtherFault) || hasFailed;
  if (isFinal) return { ...next, recheckUntil: undefined };
  const isStillUnhealthy = previous.verdict === 'timed_out' && observation.check.is !== 'passed';
  return {
    ...next,
    nextCheckAt: addSeconds(observation.now, getRecheckInterval(next, observation.settings, observation.now)),
    ...(isStillUnhealthy ? { verdict: 'timed_out', message: previous.message } : { verdict: 'unverified' }),
  };
}
