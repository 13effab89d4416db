import { expect, test } from 'vitest';
import type { CreateTokenResponse } from '../../../../src/contracts/api/auth.ts';
import { routes } from '../../../../src/contracts/api/routes/registry.ts';
import { configurationReads, TokenScope } from '../../../../src/contracts/auth/scopes.ts';
import type { SettingName } from '../../../../src/contracts/config/settings.ts';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { editUser, withToken } from '../../../support/server/sign-in.ts';
import { tenant } from '../../../support/server/test-server.ts';

const createToken = async (server: HttpTestServer, body: object) =>
  (await server.send('POST', '/api/v1/tokens', { as: 'ada', body })).body as unknown as CreateTokenResponse;
const getCurrentUser = (server: HttpTestServer, token: string) =>
  server.send('GET', '/api/v1/me', { headers: { authorization: `Bearer ${token}` } });

test('authenticates until expiry and never appears in lists or the audit log', async () => {
  const server = await startTestServer();
  const { id, token, user, expiresAt } = await createToken(server, { name: 'nightly report', days: 2 });
  expect(token).toMatch(/^mgt_[\w-]{43}$/);
  expect(user).toBe('ada');
  expect((await getCurrentUser(server, token)).body).toMatchObject({ id: 'ada', roles: ['approver'] });
  const list = await server.send('GET', '/api/v1/tokens', { as: 'owner' });
  expect(list.body.items).toContainEqual(
    expect.objectContaining({ id, user: 'ada', name: 'nightly report', origin: 'service', expiresAt }),
  );
  for (const text of [list.bytes.toString(), JSON.stringify(await server.log(tenantLogId))])
    expect(text).not.toContain(token);
  server.advance(2 * 24 * 3600 - 1);
  expect((await getCurrentUser(server, token)).status).toBe(200);
  server.advance(1);
  expect(expectProblem(await getCurrentUser(server, token), 401, 'Unauthorized').detail).toMatch(/expired/);
});

test('is revoked individually or when its user is removed', async () => {
  const server = await startTestServer();
  const [first, second] = [await createToken(server, { name: 'one' }), await createToken(server, { name: 'two' })];
  expect((await server.send('DELETE', `/api/v1/tokens/${first.id}`, { as: 'owner' })).body).toEqual({
    id: first.id,
    user: 'ada',
  });
  expectProblem(await server.send('DELETE', `/api/v1/tokens/${first.id}`, { as: 'owner' }), 404, 'NotFound');
  expectProblem(await getCurrentUser(server, first.token), 401, 'Unauthorized');
  expect((await getCurrentUser(server, second.token)).status).toBe(200);
  server.advance(1);
  await server.send('PUT', '/api/v1/users/ada', { as: 'owner', body: { roles: [] }, headers: { 'if-match': '"1"' } });
  expectProblem(await getCurrentUser(server, second.token), 401, 'Unauthorized');
  expect((await server.log(tenantLogId)).map(({ event, subject }) => [event, subject])).toEqual([
    ['token_created', 'ada'],
    ['token_created', 'ada'],
    ['token_revoked', 'ada'],
    ['user_updated', 'ada'],
  ]);
});

test.each<[string, object, number, string]>([
  ['for another user', { user: 'ada', name: 'x' }, 400, 'InvalidInput'],
  ['with an unknown scope', { name: 'x', scopes: ['approve'] }, 400, 'InvalidInput'],
  ['for an unknown project', { name: 'x', projects: ['none'] }, 400, 'InvalidInput'],
  ['without a name', {}, 400, 'InvalidInput'],
  ['with an excessive lifetime', { name: 'x', days: 100_000 }, 400, 'InvalidInput'],
  ['with a client-supplied value', { name: 'x', token: 'a'.repeat(43) }, 400, 'InvalidInput'],
])('rejects a token %s', async (_, body, status, title) => {
  const server = await startTestServer();
  const before = server.rowCounts();
  expectProblem(await server.send('POST', '/api/v1/tokens', { as: 'owner', body }), status, title);
  expect(server.rowCounts()).toEqual(before);
});

test.each(['..', 'a%2Fb', '%00', 'x'.repeat(1500), '0'.repeat(64)])('returns 404 for token %.20s', async (id) => {
  const server = await startTestServer();
  expectProblem(await server.send('DELETE', `/api/v1/tokens/${id}`, { as: 'owner' }), 404, 'NotFound');
});

test('is limited to its scopes on every route, and no scope can vote or manage access', async () => {
  const server = await startTestServer();
  const create = async (scopes: readonly string[]) =>
    withToken((await server.send('POST', '/api/v1/tokens', { as: 'owner', body: { name: 'ci', scopes } })).body.token);
  const [reader, full] = [await create(['read']), await create(TokenScope.options)];
  for (const route of routes.filter(({ auth }) => auth === 'user')) {
    const { scope } = route;
    if (['decisions', 'users', 'tokens', 'kill-switch'].includes(route.group) && route.method !== 'GET')
      expect(scope, route.id).toBeUndefined();
    if (scope === 'read') continue;
    const path = route.path.replaceAll(':', '');
    expect((await server.send(route.method, path, reader)).status, route.id).toBe(403);
    const isDenied = scope === undefined && !configurationReads.includes(route.id);
    expect((await server.send(route.method, path, full)).status === 403, route.id).toBe(isDenied);
  }
});

test.for<[SettingName, number]>([
  ['policy', 403],
  ['workflow', 403],
  ['autonomy', 403],
  ['guardrails', 403],
  ['guard', 403],
  ['recovery', 403],
  ['triage', 403],
  ['diagnosis', 200],
])('with the settings scope, replacing %s returns %i', async ([name, status]) => {
  const server = await startTestServer();
  const body = { name: 'ci', scopes: ['settings'] };
  const { headers } = withToken((await server.send('POST', '/api/v1/tokens', { as: 'owner', body })).body.token);
  const { value } = await server.ports.settings.read(tenant, name);
  const request = { headers: { ...headers, 'if-match': '"0"' }, body: value };
  expect((await server.send('PUT', `/api/v1/settings/${name}`, request)).status).toBe(status);
});

test("is named in the audit log, hidden from other approvers, and does not use up its creator's rate limit", async () => {
  const server = await startTestServer({
    config: (defaults) => ({
      ...defaults,
      workflow: { ...defaults.workflow, requestsPerMinute: { user: 3, webhook: 3 } },
    }),
  });
  const { id, token } = await createToken(server, { name: 'ci', scopes: ['knowledge'] });
  await server.send('POST', '/api/v1/knowledge/documents', { ...withToken(token), body: { path: 'a.md', text: 'Hi' } });
  expect((await server.log(tenantLogId)).at(-1)).toMatchObject({
    event: 'knowledge_added',
    actor: { id: 'ada', via: `service token "ci" (${id.slice(0, 12)})` },
  });
  expect((await server.send('GET', '/api/v1/tokens', { as: 'bob' })).body.items).toMatchObject([{ user: 'bob' }]);
  expectProblem(await server.send('DELETE', `/api/v1/tokens/${id}`, { as: 'bob' }), 404, 'NotFound');
  await Promise.all([getCurrentUser(server, token), getCurrentUser(server, token)]);
  expectProblem(await getCurrentUser(server, token), 429, 'Throttled');
  expect((await server.send('DELETE', `/api/v1/tokens/${id}`, { as: 'ada' })).status).toBe(200);
});

test("an owner's token for one project is limited to it, and a project member cannot exceed their own", async () => {
  const server = await startTestServer();
  for (const id of ['web', 'data']) await server.send('POST', '/api/v1/projects', { as: 'owner', body: { id } });
  await editUser(server, 'ada', { projects: ['web'] });
  const create = (as: 'owner' | 'ada', projects?: string[]) =>
    server.send('POST', '/api/v1/tokens', { as, body: { name: 'ci', projects } });
  for (const { body } of [await create('owner', ['web']), await create('ada')])
    expect((await getCurrentUser(server, String(body.token))).body).toMatchObject({
      roles: ['approver'],
      projects: ['web'],
    });
  expectProblem(await create('ada', ['data']), 400, 'InvalidInput');
});
