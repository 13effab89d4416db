// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { getDataLayout } from '../../../src/adapters/filesystem/layout.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { type ApiClient, createApiClient } from '../../../src/cli/client/api-client.ts';
import { hashJson, sha256Hex } from '../../../src/core/platform/store/hash.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../src/core/platform/store/read.ts';
import { schemas, upsertItem } from '../../../src/core/platform/store/schemas.ts';
import { checkServerOptions, type StartOptions, startServer } from '../../../src/runtime/local/start.ts';
import { describeAuthor } from '../../../src/views/config/history.ts';
import { buildSample, sampleSecrets } from '../../support/configuration.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import { createTempDir } from '../../support/process/run-cli.ts';
import { manualRunbook } from '../../support/server/runbooks.ts';

const env = { TOKEN: 'the-first-token-of-alertmanager', SHORT: 'hunter2', KEY: 'routing-key' };
const declared = {
  users: { ada: { role: 'approver', email: 'ada@example.com' }, owner: { role: 'owner', email: 'me@example.com' } },
  webhooks: { alerts: { source: 'alertmanager', secretEnv: 'TOKEN' } },
  channels: { pager: { type: 'pagerduty', tokenEnv: 'KEY' } },
};

function toOptions(data: string, document: object, variables: NodeJS.ProcessEnv = env): StartOptions {
  const file = join(createTempDir(), 'configuration.yaml');
  writeFileSync(file, stringify(document));
  const base = { data, port: 0, demo: false, demoReset: false, search: { embeddings: 'off' }, command: 'mendgate' };
  return { ...base, provisioning: { file, env: variables }, print: () => undefined, onError: () => undefined };
}

/** Starts a server, runs `use`, stops the server, and returns the errors that it reported. */
async function withServer(options: StartOptions, use: (api: ApiClient) => Promise<void> = async () => {}) {
  const errors: string[] = [];
  const server = await startServer({ ...options, onError: (_, error) => void errors.push(String(error)) });
  await use(createApiClient({ data: options.data, server: undefined, token: undefined })).finally(server.stop);
  return errors;
}

async function isAccepted({ address }: ApiClient, token: string): Promise<boolean> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  return (
    (await fetch(`${address}/webhooks/alertmanager/alerts`, { method: 'POST', headers, body: '{}' })).status !== 401
  );
}

const getUser = (api: ApiClient, user: string) => api.call('get-user', { params: { user } });
const getWorkflow = (api: ApiClient) => api.call('get-setting', { params: { name: 'workflow' } });

/** Removes a user, revokes a secret and deletes a channel, as an owner does in the console. */
async function revokeAccess(api: ApiClient): Promise<void> {
  const ifMatch = `"${(await getUser(api, 'ada')).version}"`;
  await api.call('update-user', { params: { user: 'ada' }, body: { roles: [] }, ifMatch });
  await api.call('rotate-webhook-secret', { params: { webhook: 'alerts' }, query: { revoke: 'true' } });
  await api.call('delete-channel', { params: { channel: 'pager' } });
}

async function expectRevoked(api: ApiClient): Promise<void> {
  expect(await getUser(api, 'ada')).toMatchObject({ signIn: 'removed' });
  expect(await isAccepted(api, env.TOKEN)).toBe(false);
  expect((await api.call('list-channels')).items).toEqual([]);
}

test('entries are added, follow their changes, are removed with their declaration, and can return', async () => {
  const data = createTempDir();
  const more = { settings: { workflow: { maxAttempts: 7 } }, runbooks: { 'mail-queue': { source: manualRunbook } } };
  const added = await withServer(toOptions(data, { ...declared, ...more }), async (api) => {
    expect(await getUser(api, 'ada')).toMatchObject({ roles: ['approver'], email: 'ada@example.com' });
    expect(await isAccepted(api, env.TOKEN)).toBe(true);
    expect((await api.call('list-channels')).items).toMatchObject([{ name: 'pager' }]);
    expect((await getWorkflow(api)).document).toMatchObject({ maxAttempts: 7 });
    expect((await api.call('list-runbooks')).items).toMatchObject([{ active: { version: 1 } }]);
    await api.call('add-user', { body: { id: 'bob', name: 'Bob', roles: ['viewer'] } });
  });

  const rotated = { ...env, TOKEN: 'the-second-token-of-alertmanager' };
  const users = { 'ada.l': declared.users.ada, owner: { role: 'owner', email: 'other@example.com' } };
  const changed = await withServer(toOptions(data, { ...declared, users }, rotated), async (api) => {
    expect(await getUser(api, 'ada')).toMatchObject({ signIn: 'removed' });
    expect(await getUser(api, 'ada.l')).toMatchObject({ email: 'ada@example.com' });
    expect([await isAccepted(api, env.TOKEN), await isAccepted(api, rotated.TOKEN)]).toEqual([false, true]);
    expect((await getWorkflow(api)).document).not.toMatchObject({ maxAttempts: 7 });
  });

  const removed = await withServer(toOptions(data, { users: { ada: declared.users.ada } }), async (api) => {
    const roles = await Promise.all(['owner', 'bob', 'ada'].map(async (id) => (await getUser(api, id)).roles));
    expect(roles).toEqual([['owner'], ['viewer'], ['approver']]);
    expect(await isAccepted(api, rotated.TOKEN)).toBe(false);
    expect((await api.call('list-channels')).items).toEqual([]);
    expect((await api.call('list-credentials')).items).toEqual([]);
  });
  expect([...added, ...changed, ...removed]).toEqual([]);
});

test('a restart undoes no change of an owner, and a changed entry restores no access', async () => {
  const data = createTempDir();
  const settings = { workflow: { maxAttempts: 7 } };
  await withServer(toOptions(data, { ...declared, settings }), async (api) => {
    await revokeAccess(api);
    const { document, version } = await getWorkflow(api);
    const body = new Blob([JSON.stringify({ ...document, maxAttempts: 2 })]);
    await api.call('put-setting', { params: { name: 'workflow' }, body, ifMatch: `"${version}"` });
  });
  const users = { ada: { ...declared.users.ada, role: 'owner' } };
  const webhooks = { alerts: { ...declared.webhooks.alerts, cluster: 'other' } };
  await withServer(toOptions(data, { ...declared, users, webhooks, settings }), async (api) => {
    await expectRevoked(api);
    expect((await getWorkflow(api)).document).toMatchObject({ maxAttempts: 2 });
  });
});

test('a new secret undoes no change of an owner, and a changed channel gets its credential back', async () => {
  const data = createTempDir();
  const params = { webhook: 'alerts' };
  const webhooks = { ...declared.webhooks, generic: { source: 'generic', cluster: 'edge' } };
  const { pager } = declared.channels;
  const document = { webhooks, channels: { pager, other: pager } };
  await withServer(toOptions(data, document), async (api) => {
    await api.call('update-webhook', { params, body: { cluster: 'other', mapping: 'payload' } });
    for (const channel of ['pager', 'other']) {
      await api.call('delete-channel', { params: { channel } });
      await api.call('delete-credential', { params: { credential: `channel-${channel}` } });
    }
  });
  const rotated = { TOKEN: 'the-second-token-of-alertmanager', KEY: 'another-key' };
  const channels = { pager, other: { ...pager, minSeverity: 'high' } };
  const errors = await withServer(toOptions(data, { webhooks, channels }, rotated), async (api) => {
    expect(await isAccepted(api, rotated.TOKEN)).toBe(true);
    expect(await api.call('get-webhook', { params })).toMatchObject({ cluster: 'other', mapping: 'payload' });
    expect((await api.call('list-credentials')).items).toMatchObject([{ name: 'channel-other' }]);
    expect((await api.call('list-channels')).items).toMatchObject([{ name: 'other' }]);
    // Each start also sets up the built-in webhooks.
    expect((await api.call('get-webhook', { params: { webhook: 'generic' } })).cluster).toBe('edge');
  });
  expect(errors).toEqual([]);
});

test('the database cannot confirm a guess of a secret', async () => {
  const [first, second] = [createTempDir(), createTempDir()];
  const rotated = { TOKEN: 'the-second-token-of-alertmanager', KEY: 'another-key' };
  const readRecords = async (data: string) => {
    for (const variables of [env, rotated]) await withServer(toOptions(data, declared, variables));
    const file = readFileSync(getDataLayout(data).database, 'latin1');
    for (const secret of [env.TOKEN, env.KEY, rotated.TOKEN, rotated.KEY])
      expect(file.includes(sha256Hex(secret)), secret).toBe(false);
    const database = openDatabase(getDataLayout(data).database);
    const store = createSqliteStore(database);
    const items = await Promise.all([keys.provisioned('default'), keys.webhook('alerts')].map((key) => store.get(key)));
    database.close();
    return JSON.stringify(items).match(/[0-9a-f]{64}/g) ?? [];
  };
  // The hashes depend on a key that is not in the database.
  const [some, others] = [await readRecords(first), await readRecords(second)];
  expect(some).not.toEqual([]);
  expect(new Set(some).intersection(new Set(others)).size).toBe(0);
});

test('a deployment can return to its earlier token, but not to one that an owner has deleted', async () => {
  const data = createTempDir();
  const declare = (url: string) => ({
    evidenceSources: { metrics: { config: { type: 'prometheus', url }, credentialEnv: 'KEY' } },
  });
  const deploy = (KEY: string, use?: (api: ApiClient) => Promise<void>, url = 'https://a.example.com') =>
    withServer(toOptions(data, declare(url), { KEY }), use);
  const remove = async (api: ApiClient) =>
    void (await api.call('delete-evidence-source', { params: { source: 'metrics' } }));
  expect([await deploy('first'), await deploy('mistyped'), await deploy('first', remove)].flat()).toEqual([]);
  const expectNone = async (api: ApiClient) => expect((await api.call('list-evidence-sources')).items).toEqual([]);
  expect(await deploy('first', expectNone, 'https://b.example.com')).toEqual([
    expect.stringMatching(/evidenceSources\.metrics: .*an owner has removed or replaced this secret/i),
  ]);
  expect(await deploy('second', undefined, 'https://b.example.com')).toEqual([]);
});

test('what an earlier release has provisioned is not applied again, and is removed with its declaration', async () => {
  const data = createTempDir();
  const bob = { role: 'viewer' };
  await withServer(toOptions(data, { ...declared, users: { ...declared.users, bob } }), revokeAccess);
  const database = openDatabase(getDataLayout(data).database);
  const [store, key] = [createSqliteStore(database), keys.provisioned('default')];
  // That release hashed each entry with its defaults, and with the values of its secrets.
  const url = 'https://events.pagerduty.com/v2/enqueue';
  const routing = { events: ['escalated'], minSeverity: 'low', projects: [] };
  const earlier = {
    users: { ada: hashJson(declared.users.ada), owner: hashJson(declared.users.owner), bob: hashJson(bob) },
    webhooks: { alerts: hashJson({ source: 'alertmanager', secretEnv: env.TOKEN }) },
    webhookSecrets: { alerts: hashJson({ source: 'alertmanager', secret: env.TOKEN }) },
    channels: { pager: hashJson({ type: 'pagerduty', tokenEnv: env.KEY, url, ...routing }) },
  };
  await store.write([upsertItem(schemas.provisioned, key, await loadItem(store, schemas.provisioned, key), earlier)]);
  database.close();
  await withServer(toOptions(data, declared), async (api) => {
    await expectRevoked(api);
    expect(await getUser(api, 'bob')).toMatchObject({ signIn: 'removed' });
  });
});

test('an entry that conflicts with the stored data is reported, and is applied once the conflict has ended', async () => {
  const data = createTempDir();
  const params = { credential: 'channel-pager' };
  await withServer(toOptions(data, {}), async (api) => {
    await api.call('put-credential', { params, body: { type: 'password', value: 'secret' } });
  });
  const errors = await withServer(toOptions(data, declared), async (api) => {
    expect(await isAccepted(api, env.TOKEN)).toBe(true);
    await api.call('delete-credential', { params });
  });
  expect(errors[0]).toMatch(/configuration\.yaml:\d+: channels\.pager/);
  await withServer(toOptions(data, declared), async (api) => {
    expect((await api.call('list-channels')).items).toMatchObject([{ name: 'pager' }]);
  });
});

test("the document's settings are merged into a default file, and a changed file replaces no saved version", async () => {
  const [data, defaultConfig] = [createTempDir(), writeFastConfig({ workflow: { groupWaitSeconds: 5 } })];
  const options = toOptions(data, { settings: { workflow: { maxAttempts: 7 } } });
  await withServer({ ...options, defaultConfig });
  const changed = writeFastConfig({ workflow: { groupWaitSeconds: 6 } });
  await withServer({ ...options, defaultConfig: changed }, async (api) => {
    expect((await getWorkflow(api)).document).toMatchObject({ groupWaitSeconds: 5, maxAttempts: 7 });
    const { items } = await api.call('list-setting-versions', { params: { name: 'workflow' } });
    expect(items.filter(({ version }) => version > 0).map(describeAuthor)).toEqual(['The deployment']);
  });
});

test('a document with every section passes the check that needs no server', async () => {
  const sample = buildSample({ cluster: 'prod', gitUrl: 'https://github.com/example/ledger', now: Date.now() });
  await expect(checkServerOptions(toOptions(createTempDir(), parse(sample), sampleSecrets))).resolves.toBeDefined();
});

test.for<[object, RegExp]>([
  [{ users: { ada: { role: 'admin' } } }, /yaml:3: users\.ada\.role: .*approver/],
  [{ users: { owner: { role: 'viewer' } } }, /users\.owner\.role: must be owner/],
  [{ webhooks: { alertmanager: declared.webhooks.alerts } }, /webhooks\.alertmanager: is the name of a built-in/],
  [{ webhooks: { a: { source: 'grafana', secretEnv: 'UNSET' } } }, /webhooks\.a\.secretEnv: UNSET is not set\. Add it/],
  [
    { webhooks: { a: { source: 'grafana', secretEnv: 'SHORT' } } },
    /yaml:4: webhooks\.a\.secretEnv: the value of SHORT/,
  ],
  [{ settings: { workflow: { maxAttempts: 0 } } }, /yaml:3: settings\.workflow\.maxAttempts/],
  [{ settings: { masking: { patterns: ['('] } } }, /settings\.masking/],
  [{ runbooks: { a: { source: 'name: a' } } }, /runbooks\.a\.source/],
])('%j stops the server with its line and key, and without a secret', async ([document, message]) => {
  const check = checkServerOptions(toOptions(createTempDir(), document));
  await expect(check).rejects.toThrow(message);
  await expect(check).rejects.not.toThrow(/hunter2/);
});
