import { ApiGatewayManagementApiClient } from '@aws-sdk/client-apigatewaymanagementapi';
import { afterAll, beforeAll } from 'vitest';
import { WebSocket } from 'ws';
import { createApiGatewayConnections } from '../../../src/adapters/websocket/api-gateway.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { region, type Stack, startMiniStack } from '../../../tools/stack/up.ts';
import { eventStreamContract, type TestClient } from '../../support/port-contracts/event-stream-contract.ts';

/** A WebSocket API whose `$default` route returns the caller's connection ID. */
const template = {
  Resources: {
    Echo: {
      Type: 'AWS::Lambda::Function',
      Properties: {
        FunctionName: 'echo',
        Runtime: 'nodejs24.x',
        Handler: 'index.handler',
        Role: 'arn:aws:iam::000000000000:role/echo',
        Code: {
          ZipFile:
            'exports.handler = async (event) => ({ statusCode: 200, body: `connection:${event.requestContext.connectionId}` });',
        },
      },
    },
    Api: {
      Type: 'AWS::ApiGatewayV2::Api',
      Properties: { Name: 'websocket', ProtocolType: 'WEBSOCKET', RouteSelectionExpression: '$request.body.action' },
    },
    Integration: {
      Type: 'AWS::ApiGatewayV2::Integration',
      Properties: {
        ApiId: { Ref: 'Api' },
        IntegrationType: 'AWS_PROXY',
        IntegrationUri: {
          'Fn::Sub': 'arn:aws:apigateway:${AWS::Region}:lambda:path/2015-03-31/functions/${Echo.Arn}/invocations',
        },
      },
    },
    Default: {
      Type: 'AWS::ApiGatewayV2::Route',
      Properties: {
        ApiId: { Ref: 'Api' },
        RouteKey: '$default',
        Target: { 'Fn::Join': ['/', ['integrations', { Ref: 'Integration' }]] },
      },
    },
    Stage: {
      Type: 'AWS::ApiGatewayV2::Stage',
      Properties: { ApiId: { Ref: 'Api' }, StageName: 'live', AutoDeploy: true },
    },
  },
  Outputs: { ApiId: { Value: { Ref: 'Api' } } },
};

let stack: Stack;
let stagePath: string;
beforeAll(async () => {
  stack = await startMiniStack();
  await cloudFormation({ Action: 'CreateStack', StackName: 'websocket', TemplateBody: JSON.stringify(template) });
  const api = await pollUntil(
    'the API',
    async () =>
      /<OutputValue>(\w+)</.exec(await cloudFormation({ Action: 'DescribeStacks', StackName: 'websocket' }))?.[1],
    { timeoutMs: 120_000 },
  );
  stagePath = `/_aws/execute-api/${api}/live`;
});
afterAll(() => stack.close());

async function cloudFormation(params: Record<string, string>): Promise<string> {
  const response = await fetch(stack.endpoint, {
    method: 'POST',
    headers: {
      authorization: `AWS4-HMAC-SHA256 Credential=test/20260101/${region}/cloudformation/aws4_request, SignedHeaders=host, Signature=0`,
    },
    body: new URLSearchParams({ ...params, Version: '2010-05-15' }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${params.Action}: ${response.status} ${text}`);
  return text;
}

eventStreamContract('API Gateway WebSocket adapter', async () => {
  const client = new ApiGatewayManagementApiClient({
    endpoint: stack.endpoint + stagePath,
    region,
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  });
  const sockets: WebSocket[] = [];
  return {
    stream: createApiGatewayConnections({ client }),
    async connect(): Promise<TestClient> {
      const socket = new WebSocket(stack.endpoint.replace('http', 'ws') + stagePath);
      sockets.push(socket);
      const received: string[] = [];
      const connectionId = new Promise<string>((resolve) => {
        socket.on('message', (data) => {
          const name = /^connection:(.+)$/.exec(String(data))?.[1];
          if (name === undefined) received.push(String(data));
          else resolve(name);
        });
      });
      await new Promise((resolve, reject) => {
        socket.once('open', resolve);
        socket.once('error', reject);
      });
      socket.send('get-connection-id');
      const disconnect = () =>
        new Promise<void>((resolve) => {
          socket.once('close', () => resolve());
          socket.close();
        });
      return {
        connection: await connectionId,
        received,
        isClosed: () => socket.readyState === WebSocket.CLOSED,
        disconnect,
      };
    },
    async close() {
      for (const socket of sockets) socket.terminate();
      client.destroy();
    },
  };
});
