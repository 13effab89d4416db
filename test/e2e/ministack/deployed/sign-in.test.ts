import { beforeAll, describe, expect, inject, test } from 'vitest';
import { hashSecret } from '../../../../src/core/platform/access/auth/tokens.ts';
import { formatLoginCode } from '../../../../src/views/auth/principal.ts';
import { createDeploymentClient } from './client.ts';
import { signToken } from './issuer.ts';

const deployment = createDeploymentClient(inject('deployed'));
const subject = 'sign-in-owner';
const minute = 60;
const now = Math.floor(Date.now() / 1000);
beforeAll(() => deployment.createUser(subject, 'owner'));

/** All tokens identify an owner, so a rejection can only be caused by the token. */
const invalidTokens: Record<string, () => Promise<string | undefined>> = {
  'no token': async () => undefined,
  'forged signature with a real key ID': () => signToken(deployment.issuer, subject, { key: 'forged' }),
  'expired token': () => signToken(deployment.issuer, subject, { overrides: { exp: now - minute } }),
  'token not yet valid': () => signToken(deployment.issuer, subject, { overrides: { nbf: now + 5 * minute } }),
  'wrong audience': () => signToken(deployment.issuer, subject, { overrides: { aud: 'another' } }),
  'wrong issuer': () => signToken(deployment.issuer, subject, { overrides: { iss: 'https://login.example.com' } }),
  'unsigned token': async () => {
    const [head, body] = (await signToken(deployment.issuer, subject)).split('.');
    const none = Buffer.from(
      JSON.stringify({ ...JSON.parse(String(Buffer.from(`${head}`, 'base64url'))), alg: 'none' }),
    );
    return `${none.toString('base64url')}.${body}.`;
  },
  'malformed token': async () => 'aaa.bbb.ccc',
};

describe('authentication', () => {
  test.each(Object.entries(invalidTokens))('%s: returns 401 and changes nothing', async (_, createToken) => {
    const token = await createToken();
    const auth = token === undefined ? {} : { token };
    expect((await deployment.request('GET', '/api/v1/incidents', auth)).status).toBe(401);
    const stop = await deployment.request('PUT', '/api/v1/kill-switch', { ...auth, body: { stopped: true } });
    expect(stop.status).toBe(401);
    const validToken = await signToken(deployment.issuer, subject);
    expect((await deployment.request('GET', '/api/v1/kill-switch', { token: validToken })).body).toMatchObject({
      stopped: false,
    });
  });

  test('accepts service tokens and CLI logins, but no JWT, on the routes without an authorizer', async () => {
    const token = await signToken(deployment.issuer, subject);
    const getMe = (bearer: string) => deployment.request('GET', '/token/api/v1/me', { token: bearer });
    expect((await getMe(token)).status).toBe(401);
    const created = await deployment.request('POST', '/api/v1/tokens', { token, body: { name: 'ci' } });
    const serviceToken = (created.body as { token: string }).token;
    expect((await getMe(serviceToken)).body).toMatchObject({ credential: { method: 'service-token' } });

    const cliToken = `mgt_${crypto.randomUUID()}`;
    const id = hashSecret(cliToken);
    await deployment.request('POST', '/api/v1/logins', {
      token,
      body: { id, code: formatLoginCode(id), name: 'laptop' },
    });
    expect((await getMe(cliToken)).body).toMatchObject({ credential: { method: 'cli' } });
    await deployment.request('DELETE', `/token/api/v1/tokens/${id}`, { token: cliToken });
    expect((await getMe(cliToken)).status).toBe(401);
  });

  test('links an invitation to the first subject with the verified email address', async () => {
    const email = 'guest@example.com';
    const request = { id: 'guest', name: 'Guest', roles: ['viewer'], email };
    expect(await deployment.invoke('create-user', request)).toMatchObject({
      failed: false,
      payload: { signIn: 'invited' },
    });
    const getMe = async (sub: string, overrides: Record<string, unknown>) =>
      deployment.request('GET', '/api/v1/me', { token: await signToken(deployment.issuer, sub, { overrides }) });
    expect((await getMe('guest-1', { email })).status).toBe(403);
    expect((await getMe('guest-1', { email, email_verified: false })).status).toBe(403);
    expect(await getMe('guest-1', { email, email_verified: true })).toMatchObject({
      status: 200,
      body: { id: 'guest' },
    });
    expect((await getMe('guest-2', { email, email_verified: true })).status).toBe(403);
    expect(await getMe('guest-1', {})).toMatchObject({ status: 200, body: { id: 'guest' } });
  });

  test('accepts the old and new webhook secrets after rotation', async () => {
    const token = await signToken(deployment.issuer, subject);
    const body = { id: 'dog', source: 'alertmanager', auth: { kind: 'bearer' }, cluster: 'prod' };
    const created = await deployment.request('POST', '/api/v1/webhooks', { token, body });
    expect(created.status).toBe(201);
    const rotated = await deployment.request('POST', '/api/v1/webhooks/dog/secret', { token });
    expect(rotated.status).toBe(200);
    for (const { body } of [created, rotated]) {
      const { secret } = body as { secret: string };
      const delivery = await deployment.request('POST', '/webhooks/alertmanager/dog', {
        token: secret,
        body: { alerts: [] },
      });
      expect(delivery.status, JSON.stringify(delivery.body)).toBe(202);
    }
  });

  test('serves the console configuration without authentication', async () => {
    const signIn = { kind: 'oidc', issuer: deployment.issuer.url, client: deployment.issuer.audience };
    const { status, body } = await deployment.request('GET', '/config.json');
    expect({ status, body }).toEqual({
      status: 200,
      body: { mode: 'aws', demo: false, llm: true, signIn, webSocketPath: '/live' },
    });
  });

  test('requires the webhook secret for deliveries', async () => {
    await deployment.createWebhook('sign-in');
    const request = (token: string) =>
      deployment.request('POST', '/webhooks/alertmanager/sign-in', { token, body: {} });
    expect((await request('wrong')).status).toBe(401);
    expect((await request(await signToken(deployment.issuer, subject))).status).toBe(401);
  });
});
