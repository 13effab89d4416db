import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { dataFormat } from '../../../../src/shared/store/data-format.ts';
import { createTempDir, expectCliError, mendgate, spawnCli } from '../../../support/process/run-cli.ts';
import { startServerProcess } from '../../../support/process/server-process.ts';

const start = (data: string, ...extraArgs: string[]) =>
  spawnCli(['--data', data, 'start', '--port', '0', ...extraArgs]);

describe('start fails with a clear error when', () => {
  test('the port is in use', async () => {
    const other = createServer().listen(0, '127.0.0.1');
    await new Promise((resolve) => other.once('listening', resolve));
    onTestFinished(() => void other.close());
    const { port } = other.address() as AddressInfo;
    const data = join(createTempDir(), 'data');
    expectCliError(await start(data, '--port', String(port)), 1, new RegExp(`port ${port} is already in use`));
    // A failed start must release the directory and leave no address for clients to use.
    expectCliError(await mendgate('--data', data, 'incidents'), 3, /no server is running/);
  });

  test('the data directory contains unrelated files', async () => {
    const data = createTempDir();
    writeFileSync(join(data, 'thesis.txt'), 'mine');
    expectCliError(await start(data), 2, /contains thesis\.txt/);
  });

  test('the data path is not a directory', async () => {
    const file = join(createTempDir(), 'file');
    writeFileSync(file, 'x');
    expectCliError(await start(file), 2, /not a directory/);
  });

  test.for<[string, string | Buffer, RegExp]>([
    ['is not SQLite', 'not a database, but long enough to look at'.repeat(200), /mendgate\.db.*not a SQLite database/],
    ['is truncated', Buffer.from('SQLite format 3\0'), /mendgate\.db/],
  ])('the database %s', async ([, bytes, message]) => {
    const data = join(createTempDir(), 'data');
    mkdirSync(data, { mode: 0o700 });
    writeFileSync(join(data, 'mendgate.json'), JSON.stringify({ format: `mendgate.data/${dataFormat}` }));
    writeFileSync(join(data, 'encryption.key'), Buffer.alloc(32, 1));
    writeFileSync(join(data, 'mendgate.db'), bytes);
    expectCliError(await start(data), 3, message);
  });

  test('the configuration is invalid', async () => {
    const configDir = createTempDir();
    writeFileSync(join(configDir, 'policy.json'), '{"bands": {}}');
    expectCliError(
      await start(join(createTempDir(), 'data'), '--default-config', configDir),
      1,
      /policy\.json: .*conditions/,
    );
  });
});

describe('start validates email options before creating the data directory', () => {
  const emailArgs = ['--smtp', 'smtp://mail.example.com', '--email-from', 'mendgate@example.com'];
  test.for<[string, string[], RegExp]>([
    ['an SMTP server without a sender', emailArgs.slice(0, 2), /--smtp cannot be used alone/],
    ['a sender without an SMTP server', emailArgs.slice(2), /--email-from cannot be used alone/],
    [
      'an invalid sender',
      [...emailArgs, '--email-from', 'Mendgate <a@example.com>'],
      /--email-from .* not a valid email address/,
    ],
    ['an invalid SMTP URL', [...emailArgs, '--smtp', 'mail.example.com:25'], /--smtp: not a valid SMTP URL/],
    [
      'a password in the SMTP URL',
      [...emailArgs, '--smtp', 'smtp://a:secret-word@example.com'],
      /must not contain a password/,
    ],
  ])('%s', async ([, args, message]) => {
    const data = join(createTempDir(), 'data');
    const result = await mendgate('--data', data, 'start', '--port', '0', ...args);
    expectCliError(result, 2, message);
    expect(result.stderr).not.toContain('secret-word');
    expect(existsSync(data)).toBe(false);
  });
});

describe('with a running server', () => {
  test('rejects a second server on the same directory and reports invalid client requests', async () => {
    const data = join(createTempDir(), 'data');
    const server = await startServerProcess(data, ['--demo']);
    onTestFinished(async () => void (await server.kill('SIGKILL')));
    expectCliError(await start(data), 1, /is locked by process \d+/);

    const runLocal = (...args: string[]) => mendgate('--data', data, ...args);
    const errorCases: [string[], number, RegExp][] = [
      [['incidents', '--limit', 'many'], 2, /limit/],
      [['incidents', 'show', 'ZZZ'], 1, /incident ZZZ not found/],
      [['approve', 'zzzzz'], 1, /pending approval request zzzzz not found/],
      [['approve', 'a.b'], 1, /approval request a\.b not found/],
      [['audit', 'show', 'ZZZ'], 1, /incident ZZZ not found/],
      [['config', 'get', 'weather'], 1, /setting weather not found/],
      [['config', 'set', 'policy', 'layers/default-config/workflow.json'], 2, /bands/],
      [['alerts', 'dead-letters', 'show', 'none'], 1, /dead letter none not found/],
      [['alerts', 'send', '--source', 'alertmanager', 'events/alertmanager/invalid.json'], 2, /labels/],
      [['--token', 'a-token-that-was-never-issued', 'incidents'], 2, /invalid token/],
    ];
    for (const [args, code, message] of errorCases) expectCliError(await runLocal(...args), code, message);
    const saved = join(createTempDir(), 'history.json');
    writeFileSync(saved, (await runLocal('config', 'get', 'history')).stdout);
    const readHistory = async () => JSON.parse((await runLocal('config', 'get', 'history')).stdout);
    const { document } = await readHistory();
    await runLocal('config', 'set', 'history', 'detection.forSeconds=240', 'retentionDays=7');
    expect((await readHistory()).document).toEqual({
      ...document,
      detection: { ...document.detection, forSeconds: 240 },
      retentionDays: 7,
    });
    expect((await runLocal('config', 'set', 'history', saved)).stderr).toMatch(/the server has version 1/);
    writeFileSync(saved, JSON.stringify({ name: 'history', document }));
    await runLocal('config', 'set', 'history', saved);
    expect(await readHistory()).toMatchObject({ version: 2, document });
    expectCliError(await runLocal('config', 'set', 'policy', saved), 2, /another setting than policy/);
    expectCliError(await runLocal('config', 'set', 'history', 'enabeld=true'), 2, /enabeld/);
    expect((await runLocal('approve', 'zzzzz')).stderr).toContain(`mendgate --data ${data} approvals list`);

    // The rejected payload is stored as a dead letter.
    await expect
      .poll(async () => (await server.get<{ items: unknown[] }>('/api/v1/dead-letters')).items.length, {
        timeout: 120_000,
      })
      .toBe(1);
    for (const args of [
      ['kill-switch', 'on'],
      ['kill-switch', 'status'],
      ['kill-switch', 'off'],
      ['incidents'],
      ['approvals'],
      ['webhooks'],
      ['alerts', 'dead-letters', 'list'],
    ]) {
      const [table, json] = [await runLocal(...args), await runLocal('--format', 'json', ...args)];
      expect([table.code, json.code], args.join(' ')).toEqual([0, 0]);
      expect(JSON.parse(json.stdout)).toBeTypeOf('object');
      expect(table.stdout).not.toContain(String.fromCharCode(27));
    }
    for (const command of [
      'incidents',
      'approvals',
      'webhooks',
      'alerts dead-letters',
      'access users',
      'access tokens',
    ]) {
      const { stdout } = await runLocal('--format', 'json', ...command.split(' '), 'list');
      expect(JSON.parse(stdout), command).toEqual({ items: expect.any(Array), cursor: null });
    }
    const sendArgs = ['alerts', 'send', '--source', 'alertmanager', 'events/alertmanager/minimal.json'];
    const remote = await mendgate('--data', createTempDir(), '--server', server.address, ...sendArgs);
    expectCliError(remote, 1, /secret is required with --server/);
    expect(remote.stderr).toContain(`mendgate --server ${server.address} webhooks list`);
    const simulated = await runLocal('--format', 'json', 'alerts', 'simulate', '--count', '100', '--resolve');
    expect(JSON.parse(simulated.stdout)).toEqual({ alerts: 100 });
    // Create more than one page of dead letters.
    for (let sent = 0; sent < 60; sent++) expect(await server.sendAlert({ alerts: sent })).toBe(400);
    await expect
      .poll(
        async () =>
          JSON.parse((await runLocal('--format', 'json', 'alerts', 'dead-letters', 'list')).stdout).items.length,
        {
          timeout: 120_000,
        },
      )
      .toBe(61);
    expect((await runLocal('audit', 'verify')).code).toBe(0);
    // A killed server leaves a stale address file. The CLI must not send a token to that address.
    await server.kill('SIGKILL');
    expectCliError(await runLocal('incidents'), 3, /no server is running/);
    expect((await runLocal('audit', 'verify')).code).toBe(0);
  });

  test("does not send the demo's outage to the channels of a configuration document", async () => {
    const file = join(createTempDir(), 'configuration.yaml');
    writeFileSync(file, '{}');
    const server = await startServerProcess(join(createTempDir(), 'data'), ['--provision', file]);
    onTestFinished(async () => void (await server.kill('SIGKILL')));
    await expect.poll(server.output).toContain('Ctrl+C');
    expect(server.output()).not.toContain('demo');
  });

  test('prints only JSON with --log-format json, and no sign-in link', async () => {
    const server = await startServerProcess(join(createTempDir(), 'data'), ['--log-format', 'json']);
    onTestFinished(async () => void (await server.kill('SIGKILL')));
    await server.kill('SIGTERM');
    await expect.poll(server.output).toContain('server stopped');
    const lines = server.output().trimEnd().split('\n');
    expect(lines.filter((line) => !line.startsWith('{') && !line.startsWith('built dist/'))).toEqual([]);
    expect(server.output()).not.toContain('/sign-in#');
  });

  test('warns about an unknown kubeconfig context and still accepts alerts', async () => {
    const file = join(createTempDir(), 'config');
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'Config', clusters: [], users: [], contexts: [] }));
    const server = await startServerProcess(join(createTempDir(), 'data'), ['--kubeconfig', file, '--context', 'typo']);
    onTestFinished(async () => void (await server.kill('SIGKILL')));
    expect(server.output()).toMatch(/no context "typo".*cluster typo, reader/);
    expect(await server.sendAlert({ alerts: [{ status: 'firing', labels: { alertname: 'DiskFull' } }] })).toBe(202);
  });
});
