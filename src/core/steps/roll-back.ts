import * as z from 'zod';
import type { Instant } from '../../contracts/common/time.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { isRestartPlan } from '../../contracts/remediation/step.ts';
import { getRollbackId } from '../../contracts/remediation/verification.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { addPeriod, toSentence } from '../../text/text.ts';
import { acceptAuthorizations } from '../execution/acceptance.ts';
import { askToRollBack } from '../execution/authorization.ts';
import { type Continuation, listRemainingChanges, type RollbackEnd, rollBackNextStep } from '../execution/run-steps.ts';
import { startRollbackVerification } from '../execution/verification/rollback.ts';
import { buildInterruption } from '../incidents/interruptions.ts';
import { buildWaitForKey } from '../incidents/key-outage.ts';
import {
  buildConfirmationWrites,
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
  requireVerification,
} from '../incidents/remediation.ts';
import { assertOwnProposal, refuseUnauthorized } from '../incidents/unauthorized.ts';
import { describeWorkflowFailure } from '../incidents/workflow-state.ts';
import { buildSuspension } from '../learning/suspensions.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

type Output = Continuation | { branch: 'ended' | 'confirm' | 'verify' };

/**
 * Rolls back one step, last first. The workflow repeats this until none is left, and then verifies the rollback. It asks
 * a human if it may not run.
 */
export const rollBack = defineStep({
  id: 'roll-back',
  name: 'Roll back',
  input: z.strictObject({ ...RemediationInput.shape, state: z.unknown() }),
  run: (ports, { state, ...input }): Promise<Output> =>
    advance(ports, input, state).catch(async (error) => {
      await refuseUnauthorized(ports.store, 'roll-back', input, error);
      return { branch: 'ended' };
    }),
});

async function advance(ports: StepPorts<'roll-back'>, input: RemediationInput, state: unknown): Promise<Output> {
  const { tenant, incident, now } = input;
  const { store } = ports;
  const proposal = (await loadRemediationContext(store, input)).proposal.value;
  assertOwnProposal(proposal, input);
  const wait = await acceptAuthorizations(ports, proposal);
  if (wait)
    return commit(store, { tenant, incident }, () => buildWaitForKey(store, 'roll-back', input, wait.unavailable));
  // A step that threw an error has not recorded the failure.
  await commit(store, { tenant, incident }, async () => ({
    output: null,
    writes: await buildSuspension(store, proposal, now),
  }));
  const result = await rollBackNextStep(ports, proposal, now);
  if (result.branch === 'continue') return result;
  if (result.branch === 'ask_user')
    return commit<Output>(store, { tenant, incident }, async () => {
      const latest = await loadRemediationContext(store, input);
      const verification = await loadItem(
        store,
        schemas.verification,
        keys.verification(tenant, incident, proposal.id),
      );
      const summary = `${verification?.value.verdict === 'worse' ? 'The fix made things worse. ' : ''}Only a user can undo it.`;
      const cause = shortenAround(describeWorkflowFailure(state) ?? latest.remediation.value.reason, 1000);
      const confirmation = {
        ...result.confirmation,
        message: `${summary} ${toSentence(cause)}`,
        chatMessage: summary,
      };
      return {
        output: { branch: 'confirm' },
        writes: await buildConfirmationWrites(store, latest, now, confirmation, { reason: cause }),
      };
    });
  if (result.branch === 'interrupted')
    return commit<Output>(store, { tenant, incident }, async () => {
      const latest = await loadRemediationContext(store, input);
      const cause = shortenAround(describeWorkflowFailure(state) ?? latest.remediation.value.reason, 1000);
      const chatMessage = `Roll back the change? The rollback is paused, because ${result.lapse.message}.`;
      const question = { ...askToRollBack(`${chatMessage} ${toSentence(cause)}`), chatMessage };
      return {
        output: { branch: 'confirm' },
        writes: await buildInterruption(store, latest, now, question),
      };
    });
  const hasRemainingChanges = (await listRemainingChanges(store, proposal)).length > 0;
  const isRestart = isRestartPlan(proposal.plan);
  return commit<Output>(store, { tenant, incident, receipt: `rollback-ended#${proposal.id}` }, async () => {
    const latest = await loadRemediationContext(store, input);
    const cause = describeWorkflowFailure(state) ?? latest.remediation.value.reason;
    const outcome = describeOutcome(cause, result, { hasRemainingChanges, isRestart });
    // A rollback restores the fault, and a useless restart only hides it, so an alert that has resolved shows nothing.
    const isFaultBack = (result.undone.length > 0 || isRestart) && latest.incident.value.alerts > 0;
    const entry = buildSystemEntry('roll-back', now, 'rolled_back', proposal.id, {
      operations: result.undone.length,
      message: [...result.undone.map(({ message }) => message), ...(result.problem ? [result.problem] : [])],
      complete: result.problem === undefined && !hasRemainingChanges,
    });
    // A rollback that has failed needs a human at once.
    const first = outcome.outcome === 'rolled_back' ? result.undone[0] : undefined;
    const update: Partial<Remediation> = { ...outcome, ...(first && { status: 'verifying' }) };
    return {
      output: { branch: first ? 'verify' : 'ended' },
      writes: [
        ...(await buildRemediationUpdate(store, latest, now, update, isFaultBack ? { recurredAt: now } : undefined)),
        ...(first ? await buildVerificationStart(store, latest, first.startedAt, now) : []),
      ],
      log: isRestart ? [] : [entry],
    };
  });
}

/** Starts to measure a rollback. Users hear of it now, because its verdict can take minutes. */
async function buildVerificationStart(
  store: Store,
  context: RemediationContext,
  startedAt: Instant,
  now: Instant,
): Promise<Write[]> {
  const { tenant, incident, id } = context.proposal.value;
  const fix = await requireVerification(store, context.proposal.value);
  const key = keys.verification(tenant, incident, getRollbackId(id));
  return [
    createItem(schemas.verification, key, startRollbackVerification(fix.value, startedAt)),
    queueAnnouncement(context.incident.value, id, { at: now, event: 'rolled_back', audience: 'approvers' }),
  ];
}

function describeOutcome(
  cause: string,
  { undone, problem }: RollbackEnd,
  { hasRemainingChanges, isRestart }: { hasRemainingChanges: boolean; isRestart: boolean },
): Pick<Remediation, 'outcome' | 'reason'> {
  const explain = (ending: string) => `${addPeriod(cause)} ${toSentence(ending)}`;
  if (problem !== undefined) return { outcome: 'failed', reason: explain(problem) };
  if (undone.length > 0) return { outcome: 'rolled_back', reason: explain('the plan was rolled back') };
  if (isRestart) return { outcome: 'failed', reason: explain('a restart leaves nothing to roll back') };
  return {
    outcome: 'failed',
    reason: explain(`nothing ${hasRemainingChanges ? 'can be rolled back' : 'was changed'}`),
  };
}
