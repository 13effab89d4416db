import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { dataFormat, earlierFormats } from '../../../src/shared/store/data-format.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { startSmtpServer } from '../../support/fakes/smtp-server.ts';
import {
  createDataPath,
  runCli,
  type ServerProcess,
  startServerProcess,
} from '../../support/process/server-process.ts';
import { getEmailArgs, listLinks } from '../../support/releases/record.ts';
import { listPaths, releasedFormats, unpackRelease } from '../../support/releases/releases.ts';

/** Unpacks a release, and sets the clock of the processes that the test starts to when it stopped. */
function resume(format: number) {
  const release = unpackRelease(format);
  const source = `const offset = ${Date.parse(release.at) - Date.now()}; const { now } = Date;
    globalThis.Date = class extends Date {
      constructor(...args) { super(...(args.length > 0 ? args : [now() + offset])); }
      static now() { return now() + offset; }
    };`;
  vi.stubEnv('NODE_OPTIONS', `--import=data:text/javascript;base64,${Buffer.from(source).toString('base64')}`);
  return release;
}

async function start(data: string, ...args: string[]) {
  const server = await startServerProcess(data, ['--demo', ...args]);
  onTestFinished(async () => void (await server.kill('SIGKILL')));
  return server;
}

function edit(data: string, sql: string): void {
  using database = new DatabaseSync(join(data, 'mendgate.db'));
  expect(database.prepare(sql).run().changes).toBeGreaterThan(0);
}

/** The files that hold data, as opposed to those that a starting server or SQLite creates. */
const hashData = (data: string) =>
  ['mendgate.json', 'mendgate.db', 'knowledge.db', 'encryption.key'].map((name) =>
    hash('sha256', readFileSync(join(data, name))),
  );

interface Details {
  incident: { status: string; reason: string };
  remediations: { outcome: string; reason: string }[];
  operations: { direction: string }[];
}
const getIncident = (server: ServerProcess, id: string) => server.get<Details>(`/api/v1/incidents/${id}`);
const listEvents = async (data: string, id: string): Promise<{ event: string; detail: { reason?: string } }[]> =>
  (await runCli(['--data', data, 'audit', 'show', id, '--format', 'json'])).stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

async function expectIntact(data: string): Promise<void> {
  expect(await runCli(['--data', data, 'audit', 'verify'])).toMatchObject({ code: 0 });
  expect((await runCli(['--data', data, 'doctor'])).stdout).toContain('every record and setting can be read');
}

describe.each(releasedFormats)('the data of format %i', (format) => {
  test('opens whole, and its waiting plan is approved from an email and verified', { timeout: 240_000 }, async () => {
    const { data, incidents, link: oldLink } = resume(format);
    const smtp = await startSmtpServer();
    onTestFinished(smtp.close);
    const server = await start(data, ...getEmailArgs(smtp));
    for (const path of listPaths) await server.get(path);
    for (const id of Object.values(incidents)) await getIncident(server, id);
    expect((await getIncident(server, incidents.fixed)).incident.status).toMatch(/recovered|looks_healthy/);
    expect(await server.get('/api/v1/runbooks/mail-queue')).toMatchObject({ runbook: { active: { version: 1 } } });

    const open = async (link: string) => (await server.send('POST', '/api/v1/links/open', { link })).body as Opened;
    const findLink = async () => (await Promise.all(listLinks(smtp).map(open))).find(isWaiting);
    const isWaiting = ({ incident }: Opened) => incident?.id === incidents.waiting;
    type Opened = { incident?: { id: string }; approvalRequest: { name: string; planHash: string } };
    const { approvalRequest } =
      format === 4 ? await pollUntil('a new email', findLink, { timeoutMs: 60_000 }) : await open(oldLink);
    const decision = { verdict: 'approved', planHash: approvalRequest.planHash };
    expect(await server.send('POST', `/api/v1/approvals/${approvalRequest.name}/decision`, decision)).toMatchObject({
      status: 200,
    });
    const isHealthy = async () => (await getIncident(server, incidents.waiting)).incident.status === 'looks_healthy';
    await pollUntil('the verdict', isHealthy, { timeoutMs: 110_000 });

    const [verifying, running] = [
      await listEvents(data, incidents.verifying),
      await listEvents(data, incidents.running),
    ];
    for (const events of [verifying, running])
      expect(events.filter(({ event }) => event === 'operation_started')).toHaveLength(1);
    const restarts = verifying.filter(({ event }) => event === 'investigation_restarted');
    const { incident } = await getIncident(server, incidents.running);
    if (format === 4) {
      expect(restarts).toMatchObject([{ detail: { reason: expect.stringContaining('was upgraded') } }]);
      expect(incident).toMatchObject({ status: 'escalated', reason: expect.stringContaining('no further step runs') });
    } else {
      expect(restarts).toEqual([]);
      expect(incident.status).not.toBe('escalated');
    }
    await expectIntact(data);
    expect(readdirSync(data).filter((name) => name.includes('migrated'))).toEqual([]);
  });

  test('is restored from its backup, into a new directory and over itself', async () => {
    const { data, backup, incidents } = resume(format);
    for (const target of [createDataPath(), data]) {
      const args = ['--data', target, 'server', 'restore', backup, '--replace', '--confirm-user', 'ada'];
      expect(await runCli(args)).toMatchObject({ code: 0 });
      const server = await start(target);
      const { items } = await server.get<{ items: { id: string }[] }>('/api/v1/incidents');
      expect(items.map(({ id }) => id)).toEqual(expect.arrayContaining(Object.values(incidents)));
      expect(await server.get('/api/v1/settings/workflow')).toMatchObject({ document: { groupWaitSeconds: 1 } });
      await expectIntact(target);
      await server.kill('SIGTERM');
    }
  });
});

test('the upgrade from format 6 repeats an investigation, and rolls back a plan that had just failed', async () => {
  const { data, incidents } = resume(6);
  const [investigated, failed] = [`pk LIKE '%#${incidents.waiting}'`, `pk LIKE '%#${incidents.verifying}'`];
  const set = (path: string, value: string) => `UPDATE records SET body = json_set(body, '$.${path}', '${value}')`;
  edit(data, `${set('status', 'open')} WHERE ${investigated} AND type = 'INC'`);
  edit(data, `DELETE FROM records WHERE ${investigated} AND type IN ('REMEDIATION', 'PROPOSAL', 'APPROVAL')`);
  edit(data, `${set('status', 'running')} WHERE ${failed} AND type = 'REMEDIATION'`);
  edit(data, `${set('output.verdict', 'partial')} WHERE ${failed} AND sk LIKE 'RECEIPT#execution-ended#%'`);
  const server = await start(data);

  const waitFor = (description: string, id: string, matches: (details: Details) => boolean) =>
    pollUntil(description, async () => matches(await getIncident(server, id)), { timeoutMs: 60_000, intervalMs: 500 });
  await waitFor('a plan', incidents.waiting, ({ incident }) => incident.status === 'waiting');
  expect(await listEvents(data, incidents.waiting)).toContainEqual(
    expect.objectContaining({ event: 'investigation_restarted' }),
  );
  await waitFor('the rollback', incidents.verifying, ({ operations }) => operations.length > 1);
  const { operations } = await getIncident(server, incidents.verifying);
  expect(operations.map(({ direction }) => direction).sort()).toEqual(['forward', 'rollback']);
});

describe('a migration', () => {
  const [oldest] = earlierFormats;

  test('that fails changes no data, names the record, and succeeds once that is corrected', async () => {
    const { data } = resume(oldest);
    edit(data, "UPDATE records SET body = json_set(body, '$.unknownField', 1) WHERE type = 'VERIFICATION'");
    const before = hashData(data);
    await expect(start(data)).rejects.toThrow(/VERIFICATION#\w+ of data format 4 cannot be migrated/);
    expect(hashData(data)).toEqual(before);
    edit(data, "UPDATE records SET body = json_remove(body, '$.unknownField')");
    await start(data);
    await expectIntact(data);
  });

  test('ignores the copy of an attempt that was killed before it changed the format', async () => {
    const { data } = resume(oldest);
    for (const name of ['mendgate.migrated.db', 'mendgate.migrated.db.unfinished'])
      writeFileSync(join(data, name), 'x');
    await start(data);
    await expectIntact(data);
  });

  test('that was killed after it changed the format is completed', async () => {
    const [{ data: migrated }, { data }] = [resume(oldest), resume(oldest)];
    await (await start(migrated)).kill('SIGTERM');
    renameSync(join(migrated, 'mendgate.db'), join(data, 'mendgate.migrated.db'));
    for (const name of ['mendgate.json', 'signing-keys']) renameSync(join(migrated, name), join(data, name));
    expect((await runCli(['--data', data, 'audit', 'verify'])).stderr).toContain('mendgate start');
    await start(data);
    await expectIntact(data);
  });

  test('can be preceded by a backup with the new version', async () => {
    const { data, backup } = resume(oldest);
    expect(await runCli(['--data', data, 'server', 'backup', `${backup}.2`])).toMatchObject({ code: 0 });
    expect(await runCli(['server', 'restore', `${backup}.2`, '--check'])).toMatchObject({ code: 0 });
    expect(existsSync(join(data, 'signing-keys'))).toBe(false);
  });

  test('keeps a saved setting, although its default file differs', async () => {
    const { data } = resume(oldest);
    const folder = join(data, '..');
    renameSync(join(folder, 'release.json'), join(folder, 'release'));
    writeFileSync(join(folder, 'masking.json'), JSON.stringify({ patterns: ['default'] }));
    const server = await start(data, '--default-config', folder);
    expect(await server.get('/api/v1/settings/masking')).toMatchObject({ document: { patterns: [] } });
  });
});

test.each([
  [3, 'was written by an earlier development version'],
  [dataFormat + 1, 'was written by a newer version'],
])('commands refuse a data directory of format %i, and change no file in it', async (format, message) => {
  const { data, backup } = resume(dataFormat);
  const remote = 'http://127.0.0.1:2';
  writeFileSync(join(data, 'logins.json'), JSON.stringify({ tokens: { [remote]: 't0ken' } }));
  writeFileSync(join(data, 'mendgate.json'), `{"format":"mendgate.data/${format}"}`);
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
    expect(stdout + stderr, command.join(' ')).toContain(message);
    expect(code).not.toBe(0);
    expect(hashFiles()).toEqual(before);
  }
});

test('an invalid setting and a damaged record are reported, and the setting can be replaced', async () => {
  const { data } = resume(dataFormat);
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
