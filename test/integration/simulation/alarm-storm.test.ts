// @module-tag slow
// test/e2e/load/alarm-storm.test.ts runs the full size.
import { expect, test, vi } from 'vitest';
import { measureRates } from '../../support/api-rates.ts';
import { type AlarmStorm, simulateAlarmStorm } from './alarm-storm.ts';

async function simulate(storm: AlarmStorm) {
  const result = await simulateAlarmStorm(storm);
  vi.restoreAllMocks();
  return { ...result, share: Number(measureRates(result.requests)[0]?.share) };
}

test('a storm of alarms takes under a fifth of each quota, and every incident gets the same evidence and result', async () => {
  const unlimited = await simulate({ alarms: 24, seconds: 6, hasLimiter: false });
  const limited = await simulate({ alarms: 24, seconds: 6 });
  expect(unlimited.share).toBeGreaterThan(0.2);
  expect(limited.share).toBeLessThan(0.2);
  expect(limited.errors).toEqual([]);
  expect(limited.approvalSeconds).toHaveLength(18);
  expect(limited.evidenceGaps).toHaveLength(24);
  expect(limited.evidenceGaps.sort()).toEqual(unlimited.evidenceGaps.sort());
  expect(limited.usage.longestSeconds).toBeLessThan(60);
});

test('a single incident waits at most five seconds for the quotas', async () => {
  const unlimited = await simulate({ alarms: 1, seconds: 1, hasLimiter: false });
  const limited = await simulate({ alarms: 1, seconds: 1 });
  expect(Number(limited.approvalSeconds[0]) - Number(unlimited.approvalSeconds[0])).toBeLessThan(5);
});

// The rate in "Reads of your resources" of docs/reference/aws-quotas.md follows from this number.
test("the plan for a function's bad release takes thirteen requests of Lambda's quota", async () => {
  const countRequests = async (alarms: number) =>
    (await simulate({ alarms, seconds: 1 })).requests.filter(({ service }) => service === 'lambda').length;
  expect((await countRequests(3)) - (await countRequests(2))).toBeLessThanOrEqual(13);
});

test("checks do not describe a function again, so that a fix and its watch leave Lambda's quota to other plans", async () => {
  const { requests, incidents } = await simulate({ alarms: 1, seconds: 1, fixSeconds: 540 });
  const later = requests.filter(({ seconds }) => seconds > Number(requests[0]?.seconds) + 150);
  const count = (service: string) => later.filter((request) => request.service === service).length;
  expect(incidents).toMatchObject([{ status: 'recovered' }]);
  expect(count('monitoring')).toBeGreaterThanOrEqual(6);
  // One description takes four requests.
  expect(count('lambda')).toBeLessThanOrEqual(4);
});
