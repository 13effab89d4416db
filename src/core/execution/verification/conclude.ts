// What follows a check, given its verdict and the phase of the verification. Doubt never writes: only `worse` rolls back.

import { addSeconds } from '../../../contracts/common/time.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Confirmation, Recovery, Remediation, StopRequest } from '../../../contracts/remediation/remediation.ts';
import { hasRollback, isUndoneByUser } from '../../../contracts/remediation/step.ts';
import {
  hasFixFailed,
  haveSymptomsEnded,
  isStillMeasured,
  isVerdictWatched,
  mayBeMasked,
  mayHaveHelped,
  type Verification,
} from '../../../contracts/remediation/verification.ts';
import { reportedFixActionId } from '../../../views/incidents/fix-report.ts';
import { hasEndedByItself } from './credit.ts';
import { canWatch } from './measure.ts';
import { recheckSeconds } from './schedule.ts';

/** What a verification is about, as far as that decides what follows a verdict. */
export interface Subject {
  plan: Plan;
  /** Set if an approver has asked to end the verification. */
  stopRequest?: StopRequest | undefined;
  /** Set if Mendgate noticed the fix after its incident had closed. Whatever the verdict, that change stays. */
  isUnreported?: boolean;
  /** Set if its symptoms had ended, and only another fault remained. */
  awaitsOtherFault?: boolean;
}

/** What the workflow does next. `close` also learns from the verdict. */
type Next = { next: 'continue' | 'close' | 'roll_back' } | { next: 'confirm'; confirmation: Confirmation };

/** The next phase and what goes with it. `update` is the result for the remediation, and is set with each new verdict. */
export type Conclusion = Next & Pick<Verification, 'phase' | 'recheckUntil'> & { update?: Partial<Remediation> };

const ended = { phase: 'ended', recheckUntil: undefined } as const;

/** Decides what follows a check. `verification` has the verdict of the check, and the phase in which it was made. */
export function concludeVerification(subject: Subject, verification: Verification): Conclusion {
  const { phase, verdict, isRollback } = verification;
  if (phase === 'watching') return concludeWatch(subject, verification);
  // The next fix must not wait for a rollback that looks healthy to be confirmed.
  if (isRollback && verdict !== 'pending' && !subject.stopRequest) return { next: 'close', ...ended, update: {} };
  if (isStillMeasured(verification)) return { next: 'continue', phase };
  if (subject.stopRequest) return concludeStop(subject.plan, subject.stopRequest, verification);
  return subject.isUnreported
    ? concludeUnreportedFix(subject.plan, verification)
    : concludeFix(subject.plan, verification);
}

function concludeFix(plan: Plan, verification: Verification): Conclusion {
  const { verdict, reason, message, checkedAt } = verification;
  const recheck = { phase: 'watching', recheckUntil: addSeconds(checkedAt, recheckSeconds) } as const;
  switch (verdict) {
    case 'recovered':
    case 'looks_healthy':
      if (reason !== 'other_fault') return { next: 'close', ...recover(plan, verification) };
      return { next: 'close', ...recheck, update: { ...toRecovered(plan, verification), outcome: 'kept' } };
    case 'still_failing':
      // A later plan can undo any other step, but only this one can run a runbook's own rollback commands.
      if (plan.steps.some((step) => step.type === 'runbook.step' && hasRollback(step)) && !mayBeMasked(verification))
        return offerRollback(message, 'It has not ended the failures.');
      return { next: 'close', ...watchVerdict(verification), update: { outcome: 'kept', reason: message } };
    case 'worse':
      return rollBack(plan, verification);
    default: {
      if (reason === 'reintroduced')
        return { next: 'close', ...ended, update: { outcome: 'unverified', reason: message } };
      if (reason === 'unmeasured')
        return {
          next: 'close',
          ...ended,
          update: { outcome: 'unverified', reason: describeUnmeasured(plan, verification) },
        };
      return { next: 'close', ...recheck, update: { outcome: 'unverified', reason: message } };
    }
  }
}

/** A fix that looks healthy and is kept ends under that name. */
function concludeStop(plan: Plan, { type }: StopRequest, verification: Verification): Conclusion {
  const { verdict, message: reason } = verification;
  if (type === 'roll_back') return { next: 'roll_back', ...ended, update: { reason } };
  if (verdict === 'looks_healthy') return { next: 'close', ...recover(plan, verification) };
  return { next: 'close', ...ended, update: { outcome: 'unverified', reason } };
}

function concludeUnreportedFix(plan: Plan, verification: Verification): Conclusion {
  if (haveSymptomsEnded(verification)) return { next: 'close', ...recover(plan, verification) };
  const outcome = hasFixFailed(verification) ? 'kept' : 'unverified';
  return { next: 'close', ...ended, update: { outcome, reason: verification.message } };
}

/** The plan no longer holds its locks, so a late verdict changes nothing in the target. */
function concludeWatch({ plan, awaitsOtherFault }: Subject, verification: Verification): Conclusion {
  const { reason, message, otherFix, recheckUntil } = verification;
  const watch = { next: 'continue', phase: 'watching', recheckUntil } as const;
  const fail = (outcome: 'recurred' | 'kept'): Conclusion => ({
    next: 'close',
    ...ended,
    update: { outcome, reason: message, ...(outcome === 'kept' && { recovery: undefined }) },
  });
  if (reason === 'reintroduced') return { next: 'close', ...ended, update: {} };
  if (reason === 'overturned') return { next: 'close', ...ended, update: { outcome: 'unverified', reason: message } };
  if (isVerdictWatched(verification)) return reason === 'relapse' ? fail('recurred') : watch;
  // A late recovery is not learned from, because something else may have caused it.
  if (haveSymptomsEnded(verification) && reason !== 'other_fault')
    return { next: 'continue', ...recover(plan, verification) };
  if (!hasFixFailed(verification)) return watch;
  if (awaitsOtherFault || !mayHaveHelped(verification)) return fail('recurred');
  // Another fix that is under way may still end the other symptoms.
  return otherFix === undefined ? fail('kept') : watch;
}

const watchVerdict = (verification: Verification) =>
  ({ phase: canWatch(verification) ? 'watching' : 'ended', recheckUntil: undefined }) as const;

const recover = (plan: Plan, verification: Verification): Omit<Conclusion, 'next'> => ({
  ...watchVerdict(verification),
  update: toRecovered(plan, verification),
});

/** Returns the outcome of a remediation whose symptoms have ended. */
function toRecovered(plan: Plan, verification: Verification): Partial<Remediation> {
  const credit = plan.remainingCause === undefined ? 'fixed' : 'mitigated';
  const recovery: Recovery = hasEndedByItself(verification, plan.action.id === reportedFixActionId)
    ? 'unrelated'
    : credit;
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
  if (steps.some((step) => step.confirmRollback)) return offerRollback(message, 'More fails than before it.');
  return { next: 'roll_back', ...ended, update: { reason: message } };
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
  return { next: 'confirm', confirmation, ...ended, update: {} };
}
