import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { createApiGatewayConnections } from '../../../src/adapters/websocket/api-gateway.ts';
import { createSocketRegistry } from '../../../src/adapters/websocket/local.ts';
import { websockets as deployedWebSockets } from '../../../src/runtime/aws/ports/notifications.ts';
import { startFakeApiGateway } from '../../support/fakes/fake-api-gateway.ts';
import {
  type EventStreamFixture,
  eventStreamContract,
  type TestClient,
} from '../../support/port-contracts/event-stream-contract.ts';
import { catchErrorCode } from '../../support/port-contracts/fixtures.ts';

const clock = { now: () => new Date().toISOString() };

eventStreamContract('event stream on local WebSockets', async (): Promise<EventStreamFixture> => {
  const sockets = createSocketRegistry({ clock });
  const server = createServer();
  const webSocketServer = new WebSocketServer({ server });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  webSocketServer.on('connection', (socket, { url = '' }) => {
    const connection = url.slice(1);
    sockets.register(connection, socket);
    socket.on('close', () => sockets.unregister(connection));
  });
  return {
    stream: sockets,
    async connect(): Promise<TestClient> {
      const connection = randomUUID();
      const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}/${connection}`);
      const received: string[] = [];
      client.on('message', (data) => void received.push(String(data)));
      await new Promise((resolve) => client.once('open', resolve));
      const disconnect = () =>
        new Promise<void>((resolve) => {
          client.once('close', () => resolve());
          client.close();
        });
      return { connection, received, isClosed: () => client.readyState === WebSocket.CLOSED, disconnect };
    },
    async close() {
      for (const socket of webSocketServer.clients) socket.terminate();
      await new Promise((resolve) => server.close(resolve));
    },
  };
});

eventStreamContract('event stream on API Gateway', async (): Promise<EventStreamFixture> => {
  const endpoint = await startFakeApiGateway();
  return {
    stream: createApiGatewayConnections(endpoint),
    async connect(): Promise<TestClient> {
      const connection = `${Buffer.from(randomUUID()).toString('base64').slice(0, 15)}=`;
      const received: string[] = [];
      endpoint.connections.set(connection, received);
      return {
        connection,
        received,
        isClosed: () => !endpoint.connections.has(connection),
        disconnect: async () => void endpoint.connections.delete(connection),
      };
    },
    close: endpoint.close,
  };
});

describe('API Gateway adapter', () => {
  const setup = async (options?: { requestTimeout: number }) => {
    const endpoint = await startFakeApiGateway(options);
    onTestFinished(endpoint.close);
    endpoint.connections.set('c', []);
    return { endpoint, stream: createApiGatewayConnections(endpoint) };
  };

  test.each([
    ['Unavailable', 403, 'ForbiddenException'],
    ['Throttled', 429, 'LimitExceededException'],
    ['Unavailable', 500, 'InternalServerErrorException'],
    ['Unavailable', 503, 'ServiceUnavailable'],
  ])('push and close throw %s on HTTP %i %s', async (code, status, name) => {
    const { endpoint, stream } = await setup();
    endpoint.failWith({ status, name });
    expect(await catchErrorCode(stream.push('c', '{}'))).toBe(code);
    expect(await catchErrorCode(stream.close('c'))).toBe(code);
  });

  test('reports a malformed connection ID as gone', async () => {
    const { endpoint, stream } = await setup();
    endpoint.failWith({ status: 400, name: 'BadRequestException' });
    expect(await stream.push('c', '{}')).toBe('gone');
    await stream.close('c');
  });

  test('throws Unavailable on a timeout or refused connection', async () => {
    const { endpoint, stream } = await setup({ requestTimeout: 50 });
    endpoint.setUnresponsive(true);
    expect(await catchErrorCode(stream.push('c', '{}'))).toBe('Unavailable');
    await endpoint.close();
    expect(await catchErrorCode(stream.push('c', '{}'))).toBe('Unavailable');
  });

  test('posts to the endpoint configured for the deployment', async () => {
    const { endpoint } = await setup();
    const url = String(
      await endpoint.client.config.endpoint?.().then(({ hostname, port, path }) => `http://${hostname}:${port}${path}`),
    );
    for (const [name, value] of Object.entries({
      AWS_ACCESS_KEY_ID: 'local',
      AWS_SECRET_ACCESS_KEY: 'local',
      AWS_REGION: 'eu-central-1',
    }))
      vi.stubEnv(name, value);
    const stream = deployedWebSockets((() => url) as Parameters<typeof deployedWebSockets>[0]);
    expect(await stream.push('c', '{"seq":1}')).toBe('sent');
    expect(await stream.push('d', '{}')).toBe('gone');
    expect(endpoint.connections.get('c')).toEqual(['{"seq":1}']);
  });
});
