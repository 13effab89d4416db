// @module-tag slow
import { createHmac } from 'node:crypto';
import { expect, test } from 'vitest';
import { AlertSource } from '../../../../src/contracts/alerts/alert.ts';
import type { WebhookView } from '../../../../src/contracts/api/webhooks.ts';
import { postToWebhook } from '../../../../src/runtime/local/webhook-client.ts';
import { readPayload } from '../../../support/builders/alert-payloads.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, findPendingApproval, webhookSecret } from '../../../support/server/test-server.ts';

const readSample = (source: AlertSource, name: string): object =>
  JSON.parse(Buffer.from(readPayload(source, name)).toString());
const sign = (text: string, secret = webhookSecret) => createHmac('sha256', secret).update(text).digest('hex');
const update = (server: HttpTestServer, id: string, settings: object) =>
  server.send('PUT', `/api/v1/webhooks/${id}`, { as: 'owner', body: { cluster: 'demo', ...settings } });

test('a Datadog alert reaches a verified fix, and a later replay has no effect', async () => {
  const server = await startTestServer();
  const start = server.now();
  const send = (name: string, date = start) =>
    server.deliver({ ...readSample('datadog', name), date }, { path: '/webhooks/datadog/datadog' });
  await send('default-payload');
  const request = await server.until('approval', () => findPendingApproval(server));
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the change', async () => server.appliedCount() || undefined);
  // A replay is recognized by a time before that of the resolution.
  server.advance(1);
  await send('resolved', server.now());
  const recovered = { source: 'datadog', status: 'recovered' };
  expect(await server.until('the end', () => findEndedIncident(server))).toMatchObject(recovered);

  server.advance(3600);
  await send('default-payload');
  await send('triggered');
  await server.drain();
  expect(await server.incident()).toMatchObject(recovered);
});

test('a Datadog form is read and redacted, and a warning that becomes an alert raises the severity', async () => {
  const server = await startTestServer();
  const send = async (transition: string) => {
    const form = {
      title: `[${transition} on {kube_namespace:shop,kube_deployment:cart}] Restarts`,
      body: 'postgres://app:hunter2secret@db/x',
    };
    const headers = { authorization: `Bearer ${webhookSecret}`, 'content-type': 'application/x-www-form-urlencoded' };
    const body = new URLSearchParams(form).toString();
    expect((await fetch(`${server.address}/webhooks/datadog/datadog`, { method: 'POST', body, headers })).status).toBe(
      202,
    );
    await server.drain();
    await server.until('approval', () => findPendingApproval(server));
    return server.incident();
  };
  const { id, triage } = await send('Warn');
  expect(triage?.severity).toBe('medium');
  expect(await send('Triggered')).toMatchObject({ alerts: 1, triage: { severity: 'high' } });
  const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'owner' });
  const [alert] = body.alerts as { raw: string }[];
  const stored = await server.ports.objects.get(alert?.raw ?? '');
  expect(new TextDecoder().decode(stored)).toMatch(/Triggered(?!.*hunter2)/);
});

test('the webhook of every source accepts only its secret', async () => {
  const { address, send } = await startTestServer();
  const { body } = await send('GET', '/api/v1/webhooks', { as: 'owner' });
  const webhooks = body.items as WebhookView[];
  expect(new Set(webhooks.map(({ source }) => source))).toEqual(new Set(AlertSource.options));
  for (const webhook of webhooks) {
    const bytes = readPayload(webhook.source, webhook.source === 'cloudwatch' ? 'ok' : 'resolved');
    expect(await postToWebhook({ address, webhook, secret: webhookSecret }, bytes)).toMatchObject({ alerts: 1 });
    await expect(postToWebhook({ address, webhook, secret: 'wrong' }, bytes)).rejects.toThrow(/authentication failed/);
  }
});

test('verifies PagerDuty signatures with the secret that PagerDuty issued', async () => {
  const server = await startTestServer();
  const secret = 'issued-by-pagerduty';
  expect((await update(server, 'pagerduty', { secret })).status).toBe(200);
  const body = readSample('pagerduty', 'triggered');
  const headers = { 'x-pagerduty-signature': `v1=00, v1=${sign(JSON.stringify(body), secret)}` };
  const path = '/webhooks/pagerduty/pagerduty';
  expect((await server.send('POST', path, { body, headers })).status).toBe(202);
  expect((await server.send('POST', path, { body: readSample('pagerduty', 'resolved'), headers })).status).toBe(401);
});

test('rejects a replayed Grafana signature', async () => {
  const server = await startTestServer();
  const webhook = {
    id: 'signed',
    source: 'grafana',
    auth: { kind: 'signature' },
    cluster: 'demo',
    secret: webhookSecret,
  };
  await server.send('POST', '/api/v1/webhooks', { as: 'owner', body: webhook });
  const body = readSample('grafana', 'triggered');
  const seconds = String(Date.parse(server.now()) / 1000);
  const signature = { 'x-grafana-alerting-signature': sign(`${seconds}:${JSON.stringify(body)}`) };
  const headers = { ...signature, 'x-grafana-alerting-timestamp': seconds };
  const path = '/webhooks/grafana/signed';
  expect((await server.send('POST', path, { body, headers })).status).toBe(202);
  server.advance(301);
  expect(expectProblem(await server.send('POST', path, { body, headers }), 401, 'Unauthorized').detail).toMatch(
    /replay/,
  );
  expect((await server.send('POST', path, { body, headers: signature })).status).toBe(401);
});

const generic = { path: '/webhooks/generic/generic' };

test('a named mapping fires and resolves an alert, and an unknown name is refused', async () => {
  const server = await startTestServer();
  expectProblem(await update(server, 'generic', { mapping: 'kuma' }), 400, 'InvalidInput');
  expectProblem(await update(server, 'datadog', { mapping: 'uptime-kuma' }), 400, 'InvalidInput');
  await update(server, 'generic', { mapping: 'uptime-kuma' });
  for (const status of [0, 1]) {
    await server.deliver({ heartbeat: { status }, monitor: { id: 3, name: 'Wiki' } }, generic);
    await server.drain();
  }
  expect(await server.incidents()).toMatchObject([{ title: 'Wiki', alerts: 1, resolvedAlerts: 1 }]);
});

test('payloads of unknown format open one incident for each problem, which no later message resolves', async () => {
  const server = await startTestServer();
  for (const [mount, state, uuid] of [
    ['/var', 'failing', 'a'],
    ['/var', 'failing', 'b'],
    ['/srv', 'failing', 'c'],
    ['/var', 'resolved', 'd'],
  ]) {
    await server.deliver({ uuid, state, check: { name: 'Disk full', host: 'db-1', mount } }, generic);
    await server.drain();
  }
  const incidents = await server.incidents();
  const expected = { title: 'Disk full', alerts: 1, hasGuessedAlerts: true };
  expect(incidents).toMatchObject([expected, expected]);
  expect(incidents.map(({ resolvedAlerts = 0 }) => resolvedAlerts)).toEqual([0, 0]);
  const triage = await server.until('triage', async () => (await server.incidents())[0]?.triage);
  expect(triage.reasons).toContainEqual(expect.stringContaining('--mapping'));
});

test('a dead letter can be replayed after the mapping is corrected', async () => {
  const server = await startTestServer();
  expectProblem(await update(server, 'generic', { mapping: 'payload.' }), 400, 'InvalidInput');
  await update(server, 'generic', { mapping: 'payload.missing' });
  const payload = { checks: [{ check: 'Cart is down' }] };
  expectProblem(await server.deliver(payload, generic), 400, 'InvalidInput');
  await server.drain();
  await update(server, 'generic', { mapping: 'payload.checks.map(c, {"title": c.check})' });
  const { body } = await server.send('GET', '/api/v1/dead-letters', { as: 'owner' });
  const [deadLetter] = body.items as { id: string }[];
  await server.send('POST', `/api/v1/dead-letters/${deadLetter?.id}/replay`, { as: 'owner' });
  expect((await server.deliver({ checks: [{ check: 'Web is down' }] }, generic)).status).toBe(202);
  await server.drain();
  const titles = (await server.incidents()).map(({ title }) => title);
  expect(titles).toEqual(expect.arrayContaining(['Cart is down', 'Web is down']));
});

test.each([
  ['an unknown cluster', 'prod', {}, undefined],
  ['its own workload as the cluster', 'orders-pg', {}, 'demo'],
  ["another webhook's cluster", 'staging', {}, 'staging'],
  ['a cluster that is not allowed', 'staging', { clusters: ['demo'] }, undefined],
])('chooses the cluster of an alert that names %s', async (_, cluster, settings, expected) => {
  const server = await startTestServer();
  await update(server, 'datadog', { cluster: 'staging' });
  await update(server, 'generic', settings);
  await server.deliver({ title: 'Slow', labels: { cluster, namespace: 'shop', pod: 'orders-pg-1' } }, generic);
  await server.drain();
  const incident = await server.incident();
  expect(incident.cluster).toBe(expected);
  const { bytes } = await server.send('GET', `/api/v1/incidents/${incident.id}`, { as: 'owner' });
  expect(bytes.includes('"namedCluster"')).toBe(expected === 'demo');
});
