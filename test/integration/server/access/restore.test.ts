// Which access and autonomy a server has after a restore of its data directory.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openDataDirectory } from '../../../../src/adapters/filesystem/data-directory.ts';
import { createFileSecrets } from '../../../../src/adapters/filesystem/secrets.ts';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../src/adapters/store/sqlite/store.ts';
import type { Role } from '../../../../src/contracts/auth/user.ts';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { Strategy } from '../../../../src/contracts/learning/strategy.ts';
import { resolvePrincipal } from '../../../../src/core/platform/access/auth/authenticate.ts';
import { createServiceToken, revokeToken } from '../../../../src/core/platform/access/auth/tokens.ts';
import { addUser, updateUser } from '../../../../src/core/platform/access/auth/users.ts';
import type { Site } from '../../../../src/core/platform/ports/configuration.ts';
import type { Key } from '../../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { loadItem, requireItem } from '../../../../src/core/platform/store/read.ts';
import { type ItemSchema, schemas, upsertItem } from '../../../../src/core/platform/store/schemas.ts';
import { loadStoredSetting } from '../../../../src/core/platform/store/settings.ts';
import { createBackup } from '../../../../src/runtime/local/backup/create.ts';
import { restoreBackup } from '../../../../src/runtime/local/backup/restore.ts';
import {
  bootstrapOwner,
  generateSecret,
  getDefaultWebhooks,
  setUpWebhook,
} from '../../../../src/runtime/local/bootstrap.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';

const tenant = 'default';
const at = '2026-03-01T08:00:00.000Z';
const version = '1.0.0';
const [webhook] = getDefaultWebhooks(undefined) as [ReturnType<typeof getDefaultWebhooks>[number]];
const strategyKey = keys.strategy(tenant, 'a-b');
const decisionKey = keys.autonomyDecision(tenant, 'a-b');
const counts = { attempts: 0, successes: 0, looksHealthy: 0, mitigations: 0, failures: 0, unknown: 0 };
const strategy: Strategy = {
  ...{ id: 'a-b', tenant, dataset: 'demo', cause: 'oom', name: 'restart', version: 1, updatedAt: at },
  ...{ durations: [], results: [true], recent: [], connections: [], fixes: [], weights: { good: 1, bad: 0, at } },
  scope: { level: 'namespace', cluster: 'prod', namespace: 'shop' },
  counts: { ...counts, recurrences: 0, rejections: 0, edits: 0 },
  autonomy: { status: 'granted', at, reason: 'it is reliable' },
};

/** Opens a data directory as a server would. */
async function open(data: string) {
  const directory = openDataDirectory(data);
  directory.close();
  const database = openDatabase(directory.databasePath);
  onTestFinished(() => database.close());
  const store = createSqliteStore(database);
  const secrets = createFileSecrets(directory.secretsPath);
  const site = { getConfig: () => ({ signIn: { kind: 'link' } }) } as Site;
  const ports = { store, site, clock: { now: () => at }, ids: { next: generateSecret, secret: generateSecret } };
  await bootstrapOwner(store, generateSecret(), at);
  await setUpWebhook({ store, secrets, secretWriter: secrets }, webhook);
  const load = async <T>(schema: ItemSchema<T>, key: Key) => (await requireItem(store, schema, key, key.pk)).value;
  const getUser = (id: string) => load(schemas.user, keys.user(tenant, id));
  return {
    ...{ ports, secrets, load, getUser, close: () => database.close() },
    save: async <T>(schema: ItemSchema<T>, key: Key, value: T) =>
      store.write([upsertItem(schema, key, await loadItem(store, schema, key), value)]),
    add: (id: string, role: Role) =>
      addUser(ports, { tenant, by: { kind: 'user', id: 'owner' }, input: { id, name: id, roles: [role] } }),
    edit: async (id: string, edit: object) => updateUser(ports, { tenant, caller: await getUser('owner'), id, edit }),
    createToken: async (id: string) =>
      (await createServiceToken(ports, await getUser(id), { name: 'ci', scopes: ['read'], days: 9 })).id,
    works: (id: string) =>
      load(schemas.token, keys.token(id))
        .then((token) => resolvePrincipal(store, token, at))
        .then(Boolean, () => false),
    listRoles: (...ids: string[]) => Promise.all(ids.map(async (id) => (await getUser(id)).roles.join())),
  };
}

/** Makes a backup, and then revokes one thing of each kind. */
async function revokeAfterBackup() {
  const [data, file] = [createTempDir(), join(createTempDir(), 'backup.tar.gz')];
  const server = await open(data);
  for (const id of ['ada', 'bob', 'eve', 'sam']) await server.add(id, 'owner');
  await server.edit('owner', { email: 'previous@example.com' });
  const tokens: string[] = [];
  for (const id of ['ada', 'ada', 'eve', 'sam']) tokens.push(await server.createToken(id));
  await server.save(schemas.strategy, strategyKey, strategy);
  await server.save(schemas.autonomyDecision, decisionKey, { status: 'granted', by: 'ada', at } as const);
  await createBackup({ data, file, version });
  await revokeToken(server.ports, await server.getUser('owner'), String(tokens[1]));
  await server.edit('eve', { roles: [] });
  await server.edit('bob', { roles: ['viewer'] });
  await server.edit('sam', { signOut: true });
  await server.save(schemas.strategy, strategyKey, { ...strategy, autonomy: { status: 'revoked', at, reason: 'no' } });
  await server.save(schemas.autonomyDecision, decisionKey, { status: 'revoked', by: 'ada', at } as const);
  await server.save(schemas.webhook, keys.webhook(webhook.id), { ...webhook, status: 'disabled' });
  await server.secrets.remove(webhook.secret);
  await server.secrets.put(webhook.secret, 'rotated');
  server.close();
  return { data, file, tokens };
}

test('a restore over the existing data keeps what was revoked since the backup', async () => {
  const { data, file, tokens } = await revokeAfterBackup();
  const result = await restoreBackup({ data, file, version, replace: true });
  const server = await open(data);
  expect(await server.listRoles('ada', 'bob', 'eve', 'sam')).toEqual(['owner', 'viewer', '', 'owner']);
  expect(await Promise.all(tokens.map(server.works))).toEqual([true, false, false, false]);
  expect((await server.load(schemas.strategy, strategyKey)).autonomy).toMatchObject({ status: 'revoked' });
  expect(await server.load(schemas.autonomyDecision, decisionKey)).toMatchObject({ status: 'revoked' });
  expect(await server.load(schemas.webhook, keys.webhook(webhook.id))).toMatchObject({ status: 'disabled' });
  expect(await server.secrets.read(webhook.secret)).toEqual(['rotated']);
  expect(result).toMatchObject({ hasLaterRevocations: true, unconfirmed: [] });
});

test('a restore does not bring back a declaration that was removed', async () => {
  const [data, file] = [createTempDir(), join(createTempDir(), 'backup.tar.gz')];
  const server = await open(data);
  const name = 'declarations';
  const declare = (number: number, workloads: Json[]) =>
    server.save(schemas.setting, keys.setting(tenant, name, number), {
      ...{ tenant, name, version: number, sha256: 'a'.repeat(64), by: 'owner', at },
      document: { workloads },
    });
  await declare(1, [{ cluster: 'prod', namespace: 'shop', kind: 'Deployment', name: 'cart', safeToRollBack: true }]);
  await createBackup({ data, file, version });
  await declare(2, []);
  server.close();
  await restoreBackup({ data, file, version, replace: true });
  expect((await loadStoredSetting((await open(data)).ports.store, tenant, name))?.value?.workloads).toEqual([]);
});

test.for<[string, (data: string) => unknown]>([
  ['is gone', (data) => rmSync(data, { recursive: true })],
  ['is corrupt', (data) => writeFileSync(join(data, 'mendgate.db'), Buffer.alloc(8192, 1))],
  [
    'is that of a new server',
    async (data) => {
      rmSync(data, { recursive: true });
      const server = await open(data);
      await server.add('eve', 'owner');
      server.close();
    },
  ],
])('if the existing data %s, only the operator and confirmed users have access', async ([, damage]) => {
  const { data, file, tokens } = await revokeAfterBackup();
  await damage(data);
  const result = await restoreBackup({ data, file, version, replace: true, confirmUser: ['ada'] });
  const server = await open(data);
  expect(await server.listRoles('owner', 'ada', 'bob', 'eve')).toEqual(['owner', 'owner', '', '']);
  expect(await server.getUser('owner')).not.toHaveProperty('email');
  await server.edit('sam', { roles: ['owner'] });
  expect(await Promise.all(tokens.map(server.works))).toEqual([false, false, false, false]);
  expect(await server.works(await server.createToken('sam'))).toBe(true);
  expect((await server.load(schemas.strategy, strategyKey)).autonomy).toMatchObject({ status: 'suggested' });
  expect(await server.ports.store.get(decisionKey)).toBeUndefined();
  expect(await server.load(schemas.killSwitch, keys.killSwitch(tenant))).toMatchObject({
    stopped: true,
    by: 'restore',
  });
  expect(result.unconfirmed.map(({ id }) => id)).toEqual(['bob', 'eve', 'sam']);
});

test('only an owner can turn off the kill switch that a restore has turned on', async () => {
  const server = await startTestServer();
  const { tenant } = (await server.send('GET', '/api/v1/me', { as: 'ada' })).body as { tenant: string };
  const record = { tenant, stopped: true, stops: 1, by: 'restore', at };
  await server.ports.store.write([upsertItem(schemas.killSwitch, keys.killSwitch(tenant), undefined, record)]);
  const set = (as: 'ada' | 'owner', stopped: boolean) =>
    server.send('PUT', '/api/v1/kill-switch', { as, body: { stopped } });
  await set('ada', true);
  expectProblem(await set('ada', false), 403, 'Forbidden');
  expect((await set('owner', false)).body).toMatchObject({ stopped: false });
});
