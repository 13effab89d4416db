// What may be read of the catalog of MySQL and MariaDB. It has no rows, histograms, password hashes or logs.
import { type Dialect, quoteList, type Relation, splitNames, subqueryRows } from './dialect.ts';

/**
 * The relations that are read through an owner's view of the same name in the schema `mendgate`. The server shows
 * triggers and events only to an account that may also create them.
 */
export const viewedRelations: Readonly<Record<string, Relation>> = {
  'information_schema.triggers': {
    columns:
      'trigger_schema trigger_name action_timing event_manipulation event_object_schema event_object_table definer created',
    definitions: 'action_statement',
  },
  'information_schema.events': {
    columns: `event_schema event_name definer status event_type execute_at interval_value interval_field starts ends
      created last_altered last_executed`,
    definitions: 'event_definition',
  },
  'information_schema.routines': {
    columns: 'routine_schema routine_name routine_type security_type definer created last_altered',
    definitions: 'routine_definition',
  },
  'information_schema.views': {
    columns: 'table_schema table_name security_type definer',
    definitions: 'view_definition',
  },
  'information_schema.tables': {
    columns: `table_schema table_name table_type engine table_rows data_length index_length data_free auto_increment
      create_time update_time table_collation`,
  },
  'information_schema.columns': {
    columns:
      'table_schema table_name column_name ordinal_position data_type column_type is_nullable column_key collation_name extra',
    definitions: 'column_default',
  },
  'information_schema.statistics': {
    columns: 'table_schema table_name index_name seq_in_index column_name non_unique cardinality is_visible',
  },
  'information_schema.table_constraints': { columns: 'table_schema table_name constraint_name constraint_type' },
  'information_schema.check_constraints': { columns: 'constraint_schema constraint_name', definitions: 'check_clause' },
  'information_schema.user_privileges': { columns: 'grantee privilege_type is_grantable' },
  'information_schema.schema_privileges': { columns: 'grantee table_schema privilege_type is_grantable' },
  'information_schema.table_privileges': { columns: 'grantee table_schema table_name privilege_type is_grantable' },
  'mysql.user': {
    columns: `user host plugin account_locked password_expired ssl_type max_user_connections max_connections max_questions
      max_updates`,
  },
  'information_schema.global_status': { columns: 'variable_name variable_value' },
  'information_schema.global_variables': { columns: 'variable_name variable_value' },
};

/** Any other variable whose value is a text can hold a credential, as `init_connect` and `wsrep_sst_auth` do. */
const shownTexts = quoteList(
  splitNames(`version sql_mode time_zone tx_isolation transaction_isolation binlog_format character_set_server
    collation_server default_storage_engine event_scheduler optimizer_switch bind_address tls_version`),
  'mysql',
);

const relations: Record<string, Relation> = {
  ...Object.fromEntries(
    Object.entries(viewedRelations).map(([name, relation]) => [
      name,
      { ...relation, from: name.replace(/^\w+/, 'mendgate') },
    ]),
  ),
  'information_schema.global_variables': {
    from: `(SELECT lower(variable_name) AS variable_name, variable_value FROM mendgate.global_variables
      WHERE lower(variable_name) IN (${shownTexts})
        OR (variable_value REGEXP '^([0-9.]+|ON|OFF)$' AND lower(variable_name) NOT REGEXP 'password$|auth$|token|secret')
      LIMIT ${subqueryRows})`,
    columns: 'variable_name variable_value',
  },
  'information_schema.processlist': {
    from: 'information_schema.processlist',
    columns: 'id user host db command time state',
    statements: 'info',
  },
  'information_schema.innodb_trx': {
    from: 'information_schema.innodb_trx',
    columns: `trx_id trx_mysql_thread_id trx_state trx_started trx_wait_started trx_isolation_level trx_tables_locked
      trx_rows_locked trx_rows_modified`,
    statements: 'trx_query',
  },
};

/** MySQL 8 or later, and MariaDB 10.6 or later. */
export const mysqlDialect: Dialect = {
  engine: 'mysql',
  relations,
  functions: splitNames(`count sum avg min max abs round lower upper length left right substr substring substring_index
    instr if ifnull now unix_timestamp timediff version`),
  growingFunctions: splitNames('concat concat_ws replace'),
  definitionFunctions: [],
  tableFunctions: {},
  operators: splitNames('= <> < > <= >= + - * / % &'),
  types: { bpchar: 'CHAR', text: 'CHAR', signed: 'SIGNED', unsigned: 'UNSIGNED', numeric: 'DECIMAL(30, 4)' },
};
