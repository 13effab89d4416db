import { type LlmCall, type LlmFailure, LlmTier } from '../../contracts/llm/call.ts';
import { checkTier } from '../../core/llm/check.ts';
import { describeMissingPrice, findPrice } from '../../core/llm/cost.ts';
import { defaultTenant } from './bootstrap.ts';
import { openOfflineLlm } from './llm.ts';
import { loadConfig } from './offline-diagnosis.ts';

/** The result of a test call to one tier's model. */
export interface LlmCheck {
  tier: LlmTier;
  calls: LlmCall[];
  failure?: LlmFailure;
  /** Set if the default configuration has no price for the model. */
  warning?: string;
}

/**
 * Asks each tier's model for a trivial structured reply. No incident data is sent.
 *
 * @throws MendgateError `InvalidInput` if no LLM is configured.
 */
export async function checkLlm(env: NodeJS.ProcessEnv, defaultConfig?: string): Promise<LlmCheck[]> {
  const config = loadConfig(defaultConfig);
  const checks: LlmCheck[] = [];
  for (const tier of LlmTier.options) {
    const { ports, close } = openOfflineLlm(config, env);
    const result = await checkTier(ports, defaultTenant, tier).finally(close);
    const model = ports.llm.models?.[tier] ?? '';
    checks.push({
      tier,
      calls: result.calls,
      ...(!result.ok && { failure: result.failure }),
      ...(!findPrice(config.llm.prices, model) && { warning: describeMissingPrice(model, ports.llm.isSelfHosted) }),
    });
  }
  return checks;
}
