#!/bin/sh
set -e
sql() { mariadb -h mariadb -u wordpress wordpress -Nse "SET lock_wait_timeout = 60; $1"; }
sql 'CREATE TABLE IF NOT EXISTS schema_migrations (name varchar(20) PRIMARY KEY)'
if [ -z "$(sql "SELECT name FROM schema_migrations WHERE name = '0018'")" ]; then
  echo 'applying 0018_storage_cleanup'
  sql "ALTER TABLE wp_comments ALTER INDEX comment_author_email IGNORED;
       ALTER TABLE wp_posts ALTER INDEX type_status_date IGNORED;
       ALTER TABLE wp_links ALTER INDEX link_visible IGNORED;
       INSERT INTO schema_migrations VALUES ('0018')"
fi
echo 'the schema is up to date'
