// Runs a model's query of a catalog.
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { CatalogQuery, CatalogResult } from '../../../../core/platform/ports/evidence-sources.ts';
import { maskLiterals } from '../../../shared/sql-literals.ts';
import type { SourceContext } from '../../source.ts';
import { type Attempt, isTimeout, runAttempts } from '../activity.ts';
import type { DatabaseConfig } from '../config.ts';
import { type CompiledQuery, compileQuery, queryBounds } from './compile.ts';
import { Refusal } from './dialect.ts';
import { mysqlDialect } from './mysql-dialect.ts';
import { postgresDialect } from './postgres-dialect.ts';
import {
  type CatalogSession,
  isInExtension,
  isServerError,
  isViewMissing,
  listDatabases,
  maintenanceDatabase,
  missingViews,
  openMysql,
  openPostgres,
  type Row,
  statementSeconds,
} from './session.ts';

/** The characters of a result. Each has to be masked, and a model is shown far fewer. */
const maxResultLength = 30_000;
const maxLackingColumns = 8;

/** Checks a query and runs it. A query that is not allowed causes no connection. */
export async function queryCatalog(
  config: DatabaseConfig,
  context: SourceContext,
  { sql, database, budget }: CatalogQuery,
): Promise<CatalogResult> {
  try {
    const dialect = config.type === 'postgres' ? postgresDialect : mysqlDialect;
    const compile = (lacking: readonly string[]) => compileQuery(sql, dialect, lacking);
    await compile([]);
    const result = await runAttempts(context, budget, 'answer the query', async (attempt) => {
      const run = async () => runQuery(await openSession(config, database, attempt), compile, config.type);
      return Promise.race([attempt.call.stopped, run()]);
    });
    if (result.is !== 'full') return result;
    throw new MendgateError('Unavailable', result.message, 'The server has no free connection. Try again later.');
  } catch (error) {
    if (error instanceof Refusal) return { is: 'refused', reason: error.message };
    throw error;
  }
}

async function openSession(
  config: DatabaseConfig,
  wanted: string | undefined,
  attempt: Attempt,
): Promise<CatalogSession> {
  if (config.type === 'mysql') return openMysql(config, attempt);
  const isWholeServer = config.database === maintenanceDatabase;
  if (!isWholeServer && (wanted ?? config.database) !== config.database)
    throw new Refusal(`This source reads only the database ${config.database}.`);
  const session = await openPostgres(config, config.database, attempt);
  if (!isWholeServer) return session;
  const databases = await listDatabases(session);
  const database = wanted ?? databases[0] ?? config.database;
  if (database === config.database) return session;
  if (!databases.includes(database)) throw new Refusal(`The databases that can be read are ${databases.join(', ')}.`);
  await session.close();
  return openPostgres(config, database, attempt);
}

/** A server names a column that it lacks before it runs anything, and the query is then written without that one. */
async function runQuery(
  session: CatalogSession,
  compile: (lacking: readonly string[]) => Promise<CompiledQuery>,
  engine: DatabaseConfig['type'],
): Promise<CatalogResult> {
  const lacking: string[] = [];
  while (true) {
    try {
      return await readRows(session, await compile(lacking), engine);
    } catch (error) {
      const column = findLackingColumn(error);
      if (column === undefined || lacking.length === maxLackingColumns) throw explainError(error);
      lacking.push(column);
    }
  }
}

const findLackingColumn = (error: unknown): string | undefined =>
  isServerError(error) && ['42703', 'ER_BAD_FIELD_ERROR'].includes(error.code ?? '')
    ? /\bt\d+\.(\w+)/.exec(error.message)?.[1]
    : undefined;

async function readRows(
  session: CatalogSession,
  { sql, columns: selected, relations }: CompiledQuery,
  engine: DatabaseConfig['type'],
): Promise<CatalogResult> {
  for (const { from = '', extension } of new Set(relations))
    if (extension && !(await isInExtension(session, from, extension)))
      throw new Refusal(`The database ${session.database} does not have ${from} of the extension ${extension}.`);
  const all = (await session.query(sql)).map((row) => row.filter((_, index) => !selected[index]?.unavailable));
  const columns = selected.flatMap(({ name, masked, unavailable }) => (unavailable ? [] : { name, masked }));
  const omitted = selected.flatMap(({ name, unavailable }) => (unavailable ? name : []));
  const rows = takeRows(all).map((row) =>
    row.map((value, index) => (value && columns[index]?.masked === 'statement' ? maskLiterals(value, engine) : value)),
  );
  return { is: 'rows', database: session.database, columns, omitted, rows, isCut: rows.length < all.length };
}

function takeRows(rows: readonly Row[]): Row[] {
  let length = 0;
  return rows.slice(0, queryBounds.rows).filter((row, index) => {
    length += row.join().length;
    return index === 0 || length <= maxResultLength;
  });
}

/** An error in a query is no fault of the source. */
function explainError(error: unknown): unknown {
  if (isViewMissing(error)) return new MendgateError('Forbidden', missingViews, 'Ask a user to run the query.');
  if (!isServerError(error)) return error;
  if (isTimeout(error))
    return new Refusal(
      `The query was stopped, because it took over ${statementSeconds} s or needed a locked table. Narrow it.`,
    );
  const hint = error.code === '42P01' ? ' Write the name of a table with its schema, or use its oid.' : '';
  return new Refusal(`The server refused the query: ${error.message}.${hint}`);
}
