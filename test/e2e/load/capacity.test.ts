// Checks the capacity table in docs/reference/aws-quotas.md. `npx vitest run test/e2e/load/capacity -u` rewrites it.
import { expect, test } from 'vitest';
import { awsQuotas, type Meter, type QuotaName } from '../../integration/simulation/quotas.ts';
import { getExpectedTotals, type Storm, simulateStorm } from '../../integration/simulation/storm.ts';
import { readText } from '../../support/source-files.ts';

const storm: Storm = { incidentsPerMinute: 100, alertsPerIncident: 10, minutes: 10, clusters: 50, approveEvery: 10 };
const guide = 'docs/reference/aws-quotas.md';

const format = (value: number) => value.toLocaleString('en-US', { maximumSignificantDigits: 2 });

/** Lists the quotas by the share that the storm takes, largest first. */
function formatTable(meter: Meter): string {
  const rows = Object.entries(awsQuotas).map(([name, { perSecond: quota }]) => {
    const { key, perSecond: used } = meter.getPeak(name as QuotaName);
    return { name: key === '' ? name : `${name}, \`${key}\``, quota, used, share: (100 * used) / quota };
  });
  const lines = rows
    .sort((a, b) => b.share - a.share)
    .map(({ name, quota, used, share }) =>
      Number.isFinite(quota)
        ? `| ${name} | ${format(quota)} | ${format(used)} | ${share < 0.1 ? 'Under 0.1' : format(share)} % |`
        : `| ${name} | See below | ${format(used)} | |`,
    );
  return ['| Quota | Default | Used | Share |', '| --- | --- | --- | --- |', ...lines, ''].join('\n');
}

test('100 incidents a minute for ten minutes exceed no quota and lose nothing', async () => {
  const { meter, totals, errors } = await simulateStorm(storm);
  const table = /^\| Quota \| Default \| Used \|.*\n(?:\|.*\n)+/m;
  await expect.soft(readText(guide).replace(table, () => formatTable(meter))).toMatchFileSnapshot(`../../../${guide}`);
  expect({ totals, errors, exceeded: [...meter.exceeded] }).toEqual({
    totals: getExpectedTotals(storm),
    errors: [],
    exceeded: [],
  });
});
