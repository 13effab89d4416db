import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { openDatabase, openDatabaseReadOnly } from '../../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../../src/adapters/store/sqlite/store.ts';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';

const dir = mkdtempSync(join(tmpdir(), 'mendgate-database-'));
afterAll(() => rmSync(dir, { recursive: true }));
let files = 0;
const file = (): string => join(dir, `${++files}.db`);
const captureError = (attempt: () => unknown): MendgateError => {
  try {
    attempt();
  } catch (thrown) {
    if (thrown instanceof MendgateError) return thrown;
    throw thrown;
  }
  throw new Error('expected an error');
};
const getOpenError = (path: string): MendgateError => captureError(() => openDatabase(path).close());

/** Creates and closes a database with over a hundred pages. */
async function createPopulatedDatabase(): Promise<string> {
  const path = file();
  const db = openDatabase(path);
  const store = createSqliteStore(db);
  for (let n = 0; n < 5; n += 1) {
    const put = { pk: 'p', sk: `${n}`, type: 't', v: 1, rev: 1, body: { text: 'x'.repeat(100_000) } };
    await store.write([{ put, when: 'absent' }]);
  }
  db.close();
  return path;
}

describe('migrations', () => {
  const steps = ['CREATE TABLE one (a TEXT); INSERT INTO one VALUES (1)', 'CREATE TABLE two (b TEXT)'];

  test('run once each and in order, including on an existing file', () => {
    const path = file();
    openDatabase(path, steps.slice(0, 1)).close();
    for (let run = 0; run < 3; run += 1) openDatabase(path, steps).close();
    const db = openDatabase(path, steps);
    expect(db.all('SELECT a FROM one')).toHaveLength(1);
    expect(db.all('SELECT b FROM two')).toHaveLength(0);
    expect(db.first('PRAGMA user_version')).toMatchObject({ user_version: 2 });
    db.close();
  });

  test('are rolled back on failure', () => {
    const path = file();
    openDatabase(path, steps.slice(0, 1)).close();
    expect(
      captureError(() => openDatabase(path, [steps[0] ?? '', 'CREATE TABLE two (b TEXT); SELECT nonsense'])).code,
    ).toBe('Internal');
    const db = openDatabase(path, steps.slice(0, 1));
    expect(db.all("SELECT name FROM sqlite_schema WHERE name = 'two'")).toEqual([]);
    db.close();
  });

  test('reject a newer schema without modifying the file', () => {
    const path = file();
    openDatabase(path, steps).close();
    const before = readFileSync(path);
    const error = captureError(() => openDatabase(path, steps.slice(0, 1)));
    expect(error.code).toBe('Unavailable');
    expect(error.message).toContain('newer Mendgate');
    expect(readFileSync(path).equals(before)).toBe(true);
  });
});

describe('rejects an invalid database with a hint and without modifying it', () => {
  test.each<{ what: string; make: (path: string) => void | Promise<void>; message: RegExp }>([
    {
      what: 'a text file',
      make: (path) => writeFileSync(path, 'hello '.repeat(1000)),
      message: /not a Mendgate data directory/,
    },
    {
      what: 'a short text file',
      make: (path) => writeFileSync(path, 'hello'),
      message: /not a Mendgate data directory/,
    },
    {
      what: 'the database of another application',
      make: (path) => {
        const other = new DatabaseSync(path);
        other.exec('CREATE TABLE customers (name TEXT)');
        other.close();
      },
      message: /not a Mendgate data directory/,
    },
    {
      what: 'a different application ID',
      make: (path) => {
        const other = new DatabaseSync(path);
        other.exec('PRAGMA application_id = 42');
        other.close();
      },
      message: /not a Mendgate data directory/,
    },
    {
      what: 'a truncated file',
      make: async (path) => {
        copyFileSync(await createPopulatedDatabase(), path);
        truncateSync(path, 4096 * 40);
      },
      message: /[Rr]estore it/,
    },
    {
      what: 'a file whose pages were overwritten',
      make: async (path) => {
        const bytes = readFileSync(await createPopulatedDatabase());
        bytes.fill(0xa5, 4096, 4096 * 12);
        writeFileSync(path, bytes);
      },
      message: /[Rr]estore it/,
    },
  ])('$what', async ({ make, message }) => {
    const path = file();
    await make(path);
    const before = readFileSync(path);
    const error = getOpenError(path);
    expect(error.code).toBe('Unavailable');
    expect(error.hint).toMatch(message);
    expect(error.message).toContain(path);
    expect(readFileSync(path).equals(before)).toBe(true);
  });

  test.each([
    { what: 'a directory', path: () => dir },
    { what: 'a missing parent directory', path: () => join(dir, 'nowhere', 'a.db') },
  ])('$what', ({ path }) => {
    const error = getOpenError(path());
    expect(error.code).toBe('Unavailable');
    expect(error.hint).not.toBe('');
  });

  test('control: a valid file opens', async () => {
    const db = openDatabase(await createPopulatedDatabase());
    expect(db.first('SELECT count(*) AS n FROM records')).toMatchObject({ n: 5 });
    db.close();
  });
});

describe('an open database', () => {
  test('has owner-only permissions, durable commits and foreign keys enabled', () => {
    const path = file();
    const db = openDatabase(path);
    db.run("INSERT INTO objects (sha256, bytes) VALUES ('a', x'00')");
    for (const name of [path, `${path}-wal`]) expect(statSync(name).mode & 0o777).toBe(0o600);
    expect(db.first('PRAGMA journal_mode')).toMatchObject({ journal_mode: 'wal' });
    expect(db.first('PRAGMA synchronous'), '2 is FULL').toMatchObject({ synchronous: 2 });
    expect(db.first('PRAGMA foreign_keys')).toMatchObject({ foreign_keys: 1 });
    db.close();
  });

  test('commits without waiting for the disk only inside withDeferredSync, even if it throws', () => {
    const path = file();
    const db = openDatabase(path);
    let reads = 0;
    // A cached statement would return the level at which it was compiled.
    const readLevel = () => db.first<{ synchronous: number }>(`PRAGMA synchronous -- ${reads++}`)?.synchronous;
    const insertAndFail = () => {
      db.run("INSERT INTO objects (sha256, bytes) VALUES ('a', x'00')");
      throw new MendgateError('PreconditionFailed', 'stop', 'stop');
    };
    expect([db.withDeferredSync(readLevel), readLevel()], '1 is NORMAL').toEqual([1, 2]);
    expect(() => db.withDeferredSync(insertAndFail)).toThrow('stop');
    expect(readLevel()).toBe(2);
    const other = openDatabaseReadOnly(path);
    expect(other.all('SELECT sha256 FROM objects')).toEqual([{ sha256: 'a' }]);
    other.close();
    db.close();
  });

  test('rolls back a failed transaction and remains usable', () => {
    const db = openDatabase(':memory:');
    const insert = () => db.run("INSERT INTO objects (sha256, bytes) VALUES ('a', x'00')");
    const stop = new MendgateError('PreconditionFailed', 'stop', 'stop');
    const error = captureError(() =>
      db.transaction(() => {
        insert();
        throw stop;
      }),
    );
    expect(error).toBe(stop);
    expect(db.all('SELECT * FROM objects')).toEqual([]);
    db.transaction(insert);
    expect(db.all('SELECT * FROM objects')).toHaveLength(1);
    db.close();
  });

  test('throws Unavailable on a full disk and stores nothing', async () => {
    const db = openDatabase(file());
    db.run('PRAGMA max_page_count = 60');
    const store = createSqliteStore(db);
    const put = { pk: 'p', sk: 's', type: 't', v: 1, rev: 1, body: { text: 'x'.repeat(290_000) } };
    const thrown = await store.write([{ put, when: 'absent' }]).catch((error) => error);
    expect(thrown).toBeInstanceOf(MendgateError);
    expect(thrown.code).toBe('Unavailable');
    expect(thrown.message).toContain('disk is full');
    expect(await store.get(put)).toBeUndefined();
    expect(await store.write([{ put: { ...put, body: {} }, when: 'absent' }])).toEqual({ ok: true });
    db.close();
  });

  test('throws Contended while another connection is writing', async () => {
    const path = file();
    const [first, second] = [openDatabase(path), openDatabase(path)];
    second.run('PRAGMA busy_timeout = 0');
    const put = { pk: 'p', sk: 's', type: 't', v: 1, rev: 1, body: {} };
    first.run('BEGIN IMMEDIATE');
    const thrown = await createSqliteStore(second)
      .write([{ put, when: 'absent' }])
      .catch((error) => error);
    expect(thrown.code).toBe('Contended');
    first.run('COMMIT');
    expect(await createSqliteStore(second).write([{ put, when: 'absent' }])).toEqual({ ok: true });
    expect(await createSqliteStore(first).get(put)).toEqual(put);
    first.close();
    second.close();
  });

  test('throws Unavailable after it is closed', async () => {
    const db = openDatabase(':memory:');
    db.close();
    db.close();
    const thrown = await createSqliteStore(db)
      .get({ pk: 'p', sk: 's' })
      .catch((error) => error);
    expect(thrown.code).toBe('Unavailable');
  });
});

test('opening a database prints no experimental warning', () => {
  const module = fileURLToPath(new URL('../../../../../src/adapters/store/sqlite/database.ts', import.meta.url));
  const program = `import { openDatabase } from ${JSON.stringify(module)}; openDatabase(':memory:').close(); console.log('opened');`;
  const result = spawnSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' });
  expect({ out: result.stdout, err: result.stderr }).toEqual({ out: 'opened\n', err: '' });
});
