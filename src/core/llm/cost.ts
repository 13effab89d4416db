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

/** The settings that limit calls. */
export type Budgets = Pick<LlmSettings, 'budget' | 'questionBudget'>;

/** What has been spent. Only a question outside an incident has `perQuestion` and `perUser`. */
export interface Spending {
  perIncident: LlmCounter;
  perDay: LlmCounter;
  perQuestion?: LlmCounter | undefined;
  perUser?: LlmCounter | undefined;
}

function listLimits({ budget, questionBudget }: Budgets, { perIncident, perDay, perQuestion, perUser }: Spending) {
  const today = { name: 'today', setting: 'budget.perDay', limit: budget.perDay, spent: perDay, isDaily: true };
  if (perQuestion === undefined || perUser === undefined)
    return [
      {
        name: 'this incident',
        setting: 'budget.perIncident',
        limit: budget.perIncident,
        spent: perIncident,
        isDaily: false,
      },
      today,
    ];
  const { shareOfDay } = questionBudget;
  const share = { usd: budget.perDay.usd * shareOfDay, tokens: Math.floor(budget.perDay.tokens * shareOfDay) };
  return [
    {
      name: 'this question',
      setting: 'questionBudget.perQuestion',
      limit: questionBudget.perQuestion,
      spent: perQuestion,
      isDaily: false,
    },
    {
      name: 'your questions today',
      setting: 'questionBudget.perUser',
      limit: questionBudget.perUser,
      spent: perUser,
      isDaily: true,
    },
    { ...today, name: 'today, without the part that is kept for incidents,', limit: share },
  ];
}

/** Returns a failure that names the first limit that `charge` would exceed. A limit of $0 allows free models. */
export function checkBudget(budgets: Budgets, spending: Spending, charge: LlmCharge): LlmFailure | undefined {
  for (const { name, setting, limit, spent, isDaily } of listLimits(budgets, spending)) {
    const total = addCharges(spent.cheap, spent.strong);
    const amounts = [
      { unit: 'usd', used: total.costUsd, needed: charge.costUsd },
      { unit: 'tokens', used: countBudgetTokens(total), needed: countBudgetTokens(charge) },
    ] as const;
    for (const { unit, used, needed } of amounts) {
      if (used + needed <= limit[unit]) continue;
      const format = (amount: number) => (unit === 'usd' ? `$${amount.toFixed(4)}` : `${amount} tokens`);
      return {
        reason: 'budget_exceeded',
        message: `the LLM budget for ${name} does not cover another call: ${format(used)} of ${format(limit[unit])} used, and up to ${format(needed)} needed`,
        hint: `Raise ${setting}.${unit} in the llm setting${isDaily ? ', or wait until 00:00 UTC' : ''}.`,
      };
    }
  }
  return undefined;
}
