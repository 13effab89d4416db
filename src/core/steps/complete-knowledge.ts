import { buildRetrievalLog, retrieveForIncident } from '../incidents/proposals/retrieval.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { isSearchFailure, StepInput } from '../incidents/workflow-state.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Adds the passages that an incident lacks because its plan did not wait for the index. The plan stays as its approvers
 * have received it. A failed search throws, so that the workflow retries while the index starts.
 */
export const completeKnowledge = defineStep({
  id: 'complete-knowledge',
  name: 'Complete knowledge',
  input: StepInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const retrieved = await retrieveForIncident(ports, (await requireIncident(store, input)).value);
    const receipt = getStepIdempotencyKey('complete-knowledge', input);
    return commit(store, { tenant, incident, receipt }, async () => {
      const stored = await loadItem(store, schemas.reasoning, keys.reasoning(tenant, incident));
      // A later investigation may have searched in the meantime.
      if (!stored?.value.notes.some(isSearchFailure)) return { output: null };
      const notes = [...retrieved.notes, ...stored.value.notes.filter((note) => !isSearchFailure(note))];
      const reasoning = { ...stored.value, ...retrieved, notes };
      return {
        output: null,
        writes: [updateItem(schemas.reasoning, stored, reasoning)],
        log: buildRetrievalLog('complete-knowledge', { incident, now }, reasoning),
      };
    });
  },
});
