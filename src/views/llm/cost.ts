import type { LlmCharge } from '../../contracts/llm/call.ts';

/** Formats US dollars. Small amounts keep three significant digits, because a call often costs less than a cent. */
export function formatUsd(usd: number): string {
  const amount = Math.abs(usd);
  const digits = amount !== 0 && amount < 0.1 ? amount.toFixed(2 - Math.floor(Math.log10(amount))) : amount.toFixed(2);
  return `${usd < 0 ? '-' : ''}$${digits.replace(/(\.\d{2,}?)0+$/, '$1')}`;
}

/** Formats the cost of LLM calls without presenting a model that has no price as free. */
export function formatCost({ costUsd, unpricedTokens }: Pick<LlmCharge, 'costUsd' | 'unpricedTokens'>): string {
  if (unpricedTokens === 0) return formatUsd(costUsd);
  return costUsd === 0 ? 'no price set' : `at least ${formatUsd(costUsd)}`;
}
