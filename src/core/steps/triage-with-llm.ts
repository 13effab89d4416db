import * as z from 'zod';
import { loadIncidentDetails } from '../incidents/details.ts';
import { hasModelFor, InvestigationState } from '../incidents/llm-state.ts';
import { hasMatchingRunbook } from '../incidents/proposals/sources/runbook.ts';
import { hasExecutableFix, selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { maySendLogs } from '../knowledge/log-documents.ts';
import { listSources } from '../llm/sources.ts';
import { requestTriage } from '../llm/triage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

/** `off`: no LLM is configured. `later`: the rules or a runbook have a fix, which must not wait for the assessment. */
type Result = { branch: 'done' | 'off' | 'later' } | { branch: 'later'; isRunbookFirst: true };

/** Asks for the model's assessment, if the plan has to wait for the model anyway. */
export const triageWithLlm = defineStep({
  id: 'triage-with-llm',
  name: 'Triage with LLM',
  input: z.strictObject({ ...StepInput.shape, clusterState: z.string(), state: InvestigationState.default({}) }),
  async run(ports, input): Promise<Result> {
    if ((ports.llm.models ?? ports.llm.recording) === undefined) return { branch: 'off' };
    const { value } = await requireIncident(ports.store, input);
    if (!hasModelFor(ports.llm, value)) return { branch: 'off' };
    // Planning asks the model unless the plans of the rules need no approval.
    if (hasExecutableFix(value)) return { branch: 'later' };
    const { followUp, llmTriage } = input.state;
    if (!followUp && !llmTriage?.result?.isRunbookFirst && (await hasMatchingRunbook(ports.store, value)))
      return { branch: 'later', isRunbookFirst: true };
    await storeTriage(ports, input);
    return { branch: 'done' };
  },
});

/** Stores the model's assessment in the LLM partition. */
export async function storeTriage(
  ports: StepPorts<'triage-with-llm'>,
  { tenant, incident, clusterState }: StepInput & { clusterState: string },
): Promise<void> {
  const { store } = ports;
  const key = keys.llmTriage(tenant, incident);
  const stored = await loadItem(store, schemas.llmTriage, key);
  // A retry must not pay for a second answer about the same evidence.
  if (stored?.value.clusterState === clusterState) return;
  const { value } = await requireIncident(store, { tenant, incident });
  const details = await loadIncidentDetails(store, value);
  const sources = listSources(
    details,
    selectRelevantFindings(value),
    details.reasoning?.citations ?? [],
    await maySendLogs(ports.settings, tenant),
  );
  const result = await requestTriage(ports, value, sources);
  // Ignore a conflict: a concurrent attempt has stored its result.
  await store.write([upsertItem(schemas.llmTriage, key, stored, { clusterState, ...result })]);
}
