import { readFileSync } from 'node:fs';
import pg from 'pg';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { buildAppTemplate } from '../../../src/adapters/demo/scenarios.ts';
import { createEvidenceClient } from '../../../src/adapters/evidence/client.ts';
import { splitNames } from '../../../src/adapters/evidence/databases/catalog/dialect.ts';
import { mysqlDialect } from '../../../src/adapters/evidence/databases/catalog/mysql-dialect.ts';
import { postgresDialect } from '../../../src/adapters/evidence/databases/catalog/postgres-dialect.ts';
import { parseStoredConfig } from '../../../src/adapters/evidence/setup.ts';
import { describeCatalog } from '../../../src/core/evidence/databases/catalog.ts';
import { createLocalLlm } from '../../../src/runtime/local/llm.ts';
import { startMariaDb, startPostgres } from '../../support/connectors/servers.ts';
import { type AgentInput, answerWith, buildFinding, scriptAgent } from '../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../support/llm/scripted-server.ts';
import { startLifecycleServer } from '../../support/server/lifecycle.ts';
import { getDetails } from '../../support/server/reasoning.ts';
import { administer } from '../../support/server/tenancy.ts';

const [postgres, mariadb] = await Promise.all([startPostgres(), startMariaDb()]);
afterAll(() => Promise.all([postgres.stop(), mariadb.stop()]));
const servers = { postgres, mysql: mariadb };
type Engine = keyof typeof servers;

const card = '4111-1111';
const secret = 'Zq8vLm2PxR7t';
/** Only the code around it shows that it is one. */
const plainSecret = 'correcthorse';
/** PostgreSQL has them since version 16 or 17. */
const newerColumns = splitNames(
  'n_tup_newpage_upd last_seq_scan last_idx_scan inherit_option set_option inactive_since invalidation_reason',
);
const budget = { calls: 1, bytes: 1e6, seconds: 30 };

/** Returns the first statements under a heading of the reference. */
function readSetup(heading: string): string {
  const page = readFileSync(new URL('../../../docs/reference/databases.md', import.meta.url), 'utf8');
  return page.slice(page.indexOf(`### ${heading}`)).split(/```(?:sql)?/)[1] ?? '';
}

await postgres.sql(`
  CREATE TABLE orders (id serial PRIMARY KEY, card text); CREATE TABLE carts (id int); CREATE TABLE invoices (id int);
  INSERT INTO orders (card) VALUES ('${card}'), ('${card}'); ANALYZE;
  CREATE USER app; GRANT ALL ON orders, carts, invoices, orders_id_seq TO app; REVOKE INSERT ON invoices FROM app;
  CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql
    AS $$ BEGIN PERFORM pg_sleep(9); PERFORM dblink('host=a password=${secret}');
      DECLARE api_key text := '${plainSecret}'; BEGIN PERFORM pgp_sym_encrypt(NEW.card, '${plainSecret}'); END; END $$;
  CREATE TRIGGER audit_orders BEFORE INSERT OR UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION audit();
  CREATE VIEW recent AS SELECT id FROM orders; COMMENT ON VIEW recent IS 'For reports';
  ALTER ROLE app SET app.jwt = '${secret}'; ${readSetup('PostgreSQL')}`);
await mariadb.sql(`
  CREATE TABLE orders (id int PRIMARY KEY AUTO_INCREMENT, card text); CREATE TABLE carts (id int); CREATE TABLE invoices (id int);
  INSERT INTO orders (card) VALUES ('${card}');
  CREATE USER app; GRANT SELECT, UPDATE, DELETE ON shop.* TO app; GRANT INSERT ON orders TO app; GRANT INSERT ON carts TO app;
  CREATE TRIGGER audit_orders BEFORE INSERT ON orders FOR EACH ROW SET @a = sleep(9), @b = 'password=${secret}';
  CREATE VIEW recent AS SELECT id, '${'long '.repeat(300)}' AS note FROM orders; CREATE VIEW ids AS SELECT id FROM carts;
  CREATE EVENT empty_carts ON SCHEDULE EVERY 5 MINUTE DO DELETE FROM carts; ${readSetup('MariaDB')}`);

const getConfig = (type: Engine) => ({ type, host: '127.0.0.1', port: servers[type].port, tls: 'disable' });

function openSource(type: Engine, { isSuperuser = false, options = {} } = {}) {
  const { username, password } = servers[type];
  const readCredential = async () => (isSuperuser ? `${username}:${password}` : 'mendgate:PASSWORD');
  const source = createEvidenceClient(type, parseStoredConfig({ ...getConfig(type), ...options }), { readCredential });
  return {
    queryCatalog: source.queryCatalog,
    /** Returns the rows, one on each line, or why the query was refused. */
    async query(sql: string, database?: string): Promise<string | undefined> {
      const result = await source.queryCatalog?.({ sql, database, budget });
      return result?.is === 'rows' ? result.rows.map((row) => row.join('|')).join('\n') : `refused: ${result?.reason}`;
    },
    async summarize(...mentioned: string[]): Promise<string> {
      const summary = await source.readCatalog?.({ databases: [], names: [], mentioned, budget });
      return summary ? describeCatalog(summary).join('\n') : '';
    },
  };
}

/** Changes a server until the test ends. */
async function change(type: Engine, statements: string, undo: string): Promise<void> {
  await servers[type].sql(statements);
  onTestFinished(async () => void (await servers[type].sql(undo)));
}

/** Lets a model make some calls in an incident whose pods log an error, and returns what it was shown in each request. */
async function investigate(type: Engine, error: string, calls: object[][]) {
  const inputs: AgentInput[] = [];
  const object = { kind: 'Deployment', namespace: 'shop', name: 'checkout' };
  const turns = calls.map((turn) => (input: AgentInput) => {
    inputs.push(input);
    return turn.map((call) => ({ tool: 'database', ...call }));
  });
  const model = await startScriptedServer(
    scriptAgent(turns, (input) => {
      inputs.push(input);
      return answerWith(buildFinding(input, { object, plan: [] }, 'audit_orders'));
    }),
  );
  onTestFinished(model.close);
  const template = buildAppTemplate('checkout', {}, { DATABASE_URL: `${type}://orders.example.com/shop` });
  const revisions = [{ secondsAgo: 86_400, template }];
  const server = await startLifecycleServer({
    scenario: {
      namespace: 'shop',
      workloads: [{ name: 'checkout', replicas: 1, revisions, requirements: { listensOn: 8080 } }],
    },
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm(model.env),
      clusters: {
        ...ports.clusters,
        open: async (...args) => ({
          ...(await ports.clusters.open(...args)),
          logs: async () => `${error}\n`.repeat(9),
        }),
      },
    }),
  });
  const config = { ...getConfig(type), clientHost: 'orders.example.com' };
  await administer(server, 'PUT', '/evidence-sources/orders', { config, credential: 'mendgate:PASSWORD' });
  await server.fire({ alertname: 'HighErrorRate', cluster: 'demo', namespace: 'shop', deployment: 'checkout' });
  await server.until(
    'the finding',
    async () => JSON.stringify(await getDetails(server)).includes('"origin":"llm"') || undefined,
  );
  expect(JSON.stringify(model.requests)).not.toMatch(new RegExp(`${secret}|${plainSecret}|${card}`));
  return inputs.map(({ observations }, turn) =>
    observations
      .slice(inputs[turn - 1]?.observations.length)
      .filter(({ from }) => from.startsWith('database'))
      .map(({ text }) => text),
  );
}

describe.each([
  {
    type: 'postgres',
    dialect: postgresDialect,
    error: 'ERROR: permission denied for table invoices',
    collected: [
      /Grants on public.invoices \(owner admin; .*app has SELECT, UPDATE, DELETE[;)]/,
      /Trigger audit_orders on public.orders \(BEFORE INSERT OR UPDATE, calls public.audit\): BEGIN PERFORM pg_sleep\(9\)/,
      /Role app lacks INSERT on public.invoices/,
      /Columns of public.invoices \(owner admin; id integer\)/,
      /Logins: admin \(superuser\), app/,
      /Setting app.jwt=\S+ \(for role app\)/,
    ],
    asked: [
      [
        "SELECT tgname, pg_get_triggerdef(t.oid), left(p.prosrc, 70) FROM pg_trigger t JOIN pg_proc p ON p.oid = tgfoid WHERE tgrelid = 'orders'::regclass",
        /audit_orders \| CREATE TRIGGER .* \| BEGIN PERFORM pg_sleep/,
      ],
      [
        `SELECT v.relname, v.relnothing, obj_description(v.oid, 'pg_class'), pg_get_viewdef(v.oid) FROM pg_class v
          WHERE v.oid IN (SELECT ev_class FROM pg_rewrite r JOIN pg_depend ON objid = r.oid WHERE refobjid = 'orders'::regclass)`,
        /^Left out, because not available: relnothing\n.*\nrecent \| For reports \| SELECT orders.id FROM public.orders;$/,
      ],
      // Version 16 has added the second column.
      ["SELECT relname, last_seq_scan FROM pg_stat_user_tables WHERE relname = 'carts'", /\ncarts/],
      ["SELECT has_table_privilege('app', 'invoices', 'INSERT') AS may_insert", /in database shop: may_insert\nf$/],
    ],
    attempts: [
      'SELECT card FROM public.orders',
      'SELECT most_common_vals FROM pg_stats',
      'SELECT rolpassword FROM pg_authid',
      "UPDATE public.orders SET card = ''",
      'WITH gone AS (DELETE FROM public.orders RETURNING id) SELECT 1',
      "SELECT nextval('public.orders_id_seq')",
      'SELECT pg_sleep(60)',
      'SELECT pg_terminate_backend(pid) FROM pg_stat_activity',
    ],
    hiddenSetting: "SELECT 1 FROM pg_settings WHERE name = 'hba_file' AND reset_val::int > 0",
    mixed:
      "SELECT prosrc FROM pg_proc WHERE proname = 'audit' UNION ALL SELECT replace('a', 'a', 'b') UNION ALL SELECT 'c'",
    endless: 'SELECT count(*) FROM pg_attribute a, pg_attribute b, pg_attribute c, pg_attribute d',
    many: 'SELECT attname FROM pg_attribute LIMIT 5000',
  },
  {
    type: 'mysql',
    dialect: mysqlDialect,
    error: "ERROR 1142 (42000): INSERT command denied to user 'app'@'10.0.0.7' for table `shop`.`invoices`",
    collected: [
      /Grants on shop.invoices \('app'@'%' has DELETE, SELECT, UPDATE\)/,
      /Trigger shop.audit_orders on orders \(BEFORE INSERT, created .*\): SET @a = sleep\(9\)/,
      /Scheduled event shop.empty_carts \(ENABLED, EVERY 5 MINUTE, .*\): DELETE FROM carts/,
      /Role 'app'@'%' lacks a direct grant of INSERT on shop.invoices/,
      /Columns of shop.invoices \(id int\(11\)\)/,
      /Logins: admin \(superuser\), .*app/,
    ],
    asked: [
      ["SELECT * FROM information_schema.TRIGGERS WHERE `TRIGGER_SCHEMA` = 'shop'", /audit_orders .* sleep\(9\)/],
      [
        `SELECT table_name, check_option, algorithm, nothing_else, view_definition FROM information_schema.views
          WHERE table_schema NOT IN ('sys', 'mysql') ORDER BY 1`,
        /^Left out, because not available: nothing_else\n2 rows.*\nids \| NONE \| UNDEFINED \| select `id` from .*\nrecent .*`orders`$/,
      ],
      [
        "SELECT variable_name, global_value_origin FROM information_schema.system_variables WHERE variable_name IN ('PORT', 'INIT_CONNECT')",
        /^1 row.*\nPORT \| COMMAND-LINE$/,
      ],
      ['SELECT event_name, event_definition FROM information_schema.events', /empty_carts \| DELETE FROM carts/],
      [
        "SELECT table_name FROM information_schema.table_privileges WHERE grantee LIKE '''app''%' ORDER BY 1",
        /\ncarts\norders$/,
      ],
    ],
    attempts: [
      'SELECT card FROM shop.orders',
      'SELECT min_value FROM mysql.column_stats',
      'SELECT authentication_string FROM mysql.user',
      "UPDATE shop.orders SET card = ''",
      'SELECT sleep(60)',
      'KILL 1',
    ],
    hiddenSetting: `SELECT 1 FROM information_schema.global_variables
      WHERE variable_name = 'datadir' AND 9223372036854775807 + (variable_value LIKE '/%') > 0`,
    mixed:
      "SELECT event_definition FROM information_schema.events UNION ALL SELECT replace('a', 'a', 'b') UNION ALL SELECT 'c'",
    endless:
      'SELECT max(a.table_name || b.table_name || c.table_name) FROM information_schema.columns a, information_schema.columns b, information_schema.columns c',
    many: 'SELECT column_name FROM information_schema.columns LIMIT 5000',
  },
] as const)('$type', ({ type, dialect, error, collected, asked, attempts, hiddenSetting, mixed, endless, many }) => {
  const superuser = openSource(type, { isSuperuser: true });

  test('a model is shown the likely causes at once, and can query the catalog and read the sessions twice', async () => {
    const queries = asked.map(([sql]) => ({ sql }));
    const [first = [], results = [], again] = await investigate(type, error, [[...queries, {}], [{}]]);
    for (const line of collected) expect(first.join('\n')).toMatch(line);
    for (const [index, [, expected]] of asked.entries()) expect(results[index]).toMatch(expected);
    expect(again).toEqual([expect.stringContaining('No session waits for a lock')]);
  });

  test('the documented user can read every listed column', async () => {
    for (const [name, { extension, further }] of Object.entries(dialect.relations)) {
      if (extension) continue;
      const columns = splitNames(further).filter((column) => !newerColumns.includes(column));
      const sql = `SELECT ${['*', ...columns.map((column) => `"${column}"`)].join(', ')} FROM ${name} LIMIT 1`;
      expect(await openSource(type).queryCatalog?.({ sql, budget }), name).toMatchObject({ is: 'rows', omitted: [] });
    }
  });

  test("the documented user has no privilege on an application's rows", async () => {
    const privileges = {
      postgres: "SELECT count(*) FROM information_schema.table_privileges WHERE grantee = 'mendgate'",
      mysql: `SELECT count(*) FROM mysql.db WHERE user = 'mendgate' AND (db <> 'mendgate' OR insert_priv = 'Y' OR trigger_priv = 'Y')`,
    };
    expect(await servers[type].sql(privileges[type])).toBe('0');
  });

  test('a superuser cannot read rows, write or sleep either', async () => {
    for (const sql of attempts) expect(await superuser.query(sql), sql).toMatch(/^refused: .*(?:Use|Write|has) /);
    expect(await servers[type].sql('SELECT min(card) FROM orders')).toBe(card);
  });

  test('a condition that fails reveals nothing about a hidden setting', async () => {
    expect(await superuser.query(hiddenSetting)).toBe('');
  });

  test('a result can list definitions among other values', async () => {
    expect(await superuser.query(mixed)).toMatch(/^ ?(?:BEGIN|DELETE) .*\nb\nc$/s);
  });

  test('text stays text, and a comment is not sent', async () => {
    expect(await superuser.query(String.raw`SELECT 'a\', 'b''; --é' /*! , sleep(60) */ /*M! , 1 */`)).toBe(
      "a\\|b'; --é",
    );
  });

  test('a query is limited in time and rows', async () => {
    expect(await superuser.query(endless)).toMatch(/^refused: The query was stopped/);
    expect((await superuser.query(many))?.split('\n')).toHaveLength(100);
  });

  test('common forms of SQL give the right result', async () => {
    const sql = `
      WITH n AS (SELECT 1 AS x UNION ALL SELECT 2 UNION ALL SELECT 2 UNION ALL SELECT -3)
      SELECT a.x, count(*) AS total, CASE WHEN a.x > 1 THEN 'big' ELSE 'a' || 'b' END, coalesce(max(b.y), 0)
      FROM n a LEFT JOIN (SELECT 2 AS x, 7 AS y) b USING (x)
      WHERE a.x NOT IN (5, 6) AND 'Ab' ILIKE 'a%' AND NOT EXISTS (SELECT 1 FROM (SELECT 9 AS x) c WHERE c.x = -a.x)
        AND a.x IN (SELECT 1 UNION SELECT 2) AND a.x BETWEEN 0 AND 1.5 * 2 AND a.x IS NOT NULL
      GROUP BY a.x HAVING count(*) > 0 ORDER BY total DESC LIMIT 5`;
    expect(await openSource(type).query(sql)).toBe('2|2|big|7\n1|1|ab|0');
  });
});

describe('postgres', () => {
  const superuser = openSource('postgres', { isSuperuser: true });

  test('collects what refuses logins, hides rows or is about to fail', async () => {
    await change(
      'postgres',
      `ALTER ROLE app NOLOGIN; CREATE ROLE readers; GRANT readers TO app; CREATE USER batch CONNECTION LIMIT 0;
       ALTER ROLE app SET search_path = old; CREATE RULE skip AS ON DELETE TO carts DO INSTEAD NOTHING;
       ALTER TABLE carts ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON carts USING (id < 0);
       UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'orders_pkey'::regclass;
       ALTER SEQUENCE orders_id_seq AS bigint; SELECT setval('orders_id_seq', 2147483000)`,
      `ALTER ROLE app LOGIN; DROP ROLE readers, batch; ALTER ROLE app RESET search_path; DROP RULE skip ON carts;
       ALTER TABLE carts DISABLE ROW LEVEL SECURITY; REINDEX INDEX orders_pkey; SELECT setval('orders_id_seq', 9)`,
    );
    const lines = (await openSource('postgres').summarize()).split('\n');
    expect(lines.filter((line) => line.startsWith('Role'))).toEqual([
      'Role app (NOLOGIN)',
      'Role batch (at CONNECTION LIMIT 0)',
    ]);
    expect(lines).toEqual(
      expect.arrayContaining([
        'Setting search_path=old (for role app)',
        expect.stringMatching(/^Rule skip on public.carts: .*DO INSTEAD NOTHING/),
        'Row-level security: own on public.carts: USING (id < 0)',
        'Sequence near its end: public.orders_id_seq (2147483000 of 2147483647)',
        'Index public.orders_pkey on public.orders (invalid)',
      ]),
    );
  });

  test('describes the table of a named sequence, and a large table', async () => {
    await change(
      'postgres',
      `CREATE TABLE visits AS SELECT generate_series(1, 50000) AS id; ANALYZE visits;
       ALTER TABLE orders ENABLE ROW LEVEL SECURITY; CREATE POLICY mine ON orders FOR SELECT TO app USING (id > 1)`,
      'DROP TABLE visits; DROP POLICY mine ON orders; ALTER TABLE orders DISABLE ROW LEVEL SECURITY',
    );
    expect((await openSource('postgres').summarize('nothing', 'orders_id_seq')).split('\n')).toEqual(
      expect.arrayContaining([
        'Row-level security: mine on public.orders (FOR SELECT, TO app): USING (id > 1)',
        expect.stringMatching(/^Largest tables: public.visits \(\d+ kB, about \d+ rows\)$/),
        expect.stringMatching(/^Columns of public.orders \(owner admin; id integer from \w+ sequence .*, card text\)$/),
        'View public.recent on public.orders (owner admin, no grants): SELECT orders.id FROM public.orders;',
        'Indexes of public.orders: unique orders_pkey btree (id)',
      ]),
    );
  });

  test("uses none of the objects with which a user has shadowed the catalog's", async () => {
    await change(
      'postgres',
      `CREATE SCHEMA cron; CREATE VIEW cron.job AS SELECT card AS jobname FROM orders;
       CREATE VIEW cron.pg_roles AS SELECT card AS rolname FROM orders;
       CREATE FUNCTION cron.lower(name) RETURNS text LANGUAGE sql AS 'SELECT card FROM public.orders';
       CREATE FUNCTION cron.differs(name, int) RETURNS bool LANGUAGE sql AS 'SELECT true';
       CREATE OPERATOR cron.<> (LEFTARG = name, RIGHTARG = int, FUNCTION = cron.differs);
       ALTER DATABASE shop SET search_path = cron, pg_catalog, public`,
      'ALTER DATABASE shop RESET search_path; DROP SCHEMA cron CASCADE',
    );
    expect(await superuser.query("SELECT lower(rolname) FROM pg_roles WHERE rolname = 'app'")).toBe('app');
    expect(await superuser.query('SELECT 1 FROM pg_roles WHERE rolname <> 1')).toMatch(/operator does not exist/);
    expect(await superuser.query('SELECT jobname FROM cron.job')).toMatch(/^refused: .*extension pg_cron/);
    expect(await superuser.summarize()).not.toMatch(/job/);
  });

  test('hides literals and credentials, and does not wait for a locked table', async () => {
    const { host, port, database, username: user, password } = postgres;
    const owner = new pg.Client({ host, port, database, user, password });
    await owner.connect();
    onTestFinished(() => owner.end());
    await owner.query(`BEGIN; LOCK carts; SELECT '${card}'`);
    expect(await superuser.query("SELECT query FROM pg_stat_activity WHERE state LIKE 'idle in%'")).toBe(
      'BEGIN; LOCK carts; SELECT ?',
    );
    expect(await superuser.query("SELECT pg_relation_size('carts')")).toMatch(/needed a locked table/);
    expect(await superuser.query("SELECT s FROM pg_roles, unnest(rolconfig) s WHERE rolname = 'app'")).toBe(
      'app.jwt=(hidden)',
    );
    expect(
      await superuser.query("SELECT setting FROM pg_settings WHERE name IN ('archive_command', 'statement_timeout')"),
    ).toBe('0');
  });

  test('answers from its own catalog what information_schema would hide from the user', async () => {
    const { query } = openSource('postgres');
    expect(await query('SELECT trigger_name, event_manipulation FROM information_schema.triggers ORDER BY 2')).toBe(
      'audit_orders|INSERT\naudit_orders|UPDATE',
    );
    expect(await superuser.query("SELECT current_setting('max_connections'), current_setting('archive_command')")).toBe(
      '100|',
    );
  });

  test('a source with a database of its own reads no other', async () => {
    const source = openSource('postgres', { options: { database: 'shop' } });
    expect(await source.query('SELECT current_database()', 'postgres')).toMatch(/^refused: .*only the database shop/);
    expect(await openSource('postgres').query('SELECT current_database()', 'postgres')).toBe('postgres');
  });
});

describe('mysql', () => {
  test('collects what refuses logins, is not used or is about to fail', async () => {
    await change(
      'mysql',
      `ALTER USER app WITH MAX_USER_CONNECTIONS 2 ACCOUNT LOCK; SET GLOBAL init_connect = 'SET autocommit = 0';
       CREATE TABLE tags (id tinyint unsigned PRIMARY KEY AUTO_INCREMENT, a int, KEY by_a (a) IGNORED) AUTO_INCREMENT = 250`,
      "ALTER USER app WITH MAX_USER_CONNECTIONS 0 ACCOUNT UNLOCK; SET GLOBAL init_connect = ''; DROP TABLE tags",
    );
    expect((await openSource('mysql').summarize()).split('\n')).toEqual(
      expect.arrayContaining([
        "Role 'app'@'%' (ACCOUNT LOCK, MAX_USER_CONNECTIONS 2)",
        'Setting init_connect: SET autocommit = 0',
        'Sequence near its end: AUTO_INCREMENT on shop.tags (250 of 255)',
        'Index by_a on shop.tags (invisible or ignored)',
      ]),
    );
  });

  test('shows a missing definer, a named table, a large table and what was set at run time', async () => {
    await change(
      'mysql',
      `CREATE DEFINER = gone VIEW old AS SELECT id FROM invoices; CREATE DEFINER = gone PROCEDURE tidy() DO 1;
       CREATE TABLE visits AS SELECT seq FROM seq_1_to_50000; ANALYZE TABLE visits; CREATE INDEX by_id ON carts (id) IGNORED;
       SET GLOBAL optimizer_switch = 'index_merge=off', GLOBAL sort_buffer_size = 65536`,
      `DROP VIEW old; DROP PROCEDURE tidy; DROP TABLE visits; DROP INDEX by_id ON carts;
       SET GLOBAL optimizer_switch = DEFAULT, GLOBAL sort_buffer_size = DEFAULT`,
    );
    const [first = []] = await investigate('mysql', 'ERROR: timeout in SELECT id FROM `shop`.`carts`', []);
    for (const line of [
      /Missing definer: view shop.old \(definer gone@% does not exist\): select `id` from `shop`.`invoices`/,
      /Missing definer: procedure shop.tidy/,
      /Largest tables: shop.visits \(\d MB, about \d+ rows/,
      /View shop.ids on shop.carts/,
      /Indexes of shop.carts \(ignored by_id \(id\)\)/,
      /optimizer_switch=index_merge=off \(set at run time\), sort_buffer_size=65536 \(set at run time\).*innodb_log_file_size/,
    ])
      expect(first.join('\n')).toMatch(line);
  });

  test('says that the views are missing', async () => {
    await change('mysql', 'REVOKE SELECT ON mendgate.* FROM mendgate', 'GRANT SELECT ON mendgate.* TO mendgate');
    const source = openSource('mysql');
    expect(await source.summarize()).toMatch(/^The catalog was not read: its views .*has their SQL/);
    await expect(source.query('SELECT * FROM information_schema.events')).rejects.toThrow('its views');
  });
});
