import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { normalizeEmail } from '../../../../../../src/core/platform/access/auth/invitations.ts';

describe('normalizeEmail', () => {
  test.each([
    ['ada@example.com', 'ada@example.com'],
    ['Ada.Lovelace@Example.COM', 'ada.lovelace@example.com'],
    ['ada+ops@example.com', 'ada+ops@example.com'],
  ])('%s', (email, key) => expect(normalizeEmail(email)).toBe(key));

  test.each([
    undefined,
    null,
    7,
    '',
    'ada',
    ' ada@example.com',
    'ada@example.com\n',
    'ada@example.com, eve@example.com',
    'ada@example.com\u0000',
    // Unicode case folding maps the Kelvin sign to k and a dotted capital I to i.
    'mar\u212a@example.com',
    'ada@\u0130example.com',
    'ad\u0430@example.com',
    `${'a'.repeat(250)}@example.com`,
  ])('rejects %j', (email) => expect(normalizeEmail(email)).toBeUndefined());

  test('treats addresses as equal only if they differ in ASCII case alone', async () => {
    const letters = 'adeADEkK\u212ai\u0131\u0130s\u017f.+-_@0';
    const text = fc.string({ unit: fc.constantFrom(...letters), minLength: 1, maxLength: 8 });
    const email = fc.tuple(text, text).map(([local, host]) => `${local}@${host}.com`);
    const ascii = (value: string) =>
      value.replace(/[A-Z]/g, (letter) => String.fromCharCode(letter.charCodeAt(0) + 32));
    await fc.assert(
      fc.property(email, fc.nat(), fc.constantFrom(...letters), (original, position, letter) => {
        const index = position % original.length;
        const other = original.slice(0, index) + letter + original.slice(index + 1);
        const [a, b] = [normalizeEmail(original), normalizeEmail(other)];
        if (a !== undefined && b !== undefined) expect(a === b).toBe(ascii(original) === ascii(other));
      }),
      { numRuns: 2000 },
    );
  });

  test('returns a string or undefined for any input', async () => {
    await fc.assert(
      fc.property(fc.anything(), (value) => {
        expect(['string', 'undefined']).toContain(typeof normalizeEmail(value));
      }),
    );
  });
});
