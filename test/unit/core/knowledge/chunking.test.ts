import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { chunkSections } from '../../../../src/core/knowledge/chunking.ts';

const countTokens = (text: string): number => text.match(/[A-Za-z]{1,8}|\d{1,3}|\S/gu)?.length ?? 0;

test('chunks stay within the limit, overlap as configured and lose nothing', async () => {
  const separators = fc.array(fc.constantFrom(' ', '\n', '\n\n'), { minLength: 1, maxLength: 900, size: 'max' });
  await fc.assert(
    fc.property(separators, fc.integer({ min: 31, max: 360 }), fc.nat(30), (gaps, maxTokens, overlapTokens) => {
      const text = gaps.map((gap, index) => `${index}${gap}`).join('');
      const chunks = chunkSections([{ title: '', text }], { maxTokens, overlapTokens });
      for (const chunk of chunks) expect(countTokens(chunk.text)).toBeLessThanOrEqual(maxTokens);
      const words = chunks.flatMap((chunk, index) => chunk.text.split(/\s+/).slice(index === 0 ? 0 : overlapTokens));
      expect(words).toEqual(text.trim().split(/\s+/));
    }),
  );
});

test.each(['a', '内存', '🔥', `a${' '.repeat(900)}`])('bounds text without natural breaks (%#)', (unit) => {
  const chunks = chunkSections([{ title: '', text: unit.repeat(1000) }], { maxTokens: 51, overlapTokens: 10 });
  expect(chunks.length).toBeGreaterThan(1);
  for (const { text } of chunks)
    expect([countTokens(text) <= 51, text.length <= 32_000, text.isWellFormed()]).toEqual([true, true, true]);
});
