import * as z from 'zod';
import type { ConnectionLimit } from '../../../contracts/diagnosis/databases.ts';
import type { SignalBudget } from '../../../core/platform/ports/evidence-sources.ts';
import { createConnection, prepareSession } from '../../connectors/mysql.ts';
import type { SourceContext } from '../source.ts';
import { bounds, runRead, type ServerAddress, SessionRow, summarizeSessions, toMissingGrant } from './activity.ts';

const serverQuery = `SELECT version() AS version, @@max_connections AS max, @@global.max_user_connections AS maxPerUser,
  @@performance_schema AS hasPerformanceSchema`;
const Server = z.object({
  version: z.string(),
  max: z.number(),
  maxPerUser: z.number(),
  hasPerformanceSchema: z.number(),
});

/** The variables that refuse or end a client's work. Only MariaDB says for all of them whether they were changed. */
const settingsQuery = `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'super_read_only', 'innodb_read_only',
  'transaction_read_only', 'tx_read_only', 'offline_mode', 'require_secure_transport', 'max_allowed_packet', 'wait_timeout',
  'lock_wait_timeout', 'innodb_lock_wait_timeout', 'max_execution_time', 'max_statement_time', 'innodb_buffer_pool_size',
  'event_scheduler')`;
const Variables = z.array(z.object({ Variable_name: z.string(), Value: z.string() }));

/** The variables that were set at run time or configured. Texts are left out, because they can hold credentials. */
const changesQueries = {
  mariadb: `
    SELECT lower(variable_name) AS name, global_value AS value, default_value AS standard, global_value_origin = 'SQL' AS isRuntime
    FROM information_schema.system_variables WHERE variable_type <> 'VARCHAR' AND global_value IS NOT NULL
      AND (global_value_origin = 'SQL' OR (global_value_origin IN ('CONFIG', 'COMMAND-LINE') AND global_value <> default_value))
    ORDER BY isRuntime DESC, variable_scope <> 'SESSION', read_only, name LIMIT 50`,
  // It reports what this session has set as a change, and then not who has set the server's value.
  mysql: `
    SELECT variable_name AS name, variable_value AS value, NULL AS standard, variable_source = 'DYNAMIC' AS isRuntime
    FROM performance_schema.variables_info JOIN performance_schema.global_variables USING (variable_name)
    WHERE variable_source <> 'COMPILED' AND variable_name NOT REGEXP 'password$|auth$|token|secret'
      AND (variable_source <> 'DYNAMIC' OR set_user <> substring_index(current_user(), '@', 1))
      AND (variable_value REGEXP '^([0-9.]+|ON|OFF)$' OR variable_name IN ('sql_mode', 'transaction_isolation'))
    ORDER BY isRuntime DESC, name LIMIT 50`,
};
const Changes = z.array(
  z.object({ name: z.string(), value: z.string(), standard: z.string().nullable(), isRuntime: z.coerce.number() }),
);

/** Of a list of switches, such as `optimizer_switch`, only those that differ are written. */
function formatChange({ name, value, standard }: z.infer<typeof Changes>[number]): string {
  const defaults = value.includes('=') ? (standard?.split(',') ?? []) : [];
  return `${name}=${value.split(',').filter((item) => !defaults.includes(item))}`;
}

const rowLock = 'a row lock';

/** InnoDB reports times in the server's own time zone. */
const age = (column: string) => `timestampdiff(SECOND, ${column}, convert_tz(now(), @@time_zone, 'SYSTEM'))`;

const sessionsQuery = `
  SELECT id, regexp_replace(nullif(host, 'localhost'), '^::ffff:|:[0-9]+$', '') AS address, user, db AS \`database\`,
    CASE WHEN command <> 'Sleep' THEN 'active' WHEN trx_id IS NULL THEN 'idle' ELSE 'idle in transaction' END AS state,
    greatest(time, coalesce(${age('trx_started')}, 0)) AS seconds, time AS connectedSeconds,
    coalesce(${age('trx_wait_started')}, time) AS waitSeconds, left(info, ${bounds.statementLength}) AS statement,
    CASE WHEN trx_state = 'LOCK WAIT' THEN '${rowLock}'
      WHEN state LIKE 'Waiting for % lock' THEN concat('a ', substring(state, 13)) END AS \`lock\`
  FROM information_schema.processlist LEFT JOIN information_schema.innodb_trx ON trx_mysql_thread_id = id
  WHERE id <> connection_id() AND user <> 'system user' AND command NOT IN ('Daemon', 'Binlog Dump', 'Binlog Dump GTID')
  ORDER BY command = 'Sleep' AND trx_id IS NULL, time DESC LIMIT ${bounds.rows}`;

const joinTransactions = (table: string, requested: string, blocking: string) => `
  SELECT r.trx_mysql_thread_id AS waiter, b.trx_mysql_thread_id AS blocker FROM ${table}
  JOIN information_schema.innodb_trx r ON r.trx_requested_lock_id = ${requested}
  JOIN information_schema.innodb_trx b ON b.trx_id = ${blocking} AND b.trx_lock_structs > 0`;
const rowWaitsQueries = {
  mariadb: joinTransactions('information_schema.innodb_lock_waits', 'requested_lock_id', 'blocking_trx_id'),
  mysql: joinTransactions(
    'performance_schema.data_lock_waits',
    'requesting_engine_lock_id',
    'blocking_engine_transaction_id',
  ),
};

const metadataWaitsQuery = `
  SELECT r.processlist_id AS waiter, b.processlist_id AS blocker FROM performance_schema.metadata_locks p
  JOIN performance_schema.metadata_locks g ON g.lock_status = 'GRANTED' AND g.object_type = p.object_type
    AND g.object_schema <=> p.object_schema AND g.object_name <=> p.object_name
  JOIN performance_schema.threads r ON r.thread_id = p.owner_thread_id
  JOIN performance_schema.threads b ON b.thread_id = g.owner_thread_id
  WHERE p.lock_status = 'PENDING'`;
const Waits = z.array(z.object({ waiter: z.coerce.number(), blocker: z.coerce.number() }));

const note =
  'The holder of a table or metadata lock is only inferred. To have it named, turn on performance_schema, and grant SELECT on its tables metadata_locks and threads';

const isDenied = (error: unknown) => /^ER_(TABLE|SPECIFIC_)ACCESS_DENIED/.test((error as { code?: string }).code ?? '');

/** Reads the sessions, locks, connection limits and settings of a MySQL or MariaDB server. */
export const readMysql = (server: ServerAddress, context: SourceContext, budget: SignalBudget) =>
  runRead(context, budget, async ({ username, call, statementSeconds, readPart }) => {
    const connection = createConnection({ ...server, username }, call);
    await connection.promise().connect();
    call.markSent();
    await prepareSession(connection, call, statementSeconds);
    const query = async (text: string) => (await connection.promise().query(text))[0];
    const requireGrant = (grant: string) => (error: unknown) =>
      Promise.reject(isDenied(error) ? toMissingGrant(grant, username) : error);
    const [{ version, max, maxPerUser, hasPerformanceSchema }] = z.tuple([Server]).parse(await query(serverQuery));
    const vendor = version.includes('MariaDB') ? 'mariadb' : 'mysql';
    // Without the grant, the process list would only leave out other users. This table is refused.
    await query('SELECT count(*) FROM information_schema.innodb_trx').catch(requireGrant('PROCESS ON *.*'));
    const rows = z.array(SessionRow).parse(await query(sessionsQuery));

    // Lock tables are costly to read on a busy server. If no session waits, only the grant is checked.
    const readWaits = async (text: string, isNeeded: boolean) =>
      Waits.parse(await query(`${text} LIMIT ${isNeeded ? bounds.rows : 0}`));
    const locks = rows.flatMap(({ lock }) => lock ?? []);
    const rowWaits = await readPart('holders of row locks', () =>
      readWaits(rowWaitsQueries[vendor], locks.includes(rowLock)).catch(
        requireGrant('SELECT ON performance_schema.data_lock_waits'),
      ),
    );
    const hasOtherWaits = locks.some((lock) => lock !== rowLock);
    const metadataWaits = hasPerformanceSchema
      ? await readPart('holders of table locks', () =>
          readWaits(metadataWaitsQuery, hasOtherWaits).catch((error) =>
            isDenied(error) ? undefined : Promise.reject(error),
          ),
        )
      : undefined;
    const waits = Map.groupBy([...(rowWaits ?? []), ...(metadataWaits ?? [])], ({ waiter }) => waiter);
    const sessions = rows.map((row) => ({
      ...row,
      blockedBy: waits.get(row.id)?.flatMap(({ blocker }) => (blocker === row.id ? [] : blocker)),
    }));

    const users = maxPerUser > 0 ? [...Map.groupBy(rows, ({ user }) => user)] : [];
    const limits: ConnectionLimit[] = [
      { max, used: rows.length + 1 },
      ...users.flatMap(([user, { length }]) => (user ? { user, max: maxPerUser, used: length } : [])).slice(0, 50),
    ];
    const configuration = await readPart('settings', async () => {
      const settings = Variables.parse(await query(settingsQuery)).map((row) => `${row.Variable_name}=${row.Value}`);
      const readOnly = settings.find((setting) => /read_only=(?!OFF)/.test(setting)) ?? (false as const);
      const changes = Changes.parse(
        await query(changesQueries[vendor]).catch((error) => (isDenied(error) ? [] : Promise.reject(error))),
      );
      const others = vendor === 'mysql' ? settings : [];
      const runtimeSettings = changes.filter(({ isRuntime }) => isRuntime).map(formatChange);
      return { settings: [...new Set([...changes.map(formatChange), ...others])], runtimeSettings, readOnly };
    });
    return {
      ...summarizeSessions('mysql', sessions, limits),
      ...configuration,
      ...(metadataWaits === undefined && { note }),
    };
  });
