import { expect, test } from 'vitest';
import { compileExpression } from '../../../../../src/core/platform/common/cel.ts';

const input = { name: 'cart', items: Array.from({ length: 1000 }, (_, index) => index), text: `${'a'.repeat(100)}!` };
const evaluate = (source: string) => compileExpression(source, ['input'])({ input });

test.each([
  ['{"name": input.name, "size": size(input.items)}', { name: 'cart', size: 1000 }],
  ['input.?missing.orValue("none")', 'none'],
  ['has(input.constructor)', false],
  ['input.items.filter(i, i < 2.0).map(i, input.name.matches("(?i)AR"))', [true, true]],
  ['[input.text].exists(text, text.matches("^(a+)+$"))', false],
])('evaluates %s', (source, expected) => {
  expect(evaluate(source)).toEqual(expected);
});

test.each([
  ['a syntax error', 'input.', /CEL expression/],
  ['an unknown variable', 'process.env', /process/],
  ['a missing field', 'input.missing', /missing/],
  ['nested loops', 'input.items.all(a, input.items.all(b, input.items.all(c, true))) || true', /cost limit/],
  ['a string that doubles', `[input.text]${'.map(x, x + x)'.repeat(30)}`, /cost limit/],
  ['a list that doubles', `[input]${'.map(x, dyn([x, x]))'.repeat(30)}`, /cost limit/],
])('rejects %s', (_, source, message) => {
  expect(() => evaluate(source)).toThrow(message);
});
