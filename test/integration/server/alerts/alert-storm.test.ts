// @module-tag slow
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { withRedactionKey } from '../../../../src/core/platform/common/evidence-redactor.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import {
  buildAlertmanagerPayload,
  expectProblem,
  type HttpTestServer,
  startTestServer,
} from '../../../support/server/http.ts';
import { webhookSecret } from '../../../support/server/test-server.ts';

const readFixture = (name: string) =>
  readFileSync(new URL(`../../../fixtures/incident-resources/${name}.json`, import.meta.url));
const podLabels = (count: number) =>
  Array.from({ length: count }, (_, index) => ({ namespace: 'shop', deployment: 'cart', pod: `cart-${index}` }));
const toResolved = (payload: unknown) => JSON.stringify(payload).replaceAll('"firing"', '"resolved"');

/** Runs all investigations, and returns the incidents that are not closed. */
const investigate = (server: HttpTestServer) =>
  server.until('the investigations to end', async () => {
    const incidents = await server.incidents();
    if (incidents.some(({ status }) => status === 'open')) return undefined;
    return incidents.filter(({ status }) => status !== 'closed');
  });

/** Makes the second write that logs the event commit and then fail, like a lost response. */
const interruptAt =
  (event: string) =>
  (ports: Ports): Ports => {
    let count = 0;
    const write: Ports['store']['write'] = async (writes) => {
      const result = await ports.store.write(writes);
      if (writes.some((item) => 'put' in item && item.put.body.event === event) && ++count === 2)
        throw new MendgateError('Unavailable', 'connection reset', 'Retry.');
      return result;
    };
    return { ...ports, store: { ...ports.store, write } };
  };

test('stores a compressed group once, and a duplicate within it once', async () => {
  let uploads = 0;
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      objects: { ...ports.objects, put: (bytes) => ports.objects.put(bytes).finally(() => uploads++) },
    }),
  });
  const body = gzipSync(JSON.stringify(buildAlertmanagerPayload(...podLabels(2), ...podLabels(100))));
  expect((await server.deliver(body, { headers: { 'content-encoding': 'gzip' } })).status).toBe(202);
  // The investigation stores its evidence too, so only the delivery is processed.
  await server.worker
    .due()
    .find(({ name }) => name === 'alert')
    ?.run();
  expect(await server.incident()).toMatchObject({ alerts: 100 });
  expect(uploads).toBe(1);
});

test.for(['alert_correlated', 'alerts_moved'])('merges by root cause when interrupted at %s', async (event) => {
  const server = await startTestServer({ wrapPorts: interruptAt(event), usersWithEmail: ['ada'] });
  // Without a namespace, these alerts have another correlation key.
  const byService = Array.from({ length: 70 }, (_, index) => ({ service: 'cart', route: `/${index}` }));
  const payload = buildAlertmanagerPayload(...podLabels(70), ...byService);
  await server.deliver(payload);
  await server.until('the rest of the delivery', async () => (await server.incidents())[1]);
  const open = await investigate(server);
  expect(open).toMatchObject([{ status: 'waiting', alerts: 140, title: expect.stringContaining('shop/cart') }]);
  expect(await server.incidents()).toContainEqual(expect.objectContaining({ alerts: 0, mergedInto: open[0]?.id }));
  expect(server.mailbox).toHaveLength(1);

  await server.deliver(toResolved(payload));
  await server.drain();
  expect(await server.incidents()).toContainEqual(expect.objectContaining({ alerts: 140, resolvedAlerts: 140 }));
});

test('alerts on an Ingress, its Service and its workload are one incident without a cause', async () => {
  const backend = (name: string) => ({ path: `/${name}`, backend: { service: { name, port: { number: 80 } } } });
  const ingress = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { namespace: 'shop', name: 'store' },
    spec: { rules: [{ host: 'shop.example.com', http: { paths: [backend('search'), backend('cart')] } }] },
  };
  const server = await startTestServer({
    scenario: 'demo-healthy',
    wrapPorts: (ports) => {
      const open: Ports['clusters']['open'] = async (...args) => {
        const client = await ports.clusters.open(...args);
        return { ...client, list: async (...query) => (query[0] === 'Ingress' ? [ingress] : client.list(...query)) };
      };
      return { ...ports, clusters: withRedactionKey({ open }, ports.secrets) };
    },
  });
  const controller = { namespace: 'ingress-nginx', service: 'ingress-nginx-controller-metrics' };
  for (const labels of [
    { ...controller, exported_namespace: 'shop', ingress: 'store', exported_service: 'cart' },
    { job: 'kube-state-metrics', namespace: 'shop', deployment: 'cart' },
    { job: 'blackbox-http', instance: 'http://cart.shop.svc.cluster.local/health' },
    { job: 'probe/monitoring/store', namespace: 'monitoring', instance: 'https://shop.example.com/', cluster: 'demo' },
    { job: 'kube-state-metrics', namespace: 'shop', deployment: 'search' },
  ] as Record<string, string>[]) {
    await server.deliver(buildAlertmanagerPayload(labels));
    await investigate(server);
  }
  const open = (await investigate(server)).sort((a, b) => a.alerts - b.alerts);
  expect(open).toMatchObject([1, 4].map((alerts) => ({ alerts, diagnosis: { findings: [] } })));
});

test('concurrent investigations share one read, which a later alert does not use', async () => {
  const server = await startTestServer({
    config: (config) => ({ ...config, workflow: { ...config.workflow, groupWaitSeconds: 0 } }),
  });
  const deliver = (...names: string[]) =>
    server.deliver(buildAlertmanagerPayload(...names.map((deployment) => ({ namespace: 'shop', deployment }))));
  const listReads = () =>
    server.published.filter(({ event }) => event === 'evidence_collected').map(({ detail }) => detail.sha256);
  await deliver('cart', 'search', 'checkout');
  for (let jobs = server.worker.due(); jobs.length > 0; jobs = server.worker.due()) {
    // Start all executions first, then advance them together. The clock moves, so separate reads would differ.
    const first = jobs.find(({ name }) => !name.startsWith('execution'));
    await Promise.all((first ? [first] : jobs).map((job) => job.run()));
    server.advance(0.01);
  }
  await investigate(server);
  expect(listReads()).toHaveLength(3);
  expect(new Set(listReads()).size).toBe(1);
  await deliver('web');
  await investigate(server);
  expect(new Set(listReads()).size).toBe(2);
});

describe('while shop/cart is out of memory', () => {
  test('an alert about another workload lists it as unrelated', async () => {
    const server = await startTestServer();
    await server.deliver(buildAlertmanagerPayload({ namespace: 'shop', deployment: 'search' }));
    expect(await investigate(server)).toMatchObject([
      { status: 'escalated', diagnosis: { findings: [] }, unrelated: { examples: [{ object: { name: 'cart' } }] } },
    ]);
  });

  test('an alarm about the database cart gets no plan for the Deployment', async () => {
    const server = await startTestServer();
    await server.deliver(readFixture('rds-alarm'), {
      path: '/webhooks/cloudwatch/cloudwatch',
      headers: { 'x-mendgate-key': webhookSecret },
    });
    expect(await investigate(server)).toMatchObject([
      { status: 'escalated', resource: { kind: 'AWS::RDS::DBInstance', name: 'cart' }, remediations: [] },
    ]);
  });

  test('alerts with the labels of an exporter are about their own objects', async () => {
    const server = await startTestServer();
    await server.deliver(readFixture('exporter-labels'));
    const incidents = await investigate(server);
    const missing = { namespace: 'shop', status: 'escalated', reason: expect.stringContaining('was not examined') };
    expect(Object.groupBy(incidents, ({ resource }) => resource?.kind ?? '')).toMatchObject({
      Deployment: [{ status: 'waiting' }],
      HorizontalPodAutoscaler: [missing],
      ResourceQuota: [missing],
    });
  });
});

test('rate-limits each caller separately, and reports a limited webhook once', async () => {
  const server = await startTestServer({
    usersWithEmail: ['ada'],
    config: (config) => ({ ...config, workflow: { ...config.workflow, requestsPerMinute: { user: 10, webhook: 1 } } }),
  });
  for (let request = 0; request < 10; request++) await server.send('GET', '/api/v1/me', { as: 'vera' });
  const limited = await server.send('GET', '/api/v1/me', { as: 'vera' });
  expectProblem(limited, 429, 'Throttled');
  expect((await server.send('GET', '/api/v1/me', { as: 'ada' })).status).toBe(200);
  server.advance(Number(limited.headers['retry-after']));
  expect((await server.send('GET', '/api/v1/me', { as: 'vera' })).status).toBe(200);

  const payload = toResolved(buildAlertmanagerPayload(...podLabels(1)));
  await server.deliver(payload, { headers: { authorization: 'Bearer wrong' } });
  for (const status of [202, 429, 429]) expect((await server.deliver(payload)).status).toBe(status);
  await server.drain();
  expect(await server.incident()).toMatchObject({ alerts: 1, reason: expect.stringContaining('in one minute') });
  expect(server.mailbox).toHaveLength(1);
});
