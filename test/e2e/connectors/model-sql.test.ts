import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { aborted, connectTo, rejected } from '../../support/connectors/helpers.ts';
import { startMariaDb, startPostgres } from '../../support/connectors/servers.ts';
import { putDatabase, sqlStep, startModelSqlServer } from '../../support/server/model-sql.ts';

const [postgres, mysql] = await Promise.all([startPostgres(), startMariaDb()]);
afterAll(() => Promise.all([postgres, mysql].map((server) => server.stop())));

function openDatabase(type: 'postgres' | 'mysql') {
  const server = { postgres, mysql }[type];
  const { port, username, database, certificate, password } = server;
  const spec = { type, host: 'localhost', port, username, database, ca: certificate, readOnly: false };
  const connect = (fields = {}) => connectTo({ ...spec, ...fields }, { type: 'password', password });
  beforeEach(() =>
    server.sql(`DROP TABLE IF EXISTS jobs; CREATE TABLE jobs (id int PRIMARY KEY, done int);
      INSERT INTO jobs VALUES (1, 0), (2, 0), (3, 0)`),
  );
  return {
    spec,
    password,
    /** Runs a statement as a runbook does. */
    sql: connect().sql,
    /** Runs a statement as a model's. */
    run: (text: string, maxRows: number, { timeoutSeconds = 30, allowModelSql = true } = {}) =>
      connect({ allowModelSql }).run({ type: 'sql', text, values: [], fromModel: { maxRows } }, { timeoutSeconds }),
    async countOpen(table = 'jobs') {
      const result = await connect().sql(`SELECT id FROM ${table} WHERE done = 0`);
      return result.is === 'completed' && result.response.type === 'sql' ? result.response.rows.length : result;
    },
  };
}

const completed = expect.objectContaining({ is: 'completed' });

describe.each([
  { type: 'postgres', widen: 'ALTER TABLE jobs ALTER id TYPE bigint', sleep: 'pg_sleep' },
  { type: 'mysql', widen: 'ALTER TABLE jobs MODIFY id bigint', sleep: 'sleep' },
] as const)("a model's statement on $type", ({ type, widen, sleep }) => {
  const { spec, password, run, sql, countOpen } = openDatabase(type);

  test('runs after a user has confirmed it', async () => {
    const server = await startModelSqlServer([sqlStep('UPDATE jobs SET done = 1 WHERE id = 2')]);
    await putDatabase(server, spec, password);
    await server.confirm(await server.openApprovalRequest());
    await server.until('the result', async () => server.listEvents('operation_completed')[0]);
    expect(await countOpen()).toBe(2);
  });

  test('needs the setting', async () => {
    expect(await run('UPDATE jobs SET done = 1', 3, { allowModelSql: false })).toEqual(rejected(/does not allow/));
  });

  test('is rolled back if it changes more rows than the plan said', async () => {
    expect(await run('UPDATE jobs SET done = 1', 2)).toEqual(
      rejected(/changed 3 rows.* at most 2, so it was rolled back/),
    );
    expect(await run('INSERT INTO jobs VALUES (4, 0), (5, 0)', 1)).toEqual(rejected(/changed 2 rows/));
    expect(await countOpen()).toBe(3);
    expect(await run('UPDATE jobs SET done = 1', 3)).toEqual(completed);
    expect(await countOpen()).toBe(0);
  });

  test('can rewrite a table, and return rows, without counting those', async () => {
    expect(await run(widen, 0)).toEqual(completed);
    expect(await run('SELECT id FROM jobs', 0)).toEqual(completed);
    expect(await sql('INSERT INTO jobs VALUES (3000000000, 0)')).toEqual(completed);
  });

  test('is only one statement', async () => {
    expect(await run('COMMIT; UPDATE jobs SET done = 1', 0)).toEqual(rejected(/multiple commands|syntax/));
    expect(await countOpen()).toBe(3);
  });

  test('is not committed after a timeout', async () => {
    const slow = `UPDATE jobs SET done = 1 WHERE ${sleep}(2) IS NOT NULL`;
    expect(await run(slow, 3, { timeoutSeconds: 3 })).toEqual(aborted(/timed out|timeout|exceeded/));
    // This waits for the locks of the first statement.
    expect(await sql('UPDATE jobs SET id = id')).toEqual(completed);
    expect(await countOpen()).toBe(3);
  });

  test('gives up on a lock after a few seconds', async () => {
    const holding = sql(`SELECT ${sleep}(9) FROM jobs WHERE id = 1`);
    const sessions = type === 'postgres' ? 'pg_stat_activity WHERE query' : 'information_schema.processlist WHERE info';
    await expect
      .poll(() => sql(`SELECT 1 FROM ${sessions} LIKE 'SELECT ${sleep}%'`), { timeout: 5000 })
      .toMatchObject({ response: { rowCount: 1 } });
    expect(await run(widen, 0)).toMatchObject({ message: expect.stringMatching(/lock (wait )?timeout/i) });
    await holding;
  });
});

describe('PostgreSQL', () => {
  const { run, countOpen } = openDatabase('postgres');

  test.each(['VACUUM jobs', 'CREATE INDEX CONCURRENTLY ON jobs (done)'])(
    'runs %s outside a transaction',
    async (text) => {
      expect(await run(text, 0)).toEqual(completed);
    },
  );

  test.each([
    ['WITH changed AS (UPDATE jobs SET done = 1 RETURNING id) SELECT count(*) FROM changed', /changed 3 rows/],
    ['DO $$ BEGIN UPDATE jobs SET done = 1; END $$', /changed 3 rows/],
    ['DO $$ BEGIN UPDATE jobs SET done = 1; COMMIT; END $$', /invalid transaction termination/],
    ["DO $$ BEGIN UPDATE jobs SET done = 1; RAISE SQLSTATE '25001'; END $$", /25001/],
  ])('keeps the limit for %s', async (text, message) => {
    expect(await run(text, 1)).toEqual(rejected(message));
    expect(await countOpen()).toBe(3);
  });
});

describe('MariaDB', () => {
  const { run, sql, countOpen } = openDatabase('mysql');

  test('counts the rows that a function changes', async () => {
    await sql('CREATE FUNCTION finish_all() RETURNS int BEGIN UPDATE jobs SET done = 1; RETURN 1; END');
    expect(await run('SELECT finish_all()', 1)).toEqual(rejected(/changed 3 rows/));
    expect(await countOpen()).toBe(3);
  });

  test('does not claim to have rolled back a table without transactions', async () => {
    await sql('CREATE TABLE old_jobs ENGINE = MyISAM AS SELECT * FROM jobs');
    expect(await run('UPDATE old_jobs SET done = 1', 1)).toEqual(aborted(/has kept its changes/));
    expect(await countOpen('old_jobs')).toBe(0);
  });
});
