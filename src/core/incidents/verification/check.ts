// Makes one check of the verification loop. It reads the targets and sources, and writes nothing.

import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Reading } from '../../../contracts/incidents/reading.ts';
import { isHealthyAgain } from '../../../contracts/remediation/remediation.ts';
import {
  hasFixFailed,
  haveSymptomsEnded,
  isVerdictWatched,
  type Verification,
} from '../../../contracts/remediation/verification.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { type CheckContext, createCheckContext } from '../../execution/verification/context.ts';
import { hasLaterRelease } from '../../execution/verification/later-release.ts';
import { checkRecovery, measureAfterVerdict } from '../../execution/verification/measure.ts';
import { hasFailureEnded, overturn } from '../../execution/verification/overturn.ts';
import { changesCluster } from '../../execution/verification/readers/kubernetes/targets.ts';
import { inspect } from '../../execution/verification/readers/round.ts';
import { assessRelapse } from '../../execution/verification/relapse.ts';
import { isReadingDue, isWatchReadingDue } from '../../execution/verification/schedule.ts';
import { wasUndone } from '../../learning/fixes.ts';
import { describeOtherOutage } from '../other-faults.ts';
import { readTarget } from '../readings.ts';
import type { VerifiedRemediation } from './subject.ts';

/** The result of a check. */
export interface Check {
  /** With the verdict of the check, and still with the phase in which it was made. */
  verification: Verification;
  /** Set while a verdict stands. Only these measurements are new then. */
  watch?: Verification;
  reading?: Reading | undefined;
}

/** Measures a fix or a rollback, and has the measurements assessed. */
export async function runCheck(
  ports: CheckContext['ports'],
  records: VerifiedRemediation,
  settings: RecoverySettings,
): Promise<Check> {
  const { measured, incident } = records;
  const previous = records.verification.value;
  // A step's own time stays the same across retries, and measurements must have the time at which they were taken.
  const now = ports.clock.now();
  if (isVerdictWatched(previous))
    return checkVerdict(createCheckContext(ports, measured, now, previous.checkedAt), records, settings);
  const context = createCheckContext(ports, measured, now, previous.startedAt);
  const verification = await checkRecovery(context, incident.value, previous, settings, () =>
    describeOtherOutage(ports.store, incident.value),
  );
  if (await failsWithoutFix(context, records, verification).catch(() => false)) {
    const message = 'Not verified: a later change took the fix back, and the service fails.';
    const reading = await readTarget(context, incident.value, false);
    return { verification: { ...verification, verdict: 'unverified', reason: 'reintroduced', message }, reading };
  }
  const reading = isReadingDue(previous, verification)
    ? await readTarget(context, incident.value, haveSymptomsEnded(verification))
    : undefined;
  return { verification: reading ? { ...verification, readAt: now } : verification, reading };
}

/** Whether the service fails without the fix, which a release has overwritten. What is left of a harmful fix is rolled back. */
async function failsWithoutFix(
  context: CheckContext,
  { remediation }: VerifiedRemediation,
  verification: Verification,
) {
  const { verdict, reason, isRollback, startedAt } = verification;
  // A user's next attempt replaces their own fix on purpose.
  if (isRollback || remediation.value.source.type === 'report') return false;
  const isFailing = verdict === 'still_failing' || reason === 'disturbed';
  return isFailing && (await isFixUndone(context)) && hasLaterRelease(context, verification, startedAt);
}

async function checkVerdict(
  context: CheckContext,
  records: VerifiedRemediation,
  settings: RecoverySettings,
): Promise<Check> {
  const incident = records.incident.value;
  const concluded = records.verification.value;
  const watch = await measureAfterVerdict(context, incident, records.watch?.value ?? concluded, settings);
  const review = hasFixFailed(concluded) ? reviewFailure : reviewRecovery;
  // A target that cannot be read now may be readable at the next check.
  const verification = await review(context, concluded, watch).catch(() => undefined);
  if (verification) return { verification, reading: await readTarget(context, incident, hasFixFailed(concluded)) };
  const isDue = isHealthyAgain(incident.status) && isWatchReadingDue(watch);
  const reading = isDue ? await readTarget(context, incident, true) : undefined;
  return { verification: concluded, watch: reading ? { ...watch, readAt: context.now } : watch, reading };
}

/** Returns the verification with its new verdict, or undefined while the old one stands. */
type Review = (
  context: CheckContext,
  concluded: Verification,
  watch: Verification,
) => Promise<Verification | undefined>;

/** A later change that brings the fault back is no failure of the fix. */
const reviewRecovery: Review = async (context, concluded, watch) => {
  const relapse = assessRelapse(watch);
  if (relapse === undefined) return undefined;
  const reintroduced = { ...concluded, reason: 'reintroduced' } as const;
  if (await isFixUndone(context)) return reintroduced;
  if (await hasLaterRelease(context, watch, concluded.checkedAt)) return assessRelapse(watch, true) && reintroduced;
  return { ...watch, ...relapse };
};

/** A later change that ends the failure leaves the verdict on this fix as it is. */
const reviewFailure: Review = async (context, concluded, watch) => {
  if (!hasFailureEnded(watch) || (await isFixUndone(context))) return undefined;
  if (await hasLaterRelease(context, watch, concluded.checkedAt)) return undefined;
  return overturn(watch, 'the failure ended soon after the verdict "Still failing", without another fix');
};

async function isFixUndone(context: CheckContext): Promise<boolean> {
  const { plan } = context.proposal;
  if (plan.verification.type === 'aws') return wasUndone(plan, createClusterState(await context.readAwsState()));
  return changesCluster(plan) && inspect(context, plan.target, (cluster) => wasUndone(plan, cluster));
}
