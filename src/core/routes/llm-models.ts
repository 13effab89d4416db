import { LlmTier } from '../../contracts/llm/call.ts';
import { describeTestCall } from '../../views/llm/call.ts';
import { checkTier } from '../llm/check.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers that list and test the configured models. */
export const llmModelHandlers = defineHandlers('llm-models', {
  'list-llm-models': async ({ llm: { models, provider } }) =>
    ok({ items: models ? LlmTier.options.map((tier) => ({ tier, model: models[tier].join(', '), provider })) : [] }),
  'test-llm-model': async (ports, { user, body: { tier } }) => {
    const result = await checkTier(ports, user.tenant, tier);
    const { failure } = result;
    return ok({ ok: !failure, message: failure ? `${failure.message}. ${failure.hint}` : describeTestCall(result) });
  },
});
