// @module-tag slow
import { expect, test } from 'vitest';
import type { CreatedTenant } from '../../../../src/contracts/api/tenancy.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { incidentPartition, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { buildAlertmanagerPayload, expectProblem, startTestServer } from '../../../support/server/http.ts';
import { listPendingApprovals } from '../../../support/server/pending-approvals.ts';
import { openLink } from '../../../support/server/sign-in.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

const acme = { id: 'acme', owner: { id: 'ana' } };
const webhook = { id: 'acme', source: 'alertmanager', auth: { kind: 'bearer' }, cluster: 'demo' };

async function setUp(clusters: string[] = []) {
  const server = await startTestServer();
  const created = (await administer(server, 'POST', '/tenants', { ...acme, clusters })) as CreatedTenant;
  const other = await addClient(server, 'mallory', { tenant: 'acme', roles: ['owner'] });
  const deliver = async (cluster: string | undefined, payload: unknown) => {
    const headers = (await other('POST', '/webhooks', { ...webhook, cluster })).body.headers as Record<string, string>;
    await server.deliver(payload, { path: '/webhooks/alertmanager/acme', headers });
  };
  const waitForStatus = (status: string) =>
    server.until(status, async () => ((await other('GET', `/incidents?status=${status}`)).body.items as object[])[0]);
  return { server, created, other, deliver, waitForStatus };
}

test('a new tenant signs in and fixes the cluster that was assigned to it', async () => {
  const { server, created, other, deliver, waitForStatus } = await setUp(['demo']);
  const session = await server.send('POST', '/api/v1/session', {
    body: { code: created.signIn?.link.split('#')[1] },
    headers: { origin: server.address, 'x-mendgate': 'console' },
  });
  expect(session.bytes.toString()).toContain('"tenant":"acme"');
  await deliver('demo', server.alertPayload());
  const request = await server.until(
    'a request',
    async () => (await listPendingApprovals(server.ports.store, 'acme'))[0],
  );
  await other('POST', `/approvals/${formatApprovalName(request)}/decision`, {
    verdict: 'approved',
    planHash: request.planHash,
  });
  await waitForStatus('recovered');
  expect(await administer(server, 'GET', '/clusters')).toEqual({ items: [] });
  for (const body of [acme, { ...acme, id: 'default' }, { ...acme, id: 'third', clusters: ['demo'] }])
    expectProblem(await server.send('POST', '/api/v1/tenants', { as: 'owner', body }), 409, 'Conflict');
});

test("a tenant cannot reach another's cluster through a webhook, a label or a project", async () => {
  const { server, other, deliver, waitForStatus } = await setUp();
  expectProblem(await other('POST', '/webhooks', webhook), 404, 'NotFound');
  expectProblem(
    await other('POST', '/webhooks', { ...webhook, cluster: undefined, clusters: ['demo'] }),
    404,
    'NotFound',
  );
  expectProblem(await other('POST', '/projects', { id: 'MINE', scopes: [shop] }), 404, 'NotFound');
  await deliver(undefined, buildAlertmanagerPayload({ ...shop, deployment: 'cart' }));
  expectProblem(await other('PUT', '/webhooks/acme', { cluster: 'demo' }), 404, 'NotFound');
  expect(await waitForStatus('escalated')).not.toHaveProperty('cluster');
  expect(server.demo.calls()).toEqual([]);
});

test("another tenant's probes cannot use the server's containers", async () => {
  const { server, other } = await setUp();
  await other('POST', '/service-manifests', { source: '{ name: shop, services: [{ name: web, container: web }] }' });
  const run = await other('POST', '/service-manifests/shop/runs');
  await server.drain();
  const report = await other('GET', `/service-manifests/shop/runs/${run.body.id}/files/report.json`);
  expect(report.bytes.toString()).toContain('only the primary tenant');
});

test('the first sign-in link can be replaced only until someone signs in', async () => {
  const { server, created } = await setUp();
  const replace = () => server.send('POST', '/api/v1/tenants/acme/sign-in-link', { as: 'owner' });
  server.advance(1);
  const { link } = (await replace()).body;
  expectProblem(await openLink(server, created.signIn?.link), 401, 'Unauthorized');
  expect((await openLink(server, link)).body).toMatchObject({ me: { id: 'ana', tenant: 'acme' } });
  expectProblem(await replace(), 409, 'Conflict');
});

test('each tenant has its own retention period', async () => {
  const { server, other, deliver, waitForStatus } = await setUp();
  const { document } = await administer(server, 'GET', '/settings/workflow');
  await administer(server, 'PUT', '/settings/workflow', { ...(document as object), retentionDays: 200 });
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the end', () => findEndedIncident(server));
  const { executions } = server.rowCounts();
  await deliver(undefined, buildAlertmanagerPayload({ ...shop, deployment: 'cart' }));
  const { id } = (await waitForStatus('escalated')) as { id: string };
  await other('POST', `/incidents/${id}/commands`, { command: 'acknowledge' });

  const hasReceipts = async (tenant: string, incident: string) => {
    const pk = incidentPartition(tenant, incident);
    return (await server.ports.store.query({ pk, prefix: prefixes.receipt })).items.length > 0;
  };
  const findKeptAfter = async (days: number) => {
    server.age(days * 86_400);
    await server.drain();
    return {
      primary: await hasReceipts('default', request.incident),
      acme: await hasReceipts('acme', id),
      executions: server.rowCounts().executions,
    };
  };
  expect(await findKeptAfter(89)).toMatchObject({ primary: true, acme: true });
  expect(await findKeptAfter(2)).toEqual({ primary: true, acme: false, executions });
  expect(await findKeptAfter(110)).toEqual({ primary: false, acme: false, executions: 0 });
  expect(server.errors).toEqual([]);
});

test.for(['cloudwatch', 'api', 'probes'])('another tenant cannot take the webhook ID %s', async (id) => {
  const { other } = await setUp(['demo']);
  expectProblem(await other('POST', '/webhooks', { ...webhook, id }), 403, 'Forbidden');
});

test("another tenant cannot use the server's ODBC data sources", async () => {
  const { other } = await setUp();
  await other('PUT', '/credentials/db', { type: 'password', value: 'not-checked' });
  const spec = { type: 'odbc', dsn: 'local', username: 'root', credential: 'db' };
  expectProblem(await other('PUT', '/connections/db', spec), 403, 'Forbidden');
});
