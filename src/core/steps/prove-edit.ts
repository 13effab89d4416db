import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { attachSuggestedEdit } from '../planning/gitops/plan-pull-requests.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Renders the edits that the LLM suggested, and puts one in the plan if it is proven. The policy is evaluated after it. */
export const proveEdit = defineStep({
  id: 'prove-edit',
  name: 'Prove edit',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident } = input;
    const { store } = ports;
    const initial = (await loadRemediationContext(store, input)).proposal.value;
    if (initial.editQuestion === undefined) return null;
    const suggested = await loadItem(store, schemas.llmEdits, keys.llmEdits(tenant, incident, initial.id));
    const { plan, planHash } = await attachSuggestedEdit(ports, initial, suggested?.value.edits ?? []);
    return commit(store, { tenant, incident, receipt: getStepIdempotencyKey('prove-edit', input) }, async () => {
      const { proposal } = await loadRemediationContext(store, input);
      const { editQuestion, ...current } = proposal.value;
      if (current.id !== initial.id || editQuestion === undefined) return { output: null };
      const detail = { message: 'An LLM suggested the edit in Git, and rendering proved it.', planHash };
      return {
        output: null,
        writes: [updateItem(schemas.proposal, proposal, { ...current, plan, planHash })],
        log:
          planHash === current.planHash
            ? []
            : [buildSystemEntry('prove-edit', input.now, 'reasoning_applied', current.id, detail)],
      };
    });
  },
});
