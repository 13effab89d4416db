import { expect, test } from 'vitest';
import { buildAlertmanagerPayload, expectProblem, startTestServer } from '../../../support/server/http.ts';

/** Starts a server whose free space gives each webhook a quota of 205 KiB, which has room for one incident. */
const startWithSmallDisk = () =>
  startTestServer({
    usersWithEmail: ['owner'],
    wrapPorts: (ports) => ({ ...ports, site: { ...ports.site, getFreeBytes: () => 2 * 1024 ** 2 } }),
  });
const buildPayload = (deployment: string) => buildAlertmanagerPayload({ namespace: 'shop', deployment });

test('a sender over its quota gets 429, an owner is told once, and accepted alerts are kept', async () => {
  const server = await startWithSmallDisk();
  expect((await server.deliver(buildPayload('cart'))).status).toBe(202);
  for (const name of ['web', 'search']) expectProblem(await server.deliver(buildPayload(name)), 429, 'Throttled');
  // The refusals were not charged, and a repeated alert needs no room for an incident.
  expect((await server.deliver(buildPayload('cart'))).status).toBe(202);
  await server.drain();

  const incidents = await server.incidents();
  const title = 'Webhook alertmanager is over its quota';
  expect(incidents.map((incident) => incident.workload ?? incident.title).sort()).toEqual([title, 'cart']);
  expect(server.mailbox.filter(({ subject }) => subject.includes(title))).toHaveLength(1);

  server.advance(86_400);
  expect((await server.deliver(buildPayload('web'))).status).toBe(202);
});

test('unreadable deliveries count, and revoking the secret resets the quota', async () => {
  const server = await startWithSmallDisk();
  const send = async (headers = {}) => (await server.deliver({ alerts: 'no '.repeat(20_000) }, { headers })).status;
  for (const status of [400, 400, 400, 429]) expect(await send()).toBe(status);
  const rows = server.rowCounts();
  expect(await send()).toBe(429);
  expect(server.rowCounts()).toEqual(rows);

  const { body } = await server.send('POST', '/api/v1/webhooks/alertmanager/secret?revoke=true', { as: 'owner' });
  expect(await send({ authorization: `Bearer ${body.secret}` })).toBe(400);
});

test('a small volume takes alerts, and a refusal names the disk as its cause', async () => {
  const disk = { free: 20 * 1024 ** 2 };
  const server = await startTestServer({
    wrapPorts: (ports) => ({ ...ports, site: { ...ports.site, getFreeBytes: () => disk.free } }),
  });
  expect((await server.deliver(buildPayload('cart'))).status).toBe(202);
  disk.free = 2 * 1024 ** 2;
  const problem = expectProblem(await server.deliver(buildPayload('web')), 429, 'Throttled');
  expect(problem.detail).toContain('the disk has only 2 MiB free');
  expect(problem.hint).not.toContain('Check the sender');
});
