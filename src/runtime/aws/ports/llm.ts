import { readLlmConfig } from '../../../adapters/llm/config.ts';
import { createLlm } from '../../../adapters/llm/llm.ts';
import type { Llm } from '../../../core/platform/ports/llm.ts';
import { memoizePort } from './factory.ts';
import { secrets } from './secrets.ts';

/** The configured LLM provider. Providers other than Bedrock read their API key from Secrets Manager. */
export const llm = memoizePort((environment): Llm => {
  const config = readLlmConfig({
    LLM_PROVIDER: environment('LLM_PROVIDER'),
    LLM_MODEL: environment('LLM_MODEL'),
    LLM_CHEAP_MODEL: environment('LLM_CHEAP_MODEL'),
    LLM_BASE_URL: environment('LLM_BASE_URL'),
  });
  return createLlm(config, { secrets: secrets(environment) });
});
