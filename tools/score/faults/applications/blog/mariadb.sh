#!/bin/sh
# Like the public image, this creates the database and its user at the first start only.
set -e
: >/tmp/init.sql
if [ ! -d /data/mysql ]; then
  cp -rT /usr/share/empty-database /data/new
  chown -R nobody /data/new
  mv /data/new /data/mysql
  echo "GRANT ALL ON wordpress.* TO wordpress IDENTIFIED BY '${MARIADB_PASSWORD:?is not set}';" >/tmp/init.sql
fi
exec /usr/sbin/mariadbd "$@" --user=nobody --datadir=/data/mysql --socket=/tmp/mysql.sock --init-file=/tmp/init.sql
