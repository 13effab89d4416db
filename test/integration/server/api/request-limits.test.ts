// @module-tag slow
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { DeadLetterList } from '../../../../src/contracts/api/webhooks.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { withUploadQuota } from '../../../../src/core/knowledge/ingestion/quota.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { tenant, tokenFor, webhookSecret } from '../../../support/server/test-server.ts';

const mib = 1024 * 1024;

/** Starts a request that sends `sent` of its `length` bytes and then waits. Resolves to the status. */
function startUpload(server: HttpTestServer, path: string, { length = 1000, sent = 1, token = '' }) {
  const headers = { 'content-length': length, ...(token && { authorization: `Bearer ${token}` }) };
  const request = httpRequest(server.address + path, { method: 'POST', agent: false, headers });
  onTestFinished(() => void request.destroy());
  request.on('error', () => undefined).write(Buffer.alloc(sent));
  // The server may close the connection before the client has read its answer.
  return once(request, 'response').then(
    ([response]) => (response as IncomingMessage).statusCode,
    () => 503,
  );
}

test.each([
  ['an unknown webhook', '/webhooks/alertmanager/nosuch', '', 401],
  ['a wrong secret', '/webhooks/alertmanager/alertmanager', 'wrong', 401],
  ['a Slack request without a timestamp', '/slack/default/app', '', 401],
  ['an API request without a token', '/api/v1/knowledge/uploads', '', 401],
  ['a role that is too low', '/api/v1/dead-letters/a/replay', tokenFor('vera'), 403],
])('%s is refused before its body arrives', async (_, path, token, status) => {
  expect(await startUpload(await startTestServer(), path, { token })).toBe(status);
});

test.each([
  ['anonymous senders', '/webhooks/sentry/signed', ''],
  ['authenticated senders', '/webhooks/alertmanager/alertmanager', webhookSecret],
])('%s that never finish lose their own requests, and delay no other', async (_, path, token) => {
  const server = await startTestServer();
  const signed = { id: 'signed', source: 'sentry', auth: { kind: 'signature' }, secret: webhookSecret };
  expect((await server.send('POST', '/api/v1/webhooks', { as: 'owner', body: signed })).status).toBe(201);
  const uploads = Array.from({ length: 4 }, () =>
    startUpload(server, path, { length: 10 * mib, sent: 9 * mib, token }),
  );
  expect(await Promise.race(uploads)).toBe(503);

  expect((await server.send('PUT', '/api/v1/kill-switch', { as: 'owner', body: { stopped: true } })).status).toBe(200);
  expect((await server.deliver(JSON.stringify(server.alertPayload()).padEnd(9 * mib))).status).toBe(202);
  const body = '{}'.padEnd(9 * mib);
  const headers = { 'sentry-hook-signature': createHmac('sha256', webhookSecret).update(body).digest('hex') };
  // It is read and authenticated, and then fails as a Sentry payload.
  expect((await server.send('POST', '/webhooks/sentry/signed', { body, headers })).status).toBe(400);
});

test('a large dead letter is shown in part, and is redacted by its structure', async () => {
  const server = await startTestServer();
  const env = [{ value: 'Tr0ub4dor3x', name: 'DB_PASSWORD' }];
  const body = { env, ...(server.alertPayload() as object), padding: 'login key '.repeat(200_000) };
  expect((await server.deliver(body, { headers: { 'content-type': 'text/xml' } })).status).toBe(415);
  await server.drain();
  const [letter] = DeadLetterList.parse((await server.send('GET', '/api/v1/dead-letters', { as: 'vera' })).body).items;
  const { text, truncated } = (await server.send('GET', `/api/v1/dead-letters/${letter?.id}`, { as: 'vera' })).body;
  expect({ length: String(text).length, truncated }).toEqual({ length: 64 * 1024, truncated: true });
  expect(text).toContain('DB_PASSWORD');
  expect(text).not.toContain('Tr0ub4dor3x');
});

test.each([
  ['validate-delivery', 413, /^Unreadable alerts/],
  ['parse-delivery', 202, /^Unreadable alerts/],
  ['redact-payload', 202, /^(?!Unreadable)/],
])('an alert that exceeds the limits in %s still opens an incident', async (name, status, title) => {
  const wrapPorts = (ports: Ports): Ports => ({
    ...ports,
    parser: {
      run(task, ...rest) {
        if (task.name === name) throw new MendgateError('TooLarge', 'parsing it takes too long', 'Split it.');
        return ports.parser.run(task, ...rest);
      },
    },
  });
  const server = await startTestServer({ wrapPorts });
  expect((await server.deliver(server.alertPayload())).status).toBe(status);
  await server.drain();
  expect((await server.incident()).title).toMatch(title);
  expect(server.errors).toEqual([]);
});

test('uploads count against their user and tenant until a job has parsed them or they expire', async () => {
  const server = await startTestServer();
  const hold = (user: string, bytes: number, owner = tenant) =>
    withUploadQuota(
      server.ports,
      { tenant: owner, id: user },
      { id: server.ports.ids.next(), bytes },
      async () => 'stored',
    );
  const post = (as: 'ada' | 'bob', path: string, body: unknown) =>
    server.send('POST', `/api/v1/knowledge/${path}`, { as, body });
  await hold('ada', 1023 * mib);
  const part = (await post('ada', 'uploads', Buffer.alloc(mib, 'a '))).body.id;
  expect(expectProblem(await post('ada', 'uploads', 'a'), 422, 'Unprocessable').detail).toContain(
    "user's upload quota",
  );
  expectProblem(await post('ada', 'documents', { path: 'a.md', text: 'a' }), 422, 'Unprocessable');

  await hold('owner', 1024 * mib);
  expect(expectProblem(await post('bob', 'uploads', 'a'), 422, 'Unprocessable').detail).toContain(
    "tenant's upload quota",
  );
  expect(await hold('bob', mib, 'other')).toBe('stored');

  const repeated = ['a.log', 'b.log'].map((path) => ({ path, parts: [part] }));
  expectProblem(await post('ada', 'jobs', { files: repeated }), 400, 'InvalidInput');
  await post('ada', 'jobs', { files: repeated.slice(1) });
  await server.drain();
  expect(await hold('ada', mib)).toBe('stored');
  await expect(hold('ada', mib)).rejects.toThrow('quota');
  server.advance(4 * 24 * 3600);
  expect(await hold('ada', 1024 * mib)).toBe('stored');
});
