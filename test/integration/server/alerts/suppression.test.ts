import { expect, test } from 'vitest';
import { formatIncident } from '../../../../src/cli/output/incident.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import scalingAlarm from '../../../fixtures/target-tracking-alarm.json' with { type: 'json' };
import { expectProblem } from '../../../support/server/http.ts';
import { cart, startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';
import { webhookSecret } from '../../../support/server/test-server.ts';

test('lists an alarm that only drives scaling instead of opening an incident', async () => {
  const server = await startLifecycleServer();
  await server.deliver(scalingAlarm, {
    path: '/webhooks/cloudwatch/cloudwatch',
    headers: { 'x-mendgate-key': webhookSecret },
  });
  await server.pass(120);
  expect(await server.incidents()).toEqual([]);
  expect((await server.get('suppressed-alerts?q=scaling')).items).toMatchObject([{ kind: 'filter', count: 1 }]);
  server.age(7 * 86_400);
  await server.drain();
  expect((await server.get('suppressed-alerts')).items).toEqual([]);
});

test('holds silenced alerts, and releases those that still fire when the silence ends', async () => {
  const server = await startLifecycleServer();
  const silence = (match: object) =>
    server.send('POST', '/api/v1/silences', {
      as: 'ada',
      body: { match, comment: 'load test', durationSeconds: 3600 },
    });
  for (const match of [{}, { title: '*' }]) expectProblem(await silence(match), 400, 'InvalidInput');
  await server.fire(cart);
  const { body } = await silence({ cluster: 'demo', namespace: '*p*' });
  await server.resolve(cart);
  await server.fire(unexplained);
  await server.fire({ ...cart, alertname: 'Brief' });
  await server.pass(120);
  expect(await server.incident()).toMatchObject({ status: 'closed', alerts: 1 });
  expect((await server.get('suppressed-alerts?q=billing&limit=1')).items).toMatchObject([
    { reason: 'Silenced by ada: load test' },
  ]);

  await server.send('DELETE', `/api/v1/silences/${body.id}`, { as: 'ada' });
  await server.resolve({ ...cart, alertname: 'Brief' });
  await server.pass(60);
  expect((await server.get('incidents?status=active')).items).toMatchObject([{ title: 'HighErrorRate' }]);
});

test('an incident lists the silences that apply to its alerts now', async () => {
  const server = await startLifecycleServer();
  await server.fire(cart);
  await server.fire({ ...cart, alertname: 'ReplicasMismatch' });
  const silence = { match: { title: 'Replicas*' }, comment: 'Known', durationSeconds: 600 };
  for (const change of [{}, { match: { title: 'Other' } }, { startsAt: '2099-01-01T00:00:00Z' }])
    await server.send('POST', '/api/v1/silences', { as: 'ada', body: { ...silence, ...change } });
  const show = async () => {
    const details = IncidentDetails.parse(await server.get(`incidents/${(await server.incident()).id}`));
    return formatIncident(details, 'mendgate').replace(/\s+/g, ' ');
  };
  expect((await show()).match(/has silenced/g)).toHaveLength(1);
  expect(await show()).toMatch(/Silenced ada has silenced 1 of its 2 alerts until .*: Known\./);
  server.advance(600);
  expect(await show()).not.toContain('silenced');
});

test('suppresses alerts at the weekly times of a silence, apart from exceptions', async () => {
  const weekly = { days: [0], from: '08:00', to: '08:30' };
  const selection = { match: { cluster: 'demo' }, except: [{ severity: 'critical' }] };
  const server = await startLifecycleServer();
  const body = { ...selection, weekly, comment: 'Patching', durationSeconds: 30 * 86_400 };
  await server.send('POST', '/api/v1/silences', { as: 'ada', body });
  expect((await server.get('silences')).items).toMatchObject([{ ...selection, weekly, comment: 'Patching' }]);
  await server.fire(unexplained);
  await server.fire({ ...unexplained, severity: 'critical' });
  expect((await server.incident()).alerts).toBe(1);
  await server.pass(1800);
  expect((await server.incident()).alerts).toBe(2);
});

test('previews a silence, and refuses one that is invalid or could never apply', async () => {
  const server = await startLifecycleServer();
  await server.fire({ ...cart, severity: 'warning' });
  await server.fire({ ...unexplained, severity: 'critical' });
  const send = (path: string, body: object) => server.send('POST', `/api/v1/${path}`, { as: 'ada', body });
  expect((await send('investigations', { cluster: 'demo', namespace: 'shop' })).status).toBe(202);
  const matching = (value: string) => [{ name: 'alertname', operator: '=~', value }];
  const selection = { match: matching('Kube.*|High.*'), except: [{ severity: 'critical' }] };
  expect((await send('silence-previews', selection)).body).toMatchObject({
    firing: 2,
    silenced: { count: 1, items: [{ title: cart.alertname }] },
    excepted: { count: 1, items: [{ title: unexplained.alertname }] },
  });

  const valid = { ...selection, comment: 'Patching', durationSeconds: 3600 };
  for (const [change, reason] of [
    [{ match: matching('*Kube') }, 'not a valid regular expression'],
    [{ match: matching('.*') }, 'matches every alert'],
    [{ match: matching('(a{100}){100}') }, 'too complex'],
    [{ weekly: { days: [3], from: '08:00', to: '09:00', timeZone: 'Asia/Tokyo' } }, 'would have no effect'],
    [{ durationSeconds: undefined, endsAt: '2001-01-01T00:00:00Z' }, 'would have no effect'],
  ] as const) {
    const response = await send('silences', { ...valid, ...change });
    expectProblem(response, 400, 'InvalidInput');
    expect(response.body.detail).toContain(reason);
  }

  await send('silences', valid);
  await server.fire({ ...cart, alertname: 'KubeJobFailed', severity: 'warning' });
  expect((await server.get('suppressed-alerts')).items).toMatchObject([{ alert: { title: 'KubeJobFailed' } }]);
});

test('counts a heartbeat, escalates once when it stops and closes when it resumes', async () => {
  const server = await startLifecycleServer();
  const watchdog = { alertname: 'Watchdog' };
  for (let repeat = 0; repeat < 3; repeat++) {
    await server.fire(watchdog);
    await server.pass(12 * 3600);
  }
  expect(await server.incidents()).toEqual([]);
  expect((await server.get('suppressed-alerts')).items).toMatchObject([{ kind: 'heartbeat', count: 3 }]);
  await server.pass(3600);
  await server.pass(3600);
  expect(await server.incident()).toMatchObject({ status: 'escalated', title: 'Heartbeat Watchdog has stopped' });
  await server.fire(watchdog);
  await server.pass(60);
  await server.resolve(watchdog);
  await server.pass(300);
  expect(server.announced()).toEqual(['Escalated, needs a human', 'Closed', 'Escalated, needs a human']);
});
