import * as z from 'zod';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { findEndingAfterFix } from '../incidents/ended-failure.ts';
import { InvestigationState } from '../incidents/llm-state.ts';
import { concludesNoAction } from '../incidents/no-action.ts';
import { buildFollowUpRow } from '../incidents/past-incidents.ts';
import { buildEnding, combine, fromStep, isInvestigatedBy, requireIncident } from '../incidents/transitions.ts';
import { describeWorkflowFailure, StepInput } from '../incidents/workflow-state.ts';
import { commit } from '../platform/store/commit.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Escalates an incident when there is no plan, evidence is unavailable or a step has failed permanently. If there is no
 * plan because nothing needs doing, the incident says that instead. If an earlier fix has worked after all, it ends.
 */
export const escalateIncident = defineStep({
  id: 'escalate-incident',
  name: 'Escalate incident',
  input: z.strictObject({ ...StepInput.shape, state: InvestigationState.default({}) }),
  async run(ports, input) {
    const { store } = ports;
    const { tenant, incident, now } = input;
    const { followUp, question } = input.state;
    const receipt = getStepIdempotencyKey('escalate-incident', input);
    return commit<{ status: 'escalated' | 'obsolete' }>(store, { tenant, incident, receipt }, async () => {
      const stored = await requireIncident(store, input);
      // A failure to plan the fix from a question leaves the incident as it was.
      if (question !== undefined || !isInvestigatedBy(stored.value, input.execution))
        return { output: { status: 'obsolete' } };
      const failure = describeWorkflowFailure(input.state);
      const latest: StatusReason[] =
        failure === undefined ? stored.value.reasons : [{ type: 'workflow_failed', error: failure, isFromStep: true }];
      const reasons: StatusReason[] = followUp ? [{ type: 'follow_up' }, ...latest] : latest;
      const needsNoAction = failure === undefined && concludesNoAction(stored.value);
      const afterFix = failure === undefined ? await findEndingAfterFix(store, stored.value, reasons, now) : undefined;
      const ending = await buildEnding(
        store,
        stored,
        afterFix ?? { status: 'escalated', reasons, needsNoAction },
        fromStep('escalate-incident', now),
      );
      const writes = [buildFollowUpRow('summarize', stored.value, now)];
      if (followUp) writes.push(buildFollowUpRow('index', stored.value, now));
      // A step that fails permanently would fail again, so only the next alert restarts that investigation.
      if (afterFix || ((stored.value.dirty || stored.value.hasGroupedAlerts) && failure === undefined))
        writes.push(await queueReconciliation(store, input));
      return { output: { status: 'escalated' }, ...combine(ending, { writes }) };
    });
  },
});
