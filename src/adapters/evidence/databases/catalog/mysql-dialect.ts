// What may be read of the catalog of MySQL and MariaDB. It has no rows, histograms, password hashes or logs.
import { type Dialect, quoteList, type Relation, splitNames, subqueryRows } from './dialect.ts';

/** A relation that an owner's view shows. */
export interface ViewedRelation extends Relation {
  /** Further columns that only MariaDB has. */
  mariadb?: string;
}

/**
 * The relations that are read through an owner's view of the same name in the schema `mendgate`. The server shows
 * triggers and events only to an account that may also create them.
 */
export const viewedRelations: Readonly<Record<string, ViewedRelation>> = {
  'information_schema.triggers': {
    columns:
      'trigger_schema trigger_name action_timing event_manipulation event_object_schema event_object_table definer created',
    definitions: 'action_statement',
    further: `action_order action_orientation sql_mode character_set_client collation_connection database_collation`,
  },
  'information_schema.events': {
    columns: `event_schema event_name definer status event_type execute_at interval_value interval_field starts ends
      created last_altered last_executed`,
    definitions: 'event_definition event_comment',
    further: 'time_zone on_completion sql_mode originator',
  },
  'information_schema.routines': {
    columns: 'routine_schema routine_name routine_type security_type definer created last_altered',
    definitions: 'routine_definition routine_comment',
    further: 'specific_name data_type is_deterministic sql_data_access sql_mode',
  },
  'information_schema.views': {
    columns: 'table_schema table_name security_type definer',
    definitions: 'view_definition',
    further: 'check_option is_updatable character_set_client collation_connection',
    mariadb: 'algorithm',
  },
  'information_schema.tables': {
    columns: `table_schema table_name table_type engine table_rows data_length index_length data_free auto_increment
      create_time update_time table_collation`,
    further: 'row_format avg_row_length max_data_length check_time create_options',
    definitions: 'table_comment',
  },
  'information_schema.columns': {
    columns:
      'table_schema table_name column_name ordinal_position data_type column_type is_nullable column_key collation_name extra',
    definitions: 'column_default generation_expression column_comment',
    further: `character_maximum_length character_octet_length numeric_precision numeric_scale datetime_precision
      character_set_name`,
    mariadb: 'is_generated',
  },
  'information_schema.statistics': {
    columns: 'table_schema table_name index_name seq_in_index column_name non_unique cardinality is_visible',
    further: 'index_schema index_type collation sub_part nullable',
    mariadb: 'ignored',
    definitions: 'index_comment',
  },
  'information_schema.table_constraints': {
    columns: 'table_schema table_name constraint_name constraint_type',
    further: 'constraint_schema',
  },
  'information_schema.check_constraints': {
    columns: 'constraint_schema constraint_name',
    definitions: 'check_clause',
    mariadb: 'table_name level',
  },
  'information_schema.user_privileges': { columns: 'grantee privilege_type is_grantable' },
  'information_schema.schema_privileges': { columns: 'grantee table_schema privilege_type is_grantable' },
  'information_schema.table_privileges': { columns: 'grantee table_schema table_name privilege_type is_grantable' },
  'information_schema.column_privileges': {
    columns: 'grantee table_schema table_name column_name privilege_type is_grantable',
  },
  'information_schema.key_column_usage': {
    columns: `table_schema table_name constraint_name column_name ordinal_position referenced_table_schema
      referenced_table_name referenced_column_name`,
    further: 'constraint_schema',
  },
  'information_schema.referential_constraints': {
    columns: 'constraint_schema constraint_name table_name referenced_table_name update_rule delete_rule',
  },
  'information_schema.partitions': {
    columns: `table_schema table_name partition_name partition_ordinal_position partition_method table_rows
      data_length index_length`,
    definitions: 'partition_expression partition_description',
  },
  'information_schema.schemata': { columns: 'schema_name default_character_set_name default_collation_name' },
  'mysql.user': {
    columns: `user host plugin account_locked password_expired ssl_type max_user_connections max_connections max_questions
      max_updates`,
    further: `select_priv insert_priv update_priv delete_priv create_priv drop_priv alter_priv index_priv grant_priv
      super_priv process_priv`,
    mariadb: 'is_role default_role max_statement_time',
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

/** Reads an owner's view, without the rows about those views themselves. */
function readView(name: string, { mariadb = '', further = '', ...relation }: ViewedRelation): Relation {
  const view = name.replace(/^\w+/, 'mendgate');
  const schema = splitNames(relation.columns).find((column) => column.includes('schema'));
  const from = schema ? `(SELECT * FROM ${view} WHERE ${schema} <> 'mendgate')` : view;
  return { ...relation, from, further: `${further} ${mariadb}` };
}

const variableColumns = `variable_name global_value global_value_origin default_value variable_scope variable_type read_only`;
const furtherVariableColumns = 'variable_comment numeric_min_value numeric_max_value enum_value_list global_value_path';

const relations: Record<string, Relation> = {
  ...Object.fromEntries(Object.entries(viewedRelations).map(([name, relation]) => [name, readView(name, relation)])),
  // Only MariaDB has this and the next.
  'information_schema.system_variables': {
    from: `(SELECT ${splitNames(`${variableColumns} ${furtherVariableColumns}`).join(', ')} FROM information_schema.system_variables
      WHERE variable_type <> 'VARCHAR' OR lower(variable_name) IN (${shownTexts}) LIMIT ${subqueryRows})`,
    columns: variableColumns,
    further: furtherVariableColumns,
  },
  'information_schema.innodb_lock_waits': {
    from: 'information_schema.innodb_lock_waits',
    columns: 'requesting_trx_id blocking_trx_id',
  },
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
    further: 'time_ms stage progress memory_used examined_rows query_id',
  },
  'information_schema.innodb_trx': {
    from: 'information_schema.innodb_trx',
    columns: `trx_id trx_mysql_thread_id trx_state trx_started trx_wait_started trx_isolation_level trx_tables_locked
      trx_rows_locked trx_rows_modified`,
    statements: 'trx_query',
    further: `trx_operation_state trx_weight trx_tables_in_use trx_lock_structs trx_lock_memory_bytes trx_is_read_only`,
  },
};

/** MySQL 8 or later, and MariaDB 10.6 or later. */
export const mysqlDialect: Dialect = {
  engine: 'mysql',
  relations,
  functions: splitNames(`count sum avg min max abs round lower upper length left right substr substring substring_index
    instr if ifnull now unix_timestamp timediff version floor ceil mod char_length locate isnull datediff from_unixtime
    time_to_sec utc_timestamp`),
  growingFunctions: splitNames('concat concat_ws replace'),
  definitionFunctions: [],
  tableFunctions: {},
  operators: splitNames('= <> < > <= >= + - * / % &'),
  types: { bpchar: 'CHAR', text: 'CHAR', signed: 'SIGNED', unsigned: 'UNSIGNED', numeric: 'DECIMAL(30, 4)' },
};
