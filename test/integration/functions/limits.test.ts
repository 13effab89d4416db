import { rmSync } from 'node:fs';
import { CreateTableCommand } from '@aws-sdk/client-dynamodb';
import { ReceiveMessageCommand, SendMessageCommand } from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { scheduleRetry } from '../../../src/adapters/queue/sqs/retry.ts';
import { currentUserHandlers } from '../../../src/core/routes/users.ts';
import { openIncident } from '../../../src/core/steps/open-incident.ts';
import { createRouteHandler } from '../../../src/runtime/aws/handlers/http.ts';
import { createQueueHandler } from '../../../src/runtime/aws/handlers/queue.ts';
import { createEnvironmentReader } from '../../../src/runtime/aws/ports/factory.ts';
import { getWebhookQuota } from '../../../src/runtime/aws/rate-limit.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { startSqs } from '../../support/fakes/fauxqs.ts';
import { captureLogs, httpEvent } from '../../support/functions/helpers.ts';
import { createTestDeployment, issuer, type TestDeployment } from '../../support/functions/test-deployment.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';

describe.skipIf(dynoxideSkipReason !== undefined)('functions under load', () => {
  let deployment: TestDeployment;
  let config: string;
  beforeAll(async () => {
    deployment = await createTestDeployment();
    config = writeFastConfig({ workflow: { requestsPerMinute: { user: 10, webhook: 10 } } });
    for (const user of ['ada', 'bob']) await deployment.addUser(user, 'viewer');
    await deployment.dynamo.client.send(
      new CreateTableCommand({
        TableName: 'counts',
        BillingMode: 'PAY_PER_REQUEST',
        KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
        AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
      }),
    );
    vi.setSystemTime('2026-11-24T11:50:36Z');
  });
  afterAll(async () => {
    vi.useRealTimers();
    vi.unstubAllEnvs();
    rmSync(config, { recursive: true });
    await deployment.close();
  });

  async function setUpEnvironment(table = 'counts') {
    const { client, table: INCIDENTS_TABLE } = deployment.dynamo;
    vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${(await client.config.endpoint?.())?.port}`);
    for (const name of ['AWS_REGION', 'AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) vi.stubEnv(name, 'local');
    vi.stubEnv('AWS_PROFILE', undefined);
    return { INCIDENTS_TABLE, REQUEST_COUNTS_TABLE: table, DEFAULT_CONFIG: config };
  }

  async function callNewInstance(sub: string, table?: string) {
    const env = await setUpEnvironment(table);
    const handler = createRouteHandler([currentUserHandlers], deployment.factories, env);
    return handler(httpEvent({ routeKey: 'GET /api/v1/me', claims: { iss: issuer, sub } }));
  }

  test("instances share a caller's rate limit, and other callers are unaffected", async () => {
    for (let n = 0; n < 10; n++) expect((await callNewInstance('ada')).statusCode).toBe(200);
    expect(await callNewInstance('ada')).toMatchObject({ statusCode: 429, headers: { 'retry-after': '24' } });
    expect((await callNewInstance('bob')).statusCode).toBe(200);
  });

  test("instances share a webhook's quota, and only one reports that it is used up", async () => {
    const env = await setUpEnvironment();
    const charge = (id: string, mebibytes: number) =>
      getWebhookQuota(createEnvironmentReader(env))(
        { id, revision: 1 },
        { bytes: mebibytes * 1024 ** 2, subjects: [] },
      );
    expect(await charge('noisy', 600)).toBeUndefined();
    expect(await charge('noisy', 600)).toMatchObject({ shouldReport: true });
    expect(await charge('noisy', 600)).toMatchObject({ shouldReport: false });
    expect(await charge('noisy', 400)).toBeUndefined();
    expect(await charge('quiet', 600)).toBeUndefined();
  });

  test('serves requests while they cannot be counted', async () => {
    captureLogs();
    expect((await callNewInstance('ada', 'absent')).statusCode).toBe(200);
  });

  test('a failed alert does not wait for the visibility timeout', async () => {
    captureLogs();
    const { client, url: QueueUrl, drain, close } = await startSqs();
    onTestFinished(close);
    const body = JSON.stringify({ id: 'a', source: 'aws.cloudwatch', time: '', 'detail-type': '' });
    await client.send(new SendMessageCommand({ QueueUrl, MessageBody: body }));
    const { Messages } = await client.send(new ReceiveMessageCommand({ QueueUrl, VisibilityTimeout: 1800 }));
    const record = {
      messageId: 'a',
      body,
      receiptHandle: Messages?.[0]?.ReceiptHandle,
      eventSourceARN: `arn:aws:sqs:eu-central-1${new URL(QueueUrl).pathname.replaceAll('/', ':')}`,
      attributes: { ApproximateReceiveCount: '1' },
    };
    // The missing environment makes the attempt fail.
    const handler = createQueueHandler(openIncident, deployment.factories, {}, (item) => scheduleRetry(client, item));
    expect((await handler({ Records: [record] })).batchItemFailures).toHaveLength(1);
    expect(await drain()).toEqual([]);
    vi.setSystemTime(Date.now() + 16_000);
    expect(await drain()).toHaveLength(1);
  });
});
