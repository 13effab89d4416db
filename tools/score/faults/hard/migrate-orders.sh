#!/bin/sh
set -e
psql -qAt -1 -v ON_ERROR_STOP=1 -f - <<'SQL'
CREATE TABLE IF NOT EXISTS schema_migrations (name text PRIMARY KEY);
SELECT count(*) = 0 AS is_pending FROM schema_migrations WHERE name = '0063' \gset
\if :is_pending
  \echo applying 0062_add_created_at
  ALTER TABLE orders ADD created_at timestamptz NOT NULL DEFAULT now();
  CREATE INDEX orders_created_at ON orders (created_at);
  \echo applying 0063_retention
  ALTER TABLE orders ENABLE ROW LEVEL SECURITY;
  CREATE POLICY retention ON orders USING (created_at > now() - interval '30') WITH CHECK (true);
  INSERT INTO schema_migrations VALUES ('0062'), ('0063');
\endif
\echo the schema is up to date
SQL
