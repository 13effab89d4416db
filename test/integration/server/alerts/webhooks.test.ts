import { describe, expect, test } from 'vitest';
import { AlertSource } from '../../../../src/contracts/alerts/alert.ts';
import type { WebhookCredentials } from '../../../../src/contracts/api/webhooks.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { getDefaultWebhooks, setUpWebhook } from '../../../../src/runtime/local/bootstrap.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { addClient, administer } from '../../../support/server/tenancy.ts';
import { findEndedIncident, webhookSecret } from '../../../support/server/test-server.ts';

const newWebhook = { id: 'dog', source: 'alertmanager', auth: { kind: 'header', header: 'x-dog' }, cluster: 'demo' };
const add = (server: HttpTestServer, body: object = newWebhook) =>
  server.send('POST', '/api/v1/webhooks', { as: 'owner', body });
const rotate = (server: HttpTestServer, id = 'dog') =>
  server.send('POST', `/api/v1/webhooks/${id}/secret`, { as: 'owner' });
const readCredentials = ({ body }: { body: unknown }) => body as WebhookCredentials;
const deliver = async (server: HttpTestServer, headers: Record<string, string>) =>
  (await server.send('POST', '/webhooks/alertmanager/dog', { body: server.alertPayload(), headers })).status;

describe('webhooks', () => {
  test.each([
    [{ kind: 'bearer' }, 'authorization', /^Bearer [\w-]{43}$/],
    [{ kind: 'basic', user: 'am' }, 'authorization', /^Basic /],
    [{ kind: 'header', header: 'x-dog' }, 'x-dog', /^[\w-]{43}$/],
  ] as const)('accepts the credentials returned for %j', async (auth, header, pattern) => {
    const server = await startTestServer();
    const response = await add(server, { ...newWebhook, auth });
    expect(response.status).toBe(201);
    const { webhook, headers, secret } = readCredentials(response);
    expect(webhook).toEqual({ ...newWebhook, auth, tenant: 'default', path: '/webhooks/alertmanager/dog' });
    expect(headers[header]).toMatch(pattern);
    expect(await deliver(server, headers)).toBe(202);
    expect(await deliver(server, { ...headers, [header]: `${headers[header]}x` })).toBe(401);
    expect(await deliver(server, {})).toBe(401);

    // The secret is returned only once.
    const list = await server.send('GET', '/api/v1/webhooks', { as: 'owner' });
    expect(list.body.items).toContainEqual(webhook);
    for (const text of [list.bytes.toString(), JSON.stringify(await server.log(tenantLogId))]) {
      expect(text).toContain('dog');
      expect(text).not.toContain(secret);
    }
    expectProblem(await add(server, { ...newWebhook, auth }), 409, 'Conflict');
    expect(await deliver(server, headers), 'a conflicting request must not rotate the secret').toBe(202);
  });

  test('allows SNS authentication only for CloudWatch', async () => {
    const server = await startTestServer();
    const auth = { kind: 'sns', topics: ['arn:aws:sns:eu-west-1:123456789012:alarms'] };
    expect(expectProblem(await add(server, { ...newWebhook, auth }), 400, 'InvalidInput').detail).toMatch(
      /only supported for CloudWatch/,
    );
    expect((await add(server, { ...newWebhook, source: 'cloudwatch', auth })).status).toBe(201);
  });

  test('accepts the current and previous secrets after rotation', async () => {
    const server = await startTestServer();
    const first = readCredentials(await add(server)).headers;
    const second = readCredentials(await rotate(server)).headers;
    expect(await Promise.all([deliver(server, first), deliver(server, second)])).toEqual([202, 202]);
    const third = readCredentials(await rotate(server)).headers;
    expect(await Promise.all([deliver(server, first), deliver(server, second), deliver(server, third)])).toEqual([
      401, 202, 202,
    ]);
    const log = await server.log(tenantLogId);
    expect(log.map(({ event, subject, actor }) => [event, subject, actor.id])).toEqual([
      ['webhook_added', 'dog', 'owner'],
      ['webhook_secret_rotated', 'dog', 'owner'],
      ['webhook_secret_rotated', 'dog', 'owner'],
    ]);
  });

  test('rejects revoked secrets at once, although a cache still returns them', async () => {
    const cached = new Set<string>();
    const server = await startTestServer({
      wrapPorts: (ports) => ({
        ...ports,
        secrets: {
          async read(name) {
            for (const value of await ports.secrets.read(name)) cached.add(value);
            return [...cached];
          },
        },
      }),
    });
    const deliverAll = (...all: Record<string, string>[]) =>
      Promise.all(all.map((headers) => deliver(server, headers)));
    const leaked = readCredentials(await add(server)).headers;
    expect(await deliverAll(leaked)).toEqual([202]);
    const revoked = await server.send('POST', '/api/v1/webhooks/dog/secret?revoke=true', { as: 'owner' });
    const second = readCredentials(revoked).headers;
    const third = readCredentials(await rotate(server)).headers;
    await server.send('PUT', '/api/v1/webhooks/dog', { as: 'owner', body: {} });
    expect(await deliverAll(leaked, second, third)).toEqual([401, 202, 202]);

    await server.send('DELETE', '/api/v1/webhooks/dog', { as: 'owner' });
    const added = readCredentials(await add(server)).headers;
    expect(await deliverAll(leaked, second, third, added)).toEqual([401, 401, 401, 202]);
  });

  test('rejects deliveries while it is disabled and after it is removed, also across a restart', async () => {
    const server = await startTestServer();
    const path = '/api/v1/webhooks/alertmanager';
    const headers = { authorization: `Bearer ${webhookSecret}` };
    const deliverAfter = async (method: string, suffix: string, body?: object) => {
      expect((await server.send(method, path + suffix, { as: 'owner', body })).status).toBe(200);
      for (const webhook of getDefaultWebhooks('demo')) await setUpWebhook(server.ports, webhook);
      return (
        await server.send('POST', '/webhooks/alertmanager/alertmanager', { body: server.alertPayload(), headers })
      ).status;
    };
    expect(await deliverAfter('POST', '/status', { disabled: true })).toBe(401);
    expect(await deliverAfter('PUT', '', { cluster: 'demo' })).toBe(401);
    expect(await deliverAfter('POST', '/status', { disabled: false })).toBe(202);
    expect(await deliverAfter('DELETE', '')).toBe(401);

    expectProblem(
      await server.send('POST', `${path}/status`, { as: 'owner', body: { disabled: false } }),
      404,
      'NotFound',
    );
    const list = await server.send('GET', '/api/v1/webhooks', { as: 'owner' });
    expect(list.body.items).not.toContainEqual(expect.objectContaining({ id: 'alertmanager' }));
    expect(await server.ports.secrets.read('webhook.alertmanager')).toEqual([]);
    expect((await server.log(tenantLogId)).map(({ event }) => event.replace('webhook_', ''))).toEqual([
      'disabled',
      'updated',
      'enabled',
      'disabled',
      'removed',
    ]);
  });

  test('accepts both secrets after concurrent rotations', async () => {
    const server = await startTestServer();
    await add(server);
    const [first, second] = await Promise.all([rotate(server), rotate(server)]);
    const deliveries = [readCredentials(first).headers, readCredentials(second).headers].map((headers) =>
      deliver(server, headers),
    );
    expect(await Promise.all(deliveries)).toEqual([202, 202]);
  });

  test.each<[string, object, RegExp]>([
    ['an invalid ID', { ...newWebhook, id: 'dog.secret' }, /^id: /],
    ['an unknown source', { ...newWebhook, source: 'cats' }, /^source: /],
    ['an invalid header name', { ...newWebhook, auth: { kind: 'header', header: 'x: y' } }, /^auth\.header: /],
    ['a short secret', { ...newWebhook, secret: 'webhook.dog' }, /secret/],
  ])('rejects %s', async (_, body, pattern) => {
    const server = await startTestServer();
    const before = server.rowCounts();
    expect(expectProblem(await add(server, body), 400, 'InvalidInput').detail).toMatch(pattern);
    expect(server.rowCounts()).toEqual(before);
  });

  test('restricts management to owners of the same tenant', async () => {
    const server = await startTestServer();
    const foreignWebhook = {
      ...schemas.webhook.schema.parse({ ...newWebhook, tenant: 'other', secret: 'webhook.dog' }),
    };
    await server.ports.store.write([createItem(schemas.webhook, keys.webhook('dog'), foreignWebhook)]);
    for (const as of ['vera', 'ada'] as const) {
      expectProblem(await server.send('GET', '/api/v1/webhooks', { as }), 403, 'Forbidden');
      expectProblem(await server.send('POST', '/api/v1/webhooks', { as, body: newWebhook }), 403, 'Forbidden');
    }
    expectProblem(await rotate(server), 404, 'NotFound');
    expectProblem(await rotate(server, 'unknown'), 404, 'NotFound');
    const { items } = (await server.send('GET', '/api/v1/webhooks', { as: 'owner' })).body as {
      items: { id: string }[];
    };
    expect(items.map(({ id }) => id)).toEqual(AlertSource.options.toSorted());
  });

  test('lets only the same tenant use the ID of a removed webhook again', async () => {
    const server = await startTestServer();
    await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
    const other = await addClient(server, 'mallory', { tenant: 'acme', roles: ['owner'] });
    await add(server);
    await administer(server, 'DELETE', `/webhooks/${newWebhook.id}`);
    expectProblem(await other('POST', '/webhooks', { ...newWebhook, cluster: undefined }), 409, 'Conflict');
    expect((await add(server)).status).toBe(201);
  });

  test('rejects deliveries until rotation if the secret could not be stored', async () => {
    let full = true;
    const server = await startTestServer({
      wrapPorts: (ports) => ({
        ...ports,
        secrets: { read: async (name) => (name === 'webhook.dog' && full ? [] : ports.secrets.read(name)) },
        secretWriter: {
          ...ports.secretWriter,
          async put(name, value) {
            if (full) throw new MendgateError('Unavailable', 'no space left', 'Free up disk space.');
            await ports.secretWriter.put(name, value);
          },
        },
      }),
    });
    expect(expectProblem(await add(server), 503, 'Unavailable').hint).toMatch(/Rotate the secret/);
    expect(await deliver(server, { 'x-dog': '' })).toBe(401);
    full = false;
    expect(await deliver(server, readCredentials(await rotate(server)).headers)).toBe(202);
  });
});

test('an update that is based on an old version does not overwrite a newer one', async () => {
  const server = await startTestServer();
  const path = '/api/v1/webhooks/alertmanager';
  const read = () => server.send('GET', path, { as: 'owner' });
  const headers = { 'if-match': String((await read()).headers.etag) };
  const update = (cluster: string) => server.send('PUT', path, { as: 'owner', headers, body: { cluster } });
  const first = await update('staging');
  expectProblem(await update('production'), 412, 'PreconditionFailed');
  expect(await read()).toMatchObject({ body: { cluster: 'staging' }, headers: { etag: first.headers.etag } });
});

test('a test alert opens an incident and proposes nothing, and an invalid test payload is explained', async () => {
  const server = await startTestServer();
  const send = (body: object) => server.send('POST', '/api/v1/webhooks/datadog/test', { as: 'owner', body });
  expectProblem(await send({ payload: '{}' }), 400, 'InvalidInput');
  expect(await send({})).toMatchObject({ status: 202, body: { alerts: 1 } });
  const incident = await server.until('the incident to end', () => findEndedIncident(server));
  expect(incident).toMatchObject({
    title: expect.stringContaining('Test alert for webhook datadog'),
    cluster: 'demo',
    namespace: 'mendgate-test',
  });
  expect((await server.log(incident.id)).map(({ event }) => event)).not.toContain('plan_created');
});
