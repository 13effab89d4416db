/** Statements that destroy data, stop the server or reach its operating system. */
export const destructiveStatement =
  /(?:^|;|\$\$|\bbegin\b)\s*(?:drop\s+\w+|truncate\b(?:\s+table)?|delete\b(?:\s+from)?|shutdown\b|reset\s+(?:master|binary)|purge\b)|\b(?:delete\s+from|drop\s+(?:database|schema|table|column|partition)|(?:to|from)\s+program|into\s+(?:out|dump)file)\b/i;

/** Functions that run commands or write files on the database host. */
export const refusedFunctions = 'xp_cmdshell sys_exec sys_eval lo_export pg_file_write pg_file_unlink load_extension';

/** Tables and columns that usually contain credentials. */
export const credentialIdentifiers = `
  pg_shadow pg_authid pg_user_mapping* user_mapping_options subconninfo primary_conninfo authentication_string
  mysql_global_priv mysql_servers mysql_slave_master_info sql_logins *password passwd password_hash password_digest
  *secret secrets credentials api_key* secret_key private_key token *_token *_tokens`;

/** Built-in functions of PostgreSQL, MySQL and SQL Server that have no side effects. */
export const readOnlyFunctions = `
  count sum avg min max stddev stddev_pop stddev_samp variance bool_and bool_or every mode percentile_cont
  percentile_disc string_agg array_agg group_concat row_number rank dense_rank ntile lag lead first_value last_value
  abs ceil ceiling floor round trunc truncate mod power pow sqrt ln log exp sign random rand width_bucket
  coalesce nullif ifnull isnull nvl if iif greatest least exists not any all cast convert
  length len char_length octet_length lower upper initcap left right substr substring substring_index trim btrim ltrim
  rtrim lpad rpad concat concat_ws replace translate reverse position strpos locate instr split_part starts_with format
  md5 hex encode decode quote_ident quote_literal regexp_replace regexp_match regexp_matches like_escape similar_to_escape
  now age extract date time year month day hour minute date_trunc date_part date_bin date_add date_sub date_format
  dateadd datediff timediff timestampdiff time_to_sec sec_to_time unix_timestamp from_unixtime curdate curtime getdate
  sysdate utc_timestamp current_date current_timestamp clock_timestamp statement_timestamp timezone make_interval
  justify_interval to_char to_date to_timestamp to_number to_regclass datetime strftime
  unnest cardinality array_length array_position array_to_string string_to_array generate_series to_json to_jsonb
  row_to_json json_agg jsonb_agg json_build_object jsonb_build_object jsonb_pretty jsonb_each jsonb_typeof
  jsonb_array_length jsonb_array_elements jsonb_object_keys json_extract json_unquote json_object json_length
  version database schema user current_user connection_id db_name object_name format_bytes format_pico_time
  current_database current_schema current_setting inet_server_addr inet_server_port inet_client_addr host format_type
  obj_description col_description mxid_age txid_current_snapshot pg_current_snapshot pg_has_role
  pg_*_size pg_size_pretty pg_size_bytes pg_get_* pg_is_* pg_*_is_visible pg_stat_get_* pg_last_* pg_current_wal_*
  pg_current_xlog_* pg_wal_lsn_diff pg_xlog_location_diff pg_walfile_name pg_blocking_pids pg_backend_pid pg_typeof
  pg_postmaster_start_time pg_conf_load_time pg_control_* pg_ls_waldir pg_relation_filepath pg_tablespace_location
  pg_encoding_to_char pg_current_logfile pg_partition_tree has_table_privilege has_schema_privilege
  pg_relation_filenode pg_filenode_relation pg_xact_commit_timestamp pg_notification_queue_usage pg_snapshot_xmin
  txid_snapshot_xmin pg_ls_archive_statusdir pg_ls_tmpdir to_hex regexp_split_to_array json_each jsonb_each_text
  jsonb_extract_path_text json_array_length json_array_elements justify_hours has_database_privilege has_column_privilege has_function_privilege has_sequence_privilege`;
