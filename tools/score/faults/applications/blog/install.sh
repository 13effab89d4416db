#!/bin/sh
# Runs once, in the image's root. It leaves a database with an installed site in /usr/share/empty-database.
set -e
set -- --no-defaults --user=root --datadir=/usr/share/empty-database --innodb-log-file-size=4M
mariadb-install-db "$@" --force --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal
mariadbd "$@" --skip-networking --socket=/tmp/mysql.sock &
for _ in $(seq 120); do [ -S /tmp/mysql.sock ] || sleep 1; done
mariadb -S /tmp/mysql.sock -e 'CREATE DATABASE wordpress'
WORDPRESS_DB_HOST=localhost:/tmp/mysql.sock WORDPRESS_DB_NAME=wordpress WORDPRESS_DB_USER=root WORDPRESS_TABLE_PREFIX=wp_ \
  php8.2 -d extension=mysqlnd -d extension=mysqli -r '
    define("WP_INSTALLING", true);
    function wp_new_blog_notification() {}
    require "/usr/share/wordpress/wp-load.php";
    require ABSPATH . "wp-admin/includes/upgrade.php";
    wp_install("Field notes", "editor", "editor@example.com", false);'
mariadb -S /tmp/mysql.sock -e 'SELECT count(*) FROM wordpress.wp_posts; SHUTDOWN'
wait
