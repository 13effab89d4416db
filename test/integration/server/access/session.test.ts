import { describe, expect, onTestFinished, test } from 'vitest';
import type { SignInLink } from '../../../../src/contracts/api/users.ts';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import { hashSecret } from '../../../../src/core/platform/access/auth/tokens.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { startHttpServer } from '../../../../src/runtime/local/http/server.ts';
import {
  expectProblem,
  type HttpTestServer,
  sendRequest,
  startTestServer,
  type TestRequest,
  type TestResponse,
} from '../../../support/server/http.ts';
import { tenant, tokenFor } from '../../../support/server/test-server.ts';

const hour = 3600;
const day = 24 * hour;
const consoleHeaders = (server: HttpTestServer) => ({ origin: server.address, 'x-mendgate': 'console' });
const createSignInCode = async (server: HttpTestServer, user: string): Promise<string> => {
  const { body } = await server.send('POST', `/api/v1/users/${user}/sign-in-link`, { as: 'owner' });
  return (body as unknown as SignInLink).link.split('#')[1] ?? '';
};
const redeemCode = (server: HttpTestServer, code: string, headers: Record<string, string> = consoleHeaders(server)) =>
  server.send('POST', '/api/v1/session', { body: { code }, headers });
const readCookie = ({ headers }: TestResponse): string => String(headers['set-cookie']).split(';')[0] ?? '';
const signIn = async (server: HttpTestServer, user: string): Promise<string> =>
  readCookie(await redeemCode(server, await createSignInCode(server, user)));
/** Adds the headers that the console sends. */
const fromConsole = (server: HttpTestServer, cookie: string, request: TestRequest = {}): TestRequest => ({
  ...request,
  headers: { ...consoleHeaders(server), cookie, ...request.headers },
});
const stopped = { body: { stopped: true } };

describe('sign-in links', () => {
  test('are single-use and audited without the code', async () => {
    const server = await startTestServer();
    const code = await createSignInCode(server, 'ada');
    const response = await redeemCode(server, code);
    expect(response.status).toBe(200);
    expect(response.body).toMatchObject({ me: { id: 'ada', roles: ['approver'], tenant } });
    expect(response.headers['set-cookie']).toEqual([
      expect.stringMatching(/^mendgate_session=[\w-]{43}; Max-Age=604800; Path=\/; HttpOnly; SameSite=Strict$/),
    ]);
    const cookie = readCookie(response);
    expect((await server.send('GET', '/api/v1/me', { headers: { cookie } })).body).toMatchObject({ id: 'ada' });
    expectProblem(await redeemCode(server, code), 401, 'Unauthorized');
    const log = await server.log(tenantLogId);
    expect(log.map(({ event, actor }) => [event, actor.id])).toEqual([
      ['sign_in_link_created', 'owner'],
      ['signed_in', 'ada'],
    ]);
    for (const secret of [code, cookie.split('=')[1] ?? '']) expect(JSON.stringify(log)).not.toContain(secret);
    expect(server.errors).toEqual([]);
  });

  test('accept only one of several concurrent uses', async () => {
    const server = await startTestServer();
    const code = await createSignInCode(server, 'ada');
    const responses = await Promise.all([1, 2, 3].map(() => redeemCode(server, code)));
    expect(responses.map(({ status }) => status).toSorted()).toEqual([200, 401, 401]);
  });

  test('expire after ten minutes for oneself and one day for another user', async () => {
    for (const [user, seconds] of [
      ['owner', 600],
      ['ada', day],
    ] as const) {
      const server = await startTestServer();
      const [good, late] = [await createSignInCode(server, user), await createSignInCode(server, user)];
      server.advance(seconds - 1);
      expect((await redeemCode(server, good)).status).toBe(200);
      server.advance(1);
      expectProblem(await redeemCode(server, late), 401, 'Unauthorized');
    }
  });

  test('are invalid after the user is removed', async () => {
    const server = await startTestServer();
    const code = await createSignInCode(server, 'ada');
    await server.send('PUT', '/api/v1/users/ada', { as: 'owner', body: { roles: [] }, headers: { 'if-match': '"1"' } });
    expectProblem(await redeemCode(server, code), 401, 'Unauthorized');
  });

  test.for([
    ['the user is signed out everywhere', [{ signOut: true }]],
    ['the user is removed and restored', [{ roles: [] }, { roles: ['approver'] }]],
  ] as const)('are invalid after %s', async ([, edits]) => {
    const server = await startTestServer();
    const code = await createSignInCode(server, 'ada');
    for (const body of edits) {
      server.advance(1);
      const { headers } = await server.send('GET', '/api/v1/users/ada', { as: 'owner' });
      const etag = { 'if-match': String(headers.etag) };
      expect((await server.send('PUT', '/api/v1/users/ada', { as: 'owner', body, headers: etag })).status).toBe(200);
    }
    server.advance(1);
    expectProblem(await redeemCode(server, code), 401, 'Unauthorized');
    expect((await redeemCode(server, await createSignInCode(server, 'ada'))).status, 'a new link works').toBe(200);
  });

  test.each<[string, unknown, number, string]>([
    ['an unknown code', { code: 'x'.repeat(43) }, 401, 'Unauthorized'],
    ['a token', { code: tokenFor('ada') }, 401, 'Unauthorized'],
    ['an empty code', { code: '' }, 400, 'InvalidInput'],
    ['an overlong code', { code: 'x'.repeat(129) }, 400, 'InvalidInput'],
    ['no code', {}, 400, 'InvalidInput'],
    ['a list', ['x'], 400, 'InvalidInput'],
    ['an extra field', { code: 'x', user: 'owner' }, 400, 'InvalidInput'],
  ])('reject %s', async (_, body, status, title) => {
    const server = await startTestServer();
    const before = server.rowCounts();
    const response = await server.send('POST', '/api/v1/session', { body, headers: consoleHeaders(server) });
    expectProblem(response, status, title);
    expect(response.headers['set-cookie']).toBeUndefined();
    expect(server.rowCounts()).toEqual(before);
  });

  test('work after any number of wrong codes', async () => {
    const server = await startTestServer();
    const code = await createSignInCode(server, 'ada');
    const guesses = await Promise.all(
      Array.from({ length: 30 }, (_, n) => redeemCode(server, `guess-${n}`.padEnd(43, 'x'))),
    );
    for (const guess of guesses) expectProblem(guess, 401, 'Unauthorized');
    expect((await redeemCode(server, code)).status).toBe(200);
  });
});

describe('sessions', () => {
  test('expire after twelve idle hours or seven days in total', async () => {
    const server = await startTestServer();
    const cookie = await signIn(server, 'ada');
    const me = () => server.send('GET', '/api/v1/me', { headers: { cookie } });
    const unused = await signIn(server, 'ada');
    for (let passed = 0; passed < 7 * day; passed += 11 * hour) {
      expect((await me()).status, `after ${passed / hour} hours`).toBe(200);
      server.advance(Math.min(11 * hour, 7 * day - passed));
    }
    expectProblem(await me(), 401, 'Unauthorized');
    expectProblem(await server.send('GET', '/api/v1/me', { headers: { cookie: unused } }), 401, 'Unauthorized');

    const idle = await signIn(server, 'ada');
    server.advance(12 * hour);
    expectProblem(await server.send('GET', '/api/v1/me', { headers: { cookie: idle } }), 401, 'Unauthorized');
  });

  test('end on sign-out or when an owner revokes them', async () => {
    const server = await startTestServer();
    const cookies = [await signIn(server, 'ada'), await signIn(server, 'ada'), await signIn(server, 'ada')];
    const [first = '', second = '', third = ''] = cookies;
    const signOut = await server.send('DELETE', '/api/v1/session', fromConsole(server, first));
    expect(signOut.body).toEqual({ ended: true });
    expect(signOut.headers['set-cookie']).toEqual([expect.stringMatching(/^mendgate_session=; .*Max-Age=0/)]);
    const getStatus = async (cookie: string) =>
      (await server.send('GET', '/api/v1/me', { headers: { cookie } })).status;
    expect(await getStatus(first)).toBe(401);
    expect(await getStatus(second)).toBe(200);

    const { items } = (await server.send('GET', '/api/v1/tokens', { as: 'owner' })).body as {
      items: { id: string; origin: string }[];
    };
    const sessions = items.filter(({ origin }) => origin === 'sign-in');
    expect(sessions).toHaveLength(2);
    await server.send('DELETE', `/api/v1/tokens/${sessions[0]?.id}`, { as: 'owner' });
    expect((await Promise.all([getStatus(second), getStatus(third)])).toSorted()).toEqual([200, 401]);

    server.advance(1);
    await server.send('PUT', '/api/v1/users/ada', {
      as: 'owner',
      body: { signOut: true },
      headers: { 'if-match': '"1"' },
    });
    expect(await Promise.all([getStatus(second), getStatus(third)])).toEqual([401, 401]);
    server.advance(1);
    expect(await getStatus(await signIn(server, 'ada'))).toBe(200);
  });

  test('stay invalid after a removed user is restored', async () => {
    const server = await startTestServer();
    const cookie = await signIn(server, 'ada');
    const put = async (body: object) => {
      const { headers } = await server.send('GET', '/api/v1/users/ada', { as: 'owner' });
      await server.send('PUT', '/api/v1/users/ada', {
        as: 'owner',
        body,
        headers: { 'if-match': String(headers.etag) },
      });
    };
    server.advance(1);
    await put({ roles: [] });
    expectProblem(await server.send('GET', '/api/v1/me', { headers: { cookie } }), 401, 'Unauthorized');
    server.advance(1);
    await put({ roles: ['approver'] });
    expectProblem(await server.send('GET', '/api/v1/me', { headers: { cookie } }), 401, 'Unauthorized');
  });

  test('are not interchangeable with bearer tokens', async () => {
    const server = await startTestServer();
    const session = (await signIn(server, 'owner')).split('=')[1] ?? '';
    const bearer = { headers: { authorization: `Bearer ${session}` } };
    expectProblem(await server.send('GET', '/api/v1/me', bearer), 401, 'Unauthorized');
    const created = await server.send('POST', '/api/v1/tokens', { as: 'owner', body: { name: 'ci' } });
    const cookie = `mendgate_session=${created.body.token}`;
    expectProblem(await server.send('GET', '/api/v1/me', { headers: { cookie } }), 401, 'Unauthorized');
  });

  test('are rejected if the cookie appears twice', async () => {
    const server = await startTestServer();
    const [ada, owner] = [await signIn(server, 'ada'), await signIn(server, 'owner')];
    expectProblem(
      await server.send('GET', '/api/v1/me', { headers: { cookie: `${ada}; ${owner}` } }),
      401,
      'Unauthorized',
    );
  });
});

describe('CSRF protection', () => {
  const crossOriginCases: [string, (server: HttpTestServer) => Record<string, string>][] = [
    ['no Origin', () => ({ 'x-mendgate': 'console' })],
    ['no x-mendgate header', ({ address }) => ({ origin: address })],
    ['a wrong x-mendgate header', ({ address }) => ({ origin: address, 'x-mendgate': 'yes' })],
    ['another site', () => ({ origin: 'https://evil.example', 'x-mendgate': 'console' })],
    ['another port', () => ({ origin: 'http://127.0.0.1:1', 'x-mendgate': 'console' })],
    [
      'another loopback hostname',
      ({ address }) => ({ origin: address.replace('127.0.0.1', 'localhost'), 'x-mendgate': 'console' }),
    ],
    ['another scheme', ({ address }) => ({ origin: address.replace('http:', 'https:'), 'x-mendgate': 'console' })],
    [
      'an origin with a matching prefix',
      ({ address }) => ({ origin: `${address}.evil.example`, 'x-mendgate': 'console' }),
    ],
    ['an opaque origin', () => ({ origin: 'null', 'x-mendgate': 'console' })],
  ];
  test.each(crossOriginCases)('rejects writes and sign-in with %s', async (_, buildHeaders) => {
    const server = await startTestServer();
    const cookie = await signIn(server, 'owner');
    const code = await createSignInCode(server, 'ada');
    const before = server.rowCounts();
    const headers = { ...buildHeaders(server), cookie };
    const { body } = stopped;
    expectProblem(await server.send('PUT', '/api/v1/kill-switch', { body, headers }), 403, 'Forbidden');
    expectProblem(await server.send('POST', '/api/v1/users/ada/sign-in-link', { headers }), 403, 'Forbidden');
    expectProblem(await server.send('DELETE', '/api/v1/session', { headers }), 403, 'Forbidden');
    expectProblem(await redeemCode(server, code, buildHeaders(server)), 403, 'Forbidden');
    expect(server.rowCounts()).toEqual(before);
    expect((await server.send('GET', '/api/v1/me', { headers })).status, 'reads are allowed').toBe(200);
    // Bearer tokens are exempt because browsers do not send them automatically.
    const bearer = { ...buildHeaders(server), authorization: `Bearer ${tokenFor('owner')}` };
    expect((await server.send('PUT', '/api/v1/kill-switch', { body, headers: bearer })).status).toBe(200);
  });

  test('still enforces roles for same-origin requests', async () => {
    const server = await startTestServer();
    const cookie = await signIn(server, 'vera');
    expectProblem(
      await server.send('PUT', '/api/v1/kill-switch', fromConsole(server, cookie, stopped)),
      403,
      'Forbidden',
    );
    const ada = await signIn(server, 'ada');
    const response = await server.send('PUT', '/api/v1/kill-switch', fromConsole(server, ada, stopped));
    expect(response.body).toMatchObject({ stopped: true, by: 'ada' });
  });
});

describe('behind a proxy', () => {
  const url = 'https://mendgate.example.com';
  const startBehindProxy = async () => {
    const server = await startTestServer();
    const siteInfo = { ...server.ports.site.getConfig(), url };
    const ports = { ...server.ports, site: { getConfig: () => siteInfo } };
    const onError = (operation: string, error: unknown) => void server.errors.push(`${operation}: ${error}`);
    const httpServer = await startHttpServer(ports, 0, onError, server.sockets);
    onTestFinished(() => httpServer.close());
    return {
      ...server,
      sendViaProxy: (method: string, path: string, request: TestRequest) =>
        sendRequest(httpServer.address, method, path, request),
    };
  };
  const host = 'mendgate.example.com';

  test('uses the public URL in links and sets a Secure cookie', async () => {
    const server = await startBehindProxy();
    const { body } = await server.sendViaProxy('POST', '/api/v1/users/ada/sign-in-link', {
      as: 'owner',
      headers: { host },
    });
    const { link } = body as { link: string };
    expect(link).toMatch(/^https:\/\/mendgate\.example\.com\/sign-in#[\w-]{43}$/);
    const headers = { host, origin: url, 'x-mendgate': 'console' };
    const response = await server.sendViaProxy('POST', '/api/v1/session', {
      headers,
      body: { code: link.split('#')[1] },
    });
    expect(response.status).toBe(200);
    expect(String(response.headers['set-cookie'])).toMatch(/HttpOnly; Secure; SameSite=Strict$/);
    const cookie = readCookie(response);
    const put = (overrides: Record<string, string>) =>
      server.sendViaProxy('PUT', '/api/v1/kill-switch', { ...stopped, headers: { ...headers, cookie, ...overrides } });
    expect((await put({})).status).toBe(200);
    for (const origin of ['http://mendgate.example.com', 'https://mendgate.example.com:8443', 'https://evil.example'])
      expect((await put({ origin })).status, origin).toBe(403);
    const config = await server.sendViaProxy('GET', '/config.json', { headers: { host } });
    expect(config.body).toMatchObject({ url, signIn: { kind: 'link' } });
    for (const other of ['evil.example', 'mendgate.example.com.evil.example', 'www.mendgate.example.com'])
      expect((await server.sendViaProxy('GET', '/healthz', { headers: { host: other } })).status, other).toBe(403);
  });
});

test('rejects sign-in with a WebSocket ticket or the ticket of an unknown user', async () => {
  const server = await startTestServer();
  const expiresAt = new Date(Date.parse(server.now()) + 60_000).toISOString();
  const tickets = [
    ['websocket', 'ada'],
    ['sign-in', 'unknown'],
  ] as const;
  for (const [purpose, user] of tickets) {
    const sha256 = hashSecret(purpose);
    await server.ports.store.write([
      createItem(schemas.ticket, keys.ticket(sha256), { sha256, purpose, tenant, user, expiresAt }),
    ]);
    expectProblem(await redeemCode(server, purpose), 401, 'Unauthorized');
  }
});
