import { expect, test } from 'vitest';
import type { CreateTokenResponse } from '../../src/contracts/api/auth.ts';
import { tenantLogId } from '../../src/contracts/incidents/audit-log.ts';
import { expectProblem, type HttpTestServer, startTestServer } from './support/http.ts';

const createToken = async (server: HttpTestServer, body: object) =>
  (await server.send('POST', '/api/v1/tokens', { as: 'owner', body })).body as unknown as CreateTokenResponse;
const getCurrentUser = (server: HttpTestServer, token: string) =>
  server.send('GET', '/api/v1/me', { headers: { authorization: `Bearer ${token}` } });

test('authenticates until expiry and never appears in lists or the audit log', async () => {
  const server = await startTestServer();
  const { id, token, user, expiresAt } = await createToken(server, { user: 'ada', name: 'nightly report', days: 2 });
  expect(token).toMatch(/^[\w-]{43}$/);
  expect(user).toBe('ada');
  expect((await getCurrentUser(server, token)).body).toMatchObject({ id: 'ada', roles: ['approver'] });
  const list = await server.send('GET', '/api/v1/tokens', { as: 'owner' });
  expect(list.body.items).toContainEqual(
    expect.objectContaining({ id, user: 'ada', name: 'nightly report', origin: 'user', expiresAt }),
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
  const [first, second] = [
    await createToken(server, { user: 'ada', name: 'one' }),
    await createToken(server, { user: 'ada', name: 'two' }),
  ];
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
  ['for an unknown user', { user: 'unknown', name: 'x' }, 404, 'NotFound'],
  ['without a name', { user: 'ada' }, 400, 'InvalidInput'],
  ['with an excessive lifetime', { user: 'ada', name: 'x', days: 100_000 }, 400, 'InvalidInput'],
  ['with a client-supplied value', { user: 'ada', name: 'x', token: 'a'.repeat(43) }, 400, 'InvalidInput'],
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
