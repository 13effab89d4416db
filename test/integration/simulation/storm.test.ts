// @module-tag slow
// test/e2e/load/capacity.test.ts runs the full size.
import { expect, test } from 'vitest';
import { getExpectedTotals, type Storm, simulateStorm } from './storm.ts';

const storm: Storm = {
  incidentsPerMinute: 6,
  alertsPerIncident: 2,
  minutes: 1,
  clusters: 3,
  approveEvery: 2,
};

test('a storm exceeds no quota and loses nothing', async () => {
  const { meter, totals, errors } = await simulateStorm(storm);
  expect(errors).toEqual([]);
  expect([...meter.exceeded]).toEqual([]);
  expect(totals).toEqual(getExpectedTotals(storm));
});

test.for<[string, NonNullable<Storm['quotas']>]>([
  [
    'Step Functions and SES',
    {
      'Step Functions: `StartExecution`': { perSecond: 0.1, burst: 2 },
      'Step Functions: `SendTaskSuccess`': { perSecond: 0.005, burst: 1 },
      'SES: emails': { perSecond: 0.05, burst: 2 },
    },
  ],
  ['KMS', { 'KMS: requests for task tokens': { perSecond: 0.03, burst: 1 } }],
  ['STS', { 'STS: `AssumeRole`': { perSecond: 0.2, burst: 3 } }],
  ['DynamoDB', { 'DynamoDB: write units of the table': { perSecond: 20, burst: 300 } }],
])('throttling by %s delays work and loses none', async ([, quotas]) => {
  const { meter, totals } = await simulateStorm({ ...storm, quotas });
  expect([...meter.exceeded].sort()).toEqual(Object.keys(quotas).sort());
  expect(totals).toEqual(getExpectedTotals(storm));
});
