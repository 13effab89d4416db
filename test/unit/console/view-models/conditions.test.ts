import { expect, test } from 'vitest';
import {
  conditionFields,
  describeCondition,
  toClauses,
  toExpression,
} from '../../../../console/view-models/conditions.ts';
import policy from '../../../../layers/default-config/policy.json' with { type: 'json' };
import { compileCondition } from '../../../../src/core/policy/conditions.ts';

test('every field and operator generates valid CEL that the form reads back', () => {
  for (const [field, { operators, values }] of Object.entries(conditionFields))
    for (const operator of Object.keys(operators)) {
      const lists = 'is not' in operators ? ['a, b'] : [];
      for (const value of [...(values ?? ['1']), ...lists]) {
        const expression = toExpression([{ field, operator, value }]);
        compileCondition(expression);
        expect(toClauses(expression)).toEqual([{ field, operator, value }]);
      }
    }
});

test('the default rules read as sentences', () => {
  expect(policy.conditions.map(({ when }) => describeCondition(when))).toEqual([
    'Severity is critical',
    'Risk is high or critical',
    'Risk is low or medium and Confidence is at least 0.7 and Workloads is at most 1 and Irreversible is no',
  ]);
});

test.each([
  "plan.risk == 'low' || target.demo",
  "plan.risk == 'low' && plan.workloads <= 1 || true",
  "target.namespace == 'a, b'",
  "target.namespace == ''",
  'plan.workloads < 2',
])('%s stays text', (expression) => {
  expect(toClauses(expression)).toBeUndefined();
});

test('neither an unfinished row nor a value with quotes widens a rule', () => {
  const build = (field: string, operator: string, value: string) =>
    compileCondition(toExpression([{ field, operator, value }]));
  expect(() => build('Namespace', 'is not', ' , ')).toThrow();
  expect(() => build('Workloads', 'is at most', '1 || true')).toThrow();
  expect(build('Namespace', 'is', "a' || true || 'b").test({ target: { namespace: 'shop' } })).toBe(false);
});

test('a confidence in percent is not valid, because it would match every plan or none', () => {
  expect(() =>
    compileCondition(toExpression([{ field: 'Confidence', operator: 'is at most', value: '70' }])),
  ).toThrow();
});
