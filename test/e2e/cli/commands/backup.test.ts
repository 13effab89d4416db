import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openDataDirectory } from '../../../../src/adapters/filesystem/data-directory.ts';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import { dataFormat } from '../../../../src/shared/store/data-format.ts';
import { writeFastConfig } from '../../../support/process/fast-config.ts';
import {
  addQueueRunbook,
  approve,
  buildQueueAlert,
  listAll,
  listApprovals,
  startQueueApi,
} from '../../../support/process/load.ts';
import { createTempDir, expectCliError, mendgate } from '../../../support/process/run-cli.ts';
import { type ServerProcess, startServerProcess } from '../../../support/process/server-process.ts';
import { buildAlertmanagerPayload } from '../../../support/server/http.ts';

const polling = { timeout: 90_000, interval: 200 };

async function start(data: string): Promise<ServerProcess> {
  const server = await startServerProcess(data, ['--demo', '--default-config', writeFastConfig()]);
  onTestFinished(async () => void (await server.kill('SIGKILL')));
  return server;
}

/** Waits for the request of a kind that mentions `text`. */
const waitForRequest = (server: ServerProcess, text: string, kind = 'plan_approval') =>
  vi.waitUntil(async () => {
    const requests = await listApprovals(server);
    return requests.find((request) => request.kind === kind && JSON.stringify(request).includes(text));
  }, polling);

/** Sends alerts about one workload until the returned function is called. */
function startLoad(server: ServerProcess) {
  let isRunning = true;
  const send = async () => {
    for (let pod = 0; isRunning && pod < 100; pod++) {
      const payload = buildAlertmanagerPayload({ namespace: 'load', deployment: 'load', pod: `load-${pod}` });
      expect(await server.sendAlert(payload)).toBe(202);
    }
  };
  const done = send();
  return () => {
    isRunning = false;
    return done;
  };
}

test('restores a backup made under load, keeps pending approvals, and runs no plan twice', {
  timeout: 240_000,
}, async () => {
  const [file, elsewhere] = [join(createTempDir(), 'backup.tar.gz'), createTempDir()];
  let isHealthy = false;
  const api = await startQueueApi(() => isHealthy);
  const original = await start(createTempDir());
  await addQueueRunbook(original, api.spec);
  for (const queue of ['started', 'later', 'never']) await original.sendAlert(buildQueueAlert(queue));
  const cart = await waitForRequest(original, 'shop/cart');
  const started = await waitForRequest(original, '/drain/started');
  const later = await waitForRequest(original, '/drain/later');
  const never = await waitForRequest(original, '/drain/never');
  await approve(original, started);
  await expect.poll(api.listWrites, polling).toHaveLength(1);

  const stopLoad = startLoad(original);
  expect(await mendgate('--data', original.data, 'server', 'backup', file)).toMatchObject({ code: 0, stderr: '' });
  await stopLoad();
  expect(statSync(file).mode & 0o077).toBe(0);
  expectCliError(await mendgate('--data', original.data, 'server', 'restore', file, '--replace'), 1, /is locked/);
  isHealthy = true;
  await approve(original, later);
  await expect.poll(api.listWrites, polling).toHaveLength(2);
  await original.kill('SIGKILL');

  const result = await mendgate('--data', elsewhere, 'server', 'restore', file);
  expect(result).toMatchObject({ code: 0, stderr: '', stdout: expect.stringContaining(started.incident) });
  const restored = await start(elsewhere);
  await restored.send('PUT', '/api/v1/kill-switch', { stopped: false });
  for (const request of [cart, later, never]) await approve(restored, request);
  const { name, planHash, confirmation } = await waitForRequest(restored, '/drain/later', 'confirmation');
  expect(confirmation?.message).toContain('may have run');
  await restored.send('POST', `/api/v1/approvals/${name}/decision`, { verdict: 'rejected', planHash });
  await approve(restored, await waitForRequest(restored, '/drain/never', 'confirmation'));
  await vi.waitFor(async () => {
    const incidents = await listAll<Incident>(restored, 'incidents');
    expect(
      [cart, never, later, started].map(({ incident }) => incidents.find(({ id }) => id === incident)),
    ).toMatchObject([
      { status: 'recovered' },
      { status: 'recovered' },
      { status: 'escalated' },
      { status: 'escalated', reason: expect.stringContaining('restored from a backup') },
    ]);
  }, polling);
  expect(api.listWrites()).toEqual(['POST /drain/started', 'POST /drain/later', 'POST /drain/never']);
  expect(await mendgate('--data', elsewhere, 'audit', 'verify')).toMatchObject({ code: 0 });
  expect((await mendgate('--data', elsewhere, 'knowledge', 'search', 'OOMKilled')).stdout).toContain('examples/');
});

/** Builds an archive whose manifest describes `listed`. */
async function buildArchive(
  listed: Record<string, Buffer>,
  { version = '0.0.1', format = dataFormat, actual = listed, extraBytes = 0 } = {},
) {
  const files = Object.entries(listed).map(([path, content]) => ({
    path,
    bytes: content.length + extraBytes,
    sha256: createHash('sha256').update(content).digest('hex'),
  }));
  const tar = pack();
  const createdAt = '2026-03-01T08:00:00.000Z';
  tar.entry(
    { name: 'manifest.json' },
    JSON.stringify({ format: `mendgate.backup/${format}`, version, createdAt, files }),
  );
  for (const [name, content] of Object.entries(actual)) tar.entry({ name }, content);
  tar.finalize();
  return gzipSync(await buffer(tar));
}

test('refuses a damaged, outdated or newer backup before it overwrites anything', async () => {
  const [data, file] = [createTempDir(), join(createTempDir(), 'backup.tar.gz')];
  openDataDirectory(data).close();
  openDatabase(join(data, 'mendgate.db')).close();
  const readState = () => [readdirSync(data), readFileSync(join(data, 'encryption.key'))];
  const before = readState();
  const database = readFileSync(join(data, 'mendgate.db'));
  const valid = { 'mendgate.db': database, 'encryption.key': Buffer.alloc(32) };
  const archive = await buildArchive(valid);
  const schemaVersionOffset = 63;
  const cases: [Buffer, RegExp][] = [
    [Buffer.alloc(0), /damaged/],
    [gzipSync('text'), /damaged/],
    [archive.subarray(0, archive.length / 2), /damaged/],
    [archive.subarray(0, -4), /damaged/],
    [await buildArchive(valid, { version: '99.0.0' }), /newer version/],
    [await buildArchive(valid, { format: 1 }), /the backup was written by an earlier development version/],
    [await buildArchive(valid, { actual: { ...valid, 'encryption.key': Buffer.alloc(32, 1) } }), /wrong checksum/],
    [await buildArchive(valid, { actual: { 'mendgate.db': database } }), /encryption.key is missing/],
    [await buildArchive({ ...valid, 'secrets/../../escaped': database }), /not part of a data directory/],
    [await buildArchive({ ...valid, secrets: database }), /not part of a data directory/],
    [await buildArchive({ ...valid, 'demo.db/file': database }), /not part of a data directory/],
    [await buildArchive({ ...valid, 'secrets/a': database, 'secrets/a/b': database }), /damaged/],
    [await buildArchive(valid, { extraBytes: 2 ** 50 }), /more than is free/],
    [await buildArchive({ ...valid, 'mendgate.db': Buffer.from(database).fill(1, 4096, 9000) }), /corrupt/],
    [await buildArchive({ ...valid, 'mendgate.db': Buffer.from(database.with(schemaVersionOffset, 99)) }), /newer/],
    [await buildArchive({ ...valid, 'knowledge.db': Buffer.alloc(4096, 1) }), /not a SQLite database/],
  ];
  for (const [content, message] of cases) {
    writeFileSync(file, content);
    expect((await mendgate('--data', data, 'server', 'restore', file, '--replace')).stderr).toMatch(message);
    expect(readState()).toEqual(before);
  }

  writeFileSync(file, archive);
  expect(await mendgate('--data', data, 'server', 'restore', file, '--check')).toMatchObject({ code: 0 });
  expectCliError(await mendgate('--data', data, 'server', 'restore', file), 1, /already contains data/);
  expect(readState()).toEqual(before);
  writeFileSync(join(data, 'restore-in-progress'), '');
  expect(() => openDataDirectory(data)).toThrow(/did not finish/);
  const { stdout } = await mendgate('--data', data, 'server', 'restore', file, '--replace', '--format', 'json');
  expect(existsSync(join(JSON.parse(stdout).previous, 'mendgate.db'))).toBe(true);
  openDataDirectory(data).close();
});
