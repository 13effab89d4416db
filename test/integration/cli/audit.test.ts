import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { initializeDataDirectory } from '../../../src/adapters/filesystem/layout.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { type AuditEntry, type AuditEntryDraft, tenantLogId } from '../../../src/contracts/incidents/audit-log.ts';
import { anchorLogs } from '../../../src/core/platform/store/audit/anchor-logs.ts';
import { chainEntry } from '../../../src/core/platform/store/audit-chain.ts';
import { commit } from '../../../src/core/platform/store/commit.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { type CliResult, createTempDir, expectCliError, mendgate, repoPath } from '../../support/process/run-cli.ts';

const at = '2026-03-01T08:00:00.000Z';
const tenant = 'default';
const logDraft = (subject: string): AuditEntryDraft => ({
  at,
  actor: { kind: 'user', id: 'ada' },
  event: 'decision_made',
  subject,
  detail: { verdict: 'approved' },
});

/**
 * Creates a data directory with logs for incidents A (6 entries) and B (3), and the tenant (1). Leaves the database
 * open.
 */
async function seedDataDirectory({ anchored = false } = {}): Promise<{ data: string; close(): void }> {
  const data = createTempDir();
  initializeDataDirectory(data);
  const database = openDatabase(join(data, 'mendgate.db'));
  onTestFinished(() => database.close());
  const store = createSqliteStore(database);
  for (const [incident, commits] of [
    ['A', 3],
    ['B', 1],
  ] as const) {
    const active = { tenant, incident, since: at };
    for (let n = 1; n <= commits; n++)
      await commit(store, { tenant, incident, receipt: `step ${n}` }, async () => ({
        output: n,
        writes: n === 1 ? [createItem(schemas.active, keys.active(tenant, incident), active)] : [],
        log: [logDraft(`${n}, begin`), logDraft(`${n}, end`)],
      }));
  }
  await commit(store, { tenant, incident: 'B' }, async () => ({ output: null, log: [logDraft('more')] }));
  const stop = { tenant, stopped: true, stops: 1, by: 'ada', at };
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    writes: [createItem(schemas.killSwitch, keys.killSwitch(tenant), stop)],
    log: [logDraft('stop')],
  }));
  // Verification needs each incident's META row to exist but ignores its body.
  for (const incident of ['A', 'B'])
    database.run(
      "INSERT INTO records (pk, sk, type, v, rev, body) VALUES (?, 'META', 'INC', 1, 1, '{}')",
      partitionKey(incident),
    );
  if (anchored) {
    for (const day of ['2026-03-01', '2026-03-02']) await anchorLogs(store, tenant, `${day}T23:00:00.000Z`);
  }
  return { data, close: () => database.close() };
}
/** A forged but internally valid chain for incident A. */
const forged = (() => {
  const entries: AuditEntry[] = [];
  for (let n = 0; n < 6; n++)
    entries.push(chainEntry({ tenant, incident: 'A' }, entries.at(-1), logDraft('forged entry')));
  const last = entries.at(-1);
  const head = { tenant, incident: 'A', seq: 6, hash: last?.hash, at };
  return [
    ...entries.map((entry) => ({ sk: keys.log(tenant, 'A', entry.seq).sk, type: 'LOG', body: JSON.stringify(entry) })),
    { sk: 'LOGHEAD', type: 'LOGHEAD', body: JSON.stringify(head) },
  ];
})();
const partitionKey = (incident: string): string => `${tenant}#INC#${incident}`;
const verify = (data: string, ...extraArgs: string[]): Promise<CliResult> =>
  mendgate('--data', data, ...extraArgs, 'audit', 'verify');
/** Runs SQL directly against the database file and returns the number of changed rows. */
function tamper(data: string, sql: string): number {
  const database = new DatabaseSync(join(data, 'mendgate.db'));
  try {
    return Number(database.prepare(sql).run().changes);
  } finally {
    database.close();
  }
}
const readFiles = (data: string): Record<string, string> =>
  Object.fromEntries(readdirSync(data).map((name) => [name, readFileSync(join(data, name)).toString('base64')]));

describe('audit verify on a data directory', () => {
  test('accepts unmodified logs and prints their full head hashes', async () => {
    const { data } = await seedDataDirectory();
    const result = await verify(data, '--format', 'json');
    const { ok, chains } = JSON.parse(result.stdout) as { ok: boolean; chains: { chain: string; head: string }[] };
    expect({ code: result.code, stderr: result.stderr, ok }).toEqual({ code: 0, stderr: '', ok: true });
    expect(chains).toMatchObject([
      { chain: 'default/A', ok: true, entries: 6 },
      { chain: 'default/B', ok: true, entries: 3 },
      { chain: 'default/tenant', ok: true, entries: 1 },
    ]);
    const table = await verify(data);
    expect(table.code).toBe(0);
    for (const { head } of chains) expect(table.stdout).toContain(head);
  });

  const selectEntryHash = (n: number) =>
    `(SELECT json_extract(body, '$.hash') FROM records WHERE pk = '${partitionKey('A')}' AND sk = 'LOG#${String(n).padStart(10, '0')}')`;
  test.for<[string, string[], RegExp]>([
    [
      'the log is truncated and its head is updated to match',
      [
        `DELETE FROM records WHERE pk = '${partitionKey('A')}' AND type = 'LOG' AND sk >= 'LOG#0000000005'`,
        `UPDATE records SET body = json_set(body, '$.seq', 4, '$.hash', ${selectEntryHash(4)}) WHERE pk = '${partitionKey('A')}' AND type = 'LOGHEAD'`,
      ],
      /default\/A .*truncated: it had 6 entries on 2026-03-02/,
    ],
    [
      'all rows of the incident are deleted',
      [`DELETE FROM records WHERE pk = '${partitionKey('A')}'`],
      /default\/A .*it had 6 entries on 2026-03-02/,
    ],
    [
      'the log and head are replaced with a valid forged chain',
      [
        `DELETE FROM records WHERE pk = '${partitionKey('A')}' AND sk LIKE 'LOG%'`,
        ...forged.map(
          ({ sk, type, body }) =>
            `INSERT INTO records (pk, sk, type, v, rev, body) VALUES ('${partitionKey('A')}', '${sk}', '${type}', 1, 1, '${body}')`,
        ),
      ],
      /default\/A .*entry 6 does not match the anchor from 2026-03-02/,
    ],
  ])('uses anchors to detect that %s', async ([, sqls, message]) => {
    const { data, close } = await seedDataDirectory({ anchored: true });
    close();
    const before = await verify(data);
    expect({ code: before.code, out: before.stdout.includes('BROKEN') }).toEqual({ code: 0, out: false });
    for (const sql of sqls) tamper(data, sql);
    const result = await verify(data);
    expect(result.code).toBe(1);
    const broken = result.stdout.split('\n').filter((line) => line.startsWith('BROKEN'));
    expect(broken.length, result.stdout).toBe(1);
    expect(broken[0]).toMatch(message);
  });

  const entry = (n: number, incident = 'A') =>
    `pk = '${partitionKey(incident)}' AND sk = 'LOG#${String(n).padStart(10, '0')}'`;
  const rows = (type: string, incident = 'A') => `pk = '${partitionKey(incident)}' AND type = '${type}'`;
  const head = rows('LOGHEAD');
  test.for<[string, string, number, string, RegExp]>([
    [
      'a truncated log',
      `DELETE FROM records WHERE ${rows('LOG')} AND sk >= 'LOG#0000000005'`,
      2,
      'A',
      /ends at entry 4 but its head points to entry 6: the log was truncated/,
    ],
    [
      'a deleted last entry',
      `DELETE FROM records WHERE ${entry(6)}`,
      1,
      'A',
      /ends at entry 5 but its head points to entry 6/,
    ],
    ['deletion of all entries', `DELETE FROM records WHERE ${rows('LOG')}`, 6, 'A', /the audit log is missing/],
    [
      'deletion of all entries and the head',
      `DELETE FROM records WHERE pk = '${partitionKey('A')}' AND sk LIKE 'LOG%'`,
      7,
      'A',
      /the audit log is missing/,
    ],
    [
      'deletion of everything except the head',
      `DELETE FROM records WHERE pk = '${partitionKey('A')}' AND type <> 'LOGHEAD'`,
      11,
      'A',
      /the audit log is missing/,
    ],
    [
      'deletion of the entries, head and incident',
      `DELETE FROM records WHERE pk = '${partitionKey('A')}' AND (sk LIKE 'LOG%' OR type = 'INC')`,
      8,
      'A',
      /the audit log is missing/,
    ],
    [
      'a deleted tenant log',
      `DELETE FROM records WHERE pk = '${partitionKey(tenantLogId)}'`,
      2,
      'tenant',
      /the audit log is missing/,
    ],
    [
      'a deleted middle entry',
      `DELETE FROM records WHERE ${entry(3)}`,
      1,
      'A',
      /at entry 3: .*missing or out of order/,
    ],
    [
      'a modified byte',
      `UPDATE records SET body = replace(body, '2, end', '2, enf') WHERE ${entry(4)}`,
      1,
      'A',
      /at entry 4: .*was modified/,
    ],
    [
      'an entry with invalid JSON',
      `UPDATE records SET body = '[' || body WHERE ${entry(2)}`,
      1,
      'A',
      /at entry 2: .*not a valid audit entry/,
    ],
    [
      'a modified head sequence number',
      `UPDATE records SET body = json_set(body, '$.seq', 5) WHERE ${head}`,
      1,
      'A',
      /ends at entry 6 but its head points to entry 5: the head was modified/,
    ],
    [
      'a modified head hash',
      `UPDATE records SET body = json_set(body, '$.hash', printf('%064d', 1)) WHERE ${head}`,
      1,
      'A',
      /entry 6 does not match the log head/,
    ],
    [
      'a modified head incident ID',
      `UPDATE records SET body = json_set(body, '$.incident', 'B') WHERE ${head}`,
      1,
      'A',
      /head belongs to another incident/,
    ],
    ['a head with invalid JSON', `UPDATE records SET body = '[' || body WHERE ${head}`, 1, 'A', /head is invalid/],
    ['a deleted head', `DELETE FROM records WHERE ${head}`, 1, 'A', /the log head is missing/],
    [
      'a log moved to another incident',
      `UPDATE OR REPLACE records SET pk = '${partitionKey('B')}' WHERE ${rows('LOG')}`,
      6,
      'B',
      /log belongs to another incident/,
    ],
  ])('detects %s', async ([, sql, changed, incident, message]) => {
    const { data, close } = await seedDataDirectory();
    close();
    expect(tamper(data, sql)).toBe(changed);
    const result = await verify(data);
    expect(result.code).toBe(1);
    const broken = result.stdout.split('\n').filter((line) => line.startsWith('BROKEN'));
    expect(
      broken.some((line) => line.includes(`default/${incident} `) && message.test(line)),
      result.stdout,
    ).toBe(true);
    const json = await verify(data, '--format', 'json');
    expect([json.code, JSON.parse(json.stdout)]).toMatchObject([1, { ok: false }]);
  });

  test('still detects truncation after new entries are appended', async () => {
    const { data, close } = await seedDataDirectory();
    close();
    tamper(data, `DELETE FROM records WHERE ${entry(6)}`);
    const database = openDatabase(join(data, 'mendgate.db'));
    await commit(createSqliteStore(database), { tenant, incident: 'A' }, async () => ({
      output: null,
      log: [logDraft('later')],
    }));
    database.close();
    const result = await verify(data);
    expect(result.code).toBe(1);
    expect(result.stdout).toMatch(/BROKEN {2}default\/A {2}at entry 6: entry 6 has sequence number 7/);
  });
});

describe('audit verify is read-only', () => {
  test('leaves the files of a stopped server unchanged', async () => {
    const { data, close } = await seedDataDirectory();
    close();
    const before = readFiles(data);
    expect(Object.keys(before)).toEqual(['mendgate.db', 'mendgate.json']);
    expect((await verify(data)).code).toBe(0);
    expect(readFiles(data)).toEqual(before);
  });

  test('supports special characters in the directory name', async () => {
    const { data, close } = await seedDataDirectory();
    close();
    const unusualPath = join(createTempDir(), '50% of? #1 ä b');
    cpSync(data, unusualPath, { recursive: true });
    const result = await verify(unusualPath);
    expect([result.code, result.stdout]).toEqual([0, expect.stringContaining('default/A  6 entries')]);
    expect(readdirSync(unusualPath)).toEqual(['mendgate.db', 'mendgate.json']);
  });

  test('leaves the database and write-ahead log of a running server unchanged', async () => {
    const { data } = await seedDataDirectory();
    const pickDatabaseFiles = ({ 'mendgate.db': db, 'mendgate.db-wal': wal }: Record<string, string>) => ({ db, wal });
    const before = pickDatabaseFiles(readFiles(data));
    expect(before.wal?.length).toBeGreaterThan(0);
    expect((await verify(data)).code).toBe(0);
    expect(pickDatabaseFiles(readFiles(data))).toEqual(before);
  });

  test('reads the write-ahead log of a killed server without checkpointing it', async () => {
    const data = createTempDir();
    initializeDataDirectory(data);
    const database = pathToFileURL(repoPath('src/adapters/store/sqlite/database.ts')).href;
    const killed = spawnSync(process.execPath, [
      '--input-type=module',
      '-e',
      `
      const { openDatabase } = await import(${JSON.stringify(database)});
      const db = openDatabase(process.argv[1]);
      db.run("INSERT INTO records (pk, sk, type, v, rev, body) VALUES ('default#INC#A', 'META', 'INC', 1, 1, '{}')");
      process.kill(process.pid, 'SIGKILL');`,
      join(data, 'mendgate.db'),
    ]);
    expect(killed.signal).toBe('SIGKILL');
    const { 'mendgate.db-shm': _, ...before } = readFiles(data);
    const result = await verify(data);
    expect([result.code, result.stdout]).toEqual([1, expect.stringContaining('the audit log is missing')]);
    const { 'mendgate.db-shm': __, ...after } = readFiles(data);
    expect(Object.keys(before)).toEqual(['mendgate.db', 'mendgate.db-wal', 'mendgate.json']);
    expect(after).toEqual(before);
  });

  test.for<[string, number, RegExp]>([
    ['newer', 999, /newer Mendgate \(schema 999/],
    ['older', 0, /older Mendgate \(schema 0/],
  ])('rejects a database whose schema is %s without migrating it', async ([, schema, message]) => {
    const { data, close } = await seedDataDirectory();
    close();
    tamper(data, `PRAGMA user_version = ${schema}`);
    const before = readFiles(data);
    expectCliError(await verify(data), 3, message);
    expect(readFiles(data)).toEqual(before);
  });
});
