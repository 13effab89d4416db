import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { webhookSecret } from '../../../support/server/test-server.ts';

/** Writes a request directly to a TCP socket and returns the raw response. */
async function sendRawRequest(
  server: HttpTestServer,
  headers: readonly string[],
  chunks: readonly string[],
): Promise<string> {
  const socket = connect(Number(new URL(server.address).port), '127.0.0.1');
  await once(socket, 'connect');
  const lines = ['POST /webhooks/alertmanager/alertmanager HTTP/1.1', 'host: 127.0.0.1', ...headers, '', ''];
  socket.write(lines.join('\r\n'));
  for (const chunk of chunks) await new Promise((resolve) => socket.write(chunk, resolve));
  socket.end();
  return text(socket);
}

const jsonHeader = 'content-type: application/json';
const authHeader = (value: string) => `authorization: Bearer ${value}`;

test('reassembles a body that is sent one character at a time', async () => {
  const server = await startTestServer();
  const body = JSON.stringify(server.alertPayload());
  const headers = [
    jsonHeader,
    authHeader(webhookSecret),
    'connection: close',
    `content-length: ${Buffer.byteLength(body)}`,
  ];
  expect(await sendRawRequest(server, headers, [...body])).toMatch(/^HTTP\/1.1 202 /);
  expect(server.rowCounts()).toMatchObject({ messages: 1 });
});

test('stores nothing and logs no error if the client disconnects mid-body', async () => {
  const server = await startTestServer();
  const before = server.rowCounts();
  await sendRawRequest(server, [jsonHeader, authHeader(webhookSecret), 'content-length: 1000'], ['{"alerts":']);
  // The aborted request has been handled by the time this one completes.
  expect((await server.deliver(server.alertPayload())).status).toBe(202);
  expect(server.rowCounts()).toEqual({ ...before, messages: 1 });
  expect(server.errors).toEqual([]);
});

test.for([
  [webhookSecret, 'another'],
  ['another', webhookSecret],
])('rejects duplicate Authorization headers (%s, %s)', async (secrets) => {
  const server = await startTestServer();
  const before = server.rowCounts();
  const headers = [jsonHeader, ...secrets.map(authHeader), 'connection: close', 'content-length: 2'];
  expect(await sendRawRequest(server, headers, ['{}'])).toMatch(/^HTTP\/1.1 401 /);
  expect(server.rowCounts()).toEqual(before);
});

test('rejects an oversized chunked body before it ends', async () => {
  const server = await startTestServer();
  const before = server.rowCounts();
  const headers = [jsonHeader, authHeader(webhookSecret), 'transfer-encoding: chunked'];
  const chunk = `10000\r\n${' '.repeat(0x10000)}\r\n`;
  expect(await sendRawRequest(server, headers, Array(161).fill(chunk))).toMatch(/^HTTP\/1.1 413 /);
  expect(server.rowCounts()).toEqual({ ...before, messages: 1 });
});
