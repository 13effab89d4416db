// What an overview says about the verdict on a fix. A verdict's own message can quote logs, so only users get it.

import { isHealthyAgain } from '../../../contracts/remediation/remediation.ts';
import type { Assessment } from '../../../contracts/remediation/verification.ts';
import { formatDuration } from '../../../views/common/time.ts';
import { measuresWork, noWorkMeasured } from '../../execution/verification/messages.ts';
import { listCurrentPlans, type OverviewFacts } from './facts.ts';

const confirmationNeed =
  'To confirm a recovery, Mendgate needs to see requests fail before a fix, and enough of them succeed after it.';

/** Says what a verification that goes on is waiting for, and when its verdict is expected. */
export function describeWait({ canQuote }: OverviewFacts, { verdict, message, expectedSeconds }: Assessment): string {
  const expected = expectedSeconds && `A verdict is expected in ${formatDuration(expectedSeconds)}.`;
  return [canQuote ? message : verdict === 'looks_healthy' && confirmationNeed, expected].filter(Boolean).join(' ');
}

/** A statement about a recovery, and the plan that it follows. That is absent if no plan was verified. */
export interface Confirmation {
  text: string;
  proposal: string | undefined;
}

/** Says once what confirmed the recovery of an incident, or what would have, however many fixes it had. */
export function describeConfirmation(facts: OverviewFacts): Confirmation | undefined {
  const { status } = facts.incident;
  if (!isHealthyAgain(status)) return undefined;
  const { proposal, verification } =
    listCurrentPlans(facts)
      .map(({ proposal: { id } }) => ({ proposal: id, verification: facts.verifications.get(id) }))
      .findLast((item) => item.verification?.verdict === status && item.verification.reason === undefined) ?? {};
  if (facts.canQuote && verification) return { text: verification.message, proposal };
  if (status === 'recovered') return undefined;
  return { text: verification && !measuresWork(verification.indicators) ? noWorkMeasured : confirmationNeed, proposal };
}
