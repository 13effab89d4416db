// The prices of the llm setting are now only the owner's. All other models have their provider's list price.

import { convertBody, type Migration } from '../migration.ts';

interface Setting {
  name: string;
  document: { prices?: Record<string, { input: number; output: number; cacheRead?: number; cacheWrite?: number }> };
}

/** The prices of input and output that the default setting had. */
const earlierDefaults = new Map([
  ['claude-haiku-4-5', [1, 5]],
  ['claude-haiku-5-5', [0.1, 0.5]],
  ['claude-sonnet-4-5', [3, 15]],
  ['claude-sonnet-4-6', [3, 15]],
  ['claude-sonnet-5-5', [2, 10]],
  ['claude-opus-5-5', [4, 20]],
  ['anthropic.claude-haiku-4-5', [1.1, 5.5]],
  ['anthropic.claude-haiku-5-5', [0.11, 0.55]],
  ['anthropic.claude-sonnet-4-5', [3.3, 16.5]],
  ['anthropic.claude-sonnet-4-6', [3.3, 16.5]],
  ['anthropic.claude-sonnet-5-5', [2.2, 11]],
  ['anthropic.claude-opus-5-5', [4.4, 22]],
  ['nova-micro', [0.035, 0.14]],
  ['nova-lite', [0.06, 0.24]],
  ['nova-pro', [0.8, 3.2]],
  ['gpt-4o-mini', [0.15, 0.6]],
  ['gpt-4o', [2.5, 10]],
  ['gpt-4.1-mini', [0.4, 1.6]],
  ['gpt-4.1', [2, 8]],
]);

/** A setting is saved whole, so it holds the default prices even if its owner changed only the budget. */
function removeDefaultPrices(setting: Setting): object {
  const { prices } = setting.document;
  if (setting.name !== 'llm' || prices === undefined) return setting;
  const own = Object.entries(prices).filter(([model, { input, output, ...cachePrices }]) => {
    // A global inference profile had the price of Anthropic's own API.
    const [defaultInput, defaultOutput] = earlierDefaults.get(model.replace(/^global\.anthropic\./, '')) ?? [];
    return input !== defaultInput || output !== defaultOutput || Object.keys(cachePrices).length > 0;
  });
  return { ...setting, document: { ...setting.document, prices: Object.fromEntries(own) } };
}

export const migratePrices: Migration = { SETTING: convertBody(removeDefaultPrices) };
