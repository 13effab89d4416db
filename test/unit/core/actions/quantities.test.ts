import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { formatMemoryLimit, multiplyQuantity } from '../../../../src/core/actions/quantities.ts';
import { parseQuantity } from '../../../../src/shared/kubernetes/quantity.ts';

const bytes = (value: number | bigint): bigint => BigInt(value) * 1_000_000_000n;

describe('formatMemoryLimit', () => {
  test.each([
    ['64Mi', 2, '128Mi'],
    ['100Mi', 2, '200Mi'],
    ['512Mi', 2, '1Gi'],
    ['500M', 2, '960Mi'],
    ['0.5Gi', 1.5, '768Mi'],
    ['3Mi', 1.5, '5Mi'],
    ['1000Mi', 2, '2Gi'],
    ['4Mi', 2, '8Mi'],
  ])('formats %s times %d as %s', (limit, factor, expected) => {
    expect(formatMemoryLimit(multiplyQuantity(parseQuantity(limit) ?? 0n, factor), 'up')).toBe(expected);
  });

  test('rounds in the requested direction and is idempotent', async () => {
    await fc.assert(
      fc.property(fc.bigInt(2n ** 20n, 2n ** 46n), (size) => {
        const up = formatMemoryLimit(bytes(size), 'up');
        const down = formatMemoryLimit(bytes(size), 'down');
        const upper = parseQuantity(up) ?? 0n;
        expect(upper >= bytes(size)).toBe(true);
        expect((parseQuantity(down) ?? 0n) <= bytes(size)).toBe(true);
        // Rounding adds at most one eighth, except for very small values.
        expect(Number(upper) / Number(bytes(size))).toBeLessThan(size < 2n ** 23n ? 2 : 1.13);
        expect(formatMemoryLimit(upper, 'up')).toBe(up);
        // The API server would normalize 1024Mi to 1Gi.
        expect(Number(/^\d+/.exec(up)?.[0]) % 1024).not.toBe(0);
      }),
    );
  });
});
