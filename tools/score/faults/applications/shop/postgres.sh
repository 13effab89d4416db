#!/bin/sh
# Like the public image, this creates the database at the first start only, and then drops root.
set -e
run="start-stop-daemon -S -c nobody -p /nonexistent -a /usr/lib/postgresql/15/bin/postgres --"
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  mkdir -p "$PGDATA.new"
  cp -r /usr/share/empty-database/. "$PGDATA.new"
  chown -R nobody "$PGDATA.new"
  chmod 700 "$PGDATA.new"
  $run --single -F -D "$PGDATA.new" postgres >/dev/null <<END
ALTER ROLE shop PASSWORD '${POSTGRES_PASSWORD:?is not set}'
CREATE TABLE orders (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), total integer NOT NULL)
END
  mv "$PGDATA.new" "$PGDATA"
fi
exec $run "$@"
