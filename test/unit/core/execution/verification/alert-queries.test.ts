import { expect, test } from 'vitest';
import type { AlertRule } from '../../../../../src/contracts/alerts/query.ts';
import { toInstant } from '../../../../../src/contracts/common/time.ts';
import type { Reading } from '../../../../../src/core/diagnosis/alert-query/read.ts';
import { assessReading } from '../../../../../src/core/execution/verification/symptoms/alert-queries.ts';

const at = (seconds: number) => toInstant(seconds * 1000);
const measure = { query: 'latency', threshold: { operator: '>', value: 1 } } as const;

/** The value was 3 before the fix. `values` are those of the last minute, ten minutes after it. */
function assess(values: (number | undefined)[], fields: Partial<AlertRule> = {}, reading: Partial<Reading> = {}) {
  const rule = {
    origin: 'source' as const,
    measures: [measure],
    condition: 'c',
    labels: {},
    windowSeconds: 300,
    ...fields,
  };
  const samples = values.flatMap((value, index): [number, number][] => (value ? [[550 + 10 * index, value]] : []));
  return assessReading(
    { measure, series: [{ labels: {}, values: samples }], stepSeconds: 10, ...reading },
    { source: 'metrics', rule, series: [], violation: { from: at(0), to: at(0), value: 3 } },
    { subject: 'the query', stableSince: at(0), settledAt: at(300), quietSeconds: 60, now: at(600) },
  )?.is;
}
const steady = (value: number) => Array(6).fill(value);

test('only a value that is as bad as before, after its whole window, is unchanged', () => {
  expect(assess(steady(3))).toBe('unchanged');
  expect(assess(steady(1.5))).toBe('open');
  expect(assess([9, 8, 7, 6, 5, 4])).toBe('open');
  expect(assess(steady(3), { windowSeconds: 3600 })).toBe('open');
  expect(assess(steady(3), { windowSeconds: 0 })).toBe('open');
});

test('a violation has ended only after a stability window of good samples', () => {
  expect(assess(steady(0.1))).toBe('ended');
  expect(assess([0.1, 1.2, 0.1, 0.1, 0.1, 0.1])).toBe('open');
  expect(assess([...Array(5).fill(undefined), 0.1])).toBe('open');
  expect(assess([0.1, 0.1, 0.1, 0.1])).toBe('open');
});

test('a violation has not ended while another alternative of the rule is met', () => {
  expect(assess(steady(0.1), {}, { conditionTimes: [600] })).toBe('open');
});

test('a truncated result can show that a violation continues, but not that it has ended', () => {
  const truncated = 'Only the first series was read.';
  expect(assess(steady(3), {}, { truncated })).toBe('unchanged');
  expect(assess(steady(0.1), {}, { truncated })).toBe('open');
});
