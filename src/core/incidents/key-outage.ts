import type { StepId } from '../../contracts/deployment/wiring.ts';
import { getPollDelay } from '../execution/operations.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { buildRemediationUpdate, loadRemediationContext, type RemediationInput } from './remediation.ts';

/** Lets a plan wait for the signing key, for as long as that takes. Approvers are notified when the wait begins. */
export async function buildWaitForKey(
  store: Store,
  step: StepId,
  input: RemediationInput,
  message: string,
): Promise<ChangeSet<{ branch: 'continue'; waitSeconds: number }>> {
  const { now } = input;
  const context = await loadRemediationContext(store, input);
  const { keyMissingSince, proposal } = context.remediation.value;
  const output = { branch: 'continue', waitSeconds: getPollDelay(keyMissingSince ?? now, now) } as const;
  if (keyMissingSince !== undefined) return { output };
  const announcement = queueAnnouncement(context.incident.value, deriveId(proposal, step, now), {
    at: now,
    event: 'action_required',
    audience: 'approvers',
    news: { type: 'key_missing' },
  });
  return {
    output,
    writes: [...(await buildRemediationUpdate(store, context, now, { keyMissingSince: now })), announcement],
    log: [buildSystemEntry(step, now, 'execution_blocked', proposal, { message })],
  };
}
