import { expect, test } from 'vitest';
import { isTransientCronFailure } from '../../../../../../src/core/evidence/cluster/batch/runs.ts';
import { ago, collectedAt } from '../../../../../support/builders/objects.ts';
import { cron } from '../../../diagnosis/healthy/fixtures.ts';

test.each([
  ['one failure on a five-minute schedule is transient', '*/5 * * * *', 410, true],
  ['no success for 15 minutes is not transient', '*/5 * * * *', 1000, false],
  ['a nightly failure is not transient', '0 3 * * *', 111_000, false],
  ['an hourly failure is not transient', '0 * * * *', 3700, false],
  ['a failure with no prior success is not transient', '*/5 * * * *', undefined, false],
])('%s', (_, schedule, lastSuccessAge, expected) => {
  const cronJob = cron({ schedule }, lastSuccessAge === undefined ? {} : { lastSuccessfulTime: ago(lastSuccessAge) });
  expect(isTransientCronFailure(cronJob, collectedAt)).toBe(expected);
});
