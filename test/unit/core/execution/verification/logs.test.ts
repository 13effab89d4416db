import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import type { Plan } from '../../../../../src/contracts/remediation/plan.ts';
import { buildTarget, runToVerdict, shop } from './fixtures.ts';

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

const join =
  (...logs: Log[]): Log =>
  (second) =>
    logs.flatMap((log) => log(second));

interface Logs {
  /** From before the incident. */
  usual?: Log;
  before: Log;
  after: Log;
  /** A line that the plan quotes. */
  quote?: string;
  /** The path of the pods' readiness probe. */
  probe?: string;
}

/** Verifies a fix of healthy pods by their log. */
function measure({ usual = silent, before, after, quote, probe }: Logs) {
  const log: Log = (second) => {
    if (second < -600) return usual(second);
    return second < 0 ? before(second) : after(second);
  };
  const evidence = (quote ? [{ ref: { type: 'log', ...buildTarget() }, message: quote }] : []) as Plan['evidence'];
  const containers = [{ name: 'app', ...(probe && { readinessProbe: { httpGet: { path: probe, port: 80 } } }) }];
  const pods = shop().pods.map((pod) => ({ ...pod, spec: { containers } }));
  return runToVerdict(() => ({ log, pods }), { before: { ready: 2, log, pods }, plan: { evidence } });
}

const verify = async (logs: Logs) => (await measure(logs)).verdict;

const nginx = (status: number, path = '/cart', agent = 'Mozilla/5.0', seconds = '0.020') =>
  `10.0.0.7 - - [01/Mar/2026:08:00:00 +0000] "GET ${path} HTTP/1.1" ${status} 15 "-" "${agent}" ${seconds}`;
const requests = (...args: Parameters<typeof nginx>): Log => every(1, nginx(...args));

describe('the routes that failed', () => {
  const balancer = (status: number, agent: string, path = '/') => every(1, nginx(status, path, agent));
  const checkout = (status: number) => every(10, nginx(status, '/checkout'), join(...Array(5).fill(requests(200))));
  const profile =
    (status: number, toName: (second: number) => string): Log =>
    (second) => [nginx(status, `/users/${toName(second + 9000)}/profile`)];
  const toLetters = (number: number) => `${number}`.replace(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit)));

  test.each<[string, Logs]>([
    ['are one request in 50', { before: checkout(500), after: checkout(200) }],
    ['have IDs', { before: profile(502, String), after: profile(200, String) }],
    ['have names', { before: profile(502, toLetters), after: profile(200, toLetters) }],
    ['are the path that the kubelet probes too', { before: requests(502, '/'), after: requests(200, '/'), probe: '/' }],
    [
      'are not those that have always failed',
      {
        usual: every(10, nginx(500, '/legacy'), requests(200)),
        before: every(10, nginx(500, '/legacy'), join(requests(502), requests(200, '/help'))),
        after: every(10, nginx(500, '/legacy'), join(requests(200), requests(200, '/help'))),
      },
    ],
  ])('confirm a recovery if they %s', async (_, logs) => {
    expect(await verify(logs)).toBe('recovered');
  });

  test('still fail, however many other requests succeed', async () => {
    // Another route has a stray failure, which must not make its successes count.
    const before: Log = (second) => [...checkout(500)(second), ...(second === -20 ? [nginx(500)] : [])];
    expect(await measure({ before, after: checkout(500) })).toMatchObject({
      verdict: 'still_failing',
      message: 'Still failing: 100 % of the logged requests to Deployment shop/cart for /checkout failed.',
    });
  });

  test.each<[string, Logs]>([
    ['a load balancer', { before: requests(502), after: balancer(200, 'ELB-HealthChecker/2.0') }],
    ['an unknown client of the same path', { before: requests(502, '/'), after: balancer(200, 'GoogleHC/1.0') }],
    [
      'a monitor that starts its name as a browser does',
      { before: requests(502, '/'), after: balancer(200, 'Mozilla/5.0+(compatible; UptimeRobot/2.0)') },
    ],
    ['another method', { before: every(2, nginx(500).replace('GET', 'POST'), requests(200)), after: requests(200) }],
    ['one of two routes', { before: every(3, nginx(502, '/pay'), requests(502)), after: requests(200) }],
    [
      'one of two routes, after the other has failed once more,',
      {
        before: every(3, nginx(502, '/pay'), requests(502)),
        after: join(requests(200), (second) => (second === 12 ? [nginx(502, '/pay')] : [])),
      },
    ],
    [
      'a check that failed too',
      { before: join(requests(502), every(5, nginx(502, '/', 'GoogleHC/1.0'))), after: balancer(200, 'GoogleHC/1.0') },
    ],
    [
      'the path that the kubelet probes',
      {
        before: every(3, nginx(502), balancer(502, 'Go-http-client/1.1', '/status')),
        after: balancer(200, 'Go-http-client/1.1', '/status'),
        probe: '/status',
      },
    ],
    [
      'Mendgate',
      { before: every(3, nginx(502), balancer(502, 'mendgate-probe')), after: balancer(200, 'mendgate-probe') },
    ],
  ])('are not confirmed by %s while real requests hang', async (_, logs) => {
    expect(await measure(logs)).toMatchObject({
      verdict: 'unverified',
      message: expect.stringMatching(/^Not verified: Deployment shop\/cart no longer logs the requests to (POST )?\//),
    });
  });

  test('do not outweigh a route that starts to fail', async () => {
    const [before, after] = [join(requests(502), requests(200, '/pay')), join(requests(200), requests(500, '/pay'))];
    expect(await measure({ before, after })).toMatchObject({
      verdict: 'still_failing',
      message: expect.stringContaining('of the other logged requests'),
    });
  });

  test.each([
    ['path', requests(500, '/live-scores')],
    ['client', requests(500, '/cart', 'MyHealthApp/3.1')],
  ])('still fail if their %s only resembles that of a health check', async (_, log) => {
    expect(await verify({ before: log, after: log })).toBe('still_failing');
  });

  test('include one whose outage began early', async () => {
    const log = (status: number) => join(requests(502), requests(status, '/help'));
    expect(await verify({ usual: log(200), before: log(500), after: log(200) })).toBe('still_failing');
  });

  test.each<[string, Log, Log]>([
    ['most are now rejected', requests(502), join(requests(200), requests(404), requests(404))],
    ['rejections were the fault, and go on', requests(404), requests(404)],
  ])('are not healthy if %s', async (_, before, after) => {
    expect(await verify({ usual: requests(200), before, after })).toBe('unverified');
  });

  test('are not confirmed by rejections', async () => {
    expect(await measure({ before: requests(502), after: requests(404) })).toMatchObject({
      verdict: 'unverified',
      message: expect.stringMatching(/shop\/cart answered all of its last \d+ requests with the status 404\.$/),
    });
  });
});

describe('a route that had not failed', () => {
  const withCart = (other: Log, after = silent): Logs => ({
    before: join(requests(502), other),
    after: join(requests(200), after),
  });
  const checkout = every(4, nginx(200, '/checkout'));
  const named: Log = (second) => [
    nginx(200, `/users/${`${second}`.replace(/./g, (c) => 'xghijklmnop'.charAt(+c + 1))}`),
  ];

  test.each<[string, Logs, string]>([
    ['hangs since the fix', withCart(checkout), '/checkout'],
    ['has six requests a minute, and hangs', withCart(every(10, nginx(200, '/pay/12'))), '/pay/*'],
    [
      'answers once more, and then hangs',
      withCart(checkout, (second) => (second < 20 ? checkout(second) : [])),
      '/checkout',
    ],
    ['has hung since the fault', { ...withCart(silent), usual: join(requests(200), checkout) }, '/checkout'],
    ['has names in its path, and hangs', withCart(named), '/users/**'],
  ])('withholds the recovery, and is named, if it %s', async (_, logs, route) => {
    expect(await measure(logs)).toMatchObject({
      verdict: 'unverified',
      message: expect.stringContaining(`Deployment shop/cart has answered no request to ${route} for`),
    });
  });

  const batch: Log = (second) => Array(second % 200 === 0 ? 50 : 0).fill(nginx(200, '/sync'));
  test.each<[string, Logs]>([
    ['goes on answering', withCart(checkout, checkout)],
    ['is rare', withCart(every(45, nginx(200, '/report')))],
    ['is requested in bursts', withCart(batch)],
    ['was requested only during the incident', { ...withCart(checkout), usual: requests(200) }],
    ['was only rejected', withCart(every(2, nginx(404, '/wp-admin')))],
  ])('does not delay the recovery if it %s', async (_, logs) => {
    expect(await measure(logs)).toMatchObject({ verdict: 'recovered', seconds: 70 });
  });

  test('hides no failure by its silence', async () => {
    expect(await measure({ ...withCart(checkout), after: requests(502) })).toMatchObject({ verdict: 'still_failing' });
  });
});

test('a rare route that had failed does not delay the recovery', async () => {
  const before = every(20, nginx(502), every(80, nginx(502, '/report')));
  expect(await measure({ before, after: requests(200) })).toMatchObject({ verdict: 'recovered' });
});

describe('a slow answer', () => {
  const taking = (seconds: string, status = 200) => requests(status, '/cart', 'Mozilla/5.0', seconds);

  test.each<[string, Logs, string]>([
    ['is a symptom', { usual: taking('0.020'), before: taking('8.000'), after: taking('0.030') }, 'recovered'],
    [
      'is no harm while pods start',
      {
        usual: taking('0.020'),
        before: (second) => [nginx(second % 5 ? 200 : 502)],
        after: (second) => taking(second < 75 ? '3.000' : '0.020')(second),
      },
      'recovered',
    ],
    ['can be usual', { usual: taking('6.000'), before: requests(502), after: taking('8.000') }, 'recovered'],
    ['must be noticeable', { usual: taking('0.002'), before: requests(502), after: taking('0.400') }, 'recovered'],
  ])('%s', async (_, logs, verdict) => {
    expect(await verify(logs)).toBe(verdict);
  });

  test.each<[string, (second: number) => string, string]>([
    ['arrived before the fix', (second) => nginx(502, '/cart', 'Mozilla/5.0', `${second}.000`), 'recovered'],
    ['timed out, and has no duration', () => nginx(504).replace(/ \S+$/, ''), 'recovered'],
    ['arrived after the fix', () => nginx(504, '/cart', 'Mozilla/5.0', '0.020'), 'still_failing'],
  ])('that fails in the first minute, and %s', async (_, toLine, verdict) => {
    const after = join(requests(200), (second) => (second < 70 ? [toLine(second)] : []));
    expect(await verify({ usual: requests(200), before: requests(502), after })).toBe(verdict);
  });

  test('is no success, and is not reported as an error', async () => {
    expect(await measure({ usual: taking('0.020'), before: requests(502), after: taking('8.000') })).toMatchObject({
      message: 'Still failing: Deployment shop/cart answers far more slowly than usual.',
    });
  });
});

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
    expect(await verify({ before, after: before })).toBe('looks_healthy');
    expect(await verify({ before, after: before, quote })).toBe('still_failing');
    expect(await verify({ before, after: work(3), quote })).toBe('looks_healthy');
  });
});

describe('an error that goes on', () => {
  const line = 'ERROR cannot export spans';
  const noise = join(every(1, line), every(1, line));
  const [failing, serving] = [join(requests(502), noise), join(requests(200), noise)];

  test.each<[string, Logs, string]>([
    ['is of unknown age', { before: noise, after: noise }, 'looks_healthy'],
    ['is new', { usual: work(1), before: noise, after: noise }, 'still_failing'],
    ['begins after the fix', { before: work(1), after: noise }, 'still_failing'],
    ['is of unknown age, and requests recover', { before: failing, after: serving, quote: line }, 'recovered'],
    ['is new, and requests recover', { usual: requests(200), before: failing, after: serving }, 'recovered'],
    ['begins after the fix, and requests recover', { before: requests(502), after: serving }, 'recovered'],
    [
      'is new and what the plan is for, and requests recover',
      { usual: requests(200), before: failing, after: serving, quote: line },
      'still_failing',
    ],
  ])('and %s', async (_, logs, verdict) => {
    expect(await verify(logs)).toBe(verdict);
  });
});

describe('requests that clients gave up on', () => {
  const envoy = (status: number) =>
    `[2026-03-01T08:00:00.000Z] "GET /cart HTTP/1.1" ${status} ${status ? '- via_upstream' : 'DC downstream_remote_disconnect'} - "-" 0 0 2999`;
  const json = (status: number) => JSON.stringify({ method: 'GET', path: '/cart', response_code: status });

  /** There are two requests a second. The given percentages of them are abandoned, at even intervals. */
  function verifyShares(
    { usual, before, after }: { usual?: number; before: number; after: number },
    format: (status: number) => string = nginx,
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
    expect(await verifyShares({ before: 70, after: 70 }, format, status)).toBe('still_failing');
    expect(await verifyShares({ before: 70, after: 0 }, format, status)).toBe('recovered');
  });

  test.each([
    ['are as frequent as before the incident', { usual: 20, before: 70, after: 25 }, 'recovered'],
    ['are a trickle, and no earlier log exists', { before: 70, after: 8 }, 'recovered'],
    ['are few, but were absent before the incident', { usual: 0, before: 70, after: 8 }, 'still_failing'],
    ['begin after the fix', { before: 0, after: 40 }, 'worse'],
    ['go on', { before: 30, after: 30 }, 'still_failing'],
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
  expect(await verifyAfter([])).toMatchObject({ verdict: 'looks_healthy' });
  expect(await verifyAfter([{ type: 'log', resource: buildTarget() }])).toMatchObject({ reason: 'unreadable' });
});
