// @module-tag slow
import { describe, expect, test } from 'vitest';
import { serve } from '../../../support/probes.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { startPauseServer, toConditions } from '../../../support/server/pause.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

type Server = Awaited<ReturnType<typeof startPauseServer>>['server'];

const staging = { severity: 'low', cluster: 'demo', namespace: 'staging' };

async function openIncident(server: Server, labels: Record<string, string> = staging): Promise<string> {
  await server.alert('Unrelated', labels);
  return (await server.until('the end', () => findEndedIncident(server))).id;
}

const requests = {
  'a borrowed incident': async (server: Server) =>
    server.call('POST', 'executions', { runbook: 'pause', incident: await openIncident(server) }),
  'a named cluster': (server: Server) => server.call('POST', 'executions', { runbook: 'pause', cluster: 'demo' }),
  'a manual alert that matches it': (server: Server) =>
    server.call('POST', 'incidents', { title: 'QueueBacklog', cluster: 'demo', namespace: 'staging' }),
  'a service manifest': async (server: Server) => {
    const url = await serve((_, response) => response.writeHead(503).end());
    const services = [{ name: 'web', url, runbook: { name: 'pause', params: { queue: 'payments' } } }];
    await server.call('POST', 'service-manifests', {
      source: JSON.stringify({ name: 'shop', services }),
      intervalMinutes: 1,
    });
    for (let minute = 0; minute < 4; minute++) {
      server.advance(60);
      await server.drain();
    }
  },
};

describe('a runbook that a caller selects', () => {
  const lenient = toConditions(
    ["incident.severity != 'critical'", 'AUTO'],
    ["incident.severity == 'critical'", 'AUTO'],
    ["target.namespace == 'staging'", 'AUTO'],
    ["target.namespace != 'prod' && plan.risk == 'medium'", 'AUTO'],
    ["target.cluster.startsWith('dem')", 'AUTO'],
    ["plan.origin == 'rules'", 'AUTO'],
  );

  test.for(Object.entries(requests))('through %s gains nothing from its facts', async ([, request]) => {
    const { server, waitForVerdict } = await startPauseServer(lenient);
    await request(server);
    expect(await waitForVerdict()).toBe('asked');
  });

  test('is auto-approved by the same conditions if the alert of a monitor matches it', async () => {
    const { server, waitForVerdict } = await startPauseServer(lenient);
    await server.alert('QueueBacklog', staging);
    expect(await waitForVerdict()).toBe('ran');
  });

  test.for([
    "plan.action == 'runbook.pause'",
    "plan.origin == 'requested' && plan.risk == 'medium'",
    "incident.severity == 'low' || plan.action == 'runbook.pause'",
  ])('is auto-approved by %s', async (when) => {
    const policy = toConditions(["incident.severity == 'critical'", 'REVIEW'], [when, 'AUTO']);
    const { server, waitForVerdict } = await startPauseServer(policy);
    await requests['a borrowed incident'](server);
    expect(await waitForVerdict()).toBe('ran');
  });

  test.for(["incident.severity == 'high'", "target.namespace != 'staging'", "incident.severity == 'low'"])(
    'does not avoid the strict condition %s',
    async (when) => {
      const policy = toConditions([when, 'REVIEW'], ["plan.action == 'runbook.pause'", 'AUTO']);
      const { server, waitForVerdict } = await startPauseServer(policy);
      await requests['a borrowed incident'](server);
      expect(await waitForVerdict()).toBe('asked');
    },
  );

  test.for([
    "target.?cluster.orValue('demo') in ['demo', '']",
    "!has(incident.severity) || incident.severity != 'critical'",
  ])('is not auto-approved by %s, which also holds without the fact', async (when) => {
    const { server, waitForVerdict } = await startPauseServer(toConditions([when, 'AUTO']));
    await requests['a borrowed incident'](server);
    expect(await waitForVerdict()).toBe('asked');
  });

  test('does not avoid a freeze of another namespace', async () => {
    const freezes = [{ name: 'Sale', timeZone: 'UTC', end: '2099-01-01T00:00', when: "target.namespace == 'prod'" }];
    const { server, waitForVerdict } = await startPauseServer({ ...toConditions(['true', 'AUTO']), freezes });
    await requests['a borrowed incident'](server);
    expect(await waitForVerdict()).toBe('asked');
  });
});

describe('a built-in fix', () => {
  const freezes = [{ name: 'Sale', timeZone: 'UTC', end: '2099-01-01T00:00', when: "incident.severity != 'critical'" }];
  const alert = { title: 'Down', severity: 'critical', cluster: 'demo', namespace: 'shop', workload: 'cart' };
  const start = (policy: object) =>
    startLifecycleServer({ config: (config) => ({ ...config, policy: { ...config.policy, ...policy } }) });
  async function getDecision(server: Awaited<ReturnType<typeof start>>) {
    await server.drain();
    const { id } = await server.reach('waiting');
    const { proposals } = (await server.get(`incidents/${id}`)) as { proposals: { status: string; policy: object }[] };
    return proposals.find(({ status }) => status === 'waiting')?.policy;
  }

  test.for(['correction', 'own alert', 'added alert'])('stays frozen if a %s makes it critical', async (way) => {
    const server = await start({ freezes });
    if (way !== 'own alert') await server.fire({ ...cart, severity: 'low' });
    if (way === 'correction') await server.correct((await server.reach('waiting')).id, { severity: 'critical' });
    else await server.send('POST', '/api/v1/incidents', { as: 'bob', body: alert });
    await server.pass(600);
    await getDecision(server);
    expect(await server.get('approvals')).toMatchObject({ items: [{ hold: { freeze: { name: 'Sale' } } }] });
  });

  test('keeps its band if a user lowers the severity', async () => {
    const server = await start({});
    await server.fire({ ...cart, severity: 'critical' });
    await server.correct((await server.reach('waiting')).id, { severity: 'low' });
    expect(await getDecision(server)).toMatchObject({ band: 'REVIEW' });
  });

  test('is auto-approved by its namespace after a manual alert, because the steps change that namespace', async () => {
    const server = await start(toConditions(["target.namespace == 'shop'", 'AUTO']));
    await server.send('POST', '/api/v1/incidents', { as: 'bob', body: { ...alert, severity: undefined } });
    await server.reach('running');
  });
});
