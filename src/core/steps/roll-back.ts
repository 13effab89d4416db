import * as z from 'zod';
import { addPeriod, toSentence, truncateText } from '../../contracts/common/text.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { isRestartPlan } from '../../contracts/remediation/step.ts';
import { askToRollBack } from '../execution/authorization.ts';
import { type Continuation, listRemainingChanges, type RollbackEnd, rollBackNextStep } from '../execution/run-steps.ts';
import { buildInterruption } from '../incidents/interruptions.ts';
import {
  buildConfirmationWrites,
  buildRemediationUpdate,
  loadRemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { describeWorkflowFailure } from '../incidents/workflow-state.ts';
import { buildSuspension } from '../learning/suspensions.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

type Output = Continuation | { verdict: 'ended' | 'confirm' };

/** Rolls back one step, last first. The workflow repeats this until none is left. It asks a human if it may not run. */
export const rollBack = defineStep({
  id: 'roll-back',
  name: 'Roll back',
  input: z.strictObject({ ...RemediationInput.shape, state: z.unknown() }),
  async run(ports, { state, ...input }): Promise<Output> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const proposal = (await loadRemediationContext(store, input)).proposal.value;
    // A step that threw an error has not recorded the failure.
    await commit(store, { tenant, incident }, async () => ({
      output: null,
      writes: await buildSuspension(store, proposal),
    }));
    const result = await rollBackNextStep(ports, proposal, now);
    if (result.verdict === 'continue') return result;
    if (result.verdict === 'ask_user')
      return commit<Output>(store, { tenant, incident }, async () => {
        const latest = await loadRemediationContext(store, input);
        const verification = await loadItem(
          store,
          schemas.verification,
          keys.verification(tenant, incident, proposal.id),
        );
        const summary = `${verification?.value.verdict === 'worse' ? 'The fix made things worse. ' : ''}Only a user can undo it.`;
        const cause = truncateText(describeWorkflowFailure(state) ?? latest.remediation.value.reason, 1000);
        const confirmation = {
          ...result.confirmation,
          message: `${summary} ${toSentence(cause)}`,
          chatMessage: summary,
        };
        return {
          output: { verdict: 'confirm' },
          writes: await buildConfirmationWrites(store, latest, now, confirmation, cause),
        };
      });
    if (result.verdict === 'interrupted')
      return commit<Output>(store, { tenant, incident }, async () => {
        const latest = await loadRemediationContext(store, input);
        const cause = truncateText(describeWorkflowFailure(state) ?? latest.remediation.value.reason, 1000);
        const chatMessage = `Roll back the change? The rollback is paused, because ${result.lapse.message}.`;
        const question = { ...askToRollBack(`${chatMessage} ${toSentence(cause)}`), chatMessage };
        return {
          output: { verdict: 'confirm' },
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
        message: result.problem === undefined ? result.undone : [...result.undone, result.problem],
        complete: result.problem === undefined && !hasRemainingChanges,
      });
      return {
        output: { verdict: 'ended' },
        writes: await buildRemediationUpdate(
          store,
          latest,
          now,
          outcome,
          isFaultBack ? { recurredAt: now } : undefined,
        ),
        log: isRestart ? [] : [entry],
      };
    });
  },
});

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
