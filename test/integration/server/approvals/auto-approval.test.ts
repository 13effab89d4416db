// @module-tag slow
import { expect, test } from 'vitest';
import type { AlertView } from '../../../../src/contracts/api/incidents.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';

const low = { ...cart, severity: 'low' };
const critical = { ...cart, alertname: 'CartDown', severity: 'critical' };

/** Starts a server whose policy approves only the plans of low- and medium-severity incidents. */
const start = () =>
  startLifecycleServer({
    config: (config) => ({
      ...config,
      policy: {
        ...config.policy,
        conditions: [{ id: 'low', when: "incident.severity in ['low', 'medium']", band: 'AUTO' }],
        order: ['low'],
        defaultBand: 'REVIEW',
      },
    }),
  });
type Server = Awaited<ReturnType<typeof start>>;

async function expectApprovalRequest(server: Server, reason: string) {
  await server.until(reason, async () => JSON.stringify(await server.get('approvals')).includes(reason) || undefined);
  expect(server.appliedCount()).toBe(0);
}

test('a low-severity alert from the managed cluster needs no approval', async () => {
  const server = await start();
  await server.fire({ ...low, cluster: 'demo' });
  await server.reach('running');
});

test('an alert whose cluster label names its workload needs approval, and the email warns of it', async () => {
  const server = await start();
  await server.fire({ ...low, cluster: 'cart' });
  await expectApprovalRequest(server, 'may come from another cluster');
  expect(server.mailbox[0]?.text).toMatch(/^Before you approve: An alert names cluster "cart"/m);
});

test('an ARN whose account cannot be compared needs approval, and the email warns of it', async () => {
  const server = await start();
  await server.fire({ ...low, cluster: 'arn:aws:eks:us-east-1:999999999999:cluster/demo' });
  await expectApprovalRequest(server, 'may come from another cluster');
  expect(server.mailbox[0]?.text.replace(/\s+/g, ' ')).toContain('cluster demo is assumed');
});

test('lowering the severity does not avoid approval', async () => {
  const server = await start();
  await server.fire(critical);
  await server.correct((await server.reach('waiting')).id, { severity: 'low' });
  await expectApprovalRequest(server, 'a user set the severity');
});

test.for(['low', undefined])('a manual alert with severity %s does not avoid approval', async (severity) => {
  const server = await start();
  const body = { title: 'Slow', severity, cluster: 'demo', namespace: 'shop', workload: 'cart' };
  await server.send('POST', '/api/v1/incidents', { as: 'bob', body });
  await expectApprovalRequest(server, severity ? 'a user set the severity' : 'alert has no severity');
});

test.for(['low', 'critical'])('splitting off the %s alert does not avoid approval', async (severity) => {
  const server = await start();
  await server.fire(critical);
  await server.fire(low);
  const { id } = await server.reach('waiting');
  const alerts = (await server.get(`incidents/${id}`)).alerts as AlertView[];
  await server.command(id, 'split', { alerts: [alerts.find(({ alert }) => alert.severity === severity)?.id] });
  await server.command(id, 'investigate');
  await expectApprovalRequest(server, 'a user split the incident');
});

const guessed = { check: { name: 'Cart is slow', level: 'low', namespace: 'shop', deployment: 'cart' } };
const generic = { path: '/webhooks/generic/generic' };

test.for([false, true])('a guessed alert needs approval (after an exact one: %s)', async (isJoining) => {
  const server = await start();
  if (isJoining) await server.fire({ ...low, cluster: 'demo' });
  await server.deliver(guessed, generic);
  await expectApprovalRequest(server, 'the fields of an alert were guessed');
});

test('a guessed severity does not avoid a freeze, and the email warns of the guess', async () => {
  const freeze = { name: 'sale', timeZone: 'UTC', end: '2999-01-01T00:00', when: "incident.severity == 'critical'" };
  const server = await startLifecycleServer({
    config: (config) => ({
      ...config,
      policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO', freezes: [freeze] },
    }),
  });
  await server.deliver(guessed, generic);
  await expectApprovalRequest(server, '"hold":{"type":"freeze"');
  expect(server.mailbox[0]?.text.replace(/\s+/g, ' ')).toContain('guessed from an unknown format');
});
