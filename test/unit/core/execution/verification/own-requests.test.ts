import { expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import type { RequestAddress, RequestResult } from '../../../../../src/contracts/probes/own-requests.ts';
import { isStillMeasured } from '../../../../../src/contracts/remediation/verification.ts';
import { sumSeconds } from '../../../../../src/core/execution/verification/timeline.ts';
import { buildTemplatePlan, measureFix } from '../../../../support/builders/measured-fix.ts';
import { buildTarget, runToVerdict, type Shop, shop, template, toMoment } from './fixtures.ts';

/** What a request gets. `dns` means that Mendgate cannot send it. */
type Reply = RequestResult | 'dns' | ((count: number) => RequestResult[]);

const ok: Reply = [200, 20];
const url = 'https://shop.example.com/cart';

/** Starts to verify a fix of pods that are healthy throughout, and returns the function that makes a check. */
async function start(before: Reply, source: RequestAddress['source'], state: Partial<Shop> = {}) {
  function toRequestMoment(seconds: number, reply: Reply) {
    async function sendRequests(_address: RequestAddress, count: number): Promise<RequestResult[]> {
      if (reply === 'dns') throw new MendgateError('Unavailable', 'Mendgate cannot resolve it', 'Check the DNS.');
      // The adapter begins no request after three seconds.
      return typeof reply === 'function'
        ? reply(count)
        : Array(Math.min(count, Math.ceil(3000 / reply[1]))).fill(reply);
    }
    return { ...toMoment(shop(state), seconds), prober: { sendRequests } };
  }
  const plan = buildTemplatePlan(buildTarget(state.kind), { address: { url, source } });
  const { check } = await measureFix(plan, toRequestMoment(0, before));
  return (seconds: number, reply: Reply) => check(toRequestMoment(seconds, reply));
}

async function verify(before: Reply, after: Reply, source: RequestAddress['source'] = 'alert', state?: Partial<Shop>) {
  const check = await start(before, source, state);
  for (let seconds = 10; seconds < 600; seconds += 10) {
    const verification = await check(seconds, after);
    if (!isStillMeasured(verification)) return verification.verdict;
  }
  return 'pending';
}

test.each<[string, Reply, Reply, string]>([
  ['errors end', [503, 5], ok, 'recovered'],
  ['refused connections end', [0, 1], ok, 'recovered'],
  ['a missing route returns', [404, 5], ok, 'recovered'],
  ['slow answers become fast', [200, 4000], ok, 'recovered'],
  ['errors go on', [503, 5], [503, 5], 'still_failing'],
  ['errors turn into timeouts', [503, 5], [0, 5000], 'still_failing'],
  ['answers become slow', ok, [200, 4000], 'still_failing'],
  ['answers are always slow', [200, 4000], [200, 4000], 'looks_healthy'],
  ['nothing has failed', ok, ok, 'looks_healthy'],
  ['Mendgate has no route', [0, 5000], [0, 5000], 'looks_healthy'],
  ['Mendgate has no credential', [503, 5], [401, 5], 'looks_healthy'],
  ['Mendgate exceeds a rate limit', ok, [429, 5], 'looks_healthy'],
  ["Mendgate's DNS fails throughout", 'dns', 'dns', 'looks_healthy'],
  ["Mendgate's DNS starts to fail", ok, 'dns', 'looks_healthy'],
  ["Mendgate's DNS recovers", 'dns', ok, 'looks_healthy'],
  ["Mendgate's DNS hides whether errors go on", [503, 5], 'dns', 'unverified'],
])('if %s, the verdict is as expected', async (_, before, after, verdict) => {
  expect(await verify(before, after)).toBe(verdict);
});

test("a fix is not verified if Mendgate cannot resolve the address of an owner's probe", async () => {
  expect(await verify('dns', 'dns', 'probe')).toBe('unverified');
});

test('a path that the kubelet probes can object to a recovery, but cannot confirm one', async () => {
  const containers = [{ name: 'app', image: 'cart:2', readinessProbe: { httpGet: { path: 'cart/', port: 80 } } }];
  const state = { kind: 'StatefulSet' as const, spec: { template: { ...template('cart:2'), spec: { containers } } } };
  expect(await verify([503, 5], ok, 'probe', state)).toBe('looks_healthy');
  expect(await verify([503, 5], [503, 5], 'probe', state)).toBe('still_failing');
});

test('the time in which Mendgate did not run is not counted', async () => {
  const check = await start([503, 5], 'probe');
  for (const seconds of [10, 20]) await check(seconds, ok);
  const { verdict, indicators } = await check(1500, ok);
  const { measurements = [] } = indicators.find(({ id }) => id === 'own requests') ?? {};
  expect(verdict).not.toBe('recovered');
  expect(measurements[0]?.is).toBe('bad');
  expect(sumSeconds(measurements.filter(({ is }) => is === 'good'))).toBe(35);
});

test("Mendgate's requests in an access log are not those of users", async () => {
  const toLog = (status: number, agent: string) => () => [
    `10.0.0.1 - - [06/Mar/2026:12:00:00 +0000] "GET /cart HTTP/1.1" ${status} 5 "-" "${agent}"`,
  ];
  const verifyLog = async (agent: string) =>
    (await runToVerdict(() => ({ log: toLog(200, agent) }), { before: { ready: 2, log: toLog(503, agent) } })).verdict;
  expect(await verifyLog('curl/8.5')).toBe('recovered');
  expect(await verifyLog('mendgate-probe')).toBe('looks_healthy');
});

const toLine = (status: number) =>
  `10.0.0.1 - - [06/Mar/2026:12:00:00 +0000] "GET /cart HTTP/1.1" ${status} 5 "-" "curl"`;

test.each([
  ['no requests of its own if users send one a second', 1, false],
  ['its own requests if users send only one in 20 seconds', 20, true],
])('Mendgate sends %s', async (_, everySeconds, isSent) => {
  const log = (second: number) => (second % everySeconds === 0 ? [toLine(second < 0 ? 503 : 200)] : []);
  let batches = 0;
  const reply = (status: number) => (count: number) => Array(++batches && count).fill([status, 20]);
  expect(await verify(reply(503), reply(200), 'manifest', { log })).toBe('recovered');
  expect(batches > 0).toBe(isSent);
});

test("own requests cannot fail a fix that users' requests show to work", async () => {
  const log = (second: number) => [toLine(second < 0 ? 503 : 200)];
  expect(await verify([503, 5], [0, 5000], 'manifest', { log })).toBe('recovered');
});

test('own requests do not pass in a pause like those that the log showed', async () => {
  const log = (second: number) => [toLine(second < 0 && second % 90 > -20 && second > -300 ? 503 : 200)];
  const check = await start([503, 5], 'probe', { log });
  const verdicts: string[] = [];
  for (let seconds = 15; seconds <= 600; seconds += 15) verdicts.push((await check(seconds, ok)).verdict);
  expect(verdicts.slice(0, 12)).not.toContain('recovered');
  expect(verdicts).toContain('recovered');
});

test('failures that are far rarer than those of the fault are usual', async () => {
  const check = await start([503, 5], 'probe');
  const oneFailure = (count: number): RequestResult[] =>
    Array.from({ length: count }, (_, index) => [index === 0 ? 503 : 200, 20]);
  let verdict = 'pending';
  for (let seconds = 15; seconds <= 330; seconds += 15)
    ({ verdict } = await check(seconds, seconds % 60 === 0 ? oneFailure : ok));
  expect(verdict).toBe('recovered');
});
