import { expect, test } from 'vitest';
import { shortenWindows } from '../../../../../src/adapters/evidence/prometheus/promql.ts';

test.for([
  [
    'sum(rate(requests{code=~"5.."}[5m])) / sum(rate(requests[5m])) > 0.05',
    'sum(rate(requests{code=~"5.."}[60s])) / sum(rate(requests[60s])) > 0.05',
  ],
  ['avg_over_time(probe_success{path="[5m]"}[5m]) < 0.8', 'avg_over_time(probe_success{path="[5m]"}[60s]) < 0.8'],
  ['increase(errors[10m]) > 20', '(increase(errors[60s]) * 600 / 60) > 20'],
])('the window of %s is shortened, and its value keeps its scale', ([query = '', expected]) => {
  expect(shortenWindows(query, 60)).toBe(expected);
});

test.for([
  'rate(errors[30s]) > 1',
  'rate(errors[5m]) / rate(errors[1h]) > 2',
  'predict_linear(free_bytes[1h], 3600) < 0',
  'job:errors:rate5m > 1',
  'rate(errors[5m]',
])('the query %s stays as it is', (query) => {
  expect(shortenWindows(query, 60)).toBe(query);
});
