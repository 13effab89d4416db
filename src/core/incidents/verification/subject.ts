// Finds what a remediation's verification loop measures, from stored records alone.

import { awaitsOtherFault, type Proposal } from '../../../contracts/remediation/remediation.ts';
import { getRollbackId, isVerdictWatched, type Verification } from '../../../contracts/remediation/verification.ts';
import { invertPlan } from '../../execution/inverse.ts';
import type { Subject } from '../../execution/verification/conclude.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas } from '../../platform/store/schemas.ts';
import { loadRemediationContext, type RemediationContext, type RemediationInput } from '../remediation.ts';

/** A remediation with the verification of its fix or, once that has been rolled back, of its rollback. */
export interface VerifiedRemediation extends RemediationContext {
  /** The proposal as the checks see it. */
  measured: Proposal;
  verification: Stored<Verification>;
  /** The measurements since the verdict. They have an item of their own, so that those of the verdict stay as they were. */
  watch: Stored<Verification> | undefined;
}

/** Loads a remediation with its verification. Returns undefined if no plan has started, or the incident was erased. */
export async function loadVerifiedRemediation(
  store: Store,
  input: RemediationInput,
): Promise<VerifiedRemediation | undefined> {
  const { tenant, incident } = input;
  const context = await loadRemediationContext(store, input);
  const proposal = context.proposal.value;
  const isRolledBack = context.remediation.value.outcome === 'rolled_back';
  const key = keys.verification(tenant, incident, isRolledBack ? getRollbackId(proposal.id) : proposal.id);
  const verification = await loadItem(store, schemas.verification, key);
  if (verification === undefined || context.incident.value.erasedAt !== undefined) return undefined;
  const watch = isVerdictWatched(verification.value)
    ? await loadItem(store, schemas.verification, keys.recoveryWatch(tenant, incident, proposal.id))
    : undefined;
  // A request to stop has been carried out by the rollback.
  const measured = isRolledBack ? { ...proposal, plan: invertPlan(proposal.plan), stopRequest: undefined } : proposal;
  return { ...context, measured, verification, watch };
}

/** Whether Mendgate noticed the fix after its incident had closed. Its remediation has ended from the start. */
export const isUnreported = ({ remediation, verification }: VerifiedRemediation): boolean =>
  remediation.value.status === 'ended' && verification.value.phase === 'verifying';

/** Returns the facts that decide what follows a verdict. */
export const toSubject = (records: VerifiedRemediation): Subject => ({
  plan: records.measured.plan,
  stopRequest: records.measured.stopRequest,
  isUnreported: isUnreported(records),
  awaitsOtherFault: awaitsOtherFault(records.remediation.value),
});
