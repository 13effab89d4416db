/**
 * An exact Kubernetes quantity in nano-units, the smallest unit that Kubernetes supports.
 *
 * @see k8s.io/apimachinery/pkg/api/resource
 */
export type Quantity = bigint;
/** The quantity 1. */
export const unitQuantity: Quantity = 1_000_000_000n;
const suffixes: Readonly<Record<string, { num: bigint; den: bigint }>> = {
  n: { num: 1n, den: 10n ** 9n },
  u: { num: 1n, den: 10n ** 6n },
  m: { num: 1n, den: 10n ** 3n },
  '': { num: 1n, den: 1n },
  k: { num: 10n ** 3n, den: 1n },
  M: { num: 10n ** 6n, den: 1n },
  G: { num: 10n ** 9n, den: 1n },
  T: { num: 10n ** 12n, den: 1n },
  P: { num: 10n ** 15n, den: 1n },
  E: { num: 10n ** 18n, den: 1n },
  Ki: { num: 2n ** 10n, den: 1n },
  Mi: { num: 2n ** 20n, den: 1n },
  Gi: { num: 2n ** 30n, den: 1n },
  Ti: { num: 2n ** 40n, den: 1n },
  Pi: { num: 2n ** 50n, den: 1n },
  Ei: { num: 2n ** 60n, den: 1n },
};

/**
 * Parses a quantity such as `64Mi` or `250m`, rounding up to a nano-unit as the API server does.
 *
 * @returns Undefined if the input is not a valid quantity.
 */
export function parseQuantity(input: unknown): Quantity | undefined {
  const text = typeof input === 'number' && Number.isFinite(input) ? String(input) : input;
  if (typeof text !== 'string' || text.length > 64) return undefined;
  const parts = /^([+-]?)(\d+\.?\d*|\.\d+)(?:([eE][+-]?\d{1,2})|([numkMGTPE]|[KMGTPE]i))?$/.exec(text);
  if (parts === null) return undefined;
  const [whole = '', fraction = ''] = (parts[2] ?? '').split('.');
  const exponent = parts[3] === undefined ? 0 : Number(parts[3].slice(1));
  const scale = suffixes[parts[4] ?? ''];
  // The API server rejects or caps values above 2^63.
  if (scale === undefined || Math.abs(exponent) > 18) return undefined;
  const multiplier = exponent > 0 ? 10n ** BigInt(exponent) : 1n;
  const divisor = exponent < 0 ? 10n ** BigInt(-exponent) : 1n;
  const num = BigInt(`${whole}${fraction}`) * scale.num * multiplier * unitQuantity;
  const den = 10n ** BigInt(fraction.length) * scale.den * divisor;
  return (parts[1] === '-' ? -1n : 1n) * ceilDiv(num, den);
}

/** Converts a quantity to base units (bytes or cores). Integers are exact up to 2^53. */
export const quantityToNumber = (quantity: Quantity): number =>
  Number(quantity / unitQuantity) + Number(quantity % unitQuantity) / Number(unitQuantity);

/** Divides and rounds up. Both arguments must be non-negative. */
export const ceilDiv = (num: bigint, den: bigint): bigint => (num + den - 1n) / den;
