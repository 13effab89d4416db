import * as z from 'zod';
import { buildFollowUpRow } from '../incidents/history.ts';
import { describeWorkflowFailure, StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { deleteItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Escalates an incident when there is no plan, evidence is unavailable or a step has failed permanently. */
export const escalateIncident = defineStep({
  id: 'escalate-incident',
  name: 'Escalate incident',
  input: z.strictObject({ ...StepInput.shape, state: z.unknown() }),
  async run({ store }, input) {
    const { tenant, incident, now } = input;
    return commit<{ status: 'escalated' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('escalate-incident', input) },
      async () => {
        const storedIncident = await requireItem(
          store,
          schemas.incident,
          keys.incident(tenant, incident),
          `incident ${incident}`,
        );
        const active = await loadItem(store, schemas.active, keys.active(tenant, incident));
        const reason = describeWorkflowFailure(input.state) ?? storedIncident.value.reason;
        return {
          output: { status: 'escalated' },
          writes: [
            updateItem(schemas.incident, storedIncident, {
              ...storedIncident.value,
              status: 'escalated',
              reason,
              updatedAt: now,
            }),
            buildFollowUpRow('summarize', input),
            ...(active ? [deleteItem(active)] : []),
          ],
          log: [buildSystemEntry('escalate-incident', now, 'incident_escalated', incident, { reason })],
        };
      },
    );
  },
});
