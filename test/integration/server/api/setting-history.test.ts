import { expect, test } from 'vitest';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { addClient, administer } from '../../../support/server/tenancy.ts';
import { tenant } from '../../../support/server/test-server.ts';

async function change(server: HttpTestServer, name: string, fields: object) {
  const { document } = await administer(server, 'GET', `/settings/${name}`);
  await administer(server, 'PUT', `/settings/${name}`, { ...(document as object), ...fields });
}

const restore = (server: HttpTestServer, name: string, version: number, current: number) =>
  server.send('POST', `/api/v1/settings/${name}/versions`, {
    as: 'owner',
    body: { restore: version },
    headers: { 'if-match': `"${current}"` },
  });

test('the history says who changed what, and a restored version is a new one', async () => {
  const server = await startTestServer();
  const original = await administer(server, 'GET', '/settings/autonomy');
  for (const minSuccesses of [30, 40]) await change(server, 'autonomy', { minSuccesses });
  expectProblem(await restore(server, 'autonomy', 1, 1), 412, 'PreconditionFailed');
  expectProblem(await restore(server, 'autonomy', 3, 2), 404, 'NotFound');
  expect((await restore(server, 'autonomy', 1, 2)).body).toMatchObject({ version: 3 });

  const list = async (query: string) =>
    (await server.send('GET', `/api/v1/settings/autonomy/versions?${query}`, { as: 'vera' })).body;
  expect(await list('limit=3')).toEqual({
    items: [
      { version: 3, by: 'owner', at: server.now(), restoredFrom: 1, changes: ['minSuccesses: 40 -> 30'] },
      expect.objectContaining({ version: 2, changes: ['minSuccesses: 30 -> 40'] }),
      expect.objectContaining({ version: 1, changes: [expect.stringMatching(/^minSuccesses: \d+ -> 30$/)] }),
    ],
    cursor: '0',
  });
  expect(await list('limit=3&cursor=0')).toEqual({ items: [{ version: 0, changes: [] }], cursor: null });
  expect(await administer(server, 'GET', '/settings/autonomy/versions/2')).toMatchObject({
    document: { minSuccesses: 40 },
  });
  await restore(server, 'autonomy', 0, 3);
  expect(await administer(server, 'GET', '/settings/autonomy')).toMatchObject({
    version: 4,
    document: original.document,
  });
});

test('a version is restored only if it could be saved now', async () => {
  const server = await startTestServer();
  await change(server, 'workflow', { escalation: [{ users: ['bob'], channels: [], timeoutSeconds: 600 }] });
  await restore(server, 'workflow', 0, 1);
  await administer(server, 'PUT', '/users/bob', { roles: ['viewer'] });
  expect(String((await restore(server, 'workflow', 1, 2)).body.detail)).toContain('bob');

  // Another release has saved what this one cannot use. The history shows it, and is the way out.
  const invalid = {
    tenant,
    name: 'workflow',
    version: 3,
    document: { future: true },
    sha256: '',
    by: 'ada',
    at: server.now(),
  };
  await server.ports.store.write([createItem(schemas.setting, keys.setting(tenant, 'workflow', 3), invalid)]);
  expect((await administer(server, 'GET', '/settings/workflow/versions')).items).toHaveLength(4);
  expect((await restore(server, 'workflow', 2, 3)).status).toBe(200);
  expectProblem(await restore(server, 'workflow', 3, 4), 400, 'InvalidInput');
});

test('what an owner has removed from a setting is masked in its history, and only an owner gets it back', async () => {
  const server = await startTestServer();
  await change(server, 'prompts', { question: 'Log in with DB_PASSWORD=hunter-of-old' });
  await restore(server, 'prompts', 0, 1);
  const { token } = await administer(server, 'POST', '/tokens', { name: 'ci', scopes: ['settings'] });
  const path = '/api/v1/settings/prompts/versions';
  const asToken = { authorization: `Bearer ${token}`, 'if-match': '"2"' };
  for (const caller of [{ as: 'ada', headers: { 'if-match': '"2"' } }, { headers: asToken }] as const) {
    const history = (await server.send('GET', path, caller)).bytes.toString();
    expect(history).toContain('DB_PASSWORD');
    expect(history).not.toContain('hunter-of-old');
    expectProblem(await server.send('GET', `${path}/1`, caller), 403, 'Forbidden');
    expectProblem(await server.send('POST', path, { ...caller, body: { restore: 1 } }), 403, 'Forbidden');
  }
  await administer(server, 'POST', '/projects', { id: 'HR' });
  const member = await addClient(server, 'hal', { projects: ['HR'] });
  expectProblem(await member('GET', '/settings/prompts/versions'), 403, 'Forbidden');

  await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' } });
  const outsider = await addClient(server, 'oli', { tenant: 'acme', roles: ['owner'] });
  expect((await outsider('GET', '/settings/prompts/versions')).body.items).toEqual([{ version: 0, changes: [] }]);
  expectProblem(await outsider('GET', '/settings/prompts/versions/1'), 404, 'NotFound');
});
