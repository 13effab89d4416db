// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type ApiClient, createApiClient } from '../../../src/cli/client/api-client.ts';
import { readProvisioningFile } from '../../../src/runtime/local/provisioning/file.ts';
import { startServer } from '../../../src/runtime/local/start.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

const env = { TOKEN: 'the-first-token-of-alertmanager', SHORT: 'hunter2', KEY: 'routing-key' };
const declared = {
  users: { ada: { role: 'approver', email: 'ada@example.com' }, owner: { role: 'owner', email: 'me@example.com' } },
  webhooks: { alerts: { source: 'alertmanager', secretEnv: 'TOKEN' } },
  channels: { pager: { type: 'pagerduty', tokenEnv: 'KEY' } },
};

function read(content: object, variables: NodeJS.ProcessEnv = env) {
  const file = join(createTempDir(), 'provisioning.yaml');
  writeFileSync(file, JSON.stringify(content));
  return readProvisioningFile(file, variables);
}

/** Starts a server on the data directory, runs `use`, and stops the server. */
async function withServer(data: string, provisioning: ReturnType<typeof read>, use: (api: ApiClient) => Promise<void>) {
  const errors: string[] = [];
  const server = await startServer({
    data,
    provisioning,
    port: 0,
    demo: false,
    demoReset: false,
    search: { embeddings: 'off' },
    command: 'mendgate',
    print: () => undefined,
    onError: (operation, error) => void errors.push(`${operation}: ${error}`),
  });
  await use(createApiClient({ data, server: undefined, token: undefined })).finally(server.stop);
  return errors;
}

async function isAccepted({ address }: ApiClient, token: string): Promise<boolean> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  return (
    (await fetch(`${address}/webhooks/alertmanager/alerts`, { method: 'POST', headers, body: '{}' })).status !== 401
  );
}

const getUser = (api: ApiClient, user: string) => api.call('get-user', { params: { user } });

test('entries are added, follow their changes, and are removed with their declaration', async () => {
  const data = createTempDir();
  const added = await withServer(data, read(declared), async (api) => {
    expect(await getUser(api, 'ada')).toMatchObject({ roles: ['approver'], email: 'ada@example.com' });
    expect(await isAccepted(api, env.TOKEN)).toBe(true);
    expect((await api.call('list-channels')).items).toMatchObject([{ name: 'pager' }]);
  });

  const rotated = { ...env, TOKEN: 'the-second-token-of-alertmanager' };
  const users = { 'ada.l': declared.users.ada, owner: { role: 'owner', email: 'other@example.com' } };
  const changed = await withServer(data, read({ ...declared, users }, rotated), async (api) => {
    expect(await getUser(api, 'ada')).toMatchObject({ signIn: 'removed' });
    expect(await getUser(api, 'ada.l')).toMatchObject({ email: 'ada@example.com' });
    expect([await isAccepted(api, env.TOKEN), await isAccepted(api, rotated.TOKEN)]).toEqual([false, true]);
  });

  const removed = await withServer(data, read({}), async (api) => {
    expect((await getUser(api, 'owner')).roles).toEqual(['owner']);
    expect(await isAccepted(api, rotated.TOKEN)).toBe(false);
    expect((await api.call('list-channels')).items).toEqual([]);
    expect((await api.call('list-credentials')).items).toEqual([]);
  });
  expect([...added, ...changed, ...removed]).toEqual([]);
});

test('a restart brings back neither a removed user nor a revoked secret, even if its webhook moves', async () => {
  const data = createTempDir();
  await withServer(data, read(declared), async (api) => {
    const ifMatch = `"${(await getUser(api, 'ada')).version}"`;
    await api.call('update-user', { params: { user: 'ada' }, body: { roles: [] }, ifMatch });
    await api.call('rotate-webhook-secret', { params: { webhook: 'alerts' }, query: { revoke: 'true' } });
  });
  const webhooks = { alerts: { ...declared.webhooks.alerts, cluster: 'other' } };
  await withServer(data, read({ ...declared, webhooks }), async (api) => {
    expect(await getUser(api, 'ada')).toMatchObject({ signIn: 'removed' });
    expect(await isAccepted(api, env.TOKEN)).toBe(false);
  });
});

test('an entry that conflicts with the stored data is reported, and the server starts with the rest', async () => {
  const data = createTempDir();
  await withServer(data, read({}), async (api) => {
    const body = { type: 'password', value: 'secret' } as const;
    await api.call('put-credential', { params: { credential: 'channel-pager' }, body });
  });
  const errors = await withServer(data, read(declared), async (api) => {
    expect(await isAccepted(api, env.TOKEN)).toBe(true);
  });
  expect(errors).toEqual([expect.stringContaining('provisioning of channels.pager')]);
});

test.for<[object, RegExp]>([
  [{ users: { ada: { role: 'admin' } } }, /users\.ada\.role: .*approver/],
  [{ users: { ada: { role: 'owner', mail: 'a@example.com' } } }, /users\.ada: unknown key mail\. Use role, email/],
  [{ users: { Ada: { role: 'owner' } } }, /users\.Ada: must be at most 64 lowercase/],
  [{ users: { owner: { role: 'viewer' } } }, /users\.owner\.role: must be owner/],
  [{ webhooks: { grafana: declared.webhooks.alerts } }, /webhooks\.grafana: is the name of a built-in webhook/],
  [{ webhooks: { a: { source: 'grafana', secretEnv: 'UNSET' } } }, /webhooks\.a\.secretEnv: UNSET is not set\. Add it/],
  [{ webhooks: { a: { source: 'grafana', secretEnv: 'SHORT' } } }, /secretEnv: the value of SHORT must be 16 to/],
  [{ channels: { a: { type: 'teams', tokenEnv: 'hunter2' } } }, /channels\.a\.tokenEnv: must be the name of an env/],
  [
    { channels: { a: { type: 'slack', conversation: '#ops' } } },
    /channels\.a\.conversation: must be a Slack channel ID/,
  ],
])('%j is refused with its key and the remedy, and without a secret', ([content, message]) => {
  expect(() => read(content)).toThrow(message);
  expect(() => read(content)).not.toThrow(/hunter2/);
});
