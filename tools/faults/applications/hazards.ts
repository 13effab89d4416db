// What can happen to a running PostgreSQL, MariaDB or Redis. The commands are for `sh` in the server's image.
import type { Disruption } from '../case.ts';

/** Ways to disrupt an application that depend on its software. */
export type Hazards = Partial<Record<'credentials' | 'lock' | 'pool' | 'backlog' | 'load', readonly Disruption[]>>;

/** Runs a command in parallel, and starts each copy again when it ends. */
const keepRunning = (copies: number, command: string): string =>
  `for _ in $(seq ${copies}); do while :; do ${command} >/dev/null 2>&1; sleep 3; done & done; wait`;

/** Keeps a session open after a statement. */
const holdSession = (statement: string, client: string): string => `(echo "${statement};"; sleep 3600) | ${client}`;

function listDatabaseHazards(
  object: string,
  commands: { rotate: string; reset: string; lock: string; pool: string },
): Hazards {
  const { rotate, reset, lock, pool } = commands;
  return {
    credentials: [{ type: 'exec', object, command: rotate, undoCommand: reset, summary: 'rotate the password' }],
    lock: [{ type: 'job', object, command: lock, summary: 'a Job locks a table' }],
    pool: [{ type: 'job', object, command: pool, summary: 'a Job holds all connections' }],
  };
}

/** @param url - Where clients connect, which allows this many `connections`. It may be a pooler. */
export function listPostgresHazards(object: string, url: string, table: string, connections: number): Hazards {
  const psql = '/usr/lib/postgresql/15/bin/psql -U shop';
  const client = `PGPASSWORD=$POSTGRES_PASSWORD ${psql} ${url}`;
  const disconnect = 'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE client_addr IS NOT NULL';
  const setPassword = (password: string) =>
    `${psql} -h /tmp postgres -c "ALTER ROLE shop PASSWORD '${password}'" -c "${disconnect}"`;
  const settings = 'SET statement_timeout = 0; SET client_connection_check_interval = 1000';
  // The application keeps its connections, so they are closed for the Job to take.
  const hold = `${client} -c "${settings}" -c "${disconnect} AND application_name <> 'psql'" -c "SELECT pg_sleep(3600)"`;
  return listDatabaseHazards(object, {
    rotate: setPassword('rotated'),
    reset: setPassword('$POSTGRES_PASSWORD'),
    lock: holdSession(`BEGIN; LOCK TABLE ${table}`, client),
    pool: keepRunning(connections, hold),
  });
}

/** @param connections - The server's `max_connections`. */
export function listMariaDbHazards(object: string, host: string, table: string, connections: number): Hazards {
  const client = `mariadb -h ${host} -u wordpress -p$MARIADB_PASSWORD wordpress`;
  const setPassword = (password: string) =>
    `mariadb -S /tmp/mysql.sock -e "ALTER USER wordpress IDENTIFIED BY '${password}'"`;
  return listDatabaseHazards(object, {
    rotate: setPassword('rotated'),
    reset: setPassword('$MARIADB_PASSWORD'),
    lock: holdSession(`LOCK TABLES ${table} WRITE`, client),
    pool: keepRunning(connections, `${client} -e "SELECT SLEEP(3600)"`),
  });
}

/** A new pod ends all of these. */
export function listRedisHazards(object: string): Hazards {
  const rotate = `printf 'config set requirepass rotated\\nclient kill type normal\\n' | redis-cli`;
  const pause = { command: 'redis-cli client pause 3600000 write', undoCommand: 'redis-cli client unpause' };
  return {
    credentials: [{ type: 'exec', object, command: rotate, summary: 'rotate the password' }],
    lock: [{ type: 'exec', object, ...pause, summary: 'pause all writes' }],
  };
}
