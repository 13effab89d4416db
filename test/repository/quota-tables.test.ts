// Checks the quotas in docs/reference/aws-quotas.md. test/e2e/load/capacity.test.ts checks how much of each a storm uses.
import { expect, test } from 'vitest';
import { portPermissions } from '../../src/adapters/aws/permissions.ts';
import { type PortName, portNames } from '../../src/contracts/deployment/wiring.ts';
import type { Ports } from '../../src/core/platform/ports/ports.ts';
import { assumedPerSecond, publishedQuotas } from '../../src/core/platform/quotas/defaults.ts';
import { quotaShare } from '../../src/core/platform/quotas/schedule.ts';
import { awsQuotas, createMeter, meterPorts } from '../integration/simulation/quotas.ts';
import { readText } from '../support/source-files.ts';

const guide = 'docs/reference/aws-quotas.md';
const format = (value: number) => value.toLocaleString('en-US', { maximumSignificantDigits: 2 });

test('the table of reads has the limits that apply. `--update` rewrites it', async () => {
  const quotas = [...publishedQuotas, { name: 'Each other service: reads (assumed)', perSecond: assumedPerSecond }];
  const rows = quotas.map(({ name, perSecond }) => `| ${name} | ${perSecond} | ${format(perSecond * quotaShare)} |\n`);
  const updated = readText(guide).replace(/^(\| API \|.*\n.*\n)(?:\|.*\n)*/m, (_, head) => head + rows.join(''));
  await expect(updated).toMatchFileSnapshot(`../../${guide}`);
});

test('the capacity table has each quota that the storm counts', () => {
  const [table = ''] = /^\| Quota \| Default \| Used \|.*\n(?:\|.*\n)+/m.exec(readText(guide)) ?? [];
  const rows = [...table.matchAll(/^\| (.+?)(?:, `[^`]+`)? \| ([\d,]+|See below) \|/gm)];
  const quotas = Object.entries(awsQuotas).map(([name, { perSecond }]) => [
    name,
    Number.isFinite(perSecond) ? format(perSecond) : 'See below',
  ]);
  expect(Object.fromEntries(rows.map(([, name, quota]) => [name, quota]))).toEqual(Object.fromEntries(quotas));
});

/** A new port that calls AWS must be counted by `meterPorts`, or be added here. */
const uncounted: Record<string, PortName[]> = {
  'The storm does not use them': [
    ...(['uploads', 'probeJobs', 'reportFiles', 'reportReader', 'prober', 'evidence', 'evidenceSetup'] as const),
    ...(['connectors', 'connectionTester', 'credentialWriter', 'secretWriter', 'secretHasher', 'renderer'] as const),
    ...(['channels', 'websockets', 'embedder'] as const),
  ],
  'They count as requests of the store, or as invocations': ['settings', 'checkJobs'],
  'Each instance reads the key once': ['approvalKey'],
  'Its table has the same quota as that of the store, and fewer writes': ['audit'],
};

test('the storm counts the requests of every port that calls AWS', () => {
  const ports = Object.fromEntries(portNames.map((name) => [name, {}])) as unknown as Ports;
  const metered = meterPorts(ports, createMeter());
  const missing = portNames.filter((name) => portPermissions[name].length > 0 && metered[name] === ports[name]);
  expect(missing.sort()).toEqual(Object.values(uncounted).flat().sort());
});
