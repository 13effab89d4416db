import { hash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { PutCommand } from '@aws-sdk/lib-dynamodb';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { fromAttributes } from '../../../src/adapters/store/dynamodb/item.ts';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { assertCompatible, listStoredProblems } from '../../../src/core/platform/store/compatibility.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { loadStateMachines } from '../../../src/runtime/local/state-machines.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { dynoxideSkipReason, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { runCli, startServerProcess } from '../../support/process/server-process.ts';
import { currentRelease, listPaths, releases, unpackRelease } from '../../support/releases/releases.ts';
import { startTestServer } from '../../support/server/http.ts';

/** Unpacks a release, and sets the clock of the processes that the test starts to when it stopped. */
async function resume(name: string): Promise<string> {
  const { data, at } = await unpackRelease(name);
  const source = `const offset = ${Date.parse(at) - Date.now()}; const { now } = Date;
    globalThis.Date = class extends Date {
      constructor(...args) { super(...(args.length > 0 ? args : [now() + offset])); }
      static now() { return now() + offset; }
    };`;
  vi.stubEnv('NODE_OPTIONS', `--import=data:text/javascript;base64,${Buffer.from(source).toString('base64')}`);
  return data;
}

async function start(data: string) {
  const server = await startServerProcess(data, ['--demo']);
  onTestFinished(async () => void (await server.kill('SIGKILL')));
  return server;
}

function edit(data: string, sql: string): void {
  using database = new DatabaseSync(join(data, 'mendgate.db'));
  expect(database.prepare(sql).run().changes).toBeGreaterThan(0);
}

describe.each(releases)('the data directory of %s', (release) => {
  test('is readable, and its waiting plan can be approved and run', { timeout: 240_000 }, async () => {
    const data = await resume(release);
    const server = await start(data);
    for (const path of listPaths) await server.get(path);
    const { items } = await server.get<{ items: { name: string; planHash: string; incident: string; kind: string }[] }>(
      '/api/v1/approvals',
    );
    const plans = items.filter(({ kind }) => kind === 'plan_approval');
    expect(plans).not.toEqual([]);
    const details = await Promise.all(
      plans.map(async (request) => {
        const decision = { verdict: 'approved', planHash: request.planHash };
        expect((await server.send('POST', `/api/v1/approvals/${request.name}/decision`, decision)).status).toBe(200);
        return `/api/v1/incidents/${request.incident}`;
      }),
    );
    await pollUntil(
      'the verdict',
      async () => {
        const pages = await Promise.all(
          details.map((path) => server.get<{ remediations: { outcome?: string }[] }>(path)),
        );
        return pages.some(({ remediations }) => remediations.some(({ outcome }) => outcome === 'looks_healthy'));
      },
      { timeoutMs: 110_000 },
    );
    expect((await runCli(['--data', data, 'audit', 'verify'])).code).toBe(0);
    expect((await runCli(['--data', data, 'doctor'])).stdout).toContain('every record and setting can be read');
  });
});

// Recording this version takes most of a minute, so the tests of both stores are in one file.
describe.each(releases)('the table of %s', (release) => {
  test('has only records and settings that can be read', async () => {
    const items = (await unpackRelease(release)).table.map(fromAttributes);
    expect(new Set(items.map(({ type }) => type)).size).toBeGreaterThan(35);
    assertCompatible(items, 'the table');
    expect(listStoredProblems(items)).toEqual([]);
  });

  test('belongs to workflows whose states still exist, so that they can continue', async () => {
    const current = Object.values(loadStateMachines());
    for (const [index, { States }] of (await unpackRelease(release)).machines.entries())
      expect(Object.keys(States).filter((state) => !current[index]?.states.has(state))).toEqual([]);
  });

  test.skipIf(dynoxideSkipReason)('is served by the API, whichever record is damaged', async () => {
    const { table } = await unpackRelease(release);
    const dynamo = await startDynoxide();
    onTestFinished(dynamo.close);
    const server = await startTestServer({ wrapPorts: (ports) => ({ ...ports, store: createDynamoStore(dynamo) }) });
    const put = (Item: object) => dynamo.client.send(new PutCommand({ TableName: dynamo.table, Item }));
    for (const item of table) await put(item);
    const get = (path: string) => server.send('GET', path, { as: 'owner' });
    const listFailures = async () => {
      const statuses = await Promise.all(listPaths.map(async (path) => (await get(path)).status));
      return listPaths.filter((_, index) => statuses[index] !== 200);
    };
    expect(await listFailures()).toEqual([]);
    expect((await get('/api/v1/approvals')).body.items).not.toEqual([]);

    // These are single documents, not entries of a list.
    const documents: string[] = [schemas.tenants, schemas.projects, schemas.setting].map(({ type }) => type);
    const others = table.filter(({ type, sk, pk }) => !documents.includes(String(type)) && !/owner/.test(`${pk}${sk}`));
    for (const item of others) await put({ ...item, body: '{"damaged' });
    expect(await listFailures()).toEqual([]);

    // An entry that is intact can refer to a damaged record.
    for (const item of others) if (item.list !== undefined && item.type !== schemas.user.type) await put(item);
    expect(await listFailures()).toEqual([]);
  });
});

test('commands refuse the data directory of a development version, and change no file in it', async () => {
  const data = await resume(currentRelease);
  const backup = join(data, '../backup.tar.gz');
  expect(await runCli(['--data', data, 'server', 'backup', backup])).toMatchObject({ code: 0 });
  const remote = 'http://127.0.0.1:2';
  writeFileSync(join(data, 'logins.json'), JSON.stringify({ tokens: { [remote]: 't0ken' } }));
  writeFileSync(join(data, 'mendgate.json'), '{"format":"mendgate.data/1"}');
  const hashFiles = () =>
    readdirSync(data, { recursive: true, withFileTypes: true }).map((entry) => [
      entry.name,
      entry.isFile() && hash('sha256', readFileSync(join(entry.parentPath, entry.name))),
    ]);
  const before = hashFiles();
  for (const command of [
    ['start', '--demo', '--port', '0'],
    ['doctor', '--port', '0'],
    ['access', 'login', remote],
    ['access', 'logout', remote],
    ['audit', 'verify'],
    ['knowledge', 'search', 'memory'],
    ['server', 'backup', `${backup}.2`],
    ['server', 'restore', backup, '--replace'],
  ]) {
    const { code, stdout, stderr } = await runCli(['--data', data, ...command]);
    expect(stdout + stderr, command.join(' ')).toContain('was written by an earlier development version');
    expect(code).not.toBe(0);
    expect(hashFiles()).toEqual(before);
  }
});

test('a server refuses the data of a newer release, and leaves it unchanged', async () => {
  const data = await resume(currentRelease);
  edit(data, "UPDATE records SET v = 999 WHERE type = 'USER'");
  const before = readFileSync(join(data, 'mendgate.db'));
  await expect(start(data)).rejects.toThrow('was written by a newer Mendgate');
  expect(readFileSync(join(data, 'mendgate.db')).equals(before)).toBe(true);
});

test('an invalid setting and a damaged record are reported, and the setting can be replaced', async () => {
  const data = await resume(currentRelease);
  await (await start(data)).kill('SIGTERM');
  edit(data, `UPDATE records SET body = json_set(body, '$.document.removedField', 1) WHERE pk LIKE '%#SETTING#policy'`);
  edit(data, "UPDATE records SET body = '{not JSON' WHERE type = 'SILENCE'");
  const doctor = await runCli(['--data', data, 'doctor', '--port', '0']);
  expect(doctor.stdout).toMatch(/failed +stored data: setting policy version 1 is invalid.*removedField/);
  expect(doctor.stdout).toMatch(/failed +stored data: the stored record \S+ \S+ \(SILENCE/);

  const server = await start(data);
  expect(server.output()).toContain('setting policy version 1 is invalid');
  const { document, problem } = await server.get<{ document: object; problem: string }>('/api/v1/settings/policy');
  expect(problem).toContain('removedField');
  const corrected = JSON.stringify({ ...document, removedField: undefined });
  expect(await runCli(['--data', data, 'config', 'set', 'policy', '-'], corrected)).toMatchObject({ code: 0 });
  expect(await server.get('/api/v1/settings/policy')).not.toHaveProperty('problem');
});
