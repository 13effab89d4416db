import { expect, test } from 'vitest';
import { parseRequestQueries } from '../../../../src/core/execution/request-queries/parse.ts';

const parse = (errorQuery: string) =>
  parseRequestQueries({ totalQuery: 'rate(all[5m])', errorQuery })
    .errorQuery.map(({ selector, sign }) => `${sign > 0 ? '+' : '-'}${selector}`)
    .join(' ');

test.for([
  ['sum(rate(a{code=~"(5..|429)"}[{{.window}}]))', '+a{code=~"(5..|429)"}'],
  ['SUM by (pod) (increase(a[{{ .window }}])) OR on() vector(0)', '+a'],
  ['(sum(irate(a[1m])) > 0) or 0 * sum(rate(b[1m]))', '+a'],
  ['sum(rate(a[5m])) - (sum(rate(b[5m])) - sum(rate(c[5m]) + rate(d[5m])))', '+a -b +c +d'],
  [String.raw`rate({"http.requests",path=~"/v\\d+"}[5m])`, String.raw`+{"http.requests",path=~"/v\\d+"}`],
] as const)('%s is reduced to its counters', ([query, expected]) => {
  expect(parse(query)).toBe(expected);
});

test.for([
  ['sum(rate(a[{{.window}}])', 'a syntax error at character 25 (its end)'],
  ['sum:trace.http.request.errors{service:cart}.as_count()', 'a syntax error at character 10'],
  ['rate(a{code="5}[5m])', 'an invalid string at character 13'],
  [String.raw`rate(a{code=~"5\d+"}[5m])`, 'an invalid string at character 14'],
  ['rate(a{code=~"(5.."}[5m])', 'an invalid regular expression at character 14'],
  ['rate(a[5m]) # errors', 'a comment at character 13'],
  ['rate(a[{{.window}}]) / rate(b[5m])', 'a division at character 22 (/ rate(b[5m]))'],
  ['sum(job:errors:rate5m)', 'a part that is not the rate of a counter at character 5'],
  ['60 * rate(a[5m])', 'a part that is not the rate of a counter at character 1'],
  ['count(rate(a[5m]))', 'a part that is not the rate of a counter at character 1'],
  ['rate(a[5m] offset 1h)', 'a part that is not the rate of a counter at character 1'],
  ['rate(a[5m]) or rate(b[5m])', 'a part that is not the rate of a counter at character 13'],
  ['rate({job="cart"}[5m])', 'a selector without a metric at character 6'],
  ['vector(0)', '0 counters'],
  [Array(5).fill('rate(a[5m])').join('+'), '5 counters'],
] as const)('%s is refused', ([query, problem]) => {
  expect(() => parse(query)).toThrow(`errorQuery has ${problem}`);
});
