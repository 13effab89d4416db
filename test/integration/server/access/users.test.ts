// @module-tag slow
import { describe, expect, test } from 'vitest';
import type { CreateUserResponse, SignInLink, UserView } from '../../../../src/contracts/api/users.ts';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { expectProblem, type HttpTestServer, startTestServer, type TestRequest } from '../../../support/server/http.ts';
import { tenant } from '../../../support/server/test-server.ts';

const eve = { id: 'eve', name: 'Eve', roles: ['viewer'] };
const add = (server: HttpTestServer, body: object, as: TestRequest['as'] = 'owner') =>
  server.send('POST', '/api/v1/users', { as, body });
const getUser = async (server: HttpTestServer, id: string): Promise<{ user: UserView; etag: string }> => {
  const { body, headers } = await server.send('GET', `/api/v1/users/${id}`, { as: 'owner' });
  return { user: body as unknown as UserView, etag: String(headers.etag) };
};
const updateUser = async (server: HttpTestServer, id: string, body: object, etag?: string) =>
  server.send('PUT', `/api/v1/users/${id}`, {
    as: 'owner',
    body,
    headers: { 'if-match': etag ?? (await getUser(server, id)).etag },
  });
const events = async (server: HttpTestServer) =>
  (await server.log(tenantLogId)).map(({ event, subject, actor }) => [event, subject, actor.id]);

describe('user management', () => {
  test('adds a user, returns a sign-in link and audits both', async () => {
    const server = await startTestServer();
    const { status, body, headers } = await add(server, { ...eve, email: 'eve@example.com' });
    expect(status).toBe(201);
    const { user, signIn } = body as unknown as CreateUserResponse;
    expect(user).toEqual({ ...eve, tenant, email: 'eve@example.com', signIn: 'link', version: 1 });
    expect(headers.etag).toBe('"1"');
    expect(signIn?.link).toMatch(new RegExp(`^${server.address}/sign-in#[A-Za-z0-9_-]{43}$`));
    expect(signIn?.expiresAt).toBe(new Date(Date.parse(server.now()) + 24 * 3600_000).toISOString());
    expect(await getUser(server, 'eve')).toMatchObject({ user, etag: '"1"' });
    expect(await events(server)).toEqual([
      ['user_added', 'eve', 'owner'],
      ['sign_in_link_created', 'eve', 'owner'],
    ]);
    const code = signIn?.link.split('#')[1] ?? '';
    expect(JSON.stringify(await server.log(tenantLogId))).not.toContain(code);
  });

  test.each<[string, object, number, string, RegExp]>([
    ['a duplicate ID', { ...eve, id: 'ada' }, 409, 'Conflict', /ada/],
    ['an invalid ID', { ...eve, id: 'eve/../owner' }, 400, 'InvalidInput', /^id: /],
    ['an unknown role', { ...eve, roles: ['root'] }, 400, 'InvalidInput', /^roles\.0: /],
    ['no role', { ...eve, roles: [] }, 400, 'InvalidInput', /^roles: /],
    ['another tenant', { ...eve, tenant: 'other' }, 400, 'InvalidInput', /tenant/],
    ['a subject without an identity provider', { ...eve, subject: 'x' }, 400, 'InvalidInput', /^subject: /],
    ['an invalid email address', { ...eve, email: 'not an address' }, 400, 'InvalidInput', /^email: /],
  ])('rejects %s', async (_, body, status, title, pattern) => {
    const server = await startTestServer();
    const before = server.rowCounts();
    expect(expectProblem(await add(server, body), status, title).detail).toMatch(pattern);
    expect(server.rowCounts()).toEqual(before);
  });

  test('accepts one of two concurrent requests for the same ID', async () => {
    const server = await startTestServer();
    const responses = await Promise.all([add(server, eve), add(server, { ...eve, roles: ['owner'] })]);
    expect(responses.map(({ status }) => status).toSorted()).toEqual([201, 409]);
  });

  test.each(['viewer', 'approver'] as const)('is forbidden for the %s role', async (role) => {
    const server = await startTestServer();
    const as = role === 'viewer' ? 'vera' : 'ada';
    const ownPath = `/api/v1/users/${as}`;
    expectProblem(await server.send('GET', '/api/v1/users', { as }), 403, 'Forbidden');
    expectProblem(await add(server, eve, as), 403, 'Forbidden');
    const body = { roles: ['owner'] };
    expectProblem(await server.send('PUT', ownPath, { as, body, headers: { 'if-match': '"1"' } }), 403, 'Forbidden');
    expectProblem(await server.send('POST', '/api/v1/users/owner/sign-in-link', { as }), 403, 'Forbidden');
    expect(await server.log(tenantLogId)).toEqual([]);
  });

  test.each(['unknown', 'a%2Fb', 'a%00b', 'OWNER', 'a%23USER%23owner', '%E2%84%AA', 'x'.repeat(65), '__proto__'])(
    'returns 404 for user %s',
    async (id) => {
      const server = await startTestServer();
      expectProblem(await server.send('GET', `/api/v1/users/${id}`, { as: 'owner' }), 404, 'NotFound');
      expectProblem(await server.send('POST', `/api/v1/users/${id}/sign-in-link`, { as: 'owner' }), 404, 'NotFound');
      expectProblem(await updateUser(server, id, { name: 'X' }, '"1"'), 404, 'NotFound');
    },
  );
});

test('does not replay the sign-in link for a repeated Idempotency-Key', async () => {
  const server = await startTestServer();
  const request = { as: 'owner', body: eve, headers: { 'idempotency-key': 'one-click' } } as const;
  expect((await server.send('POST', '/api/v1/users', request)).status).toBe(201);
  const before = server.rowCounts();
  expect(expectProblem(await server.send('POST', '/api/v1/users', request), 409, 'Conflict').detail).toMatch(
    /returned only once/,
  );
  expect(server.rowCounts()).toEqual(before);
});

describe('updating users', () => {
  test('changes only the given fields and increments the version', async () => {
    const server = await startTestServer();
    await add(server, { ...eve, email: 'eve@example.com' });
    const { status, body, headers } = await updateUser(server, 'eve', { roles: ['approver', 'viewer'] });
    expect(status).toBe(200);
    expect(body).toMatchObject({ name: 'Eve', email: 'eve@example.com', roles: ['approver', 'viewer'], version: 2 });
    expect(headers.etag).toBe('"2"');
    expect((await updateUser(server, 'eve', { email: null })).body).not.toHaveProperty('email');
    expect((await updateUser(server, 'eve', { name: 'Eva' })).body).toMatchObject({ name: 'Eva', version: 4 });
    const entry = (await server.log(tenantLogId)).find(({ event }) => event === 'user_updated');
    expect(entry?.detail).toMatchObject({ roles: ['approver', 'viewer'], previousRoles: ['viewer'] });
  });

  test('requires a current If-Match header', async () => {
    const server = await startTestServer();
    const { etag } = await getUser(server, 'ada');
    const responses = await Promise.all([
      updateUser(server, 'ada', { roles: ['viewer'] }, etag),
      updateUser(server, 'ada', { roles: ['owner'] }, etag),
    ]);
    expect(responses.map(({ status }) => status).toSorted()).toEqual([200, 412]);
    for (const seen of ['"99"', '1', '*', 'W/"1"'])
      expectProblem(await updateUser(server, 'bob', { name: 'B' }, seen), 412, 'PreconditionFailed');
    const unconditional = await server.send('PUT', '/api/v1/users/bob', { as: 'owner', body: { name: 'B' } });
    expect(expectProblem(unconditional, 400, 'InvalidInput').detail).toMatch(/If-Match/);
  });

  test('refuses to demote the last owner', async () => {
    const server = await startTestServer();
    for (const roles of [[], ['viewer']])
      expect(expectProblem(await updateUser(server, 'owner', { roles }), 422, 'Unprocessable').detail).toMatch(
        /last owner/,
      );
    expect((await updateUser(server, 'ada', { roles: ['owner'] })).status).toBe(200);
    expect((await updateUser(server, 'owner', { roles: ['viewer'] })).status).toBe(200);
    expectProblem(await server.send('GET', '/api/v1/users', { as: 'owner' }), 403, 'Forbidden');
    expect((await server.send('GET', '/api/v1/users', { as: 'ada' })).status).toBe(200);
  });

  test('keeps one owner when two remove each other concurrently', async () => {
    const server = await startTestServer();
    await updateUser(server, 'ada', { roles: ['owner'] });
    const [owner, ada] = [await getUser(server, 'owner'), await getUser(server, 'ada')];
    const put = (as: 'owner' | 'ada', id: string, etag: string) =>
      server.send('PUT', `/api/v1/users/${id}`, { as, body: { roles: [] }, headers: { 'if-match': etag } });
    const responses = await Promise.all([put('owner', 'ada', ada.etag), put('ada', 'owner', owner.etag)]);
    // The other request fails either the last-owner check or authentication.
    expect(responses.filter(({ status }) => status === 200)).toHaveLength(1);
    const owners = await server.ports.store.get(keys.owners(tenant));
    expect(owners?.body.users).toHaveLength(1);
  });

  test('applies a role change to the next request', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    expect((await updateUser(server, 'ada', { roles: ['viewer'] })).status).toBe(200);
    const approval = await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict: 'approved', planHash: approvalRequest.planHash },
    });
    expect(expectProblem(approval, 403, 'Forbidden').detail).toMatch(/ada/);
    expect((await updateUser(server, 'ada', { roles: [] })).body).toMatchObject({ signIn: 'removed' });
    expectProblem(await server.send('GET', '/api/v1/approvals', { as: 'ada' }), 401, 'Unauthorized');
    const link = await server.send('POST', '/api/v1/users/ada/sign-in-link', { as: 'owner' });
    expect(expectProblem(link, 422, 'Unprocessable').detail).toMatch(/removed/);
  });
});

test('lists and updates users in a tenant with 10,000 of them', async () => {
  const server = await startTestServer();
  const ids = Array.from({ length: 10_000 }, (_, n) => `user-${String(n).padStart(5, '0')}`);
  for (let offset = 0; offset < ids.length; offset += 100)
    await server.ports.store.write(
      ids
        .slice(offset, offset + 100)
        .map((id) => createItem(schemas.user, keys.user(tenant, id), { id, tenant, roles: ['viewer'], name: id })),
    );
  const seen: string[] = [];
  let cursor: unknown = '';
  while (cursor !== null) {
    const cursorParam = cursor === '' ? '' : `&cursor=${encodeURIComponent(String(cursor))}`;
    const { status, body } = await server.send('GET', `/api/v1/users?limit=200${cursorParam}`, { as: 'owner' });
    expect(status).toBe(200);
    seen.push(...(body.items as UserView[]).map(({ id }) => id));
    cursor = body.cursor;
  }
  expect(seen).toEqual([...ids, 'ada', 'bob', 'owner', 'vera'].toSorted());
  expect((await add(server, eve)).status).toBe(201);
  expect((await updateUser(server, 'user-09999', { roles: ['owner'] })).status).toBe(200);
  const link = (await server.send('POST', '/api/v1/users/user-04242/sign-in-link', { as: 'owner' })).body;
  expect((link as unknown as SignInLink).user).toBe('user-04242');
});
