import type { LlmSettings } from '../../contracts/config/llm.ts';
import {
  countBudgetTokens,
  type LlmCharge,
  type LlmCounter,
  type LlmFailure,
  type LlmTotals,
} from '../../contracts/llm/call.ts';
import type { TokenUsage } from '../platform/ports/llm.ts';
import { findPrice, type Prices } from './prices.ts';

/** The charge for a request that the provider did not process. */
export const noCharge: LlmCharge = {
  inputTokens: 0,
  outputTokens: 0,
  unpricedTokens: 0,
  costUsd: 0,
  baselineCostUsd: 0,
};
/** The counter before the first call. */
export const emptyCounter: LlmCounter = { cheap: { ...noCharge, calls: 0 }, strong: { ...noCharge, calls: 0 } };

/** Rounds to nanodollars, so that adding and removing reservations leaves no floating-point residue. */
export const roundUsd = (usd: number): number => Math.round(usd * 1e9) / 1e9;

/** Returns `a + sign * b`. */
export function addCharges(a: LlmCharge, b: LlmCharge, sign: 1 | -1 = 1): LlmCharge {
  const cachedTokens = (a.cachedTokens ?? 0) + sign * (b.cachedTokens ?? 0);
  return {
    inputTokens: a.inputTokens + sign * b.inputTokens,
    outputTokens: a.outputTokens + sign * b.outputTokens,
    ...(cachedTokens !== 0 && { cachedTokens }),
    unpricedTokens: a.unpricedTokens + sign * b.unpricedTokens,
    costUsd: roundUsd(a.costUsd + sign * b.costUsd),
    baselineCostUsd: roundUsd(a.baselineCostUsd + sign * b.baselineCostUsd),
  };
}

/** Adds charges and call counts. */
export const addTotals = (a: LlmTotals, b: LlmTotals): LlmTotals => ({ ...addCharges(a, b), calls: a.calls + b.calls });

/** Prices the tokens of one request to `model`. Savings over `strongModel` are counted only if both have a price. */
export function priceTokens(
  { prices, model, strongModel }: { prices: Prices; model: string; strongModel: string },
  usage: TokenUsage,
): LlmCharge {
  const { inputTokens, outputTokens, cacheReadTokens = 0 } = usage;
  const tokens = { inputTokens, outputTokens, ...(cacheReadTokens > 0 && { cachedTokens: cacheReadTokens }) };
  const price = findPrice(prices, model);
  if (price === undefined) return { ...noCharge, ...tokens, unpricedTokens: inputTokens + outputTokens };
  const baseline = findPrice(prices, strongModel) ?? price;
  return { ...noCharge, ...tokens, costUsd: roundUsd(price(usage)), baselineCostUsd: roundUsd(baseline(usage)) };
}

/** Returns a failure that names the first limit that `charge` would exceed. A limit of $0 allows free models. */
export function checkBudget(
  budget: LlmSettings['budget'],
  counters: Record<keyof LlmSettings['budget'], LlmCounter>,
  charge: LlmCharge,
): LlmFailure | undefined {
  for (const period of ['perIncident', 'perDay'] as const) {
    const spent = addCharges(counters[period].cheap, counters[period].strong);
    const amounts = [
      { unit: 'usd', used: spent.costUsd, needed: charge.costUsd },
      { unit: 'tokens', used: countBudgetTokens(spent), needed: countBudgetTokens(charge) },
    ] as const;
    for (const { unit, used, needed } of amounts) {
      const limit = budget[period][unit];
      if (used + needed <= limit) continue;
      const format = (amount: number) => (unit === 'usd' ? `$${amount.toFixed(4)}` : `${amount} tokens`);
      return {
        reason: 'budget_exceeded',
        message: `the LLM budget for ${period === 'perDay' ? 'today' : 'this incident'} does not cover another call: ${format(used)} of ${format(limit)} used, and up to ${format(needed)} needed`,
        hint: `Raise budget.${period}.${unit} in the llm setting${period === 'perDay' ? ', or wait until 00:00 UTC' : ''}.`,
      };
    }
  }
  return undefined;
}
