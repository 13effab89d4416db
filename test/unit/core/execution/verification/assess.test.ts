import { describe, expect, test } from 'vitest';
import { type Indicator, isStillMeasured } from '../../../../../src/contracts/remediation/verification.ts';
import { assess } from '../../../../../src/core/execution/verification/assess.ts';
import { hasEndedByItself } from '../../../../../src/core/execution/verification/credit.ts';
import { measureRequests } from '../../../../../src/core/execution/verification/slots.ts';
import {
  alert,
  backlog,
  caller,
  control,
  errors,
  leak,
  maxSeconds,
  measureUntil,
  metric,
  neighbor,
  type Options,
  otherFault,
  ownRequests,
  pods,
  probe,
  requests,
  stepSeconds,
} from './drawings.ts';

/** Lists each status but `pending` with the time at which it begins, until measuring ends. */
function listVerdicts(indicators: Indicator[], options?: Options): string {
  const verdicts = new Map<string, number>();
  for (let seconds = stepSeconds; seconds <= maxSeconds; seconds += stepSeconds) {
    const assessment = assess(measureUntil(seconds, indicators, options));
    const { verdict, reason } = assessment;
    const name = reason ? `${verdict}/${reason}` : verdict;
    if (verdict !== 'pending' && !verdicts.has(name)) verdicts.set(name, seconds);
    if (!isStillMeasured(assessment) && reason !== 'disturbed') break;
  }
  return [...verdicts].map(([name, seconds]) => `${name} at ${seconds}`).join(', ');
}

type Case = [situation: string, expected: string, indicators: Indicator[], options?: Options];
const check = (cases: Case[]) =>
  test.for(cases)('%s: %s', ([, expected, indicators, options]) => {
    expect(listVerdicts(indicators, options)).toBe(expected);
  });
const running: Options = { rollout: { is: 'running' } };
const crashing: Options = { rollout: { is: 'failed' } };

describe('a fix is not verified if a source is lost or a control fails', () => {
  check([
    ['the source that showed the fault is down', 'unverified/unreadable at 120', [requests('555|?'), pods('...|.')]],
    ['it is down for a short time', 'recovered at 105', [requests('555|???.')]],
    ['a source was down before the fix too', 'unverified/unreadable at 120', [requests('555|.'), caller('???|?')]],
    ['pods crash while it is down', 'unverified/unreadable at 120', [requests('555|?'), pods('...|F')], crashing],
    ['a source that never showed the fault is down', 'recovered at 60', [requests('555|.'), caller('...|?')]],
    ['one that was idle before the fix is down', 'recovered at 60', [requests('555|.'), caller('___|?')]],
    ['one goes down while it shows failures', 'unverified/unreadable at 150', [requests('555|.'), caller('...|FF?')]],
    ['only such a source measures the work', 'unverified/unreadable at 120', [pods('FFF|.'), caller('...|?')]],
    [
      'a control fails too',
      'unverified/disturbed at 45, recovered at 150',
      [requests('111|FFFFFF.'), control('...|FFFFFF.')],
    ],
    [
      'the failure outlasts the disturbance',
      'unverified/disturbed at 60, still_failing at 255',
      [requests('555|5'), control('...|F.')],
    ],
    ['a control has one stray failure', 'still_failing at 60', [requests('555|5'), control('...|s.')]],
    ['a control was never good', 'still_failing at 60', [requests('555|5'), control('FFF|F')]],
    ['a control fails as often as before', 'still_failing at 60', [requests('555|5'), control('.3..3.|3..3..3')]],
    [
      'it fails far more',
      'unverified/disturbed at 60, recovered at 135',
      [requests('555|55555.'), control('.s..s.|FFFFF.')],
    ],
    ['only a workload in reach of the fix fails', 'worse at 45', [requests('111|F'), neighbor('...|F')]],
    [
      'pods never stay healthy for a minute',
      'unverified/overdue at 600',
      [requests('555|.'), pods(`...|${'..~'.repeat(50)}`)],
    ],
    ['an indicator never tells', 'unverified/overdue at 600', [requests('555|.'), pods('...|~')]],
    ['a neighbor stays down', 'unverified/overdue at 600', [requests('555|.'), neighbor('...|F')]],
    ['nothing is measured', 'unverified/unmeasured at 15', []],
  ]);
});

describe('a fix is worse only if the harm is clear', () => {
  check([
    ['new pods crash where the earlier ones ran', 'worse at 15', [pods('...|F')], crashing],
    ['they crash after their rollout', 'worse at 75', [pods('...|..F')]],
    ['few crashed before, and all do now', 'worse at 15', [pods('111|F')], crashing],
    ['they crashed before too', 'still_failing at 15', [pods('FFF|F')], crashing],
    ['clearly more requests fail', 'worse at 45', [requests('333|8')]],
    ['they do so during the rollout', 'worse at 45', [requests('333|8')], running],
    ['a caller begins to fail', 'worse at 45', [requests('333|.'), caller('...|5')]],
    ['fewer fail there than the fix has ended', 'still_failing at 60', [requests('777|.'), caller('...|1')]],
    ['they fail only for a moment', 'recovered at 90', [requests('111|FF.')]],
    [
      'they fail in one slot of a coarse source',
      'looks_healthy/confirming at 120, recovered at 180',
      [requests('111|FFFF.', { stepSeconds: 60 })],
    ],
    ['chance can explain the rise', 'still_failing at 60', [requests('555|6555')]],
    ['a burst is like the earlier ones', 'still_failing at 60', [requests('8......8......|8')]],
    ['the fault had been growing', 'still_failing at 60', [requests('111333888|8')]],
    ['they were counted only for a moment before', 'still_failing at 60', [requests('.|F')]],
    ['its own requests ran only for a minute before', 'still_failing at 60', [requests('....|F', { windows: 3 })]],
    ['no request was counted before', 'still_failing at 60', [requests('___|F')]],
  ]);
});

describe('a fix is still failing after a minute of failures, or four relapses', () => {
  check([
    ['fewer requests fail', 'still_failing at 60', [requests('888|1')]],
    ['requests succeed, but an error goes on', 'still_failing at 60', [requests('555|.'), errors('bbb|b')]],
    ['requests keep relapsing', 'still_failing at 120', [requests('555|.5.5.5.5.')]],
    [
      'one minute of a coarse source is bad',
      'looks_healthy/confirming at 120, recovered at 180',
      [requests('555|5555.', { stepSeconds: 60 })],
    ],
    ['a rate covers the time before the fix', 'still_failing at 360', [metric('bbb|b')]],
    ['an alert never resolves', 'still_failing at 960', [requests('555|.'), alert('b|b')]],
    ['the rollout never ends', 'still_failing/rollout at 600', [pods('FFF|~'), requests('FFF|F')], running],
    ['a backlog stays', 'still_failing at 60', [backlog('999|9')]],
    ['a backlog drains', 'recovered at 300', [backlog('999|9988776655443322.')]],
    ['new consumers work off a queue', 'recovered at 180', [requests('555|55555555.')], { hasBacklog: true }],
  ]);
});

describe("Mendgate's own requests cannot fail a fix that other work shows to work", () => {
  check([
    ['the requests of users succeed', 'recovered at 60', [requests('555|.'), ownRequests('FFF|F')]],
    ['far more of its own fail than before', 'recovered at 60', [requests('555|.'), ownRequests('............|F')]],
    ['its own keep relapsing', 'recovered at 60', [requests('555|.'), ownRequests('FFF|F.F.F.F.F.F.')]],
    ["the team's probe passes", 'recovered at 60', [probe('b|.'), ownRequests('FFF|F')]],
    ['its own cannot be sent', 'recovered at 60', [probe('b|.'), ownRequests('FFF|?')]],
    ['both pass, and the probe does so first', 'recovered at 60', [probe('b|.'), ownRequests('FFF|.')]],
    [
      'only its own saw pauses',
      'looks_healthy/confirming at 60, recovered at 270',
      [probe('b|.'), ownRequests('FF..FF|.')],
    ],
    ['only its own have ever failed', 'still_failing at 90', [requests('...|.'), ownRequests('FFF|F')]],
    ['no user has sent a request since', 'still_failing at 90', [requests('555|_'), ownRequests('FFF|F')]],
  ]);
});

describe('a restart that says nothing about the fix is no failure', () => {
  const restart: Options = { rollout: { restarts: [{ from: 40, to: 130 }] } };
  check([
    ['requests fail only during it', 'recovered at 195', [requests('111|..FFFFFFF.'), pods('...|..FFFFFFF.')], restart],
    ['they go on failing', 'still_failing at 210', [requests('FFF|..F')], restart],
  ]);
});

describe('only work that failed before the fix confirms a recovery', () => {
  const confirming = 'looks_healthy/confirming';
  check([
    ['requests succeed for a minute', 'recovered at 60', [requests('555|.'), pods('FFF|.')]],
    ['a probe passes', 'recovered at 60', [probe('b|.')]],
    ['only pods were bad', 'looks_healthy at 60', [pods('FFF|.'), alert('b|.')]],
    ['the requests never failed', 'looks_healthy at 60', [pods('FFF|.'), requests('...|.')]],
    ['45 requests take a while', `${confirming} at 60, recovered at 675`, [requests('555|,')]],
    ['a probe cannot stand in for them', `${confirming} at 60, recovered at 675`, [requests('555|,'), probe('b|.')]],
    ['they need three windows', `${confirming} at 60, recovered at 180`, [requests('5|.', { windows: 3 })]],
    [
      'a coarse source needs two slots',
      `${confirming} at 60, recovered at 120`,
      [requests('5|.', { stepSeconds: 60 })],
    ],
    ['an earlier release lost requests', 'recovered at 60', [requests('4.......555|.')], { releases: [-170, -45] }],
    ['only the release lost some', 'looks_healthy at 60', [requests('44.....|.')], { releases: [-110] }],
    ['its failures came back', `${confirming} at 60, recovered at 270`, [requests('4..555|.')], { releases: [-95] }],
    [
      'they outlasted its rollout',
      `${confirming} at 60, recovered at 135`,
      [requests('44444.|.')],
      { releases: [-90] },
    ],
    ['one busy source is enough', 'recovered at 60', [requests('555|,'), caller('555|.')]],
    ['no more requests arrive', `${confirming} at 60, looks_healthy at 3600`, [requests('555|_')]],
    ['two spells were 30 seconds apart', `${confirming} at 60, recovered at 270`, [requests('55..55|.')]],
    ['five spells had 60 seconds between them', `${confirming} at 60, recovered at 105`, [requests('5.5.5.5.5|.')]],
    ['the fault was pausing at the fix', `${confirming} at 60, recovered at 270`, [requests('555..|.')]],
    ['a stray failure preceded the outage', 'recovered at 60', [requests('s.......FFFF|.')]],
    ['a burst preceded it', `${confirming} at 60, recovered at 270`, [requests('5..FFFF|.')]],
    ['a relapse doubles the run', `${confirming} at 90, recovered at 150`, [requests('555|.5.')]],
    ['the alert resolves later', 'recovered at 105', [requests('555|.'), alert('b|bbbbbb.')]],
    [
      'its own query is good',
      'recovered at 60',
      [requests('555|.'), alert('b|b', { outrankedBy: 'metric' }), metric('b|.')],
    ],
    ['a pod has just restarted', 'recovered at 105', [requests('555|.'), pods('...|..~.')]],
    ['a leak could still return', `${confirming} at 60, recovered at 105`, [requests('555|.'), leak('b|~~~~~~.')]],
    ['another fault goes on', 'recovered/other_fault at 60', [requests('555|.'), otherFault('|b')]],
  ]);
});

test('time that was not observed does not count', () => {
  const measurements = [
    { from: -15, to: 0, is: 'bad', value: 1, total: 100 },
    { from: 600, to: 615, is: 'good', value: 0, total: 100 },
  ] as const;
  const indicator = requests('|.', { measurements: [...measurements] });
  expect(assess(measureUntil(615, [indicator], { rollout: { waitedSeconds: 15 } })).verdict).toBe('pending');
});

test.for<[number, Indicator[], string]>([
  [15, [requests('555|.')], 'Nothing has failed so far.'],
  [60, [requests('555|.')], 'Before the fix, 50 % of requests failed. The last 400 requests in'],
  [60, [requests('555|,')], 'Mendgate needs 45 good requests in a row, and requests have had 4.'],
  [60, [pods('FFF|.')], 'No requests were measured, so the recovery is not confirmed. Give Mendgate the'],
  [60, [pods('FFF|.'), requests('...|.')], 'There is no recovery to confirm, because requests were not failing'],
  [60, [requests('555|2')], 'Still failing: 20 % of requests failed.'],
])('the message after %i seconds says what is known and what is missing (%#)', ([seconds, indicators, message]) => {
  expect(assess(measureUntil(seconds, indicators)).message).toContain(message);
});

test.for<[string, Indicator[], number | undefined]>([
  ['pods have been healthy for half of a minute', [requests('555|.'), pods('FFF|~~~~~~.')], 30],
  ['a rate still covers the time before the fix', [requests('555|.'), metric('bbb|b')], 180],
  ['an indicator does not tell', [requests('555|.'), pods('FFF|~')], undefined],
  ['a neighbor fails', [requests('555|.'), neighbor('...|F')], undefined],
  ['pods are healthy only between restarts', [requests('555|.'), pods('FFF|.~.~.~.')], undefined],
  ['the requests that must confirm it have stopped', [requests('555|_')], undefined],
])('the expected time of a verdict after two minutes, if %s', ([, indicators, expected]) => {
  expect(assess(measureUntil(120, indicators)).expectedSeconds).toBe(expected);
});

test.for<[number, number, number, 'good' | 'bad']>([
  [1, 15, 0, 'bad'],
  [1, 100, 0, 'good'],
  [2, 100, 0, 'bad'],
  [1, 15, 0.01, 'good'],
  [2, 15, 0.01, 'bad'],
  [150, 10_000, 0.01, 'good'],
  [300, 10_000, 0.01, 'bad'],
  [400, 1000, 0.2, 'bad'],
  [1e11, 1e12, 0, 'bad'],
])('a slot in which %i of %i requests fail, where %f usually do, is %s', ([failed, total, usualShare, expected]) => {
  expect(measureRequests([], [{ from: 0, to: 15, failed, total }], { usualShare })[0]?.is).toBe(expected);
});

test.for<[string, number, number, string]>([
  ['falls to what may be health checks', 45, 50, 'unknown'],
  ['halves', 375, 50, 'good'],
  ['is back at its usual rate after many retries', 45, 3, 'good'],
])('traffic that %s after a fix', ([, total, usualRate, expected]) => {
  const before = [{ from: -15, to: 0, is: 'bad', value: 0.7, total: 750 } as const];
  const slots = [0, 15].map((from) => ({ from, to: from + 15, failed: 0, total }));
  const norm = { usualShare: 0, usualRate, silence: { is: 'unknown' } } as const;
  expect(measureRequests(before, slots, norm).at(-1)?.is).toBe(expected);
});

test.for<[string, boolean, Indicator[], Options?]>([
  ['with the fix', false, [requests('555|.')]],
  ['well before the fix', true, [requests('555......|.')]],
  ['in a pause like the earlier ones', false, [requests('55....55....|.')]],
  ['well after the fix', true, [requests('555|555.')]],
  ['late, because of a backlog', false, [requests('555|555.')], { hasBacklog: true }],
  ['late, but its pods became ready', false, [requests('555|555.'), pods('FFF|.')]],
])('a failure that ended %s has ended by itself: %s', ([, expected, indicators, options]) => {
  expect(hasEndedByItself(measureUntil(300, indicators, options))).toBe(expected);
});
