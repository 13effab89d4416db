import { expect, test } from 'vitest';
import { queueDueProbes } from '../../../../src/core/probes/services/schedule.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { addClient, administer } from '../../../support/server/tenancy.ts';

test('a suspended tenant has no access and no probes, and its kill switch stays on when it is resumed', async () => {
  const server = await startTestServer();
  await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
  const acme = await addClient(server, 'olga', { tenant: 'acme', roles: ['owner'] });
  const { body } = await acme('POST', '/webhooks', { id: 'acme', source: 'alertmanager', auth: { kind: 'bearer' } });
  const request = { body: server.alertPayload(), headers: body.headers as Record<string, string> };
  const deliver = async () => (await server.send('POST', '/webhooks/alertmanager/acme', request)).status;
  const source = JSON.stringify({ name: 'shop', services: [{ name: 'web', url: 'https://example.com' }] });
  expect((await acme('POST', '/service-manifests', { source, intervalMinutes: 1 })).status).toBeLessThan(300);
  async function countProbeJobs() {
    const jobs: string[] = [];
    await queueDueProbes({ ...server.ports, probeJobs: { send: async (job) => void jobs.push(job) } }, 'acme');
    return jobs.length;
  }

  await administer(server, 'PUT', '/tenants/acme', { suspended: true });
  await administer(server, 'PUT', '/tenants/acme', { clusters: [] });
  expectProblem(await acme('PUT', '/kill-switch', { stopped: false }), 403, 'Forbidden');
  expect(await deliver()).toBe(401);
  expect(await countProbeJobs()).toBe(0);
  expect(await administer(server, 'GET', '/kill-switch')).toMatchObject({ stopped: false });

  await administer(server, 'PUT', '/tenants/acme', { suspended: false });
  expect((await acme('GET', '/kill-switch')).body).toMatchObject({ stopped: true });
  expect(await deliver()).toBe(202);
  expect(await countProbeJobs()).toBe(1);
});
