import * as z from 'zod';
import { hasLlm, InvestigationState, type LlmHandover } from '../incidents/llm-state.ts';
import { queueRemediation } from '../incidents/planned-incident.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { queueFollowUp } from '../platform/store/outbox.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Queues one independent workflow execution per remediation. If the model was not needed, its triage follows the plans. */
export const startRemediations = defineStep({
  id: 'start-remediations',
  name: 'Start remediations',
  input: z.strictObject({ ...StepInput.shape, state: InvestigationState.default({}) }),
  async run({ store }, input) {
    const { tenant, incident, now, state } = input;
    const llm = {} satisfies LlmHandover;
    return commit<{ started: number }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('start-remediations', input) },
      async () => {
        const record = (await requireInvestigatedIncident(store, input)).value;
        const started = record.remediations;
        return {
          output: { started: started.length },
          writes: [
            ...started.map((remediation) => queueRemediation(record, remediation, now, hasLlm(state) ? { llm } : {})),
            ...(state.conversation?.result?.status === 'unneeded'
              ? [queueFollowUp('summarize', { tenant, incident, at: now }, input.execution)]
              : []),
          ],
          log: [buildSystemEntry('start-remediations', now, 'remediations_started', incident, { started })],
        };
      },
    );
  },
});
