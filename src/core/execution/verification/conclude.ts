import { formatDuration } from '../../../contracts/common/time.ts';
import { isReportedFix } from '../../../contracts/incidents/fix-report.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Confirmation, Recovery, Remediation } from '../../../contracts/remediation/remediation.ts';
import { hasLastingEffect, hasRollback, isUndoneByUser, isUserStep } from '../../../contracts/remediation/step.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { hasEndedByItself } from './credit.ts';
import { recheckSeconds } from './schedule.ts';

/** What the workflow does after a verdict. With `mayRecover`, measuring goes on after the remediation has ended. */
export type Conclusion =
  | { next: 'close' | 'roll_back'; update: Partial<Remediation>; mayRecover?: true }
  | { next: 'confirm'; confirmation: Confirmation };

/** Decides what follows any verdict but `pending`. Doubt never writes: only `worse` and `no_effect` roll back. */
export function concludeVerification(plan: Plan, verification: Verification): Conclusion {
  const { verdict, reason, message } = verification;
  switch (verdict) {
    case 'recovered':
      return { next: 'close', update: toRecovered(plan, verification) };
    case 'better':
      if (reason !== 'other_fault') return keep(message, 'it ended part of the problem');
      return { next: 'close', update: { ...toRecovered(plan, verification), outcome: 'kept' }, mayRecover: true };
    case 'no_effect':
      // Nothing shows that a reported fix was made, so nothing says that it stays.
      if (isReportedFix(plan)) return { next: 'close', update: { outcome: 'kept', reason: message } };
      // Waiting for a user to undo it would delay the next fix.
      if (plan.steps.some((step) => isUserStep(step) && hasLastingEffect(step))) return keep(message, 'a user ran it');
      if (plan.steps.some((step) => isUndoneByUser(step) && hasLastingEffect(step)))
        return keep(message, 'only a user can undo it');
      // A second fault can hide the gain of a restored state.
      return plan.isRestore ? keep(message, 'it restored a state that has worked') : rollBack(plan, verification);
    case 'worse':
      return rollBack(plan, verification);
    default: {
      if (reason === 'no_symptom')
        return { next: 'close', update: { outcome: 'unverified', reason: describeUnmeasured(plan, verification) } };
      const notice = `Checks continue for up to ${formatDuration(recheckSeconds)}.`;
      return { next: 'close', update: { outcome: 'unverified', reason: `${message} ${notice}` }, mayRecover: true };
    }
  }
}

/** Returns the outcome of a remediation whose symptoms have ended. */
export function toRecovered(plan: Plan, verification: Verification): Partial<Remediation> {
  const credit = plan.remainingCause === undefined ? 'fixed' : 'mitigated';
  const recovery: Recovery = hasEndedByItself(verification) ? 'unrelated' : credit;
  const note = {
    fixed: '',
    mitigated: ` It is only mitigated: ${plan.remainingCause}.`,
    unrelated: ' The failure did not end when the plan took effect, so it ended for another reason.',
  }[recovery];
  return { outcome: 'recovered', recovery, reason: `${verification.message}${note}` };
}

function describeUnmeasured({ verification: { type } }: Plan, { indicators, message }: Verification): string {
  if (type === 'none') return 'The fix was undone.';
  const lacksChecks = type === 'runbook' && indicators.length === 0;
  return lacksChecks ? 'All steps ran. The runbook has no verification, so review their output.' : message;
}

const keep = (message: string, why: string): Conclusion => ({
  next: 'close',
  update: { outcome: 'kept', reason: `${message} The fix stays, because ${why}.` },
});

function rollBack(plan: Plan, { verdict, message, isRollbackSafe }: Verification): Conclusion {
  // A user is asked to undo their own steps in any case.
  const steps = plan.steps.filter((step) => !isUndoneByUser(step));
  const isDoubtful = !isRollbackSafe && steps.some(hasRollback);
  if (!isDoubtful && !steps.some((step) => step.confirmRollback))
    return { next: 'roll_back', update: { reason: message } };
  const keepChange = { label: 'Keep the change', next: 'close' } as const;
  const warning = isDoubtful ? ' The state before the change may have been worse.' : '';
  const summary = verdict === 'worse' ? 'More fails than before it.' : 'It has not ended the failures.';
  const confirmation: Confirmation = {
    topic: 'rollback offer',
    message: `Roll back the change? ${message}${warning}`,
    chatMessage: `Roll back the change? ${summary}${warning}`,
    approved: { label: 'Roll back', next: 'roll_back' },
    rejected: keepChange,
    expired: keepChange,
  };
  return { next: 'confirm', confirmation };
}
