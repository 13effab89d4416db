import { secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { awaitsOtherFault, isHealthyAgain, type Remediation } from '../../contracts/remediation/remediation.ts';
import {
  hasFixFailed,
  haveSymptomsEnded,
  mayHaveHelped,
  type Verification,
} from '../../contracts/remediation/verification.ts';
import { hasFaultReturned } from '../execution/verification/assess.ts';
import { toRecovered } from '../execution/verification/conclude.ts';
import { createCheckContext } from '../execution/verification/context.ts';
import { hasLaterRelease } from '../execution/verification/later-release.ts';
import { checkRecovery, measureAfterRecovery } from '../execution/verification/measure.ts';
import {
  getCheckInterval,
  getTimeUntilCheck,
  getWatchInterval,
  isRechecked,
} from '../execution/verification/schedule.ts';
import { planFollowUp } from '../incidents/follow-up.ts';
import { describeOtherOutage } from '../incidents/other-faults.ts';
import { buildOutcome } from '../incidents/outcome.ts';
import { buildReadingWrites, readTarget } from '../incidents/readings.ts';
import {
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
  requireVerification,
} from '../incidents/remediation.ts';
import { buildNextInvestigation, combine, fromStep, requireIncident, withChanges } from '../incidents/transitions.ts';
import { shareCredit } from '../learning/shared-credit.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

const id = 'recheck-recovery';
type Output = { verdict: 'continue' | 'failed' | 'done'; waitSeconds: number };
const done: Output = { verdict: 'done', waitSeconds: 1 };

/** A metric's window shows a recovery within this time. Later readings would cost queries and show nothing new. */
const metricLagSeconds = 300;

/** The watch begins right after the check that gave the verdict, which it need not repeat. */
const freshSeconds = 15;
const nextVerdicts = {
  recovered: 'continue',
  looks_healthy: 'continue',
  recurred: 'failed',
  kept: 'done',
} as const;

/** A user who closes the incident, or a new investigation, takes over from the fix. */
const isCurrent = ({ status, remediations }: Incident, remediation: string): boolean =>
  status !== 'closed' && remediations.includes(remediation);

/**
 * Checks a fix whose remediation has ended. One that is not verified, or that waits for another fault, is reported as
 * recovered once all symptoms have ended, and a recovered one is watched for a while. It changes
 * nothing in the target, because the plan no longer holds its locks.
 */
export const recheckRecovery = defineStep({
  id,
  name: 'Recheck recovery',
  input: RemediationInput,
  async run(ports, input): Promise<Output> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    if (isHealthyAgain(initial.remediation.value.outcome)) return watchRecovery(ports, input, initial);
    const proposal = initial.proposal.value;
    const previous = (await requireVerification(store, proposal)).value;
    if (!isRechecked(previous, now) || !isCurrent(initial.incident.value, input.remediation)) return done;
    const settings = (await ports.settings.read(tenant, 'recovery')).value;
    const dueInSeconds = getTimeUntilCheck(previous, now);
    if (dueInSeconds > 0) return { verdict: 'continue', waitSeconds: dueInSeconds };
    const checks = createCheckContext(ports, proposal, ports.clock.now(), previous.startedAt);
    const checked = await checkRecovery(checks, initial.incident.value, previous, settings, () =>
      describeOtherOutage(store, initial.incident.value),
    );
    const outcome = getLateOutcome(checked, initial.remediation.value);
    const verification = outcome === undefined ? checked : { ...checked, recheckUntil: undefined };
    const reading = await readTarget(checks, initial.incident.value, isHealthyAgain(outcome));
    // The notification of a recovery names every fix that contributed.
    if (isHealthyAgain(outcome))
      await shareCredit(ports, input, { ...initial.remediation.value, ...toRecovered(proposal.plan, verification) });

    return commit<Output>(store, { tenant, incident, receipt: getStepIdempotencyKey(id, input) }, async () => {
      const stored = await requireVerification(store, proposal);
      const context = await loadRemediationContext(store, input);
      if (!isCurrent(context.incident.value, input.remediation)) return { output: done };
      const { verdict, message } = verification;
      if (reading) verification.readAt = now;
      const writes = [
        updateItem(schemas.verification, stored, verification),
        ...(await buildReadingWrites(store, context.incident.value, reading)),
      ];
      const update = (value: Remediation) => updateItem(schemas.remediation, context.remediation, value);
      // A reason also says what else was tried, and what is still in effect.
      const refresh = <T extends { reason: string }>(item: T): T => ({
        ...item,
        reason: item.reason.replace(stored.value.message, () => message),
      });
      if (outcome === undefined) {
        if (message !== stored.value.message)
          writes.push(
            update(refresh(context.remediation.value)),
            updateItem(schemas.incident, context.incident, refresh(context.incident.value)),
          );
        return {
          output: { verdict: 'continue', waitSeconds: getCheckInterval(proposal.plan, verification) },
          writes,
        };
      }
      const remediation: Remediation = {
        ...context.remediation.value,
        outcome,
        reason: message,
        recovery: undefined,
        verifiedRevision: initial.incident.value.alertRevision ?? 0,
        ...(isHealthyAgain(outcome) && toRecovered(proposal.plan, verification)),
      };
      const detail = { verdict, message, checks: verification.checks };
      const log = [buildSystemEntry(id, now, 'verification_completed', proposal.id, detail)];
      // Alerts that resolved before this verdict must not close the incident.
      const changed = withChanges(context.incident, hasFixFailed(verification) ? { recurredAt: now } : {});
      // What remains after a fix that has helped is diagnosed again, however late that verdict comes.
      const followUp = async (end: { remediations: Remediation[]; reason: string }) =>
        outcome === 'kept' ? planFollowUp(ports, changed.value, end, undefined) : undefined;
      // The fix for the other fault may have ended the incident already.
      const isReported = isHealthyAgain(outcome) && [outcome, 'recovered'].includes(changed.value.status);
      const ending = isReported ? {} : await buildOutcome(store, changed, remediation, now, followUp);
      const output: Output = { verdict: nextVerdicts[outcome], waitSeconds: 1 };
      return { output, ...combine({ writes: [...writes, update(remediation)], log }, ending) };
    });
  },
});

/** Returns the outcome that ends the measuring, if there is one. */
function getLateOutcome(verification: Verification, remediation: Remediation): keyof typeof nextVerdicts | undefined {
  const { verdict, reason } = verification;
  if (haveSymptomsEnded(verification) && reason !== 'other_fault')
    return verdict === 'recovered' ? 'recovered' : 'looks_healthy';
  if (!hasFixFailed(verification)) return undefined;
  if (awaitsOtherFault(remediation) || !mayHaveHelped(verification)) return 'recurred';
  // Another fix that is under way may still end the other symptoms.
  return verification.otherFix === undefined ? 'kept' : undefined;
}

/** Reopens the incident if its problem returns without an alert. The investigation then corrects the verdict. */
async function watchRecovery(
  ports: StepPorts<typeof id>,
  input: RemediationInput,
  { incident, remediation, proposal }: RemediationContext,
): Promise<Output> {
  const { tenant, now } = input;
  const { store } = ports;
  const settings = (await ports.settings.read(tenant, 'recovery')).value;
  const recoveredAt = incident.value.closedAt ?? remediation.value.endedAt ?? now;
  const waitSeconds = getWatchInterval(proposal.value.plan, settings, secondsBetween(recoveredAt, now));
  if (waitSeconds === undefined || !isCurrent(incident.value, input.remediation)) return done;
  const next: Output = { verdict: 'continue', waitSeconds };
  // Until the incident has recovered, its other fixes are at work or a user has to look at it anyway.
  if (!isHealthyAgain(incident.value.status)) return next;
  const checks = createCheckContext(ports, proposal.value, ports.clock.now(), recoveredAt);
  // The watch has an item of its own, so that the measurements of the verdict stay as they were.
  const watchKey = keys.recoveryWatch(tenant, input.incident, proposal.value.id);
  const loadWatch = () => loadItem(store, schemas.verification, watchKey);
  const previous = (await loadWatch()) ?? (await requireVerification(store, proposal.value));
  if (Math.abs(secondsBetween(previous.value.checkedAt, checks.now)) < freshSeconds) return next;
  const watched = await measureAfterRecovery(checks, incident.value, previous.value, waitSeconds);
  // A cluster that cannot be read now may be readable at the next check.
  const hasReturned =
    hasFaultReturned(watched) &&
    hasFaultReturned(watched, await hasLaterRelease(checks, watched, recoveredAt).catch(() => true));
  const isDue = hasReturned || secondsBetween(recoveredAt, now) <= metricLagSeconds;
  const reading = isDue ? await readTarget(checks, incident.value, !hasReturned) : undefined;
  return commit<Output>(store, { tenant, incident: input.incident }, async () => {
    const stored = await requireIncident(store, input);
    const isWatched = isHealthyAgain(stored.value.status) && isCurrent(stored.value, input.remediation);
    const writes = isWatched ? await buildReadingWrites(store, stored.value, reading) : [];
    if (isWatched) writes.push(upsertItem(schemas.verification, watchKey, await loadWatch(), watched));
    if (!hasReturned || !isWatched) return { output: next, writes };
    const changed = withChanges(stored, { recurredAt: now, correction: undefined });
    const restart = { reason: 'the fixed object has a problem again' };
    const investigation = await buildNextInvestigation(store, changed, restart, fromStep(id, now));
    return { output: done, ...combine({ writes }, investigation) };
  });
}
