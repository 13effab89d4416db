// The statements that summarize a PostgreSQL catalog. Each returns a name, a table, a detail and a definition.
import { maxDefinitionLength, quoteList } from './dialect.ts';
import { hideSettings, triggerEvents, triggerTiming } from './postgres-dialect.ts';
import { largeTableBytes, type SummaryQueries } from './session.ts';

/** The objects that a server comes with have lower IDs. */
const firstUserOid = 16384;
const countSessions = (role: string) => `(SELECT count(*) FROM pg_stat_activity WHERE usesysid = ${role}.oid)`;
/** The relations of an extension are not an application's, and the sequence of an identity column needs no grant. */
const isOwnRelation = (oid: string) =>
  `NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = ${oid} AND deptype IN ('e', 'i'))`;
const getBody = (oid: string) => `(SELECT left(prosrc, ${maxDefinitionLength}) FROM pg_proc WHERE oid = ${oid})`;

/** What is the same in every database of a server. */
export const serverQueries: SummaryQueries = {
  // A role that only groups others never logs in.
  role: `
    SELECT rolname, NULL, problem FROM (
      SELECT rolname, ${countSessions('r')} AS sessions, CASE
        WHEN NOT rolcanlogin THEN CASE WHEN ${countSessions('r')} > 0 OR NOT EXISTS (
          SELECT FROM pg_auth_members WHERE roleid = r.oid AND NOT admin_option) THEN 'NOLOGIN' END
        WHEN rolvaliduntil < now() THEN 'password expired ' || rolvaliduntil
        WHEN rolconnlimit BETWEEN 0 AND ${countSessions('r')} AND NOT rolsuper AND rolname <> current_user
          THEN 'at CONNECTION LIMIT ' || rolconnlimit END AS problem
      FROM pg_roles r WHERE oid >= ${firstUserOid}) AS roles
    WHERE problem IS NOT NULL ORDER BY sessions DESC, rolname`,
  database: `
    SELECT datname, NULL, CASE WHEN datallowconn THEN 'CONNECTION LIMIT 0' ELSE 'ALLOW_CONNECTIONS false' END
    FROM pg_database WHERE NOT datistemplate AND (NOT datallowconn OR datconnlimit = 0)`,
  setting: `
    SELECT item, NULL, concat_ws(' ', 'for role ' || rolname, 'in database ' || datname)
    FROM pg_db_role_setting s CROSS JOIN unnest(${hideSettings('setconfig')}) AS item
      LEFT JOIN pg_roles ON pg_roles.oid = setrole LEFT JOIN pg_database ON pg_database.oid = setdatabase
    WHERE rolname IS DISTINCT FROM current_user ORDER BY age(s.xmin)`,
  logins: `
    SELECT string_agg(concat(rolname, CASE WHEN rolsuper THEN ' (superuser)' END), ', ') FROM (
      SELECT rolname, rolsuper FROM pg_roles r WHERE rolcanlogin AND rolname <> current_user
      ORDER BY NOT rolsuper, ${countSessions('r')} DESC, rolname LIMIT 3) AS roles HAVING count(*) > 0`,
};

/** The jobs of the extension pg_cron, which is in one database of a server. */
export const jobQueries: SummaryQueries = {
  job: `
    SELECT coalesce(jobname, jobid::text), NULL, concat_ws(', ', schedule, 'in database ' || database, CASE WHEN NOT active THEN 'inactive' END),
      left(command, ${maxDefinitionLength})
    FROM cron.job ORDER BY age(xmin)`,
};

/** A role that lacks a privilege on most tables, but not on all, is probably meant to. */
const missingGrants = `
  WITH roles AS (
    SELECT oid, rolname FROM pg_roles r WHERE rolcanlogin AND NOT rolsuper AND rolname <> current_user
    ORDER BY ${countSessions('r')} DESC LIMIT 5
  ), relations AS (
    SELECT oid, relkind = 'S' AS is_sequence, relnamespace FROM pg_class c
    WHERE relkind IN ('r', 'p', 'S') AND oid >= ${firstUserOid} AND relpersistence <> 't' AND NOT relispartition
      AND ${isOwnRelation('c.oid')} LIMIT 2000
  ), checks AS (
    SELECT r.oid AS role, rolname, relnamespace, privilege, c.oid::regclass::text AS name,
      CASE WHEN is_sequence THEN has_sequence_privilege(r.oid, c.oid, 'USAGE, UPDATE')
        ELSE has_table_privilege(r.oid, c.oid, privilege) END AS is_held
    FROM roles r, relations c,
      unnest(CASE WHEN is_sequence THEN ARRAY['USAGE'] ELSE ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE'] END) AS privilege
  ), used AS (
    SELECT DISTINCT role, rolname, relnamespace FROM checks WHERE is_held
  ), missing AS (
    SELECT rolname, privilege, CASE WHEN bool_or(is_held) OR count(*) = 1
      THEN left(string_agg(name, ', ' ORDER BY name) FILTER (WHERE NOT is_held), 200)
      ELSE 'all in schema ' || relnamespace::regnamespace END AS objects
    FROM checks JOIN used USING (role, rolname, relnamespace) GROUP BY rolname, relnamespace, privilege
    HAVING NOT bool_or(is_held) OR count(*) FILTER (WHERE NOT is_held) BETWEEN 1 AND count(*) / 2
    UNION SELECT rolname, 'USAGE', 'schema ' || relnamespace::regnamespace FROM used
      WHERE NOT has_schema_privilege(role, relnamespace, 'USAGE')
    UNION SELECT rolname, 'CONNECT', 'database ' || current_database() FROM used
      WHERE NOT has_database_privilege(role, current_database(), 'CONNECT')
  )
  SELECT rolname, objects, string_agg(privilege, ', ' ORDER BY privilege) FROM missing GROUP BY 1, 2 ORDER BY count(*), 1, 2`;

const listGrants = (names: string) => `
  SELECT name, NULL, concat_ws('; ', 'owner ' || pg_get_userbyid(owner), (
    SELECT string_agg(held, '; ') FROM (
      SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(grantee) END || ' has ' || string_agg(privilege_type, ', ') AS held
      FROM aclexplode(acl) WHERE privilege_type NOT IN ('TRUNCATE', 'REFERENCES', 'TRIGGER', 'MAINTAIN') GROUP BY grantee
    ) AS grantees))
  FROM (
    SELECT oid::regclass::text AS name, relowner AS owner,
      coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)) AS acl
    FROM pg_class WHERE relname IN (${names}) AND relkind NOT IN ('i', 'I', 'c')
    UNION ALL SELECT 'schema ' || nspname, nspowner, coalesce(nspacl, acldefault('n', nspowner))
    FROM pg_namespace WHERE nspname IN (${names})
  ) AS objects`;

/**
 * What belongs to one database, the most recently changed first. It avoids `pg_get_triggerdef`, which
 * could wait for a locked table.
 *
 * @param names - The relations and schemas whose grants are listed.
 * @param mentioned - The tables whose policies come first.
 */
export const buildDatabaseQueries = (names: readonly string[], mentioned: readonly string[]): SummaryQueries => ({
  ...(names.length > 0 && { grants: listGrants(quoteList(names, 'postgres')) }),
  'missing grant': missingGrants,
  trigger: `
    SELECT tgname, tgrelid::regclass, concat(
      CASE WHEN tgenabled IN ('D', 'R') THEN 'disabled, ' END,
      ${triggerTiming}, ' ', (SELECT string_agg(event, ' OR ') FROM ${triggerEvents}),
      CASE WHEN tgqual IS NOT NULL THEN ' with a condition' END, ', calls ', tgfoid::regproc), ${getBody('tgfoid')}
    FROM pg_trigger t WHERE NOT tgisinternal AND ${isOwnRelation('tgrelid')}
    ORDER BY least(age(t.xmin), (SELECT age(xmin) FROM pg_proc WHERE oid = tgfoid))`,
  rule: `
    SELECT rulename, ev_class::regclass, NULL, left(pg_get_ruledef(oid, true), ${maxDefinitionLength})
    FROM pg_rewrite WHERE rulename <> '_RETURN' AND oid >= ${firstUserOid} ORDER BY age(xmin)`,
  'row security': `
    SELECT coalesce(polname, 'no policy'), c.oid::regclass, concat_ws(', ',
        CASE WHEN relforcerowsecurity THEN 'forced' END, CASE WHEN NOT polpermissive THEN 'restrictive' END,
        'FOR ' || CASE polcmd WHEN 'r' THEN 'SELECT' WHEN 'a' THEN 'INSERT' WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' END,
        'TO ' || array_to_string(nullif(polroles, '{0}')::regrole[], ', ')),
      left(nullif(concat_ws(' ', 'USING ' || pg_get_expr(polqual, polrelid), 'WITH CHECK ' || pg_get_expr(polwithcheck, polrelid)), ''),
        ${maxDefinitionLength})
    FROM pg_class c LEFT JOIN pg_policy p ON polrelid = c.oid
    WHERE relrowsecurity AND ${isOwnRelation('c.oid')}
    ORDER BY relname IN (${quoteList(mentioned, 'postgres')}) DESC, least(age(c.xmin), age(p.xmin))`,
  index: `SELECT indexrelid::regclass, indrelid::regclass, 'invalid' FROM pg_index WHERE NOT indisvalid ORDER BY age(xmin)`,
  // A sequence also ends where the type of its column does. Its value is null without the privilege SELECT.
  sequence: `
    SELECT name, NULL, concat(last_value, ' of ', maximum) FROM (
      SELECT c.oid::regclass AS name, last_value,
        least(max_value, CASE atttypid WHEN 'int2'::regtype THEN 32767 WHEN 'int4'::regtype THEN 2147483647 END) AS maximum
      FROM pg_sequences JOIN pg_namespace n ON nspname = schemaname JOIN pg_class c ON relnamespace = n.oid AND relname = sequencename
        LEFT JOIN pg_depend ON classid = c.tableoid AND objid = c.oid AND refclassid = c.tableoid AND deptype IN ('a', 'i')
        LEFT JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
      WHERE NOT cycle AND increment_by > 0) AS sequences
    WHERE last_value >= 0.9 * maximum ORDER BY maximum::numeric - last_value`,
  // Measuring a table locks it and reads its files' sizes, so estimates select those that are measured.
  'largest tables': `
    SELECT string_agg(concat(name, ' (', pg_size_pretty(bytes), ', about ', tuples, ' rows)'), ', ') FROM (
      SELECT oid::regclass AS name, pg_total_relation_size(oid) AS bytes, tuples FROM (
        SELECT oid, greatest(reltuples::bigint, pg_stat_get_live_tuples(oid)) AS tuples FROM pg_class
        WHERE relkind IN ('r', 'm') AND oid >= ${firstUserOid} AND relpersistence <> 't' ORDER BY 2 DESC LIMIT 50) AS estimates
      ORDER BY 2 DESC LIMIT 3) AS sizes
    WHERE bytes >= ${largeTableBytes} HAVING count(*) > 0`,
});

/** A subquery of the tables and views that have one of the names, or a sequence, index or constraint that has. */
const selectNamed = (names: string) => `(
  SELECT c.oid, relowner, min(array_position(ARRAY[${names}], name::text)) AS rank FROM (
    SELECT oid, relname AS name FROM pg_class WHERE relname IN (${names})
    UNION SELECT conrelid, conname FROM pg_constraint WHERE conname IN (${names})
    UNION SELECT refobjid, relname FROM pg_class p JOIN pg_depend ON classid = p.tableoid AND objid = p.oid
      WHERE relname IN (${names}) AND refclassid = p.tableoid AND deptype IN ('a', 'i')
  ) AS matches JOIN pg_class c USING (oid)
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND c.oid >= ${firstUserOid} GROUP BY 1, 2) AS named`;

/** What a fix of the named relations has to know. A named column comes first, because the list is cut. */
export function buildRelationQueries(mentioned: readonly string[]): SummaryQueries {
  const names = quoteList(mentioned, 'postgres');
  return {
    columns: `
      SELECT named.oid::regclass, NULL, concat('owner ', pg_get_userbyid(relowner), '; ', string_agg(concat_ws(' ',
          attname, format_type(atttypid, atttypmod),
          CASE WHEN attidentity <> '' THEN 'identity' WHEN attnotnull AND NOT atthasdef THEN 'NOT NULL' END,
          (SELECT concat('from ', seqtypid::regtype, ' sequence ', seqrelid::regclass) FROM pg_depend JOIN pg_sequence ON seqrelid = objid
            WHERE classid = 'pg_class'::regclass AND refobjid = attrelid AND refobjsubid = attnum LIMIT 1)
        ), ', ' ORDER BY attname NOT IN (${names}), attnum))
      FROM ${selectNamed(names)} JOIN pg_attribute ON attrelid = named.oid AND attnum > 0 AND NOT attisdropped
      GROUP BY named.oid, relowner, rank ORDER BY rank`,
    'dependent view': `
      SELECT v.oid::regclass, named.oid::regclass,
        concat_ws(', ', CASE relkind WHEN 'm' THEN 'materialized' END, 'owner ' || pg_get_userbyid(v.relowner),
          array_to_string(reloptions, ', '), coalesce('grants ' || relacl::text, 'no grants')),
        left(pg_get_viewdef(v.oid), ${maxDefinitionLength})
      FROM ${selectNamed(names)} JOIN pg_class v ON v.oid <> named.oid AND relkind IN ('v', 'm') AND v.oid IN (
        SELECT ev_class FROM pg_rewrite r JOIN pg_depend ON classid = r.tableoid AND objid = r.oid WHERE refobjid = named.oid)
      ORDER BY rank, relname`,
    indexes: `
      SELECT named.oid::regclass, NULL, NULL, left(string_agg(concat_ws(' ', CASE WHEN NOT indisvalid THEN 'invalid' END,
          CASE WHEN indisunique THEN 'unique' END, relname, regexp_replace(pg_get_indexdef(indexrelid), '^.*? USING ', '')
        ), ', ' ORDER BY indisvalid, relname), ${maxDefinitionLength})
      FROM ${selectNamed(names)} JOIN pg_index ON indrelid = named.oid JOIN pg_class i ON i.oid = indexrelid
      GROUP BY named.oid, rank ORDER BY rank`,
  };
}
