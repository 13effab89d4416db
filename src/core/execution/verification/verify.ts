import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Precondition } from '../../../contracts/remediation/plan.ts';
import type { Verification } from '../../../contracts/remediation/remediation.ts';
import type { revalidatePrecondition } from '../../diagnosis/engine/revalidate.ts';
import { checkRecovery, type RecoveryCheck } from './check.ts';

/** Without this cap, a failure that recurs every few weeks would be verified for months. */
const maxExtendedWindowSeconds = 3600;
/** Keeps an execution below the Step Functions limit of 25,000 history events. */
const maxChecksPerWindow = 200;

/**
 * Returns the seconds for which a workload must stay healthy. Intermittent failures extend the window, up to one hour.
 */
export const getStabilityWindow = (settings: RecoverySettings, longestGapSeconds: number): number =>
  Math.max(settings.stabilityWindowSeconds, Math.min(settings.gapFactor * longestGapSeconds, maxExtendedWindowSeconds));

/** Returns the whole seconds between checks: the configured interval, or more for a long window. */
export const getCheckInterval = (settings: RecoverySettings, verification: Pick<Verification, 'baseline'>): number =>
  Math.max(
    settings.checkIntervalSeconds,
    Math.ceil(getStabilityWindow(settings, verification.baseline.longestGapSeconds) / maxChecksPerWindow),
  );

/**
 * Runs one recovery check and updates the verification state.
 *
 * Recovery requires every check to pass for a full stability window, and an evidence gap restarts the window. A final
 * verdict never changes. A degraded workload in the same namespace does not end verification early, but results in
 * `not_recovered` at the deadline.
 */
export function updateVerification(options: {
  previous: Verification;
  record: ClusterStateRecord;
  precondition: Precondition;
  revalidation: ReturnType<typeof revalidatePrecondition>;
  settings: RecoverySettings;
  now: Instant;
}): Verification {
  const { previous, settings, now } = options;
  if (previous.verdict !== 'verifying') return previous;
  const { baseline, executedAt } = previous;
  const check = checkRecovery({
    record: options.record,
    precondition: options.precondition,
    baseline,
    revalidation: options.revalidation,
    ranAt: executedAt,
  });
  const window = getStabilityWindow(settings, baseline.longestGapSeconds);
  const next: Verification = {
    baseline,
    executedAt,
    restarts: {},
    checks: previous.checks + 1,
    verdict: 'verifying',
    message: '',
  };
  const stableSince = check.is === 'passed' ? getStableSince(previous, check, now) : undefined;
  if (check.is === 'passed' && stableSince !== undefined) {
    const stableSeconds = secondsBetween(stableSince, now);
    const verification: Verification = { ...next, stableSince, restarts: check.restarts };
    if (stableSeconds >= window)
      return {
        ...verification,
        verdict: 'recovered',
        message: `Recovered: all checks passed for ${formatSeconds(stableSeconds)} (${formatSeconds(window)} required).${getRecurrenceWarning(baseline.longestGapSeconds, window)}`,
      };
    next.stableSince = stableSince;
    next.restarts = check.restarts;
    next.message = `All checks have passed for ${formatSeconds(stableSeconds)} of ${formatSeconds(window)}.`;
  } else next.message = describeCheck(check);
  if (check.is === 'failed' && check.recurred)
    return { ...next, verdict: 'not_recovered', message: `Not recovered: ${check.message}.` };
  // Allow at least two windows, so that an extended window can complete before the deadline.
  if (now >= addSeconds(executedAt, Math.max(settings.deadlineSeconds, 2 * window))) {
    if (check.is === 'failed' && check.targetHealthy) {
      const { kind, name } = options.precondition.object;
      const message = `Not recovered in time, although ${kind} ${name} was healthy at the last check: ${check.message}. Manual review is required.`;
      return { ...next, verdict: 'not_recovered', message };
    }
    return { ...next, verdict: 'not_recovered', message: `Not recovered in time. Last check: ${next.message}` };
  }
  return next;
}

/** Returns the start of the stable period. A restart, a replaced pod or a readiness change resets it. */
function getStableSince(previous: Verification, check: RecoveryCheck & { is: 'passed' }, now: Instant): Instant {
  const since = previous.stableSince;
  if (since === undefined) return now;
  const before = Object.entries(previous.restarts);
  const isUnchanged =
    before.length === Object.keys(check.restarts).length &&
    before.every(([pod, restarts]) => check.restarts[pod] === restarts);
  return isUnchanged && (check.steadySince === undefined || check.steadySince <= since) ? since : now;
}

function describeCheck(check: RecoveryCheck): string {
  if (check.is === 'passed') return '';
  return check.is === 'unknown'
    ? `Could not verify recovery: ${check.message}.`
    : `Not recovered yet: ${check.message}.`;
}

/** Warns if the failure recurs less often than the window covers, as with a slow memory leak. */
const getRecurrenceWarning = (gap: number, window: number): string =>
  gap <= window
    ? ''
    : ` The problem previously recurred after ${Math.round(gap / 3600)} h, so check again after that time.`;

const formatSeconds = (seconds: number): string => `${Math.round(seconds * 10) / 10} s`;
