import { LlmTier } from '../../contracts/llm/call.ts';
import { checkTier, type TierCheck } from '../../core/llm/check.ts';
import { defaultTenant } from './bootstrap.ts';
import { openOfflineLlm } from './llm.ts';
import { loadConfig } from './offline-diagnosis.ts';

/** The result of the test calls to one tier's models. */
export interface LlmCheck extends TierCheck {
  tier: LlmTier;
}

/**
 * Has each listed model call a tool. No incident data is sent.
 *
 * @throws MendgateError `InvalidInput` if no LLM is configured.
 */
export async function checkLlm(env: NodeJS.ProcessEnv, defaultConfig?: string): Promise<LlmCheck[]> {
  const config = loadConfig(defaultConfig);
  const checks: LlmCheck[] = [];
  for (const tier of LlmTier.options) {
    const { ports, close } = openOfflineLlm(config, env);
    checks.push({ tier, ...(await checkTier(ports, defaultTenant, tier).finally(close)) });
  }
  return checks;
}

/** Lists what a user should know about models that passed or were replaced by another, each sentence once. */
export const listRemarks = (checks: readonly LlmCheck[]): string[] => [
  ...new Set(checks.flatMap(({ warnings, missingPrices }) => [...warnings, ...missingPrices])),
];
