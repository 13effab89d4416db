import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { DeadLetter } from '../../../../src/contracts/store/items.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { expectProblem, type HttpTestServer, startTestServer, type TestRequest } from '../../../support/server/http.ts';
import { webhookSecret } from '../../../support/server/test-server.ts';

const prepareReplay = async (server: HttpTestServer) => {
  await server.deliver('{"alerts": [');
  await server.drain();
  const { body } = await server.send('GET', '/api/v1/dead-letters', { as: 'owner' });
  const [deadLetter] = body.items as DeadLetter[];
  const path = `/api/v1/dead-letters/${deadLetter?.id}/replay`;
  const payload = server.alertPayload();
  return (key: string | undefined, request: TestRequest = {}) =>
    server.send('POST', path, {
      as: 'owner',
      body: payload,
      ...request,
      headers: { ...(key !== undefined && { 'idempotency-key': key }), ...request.headers },
    });
};
const queueDepth = (server: HttpTestServer) => server.rowCounts().messages;

describe('Idempotency-Key', () => {
  test('runs the request once and replays the response', async () => {
    const server = await startTestServer();
    const replay = await prepareReplay(server);
    const first = await replay('one-click');
    expect(first.status).toBe(202);
    const retry = await replay('one-click');
    expect({ status: retry.status, body: retry.body }).toEqual({ status: 202, body: first.body });
    expect(queueDepth(server)).toBe(1);
    // A missing or different key runs the request again.
    expect((await replay(undefined)).body.delivery).not.toBe(first.body.delivery);
    expect((await replay('another-click')).body.delivery).not.toBe(first.body.delivery);
    expect(queueDepth(server)).toBe(3);
  });

  test('runs only one of several concurrent requests', async () => {
    const server = await startTestServer();
    const replay = await prepareReplay(server);
    const responses = await Promise.all(Array.from({ length: 8 }, () => replay('one-click')));
    const done = responses.filter(({ status }) => status === 202);
    expect(new Set(done.map(({ body }) => body.delivery)).size).toBe(1);
    for (const response of responses.filter(({ status }) => status !== 202)) expectProblem(response, 503, 'Contended');
    expect(queueDepth(server)).toBe(1);
  });

  test('releases the key after a validation error', async () => {
    const server = await startTestServer();
    const replay = await prepareReplay(server);
    const before = server.rowCounts();
    expectProblem(await replay('one-click', { body: '{"alerts": [' }), 400, 'InvalidInput');
    expect(server.rowCounts()).toEqual(before);
    expect((await replay('one-click')).status).toBe(202);
  });

  test('rejects reuse of a key with a different body', async () => {
    const server = await startTestServer();
    const replay = await prepareReplay(server);
    await replay('one-click');
    expectProblem(await replay('one-click', { body: { alerts: [] } }), 422, 'Unprocessable');
    expect(queueDepth(server)).toBe(1);
  });

  test('expires the key after 24 hours', async () => {
    const server = await startTestServer();
    const replay = await prepareReplay(server);
    const first = await replay('one-click');
    server.advance(24 * 3600 - 1);
    expect((await replay('one-click')).body).toEqual(first.body);
    server.advance(1);
    expect((await replay('one-click')).body.delivery).not.toBe(first.body.delivery);
  });

  test.for(['', ' ', 'two words', 'x'.repeat(256), 'schlüssel'])('rejects the key %j', async (key) => {
    const server = await startTestServer();
    const replay = await prepareReplay(server);
    const response = await replay(key);
    expect(expectProblem(response, 400, 'InvalidInput').detail).toContain('Idempotency-Key');
    expect(queueDepth(server)).toBe(0);
  });

  test('does not rerun a request whose outcome is unknown', async () => {
    let crashing = false;
    const wrapPorts = (ports: Ports): Ports => ({
      ...ports,
      store: {
        ...ports.store,
        // Crash after the side effect but before the response is stored.
        write: async (writes) => {
          const done = writes.some((write) => 'put' in write && write.put.type === 'IDEM' && write.when !== 'absent');
          if (crashing && (done || writes.some((write) => 'remove' in write))) throw new Error('simulated crash');
          return ports.store.write(writes);
        },
      },
    });
    const server = await startTestServer({ wrapPorts });
    const replay = await prepareReplay(server);
    crashing = true;
    expectProblem(await replay('one-click'), 500, 'Internal');
    crashing = false;
    expect(queueDepth(server)).toBe(1);
    expectProblem(await replay('one-click'), 503, 'Contended');
    server.advance(60);
    const later = expectProblem(await replay('one-click'), 409, 'Conflict');
    expect(later.detail).toContain('result is unknown');
    expect(queueDepth(server)).toBe(1);
    expect((await replay('a-new-key')).status).toBe(202);
  });
});

test('does not repeat a secret rotation whose outcome is unknown', async () => {
  let loseResponse = true;
  const wrapPorts = (ports: Ports): Ports => ({
    ...ports,
    secretWriter: {
      ...ports.secretWriter,
      // The write succeeds but its response is lost.
      async put(name, value) {
        await ports.secretWriter.put(name, value);
        if (loseResponse) throw new MendgateError('Unavailable', 'secret store timed out', 'Try again later.');
      },
    },
  });
  const server = await startTestServer({ wrapPorts });
  await server.ports.secretWriter.put('webhook.alertmanager', webhookSecret).catch(() => undefined);
  const rotate = (key: string) =>
    server.send('POST', '/api/v1/webhooks/alertmanager/secret', { as: 'owner', headers: { 'idempotency-key': key } });
  expectProblem(await rotate('one-click'), 503, 'Unavailable');
  loseResponse = false;
  expectProblem(await rotate('one-click'), 503, 'Contended');
  server.advance(60);
  expect(expectProblem(await rotate('one-click'), 409, 'Conflict').detail).toContain('result is unknown');
  expect((await server.deliver(server.alertPayload())).status, 'the previous secret is still valid').toBe(202);
});

describe('If-Match', () => {
  const setKillSwitch = (server: HttpTestServer, stopped: boolean, etag?: string) =>
    server.send('PUT', '/api/v1/kill-switch', {
      as: 'ada',
      body: { stopped },
      headers: etag === undefined ? {} : { 'if-match': etag },
    });
  const getEtag = async (server: HttpTestServer) =>
    String((await server.send('GET', '/api/v1/kill-switch', { as: 'vera' })).headers.etag);

  test('rejects turning off the kill switch with a stale ETag', async () => {
    const server = await startTestServer();
    const initialEtag = await getEtag(server);
    expect(initialEtag).toBe('"0"');
    const on = await setKillSwitch(server, true, initialEtag);
    expect(on).toMatchObject({ status: 200, headers: { etag: await getEtag(server) } });
    const off = await setKillSwitch(server, false, String(on.headers.etag));
    await setKillSwitch(server, true);
    const refused = expectProblem(
      await setKillSwitch(server, false, String(off.headers.etag)),
      412,
      'PreconditionFailed',
    );
    expect(refused).toMatchObject({ reason: 'changed', changedBy: 'ada' });
    expect((await server.send('GET', '/api/v1/kill-switch', { as: 'vera' })).body.stopped).toBe(true);
    // Turning it on does not require an ETag.
    expect((await setKillSwitch(server, true)).status).toBe(200);
  });
});

test('an edit does not restore a runbook that was archived after it began', async () => {
  const server = await startTestServer();
  const source = 'name: check\ntitle: Check\nsteps:\n  - name: Look\n    manual: Look at the queue\n';
  const save = (base?: object) => server.send('POST', '/api/v1/runbooks', { as: 'owner', body: { source, base } });
  await save();
  await server.send('DELETE', '/api/v1/runbooks/check', { as: 'owner' });
  expectProblem(await save({ name: 'check', version: 1, archived: false }), 409, 'Conflict');
  expect((await save({ name: 'check', version: 1, archived: true })).status).toBe(200);
});
