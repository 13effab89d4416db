import * as z from 'zod';
import { splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import { isHealthyAgain, type Remediation } from '../../contracts/remediation/remediation.ts';
import { addPeriod } from '../../text/text.ts';
import { withdrawApprovalRequests } from '../approvals/outbox.ts';
import { type Continuation, listRemainingChanges } from '../execution/run-steps.ts';
import { buildRunbookFallback } from '../incidents/fallback.ts';
import { planFollowUp, wasTakenBack } from '../incidents/follow-up.ts';
import { LlmHandover } from '../incidents/llm-state.ts';
import { buildOutcome } from '../incidents/outcome.ts';
import { RemediationInput } from '../incidents/remediation.ts';
import { combine, fromStep, requireIncident, withChanges } from '../incidents/transitions.ts';
import { describeWorkflowFailure } from '../incidents/workflow-state.ts';
import { loadExhaustedFixes, withdrawFixes } from '../learning/exhausted-fixes.ts';
import { shareCredit } from '../learning/shared-credit.ts';
import { mergeFindings } from '../planning/merge-findings.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { trackTemporaryChanges } from '../temporary-changes/track.ts';
import { defineStep, type StepPorts } from './step.ts';

/** The workflow's state if the last attempt allowed another. */
const RetryState = z.object({ learning: z.object({ result: z.object({ branch: z.literal('retry') }) }) });
const LlmState = z.object({ llm: LlmHandover });

/**
 * Ends a remediation with its recorded outcome. Also ends the incident if this was its last remediation. `continue` means
 * that its verification goes on.
 */
export const closeRemediation = defineStep({
  id: 'close-remediation',
  name: 'Close remediation',
  input: z.strictObject({ ...RemediationInput.shape, state: z.unknown() }),
  async run(ports, { state, ...input }): Promise<Continuation | { branch: 'done' }> {
    const { store } = ports;
    const { tenant, incident } = input;
    // The notification of a recovery names every fix that contributed, so they get their credit first.
    await shareCredit(ports, input);
    await trackTemporaryChanges(store, input, fromStep('close-remediation', input.now));
    // The workflow passes here again after a late verdict, which the verification has already applied to the incident.
    const scope = { tenant, incident, receipt: `close-remediation#${input.remediation}` };
    const proposal = await commit(store, scope, () => buildClosing(ports, input, state));
    if (proposal === null || describeWorkflowFailure(state) !== undefined) return { branch: 'done' };
    const verification = await loadItem(store, schemas.verification, keys.verification(tenant, incident, proposal));
    return verification?.value.phase === 'watching' ? { branch: 'continue', waitSeconds: 1 } : { branch: 'done' };
  },
});

/** Its output is the ID of the last proposal. That is null if the search for an unreported fix has failed. */
async function buildClosing(
  ports: StepPorts<'close-remediation'>,
  input: RemediationInput,
  state: unknown,
): Promise<ChangeSet<string | null>> {
  const { store } = ports;
  const { tenant, incident, now } = input;
  const before = await loadItem(store, schemas.remediation, keys.remediation(tenant, incident, input.remediation));
  if (before === undefined) return { output: null };
  const storedIncident = await loadRevisedIncident(ports, input, before.value);
  // An outcome that is still pending means that an earlier step failed permanently.
  const failed = before.value.outcome === 'pending';
  const ended: Remediation = {
    ...before.value,
    status: 'ended',
    endedAt: before.value.endedAt ?? now,
    ...(failed && { outcome: 'failed' as const, reason: describeWorkflowFailure(state) ?? before.value.reason }),
  };
  if (before.value.status !== 'ended' && !isHealthyAgain(ended.outcome) && ended.outcome !== 'undone')
    ended.reason = await appendRemainingChanges(store, ended);
  const log = [
    buildSystemEntry('close-remediation', now, 'remediation_closed', ended.id, {
      outcome: isHealthyAgain(ended.outcome) && ended.recovery === 'mitigated' ? 'mitigated' : ended.outcome,
      reason: ended.reason,
    }),
  ];
  const writes = [
    updateItem(schemas.remediation, before, ended),
    ...(await withdrawApprovalRequests(store, { tenant, incident, remediation: ended.id, now })),
  ];
  // The remediation was withdrawn when its incident was closed or investigated again.
  if (before.value.status === 'ended') return { output: ended.proposal, writes, log };
  const canRetry = RetryState.safeParse(state).success;
  const fallback = canRetry ? await buildRunbookFallback(store, storedIncident, ended, now) : undefined;
  const llm = LlmState.safeParse(state).data?.llm;
  const outcome =
    fallback ??
    (await buildOutcome(store, storedIncident, ended, now, (ending) =>
      planFollowUp(ports, storedIncident.value, ending, llm),
    ));
  return { output: ended.proposal, ...combine({ writes, log }, outcome) };
}

/** Whoever takes over after several failed fixes should see what those have shown. */
async function loadRevisedIncident(
  ports: StepPorts<'close-remediation'>,
  input: RemediationInput,
  { outcome }: Remediation,
) {
  const stored = await requireIncident(ports.store, input);
  const { diagnosis } = stored.value;
  if (diagnosis === undefined || !['rolled_back', 'failed', 'kept'].includes(outcome)) return stored;
  const separate = splitFindings(diagnosis.findings);
  const exhausted = await loadExhaustedFixes(ports, stored.value, separate, input.now);
  const { findings } = withdrawFixes({ findings: separate }, exhausted);
  return withChanges(stored, { diagnosis: { ...diagnosis, findings: mergeFindings(findings) } });
}

/** However a plan ends, whoever takes over must know what it left behind. */
async function appendRemainingChanges(store: Store, remediation: Remediation): Promise<string> {
  const { tenant, incident, proposal, reason } = remediation;
  const stored = await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal));
  const remaining = stored === undefined ? [] : await listRemainingChanges(store, stored.value);
  const isTakenBack = await wasTakenBack(store, remediation);
  if (remaining.length <= Number(isTakenBack)) return reason;
  return `${addPeriod(reason)} ${isTakenBack ? 'Some of these may remain' : 'Still in effect'}: ${remaining.join(', ')}.`;
}
