import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Confirmation, Remediation, Verification } from '../../../contracts/remediation/remediation.ts';
import { recheckNotice } from './recheck.ts';

/** What the workflow does after a verification verdict. */
export type Conclusion =
  | { next: 'close' | 'roll_back'; update: Partial<Remediation>; mayRecover?: true }
  | { next: 'confirm'; confirmation: Confirmation };

/** Decides what follows a verdict. Only evidence of failure starts a rollback; on a timeout, a human is asked once. */
export function concludeVerification({ steps }: Plan, { verdict, message, isExtended }: Verification): Conclusion {
  if (verdict === 'recovered') return { next: 'close', update: { outcome: 'recovered', reason: message } };
  if (verdict === 'not_recovered')
    return steps.some((step) => step.confirmRollback)
      ? { next: 'confirm', confirmation: offerRollback(message) }
      : { next: 'roll_back', update: { reason: message } };
  if (verdict === 'timed_out' && !isExtended && steps.some(({ effect }) => effect === 'reversible'))
    return { next: 'confirm', confirmation: askToKeep(message) };
  if (verdict === 'unverifiable') return { next: 'close', update: { outcome: 'unverified', reason: message } };
  return { next: 'close', update: { outcome: 'unverified', reason: `${message} ${recheckNotice}` }, mayRecover: true };
}

function askToKeep(message: string): Confirmation {
  const keep = { label: 'Keep the change and check again', next: 'verify' } as const;
  return {
    topic: 'verification timeout',
    message: `Keep the change? ${message}`,
    approved: keep,
    rejected: { label: 'Roll back', next: 'roll_back' },
    expired: keep,
  };
}

function offerRollback(message: string): Confirmation {
  const keep = { label: 'Keep the change', next: 'close' } as const;
  return {
    topic: 'rollback offer',
    message: `Roll back the change? ${message}`,
    approved: { label: 'Roll back', next: 'roll_back' },
    rejected: keep,
    expired: keep,
  };
}
