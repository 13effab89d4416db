import { expect, test } from 'vitest';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import { deleteCredential, putConnection } from '../../../../src/core/platform/access/connections/connections.ts';
import { targetPartition } from '../../../../src/core/platform/store/keys.ts';
import { serve } from '../../../support/connectors/helpers.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { tenant } from '../../../support/server/test-server.ts';

async function start() {
  const server = await startTestServer();
  return {
    server,
    send: (method: string, path: string, body?: object) =>
      server.send(method, `/api/v1/${path}`, { as: 'owner', body }),
  };
}

test('adds, tests, rotates and removes a connection without exposing its secret', async () => {
  const { server, send } = await start();
  const { url } = await serve(({ headers }, response) =>
    response.writeHead(headers.authorization === 'Bearer planted-2' ? 200 : 401).end(),
  );
  const saved = await send('PUT', 'credentials/api', { type: 'token', value: 'planted-1' });
  expect((await send('PUT', 'connections/api', { type: 'http', url, credential: 'api' })).body).toMatchObject({
    spec: { readOnly: true },
  });
  expect((await send('POST', 'connections/api/test')).body).toEqual({
    ok: false,
    message: expect.stringContaining('401'),
  });
  await send('PUT', 'credentials/api', { type: 'token', value: 'planted-2' });
  expect((await send('POST', 'connections/api/test')).body).toMatchObject({ ok: true });

  const headers = { 'if-match': String((await send('GET', 'connections/api')).headers.etag) };
  const edit = { as: 'owner', headers, body: { type: 'http', url, credential: 'api', readOnly: false } } as const;
  for (const status of [200, 412])
    expect((await server.send('PUT', '/api/v1/connections/api', edit)).status).toBe(status);

  const readStored = () => server.ports.store.query({ pk: targetPartition(tenant) });
  const visible = JSON.stringify([
    saved.body,
    (await send('GET', 'credentials')).body,
    await readStored(),
    await server.log(tenantLogId),
  ]);
  expect(visible).toContain('credential_saved');
  expect(visible).not.toContain('planted');

  expectProblem(await send('DELETE', 'credentials/api'), 409, 'Conflict');
  await send('DELETE', 'connections/api');
  await send('DELETE', 'credentials/api');
  expect((await readStored()).items).toMatchObject([{ type: 'SECRETHISTORY' }]);
});

test("a connection cannot use Mendgate's identity or that of another tenant", async () => {
  const { server, send } = await start();
  const aws = { type: 'aws', region: 'eu-west-1', readOnly: true } as const;
  expectProblem(await send('PUT', 'connections/a', aws), 400, 'InvalidInput');
  for (const role of ['mendgate-eu-west-1-executor', `mendgate.${tenant}-2.ops`])
    expectProblem(
      await send('PUT', 'connections/a', { ...aws, roleArn: `arn:aws:iam::111122223333:role/${role}` }),
      422,
      'Unprocessable',
    );
  for (const reference of [
    { path: 'link-key' },
    { store: 'vault', path: '../../sys/mounts' },
    { store: 'vault', path: '%2e%2e/a' },
  ])
    expectProblem(await send('PUT', 'credentials/a', { type: 'token', ...reference }), 400, 'InvalidInput');
  const value = JSON.stringify({ accessKeyId: 'id', secretAccessKey: 'key' });
  expect((await send('PUT', 'credentials/keys', { type: 'aws', value })).status).toBe(200);
  const change = { tenant: 'other', by: { kind: 'user', id: 'mallory' }, name: 'a' } as const;
  await expect(putConnection(server.ports, change, { ...aws, credential: 'keys' })).rejects.toThrow('does not exist');
});

test('a deletion that cannot remove the value can be repeated, and the credential is unusable meanwhile', async () => {
  const { server, send } = await start();
  const { ports } = server;
  await send('PUT', 'credentials/api', { type: 'token', value: 'planted' });
  const credentialWriter = { ...ports.credentialWriter, remove: () => Promise.reject(new Error('throttled')) };
  const change = { tenant, name: 'api', by: { kind: 'user', id: 'owner' } } as const;
  await expect(deleteCredential({ ...ports, credentialWriter }, change)).rejects.toThrow('throttled');
  const connection = { type: 'http', url: 'https://example.com', credential: 'api' };
  expectProblem(await send('PUT', 'connections/api', connection), 422, 'Unprocessable');
  expect((await send('DELETE', 'credentials/api')).status).toBe(200);
  expect((await ports.store.query({ pk: targetPartition(tenant) })).items).toMatchObject([{ type: 'SECRETHISTORY' }]);
});
