import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { receiveWebhookHandlers } from '../../../src/core/routes/receive-webhook.ts';
import { openIncident } from '../../../src/core/steps/open-incident.ts';
import { sweep } from '../../../src/core/steps/sweep.ts';
import { createRouteHandler } from '../../../src/runtime/aws/handlers/http.ts';
import { createQueueHandler } from '../../../src/runtime/aws/handlers/queue.ts';
import { createScheduleHandler } from '../../../src/runtime/aws/handlers/steps.ts';
import { createStreamHandler } from '../../../src/runtime/aws/handlers/stream.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { captureLogs, httpEvent, sqsEvent, streamEvent } from '../../support/functions/helpers.ts';
import {
  createTestDeployment,
  readEventFixture,
  type TestDeployment,
  tenant,
  webhookSecret,
} from '../../support/functions/test-deployment.ts';

const encryptor = () => ({
  encrypt: async (plain: string) => plain,
  decrypt: async (ciphertext: string) => ciphertext,
});
const env = { MENDGATE_TENANT: tenant };

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'alert ingestion', () => {
  let deployment: TestDeployment;
  beforeAll(async () => {
    deployment = await createTestDeployment();
  });
  beforeEach(() => {
    captureLogs();
  });
  afterAll(async () => {
    vi.restoreAllMocks();
    await deployment.close();
  });
  const receive = (body: Uint8Array | string, authorization = `Bearer ${webhookSecret}`) =>
    createRouteHandler(
      [receiveWebhookHandlers],
      deployment.factories,
    )(
      httpEvent({
        routeKey: 'POST /webhooks/{source}/{webhook}',
        params: { source: 'alertmanager', webhook: 'prometheus' },
        headers: { authorization, 'content-type': 'application/json' },
        body,
      }),
    );
  const consume = (...bodies: string[]) =>
    createQueueHandler(openIncident, deployment.factories, env)(sqsEvent(...bodies));
  const deliver = createStreamHandler({ ...deferFactories(() => deployment.factories), encryptor });

  test('queues a webhook delivery, opens an incident and starts an execution', async () => {
    const response = await receive(readEventFixture('alertmanager/minimal.json'));
    expect(response).toMatchObject({ statusCode: 202, isBase64Encoded: false });
    expect(deployment.sent).toHaveLength(1);

    expect(await consume(...deployment.sent)).toEqual({ batchItemFailures: [] });
    const [incident, ...rest] = await deployment.incidents();
    expect(rest).toEqual([]);
    expect(incident?.body).toMatchObject({ tenant, status: 'open', cluster: 'production' });
    const id = String(incident?.body.id);

    const [row] = await deployment.outbox(id);
    expect(row?.body).toMatchObject({ kind: 'start', machine: 'investigation' });
    const image = await deployment.getStreamImage(row ?? { pk: '', sk: '' });
    const other = await deployment.getStreamImage(incident ?? { pk: '', sk: '' });
    const event = streamEvent(
      { eventName: 'INSERT', image: other },
      { eventName: 'INSERT', image },
      { eventName: 'REMOVE' },
    );
    expect(await deliver(event)).toEqual({ batchItemFailures: [] });
    expect(deployment.started).toEqual([
      ['investigation', id, { tenant, incident: id, groupWaitSeconds: expect.any(Number) }],
    ]);
    expect(await deployment.outbox(id), 'the delivered row is removed').toEqual([]);

    // Streams deliver at least once.
    expect(await deliver(event)).toEqual({ batchItemFailures: [] });
    expect(deployment.started).toHaveLength(1);
  });

  test('deduplicates redelivered messages', async () => {
    const before = (await deployment.incidents()).length;
    expect(await consume(...deployment.sent, ...deployment.sent)).toEqual({ batchItemFailures: [] });
    expect(await deployment.incidents()).toHaveLength(before);
  });

  test('returns 401 and queues nothing for a wrong secret', async () => {
    const before = deployment.sent.length;
    const response = await receive(readEventFixture('alertmanager/minimal.json'), 'Bearer wrong-secret');
    expect(response.statusCode).toBe(401);
    expect(response.headers['content-type']).toBe('application/problem+json');
    expect(deployment.sent).toHaveLength(before);
  });

  test('returns 400 and opens an incident for an unreadable payload', async () => {
    const before = deployment.sent.length;
    const response = await receive('{"alerts": 5}');
    expect(response.statusCode).toBe(400);
    expect(JSON.parse(response.body)).toMatchObject({
      title: 'InvalidInput',
      detail: expect.stringContaining('alerts'),
    });
    expect(await consume(...deployment.sent.slice(before))).toEqual({ batchItemFailures: [] });
    const titles = (await deployment.incidents()).map(({ body }) => body.title);
    expect(titles).toContain('Unreadable alerts from webhook prometheus');
  });

  test('returns 413 for an oversized body in either encoding', async () => {
    expect((await receive(Buffer.alloc(10 * 1024 * 1024 + 1, ' '))).statusCode).toBe(413);
    expect((await receive(' '.repeat(10 * 1024 * 1024 + 1))).statusCode).toBe(413);
  });

  test('reports only the poison messages in a batch', async () => {
    const [valid = ''] = deployment.sent;
    const missingReference = `mendgate-object:${'0'.repeat(64)}`;
    expect(await consume('not JSON', valid, '{"delivery":1}', missingReference)).toEqual({
      batchItemFailures: [
        { itemIdentifier: 'message-0' },
        { itemIdentifier: 'message-2' },
        { itemIdentifier: 'message-3' },
      ],
    });
  });

  test('loads a large delivery from object storage', async () => {
    const [valid = ''] = deployment.sent;
    const sha256 = await deployment.factories.objects().put(Buffer.from(JSON.stringify(valid)));
    expect(await consume(`mendgate-object:${sha256}`)).toEqual({ batchItemFailures: [] });
  });

  test('fails the invocation for an unexpected event type', async () => {
    await expect(
      createQueueHandler(openIncident, deployment.factories)({ Records: [{ body: 1 }] }),
    ).rejects.toMatchObject({
      name: 'InvalidInput',
    });
    await expect(deliver({})).rejects.toMatchObject({ name: 'InvalidInput' });
  });

  test('failed rows are reported and do not block the rest of the batch', async () => {
    await consume(...deployment.sent);
    await receive(readEventFixture('alertmanager/grouped.json'));
    await consume(deployment.sent.at(-1) ?? '');
    const rows = (
      await Promise.all((await deployment.incidents()).map(({ body }) => deployment.outbox(String(body.id))))
    ).flat();
    expect(rows.length).toBeGreaterThan(0);
    const images = await Promise.all(rows.map((row) => deployment.getStreamImage(row)));
    const broken = { ...images[0], body: { S: '{}' } };
    const before = deployment.started.length;
    const event = streamEvent(...[broken, broken, ...images].map((image) => ({ eventName: 'INSERT', image })));
    expect(await deliver(event)).toEqual({
      batchItemFailures: event.Records.slice(0, 2).map(({ dynamodb }) => ({ itemIdentifier: dynamodb.SequenceNumber })),
    });
    expect(deployment.started.length - before).toBe(rows.filter(({ body }) => body.kind === 'start').length);
  });

  test("sweeps the deployment's tenant", async () => {
    const later = { now: () => new Date(Date.now() + 3_600_000).toISOString() };
    const result = await createScheduleHandler(
      sweep,
      { ...deployment.factories, clock: () => later, encryptor },
      env,
    )({});
    expect(result[0]?.escalated).toBeGreaterThan(0);
    await expect(createScheduleHandler(sweep, { ...deployment.factories, encryptor }, {})({})).rejects.toMatchObject({
      name: 'Unprocessable',
      message: expect.stringContaining('MENDGATE_TENANT'),
    });
  });
});

/** Defers port lookup until `beforeAll` has created the deployment. */
function deferFactories(factories: () => TestDeployment['factories']) {
  const rest = [
    'clock',
    'settings',
    'secrets',
    'site',
    'email',
    'websockets',
    'audit',
    'uploads',
    'knowledgeJobs',
    'channelJobs',
    'llmJobs',
    'checkJobs',
  ] as const;
  return {
    store: () => factories().store(),
    workflows: () => factories().workflows(),
    ...(Object.fromEntries(rest.map((name) => [name, () => factories()[name]()])) as Pick<
      TestDeployment['factories'],
      (typeof rest)[number]
    >),
  };
}

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'same-account CloudWatch alarms', () => {
  test('opens one incident for a redelivered state change', async () => {
    const deployment = await createTestDeployment();
    onTestFinished(() => deployment.close());
    const consume = (...bodies: string[]) =>
      createQueueHandler(openIncident, deployment.factories, env)(sqsEvent(...bodies));
    const event = new TextDecoder().decode(readEventFixture('cloudwatch/alarm.json'));
    expect(await consume(event, event)).toEqual({ batchItemFailures: [] });
    const after = await deployment.incidents();
    expect(after).toMatchObject([{ body: { source: 'cloudwatch', webhook: 'cloudwatch', tenant } }]);
  });
});
