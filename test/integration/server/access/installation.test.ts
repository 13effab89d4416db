// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { createApiClient } from '../../../../src/cli/client/api-client.ts';
import { startServer } from '../../../../src/runtime/local/start.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';

test('only owners of the primary tenant learn where the server is installed', async () => {
  const data = createTempDir();
  const command = 'mendgate --data /srv/private';
  const helm = { release: 'private-release', namespace: 'private-namespace' };
  const { address, stop } = await startServer({
    data,
    port: 0,
    demo: false,
    demoReset: false,
    search: { embeddings: 'off' },
    command,
    installation: { helm },
    print: () => undefined,
    onError: () => undefined,
  });
  onTestFinished(stop);
  async function readProfile(link = '') {
    const { headers } = await fetch(`${address}/api/v1/session`, {
      method: 'POST',
      headers: { origin: address, 'x-mendgate': 'console', 'content-type': 'application/json' },
      body: JSON.stringify({ code: link.split('#')[1] }),
    });
    const cookie = headers.get('set-cookie')?.split(';')[0] ?? '';
    return (await fetch(`${address}/api/v1/me`, { headers: { cookie } })).json();
  }
  const owner = createApiClient({ data, server: undefined, token: undefined });

  expect(await (await fetch(`${address}/config.json`)).text()).not.toContain('private');
  expect((await owner.call('get-me')).installation).toEqual({ command, helm });

  await owner.call('add-user', { body: { id: 'bo', name: 'Bo', roles: ['approver'] } });
  const { link } = await owner.call('create-sign-in-link', { params: { user: 'bo' } });
  const { signIn } = await owner.call('create-tenant', { body: { id: 'acme', clusters: [], owner: { id: 'ana' } } });
  const { token } = await owner.call('create-token', { body: { name: 'ci', scopes: ['read'] } });
  const service = createApiClient({ data, server: address, token });
  for (const profile of [await readProfile(link), await readProfile(signIn?.link), await service.call('get-me')]) {
    expect(profile).toHaveProperty('roles');
    expect(profile).not.toHaveProperty('installation');
  }
});
