import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiGatewayManagementApiClient } from '@aws-sdk/client-apigatewaymanagementapi';

export interface FakeApiGateway {
  client: ApiGatewayManagementApiClient;
  /** Posted frames by open connection ID. */
  connections: Map<string, string[]>;
  /** Returns this error for every request until it is cleared. */
  failWith(error: { status: number; name: string } | undefined): void;
  setUnresponsive(unresponsive: boolean): void;
  close(): Promise<void>;
}

/** Starts a fake API Gateway Management API with PostToConnection and DeleteConnection. */
export async function startFakeApiGateway(options: { requestTimeout?: number } = {}): Promise<FakeApiGateway> {
  const connections = new Map<string, string[]>();
  let failure: { status: number; name: string } | undefined;
  let unresponsive = false;
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      if (unresponsive) return;
      const respond = (status: number, name?: string) =>
        response
          .writeHead(status, { 'content-type': 'application/json', ...(name && { 'x-amzn-errortype': name }) })
          .end(name === undefined ? '' : JSON.stringify({ message: name }));
      if (failure !== undefined) return respond(failure.status, failure.name);
      const name = /^\/live\/@connections\/([^/?]+)$/.exec(request.url ?? '')?.[1];
      const connection = name === undefined ? undefined : decodeURIComponent(name);
      const received = connection === undefined ? undefined : connections.get(connection);
      if (connection === undefined || received === undefined) return respond(410, 'GoneException');
      if (request.method === 'DELETE') {
        connections.delete(connection);
        return respond(204);
      }
      received.push(Buffer.concat(chunks).toString());
      return respond(200);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const client = new ApiGatewayManagementApiClient({
    endpoint: `http://127.0.0.1:${port}/live`,
    region: 'eu-central-1',
    credentials: { accessKeyId: 'local', secretAccessKey: 'local' },
    maxAttempts: 1,
    requestHandler: { requestTimeout: options.requestTimeout ?? 10_000, throwOnRequestTimeout: true },
  });
  return {
    client,
    connections,
    failWith: (error) => {
      failure = error;
    },
    setUnresponsive: (value) => {
      unresponsive = value;
    },
    close: async () => {
      client.destroy();
      await new Promise((resolve) => {
        server.close(resolve);
        server.closeAllConnections();
      });
    },
  };
}
