// @module-tag slow

import { expect, test } from 'vitest';
import { buildIncidentChart } from '../../../../console/view-models/incident-chart.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

async function start(outage: 'memory' | 'traffic' | 'leak' | 'image') {
  const server = await startLifecycleServer({ usersWithEmail: ['ada'] });
  await server.monitor.start(outage);
  const { incident } = await server.until('a plan', () => findPendingApproval(server));
  const details = async () => IncidentDetails.parse(await server.get(`incidents/${incident}`));
  async function approve() {
    const request = await findPendingApproval(server);
    if (request === undefined) return;
    server.advance(1);
    const body = { verdict: 'approved', planHash: request.planHash, confirm: true } as const;
    for (const as of (['ada', 'bob'] as const).slice(0, request.requiredApprovals))
      await server.decide(request, { as, body });
  }
  return {
    ...server,
    details,
    approve,
    draw: async () => buildIncidentChart(await details(), [], server.now()),
    ask: (path: string, type: string) =>
      server.send('POST', `/api/v1/${path.replace('ID', incident)}`, { as: 'bob', body: { type } }),
    approveUntil: (status: string) =>
      server.until(`the status ${status}`, async () => {
        await approve();
        await server.monitor.evaluate();
        return (await server.incidents()).find((item) => item.id === incident && item.status === status);
      }),
  };
}

test('the present state follows a fix and its undo, whose verdict is reported once', async () => {
  const server = await start('memory');
  expect((await server.details()).overview.now?.text).toBe('cart is down (0 of 2 pods ready).');
  await server.approveUntil('recovered');
  expect((await server.details()).overview.now?.text).toBe('cart has 2 of 2 pods ready.');

  await server.ask('proposals/incidents/ID', 'undo');
  await server.approveUntil('escalated');
  const { now } = (await server.details()).overview;
  expect(now?.text).toMatch(/^cart (cannot roll out|is down)/);
  expect(server.mailbox.filter(({ text }) => /failing\s+again\s+without/.test(text))).toMatchObject([
    { text: expect.stringContaining(now?.text.slice(0, 20) ?? '') },
  ]);
});

test('the target is checked after a rollback that a user asked for', async () => {
  const server = await start('image');
  await server.approve();
  await server.drain();
  await server.ask('incidents/ID/stop-verification', 'roll_back');
  await server.reach('escalated');
  expect((await server.details()).overview.now?.text).toContain('cannot roll out');
  expect(server.mailbox.at(-1)?.text).toMatch(/did\s+not\s+restore/);
});

test('the chart of a mitigation reaches the recovery', async () => {
  const server = await start('traffic');
  await server.approveUntil('recovered');
  expect((await server.details()).overview.now?.text).toBe('cart has 6 of 6 pods ready.');
  const { chart, marks = [] } = (await server.draw()) ?? {};
  expect(chart).toMatchObject({ title: 'success rate of cart', unit: '%' });
  expect(chart?.series[0]?.samples.at(-1)?.[1]).toBeGreaterThan(99);
  expect(marks.map(({ type }) => type)).toContain('attempt');
});

test('the chart has samples after each failed attempt', async () => {
  const server = await start('leak');
  await server.approveUntil('escalated');
  await server.pass(150);
  const { marks = [] } = (await server.draw()) ?? {};
  const { operations } = await server.details();
  const tried = new Set(operations.map(({ proposal }) => proposal));
  expect(tried.size).toBeGreaterThan(1);
  expect(marks.filter(({ type }) => type === 'attempt')).toHaveLength(tried.size);
});

test('a check that finds the same does not write the reading again', async () => {
  const server = await start('image');
  const before = await server.details();
  await server.pass(600);
  const { reading, overview } = await server.details();
  expect(reading).toEqual(before.reading);
  expect(overview.now?.at).not.toBe(before.overview.now?.at);
});

test('the present state starts with a firing alert if ready pods are all that was measured', async () => {
  const server = await startLifecycleServer({ scenario: 'demo-healthy' });
  await server.fire(cart);
  await server.pass(120);
  const { overview } = IncidentDetails.parse(await server.get(`incidents/${(await server.incident()).id}`));
  expect(overview.now?.text).toMatch(/^Alert \w+ fired.* cart has 2 of 2 pods ready\.$/);
});
