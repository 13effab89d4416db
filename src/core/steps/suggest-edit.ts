import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { callLlm } from '../llm/client.ts';
import { EditReply } from '../planning/gitops/suggestions.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

/** Asks the LLM, if there is one, where to edit a source. It has no access to Git, so Prove edit applies the reply. */
export const suggestEdit = defineStep({
  id: 'suggest-edit',
  name: 'Suggest edit',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident } = input;
    const { store } = ports;
    if (ports.llm.models === undefined) return null;
    const { id, editQuestion } = (await loadRemediationContext(store, input)).proposal.value;
    const key = keys.llmEdits(tenant, incident, id);
    if (editQuestion === undefined || (await store.get(key))) return null;
    const { step: _step, ...question } = editQuestion;
    const result = await callLlm(ports, { tenant, incident, task: 'editing', input: question, schema: EditReply });
    const edits = result.ok ? result.value.edits.map(({ assignments }) => assignments) : [];
    // Ignore a conflict: a concurrent attempt has stored its result.
    await store.write([createItem(schemas.llmEdits, key, { edits })]);
    return null;
  },
});
