// Reads the few parts of a catalog that can make an application fail without a change in its cluster.
import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { CatalogSection, CatalogSummary } from '../../../../contracts/diagnosis/databases.ts';
import type { CatalogSummaryQuery } from '../../../../core/platform/ports/evidence-sources.ts';
import { normalizeLine } from '../../../../text/text.ts';
import type { SourceContext } from '../../source.ts';
import { type Attempt, isTimeout, runAttempts } from '../activity.ts';
import type { DatabaseConfig } from '../config.ts';
import { buildMysqlQueries, buildMysqlRelationQueries } from './mysql-summary.ts';
import { buildDatabaseQueries, buildRelationQueries, jobQueries, serverQueries } from './postgres-summary.ts';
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
  type SummaryQueries,
} from './session.ts';

const maxEntries = 5;
const maxRelations = 2;
const maxCount = 100;

/** Summarizes a catalog. If that fails or takes too long, it returns what it has read, and the reason. */
export async function readCatalog(
  config: DatabaseConfig,
  context: SourceContext,
  query: CatalogSummaryQuery,
): Promise<CatalogSummary> {
  const summary: CatalogSummary = { sections: [] };
  const read = async (attempt: Attempt) => {
    summary.sections = [];
    if (config.type === 'postgres') await readPostgres(config, query, attempt, summary);
    else await readMysql(await openMysql(config, attempt), query, summary);
    return { is: 'read' } as const;
  };
  try {
    const result = await runAttempts(context, query.budget, 'answer', (attempt) =>
      Promise.race([attempt.call.stopped, read(attempt)]),
    );
    return result.is === 'full' ? { ...summary, unread: result.message } : summary;
  } catch (error) {
    return { ...summary, unread: isViewMissing(error) ? missingViews : describeError(error) };
  }
}

const describeError = (error: unknown): string =>
  isTimeout(error) ? 'timed out' : normalizeLine(toMendgateError(error).message, 200);

async function readMysql(
  session: CatalogSession,
  { names, mentioned = [] }: CatalogSummaryQuery,
  summary: CatalogSummary,
) {
  await addSections(session, buildMysqlQueries(names), summary);
  const named = listNamed(mentioned, summary);
  if (named.length > 0) await addSections(session, buildMysqlRelationQueries(named), summary, maxRelations);
}

/** Adds the relation of the first unusable index and of the first counter near its end to the names from errors. */
function listNamed(mentioned: readonly string[], { sections }: CatalogSummary): string[] {
  const found = sections.flatMap(({ type, entries: [first] }) =>
    first && (type === 'index' || type === 'sequence') ? (first.table ?? first.name).replace(/^.*\.|"/g, '') : [],
  );
  return [...mentioned, ...found];
}

/** A catalog belongs to one database, so a source for a whole server connects a second time. */
async function readPostgres(
  config: Extract<DatabaseConfig, { type: 'postgres' }>,
  { databases: used, names, mentioned = [] }: CatalogSummaryQuery,
  attempt: Attempt,
  summary: CatalogSummary,
): Promise<void> {
  const open = async (database: string) => {
    const session = await openPostgres(config, database, attempt);
    if (await isInExtension(session, 'cron.job', 'pg_cron')) await addSections(session, jobQueries, summary);
    return session;
  };
  let session = await open(config.database);
  await addSections(session, serverQueries, summary);
  const databases = config.database === maintenanceDatabase ? await listDatabases(session) : [];
  summary.database = used.find((name) => databases.includes(name)) ?? databases[0] ?? config.database;
  if (summary.database !== config.database) {
    await session.close();
    session = await open(summary.database);
  }
  await addSections(session, buildDatabaseQueries(names, mentioned), summary);
  const named = listNamed(mentioned, summary);
  if (named.length > 0) await addSections(session, buildRelationQueries(named), summary, maxRelations);
}

async function addSections(
  session: CatalogSession,
  queries: SummaryQueries,
  { sections }: CatalogSummary,
  limit = maxEntries,
) {
  for (const [type, sql] of Object.entries(queries) as [CatalogSection['type'], string][]) {
    try {
      const rows = await session.query(`${sql} LIMIT ${maxCount}`);
      const entries = rows.slice(0, limit).map(([name, table, detail, definition]) => ({
        name: normalizeLine(name ?? '', 200),
        ...(table && { table: normalizeLine(table, 200) }),
        ...(detail && { detail: normalizeLine(detail, 300) }),
        ...(definition && { definition }),
      }));
      sections.push({ type, count: rows.length, entries });
    } catch (error) {
      if (!isServerError(error) || isViewMissing(error)) throw error;
      sections.push({ type, count: 0, entries: [], unread: describeError(error) });
    }
  }
}
