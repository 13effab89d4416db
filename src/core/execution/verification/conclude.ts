import { formatDuration } from '../../../contracts/common/time.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Confirmation, Recovery, Remediation } from '../../../contracts/remediation/remediation.ts';
import { hasRollback, isUndoneByUser } from '../../../contracts/remediation/step.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { mayBeMasked } from '../../../contracts/remediation/verification.ts';
import { hasEndedByItself } from './credit.ts';
import { recheckSeconds } from './schedule.ts';

/** What the workflow does after a verdict. With `mayRecover`, measuring goes on after the remediation has ended. */
export type Conclusion =
  | { next: 'close' | 'roll_back'; update: Partial<Remediation>; mayRecover?: true }
  | { next: 'confirm'; confirmation: Confirmation };

/** Decides what follows a final verdict. Doubt never writes: only `worse` rolls back. */
export function concludeVerification(plan: Plan, verification: Verification): Conclusion {
  const { verdict, reason, message } = verification;
  switch (verdict) {
    case 'recovered':
    case 'looks_healthy':
      if (reason !== 'other_fault') return { next: 'close', update: toRecovered(plan, verification) };
      return { next: 'close', update: { ...toRecovered(plan, verification), outcome: 'kept' }, mayRecover: true };
    case 'still_failing':
      // A later plan can undo any other step, but only this one can run a runbook's own rollback commands.
      if (plan.steps.some((step) => step.type === 'runbook.step' && hasRollback(step)) && !mayBeMasked(verification))
        return offerRollback(message, 'It has not ended the failures.');
      return { next: 'close', update: { outcome: 'kept', reason: message } };
    case 'worse':
      return rollBack(plan, verification);
    default: {
      if (reason === 'unmeasured')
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
  const outcome = verification.verdict === 'recovered' ? 'recovered' : 'looks_healthy';
  return { outcome, recovery, reason: `${verification.message}${note}` };
}

function describeUnmeasured({ verification: { type } }: Plan, { indicators, message }: Verification): string {
  const lacksChecks = type === 'runbook' && indicators.length === 0;
  return lacksChecks ? 'All steps ran. The runbook has no verification, so review their output.' : message;
}

function rollBack(plan: Plan, { message }: Verification): Conclusion {
  // A user is asked to undo their own steps in any case.
  const steps = plan.steps.filter((step) => !isUndoneByUser(step));
  if (!steps.some((step) => step.confirmRollback)) return { next: 'roll_back', update: { reason: message } };
  return offerRollback(message, 'More fails than before it.');
}

function offerRollback(message: string, summary: string): Conclusion {
  const keepChange = { label: 'Keep the change', next: 'close' } as const;
  const confirmation: Confirmation = {
    topic: 'rollback offer',
    message: `Roll back the change? ${message}`,
    chatMessage: `Roll back the change? ${summary}`,
    approved: { label: 'Roll back', next: 'roll_back' },
    rejected: keepChange,
    expired: keepChange,
  };
  return { next: 'confirm', confirmation };
}
