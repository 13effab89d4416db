// A tenant's own masking patterns. They are set once for each step and request instead of being passed to each of the
// many places that mask text, so that none of those can omit them.
import { AsyncLocalStorage } from 'node:async_hooks';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Span } from '../../../../text/spans.ts';
import { compilePattern, createPatternBudget } from '../patterns.ts';

const current = new AsyncLocalStorage<readonly string[]>();

/** Matching takes time in proportion to the size of the compiled patterns. */
const maxInstructions = 150;
/** These limit the searches for the positions of matches, in instructions times the characters that are read. */
const workPerCharacter = 100;
const workPerText = 500_000;

/** Runs a function, and all work that it starts, with these patterns. */
export const withOwnPatterns = <T>(patterns: readonly string[], run: () => T): T => current.run(patterns, run);

/** Returns the patterns that apply to the present work. */
export const getOwnPatterns = (): readonly string[] => current.getStore() ?? [];

/** @throws MendgateError `InvalidInput` if a pattern is invalid or matches ordinary text, or if they are too complex. */
export function assertValidPatterns({ patterns }: { patterns: readonly string[] }): void {
  const countCost = createPatternBudget();
  let instructions = 0;
  for (const [index, source] of patterns.entries()) {
    try {
      countCost([source]);
      const pattern = compilePattern(source);
      instructions += pattern.programSize();
      if (instructions > maxInstructions) throw new Error('the patterns are too long together, or repeat too much');
      if (['', 'the pod is not ready', '1 2'].some((text) => pattern.test(text)))
        throw new Error('it matches ordinary words or numbers, which diagnosis needs');
    } catch (error) {
      const hint = String.raw`Use a specific RE2 pattern, such as ACCT-\d{8}.`;
      throw new MendgateError('InvalidInput', `patterns[${index}]: ${(error as Error).message}`, hint);
    }
  }
}

/** Finds the matches within each line. If that takes too much work, the rest of each line with a match counts as one. */
export function* findOwnPatterns(text: string): Generator<Span> {
  const patterns = getOwnPatterns().map((source) => compilePattern(source));
  if (patterns.length === 0) return;
  let work = workPerText + workPerCharacter * text.length;
  // U+E000 stands for text that is already masked.
  for (const { 0: line, index } of text.matchAll(/[^\r\n\ue000]+/g)) {
    for (const pattern of patterns) {
      // This is several times faster than a search for the position.
      if (!pattern.test(line)) continue;
      const matcher = pattern.matcher(line);
      const size = pattern.programSize();
      // Without open-ended repetition, a search reads fewer characters beyond its match than there are instructions.
      const reach = /[*+]|,}/.test(pattern.pattern()) ? line.length : size;
      for (let from = 0; from < line.length; from = Math.max(from + 1, matcher.end())) {
        if ((line.length - from) * size > work) {
          yield [index + from, index + line.length];
          break;
        }
        const isFound = matcher.find(from);
        work -= (Math.min(line.length, isFound ? matcher.end() + reach : line.length) - from) * size;
        if (!isFound) break;
        if (matcher.end() > matcher.start()) yield [index + matcher.start(), index + matcher.end()];
      }
    }
  }
}
