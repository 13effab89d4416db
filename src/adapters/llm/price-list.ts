// List prices and context windows come from the data that is bundled with genai-prices. Nothing is downloaded.
import { calcPrice, type PriceOptions } from '@pydantic/genai-prices';
import type { Instant } from '../../contracts/common/time.ts';
import type { ListedModel, PriceList } from '../../core/platform/ports/llm.ts';
import { parseInferenceProfile } from '../../shared/llm/bedrock-model.ts';
import { type LlmConfig, openAiUrl } from './config.ts';

/**
 * Nobody can run these models on a server of their own, so a gateway passes on their maker's price. What an open model
 * costs depends on who serves it.
 */
const closedModels = /claude|gemini|grok|amazon\.nova|^gpt-\d|^o\d/i;
const bedrock = { providerId: 'aws' };

/** Returns the models that a provider lists, with the prices that apply at a time. */
export function createPriceList(
  { provider, baseUrl = openAiUrl }: Pick<LlmConfig, 'provider' | 'baseUrl'>,
  at: Instant,
): PriceList {
  const timestamp = new Date(at);
  return (model) => {
    if (provider === 'bedrock')
      return findModel(parseInferenceProfile(model)?.model ?? model, { ...bedrock, timestamp });
    const hosted = findModel(model, { providerApiUrl: baseUrl, timestamp });
    // A gateway puts its route before the ID, as in `bedrock/us.anthropic.claude-sonnet-4-6`.
    const id = model.slice(model.lastIndexOf('/') + 1);
    if (hosted !== undefined || !closedModels.test(id)) return hosted;
    return findModel(id, { timestamp }) ?? findModel(id, { ...bedrock, timestamp });
  };
}

function findModel(id: string, options: PriceOptions): ListedModel | undefined {
  const listed = calcPrice({}, id, options);
  if (listed === null) return undefined;
  return {
    contextTokens: listed.model.context_window,
    computeCost({ inputTokens, outputTokens, cacheReadTokens = 0, cacheWriteTokens = 0 }) {
      const usage = {
        input_tokens: inputTokens,
        output_tokens: outputTokens,
        cache_read_tokens: cacheReadTokens,
        cache_write_tokens: cacheWriteTokens,
      };
      return calcPrice(usage, id, options)?.total_price ?? 0;
    },
  };
}
