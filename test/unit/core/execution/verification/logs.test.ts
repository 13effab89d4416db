import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import type { Plan } from '../../../../../src/contracts/remediation/plan.ts';
import { buildTarget, runToVerdict } from './fixtures.ts';

/** Returns the entries of one second. */
type Log = (second: number) => string[];

const silent: Log = () => [];
const work =
  (perSecond: number): Log =>
  () =>
    Array(perSecond).fill('INFO handled a message');
const every =
  (seconds: number, line: string, rest = silent): Log =>
  (second) => [...(second % seconds === 0 ? [line] : []), ...rest(second)];

/** Verifies a fix of healthy pods by their log. `usual` is from before the incident, and `quote` is from the diagnosis. */
async function verify({ usual = silent, before, after }: { usual?: Log; before: Log; after: Log }, quote?: string) {
  const log: Log = (second) => {
    if (second < -600) return usual(second);
    return second < 0 ? before(second) : after(second);
  };
  const evidence = (quote ? [{ ref: { type: 'log', ...buildTarget() }, message: quote }] : []) as Plan['evidence'];
  const { verdict, reason } = await runToVerdict(() => ({ log }), { before: { ready: 2, log }, plan: { evidence } });
  return reason === undefined ? verdict : `${verdict}: ${reason}`;
}

describe('an error that the diagnosis quotes', () => {
  test.each([
    ['has no level', 'Failed to render invoice 4711', 'Failed to render invoice 815 (logged 6 times)'],
    [
      'is a warning in JSON',
      '{"level":"warn","msg":"quota of tenant 12 is used up"}',
      'deployment/shop/cart: {"level":"warn","msg":"quota of tenant 7 is used up"}',
    ],
    [
      'has a stack trace',
      'ERROR Exception on /orders\nTraceback (most recent call last):\n  File "app.py", line 3\nKeyError: \'qty\'',
      "ERROR Exception on /orders … KeyError: 'qty'",
    ],
  ])('is watched although it is a small part of the log, if it %s', async (_, line, quote) => {
    const before = every(20, line, work(3));
    expect(await verify({ before, after: work(3) })).toBe('inconclusive: no_symptom');
    expect(await verify({ before, after: before }, quote)).toBe('inconclusive: window');
    expect(await verify({ before, after: work(3) }, quote)).toBe('recovered');
  });
});

const refused = every(10, 'ERROR dial tcp 10.96.0.12:80: connect: connection refused');

test('a log that was cut must still cover the time that the error takes to return', async () => {
  expect(await verify({ before: refused, after: work(250) })).toBe('inconclusive: unreadable');
  expect(await verify({ before: refused, after: work(70) })).toBe('recovered');
});

test('an empty log is no evidence, and withholds a recovery if the workload used to log its work', async () => {
  expect(await verify({ before: refused, after: silent })).toBe('inconclusive: no_symptom');
  expect(await verify({ usual: work(1), before: refused, after: silent })).toBe('inconclusive: window');
});

describe('requests that clients gave up on', () => {
  const nginx = (status: number) => `10.0.0.7 - - [01/Mar/2026:08:00:00 +0000] "GET /cart HTTP/1.1" ${status} 0`;
  const envoy = (status: number) =>
    `[2026-03-01T08:00:00.000Z] "GET /cart HTTP/1.1" ${status} ${status ? '- via_upstream' : 'DC downstream_remote_disconnect'} - "-" 0 0 2999`;
  const json = (status: number) => JSON.stringify({ method: 'GET', path: '/cart', response_code: status });

  /** There are two requests a second. The given percentages of them are abandoned, at even intervals. */
  function verifyShares(
    { usual, before, after }: { usual?: number; before: number; after: number },
    format = nginx,
    status = 499,
  ) {
    const log =
      (percent: number): Log =>
      (second) =>
        [2 * second, 2 * second + 1].map((index) => format((Math.abs(index) * percent) % 100 < percent ? status : 200));
    return verify({ usual: usual === undefined ? silent : log(usual), before: log(before), after: log(after) });
  }

  test.each([
    ['nginx', nginx, 499],
    ['Envoy', envoy, 0],
    ['Envoy in JSON', json, 0],
  ])('are a symptom in the log of %s', async (_, format, status) => {
    expect(await verifyShares({ before: 70, after: 70 }, format, status)).toBe('no_effect');
    expect(await verifyShares({ before: 70, after: 0 }, format, status)).toBe('recovered');
  });

  test.each([
    ['are as frequent as before the incident', { usual: 20, before: 70, after: 25 }, 'recovered'],
    ['are a trickle, and no earlier log exists', { before: 70, after: 8 }, 'recovered'],
    ['are few, but were absent before the incident', { usual: 0, before: 70, after: 8 }, 'inconclusive: window'],
    ['begin after the fix', { before: 0, after: 40 }, 'inconclusive: window'],
    ['go on, but may be usual', { before: 30, after: 30 }, 'inconclusive: window'],
  ])('that %s', async (_, percentages, verdict) => {
    expect(await verifyShares(percentages)).toBe(verdict);
  });
});

test('a forbidden log withholds a recovery only if the diagnosis could still read logs', async () => {
  const log: Log = () => {
    throw new MendgateError('Forbidden', 'cannot get pods/log', 'Allow it.');
  };
  const verifyAfter = (observations: object[]) =>
    runToVerdict(() => ({ log }), { before: { log }, diagnosis: { findings: [], observations } as never });
  expect(await verifyAfter([])).toMatchObject({ verdict: 'recovered' });
  expect(await verifyAfter([{ type: 'log', resource: buildTarget() }])).toMatchObject({ reason: 'unreadable' });
});
