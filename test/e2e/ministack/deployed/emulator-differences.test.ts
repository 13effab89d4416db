import { request } from 'node:http';
import {
  CreateTableCommand,
  DeleteItemCommand,
  DynamoDBClient,
  GetItemCommand,
  PutItemCommand,
} from '@aws-sdk/client-dynamodb';
import {
  CreateStateMachineCommand,
  DescribeExecutionCommand,
  SFNClient,
  StartExecutionCommand,
} from '@aws-sdk/client-sfn';
import { CreateQueueCommand, GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs';
import { expect, inject, test } from 'vitest';
import { WebSocket } from 'ws';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { account, region } from '../../../../tools/stack/up.ts';
import { drain } from '../../../support/fakes/fauxqs.ts';
import { createDeploymentClient } from './client.ts';
import { createZip } from './emulator-client.ts';
import { differences } from './emulator-differences.ts';

const deployment = createDeploymentClient(inject('deployed'));
const sfn = new SFNClient(deployment.config);
const dynamo = new DynamoDBClient(deployment.config);
const sqs = new SQSClient({ ...deployment.config, useQueueUrlAsEndpoint: false });
const waitOptions = { timeoutMs: 120_000 };

/** Each check passes while the emulator differs from AWS. When one fails, remove the entry and its workaround. */
const checks: Record<string, () => Promise<void>> = {
  'stream-failures': async () => {
    const { url, arn } = await probeQueue('probe-stream-failures');
    const table = await dynamo.send(
      new CreateTableCommand({
        TableName: 'probe-stream',
        BillingMode: 'PAY_PER_REQUEST',
        KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
        AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
        StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_IMAGE' },
      }),
    );
    // Fails every record and counts the attempts.
    await deployment.aws.createFunction('probe-stream', probeStream(deployment.outputs.AuditTableName ?? ''));
    await deployment.aws.post('lambda', '/2015-03-31/event-source-mappings', {
      FunctionName: 'probe-stream',
      EventSourceArn: table.TableDescription?.LatestStreamArn,
      StartingPosition: 'TRIM_HORIZON',
      FunctionResponseTypes: ['ReportBatchItemFailures'],
      MaximumRetryAttempts: 1,
      DestinationConfig: { OnFailure: { Destination: arn } },
    });
    const put = (pk: string) => dynamo.send(new PutItemCommand({ TableName: 'probe-stream', Item: { pk: { S: pk } } }));
    await put('first');
    await pollUntil('the first record', () => getAttemptCount('first'), waitOptions);
    await put('second');
    await pollUntil('the second record', () => getAttemptCount('second'), waitOptions);
    expect(await getAttemptCount('first'), 'the failed record is not retried').toBe(1);
    expect(await drain(sqs, url)).toEqual([]);
  },

  'machine-aliases': async () => {
    const Type = 'AWS::StepFunctions::StateMachineVersion';
    const template = {
      Resources: { V: { Type, Properties: { StateMachineArn: deployment.outputs.InvestigationArn } } },
    };
    const form = new URLSearchParams({
      Action: 'CreateStack',
      Version: '2010-05-15',
      StackName: 'probe-version',
      TemplateBody: JSON.stringify(template),
    });
    const scope = `Credential=test/20260101/${region}/cloudformation/aws4_request`;
    const authorization = `AWS4-HMAC-SHA256 ${scope}, SignedHeaders=host, Signature=0`;
    const response = await fetch(deployment.config.endpoint, {
      method: 'POST',
      body: form,
      headers: { authorization },
    });
    expect(await response.text()).toContain(`Unrecognized resource types: [${Type}]`);
  },

  layers: async () => {
    const layer = await deployment.aws.post('lambda', '/2018-10-31/layers/probe/versions', {
      Content: { ZipFile: createZip('probe.txt', Buffer.from('here')).toString('base64') },
    });
    const source = `exports.handler = async () => require('node:fs').existsSync('/opt/probe.txt');`;
    await deployment.aws.createFunction('probe-layers', source, { Layers: [layer.LayerVersionArn] });
    expect(await deployment.aws.invoke('probe-layers', {})).toEqual({ failed: false, payload: false });
  },

  permissions: async () => {
    const unknownCaller = { ...deployment.config, credentials: { accessKeyId: 'nobody', secretAccessKey: 'nothing' } };
    const input = { TableName: deployment.outputs.IncidentsTableName, Key: { pk: { S: 'a' }, sk: { S: 'b' } } };
    const read = await new DynamoDBClient(unknownCaller).send(new GetItemCommand(input));
    expect(read.$metadata.httpStatusCode).toBe(200);
  },

  'cloudfront-origin': async () => {
    const host = new URL(deployment.outputs.Url ?? '').host;
    const getStatus = (proto: string) =>
      new Promise<number | undefined>((done, fail) => {
        const headers = { host, 'x-forwarded-proto': proto };
        request(`${deployment.config.endpoint}/healthz`, { headers }, (response) => {
          response.resume();
          done(response.statusCode);
        })
          .once('error', fail)
          .end();
      });
    expect(await getStatus('http'), 'plain HTTP is rejected').toBe(403);
    expect(await getStatus('https')).toBe(502);
  },

  'missing-path': async () => {
    const pass = { Type: 'Pass', Parameters: { 'a.$': '$.not.there' }, End: true };
    expect(await runStateMachine({ StartAt: 'P', States: { P: pass } })).toMatchObject({
      status: 'SUCCEEDED',
      output: '{"a": null}',
    });
  },

  'large-output': async () => {
    const pass = { Type: 'Pass', Result: 'x'.repeat(300_000), End: true };
    expect(await runStateMachine({ StartAt: 'P', States: { P: pass } })).toMatchObject({ status: 'SUCCEEDED' });
  },

  'websocket-rejection': async () => {
    const url = await probeSocket('refuses', 'exports.handler = async () => ({ statusCode: 401 });');
    const rejected = new Promise((done) => {
      new WebSocket(url).once('unexpected-response', (_, { statusCode }) => done(statusCode)).once('error', () => {});
    });
    expect(await rejected).toBe(403);
  },

  'websocket-responses': async () => {
    const url = await probeSocket('talks', `exports.handler = async () => ({ statusCode: 200, body: 'reply' });`);
    const socket = new WebSocket(url);
    const received = new Promise((done) => socket.once('message', (data) => done(String(data))));
    socket.once('open', () => socket.send('anything'));
    expect(await received).toBe('reply');
    socket.terminate();
  },

  'audit-deletes': async () => {
    const TableName = deployment.outputs.AuditTableName;
    const Item = { pk: { S: 'probe' }, sk: { S: 'probe' } };
    await dynamo.send(new PutItemCommand({ TableName, Item }));
    const deleted = await dynamo.send(new DeleteItemCommand({ TableName, Key: Item }));
    expect(deleted.$metadata.httpStatusCode).toBe(200);
  },
};

test('every difference has a check or a reason for having none', () => {
  const expected = differences.filter((item) => item.untestedReason === undefined).map((item) => item.id);
  expect(Object.keys(checks).toSorted()).toEqual(expected.toSorted());
});

test.each(Object.keys(checks))('%s: the emulator still differs', async (id) => {
  await checks[id]?.();
});

async function probeQueue(QueueName: string): Promise<{ url: string; arn: string }> {
  const { QueueUrl: url = '' } = await sqs.send(new CreateQueueCommand({ QueueName }));
  const input = { QueueUrl: url, AttributeNames: ['QueueArn' as const] };
  return { url, arn: (await sqs.send(new GetQueueAttributesCommand(input))).Attributes?.QueueArn ?? '' };
}

/** Creates a WebSocket API with one function for `$connect` and `$default`, and returns its URL. */
async function probeSocket(name: string, code: string): Promise<string> {
  await deployment.aws.createFunction(name, code);
  const api = await deployment.aws.post('apigateway', '/v2/apis', {
    name,
    protocolType: 'WEBSOCKET',
    routeSelectionExpression: '$request.body.action',
  });
  const { integrationId } = await deployment.aws.post('apigateway', `/v2/apis/${api.apiId}/integrations`, {
    integrationType: 'AWS_PROXY',
    integrationUri: `arn:aws:lambda:${region}:${account}:function:${name}`,
  });
  for (const routeKey of ['$connect', '$default'])
    await deployment.aws.post('apigateway', `/v2/apis/${api.apiId}/routes`, {
      routeKey,
      target: `integrations/${integrationId}`,
    });
  await deployment.aws.post('apigateway', `/v2/apis/${api.apiId}/stages`, { stageName: 'probe', autoDeploy: true });
  return `${deployment.config.endpoint.replace('http', 'ws')}/_aws/execute-api/${api.apiId}/probe`;
}

let stateMachineCount = 0;
async function runStateMachine(definition: object) {
  const name = `probe-${++stateMachineCount}`;
  const machine = { name, definition: JSON.stringify(definition), roleArn: `arn:aws:iam::${account}:role/probe` };
  const { stateMachineArn } = await sfn.send(new CreateStateMachineCommand(machine));
  const { executionArn } = await sfn.send(new StartExecutionCommand({ stateMachineArn, input: '{}' }));
  return pollUntil(
    'the execution to end',
    async () => {
      const { status, output, error } = await sfn.send(new DescribeExecutionCommand({ executionArn }));
      return status === 'RUNNING' ? undefined : { status, output, error };
    },
    waitOptions,
  );
}

/** Source of a stream consumer that fails every record and counts attempts in the given table. */
const probeStream = (table: string): string => `
exports.handler = async ({ Records }) => {
  for (const { dynamodb } of Records) {
    const body = {
      TableName: ${JSON.stringify(table)},
      Key: { pk: { S: 'attempts' }, sk: { S: dynamodb.Keys.pk.S } },
      UpdateExpression: 'ADD n :one',
      ExpressionAttributeValues: { ':one': { N: '1' } },
    };
    const headers = {
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-target': 'DynamoDB_20120810.UpdateItem',
      authorization: 'AWS4-HMAC-SHA256 Credential=test/20260101/${region}/dynamodb/aws4_request, SignedHeaders=host, Signature=0',
    };
    await fetch(process.env.AWS_ENDPOINT_URL, { method: 'POST', headers, body: JSON.stringify(body) });
  }
  return { batchItemFailures: Records.map(({ dynamodb }) => ({ itemIdentifier: dynamodb.SequenceNumber })) };
};`;

async function getAttemptCount(record: string): Promise<number> {
  const Key = { pk: { S: 'attempts' }, sk: { S: record } };
  const found = await dynamo.send(new GetItemCommand({ TableName: deployment.outputs.AuditTableName, Key }));
  return Number(found.Item?.n?.N ?? 0);
}
