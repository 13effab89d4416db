import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { normalizeLine, normalizeText } from '../../../src/text/text.ts';

const text = fc.oneof(
  fc.string({ maxLength: 40 }),
  fc.string({ unit: 'binary', maxLength: 40 }),
  fc
    .array(fc.constantFrom('a', ' ', '\t', '\n', '\r\n', '\u0000', '\u007f', '\u202e', '\ud800', '😀', '~'), {
      maxLength: 30,
    })
    .map((parts) => parts.join('')),
);

test('the fast path for printable ASCII matches the slow path', async () => {
  await fc.assert(
    fc.property(text, fc.nat(50), (input, maxLength) => {
      // A trailing control character forces the slow path. It becomes a space and is trimmed.
      const viaSlowPath = (clean: typeof normalizeLine) =>
        clean(`${input}\u0000`, Math.max(maxLength, input.length + 1));
      for (const clean of [normalizeLine, normalizeText])
        if (input.length <= maxLength) expect(clean(input, maxLength)).toBe(viaSlowPath(clean));
      expect(normalizeLine(input, maxLength).length).toBeLessThanOrEqual(maxLength);
      expect(normalizeLine(input, maxLength)).toMatch(/^[^\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069\p{Cs}]*$/u);
      expect(normalizeText(input, maxLength)).toMatch(
        /^(?:[\t\n]|[^\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069\p{Cs}])*$/u,
      );
    }),
    { numRuns: 500 },
  );
});
