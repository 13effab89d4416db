// @module-tag slow
import { describe, expect, test } from 'vitest';
import { createSnsTopics } from '../../../../src/adapters/queue/sns/topics.ts';
import type { Webhook } from '../../../../src/contracts/alerts/webhook.ts';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import type { DeadLetter } from '../../../../src/contracts/store/items.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { host, pemName, startFakeSns, subscription, topic } from '../../../support/fakes/fake-sns.ts';
import { expectProblem, startTestServer, type TestRequest, type TestResponse } from '../../../support/server/http.ts';
import { tenant } from '../../../support/server/test-server.ts';

const buildAlarm = (state: 'ALARM' | 'OK', overrides: object = {}) => ({
  Message: JSON.stringify({
    AlarmName: 'cart-restarts',
    AlarmArn: 'arn:aws:cloudwatch:eu-central-1:123456789012:alarm:cart-restarts',
    NewStateValue: state,
    Trigger: {
      MetricName: 'restarts',
      Dimensions: [
        { name: 'Namespace', value: 'shop' },
        { name: 'PodName', value: 'cart' },
      ],
    },
    ...overrides,
  }),
});
const messageId = (serial: number) => `26858270-545e-4848-82a2-${String(serial).padStart(12, '0')}`;

/** Starts a server with an SNS webhook and a fake SNS endpoint. */
async function startSnsServer() {
  const sns = await startFakeSns();
  let serial = 0;
  const server = await startTestServer({
    wrapPorts: (ports: Ports) => ({ ...ports, sns: createSnsTopics({ clock: ports.clock, fetch: sns.fetch }) }),
  });
  const webhook: Webhook = {
    id: 'aws-alarms',
    tenant,
    source: 'cloudwatch',
    auth: { kind: 'sns', topics: [topic] },
    secret: 'webhook.aws-alarms',
    cluster: 'demo',
  };
  await server.ports.store.write([createItem(schemas.webhook, keys.webhook(webhook.id), webhook)]);
  const message = (fields: Record<string, unknown> = {}) =>
    sns.message({ Timestamp: server.now(), MessageId: messageId(++serial), ...fields });
  return {
    ...server,
    sns,
    message,
    post(
      payload: { [field: string]: unknown },
      { path = '/webhooks/cloudwatch/aws-alarms', ...overrides }: TestRequest & { path?: string } = {},
    ) {
      return server.send('POST', path, {
        body: JSON.stringify(payload),
        ...overrides,
        headers: {
          'content-type': 'text/plain; charset=UTF-8',
          'x-amz-sns-message-type': String(payload.Type),
          ...overrides.headers,
        },
      });
    },
  };
}
type SnsTestServer = Awaited<ReturnType<typeof startSnsServer>>;

describe('CloudWatch alarms through SNS', () => {
  test('opens an incident and stores the raw message', async () => {
    const server = await startSnsServer();
    const payload = server.message(buildAlarm('ALARM'));
    const response = await server.post(payload);
    expect(response).toMatchObject({ status: 202, body: { alerts: 1, ignored: [] } });
    await server.drain();
    const { id, title, cluster, namespace, workload } = await server.incident();
    expect({ title, cluster, namespace, workload }).toEqual({
      title: 'cart-restarts',
      cluster: 'demo',
      namespace: 'shop',
      workload: 'cart',
    });
    const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' });
    const [alert] = body.alerts as { id: string; contentType: string }[];
    expect(alert?.contentType).toBe('text/plain; charset=UTF-8');
    const raw = await server.send('GET', `/api/v1/incidents/${id}/alerts/${alert?.id}/raw`, { as: 'vera' });
    expect(JSON.parse(raw.bytes.toString())).toEqual({
      ...JSON.parse(JSON.stringify(payload)),
      Signature: 'secret:redacted',
    });
  });

  test('deduplicates replayed ALARM and OK messages', async () => {
    const server = await startSnsServer();
    const firing = server.message(buildAlarm('ALARM'));
    const resolved = server.message(buildAlarm('OK'));
    for (const payload of [firing, firing, resolved, resolved]) expect((await server.post(payload)).status).toBe(202);
    await server.drain();
    const { id, alerts } = await server.incident();
    expect(alerts).toBe(1);
    const listAlertEvents = async () =>
      (await server.log(id)).map((entry) => entry.event).filter((event) => event.startsWith('alert_'));
    expect(await listAlertEvents()).toEqual(['alert_resolved']);
    // Replaying an old OK must not resolve an alarm that has fired again.
    await server.post(server.message(buildAlarm('ALARM')));
    await server.drain();
    expect(await listAlertEvents()).toEqual(['alert_resolved', 'alert_refired']);
    await server.post(resolved);
    await server.drain();
    expect(await listAlertEvents()).toEqual(['alert_resolved', 'alert_refired']);
    const { body } = await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' });
    expect((body.alerts as object[])[0]).not.toHaveProperty('resolvedAt');
  });

  test('opens an incident for an unparsable message', async () => {
    const server = await startSnsServer();
    const response = await server.post(server.message({ Message: 'Your budget is used up.' }));
    expect(expectProblem(response, 400, 'InvalidInput').detail).toMatch(/^Message: not JSON/);
    await server.drain();
    expect(await server.incident()).toMatchObject({
      status: 'escalated',
      title: 'Unreadable alerts from webhook aws-alarms',
    });
  });
});

test('creates SNS webhooks without a secret and rejects rotation', async () => {
  const server = await startSnsServer();
  const definition = { id: 'two', source: 'cloudwatch', cluster: 'demo', auth: { kind: 'sns', topics: [topic] } };
  const created = await server.send('POST', '/api/v1/webhooks', { as: 'owner', body: definition });
  expect(created).toMatchObject({ status: 201, body: { webhook: { path: '/webhooks/cloudwatch/two' }, headers: {} } });
  expect(created.body).not.toHaveProperty('secret');
  expect((await server.post(server.message(buildAlarm('ALARM')), { path: '/webhooks/cloudwatch/two' })).status).toBe(
    202,
  );
  expectProblem(await server.send('POST', '/api/v1/webhooks/two/secret', { as: 'owner' }), 422, 'Unprocessable');
  for (const topics of [[], ['alarms'], [`${topic}.fifo`], Array(21).fill(topic)])
    expectProblem(
      await server.send('POST', '/api/v1/webhooks', {
        as: 'owner',
        body: { ...definition, id: 'three', auth: { kind: 'sns', topics } },
      }),
      400,
      'InvalidInput',
    );
});

describe('subscriptions', () => {
  const path = (payload: { [field: string]: unknown }) => String(payload.SubscribeURL).slice(`https://${host}`.length);
  const listTenantEvents = async (server: SnsTestServer) =>
    (await server.log(tenantLogId)).map(({ event, actor }) => [event, actor.id]);

  test('confirms and audits a subscription to an allowed topic once', async () => {
    const server = await startSnsServer();
    const payload = server.message(subscription());
    server.sns.serve(path(payload), (_, response) => void response.end('<ConfirmSubscriptionResponse/>'));
    const response = await server.post(payload);
    expect(response).toMatchObject({
      status: 202,
      body: { alerts: 0, ignored: [{ item: 'SubscriptionConfirmation' }] },
    });
    await server.drain();
    expect((await server.post(payload)).status).toBe(202);
    expect(server.sns.requests).toEqual([`https://${host}/${pemName}`, payload.SubscribeURL]);
    expect(await listTenantEvents(server)).toEqual([['webhook_subscribed', 'aws-alarms']]);
    expect(server.rowCounts()).toMatchObject({ messages: 0 });
  });

  test('does not audit a failed confirmation and allows a retry', async () => {
    const server = await startSnsServer();
    const payload = server.message(subscription());
    let status = 503;
    server.sns.serve(path(payload), (_, response) => void response.writeHead(status).end());
    expectProblem(await server.post(payload), 503, 'Unavailable');
    status = 400;
    expectProblem(await server.post(payload), 422, 'Unprocessable');
    await server.drain();
    expect(await listTenantEvents(server)).toEqual([]);
    status = 200;
    expect((await server.post(payload)).status).toBe(202);
    await server.drain();
    expect(await listTenantEvents(server)).toEqual([['webhook_subscribed', 'aws-alarms']]);
  });

  test('opens an incident when the webhook is unsubscribed', async () => {
    const server = await startSnsServer();
    const payload = server.message({ ...subscription(), Type: 'UnsubscribeConfirmation' });
    for (let attempt = 0; attempt < 3; attempt++) expect((await server.post(payload)).status).toBe(202);
    await server.drain();
    const incident = await server.incident();
    expect(incident).toMatchObject({ status: 'escalated', alerts: 1, reason: expect.stringContaining(topic) });
    const { body } = await server.send('GET', '/api/v1/dead-letters', { as: 'vera' });
    expect((body.items as DeadLetter[]).map(({ reason }) => reason)).toEqual([
      expect.stringContaining('subscribe the webhook'),
    ]);
    expect(await listTenantEvents(server)).toEqual([['webhook_unsubscribed', 'aws-alarms']]);
    // The server must not resubscribe automatically.
    expect(server.sns.requests).toEqual([`https://${host}/${pemName}`]);
  });
});

describe('message authentication', () => {
  type Attack = (server: SnsTestServer) => {
    payload: { [field: string]: unknown };
    overrides?: TestRequest & { path?: string };
    fetchesCertificate?: true;
  };
  const other = 'arn:aws:sns:eu-central-1:999999999999:alarms';
  const attacks: Record<string, Attack> = {
    'a signed message from a disallowed topic': (server) => ({ payload: server.message({ TopicArn: other }) }),
    'the same topic in another region': (server) => ({
      payload: server.message({ TopicArn: topic.replace('eu-central-1', 'us-east-1') }),
    }),
    'a subscription to a disallowed topic': (server) => ({
      payload: server.message({ ...subscription(), TopicArn: other }),
    }),
    'a message older than one hour': (server) => {
      const payload = server.message();
      server.advance(3601);
      return { payload };
    },
    'a future timestamp': (server) => {
      const payload = server.message();
      server.advance(-301);
      return { payload };
    },
    'a mismatched message type header': (server) => ({
      payload: server.message(),
      overrides: { headers: { 'x-amz-sns-message-type': 'SubscriptionConfirmation' } },
    }),
    'raw message delivery': (server) => ({
      payload: JSON.parse(String(server.message(buildAlarm('ALARM')).Message)),
      overrides: { headers: { 'x-amz-sns-message-type': 'Notification', 'x-amz-sns-rawdelivery': 'true' } },
    }),
    'an event without a signature': (server) => ({
      payload: { source: 'aws.cloudwatch', 'detail-type': 'CloudWatch Alarm State Change' },
      overrides: { headers: { 'x-mendgate-key': 'a-secret-of-these-tests', 'content-type': 'application/json' } },
      ...(server && {}),
    }),
    'a secret instead of a signature': (server) => ({
      payload: server.message({ SignatureVersion: '3' }),
      overrides: { headers: { authorization: 'Bearer a-secret-of-these-tests' } },
    }),
    'a certificate on a non-SNS host': (server) => ({
      payload: server.message({ SigningCertURL: `https://${host}.evil.example/${pemName}` }),
    }),
    'a duplicate JSON key': (server) => ({
      payload: server.message(),
      overrides: { body: JSON.stringify(server.message()).replace('{', '{"TopicArn":"x",') },
    }),
    'a non-JSON body': (server) => ({ payload: server.message(), overrides: { body: 'Type=Notification' } }),
    'an empty body': (server) => ({ payload: server.message(), overrides: { body: '' } }),
    'a message sent to another webhook': (server) => ({
      payload: server.message(),
      overrides: { path: '/webhooks/cloudwatch/cloudwatch' },
    }),
    'a message sent to another source': (server) => ({
      payload: server.message(),
      overrides: { path: '/webhooks/alertmanager/aws-alarms' },
    }),
    'a forged signature': (server) => ({ payload: { ...server.message(), Message: '{}' }, fetchesCertificate: true }),
    'a signature of another message': (server) => ({
      payload: { ...server.message(), Signature: server.message().Signature },
      fetchesCertificate: true,
    }),
    'a forged subscription confirmation': (server) => ({
      payload: { ...server.message(subscription()), MessageId: messageId(99) },
      fetchesCertificate: true,
    }),
  };
  test.for(Object.entries(attacks))('rejects %s', async ([, attack]) => {
    const server = await startSnsServer();
    const baseline = await server.post(server.message(), { path: '/webhooks/cloudwatch/unknown' });
    const before = server.rowCounts();
    const { payload, overrides, fetchesCertificate } = attack(server);
    const response: TestResponse = await server.post(payload, overrides);
    expectProblem(response, 401, 'Unauthorized');
    expect(response.body).toEqual(baseline.body);
    expect(server.rowCounts()).toEqual(before);
    expect(server.sns.requests).toEqual(fetchesCertificate ? [`https://${host}/${pemName}`] : []);
    await server.drain();
    expect(await server.incidents()).toEqual([]);
    // A valid message is still accepted.
    expect((await server.post(server.message(buildAlarm('ALARM')))).status).toBe(202);
  });

  test('accepts messages up to one hour old', async () => {
    const server = await startSnsServer();
    const payload = server.message(buildAlarm('ALARM'));
    server.advance(3600);
    expect((await server.post(payload)).status).toBe(202);
    expect((await server.post(server.message({ ...buildAlarm('ALARM'), Timestamp: server.now() }))).status).toBe(202);
  });

  test('returns 503 if the certificate cannot be fetched, so that SNS retries', async () => {
    const server = await startSnsServer();
    let unavailable = true;
    server.sns.serve(`/${pemName}`, (_, response) =>
      unavailable ? void response.writeHead(500).end() : void response.end(server.sns.signer.pem),
    );
    const payload = server.message(buildAlarm('ALARM'));
    expectProblem(await server.post(payload), 503, 'Unavailable');
    unavailable = false;
    expect((await server.post(payload)).status).toBe(202);
  });
});
