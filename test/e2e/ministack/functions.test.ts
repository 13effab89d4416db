import { join } from 'node:path';
import { CreateTableCommand, DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { CreateKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { CreateSecretCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { CreateStateMachineCommand, DescribeExecutionCommand, SFNClient } from '@aws-sdk/client-sfn';
import { CreateQueueCommand, SQSClient } from '@aws-sdk/client-sqs';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { getExecutionArn } from '../../../src/adapters/step-functions/workflows.ts';
import { incidentsTable } from '../../../src/adapters/store/dynamodb/table.ts';
import { createCheckedStore, initializeTable } from '../../../src/adapters/store/dynamodb/table-format.ts';
import type { Webhook } from '../../../src/contracts/alerts/webhook.ts';
import { Environment } from '../../../src/contracts/deployment/environment.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { incidentPartition, indexes, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { account, type Stack, startMiniStack } from '../../../tools/stack/up.ts';
import { drain } from '../../support/fakes/fauxqs.ts';
import { executionStatusEvent, httpEvent, sqsEvent, streamEvent } from '../../support/functions/helpers.ts';
import { issuer, readEventFixture, tenant, webhookSecret } from '../../support/functions/test-deployment.ts';
import { root } from '../../support/source-files.ts';

let stack: Stack;
let environment: Environment;
let store: Store;
const clients = () => ({ dynamo: new DynamoDBClient({}), sqs: new SQSClient({ useQueueUrlAsEndpoint: false }) });

/** Runs the real entry points, configured only through environment variables. */
beforeAll(async () => {
  stack = await startMiniStack();
  for (const [name, value] of Object.entries(stack.environment)) vi.stubEnv(name, value);
  const { dynamo, sqs } = clients();
  const table = 'incidents';
  const input = { TableName: table, ...structuredClone(incidentsTable) };
  // The SDK types require mutable arrays.
  await dynamo.send(new CreateTableCommand(input as unknown as CreateTableCommand['input']));
  await new S3Client({}).send(new CreateBucketCommand({ Bucket: 'objects' }));
  const secret = { Name: 'mendgate/webhook.prometheus', SecretString: webhookSecret };
  await new SecretsManagerClient({}).send(new CreateSecretCommand(secret));
  const createStateMachine = async (name: string): Promise<string> => {
    const definition = JSON.stringify({ StartAt: 'Only', States: { Only: { Type: 'Wait', Seconds: 50, End: true } } });
    const request = { name, definition, roleArn: `arn:aws:iam::${account}:role/machine` };
    return (await new SFNClient({}).send(new CreateStateMachineCommand(request))).stateMachineArn ?? '';
  };
  environment = Environment.parse({
    MENDGATE_TENANT: tenant,
    ACCOUNT_ID: '000000000000',
    INCIDENTS_TABLE: table,
    OBJECTS_BUCKET: 'objects',
    ALERTS_QUEUE_URL: (await sqs.send(new CreateQueueCommand({ QueueName: 'alerts' }))).QueueUrl,
    INVESTIGATION_ARN: await createStateMachine('investigation'),
    REMEDIATION_ARN: await createStateMachine('remediation'),
    ENCRYPTION_KEY_ID: (await new KMSClient({}).send(new CreateKeyCommand({}))).KeyMetadata?.KeyId,
    APPROVAL_KEY_ID: 'unused',
    AUDIT_KEY_ID: 'unused',
    SECRETS_PREFIX: 'mendgate',
    STACK_NAME: 'mendgate',
    CLUSTERS_FILE: join(root, 'test', 'fixtures', 'no-clusters.json'),
    WEBSOCKET_ENDPOINT: `${stack.endpoint}/_aws/execute-api/nobody/live`,
    UPLOADS_BUCKET: 'unused',
    KNOWLEDGE_QUEUE_URL: 'https://unused.invalid',
    CLUSTER_READER: 'unused',
    CONNECTION_TESTER: 'unused',
    RENDERER: 'unused',
    CHANNEL_QUEUE_URL: 'https://unused.invalid',
    PROBE_QUEUE_URL: 'https://unused.invalid',
    REPORTS_BUCKET: 'unused',
    LLM_QUEUE_URL: 'https://unused.invalid',
    OPENSEARCH_ENDPOINT: 'https://unused.invalid',
    OPENSEARCH_SERVICE: 'aoss',
    OPENSEARCH_REGION: 'unused',
    OPENSEARCH_INDEX_PREFIX: 'unused',
    AUDIT_TABLE: 'audit',
    ISSUER: issuer,
    CLIENT_ID: 'console',
    CLUSTER_ROLES: `arn:aws:iam::${account}:role/mendgate-us-east-1-`,
    DEFAULT_CONFIG: join(root, 'layers', 'default-config'),
  });
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  store = createCheckedStore({ client: DynamoDBDocumentClient.from(dynamo), table }, initializeTable);
  const webhook: Webhook = {
    id: 'prometheus',
    tenant,
    source: 'alertmanager',
    auth: { kind: 'bearer' },
    secret: 'webhook.prometheus',
    cluster: 'production',
  };
  await store.write([createItem(schemas.webhook, keys.webhook(webhook.id), webhook)]);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await stack.close();
});

const receive = async (body: Uint8Array) =>
  (await import('../../../functions/webhook-receiver.ts')).handler(
    httpEvent({
      routeKey: 'POST /webhooks/{source}/{webhook}',
      params: { source: 'alertmanager', webhook: 'prometheus' },
      headers: { authorization: `Bearer ${webhookSecret}`, 'content-type': 'application/json' },
      body,
    }),
  );
const consumeQueue = async () => {
  const { dynamo: _, sqs } = clients();
  const messages = await drain(sqs, environment.ALERTS_QUEUE_URL);
  const bodies = messages.map(({ body }) => body);
  const response = await (await import('../../../functions/alert-consumer.ts')).handler(sqsEvent(...bodies));
  return { bodies, response };
};
const incidents = async () => (await store.queryIndex({ list: indexes.incidents(tenant) })).items;

describe('Lambda entry points on the emulator', () => {
  let incident = '';

  test('queues a webhook delivery and opens an incident', async () => {
    expect(await receive(readEventFixture('alertmanager/minimal.json'))).toMatchObject({ statusCode: 202 });
    expect((await consumeQueue()).response).toEqual({ batchItemFailures: [] });
    const [found, ...rest] = await incidents();
    expect(rest).toEqual([]);
    incident = String(found?.body.id);
  });

  test('passes a large payload through S3', async () => {
    const { alerts, ...rest } = JSON.parse(readEventFixture('alertmanager/storm.json').toString());
    const filler = 'x'.repeat(900_000);
    const body = Buffer.from(JSON.stringify({ ...rest, alerts, commonAnnotations: { filler } }));
    expect(await receive(body)).toMatchObject({ statusCode: 202 });
    const { bodies, response } = await consumeQueue();
    expect(bodies).toEqual([expect.stringMatching(/^mendgate-object:/)]);
    expect(response).toEqual({ batchItemFailures: [] });
    expect((await incidents()).length).toBeGreaterThan(1);
  });

  test('starts one execution for a redelivered outbox row', async () => {
    const [row] = (await store.query({ pk: incidentPartition(tenant, incident), prefix: prefixes.outbox })).items;
    const Key = { pk: { S: row?.pk ?? '' }, sk: { S: row?.sk ?? '' } };
    const { dynamo } = clients();
    const image = (await dynamo.send(new GetItemCommand({ TableName: environment.INCIDENTS_TABLE, Key }))).Item;
    const { handler } = await import('../../../functions/stream-consumer.ts');
    const event = streamEvent({ eventName: 'INSERT', image: image ?? {} });
    expect(await handler(event)).toEqual({ batchItemFailures: [] });
    expect(await handler(event)).toEqual({ batchItemFailures: [] });
    const executionArn = getExecutionArn(environment.INVESTIGATION_ARN, incident);
    const { status, input } = await new SFNClient({}).send(new DescribeExecutionCommand({ executionArn }));
    expect({ status, input: JSON.parse(input ?? '') }).toMatchObject({
      status: 'RUNNING',
      input: { tenant, incident },
    });
  });

  test('does not escalate while the execution is running', async () => {
    const { handler } = await import('../../../functions/workflow-failure.ts');
    const executionArn = getExecutionArn(environment.INVESTIGATION_ARN, incident);
    const response = await handler(executionStatusEvent(executionArn, 'FAILED'));
    expect(response).toEqual({ escalated: false });
    const { handler: sweep } = await import('../../../functions/sweeper.ts');
    // In the first minute of each hour, the result also includes retention counts.
    expect(await sweep({})).toMatchObject([{ delivered: 0, escalated: 0 }]);
  });

  test('dispatches a task payload to its step', async () => {
    const { handler } = await import('../../../functions/workflow.ts');
    const now = '2026-11-24T11:50:36.000Z';
    const response = await handler({ step: 'Triage incident', tenant, incident, execution: incident, now });
    expect(response).toMatchObject({ branch: 'actionable' });
    const { handler: collect } = await import('../../../functions/cluster-reader.ts');
    const payload = { tenant, incident, execution: incident, now };
    const evidence = (await collect({ step: 'Collect evidence', ...payload })) as { clusterState: string };
    await handler({ step: 'Diagnose incident', ...payload, clusterState: evidence.clusterState });
    const stored = await store.get(keys.incident(tenant, incident));
    expect(JSON.stringify(stored), 'no cluster is configured').toMatch(/"notExamined":".*production/);
  });
});
