import { expect, test } from 'vitest';
import { renderSystemPrompt } from '../../../../../src/core/llm/structured-output.ts';
import { compileExpression } from '../../../../../src/core/platform/common/cel.ts';
import { compilePattern, createPatternBudget } from '../../../../../src/core/platform/common/patterns.ts';

const long = 'ab'.repeat(100);

test.each([
  `(?:${long}){1000}`,
  `((${long}){30}){1,30}`,
  `(${long}[)]\\)){999,}`,
  `(${long})(?i){999}`,
  `(?i)${'[B-\\x{1e942}]'.repeat(5)}`,
])('refuses to compile the pattern %#', (pattern) => expect(() => compilePattern(pattern)).toThrow('too complex'));

test('patterns that are acceptable alone have a common limit', () => {
  const pattern = '^[a-z]{1,1000}\\.\\pL+$';
  expect(compilePattern(pattern).matches('a.é')).toBe(true);
  expect(() => createPatternBudget()(Array(200).fill(pattern))).toThrow('together');
});

test('compiling patterns from its input counts against the cost of an expression', () => {
  const payload = Array.from({ length: 100 }, (_, n) => `${n}${'\\pL'.repeat(20)}`);
  expect(() => compileExpression('payload.exists(p, "".matches(p))', ['payload'])({ payload })).toThrow('cost limit');
});

test('a prompt template cannot repeat its sections exponentially often', () => {
  const template = `${'{{#causes}}'.repeat(20)}${'{{/causes}}'.repeat(20)}`;
  expect(() => renderSystemPrompt(template, { causes: Array(50).fill({}) })).toThrow('expands too much');
});
