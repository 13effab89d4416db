import { expect, test } from 'vitest';
import { getModelIds } from '../../../../lib/model-ids.ts';
import { createPriceList } from '../../../../src/adapters/llm/price-list.ts';
import { roundUsd } from '../../../../src/core/llm/cost.ts';
import { findPrice, type Prices } from '../../../../src/core/llm/prices.ts';
import type { TokenUsage } from '../../../../src/core/platform/ports/llm.ts';
import { parseModelList } from '../../../../src/shared/llm/bedrock-model.ts';

const at = '2027-01-01T00:00:00.000Z';
const profile = 'arn:aws:bedrock:us-east-1:111122223333:application-inference-profile/a1b2c3';
const lists = {
  anthropic: createPriceList({ provider: 'anthropic' }, at),
  bedrock: createPriceList({ provider: 'bedrock' }, at),
  openai: createPriceList({ provider: 'openai' }, at),
  mistral: createPriceList({ provider: 'openai', baseUrl: 'https://api.mistral.ai/v1' }, at),
  private: createPriceList({ provider: 'openai', baseUrl: 'http://llm.internal/v1' }, at),
};
type Host = keyof typeof lists;

/** Returns the dollars per million input tokens. */
function getRate(host: Host, model: string, own: Prices['own'] = {}, usage: Partial<TokenUsage> = {}) {
  const tokens = { inputTokens: 1000, outputTokens: 0, ...usage };
  const price = findPrice({ own, list: lists[host] }, model);
  return price && roundUsd((price(tokens) / tokens.inputTokens) * 1e6);
}

test('every default model has a price and a context window', () => {
  const { strong, cheap } = getModelIds({} as Parameters<typeof getModelIds>[0]);
  for (const model of parseModelList(`${strong},${cheap}`)) {
    expect(getRate('bedrock', model), model).toBeGreaterThan(0);
    expect(lists.bedrock(model)?.contextTokens, model).toBeGreaterThanOrEqual(200_000);
  }
});

test.each<[Host, string, number | undefined]>([
  ['anthropic', 'claude-sonnet-5-5', 2],
  ['bedrock', 'global.anthropic.claude-sonnet-5-5', 2],
  ['bedrock', 'eu.anthropic.claude-sonnet-5-5', 2.2],
  ['bedrock', `us.anthropic.claude-sonnet-4-6@${profile}`, 3.3],
  ['bedrock', 'us.amazon.nova-2-lite-v1:0', 0.33],
  ['openai', 'gpt-5.5', 5],
  ['mistral', 'mistral-medium-3-5', 1.5],
  ['private', 'anthropic/claude-sonnet-5-5', 2],
  ['private', 'bedrock/eu.anthropic.claude-sonnet-5-5', 2.2],
  ['private', 'gemini-3.5-flash', 1.5],
  ['anthropic', 'claude-sonnet-9-9', undefined],
  ['openai', 'gpt-5.99', undefined],
  ['bedrock', profile, undefined],
  ['private', 'deepseek-r1:8b', undefined],
  ['private', 'openai/gpt-oss-120b', undefined],
])('on %s, the input of %s costs %s', (host, model, expected) => {
  expect(getRate(host, model)).toBe(expected);
});

test('a long prompt has the price of its tier', () => {
  const rates = [90_000, 110_000].map((inputTokens) => getRate('anthropic', 'claude-haiku-5-5', {}, { inputTokens }));
  expect(rates).toEqual([0.1, 0.5]);
});

test.each<[string, Host, string, number | undefined]>([
  ['gpt-4o', 'openai', 'gpt-4o', 7],
  ['gpt-4o', 'openai', 'gpt-4o-2024-08-06', 7],
  ['claude-haiku-4-5', 'bedrock', 'eu.anthropic.claude-haiku-4-5-20251001-v1:0', 7],
  ['llama', 'private', 'llama3.3:70b', 7],
  ['gpt-4o', 'openai', 'gpt-4o-mini', 0.15],
  ['gpt-5', 'openai', 'gpt-5.99', undefined],
  ['claude-sonnet-5', 'bedrock', 'global.anthropic.claude-sonnet-5-5', 2],
])("with an owner's price of 7 for %s on %s, %s costs %s", (key, host, model, expected) => {
  expect(getRate(host, model, { [key]: { input: 7, output: 7 } })).toBe(expected);
});

test("an owner's price gets the vendor's discount for cached input, unless it has its own", () => {
  const getCachedRate = (model: string, price: object = {}) =>
    getRate('anthropic', model, { [model]: { input: 7, output: 7, ...price } }, { cacheReadTokens: 1000 });
  expect(getCachedRate('claude-sonnet-4-6')).toBe(0.7);
  expect(getCachedRate('claude-sonnet-4-6', { cacheRead: 3 })).toBe(3);
  expect(getCachedRate('unlisted')).toBe(7);
});
