import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { createConnectors } from '../../../src/adapters/connectors/connectors.ts';
import type { Resolver } from '../../../src/adapters/shared/outbound.ts';
import { ConnectionSpec } from '../../../src/contracts/connectors/connection.ts';
import type { Secret } from '../../../src/contracts/connectors/credential.ts';
import type {
  ConnectorOptions,
  ConnectorRequest,
  HttpRequest,
  SqlRequest,
} from '../../../src/contracts/connectors/request.ts';

type Options = Partial<ConnectorOptions>;

/** Returns shorthands for sending requests over one connection. */
export function connectTo(settings: object, secret?: Secret, resolve?: Resolver) {
  const spec = ConnectionSpec.parse({ ...settings, ...(secret && { credential: 'secret' }) });
  const scope = { tenant: 'default', projects: 'all' } as const;
  const connectors = createConnectors(
    { findConnection: async () => spec, readSecret: async () => secret ?? expect.unreachable() },
    resolve,
  );
  const run = (request: ConnectorRequest, options: Options = {}) =>
    connectors.run(scope, 'target', request, {
      readOnly: spec.readOnly,
      timeoutSeconds: 60,
      maxOutputBytes: 65_536,
      ...options,
    });
  return {
    run,
    test: () => connectors.test(scope, 'target'),
    shell: (command: string, options?: Options) => run({ type: 'shell', command }, options),
    sql: (text: string, values: SqlRequest['values'] = [], options?: Options) =>
      run({ type: 'sql', text, values }, options),
    http: (url: string, request?: Partial<HttpRequest>, options?: Options) =>
      run({ type: 'http', method: 'GET', url, headers: {}, ...request }, options),
  };
}

export const rejected = (message: RegExp) => ({ is: 'rejected', message: expect.stringMatching(message) });
export const aborted = (message: RegExp) => ({ is: 'aborted', message: expect.stringMatching(message) });

interface Received {
  method: string;
  url: string;
  headers: IncomingHttpHeaders;
  body: string;
}

/** Serves HTTP, or HTTPS, until the end of the test and records the requests. */
export async function serve(
  respond: (request: Received, response: ServerResponse) => unknown,
  tls?: { key: string; cert: string },
) {
  const requests: Received[] = [];
  const server = (tls ? createTlsServer(tls) : createServer()) as ReturnType<typeof createServer>;
  server.on('request', async (message, response) => {
    const { method = '', url = '', headers } = message;
    const request = { method, url, headers, body: await text(message) };
    requests.push(request);
    respond(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { requests, url: `${tls ? 'https' : 'http'}://localhost:${(server.address() as AddressInfo).port}` };
}
