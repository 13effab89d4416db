import { expect, test } from 'vitest';
import { createApiClient } from '../../../../src/cli/client/api-client.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { runTestAlert } from '../../../../src/views/setup/test-alert.ts';
import { type FakeSeries, startFakePrometheus } from '../../../support/fakes/fake-prometheus.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { startServerWithLlm } from '../../../support/server/reasoning.ts';
import { administer } from '../../../support/server/tenancy.ts';
import { type TestServerOptions, tokenFor } from '../../../support/server/test-server.ts';

const connect = ({ address }: HttpTestServer) =>
  createApiClient({ data: '', server: address, token: tokenFor('owner') });

async function sendTestAlert(server: HttpTestServer, webhook = 'alertmanager') {
  async function sleep(seconds: number): Promise<void> {
    server.advance(seconds * 5);
    await server.drain();
  }
  const checks = await runTestAlert(connect(server), webhook, { sleep, onProgress() {} });
  return Object.fromEntries(checks.map(({ name, status, message }) => [name, `${status}: ${message}`]));
}

const withModel: TestServerOptions = {
  usersWithEmail: ['ada'],
  wrapPorts: (ports) => ({
    ...ports,
    site: { ...ports.site, getConfig: () => ({ ...ports.site.getConfig(), llm: true }) },
  }),
};

test('the demo cluster, an unused built-in webhook, and the alerts of the demo or a test complete no item', async () => {
  const server = await startTestServer();
  const listDone = async () =>
    (await connect(server).call('get-checklist')).items.filter(({ isDone }) => isDone).map(({ id }) => id);
  await server.openApprovalRequest();
  await connect(server).call('update-webhook', { params: { webhook: 'generic' }, body: { cluster: 'prod' } });
  await sendTestAlert(server, 'generic');
  expect(await listDone()).toEqual([]);

  await server.deliver({ title: 'Cart is slow', namespace: 'shop' }, { path: '/webhooks/generic/generic' });
  await server.drain();
  await setUpSlack(server);
  expect(await listDone()).toEqual(['alert-source', 'channel']);
});

test.for<[{ id: string }[], string]>([
  [[{ id: 'demo' }], 'Mendgate reads only the simulated cluster. None of your own systems is connected yet.'],
  [[], 'None of your own systems is connected yet.'],
  [[{ id: 'demo' }, { id: 'prod' }], 'prod'],
])('with the clusters %j, the checklist says what Mendgate reads', async ([clusters, message]) => {
  const server = await startTestServer({
    wrapPorts: (ports) => ({ ...ports, inventory: { ...ports.inventory, clusters } }),
  });
  expect((await connect(server).call('get-checklist')).items[0]).toMatchObject({ id: 'target', message });
});

test('a Prometheus is a measure of success only once it has request metrics, also if a project owns it', async () => {
  const server = await startTestServer({
    wrapPorts: (ports) => ({ ...ports, inventory: { ...ports.inventory, clusters: [{ id: 'prod' }] } }),
  });
  const getMeasure = async () => (await connect(server).call('get-checklist')).items.at(-1);
  const series: FakeSeries[] = [];
  const config = { type: 'prometheus', url: (await startFakePrometheus(series)).url };
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [{ cluster: 'prod', namespace: 'shop' }] });
  await administer(server, 'PUT', '/evidence-sources/metrics', { config, project: 'SHOP' });
  expect(await getMeasure()).toMatchObject({
    isDone: false,
    message: expect.stringContaining('metrics has no request'),
  });

  const metric = { __name__: 'http_requests_total', namespace: 'shop', code: '200', mendgate_reporter: '0' };
  series.push({ metricName: 'requests', metric, value: '1' });
  expect(await getMeasure()).toMatchObject({ isDone: true, message: 'request metrics (shop)' });
});

test('each test alert reaches the cluster, the model, email and Slack, and its incident is closed', async () => {
  const { server } = await startServerWithLlm({}, withModel);
  await setUpSlack(server);
  for (let run = 0; run < 2; run++)
    expect(await sendTestAlert(server)).toEqual({
      incident: expect.stringMatching(/^ok/),
      cluster: 'ok: evidence was read from cluster demo',
      model: 'ok: scripted assessed the alert',
      email: expect.stringMatching(/^ok/),
      'channel ops': expect.stringMatching(/^ok/),
    });
  expect(server.mailbox[0]?.text).toMatch(/^Test alert · .*this is a test alert.*No action is needed/ims);
  expect((await server.incidents()).map(({ status }) => status)).toEqual(['closed', 'closed']);
});

test('a test alert names the model, the mail server and the channel that fail', async () => {
  const { server } = await startServerWithLlm(
    { likelyCause: () => ({ status: 401 }) },
    { ...withModel, email: () => Promise.reject(new MendgateError('Unavailable', 'no connection', 'Try again.')) },
  );
  (await setUpSlack(server)).reply.body = { ok: false, error: 'channel_not_found' };
  expect(await sendTestAlert(server)).toMatchObject({
    cluster: expect.stringMatching(/^ok/),
    model: expect.stringMatching(/^failed: .*401/),
    email: 'failed: an email could not be sent',
    'channel ops': expect.stringMatching(/^failed: .*channel_not_found/),
  });
});

test('a test alert fails if the cluster refuses its reads, and if no channel is routed to', async () => {
  const list = () => Promise.reject(new MendgateError('Forbidden', 'listing is forbidden', 'Apply the roles.'));
  const wrapPorts = (ports: Ports): Ports => ({
    ...ports,
    clusters: { open: async (...args) => ({ ...(await ports.clusters.open(...args)), list }) },
  });
  const server = await startTestServer({ wrapPorts });
  await setUpSlack(server, { minSeverity: 'high' });
  expect(await sendTestAlert(server)).toMatchObject({
    cluster: expect.stringMatching(/^failed: .*forbidden/),
    model: expect.stringMatching(/^skipped/),
    'channel ops': expect.stringMatching(/^skipped: .*integrations test channel ops/),
    notification: 'failed: nobody was notified',
  });
});
