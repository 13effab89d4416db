import type { Instant } from '../../contracts/common/time.ts';
import type { LlmSettings } from '../../contracts/config/llm.ts';
import type { ListedModel, Llm, PriceList, TokenUsage } from '../platform/ports/llm.ts';

/** Returns what a request costs, in US dollars. */
type Price = ListedModel['computeCost'];

/** Where a model's price is looked up: first among the owner's prices, and then in the provider's list. */
export interface Prices {
  own: LlmSettings['prices'];
  list: PriceList;
}

/** Combines the `prices` of the `llm` setting with the list prices that apply at a time. */
export const loadPrices = async (llm: Llm, { prices }: LlmSettings, at: Instant): Promise<Prices> => ({
  own: prices,
  list: (await llm.loadPriceList?.(at)) ?? (() => undefined),
});

/** What can follow a model's name in the ID of the same model: a date, a revision, a tag or an inference profile. */
const sameModelSuffix = /^(-(\d{4}-?\d\d-?\d\d|latest))?(-v\d+)?([:@]|$)/;
/** For a model that is not listed, no discount is assumed for reading from the cache, and a surcharge for writing. */
const unlistedCacheRates = { cacheReadTokens: 1, cacheWriteTokens: 1.25 };

/** Returns the owner's price of a model, or else its list price. */
export function findPrice(prices: Prices, model: string): Price | undefined {
  const own = findOwnPrice(prices, model);
  const listed = prices.list(model)?.computeCost;
  if (own === undefined) return listed;
  const {
    input,
    output,
    cacheRead = input * getCacheRate(listed, 'cacheReadTokens'),
    cacheWrite = input * getCacheRate(listed, 'cacheWriteTokens'),
  } = own;
  return ({ inputTokens, outputTokens, cacheReadTokens = 0, cacheWriteTokens = 0 }) => {
    const uncached = inputTokens - cacheReadTokens - cacheWriteTokens;
    return (
      (uncached * input + cacheReadTokens * cacheRead + cacheWriteTokens * cacheWrite + outputTokens * output) / 1e6
    );
  };
}

/**
 * Returns the price of the longest key that occurs in the model ID. A key that names a listed model covers only that
 * model, so the price of `gpt-4o` is not that of `gpt-4o-mini`.
 */
function findOwnPrice({ own, list }: Prices, model: string): Prices['own'][string] | undefined {
  const isSameModel = (key: string) => sameModelSuffix.test(model.slice(model.indexOf(key) + key.length));
  return Object.entries(own)
    .toSorted(([a], [b]) => b.length - a.length)
    .find(([key]) => model.includes(key) && (isSameModel(key) || list(key) === undefined))?.[1];
}

/** Returns what a cached token costs, as a multiple of the list price of an input token. */
function getCacheRate(listed: Price | undefined, use: keyof typeof unlistedCacheRates): number {
  const usage: TokenUsage = { inputTokens: 1, outputTokens: 0 };
  const input = listed?.(usage);
  return listed && input ? listed({ ...usage, [use]: 1 }) / input : unlistedCacheRates[use];
}

/** Says how the budget treats a model without a price, and what to do. Returns undefined for any other. */
export const describeMissingPrice = (prices: Prices, model: string): string | undefined =>
  findPrice(prices, model) === undefined
    ? `${model} has no price, so only the token budgets limit it. Add it to prices in the llm setting.`
    : undefined;
