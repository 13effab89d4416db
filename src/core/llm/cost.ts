import type { LlmSettings } from '../../contracts/config/llm.ts';
import type { LlmCharge, LlmCounter, LlmFailure, LlmTotals } from '../../contracts/llm/call.ts';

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
export const addCharges = (a: LlmCharge, b: LlmCharge, sign: 1 | -1 = 1): LlmCharge => ({
  inputTokens: a.inputTokens + sign * b.inputTokens,
  outputTokens: a.outputTokens + sign * b.outputTokens,
  unpricedTokens: a.unpricedTokens + sign * b.unpricedTokens,
  costUsd: roundUsd(a.costUsd + sign * b.costUsd),
  baselineCostUsd: roundUsd(a.baselineCostUsd + sign * b.baselineCostUsd),
});

/** Adds charges and call counts. */
export const addTotals = (a: LlmTotals, b: LlmTotals): LlmTotals => ({ ...addCharges(a, b), calls: a.calls + b.calls });

/** Prices tokens on `model`. Savings over `strongModel` are counted only if both models have a price. */
export function priceTokens(
  prices: LlmSettings['prices'],
  { model, strongModel }: { model: string; strongModel: string },
  { inputTokens, outputTokens }: Pick<LlmCharge, 'inputTokens' | 'outputTokens'>,
): LlmCharge {
  const longestFirst = Object.entries(prices).toSorted(([a], [b]) => b.length - a.length);
  const computeCost = (id: string) => {
    const price = longestFirst.find(([name]) => id.includes(name))?.[1];
    return price && roundUsd((inputTokens * price.input + outputTokens * price.output) / 1e6);
  };
  const costUsd = computeCost(model);
  if (costUsd === undefined)
    return { ...noCharge, inputTokens, outputTokens, unpricedTokens: inputTokens + outputTokens };
  return {
    inputTokens,
    outputTokens,
    unpricedTokens: 0,
    costUsd,
    baselineCostUsd: computeCost(strongModel) ?? costUsd,
  };
}

const countTokens = (charge: LlmCharge) => charge.inputTokens + charge.outputTokens;

/** Returns a failure that names the first limit that `charge` would exceed. A limit of $0 allows unpriced models. */
export function checkBudget(
  budget: LlmSettings['budget'],
  counters: Record<keyof LlmSettings['budget'], LlmCounter>,
  charge: LlmCharge,
): LlmFailure | undefined {
  for (const period of ['perIncident', 'perDay'] as const) {
    const spent = addCharges(counters[period].cheap, counters[period].strong);
    const amounts = [
      { unit: 'usd', used: spent.costUsd, needed: charge.costUsd },
      { unit: 'tokens', used: countTokens(spent), needed: countTokens(charge) },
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
