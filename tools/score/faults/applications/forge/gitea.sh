set -e
export HOME=/tmp/gitea GITEA_WORK_DIR=/tmp/gitea
mkdir -p $HOME
# Gitea writes the secrets that it generates to its configuration file.
cat /etc/gitea/app.ini - >$HOME/app.ini <<END
[database]
DB_TYPE = postgres
HOST = $DB_HOST
NAME = $DB_NAME
USER = $DB_USER
PASSWD = $DB_PASSWORD
CONN_MAX_LIFETIME = 10s
MAX_OPEN_CONNS = 4
[service]
REQUIRE_SIGNIN_VIEW = false
END
exec gitea web --config $HOME/app.ini
