import * as z from 'zod';
import type { OutboxRow } from '../../contracts/store/items.ts';
import { hasLlm, InvestigationState, type LlmHandover } from '../incidents/llm-state.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Queues one independent workflow execution per remediation through the outbox. */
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
        const storedIncident = await requireInvestigatedIncident(store, input);
        const starts = storedIncident.value.remediations.map(
          (remediation): OutboxRow => ({
            kind: 'start',
            id: deriveId(remediation, 'remediation'),
            tenant,
            incident,
            at: now,
            machine: 'remediation',
            name: remediation,
            input: { tenant, incident, remediation, ...(hasLlm(state) && { llm }) },
          }),
        );
        return {
          output: { started: starts.length },
          writes: starts.map((start) => createItem(schemas.outbox, keys.outbox(tenant, incident, start.id), start)),
          log: [
            buildSystemEntry('start-remediations', now, 'remediations_started', incident, {
              started: starts.map((start) => (start.kind === 'start' ? start.name : '')),
            }),
          ],
        };
      },
    );
  },
});
