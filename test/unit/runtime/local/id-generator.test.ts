import { expect, test } from 'vitest';
import { createIdGenerator } from '../../../../src/runtime/local/id-generator.ts';

const alphabet = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

test('generates unique ULIDs that use the full alphabet at each random position', () => {
  const ids = createIdGenerator();
  // Enough IDs to refill the random pool many times.
  const generated = Array.from({ length: 5_000 }, () => ids.next());
  expect(new Set(generated.map((id) => id.slice(10))).size).toBe(generated.length);
  for (const id of generated) expect(id).toMatch(/^[0-7][0-9A-HJKMNP-TV-Z]{25}$/);
  for (let position = 10; position < 26; position++)
    expect([...new Set(generated.map((id) => id[position]))].sort().join('')).toBe(alphabet);
});
