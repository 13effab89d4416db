import * as z from 'zod';
import { loadIncidentDetails } from '../incidents/details.ts';
import { selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { listSources } from '../llm/sources.ts';
import { requestTriage } from '../llm/triage.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { schemas, upsertItem } from '../store/schemas.ts';
import { defineStep } from './step.ts';

/** Stores the model's assessment in the LLM partition. Returns `off` if no LLM is configured. */
export const triageWithLlm = defineStep({
  id: 'triage-with-llm',
  name: 'Triage with LLM',
  input: z.strictObject({ ...StepInput.shape, clusterState: z.string() }),
  async run(ports, { tenant, incident, clusterState }): Promise<{ verdict: 'done' | 'off' }> {
    if (ports.llm.models === undefined) return { verdict: 'off' };
    const { store } = ports;
    const { value } = await requireItem(
      store,
      schemas.incident,
      keys.incident(tenant, incident),
      `incident ${incident}`,
    );
    const findings = selectRelevantFindings(value);
    const key = keys.llmTriage(tenant, incident);
    const stored = await loadItem(store, schemas.llmTriage, key);
    // A retry must not pay for a second answer about the same evidence.
    if (stored?.value.clusterState !== clusterState) {
      const details = await loadIncidentDetails(store, value);
      const result = await requestTriage(
        ports,
        value,
        listSources(details, findings, details.reasoning?.citations ?? []),
      );
      // Ignore a conflict: a concurrent attempt has stored its result.
      await store.write([upsertItem(schemas.llmTriage, key, stored, { clusterState, ...result })]);
    }
    return { verdict: 'done' };
  },
});
