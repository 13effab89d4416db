// Opens the read-only sessions in which a catalog is read.
import pg from 'pg';
import type { CatalogSection } from '../../../../contracts/diagnosis/databases.ts';
import { createConnection, prepareSession } from '../../../connectors/mysql.ts';
import { createClient } from '../../../connectors/postgres.ts';
import type { Attempt, ServerAddress } from '../activity.ts';
import { quoteText } from './dialect.ts';

/** The values of a row, as text. */
export type Row = (string | null)[];

/** A read-only transaction, which is never committed. */
export interface CatalogSession {
  /** The database of a PostgreSQL session. A MySQL session sees all. */
  database?: string;
  query(sql: string): Promise<Row[]>;
}

/** The statement for each section of a summary, in the order in which they are run. */
export type SummaryQueries = Partial<Record<CatalogSection['type'], string>>;

/** A summary leaves out smaller tables. */
export const largeTableBytes = 2 ** 20;

/** The time that the server gives one statement. */
export const statementSeconds = 2;

/** A source with this database stands for its whole server. A source with any other reads only that one. */
export const maintenanceDatabase = 'postgres';

/**
 * With this search path, no function or operator that a user has created can replace a built-in one. A definition or size
 * needs a shared lock on its table. Row-level security causes an error, so that it cannot hide a part of the catalog.
 */
const begin = `BEGIN READ ONLY; SET LOCAL search_path = pg_catalog, pg_temp; SET LOCAL client_encoding = 'UTF8';
  SET LOCAL statement_timeout = '${statementSeconds}s'; SET LOCAL lock_timeout = '100ms'; SET LOCAL row_security = off;
  SET LOCAL max_parallel_workers_per_gather = 0; SELECT set_config('jit', 'off', true) WHERE current_setting('jit', true) = 'on';
  SAVEPOINT part`;

/** Connects to one database of a PostgreSQL server. `close` frees the connection before the attempt has ended. */
export async function openPostgres(server: ServerAddress, database: string, { username, call }: Attempt) {
  const client = createClient({ ...server, database, username }, call);
  await client.connect();
  call.markSent();
  await client.query(begin);
  const options = { rowMode: 'array', queryMode: 'extended', types: { getTypeParser: () => String } } as const;
  async function query(text: string): Promise<Row[]> {
    try {
      return (await client.query({ ...options, text })).rows;
    } catch (error) {
      // After an error, the server would refuse the remaining statements of the transaction.
      if (error instanceof pg.DatabaseError) await client.query('ROLLBACK TO part');
      throw error;
    }
  }
  return { database, query, close: () => client.end() };
}

/**
 * Lists the databases that the user may connect to, the busiest first. Those that servers come with are last, and one
 * client of the maintenance database is probably an exporter of metrics.
 */
export async function listDatabases({ query }: CatalogSession): Promise<string[]> {
  const rows = await query(`
    SELECT datname FROM (
      SELECT datname, pg_stat_get_db_xact_commit(oid) AS commits, (SELECT count(*) FROM pg_stat_activity
        WHERE datid = d.oid AND backend_type = 'client backend' AND application_name <> 'mendgate') AS clients
      FROM pg_database d WHERE datallowconn AND NOT datistemplate AND has_database_privilege(oid, 'CONNECT')) AS databases
    ORDER BY datname = 'rdsadmin', datname = 'postgres' AND clients < 2, clients DESC, commits DESC LIMIT 50`);
  return rows.flatMap(([name]) => name ?? []);
}

/** Whether a relation, named with its schema, belongs to an extension of the session's database. */
export async function isInExtension({ query }: CatalogSession, relation: string, extension: string): Promise<boolean> {
  const rows = await query(`
    SELECT 1 FROM pg_extension e JOIN pg_depend ON refclassid = e.tableoid AND refobjid = e.oid AND deptype = 'e'
      JOIN pg_class c ON classid = c.tableoid AND objid = c.oid
    WHERE extname = ${quoteText(extension, 'postgres')} AND c.oid::regclass::text = ${quoteText(relation, 'postgres')}`);
  return rows.length > 0;
}

/** Connects to a MySQL or MariaDB server. Without a default schema, no name of a function can be that of a stored one. */
export async function openMysql(server: ServerAddress, { username, call }: Attempt): Promise<CatalogSession> {
  const connection = createConnection({ ...server, username }, call);
  const session = connection.promise();
  await session.connect();
  call.markSent();
  await prepareSession(connection, call, statementSeconds);
  // Other character sets and modes change how the server reads a statement.
  await session.query("SET NAMES utf8mb4, sql_mode = '', lock_wait_timeout = 1");
  return {
    async query(sql) {
      const [rows] = await session.query({ sql, rowsAsArray: true });
      return (rows as unknown[][]).map((row) => row.map((value) => (value === null ? null : String(value))));
    },
  };
}

/** Whether the server has answered a statement with an error. */
export const isServerError = (error: unknown): error is Error & { code?: string } =>
  error instanceof pg.DatabaseError || (error instanceof Error && 'sqlState' in error);

/** Whether MySQL or MariaDB lacks one of the owner's views, or the user may not read it. */
export const isViewMissing = (error: unknown): boolean =>
  isServerError(error) && /^ER_(?:NO_SUCH_TABLE|BAD_DB_ERROR|(?:TABLE|DB)ACCESS_DENIED_ERROR)$/.test(error.code ?? '');

/** Tells an owner what is missing if `isViewMissing`. */
export const missingViews =
  'its views in the schema mendgate are missing, or not granted. The page "Databases as evidence sources" has their SQL';
