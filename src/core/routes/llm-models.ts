import { MendgateError } from '../../contracts/common/errors.ts';
import { LlmTier } from '../../contracts/llm/call.ts';
import { checkTier } from '../llm/check.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers that list and test the configured models. */
export const llmModelHandlers = defineHandlers('llm-models', {
  'list-llm-models': async ({ llm: { models, provider } }) =>
    ok({ items: models ? LlmTier.options.map((tier) => ({ tier, model: models[tier], provider })) : [] }),
  'test-llm-model': async (ports, { user, params }) => {
    const tier = LlmTier.safeParse(params.tier).data;
    if (tier === undefined) throw new MendgateError('NotFound', 'the tier was not found', 'Use cheap or strong.');
    const result = await checkTier(ports, user.tenant, tier);
    if (result.ok) return ok({ ok: true, message: `${ports.llm.models?.[tier]} answered a test call.` });
    return ok({ ok: false, message: `${result.failure.message}. ${result.failure.hint}` });
  },
});
