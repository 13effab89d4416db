// What may be read of PostgreSQL's catalog. It has no rows, sampled values, password hashes, connection strings or logs.
import { type Dialect, quoteList, type Relation, splitNames, subqueryRows } from './dialect.ts';

/** Any other setting whose value is a string can hold a credential, as `archive_command` and custom settings do. */
const shownStrings = quoteList(
  splitNames(`search_path role timezone datestyle client_encoding server_encoding server_version listen_addresses
    synchronous_standby_names default_tablespace temp_tablespaces shared_preload_libraries session_preload_libraries`),
  'postgres',
);

/** Builds an array of the `name=value` items in a column, without the values that can be credentials. */
export const hideSettings = (column: string): string => `ARRAY(
  SELECT CASE WHEN lower(setting_name) IN (${shownStrings})
      OR setting_name IN (SELECT name FROM pg_catalog.pg_settings WHERE vartype <> 'string')
      OR item ~ '^[^=]*=(on|off|true|false|-?[0-9]{1,2}|[0-9]{1,6} ?(ms|s|min|h|kB|MB|GB))$'
    THEN item ELSE setting_name || '=(hidden)' END
  FROM unnest(${column}) AS item, split_part(item, '=', 1) AS setting_name)`;

/** When a row of `pg_trigger` fires. The bits of `tgtype` are those of `pg_trigger.h`. */
export const triggerTiming = `CASE WHEN tgtype & 2 > 0 THEN 'BEFORE' WHEN tgtype & 64 > 0 THEN 'INSTEAD OF' ELSE 'AFTER' END`;
/** The end of a `FROM` clause that has a row for each `event` of a row of `pg_trigger`. */
export const triggerEvents = `(VALUES (4, 'INSERT'), (8, 'DELETE'), (16, 'UPDATE'), (32, 'TRUNCATE')) AS e (flag, event)
  WHERE tgtype & flag > 0`;

/** Reads the SQL of a column that stores a syntax tree. */
const decompile = (column: string, table: string) => (alias: string) =>
  `pg_catalog.pg_get_expr(${alias}.${column}, ${alias}.${table})`;

const roleColumns =
  'oid rolname rolsuper rolinherit rolcreaterole rolcreatedb rolcanlogin rolreplication rolconnlimit rolvaliduntil rolbypassrls';

const tableStatistics: Relation = {
  columns: `relid schemaname relname seq_scan seq_tup_read idx_scan idx_tup_fetch n_tup_ins n_tup_upd n_tup_del
    n_tup_hot_upd n_live_tup n_dead_tup n_mod_since_analyze last_vacuum last_autovacuum last_analyze last_autoanalyze
    vacuum_count autovacuum_count analyze_count autoanalyze_count`,
  further: 'n_ins_since_vacuum n_tup_newpage_upd last_seq_scan last_idx_scan',
};

const indexStatistics: Relation = {
  columns: 'relid indexrelid schemaname relname indexrelname idx_scan idx_tup_read idx_tup_fetch',
  further: 'last_idx_scan',
};

/** The server's own `information_schema` would show the monitoring user nothing, because it has no privilege on any table. */
const tablePrivileges: Relation = {
  from: `(SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(grantee) END AS grantee,
      pg_get_userbyid(grantor) AS grantor, nspname AS table_schema, relname AS table_name, privilege_type, is_grantable
    FROM pg_catalog.pg_class JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace,
      aclexplode(coalesce(relacl, acldefault('r', relowner)))
    WHERE relkind IN ('r', 'p', 'v', 'm', 'f'))`,
  columns: 'grantee grantor table_schema table_name privilege_type is_grantable',
};

const relations: Record<string, Relation> = {
  pg_class: {
    columns: `oid relname relnamespace relkind relowner relacl reloptions relpersistence relpages reltuples relhasindex
      relhasrules relhastriggers relrowsecurity relforcerowsecurity relispartition relispopulated relreplident relfrozenxid`,
    further: `reltype reloftype relam relfilenode reltablespace relallvisible reltoastrelid relisshared relnatts
      relchecks relhassubclass relminmxid`,
    definitions: 'relpartbound',
    computed: { relpartbound: decompile('relpartbound', 'oid') },
  },
  pg_namespace: { columns: 'oid nspname nspowner nspacl' },
  pg_tables: { columns: 'schemaname tablename tableowner tablespace hasindexes hasrules hastriggers rowsecurity' },
  pg_attribute: {
    columns: 'attrelid attname attnum atttypid atttypmod attnotnull atthasdef attidentity attisdropped attacl',
    further: `attgenerated attlen attndims attstattarget attstorage attcompression atthasmissing attislocal
      attinhcount attcollation attoptions`,
  },
  pg_attrdef: {
    columns: 'adrelid adnum',
    further: 'oid',
    definitions: 'adbin',
    computed: { adbin: decompile('adbin', 'adrelid') },
  },
  pg_type: {
    columns: 'oid typname typnamespace typtype',
    further: `typowner typlen typcategory typrelid typelem typarray typnotnull typbasetype typtypmod typcollation
      typacl`,
  },
  pg_enum: { columns: 'enumtypid enumlabel enumsortorder', further: 'oid' },
  pg_constraint: {
    columns: 'oid conname connamespace contype conrelid confrelid conindid conkey confkey convalidated condeferrable',
    further: `condeferred contypid conparentid confupdtype confdeltype confmatchtype conislocal coninhcount
      connoinherit`,
    definitions: 'conbin',
    computed: { conbin: decompile('conbin', 'conrelid') },
  },
  pg_index: {
    columns: 'indexrelid indrelid indkey indisunique indisprimary indisvalid indisready indislive',
    further: `indnatts indnkeyatts indnullsnotdistinct indisexclusion indimmediate indisclustered indcheckxmin
      indisreplident indcollation indclass indoption`,
    definitions: 'indexprs indpred',
    computed: { indexprs: decompile('indexprs', 'indrelid'), indpred: decompile('indpred', 'indrelid') },
  },
  pg_indexes: { columns: 'schemaname tablename indexname', definitions: 'indexdef', further: 'tablespace' },
  pg_inherits: { columns: 'inhrelid inhparent', further: 'inhseqno inhdetachpending' },
  pg_views: { columns: 'schemaname viewname viewowner', definitions: 'definition' },
  pg_matviews: {
    columns: 'schemaname matviewname matviewowner ispopulated',
    definitions: 'definition',
    further: 'tablespace hasindexes',
  },
  pg_sequences: {
    columns:
      'schemaname sequencename sequenceowner data_type start_value min_value max_value increment_by cycle last_value',
    further: 'cache_size',
  },
  pg_trigger: {
    columns: 'oid tgname tgrelid tgfoid tgtype tgenabled tgisinternal',
    further: `tgparentid tgconstrrelid tgconstrindid tgconstraint tgdeferrable tginitdeferred tgnargs tgattr
      tgoldtable tgnewtable`,
  },
  pg_event_trigger: { columns: 'oid evtname evtevent evtowner evtfoid evtenabled evttags' },
  pg_rules: { columns: 'schemaname tablename rulename', definitions: 'definition' },
  pg_policies: {
    columns: 'schemaname tablename policyname permissive roles cmd',
    definitions: 'qual with_check',
  },
  pg_proc: {
    columns: 'oid proname pronamespace proowner prosecdef provolatile prorettype proacl',
    further: `prokind prolang procost prorows proleakproof proisstrict proretset proparallel pronargs proargtypes
      proargmodes proargnames proconfig`,
    definitions: 'prosrc',
    computed: { proconfig: (alias) => hideSettings(`${alias}.proconfig`) },
  },
  pg_policy: {
    columns: 'oid polname polrelid polcmd polpermissive polroles',
    definitions: 'polqual polwithcheck',
    computed: { polqual: decompile('polqual', 'polrelid'), polwithcheck: decompile('polwithcheck', 'polrelid') },
  },
  pg_rewrite: { columns: 'oid rulename ev_class ev_type ev_enabled is_instead' },
  pg_depend: { columns: 'classid objid objsubid refclassid refobjid refobjsubid deptype' },
  pg_shdepend: { columns: 'dbid classid objid objsubid refclassid refobjid deptype' },
  pg_description: { columns: 'objoid classoid objsubid', definitions: 'description' },
  pg_shdescription: { columns: 'objoid classoid', definitions: 'description' },
  pg_sequence: { columns: 'seqrelid seqtypid seqstart seqincrement seqmax seqmin seqcache seqcycle' },
  pg_partitioned_table: { columns: 'partrelid partstrat partnatts partattrs', further: 'partdefid' },
  pg_am: { columns: 'oid amname amtype' },
  pg_language: { columns: 'oid lanname lanpltrusted' },
  pg_collation: { columns: 'oid collname collnamespace collprovider collversion' },
  pg_tablespace: { columns: 'oid spcname spcowner spcacl spcoptions' },
  pg_publication: { columns: 'oid pubname pubowner puballtables pubinsert pubupdate pubdelete' },
  pg_statio_user_tables: {
    columns: `relid schemaname relname heap_blks_read heap_blks_hit idx_blks_read idx_blks_hit toast_blks_read
      toast_blks_hit`,
  },
  pg_stat_database_conflicts: {
    columns: 'datid datname confl_tablespace confl_lock confl_snapshot confl_bufferpin confl_deadlock',
  },
  pg_stat_progress_vacuum: { columns: 'pid datname relid phase heap_blks_total heap_blks_scanned heap_blks_vacuumed' },
  pg_stat_progress_create_index: {
    columns: 'pid datname relid index_relid command phase current_locker_pid blocks_total blocks_done',
  },
  pg_extension: { columns: 'oid extname extversion extnamespace', further: 'extowner extrelocatable' },
  pg_roles: {
    from: `(SELECT ${splitNames(roleColumns).join(', ')}, ${hideSettings('rolconfig')} AS rolconfig FROM pg_catalog.pg_roles)`,
    columns: `${roleColumns} rolconfig`,
  },
  pg_user: {
    columns: 'usename usesysid usecreatedb usesuper userepl usebypassrls valuntil',
    further: 'useconfig',
    computed: { useconfig: (alias) => hideSettings(`${alias}.useconfig`) },
  },
  pg_auth_members: { columns: 'roleid member grantor admin_option', further: 'inherit_option set_option' },
  pg_default_acl: { columns: 'defaclrole defaclnamespace defaclobjtype defaclacl', further: 'oid' },
  pg_database: {
    columns: 'oid datname datdba datallowconn datconnlimit datistemplate datacl datfrozenxid datminmxid',
    further: 'encoding datcollate datctype datlocprovider datcollversion dattablespace',
  },
  pg_db_role_setting: {
    from: `(SELECT setdatabase, setrole, ${hideSettings('setconfig')} AS setconfig FROM pg_catalog.pg_db_role_setting)`,
    columns: 'setdatabase setrole setconfig',
  },
  // The values that Mendgate has set for its own transaction would be taken for the server's.
  pg_settings: {
    from: `(SELECT name, CASE source WHEN 'session' THEN reset_val ELSE setting END AS setting, unit, context, vartype,
        nullif(source, 'session') AS source, boot_val, reset_val, pending_restart, category, short_desc, min_val,
        max_val, enumvals
      FROM pg_catalog.pg_settings
      WHERE name <> 'transaction_read_only' AND (vartype <> 'string' OR lower(name) IN (${shownStrings}))
      LIMIT ${subqueryRows})`,
    columns: 'name setting unit context vartype source boot_val reset_val pending_restart',
    further: 'category short_desc min_val max_val enumvals',
  },
  pg_stat_activity: {
    columns: `pid datid datname usename application_name client_addr backend_type backend_start xact_start query_start
      state_change state wait_event_type wait_event backend_xid backend_xmin`,
    statements: 'query',
    further: 'usesysid leader_pid client_hostname client_port query_id',
  },
  pg_locks: {
    columns: 'pid locktype database relation transactionid virtualxid virtualtransaction classid objid mode granted',
    further: 'waitstart page tuple objsubid fastpath',
  },
  pg_prepared_xacts: { columns: 'transaction gid prepared owner database' },
  pg_stat_database: {
    columns: `datid datname numbackends xact_commit xact_rollback blks_read blks_hit tup_returned tup_fetched tup_inserted
      tup_updated tup_deleted conflicts temp_files temp_bytes deadlocks stats_reset`,
    further: `checksum_failures blk_read_time blk_write_time session_time active_time idle_in_transaction_time
      sessions sessions_abandoned sessions_fatal sessions_killed`,
  },
  pg_stat_user_tables: tableStatistics,
  pg_stat_all_tables: tableStatistics,
  pg_stat_user_indexes: indexStatistics,
  pg_stat_all_indexes: indexStatistics,
  pg_stat_user_functions: { columns: 'funcid schemaname funcname calls total_time self_time' },
  pg_stat_archiver: {
    columns: 'archived_count last_archived_time failed_count last_failed_wal last_failed_time',
    further: 'last_archived_wal stats_reset',
  },
  pg_stat_replication: {
    columns:
      'pid usename application_name client_addr state sync_state sent_lsn replay_lsn write_lag flush_lag replay_lag',
    further: `usesysid client_hostname client_port backend_start backend_xmin write_lsn flush_lsn sync_priority
      reply_time`,
  },
  pg_replication_slots: {
    columns: 'slot_name plugin slot_type database active active_pid xmin catalog_xmin restart_lsn confirmed_flush_lsn',
    further: 'wal_status safe_wal_size datoid temporary two_phase inactive_since invalidation_reason',
  },
  pg_publication_tables: { columns: 'pubname schemaname tablename' },
  pg_stat_subscription: {
    columns: 'subid subname pid received_lsn last_msg_receipt_time latest_end_time',
    further: 'relid last_msg_send_time latest_end_lsn',
  },
  pg_stat_statements: {
    from: 'public.pg_stat_statements',
    extension: 'pg_stat_statements',
    columns: 'userid dbid queryid calls rows shared_blks_hit shared_blks_read temp_blks_written',
    further: `total_exec_time mean_exec_time max_exec_time min_exec_time stddev_exec_time plans total_plan_time
      shared_blks_dirtied shared_blks_written temp_blks_read wal_bytes`,
    statements: 'query',
  },
  'cron.job': {
    from: 'cron.job',
    extension: 'pg_cron',
    columns: 'jobid jobname schedule database username active',
    definitions: 'command',
  },
  'information_schema.tables': {
    from: `(SELECT nspname AS table_schema, relname AS table_name, CASE relkind WHEN 'v' THEN 'VIEW' ELSE 'BASE TABLE' END AS table_type
      FROM pg_catalog.pg_class JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p', 'v'))`,
    columns: 'table_schema table_name table_type',
  },
  'information_schema.triggers': {
    from: `(SELECT nspname AS trigger_schema, tgname AS trigger_name, nspname AS event_object_schema, relname AS event_object_table,
        event AS event_manipulation, ${triggerTiming} AS action_timing, pg_get_triggerdef(t.oid) AS action_statement
      FROM pg_catalog.pg_trigger t JOIN pg_catalog.pg_class c ON c.oid = tgrelid
        JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace, ${triggerEvents} AND NOT tgisinternal)`,
    columns: 'trigger_schema trigger_name event_object_schema event_object_table event_manipulation action_timing',
    definitions: 'action_statement',
  },
  'information_schema.columns': {
    from: `(SELECT nspname AS table_schema, relname AS table_name, attname AS column_name, attnum AS ordinal_position,
        format_type(atttypid, atttypmod) AS data_type, CASE WHEN attnotnull THEN 'NO' ELSE 'YES' END AS is_nullable,
        pg_get_expr(adbin, adrelid) AS column_default, (SELECT typname FROM pg_catalog.pg_type WHERE oid = atttypid) AS udt_name,
        CASE attidentity WHEN '' THEN 'NO' ELSE 'YES' END AS is_identity,
        CASE attidentity WHEN 'a' THEN 'ALWAYS' WHEN 'd' THEN 'BY DEFAULT' END AS identity_generation,
        CASE WHEN atttypid IN ('bpchar'::regtype, 'varchar'::regtype) THEN nullif(atttypmod, -1) - 4 END AS character_maximum_length
      FROM pg_catalog.pg_attribute JOIN pg_catalog.pg_class c ON c.oid = attrelid
        JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
        LEFT JOIN pg_catalog.pg_attrdef ON adrelid = attrelid AND adnum = attnum
      WHERE attnum > 0 AND NOT attisdropped AND relkind IN ('r', 'p', 'v', 'm', 'f'))`,
    columns: 'table_schema table_name column_name ordinal_position data_type is_nullable',
    definitions: 'column_default',
    further: 'udt_name is_identity identity_generation character_maximum_length',
  },
  'information_schema.views': {
    from: '(SELECT schemaname AS table_schema, viewname AS table_name, definition AS view_definition FROM pg_catalog.pg_views)',
    columns: 'table_schema table_name',
    definitions: 'view_definition',
  },
  'information_schema.table_privileges': tablePrivileges,
  'information_schema.role_table_grants': tablePrivileges,
};

const typeNames =
  splitNames(`text char varchar name bool int2 int4 int8 numeric float4 float8 oid date timestamp timestamptz
  interval regclass regproc regprocedure regrole regnamespace regtype`);

/** PostgreSQL 10 or later. */
export const postgresDialect: Dialect = {
  engine: 'postgres',
  relations,
  functions: splitNames(`count sum avg min max bool_and bool_or abs round lower upper length left right substr substring
    btrim split_part strpos position now age date_part date_trunc unnest cardinality array_length acldefault format_type
    version current_database to_regclass pg_get_userbyid pg_get_expr pg_get_serial_sequence pg_has_role has_table_privilege
    has_column_privilege has_sequence_privilege has_schema_privilege has_database_privilege has_function_privilege
    pg_size_pretty pg_relation_size pg_table_size pg_indexes_size pg_total_relation_size pg_database_size pg_blocking_pids
    pg_backend_pid pg_is_in_recovery pg_postmaster_start_time pg_conf_load_time pg_current_wal_lsn pg_wal_lsn_diff
    pg_last_xact_replay_timestamp pg_get_function_identity_arguments pg_get_function_result current_setting
    floor ceil trunc mod ltrim rtrim char_length octet_length starts_with array_position clock_timestamp mxid_age pg_typeof
    to_regrole to_regnamespace has_any_column_privilege pg_encoding_to_char pg_describe_object pg_size_bytes
    pg_last_wal_receive_lsn pg_last_wal_replay_lsn pg_is_wal_replay_paused`),
  growingFunctions: splitNames('concat concat_ws replace quote_ident array_to_string'),
  definitionFunctions:
    splitNames(`pg_get_triggerdef pg_get_functiondef pg_get_constraintdef pg_get_indexdef pg_get_viewdef
    pg_get_ruledef pg_get_partkeydef pg_get_function_arguments obj_description col_description shobj_description`),
  tableFunctions: { unnest: ['unnest'], aclexplode: ['grantor', 'grantee', 'privilege_type', 'is_grantable'] },
  operators: splitNames('= <> < > <= >= + - * / % & @> <@ && ~ ~* !~ !~*'),
  types: Object.fromEntries(typeNames.map((name) => [name, `pg_catalog."${name}"`])),
};
