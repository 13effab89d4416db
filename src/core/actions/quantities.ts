import { ceilDiv, type Quantity, unitQuantity } from '../../shared/kubernetes/quantity.ts';

/** Multiplies a positive quantity by a factor with six decimal places of precision, rounding up. */
export const multiplyQuantity = (quantity: Quantity, factor: number): Quantity =>
  ceilDiv(quantity * BigInt(Math.round(factor * 1_000_000)), 1_000_000n);

/**
 * Formats memory in the API server's canonical form (`1Gi`, not `1024Mi`), so that the stored value equals the patched
 * one. Rounds to 1Mi below 64Mi, to 8Mi below 1Gi and to 64Mi above that.
 */
export function formatMemoryLimit(quantity: Quantity, round: 'up' | 'down'): string {
  const mebi = 2n ** 20n * unitQuantity;
  const step = (quantity < 64n * mebi ? 1n : quantity < 1024n * mebi ? 8n : 64n) * mebi;
  const steps = round === 'up' ? ceilDiv(quantity, step) : quantity / step;
  const size = (steps * step) / mebi;
  const units = ['Mi', 'Gi', 'Ti', 'Pi'];
  let unitIndex = 0;
  let amount = size;
  while (unitIndex < units.length - 1 && amount > 0n && amount % 1024n === 0n) {
    amount /= 1024n;
    unitIndex += 1;
  }
  return amount === 0n ? '0' : `${amount}${units[unitIndex]}`;
}

/** Formats an amount of CPU, memory or storage in the API server's canonical form, rounded up. */
export function formatAmount(resource: string, quantity: Quantity): string {
  if (resource !== 'cpu') return formatMemoryLimit(quantity, 'up');
  const milli = unitQuantity / 1000n;
  const millicores = ceilDiv(quantity, milli);
  return millicores % 1000n === 0n ? String(millicores / 1000n) : `${millicores}m`;
}
