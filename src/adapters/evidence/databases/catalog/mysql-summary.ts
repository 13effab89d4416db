// The statements that summarize the catalog of MySQL or MariaDB. Each returns a name, a table, a detail and a definition.
import { maxDefinitionLength, quoteList } from './dialect.ts';
import { largeTableBytes, type SummaryQueries } from './session.ts';

const isUserSchema = (column: string) =>
  `${column} NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'mendgate')`;

/** The schema of a grant is a pattern, in which a backslash escapes an underscore. */
const grants = `
  SELECT grantee, table_schema, table_name, privilege_type FROM mendgate.table_privileges
  UNION SELECT grantee, replace(table_schema, '\\\\', ''), '*', privilege_type FROM mendgate.schema_privileges`;
const rowPrivileges = `SELECT 'SELECT' AS privilege UNION SELECT 'INSERT' UNION SELECT 'UPDATE' UNION SELECT 'DELETE'`;

/** An account that lacks a privilege on most tables, but not on all, is probably meant to. Roles are not resolved. */
const missingGrants = `
  WITH grants AS (${grants}), wanted AS (
    SELECT DISTINCT grantee, table_schema, privilege FROM grants, (${rowPrivileges}) AS p
    WHERE ${isUserSchema('table_schema')}
      AND (grantee, privilege) NOT IN (SELECT grantee, privilege_type FROM mendgate.user_privileges)
  ), missing AS (
    SELECT w.grantee, privilege, IF(count(g.grantee) = 0, concat(w.table_schema, '.*'), left(group_concat(
      IF(g.grantee IS NULL, concat(w.table_schema, '.', t.table_name), NULL) ORDER BY t.table_name SEPARATOR ', '), 200)) AS objects
    FROM wanted w JOIN mendgate.tables t ON t.table_schema = w.table_schema AND table_type = 'BASE TABLE'
      LEFT JOIN grants g ON g.grantee = w.grantee AND g.table_schema = w.table_schema AND privilege_type = privilege
        AND g.table_name IN ('*', t.table_name)
    GROUP BY w.grantee, w.table_schema, privilege
    HAVING count(g.grantee) = 0 OR sum(g.grantee IS NULL) BETWEEN 1 AND count(*) / 2
  )
  SELECT grantee, objects, concat('a direct grant of ', group_concat(privilege ORDER BY privilege SEPARATOR ', '))
  FROM missing GROUP BY 1, 2 ORDER BY count(*), 1, 2`;

const listGrants = (names: string) => `
  WITH held AS (
    SELECT concat(t.table_schema, '.', t.table_name) AS name,
      concat(grantee, ' has ', group_concat(DISTINCT privilege_type ORDER BY privilege_type SEPARATOR ', ')) AS text
    FROM mendgate.tables t LEFT JOIN (${grants}) g ON g.table_schema = t.table_schema AND g.table_name IN ('*', t.table_name)
      AND privilege_type IN (${rowPrivileges})
    WHERE t.table_name IN (${names}) AND ${isUserSchema('t.table_schema')} GROUP BY 1, grantee
  )
  SELECT name, NULL, coalesce(group_concat(text SEPARATOR '; '), 'none on the table or its schema') FROM held GROUP BY 1`;

/** What runs as a definer that has been dropped fails for everyone. A definer without a host is a role of MariaDB. */
const missingDefiners = `
  SELECT name, NULL, concat('definer ', definer, ' does not exist'), left(code, ${maxDefinitionLength}) FROM (
    SELECT concat('view ', table_schema, '.', table_name) AS name, definer, view_definition AS code FROM mendgate.views
      WHERE security_type = 'DEFINER' AND ${isUserSchema('table_schema')}
    UNION ALL SELECT concat(lower(routine_type), ' ', routine_schema, '.', routine_name), definer, NULL FROM mendgate.routines
      WHERE security_type = 'DEFINER' AND ${isUserSchema('routine_schema')}
    UNION ALL SELECT concat('trigger ', trigger_schema, '.', trigger_name), definer, NULL FROM mendgate.triggers
      WHERE ${isUserSchema('trigger_schema')}
    UNION ALL SELECT concat('event ', event_schema, '.', event_name), definer, NULL FROM mendgate.events
      WHERE ${isUserSchema('event_schema')}) AS objects
  WHERE definer LIKE '%@_%' AND CAST(definer AS BINARY) NOT IN (SELECT CAST(concat(user, '@', host) AS BINARY) FROM mendgate.user)`;

/**
 * What belongs to a server and its schemas, the most recently changed first.
 *
 * @param names - The tables whose grants are listed.
 */
export const buildMysqlQueries = (names: readonly string[]): SummaryQueries => ({
  // The server's own accounts are locked, and in MySQL a role is an account that is both locked and expired.
  role: `
    SELECT name, NULL, problems FROM (
      SELECT concat(quote(user), '@', quote(host)) AS name, concat_ws(', ',
        IF(account_locked = 'Y', 'ACCOUNT LOCK', NULL), IF(password_expired = 'Y', 'PASSWORD EXPIRE', NULL),
        concat('MAX_USER_CONNECTIONS ', nullif(max_user_connections, 0)), concat('MAX_QUERIES_PER_HOUR ', nullif(max_questions, 0)),
        concat('MAX_UPDATES_PER_HOUR ', nullif(max_updates, 0)), concat('MAX_CONNECTIONS_PER_HOUR ', nullif(max_connections, 0))
      ) AS problems FROM mendgate.user
      WHERE user NOT LIKE 'mysql.%' AND user <> 'mariadb.sys' AND NOT (account_locked = 'Y' AND password_expired = 'Y')) AS accounts
    WHERE problems <> '' ORDER BY problems LIKE 'MAX%', name`,
  setting: `
    SELECT 'init_connect', NULL, NULL, left(variable_value, ${maxDefinitionLength}) FROM mendgate.global_variables
    WHERE lower(variable_name) = 'init_connect' AND variable_value <> ''`,
  trigger: `
    SELECT concat(trigger_schema, '.', trigger_name), event_object_table,
      concat_ws(', ', concat(action_timing, ' ', event_manipulation), concat('created ', left(created, 19))),
      left(action_statement, ${maxDefinitionLength})
    FROM mendgate.triggers WHERE ${isUserSchema('trigger_schema')} ORDER BY created DESC`,
  event: `
    SELECT concat(event_schema, '.', event_name), NULL, concat_ws(', ', status, concat('EVERY ', interval_value, ' ', interval_field),
      IF(@@event_scheduler = 'ON', NULL, 'event_scheduler is off'),
      concat('AT ', left(execute_at, 19)), concat('changed ', left(last_altered, 19)), concat('last run ', left(last_executed, 19))),
      left(event_definition, ${maxDefinitionLength})
    FROM mendgate.events WHERE ${isUserSchema('event_schema')} ORDER BY last_altered DESC`,
  ...(names.length > 0 && { grants: listGrants(quoteList(names, 'mysql')) }),
  'missing grant': missingGrants,
  definer: missingDefiners,
  index: `
    SELECT DISTINCT index_name, concat(table_schema, '.', table_name), 'invisible or ignored' FROM mendgate.statistics
    WHERE is_visible = 'NO'`,
  sequence: `
    SELECT 'AUTO_INCREMENT', name, concat(next_value, ' of ', maximum) FROM (
      SELECT concat(t.table_schema, '.', t.table_name) AS name, auto_increment AS next_value,
        ~0 >> (CASE data_type WHEN 'tinyint' THEN 56 WHEN 'smallint' THEN 48 WHEN 'mediumint' THEN 40 WHEN 'int' THEN 32 ELSE 0 END
          + (column_type NOT LIKE '%unsigned%')) AS maximum
      FROM mendgate.tables t JOIN mendgate.columns c ON c.table_schema = t.table_schema AND c.table_name = t.table_name
      WHERE extra LIKE '%auto_increment%' AND ${isUserSchema('t.table_schema')}) AS counters
    WHERE next_value >= 0.9 * maximum`,
  logins: `
    SELECT group_concat(concat(user, IF(is_super, ' (superuser)', '')) ORDER BY is_super DESC, user SEPARATOR ', ') FROM (
      SELECT user, max(grantee IS NOT NULL) AS is_super FROM mendgate.user LEFT JOIN mendgate.user_privileges
        ON privilege_type = 'SUPER' AND CAST(grantee AS BINARY) = CAST(concat(quote(user), '@', quote(host)) AS BINARY)
      WHERE account_locked = 'N' AND user NOT IN ('', substring_index(current_user(), '@', 1))
      GROUP BY user ORDER BY 2 DESC, 1 LIMIT 4) AS accounts HAVING count(*) > 0`,
  'largest tables': `
    SELECT group_concat(concat(name, ' (', round(bytes / 1048576), ' MB, ', detail, ')') ORDER BY bytes DESC SEPARATOR ', ') FROM (
      SELECT concat(table_schema, '.', table_name) AS name, data_length + index_length AS bytes,
        concat_ws(', ', concat('about ', table_rows, ' rows'), concat('written ', left(update_time, 19))) AS detail
      FROM mendgate.tables WHERE ${isUserSchema('table_schema')} AND data_length + index_length >= ${largeTableBytes}
      ORDER BY 2 DESC LIMIT 3) AS sizes HAVING count(*) > 0`,
});

/** What a fix of the named tables has to know. A named column comes first, because the list is cut. */
export function buildMysqlRelationQueries(mentioned: readonly string[]): SummaryQueries {
  const names = quoteList(mentioned, 'mysql');
  const isNamed = `table_name IN (${names}) AND ${isUserSchema('table_schema')}`;
  const byTable = `GROUP BY table_schema, table_name ORDER BY field(table_name, ${names})`;
  return {
    columns: `
      SELECT concat(table_schema, '.', table_name), NULL, group_concat(concat_ws(' ', column_name, column_type, nullif(extra, ''),
          IF(is_nullable = 'NO' AND column_default IS NULL AND extra = '', 'NOT NULL', NULL)
        ) ORDER BY column_name NOT IN (${names}), ordinal_position SEPARATOR ', ')
      FROM mendgate.columns WHERE ${isNamed} ${byTable}`,
    // The server stores a view with the schema of each table.
    'dependent view': `
      SELECT concat(v.table_schema, '.', v.table_name), concat(t.table_schema, '.', t.table_name), concat('definer ', definer),
        left(view_definition, ${maxDefinitionLength})
      FROM (SELECT DISTINCT table_schema, table_name FROM mendgate.columns WHERE ${isNamed}) AS t JOIN mendgate.views v
        ON instr(view_definition, concat('\`', t.table_schema, '\`.\`', t.table_name, '\`')) > 0
      ORDER BY field(t.table_name, ${names}), 1`,
    indexes: `
      SELECT concat(table_schema, '.', table_name), NULL, group_concat(text ORDER BY is_visible, index_name SEPARATOR ', ') FROM (
        SELECT table_schema, table_name, index_name, is_visible, concat(IF(is_visible = 'NO', 'ignored ', ''), IF(non_unique, '', 'unique '),
          index_name, ' (', group_concat(coalesce(column_name, 'an expression') ORDER BY seq_in_index SEPARATOR ', '), ')') AS text
        FROM mendgate.statistics WHERE ${isNamed} GROUP BY table_schema, table_name, index_name, is_visible, non_unique) AS indexes
      ${byTable}`,
  };
}
