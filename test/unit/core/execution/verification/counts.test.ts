import { expect, test } from 'vitest';
import { toMillis } from '../../../../../src/contracts/common/time.ts';
import { isStillMeasured } from '../../../../../src/contracts/remediation/verification.ts';
import { countSeconds, createRequestCounter } from '../../../../support/builders/request-counter.ts';
import { ranAt, runToVerdict, type Shop, shop, startFix, toMoment } from './fixtures.ts';

const fixSecond = toMillis(ranAt) / 1000;

/** Returns the requests of one second, and the share of them that fail. */
type Traffic = (second: number) => [requests: number, share: number];

/** Verifies a fix by counted requests. Until 15 minutes before it, there were 50 a second, and none failed. */
async function verify(before: Traffic, after: Traffic, stepSeconds = 0): Promise<string> {
  const source: Shop['source'] = {
    countRequests: createRequestCounter(
      (from, to) =>
        countSeconds(from - fixSecond, to - fixSecond, (second) =>
          second < -900 ? [50, 0] : (second < 0 ? before : after)(second),
        ),
      stepSeconds,
    ),
  };
  const { check } = await startFix({ before: { ready: 2, source } });
  for (let seconds = 10; ; seconds += 20) {
    const verification = await check(toMoment(shop({ source }), seconds));
    if (!isStillMeasured(verification) || seconds > 1200) return verification.verdict;
  }
}

const steady =
  (share: number, requests = 50): Traffic =>
  () => [requests, share];
const step =
  (first: number, at: number, then: number): Traffic =>
  (second) => [50, second < at ? first : then];

test.for<[string, Traffic, Traffic, string]>([
  ['failures fade over minutes', steady(0.6), (second) => [50, Math.max(0, 0.6 - second / 250)], 'still_failing'],
  ['a peak of traffic ends', steady(0.3, 2000), steady(0), 'recovered'],
  ['only health checks still arrive', steady(0.3), steady(0, 0.2), 'unverified'],
  ['more traffic dilutes the failures', steady(0.05), steady(0.025, 100), 'still_failing'],
  ['a small share multiplies', steady(0.04), steady(0.18), 'worse'],
  ['the fault was at its worst just before the fix', step(0.1, -30, 1), steady(0.5), 'still_failing'],
  ['the fault had eased before the fix', step(0.9, -90, 0.05), steady(0.4), 'still_failing'],
  [
    'a pause is longer than one that filled no count',
    (second) => [50, second > -178 && second < -128 ? 0 : 0.6],
    step(0, 80, 0.6),
    'still_failing',
  ],
])('the verdict if %s', async ([, before, after, expected]) => {
  expect(await verify(before, after)).toBe(expected);
});

test.for([
  { stepSeconds: 60, cycle: 90, phase: 10 },
  { stepSeconds: 60, cycle: 150, phase: 70 },
  { stepSeconds: 120, cycle: 180, phase: 20 },
])(
  'counts of $stepSeconds s do not hide that a fault returns every $cycle s',
  async ({ stepSeconds, cycle, phase }) => {
    const bursts: Traffic = (second) => [50, (second + 10 * cycle + phase) % cycle < 20 ? 0.6 : 0];
    expect(await verify(bursts, bursts, stepSeconds)).toBe('still_failing');
  },
);

test('the end of a small fault does not hide an outage that began early', async () => {
  const countRequests = createRequestCounter((from, to) => [
    { route: '/cart', ...countSeconds(from, to, steady(0.7)) },
    {
      route: '/help',
      ...countSeconds(from - fixSecond, to - fixSecond, (second) => [5, second > -200 && second < 0 ? 0.5 : 0]),
    },
  ]);
  const state = { ready: 2, source: { countRequests } };
  expect(await runToVerdict(() => state, { before: state })).toMatchObject({ verdict: 'still_failing' });
});

test('a source that showed the fault is named if it is removed after the fix', async () => {
  const countRequests = createRequestCounter((from, to) => countSeconds(from, to, steady(0.7)));
  expect(await runToVerdict(() => ({}), { before: { ready: 2, source: { countRequests } } })).toMatchObject({
    verdict: 'unverified',
    message: expect.stringContaining('no longer reported by source metrics'),
  });
});

test.for<[string, Traffic, string]>([
  ['hangs', (second) => (second < 0 ? [15, Number(second > -300)] : [0, 0]), 'unverified'],
  ['fails once more, and then hangs', (second) => (second < 20 ? [15, Number(second > -300)] : [0, 0]), 'unverified'],
  [
    'failed less often, and now always does',
    (second) => [30, second < 0 ? 0.3 * Number(second > -300) : 1],
    'still_failing',
  ],
  ['has always failed', () => [1, 1], 'recovered'],
  ['never failed, and hangs', (second) => [second < 0 ? 0.25 : 0, 0], 'unverified'],
  ['never failed, and has hung since the fault', (second) => [second < -300 ? 0.25 : 0, 0], 'unverified'],
  ['is rare', (second) => [second < 0 ? 0.02 : 0, 0], 'recovered'],
  ['is requested every four minutes', (second) => [second < 0 && second % 240 === 0 ? 100 : 0, 0], 'recovered'],
])('the verdict if a second route %s', async ([, second, verdict]) => {
  const countRequests = createRequestCounter((from, to) => [
    { route: '/cart', ...countSeconds(from - fixSecond, to - fixSecond, (at) => [50, Number(at > -300 && at < 0)]) },
    { route: '/pay', ...countSeconds(from - fixSecond, to - fixSecond, second) },
  ]);
  const state = { ready: 2, source: { countRequests } };
  const message = expect.stringContaining(verdict === 'unverified' ? '/pay' : '');
  expect(await runToVerdict(() => state, { before: state })).toMatchObject({ verdict, message });
});
