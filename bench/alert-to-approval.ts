import { setTimeout as wait } from 'node:timers/promises';
import { createDeploymentClient } from '../test/e2e/ministack/deployed/client.ts';
import { startDeployment } from '../test/e2e/ministack/deployed/deploy.ts';
import { createEmulatorClient } from '../test/e2e/ministack/deployed/emulator-client.ts';
import { faults } from '../test/support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault } from '../test/support/cluster/helpers.ts';
import { account, region } from '../tools/stack/up.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { pollUntil } from './support/process.ts';

const table = 'bare';
const baselineTimeoutMs = 30_000;

/**
 * Deploys a minimal pipeline on the emulator: HTTP API, Lambda, SQS, Lambda, DynamoDB.
 *
 * @returns A function that sends one request and waits until its item is readable.
 */
async function deployBaselinePipeline(endpoint: string): Promise<(id: string) => Promise<void>> {
  const aws = createEmulatorClient(endpoint);
  const dynamo = (action: string, input: object) => aws.call('dynamodb', `DynamoDB_20120810.${action}`, input);
  await dynamo('CreateTable', {
    TableName: table,
    BillingMode: 'PAY_PER_REQUEST',
    KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
    AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
  });
  const { QueueUrl } = await aws.call('sqs', 'AmazonSQS.CreateQueue', { QueueName: table });
  const sendCode = renderServiceCall(
    'sqs',
    'AmazonSQS.SendMessage',
    `{ QueueUrl: '${QueueUrl}', MessageBody: event.body }`,
  );
  await aws.createFunction(
    'bare-receive',
    `exports.handler = async (event) => { ${sendCode} return { statusCode: 202 }; };`,
  );
  const putCode = renderServiceCall(
    'dynamodb',
    'DynamoDB_20120810.PutItem',
    `{ TableName: '${table}', Item: { pk: { S: body } } }`,
  );
  await aws.createFunction(
    'bare-write',
    `exports.handler = async ({ Records }) => { for (const { body } of Records) { ${putCode} } };`,
  );
  const arn = (service: string, name: string) => `arn:aws:${service}:${region}:${account}:${name}`;
  await aws.post('lambda', '/2015-03-31/event-source-mappings', {
    FunctionName: 'bare-write',
    EventSourceArn: arn('sqs', table),
  });
  const api = await aws.post('apigateway', '/v2/apis', { name: table, protocolType: 'HTTP' });
  const integration = await aws.post('apigateway', `/v2/apis/${api.apiId}/integrations`, {
    integrationType: 'AWS_PROXY',
    integrationUri: arn('lambda', 'function:bare-receive'),
    payloadFormatVersion: '2.0',
  });
  const target = `integrations/${integration.integrationId}`;
  await aws.post('apigateway', `/v2/apis/${api.apiId}/routes`, { routeKey: 'POST /', target });
  await aws.post('apigateway', `/v2/apis/${api.apiId}/stages`, { stageName: '$default', autoDeploy: true });
  return async (id) => {
    const { status } = await fetch(`${endpoint}/_aws/execute-api/${api.apiId}/$default/`, { method: 'POST', body: id });
    if (status !== 202) throw new Error(`The baseline pipeline returned status ${status}`);
    const getItem = async () =>
      (await dynamo('GetItem', { TableName: table, Key: { pk: { S: id } } })).Item as object | undefined;
    await pollUntil(`the item ${id}`, getItem, { timeoutMs: baselineTimeoutMs, intervalMs: 25 });
  };
}

/** Returns JavaScript source that calls an emulator service. `input` is a source expression. */
const renderServiceCall = (service: string, target: string, input: string): string => `
  await fetch(process.env.AWS_ENDPOINT_URL, {
    method: 'POST',
    headers: {
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-target': '${target}',
      authorization: 'AWS4-HMAC-SHA256 Credential=test/20260101/${region}/${service}/aws4_request, SignedHeaders=host, Signature=0',
    },
    body: JSON.stringify(${input}),
  });`;

const runs = 5;
const timeoutMs = 60_000;

/**
 * Measures the time from a webhook POST to its approval request, on the AWS emulator with a real control plane. Each
 * run uses a separate broken workload. The first run absorbs cold starts and is discarded.
 */
export async function benchmarkAlertToApproval(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const { deployed, close } = await startDeployment({ workflow: { groupWaitSeconds: 0 } });
  try {
    const deployment = createDeploymentClient(deployed);
    const sendAlert = await deployment.createWebhook('bench');
    const token = await deployment.createUser('bench-viewer', 'viewer');
    const runBaseline = await deployBaselinePipeline(deployed.endpoint);
    const namespaces = Array.from({ length: runs + 1 }, (_, run) => `bench-${run}`);
    await Promise.all(namespaces.map((namespace) => deployWithFault(deployment.admin, namespace, faults.pull, 'cart')));
    const values: number[] = [];
    const baseline: number[] = [];
    for (const namespace of namespaces) {
      baseline.push(await measureMs(() => runBaseline(namespace)));
      values.push(
        await measureMs(async () => {
          const { status } = await sendAlert(buildAlertPayload(namespace, 'cart'));
          if (status !== 202) throw new Error(`The webhook returned status ${status}`);
          const findApprovalRequest = async () => {
            const { items } = await deployment.get<{ items: { plan: { target: { namespace?: string } } }[] }>(
              '/api/v1/approvals',
              token,
            );
            return items.find((approvalRequest) => approvalRequest.plan.target.namespace === namespace);
          };
          await pollUntil(`an approval request in ${namespace}`, findApprovalRequest, { timeoutMs, intervalMs: 25 });
        }),
      );
      // Let background work finish before the next run.
      await wait(1000);
    }
    return [
      createMeasurement({
        id: 'alert-to-approval',
        description: 'alert to approval request, AWS emulator',
        unit: 'ms',
        values: values.slice(1),
        baseline: { description: 'HTTP API, SQS, Lambda and DynamoDB only', values: baseline.slice(1) },
        load,
        notes: [
          'two executions, eight Task states and two stream deliveries; group wait is 0 s instead of 20 s',
          'the emulator adds 150 ms per execution and polls queues and streams',
        ],
      }),
    ];
  } finally {
    await close();
  }
}

async function measureMs(work: () => Promise<unknown>): Promise<number> {
  const startTime = performance.now();
  await work();
  return performance.now() - startTime;
}
