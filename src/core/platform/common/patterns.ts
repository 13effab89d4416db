import { LRUCache } from 'lru-cache';
import { RE2JS } from 're2js';

// Costs are roughly microseconds. RE2 matches in linear time, but compiling a short pattern can take a second.
const instructionCost = 2;
const unicodeClassCost = 500;
/** The compiler folds the case of a range one character at a time. */
const foldedRangeCost = 20_000;
const maxPatternCost = 60_000;
const maxDocumentCost = 300_000;
const maxPatternLength = 512;

/** Quoted text, an escape, a class, a repeat count or one character. */
const tokenPattern =
  /\\Q.*?(?:\\E|$)|\\[pPx]\{[^}]*\}|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]|\{\d+(?:,\d*)?\}|./gs;

/** Estimates the work of compiling a pattern, without compiling it. */
export function estimatePatternCost(pattern: string): number {
  const enclosing: number[] = [];
  let [size, last] = [0, 0];
  for (const { 0: token, index } of pattern.matchAll(tokenPattern)) {
    if (token === '(') {
      enclosing.push(size);
      [size, last] = [0, 0];
    } else if (token === ')') {
      const before = enclosing.pop() ?? 0;
      // A repeat count after flags such as `(?i)` applies to what came before them.
      last = /\(\?[\w-]*$/.test(pattern.slice(0, index)) ? before : size;
      size += before;
    } else if (/^\{\d/.test(token)) {
      const repeated = last * Math.max(1, ...(token.match(/\d+/g) ?? []).map(Number));
      [size, last] = [size + repeated - last, repeated];
    } else {
      last = token.startsWith('\\Q') ? token.length : 1;
      size += last;
    }
  }
  const count = (regex: RegExp) => pattern.match(regex)?.length ?? 0;
  const foldedRanges = /\(\?[msU]*i/.test(pattern) ? count(/-\\?(?:x\{|[\u0530-\uffff])/g) : 0;
  return (size + 10) * instructionCost + count(/\\p/gi) * unicodeClassCost + foldedRanges * foldedRangeCost;
}

const cache = new LRUCache<string, RE2JS>({
  max: 500,
  maxSize: 2 * maxDocumentCost,
  sizeCalculation: (_, pattern) => estimatePatternCost(pattern),
  memoMethod(pattern) {
    if (!(estimatePatternCost(pattern) <= maxPatternCost))
      throw new Error('the pattern is too complex; use + or * instead of large repeat counts');
    return RE2JS.compile(pattern);
  },
});

/** Compiles an untrusted RE2 pattern, or returns it from a cache. @throws Error if it is invalid, too long or too complex. */
export function compilePattern(pattern: string, maxLength = maxPatternLength): RE2JS {
  if (pattern.length > maxLength) throw new Error(`pattern longer than ${maxLength} characters`);
  return cache.memo(pattern);
}

/** Returns a function that counts the patterns of one document, and throws an `Error` once they are too complex together. */
export function createPatternBudget(): (patterns: readonly string[]) => void {
  let remaining = maxDocumentCost;
  return (patterns) => {
    for (const pattern of patterns) remaining -= estimatePatternCost(pattern.slice(0, 2000));
    if (!(remaining >= 0)) throw new Error('the patterns are too complex together; use fewer or simpler ones');
  };
}
