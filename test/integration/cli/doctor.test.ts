// @module-tag slow
import { existsSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openDataDirectory } from '../../../src/adapters/filesystem/data-directory.ts';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import type { CheckResult } from '../../../src/cli/doctor/report.ts';
import { type StartOptions, startServer } from '../../../src/runtime/local/start.ts';
import { writeKubeconfig } from '../../support/fakes/fake-api-server.ts';
import { startScriptedServer } from '../../support/llm/scripted-server.ts';
import { createTempDir, mendgate } from '../../support/process/run-cli.ts';
import { startApi } from '../../support/server/executions.ts';

/** Returns the message of each failed check, all of which must suggest a fix. */
async function findProblems(data: string, ...args: string[]) {
  const { code, stdout } = await mendgate('--data', data, '--format', 'json', 'doctor', ...args);
  const failed = (JSON.parse(stdout).checks as CheckResult[]).filter(({ status }) => status === 'failed');
  expect(code).toBe(failed.length > 0 ? 1 : 0);
  for (const { fix } of failed) expect(fix).toMatch(/^(?!This is a bug).{10}/);
  return Object.fromEntries(failed.map(({ name, message }) => [name, message]));
}

function writeFile(name: string, text: string, directory = createTempDir()): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

async function start(options: Pick<StartOptions, 'url' | 'clusters'> = {}) {
  const data = createTempDir();
  const errors: string[] = [];
  const server = await startServer({
    ...options,
    data,
    port: 0,
    demo: false,
    demoReset: false,
    search: { embeddings: 'off' },
    command: 'mendgate',
    print: () => undefined,
    onError: (_, error) => void errors.push(String(error)),
  });
  onTestFinished(server.stop);
  return { ...server, data, errors };
}

test('finds the problems that keep a server from starting or working', async () => {
  const data = join(createTempDir(), 'data');
  expect(await findProblems(data, '--port', '0')).toEqual({});
  expect(existsSync(data)).toBe(false);
  expect(await findProblems(data, '--config', writeFile('c.yaml', 'prot: 1'))).toEqual({
    configuration: expect.stringContaining('unknown key prot'),
  });

  openDataDirectory(data).close();
  writeFile('mendgate.db', 'x'.repeat(4096), data);
  const model = await startScriptedServer([{ status: 401 }]);
  onTestFinished(model.close);
  const config = writeFile('c.yaml', `port: ${new URL(model.url).port}\nllmBaseUrl: ${model.url}\nllmModel: m`);
  expect(await findProblems(data, '--config', config, '--manifest', writeFile('empty.yaml', ''))).toEqual({
    database: expect.stringContaining('not a SQLite database'),
    port: expect.stringContaining('already in use'),
    LLM: expect.stringContaining('401'),
    manifest: expect.stringContaining('empty.yaml'),
  });
});

test('reports data that is too old to migrate once, and says how to continue', async () => {
  const data = createTempDir();
  writeFile('mendgate.json', '{"format":"mendgate.data/1"}', data);
  const { stdout } = await mendgate('--data', data, 'doctor', '--port', '0');
  expect(stdout.match(/earlier development version/g)).toHaveLength(1);
  expect(stdout).toContain('Fix: Nothing was changed. Use the version that wrote it');
});

test('does not call a server with nothing connected healthy, and shows how to connect each part', async () => {
  const { data } = await start();
  const { stdout } = await mendgate('--data', data, 'doctor');
  expect(stdout).toContain('not ready for a real incident. Missing: Cluster or AWS account, Alert source, Channel.');
  expect(stdout).toContain('mendgate webhooks add alerts --source alertmanager');
  expect(stdout).not.toContain('No problems found');
});

test('finds an unreachable connection, and a console that cannot reach the API', async () => {
  const proxy = await startApi(() => undefined);
  const { data } = await start({ url: proxy.spec.url });
  const client = createApiClient({ data, server: undefined, token: undefined });
  await client.call('put-connection', {
    params: { connection: 'tools' },
    body: { type: 'http', url: 'http://127.0.0.1:2' },
  });
  expect(await findProblems(data)).toEqual({
    console: expect.stringContaining('HTTP 500'),
    'connection tools': expect.any(String),
  });
});

test('reports an open circuit, and still says why its cluster cannot be reached', async () => {
  const path = await writeKubeconfig({ server: 'http://127.0.0.1:2', user: { token: 't0ken' } });
  const { data } = await start({ clusters: [{ kind: 'kubeconfig', id: 'prod', path, reader: 'main' }] });
  for (let run = 0; run < 2; run++)
    expect(await findProblems(data)).toEqual({
      'cluster prod (reader)': expect.stringContaining('ECONNREFUSED'),
      'open circuit': expect.stringContaining('cluster prod'),
    });
});

test.runIf(existsSync('/dev/full'))('a server with a full disk is not ready, says why once, and recovers', async () => {
  const { data, address, errors } = await start();
  const getStatus = async (path = '/readyz') => (await fetch(address + path)).status;
  symlinkSync('/dev/full', join(data, 'disk-probe'));
  await expect.poll(() => getStatus(), { timeout: 60_000, interval: 250 }).toBe(503);
  expect(await getStatus('/healthz')).toBe(200);
  expect(await findProblems(data)).toMatchObject({ server: 'not ready: the disk of the data directory is full' });
  rmSync(join(data, 'disk-probe'));
  await expect.poll(() => getStatus(), { timeout: 60_000, interval: 250 }).toBe(200);
  expect(errors).toEqual([expect.stringContaining('is full')]);
  expect(await findProblems(data)).toEqual({});
});
