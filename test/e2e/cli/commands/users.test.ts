import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { CreateTokenResponse, TokenList } from '../../../../src/contracts/api/auth.ts';
import type { CreateUserResponse, SignInLink, UserList } from '../../../../src/contracts/api/users.ts';
import type { WebhookCredentials } from '../../../../src/contracts/api/webhooks.ts';
import { createTempDir, expectCliError, mendgate } from '../../../support/process/run-cli.ts';
import { startServerProcess } from '../../../support/process/server-process.ts';

/** Exchanges a sign-in link for a session cookie, as the console does. */
async function redeemLink(link: string): Promise<{ status: number; cookie: string }> {
  const { origin, hash } = new URL(link);
  const response = await fetch(`${origin}/api/v1/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin, 'x-mendgate': 'console' },
    body: JSON.stringify({ code: hash.slice(1) }),
  });
  return { status: response.status, cookie: response.headers.get('set-cookie')?.split(';')[0] ?? '' };
}

test('issues working single-use links, tokens and webhook secrets without storing them in the database', {
  timeout: 120_000,
}, async () => {
  const data = join(createTempDir(), 'data');
  const server = await startServerProcess(data, ['--demo']);
  onTestFinished(async () => void (await server.kill('SIGKILL')));
  const secrets: string[] = [];
  const runLocal = (...args: string[]) => mendgate('--data', data, ...args);
  const runJson = async <T>(...args: string[]): Promise<T> => {
    const { code, stdout, stderr } = await runLocal('--format', 'json', ...args);
    expect({ args, code, stderr }).toEqual({ args, code: 0, stderr: '' });
    return JSON.parse(stdout) as T;
  };
  const me = async (cookie: string) =>
    (await (await fetch(`${server.address}/api/v1/me`, { headers: { cookie } })).json()) as { id?: string };

  await expect.poll(server.output, { timeout: 120_000 }).toMatch(/sign in/);
  const [, first = ''] = /sign in +(http:\S+\/sign-in#[\w-]{43})/.exec(server.output()) ?? [];
  const owner = await redeemLink(first);
  expect(await me(owner.cookie)).toMatchObject({ id: 'owner', roles: ['owner'] });
  expect((await redeemLink(first)).status).toBe(401);

  const { user, signIn } = await runJson<CreateUserResponse>(
    'access',
    'users',
    'add',
    'ada',
    '--role',
    'approver',
    '--email',
    'ada@example.com',
  );
  expect(user).toMatchObject({ id: 'ada', name: 'ada', email: 'ada@example.com', signIn: 'link' });
  const ada = await redeemLink(signIn?.link ?? '');
  expect(await me(ada.cookie)).toMatchObject({ id: 'ada' });
  const ownerLink = await runJson<SignInLink>('access', 'users', 'sign-in-link');
  expect(ownerLink.user).toBe('owner');
  expect((await runLocal('access', 'users', 'sign-in-link', '--user', 'ada')).stdout).toMatch(
    /\/sign-in#[\w-]{43}\nSingle-use link for ada/,
  );
  secrets.push(
    ...[first, signIn?.link ?? '', ownerLink.link].map((link) => link.split('#')[1] ?? ''),
    ada.cookie.split('=')[1] ?? '',
  );

  const created = await runJson<CreateTokenResponse>('access', 'tokens', 'add', 'nightly', '--days', '1');
  const runWithToken = (...args: string[]) => mendgate('--server', server.address, '--token', created.token, ...args);
  expect((await runWithToken('approvals')).code).toBe(0);
  expectCliError(await runWithToken('access', 'users', 'list'), 1, /service tokens cannot/);
  const { items } = await runJson<TokenList>('access', 'tokens', 'list');
  expect(items.map(({ user, origin }) => `${user} ${origin}`).toSorted()).toEqual([
    'ada sign-in',
    'owner service',
    'owner sign-in',
    'owner start',
  ]);
  secrets.push(created.token);
  expect((await runLocal('access', 'tokens', 'list')).stdout).not.toContain(created.token);
  await runJson('access', 'tokens', 'revoke', created.id.slice(0, 12));
  expectCliError(await runWithToken('approvals'), 2, /invalid token/);
  expectCliError(
    await runLocal('access', 'tokens', 'revoke', items.find(({ origin }) => origin === 'start')?.id ?? ''),
    1,
    /startup token of the server cannot be revoked/,
  );

  const added = await runJson<WebhookCredentials>(
    'webhooks',
    'add',
    'dogs',
    '--source',
    'alertmanager',
    '--cluster',
    'demo',
  );
  const rotated = await runJson<WebhookCredentials>('webhooks', 'rotate', 'dogs');
  for (const { headers } of [added, rotated]) {
    const body = JSON.stringify({ alerts: [{ status: 'firing', labels: { alertname: 'DiskFull' } }] });
    const request = { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body };
    expect((await fetch(server.address + added.webhook.path, request)).status).toBe(202);
  }
  const listed = await runJson<{ items: { id: string; headers: object }[] }>('webhooks', 'list');
  expect(
    listed.items.find(({ id }) => id === 'dogs')?.headers,
    'the local CLI reads secrets from the data directory',
  ).toEqual(rotated.headers);
  expect((await runLocal('webhooks')).stdout).toMatch(
    /^dogs {2}alertmanager {2}POST http.*\n {2}authorization: Bearer /m,
  );

  expectCliError(await runLocal('access', 'users', 'update', 'owner', '--remove'), 1, /last owner/);
  expectCliError(await runLocal('access', 'users', 'add', '../x', '--role', 'viewer'), 2, /id: /);
  expect(await runJson('access', 'users', 'update', 'ada', '--remove')).toMatchObject({ roles: [] });
  expect(await me(ada.cookie)).toMatchObject({ title: 'Unauthorized' });
  expect((await runJson<UserList>('access', 'users', 'list')).items.map(({ id, signIn }) => `${id} ${signIn}`)).toEqual(
    ['ada removed', 'owner link'],
  );
  expect(await runJson('audit', 'verify')).toMatchObject({ ok: true });

  // A copy of the database must not reveal any credential.
  await server.kill('SIGTERM');
  const databaseFiles = readdirSync(data).filter((name) => name.startsWith('mendgate.db'));
  const databaseBytes = Buffer.concat(databaseFiles.map((name) => readFileSync(join(data, name))));
  for (const secret of [...secrets, added.secret ?? '', rotated.secret ?? '']) {
    expect(secret).toMatch(/^(mgt_)?[\w-]{43}$/);
    expect(databaseBytes.includes(secret)).toBe(false);
  }
});

test('a restart keeps sessions and restores the built-in owner', {
  timeout: 120_000,
}, async () => {
  const data = join(createTempDir(), 'data');
  let server = await startServerProcess(data, ['--demo']);
  onTestFinished(async () => void (await server.kill('SIGKILL')));
  const runLocal = (...args: string[]) => mendgate('--data', data, '--format', 'json', ...args);
  const { signIn } = JSON.parse(
    (await runLocal('access', 'users', 'add', 'ada', '--role', 'owner')).stdout,
  ) as CreateUserResponse;
  const { cookie } = await redeemLink(signIn?.link ?? '');
  expect(JSON.parse((await runLocal('access', 'users', 'update', 'owner', '--remove')).stdout)).toMatchObject({
    signIn: 'removed',
  });
  expectCliError(await runLocal('access', 'users', 'list'), 2, /user of this token was removed/);
  await server.kill('SIGTERM');
  server = await startServerProcess(data, ['--demo']);
  const response = await fetch(`${server.address}/api/v1/users`, { headers: { cookie } });
  const { items } = (await response.json()) as UserList;
  expect(items.map(({ id, roles }) => [id, roles])).toEqual([
    ['ada', ['owner']],
    ['owner', ['owner']],
  ]);
  expect((await runLocal('access', 'users', 'list')).code).toBe(0);
});

test.each(['mendgate.example.com', 'https://mendgate.example.com/x', 'ftp://x', 'https://a:b@x', 'https://x?y', ''])(
  'rejects --url %j before creating the data directory',
  async (url) => {
    const data = join(createTempDir(), 'data');
    expectCliError(await mendgate('--data', data, 'start', '--port', '0', '--url', url), 2, /--url/);
    expect(existsSync(data)).toBe(false);
  },
);
