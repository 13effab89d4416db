import * as z from 'zod';
import type { SignalBudget } from '../../../core/platform/ports/evidence-sources.ts';
import { createClient } from '../../connectors/postgres.ts';
import type { SourceContext } from '../source.ts';
import { bounds, runRead, type ServerAddress, SessionRow, summarizeSessions, toMissingGrant } from './activity.ts';

/** With this search path, no function or view that a user has created can replace a built-in one. */
const begin = (statementSeconds: number) => `BEGIN READ ONLY; SET LOCAL search_path = pg_catalog, pg_temp;
  SET LOCAL statement_timeout = '${statementSeconds}s'; SET LOCAL lock_timeout = '${bounds.lockSeconds}s'; SAVEPOINT part`;

const grantQuery = `SELECT 1 WHERE pg_has_role('pg_read_all_stats', 'USAGE')`;

const limitsQuery = `
  WITH clients AS (SELECT usename, datname FROM pg_stat_activity WHERE backend_type = 'client backend')
  SELECT NULL AS user, NULL AS database, (SELECT count(*) FROM clients) AS used,
    current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
      - coalesce(current_setting('reserved_connections', true)::int, 0) AS max
  UNION ALL SELECT rolname::text, NULL, count(*), rolconnlimit FROM pg_roles JOIN clients ON usename = rolname
    WHERE rolconnlimit > 0 AND NOT rolsuper AND rolname <> current_user GROUP BY 1, 4
  UNION ALL SELECT NULL, datname::text, count(*), datconnlimit FROM pg_database JOIN clients USING (datname)
    WHERE datconnlimit > 0 GROUP BY 2, 4
  LIMIT 50`;

/** A monitoring user is often made read-only, which says nothing about the server. */
const readOnlyQuery = `
  SELECT CASE WHEN pg_is_in_recovery() THEN 'it is a standby'
    WHEN reset_val = 'on' AND source NOT LIKE '%user' THEN name || ' is on' END AS reason
  FROM pg_settings WHERE name = 'default_transaction_read_only'`;

/**
 * Lists what differs from the defaults. Strings are left out, because they can hold credentials. `reset_val` is the value
 * without this session's own timeouts.
 */
const settingsQuery = `
  SELECT concat(name, '=', reset_val, ' (' || unit || ')') AS setting FROM pg_settings
  WHERE vartype <> 'string' AND reset_val <> boot_val AND source NOT IN ('default', 'override', 'user', 'database user')
  ORDER BY context <> 'user', name LIMIT 50`;

/** Each call of `pg_blocking_pids` briefly locks the lock manager, so only the longest waits get one. */
const maxTracedWaits = 50;

/** It does not read the lock tables, which are slow on a busy server. `locksQuery` says more about each wait. */
const sessionsQuery = `
  SELECT pid AS id, host(client_addr) AS address, usename AS user, datname AS database, application_name AS application,
    CASE WHEN state = 'idle' THEN state WHEN state LIKE 'idle in%' THEN 'idle in transaction' ELSE 'active' END AS state,
    extract(epoch FROM now() - coalesce(xact_start, state_change)) AS seconds,
    extract(epoch FROM now() - backend_start) AS "connectedSeconds",
    extract(epoch FROM now() - query_start) AS "waitSeconds",
    left(query, ${bounds.statementLength}) AS statement, CASE WHEN wait_event_type = 'Lock' THEN 'a lock' END AS lock
  FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type IN ('client backend', 'autovacuum worker')
  ORDER BY xact_start LIMIT ${bounds.rows}`;

/** The column `waitstart` exists from version 14. */
const locksQuery = `
  WITH waits AS (
    SELECT DISTINCT ON (pid) pid, mode || ' on ' || CASE
        WHEN locktype IN ('transactionid', 'tuple') THEN 'a row'
        WHEN locktype = 'relation' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
          THEN relation::regclass::text
        ELSE locktype END AS lock,
      (to_jsonb(l) ->> 'waitstart')::timestamptz AS wait_start
    FROM pg_locks l WHERE NOT granted
  ), traced AS (
    SELECT pid, pg_blocking_pids(pid) AS blockers
    FROM (SELECT pid FROM waits JOIN pg_stat_activity USING (pid) ORDER BY query_start LIMIT ${maxTracedWaits}) AS longest
  )
  SELECT pid AS id, lock, blockers AS "blockedBy",
    extract(epoch FROM now() - coalesce(wait_start, query_start)) AS "waitSeconds"
  FROM waits JOIN pg_stat_activity USING (pid) LEFT JOIN traced USING (pid) LIMIT ${bounds.rows}`;
const Locks = z.array(SessionRow.pick({ id: true, lock: true, blockedBy: true, waitSeconds: true }));

const name = z
  .string()
  .nullable()
  .transform((value) => value ?? undefined);
const Limits = z.array(z.object({ user: name, database: name, max: z.number(), used: z.number() }));
const ReadOnly = z.tuple([z.object({ reason: name })]);
const Settings = z.array(z.object({ setting: z.string() }).transform(({ setting }) => setting));

/** Reads the sessions, connection limits, locks and settings of a PostgreSQL server, in that order. */
export const readPostgres = (server: ServerAddress, context: SourceContext, budget: SignalBudget) =>
  runRead(context, budget, async ({ username, call, statementSeconds, readPart }) => {
    const client = createClient({ ...server, username }, call);
    await client.connect();
    call.markSent();
    await client.query(begin(statementSeconds));
    const query = (text: string) =>
      client.query(text).then(
        ({ rows }) => rows,
        async (error) => {
          // After an error, the server would refuse the remaining statements of the transaction.
          await client.query('ROLLBACK TO part');
          throw error;
        },
      );
    if ((await query(grantQuery)).length === 0) throw toMissingGrant('pg_read_all_stats', username);
    const rows = z.array(SessionRow).parse(await query(sessionsQuery));
    const limits = await readPart('connection limits', async () => Limits.parse(await query(limitsQuery)));
    const locks = rows.some(({ lock }) => lock)
      ? await readPart('holders of locks', async () => Locks.parse(await query(locksQuery)))
      : undefined;
    const configuration = await readPart('settings', async () => ({
      readOnly: ReadOnly.parse(await query(readOnlyQuery))[0].reason ?? (false as const),
      settings: Settings.parse(await query(settingsQuery)),
    }));
    const waits = new Map(locks?.map((wait) => [wait.id, wait]));
    const sessions = rows.map((row) => ({ ...row, ...waits.get(row.id) }));
    return { ...summarizeSessions('postgres', sessions, limits ?? []), ...configuration };
  });
