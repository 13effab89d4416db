// Freezes and limits, for a plan that a rule would approve on a Monday at 12:00 UTC.

import { expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { Freeze } from '../../../../src/contracts/remediation/policy.ts';
import { prepareStart } from '../../../../src/core/policy/limits.ts';
import { describeHold } from '../../../../src/views/remediation/policy.ts';
import { createModelStore } from '../../../support/port-contracts/store/model.ts';
import { buildCase, decideOn, explain, type Situation } from './situations.ts';

const automatic: Situation = { first: { id: 'all', band: 'AUTO', when: 'true' } };
const sale: Freeze = { name: 'sale', timeZone: 'UTC', start: '2027-01-04T12:00', end: '2027-01-04T13:00' };
const weekly = (day: number): Freeze => ({
  name: 'sale',
  timeZone: 'UTC',
  weekly: { days: [day], from: '11:00', to: '13:00' },
});
const lenient = { ...sale, name: 'lenient', allowApproved: true };
const elsewhere = "target.namespace == 'pay'";

test.for<[string, Freeze[], 'runs' | 'asks' | 'waits']>([
  ['begins now', [sale], 'waits'],
  ['begins later', [{ ...sale, start: '2027-01-04T12:01' }], 'runs'],
  ['ends now in its time zone', [{ ...sale, timeZone: 'Europe/Berlin' }], 'runs'],
  ['is on Mondays', [weekly(1)], 'waits'],
  ['is on Tuesdays', [weekly(2)], 'runs'],
  ['is for another namespace', [{ ...sale, when: elsewhere }], 'runs'],
  ['has a condition that fails', [{ ...sale, when: '1 / (plan.workloads - 1) > 0' }], 'waits'],
  ['allows approved plans', [lenient], 'asks'],
  ['follows one that allows approved plans', [lenient, sale], 'waits'],
])('a freeze that %s', ([, freezes, outcome]) => {
  const { policy, freeze } = decideOn(automatic, { policy: { freezes } });
  expect(policy.verdict).toBe(outcome === 'runs' ? 'allow' : 'needs_approval');
  expect(freeze).toEqual(outcome === 'waits' ? expect.stringContaining('"sale"') : undefined);
});

test('a freeze does not withdraw the approval of a running plan', () => {
  expect(explain(automatic, { policy: { freezes: [sale] }, input: { isRunning: true } })).toMatch(/^Auto-approved/);
});

test.each([
  [{ maxWorkloads: 1, maxReplicas: 3, maxNamespaces: 2 }, /^Auto-approved/],
  [{ maxWorkloads: 0 }, /^Refused.*0 workloads and the plan affects 1/],
  [{ maxReplicas: 2 }, /^Refused.*2 replicas and the plan affects 3/],
  [{ maxNamespaces: 1 }, /^Refused.*1 namespaces and the plan affects 2/],
  [{ maxWorkloads: 0, when: elsewhere }, /^Auto-approved/],
])('the limit %j', (limit, expected) => {
  const facts = { replicas: 3, otherLocations: [{ cluster: 'main', namespace: 'data' }] };
  expect(explain(automatic, { facts, policy: { limits: [{ name: 'size', ...limit }] } })).toMatch(expected);
});

test('an hourly limit counts each plan once, for an hour, and a freeze stops every start', async () => {
  const store = createModelStore();
  const limits = [
    { name: 'rate', maxExecutionsPerHour: 2 },
    { name: 'pay', maxExecutionsPerHour: 1, when: elsewhere },
    { name: 'size', maxWorkloads: 5 },
  ];
  const [{ policy }, { facts, now }] = buildCase({ policy: { limits, freezes: [weekly(2)] } });
  async function start(id: string, seconds: number): Promise<string> {
    const result = await prepareStart(store, { tenant: 'shop', id }, { policy, facts, now: addSeconds(now, seconds) });
    if ('hold' in result) return describeHold(result.hold);
    await store.write(result.writes);
    return 'started';
  }
  for (const id of ['a', 'b', 'b']) expect(await start(id, 0)).toBe('started');
  expect(await start('c', 3599)).toMatch(/"rate".*until 2027-01-04 13:00/);
  expect(await start('c', 3600)).toBe('started');
  expect(await start('d', 86_400)).toMatch(/^freeze/);
});
