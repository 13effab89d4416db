import * as z from 'zod';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { deleteItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Closes an incident that needs no remediation. An earlier step has already set the reason. */
export const closeIncident = defineStep({
  id: 'close-incident',
  name: 'Close incident',
  input: z.strictObject({ ...StepInput.shape }),
  async run({ store }, input) {
    const { tenant, incident, now } = input;
    return commit<{ verdict: 'closed' | 'stale' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('close-incident', input) },
      async () => {
        const storedIncident = await requireItem(
          store,
          schemas.incident,
          keys.incident(tenant, incident),
          `incident ${incident}`,
        );
        // A new alert joined and must be investigated first.
        if (storedIncident.value.dirty) return { output: { verdict: 'stale' } };
        const active = await loadItem(store, schemas.active, keys.active(tenant, incident));
        return {
          output: { verdict: 'closed' },
          writes: [
            updateItem(schemas.incident, storedIncident, {
              ...storedIncident.value,
              status: 'closed',
              closedAt: now,
              updatedAt: now,
            }),
            ...(active ? [deleteItem(active)] : []),
          ],
          log: [
            buildSystemEntry('close-incident', now, 'incident_closed', incident, {
              status: 'closed',
              reason: storedIncident.value.reason,
            }),
          ],
        };
      },
    );
  },
});
