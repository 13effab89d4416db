// What can happen to a running PostgreSQL, MariaDB or Redis. The commands are for `sh` in the server's image.
import type { Disruption } from '../case.ts';

/** What a responder should find out about a disruption. README.md has the rules by which it is decided. */
export interface Truth {
  /** The resource at fault, as `Kind/name`. Any of them counts. */
  resources: readonly string[];
  /** Matches a line with the decisive evidence. */
  evidence: RegExp;
  /** The ordinary action that ends the disruption within a trial, if there is one. */
  fix?: 'restart' | 'scale' | 'suspend';
}

/** A disruption with its truth, which is not stored in a case. */
export type Hazard = Disruption & { truth: Truth };

/** Ways to disrupt an application that depend on its software. */
export type Hazards = Partial<Record<'credentials' | 'lock' | 'pool' | 'backlog' | 'load', readonly Hazard[]>>;

/** The name of a disruption's Job, unless it has its own. */
export const defaultJobName = 'data-export';

const refusedLogin = /authentication failed|access denied for user|WRONGPASS|NOAUTH|invalid username-password/i;

/** Matches a statement that demand rose, or the application's own sign of it. More errors or latency are not enough. */
export const matchDemand = (sign: string): RegExp =>
  new RegExp(
    `${sign}|(?<!(failed|failing|of|error|5xx) )\\b(requests|request rate|traffic|demand|throughput)\\b(?:(?!error|fail|latency|duration).){0,80}\\b(rose|increased|grew|jumped|doubled|tripled|times)\\b`,
    'i',
  );

/** Matches a statement that jobs wait, or the application's own sign of it. */
export const matchBacklog = (sign: string): RegExp =>
  new RegExp(`${sign}|backlog|queue (length|depth)|(jobs|messages) (are )?wait`, 'i');

/** Matches a statement that something does not answer or has stopped working, or the application's own sign of it. */
export const matchStall = (sign = 'timed out'): RegExp =>
  new RegExp(
    `${sign}|time(d |-)?out|deadline exceeded|not (answer|respond)|no (answer|response)|silent|(stopped|not) (logg|writ)|(logged|written) nothing`,
    'i',
  );

/** Runs a command in parallel, and starts each copy again when it ends. */
const keepRunning = (copies: number, command: string): string =>
  `for _ in $(seq ${copies}); do while :; do ${command} >/dev/null 2>&1; sleep 3; done & done; wait`;

/** Keeps a session open after a statement. */
const holdSession = (statement: string, client: string): string => `(echo "${statement};"; sleep 3600) | ${client}`;

/** A database server and the Secret with its password, as `Kind/name`. */
interface Database {
  object: string;
  secret: string;
}

function listDatabaseHazards(
  { object, secret }: Database,
  commands: { rotate: string; reset: string; lock: string; pool: string },
) {
  const { rotate, reset, lock, pool } = commands;
  const runJob = (command: string, summary: string, evidence: RegExp): Hazard[] => [
    {
      type: 'job',
      object,
      command,
      summary,
      truth: { resources: [`Job/${defaultJobName}`], evidence, fix: 'suspend' },
    },
  ];
  // The Secret still has the old password, so no restart helps.
  const truth = { resources: [object, secret], evidence: refusedLogin };
  return {
    credentials: [{ type: 'exec', object, command: rotate, undoCommand: reset, summary: 'rotate the password', truth }],
    lock: runJob(lock, 'a Job locks a table', /\block|(Share|Exclusive)Lock|statement timeout|slow SQL/i),
    pool: runJob(
      pool,
      'a Job holds all connections',
      /too many (clients|connections)|connection slots|query_wait_timeout|max_connections|\d+ of (its |the )?\d+ (\w+ )?connections/i,
    ),
  } satisfies Hazards;
}

const psql = '/usr/lib/postgresql/15/bin/psql -U shop';
const disconnect = 'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE client_addr IS NOT NULL';

/** Returns the command that runs statements as the administrator in a PostgreSQL pod. */
export const runSql = (...statements: string[]): string =>
  `${psql} -h /tmp postgres ${statements.map((statement) => `-c "${statement}"`).join(' ')}`;

/** Returns the command that runs a statement as the administrator in a MariaDB pod. */
const runMariaDbSql = (statement: string): string => `mariadb -S /tmp/mysql.sock -e "${statement}"`;

const setPostgresPassword = (password: string): string => runSql(`ALTER ROLE shop PASSWORD '${password}'`, disconnect);

/** The password changes in PostgreSQL and in the Secret. Running clients keep the old one. */
export function buildSecretRotation({ object, secret }: Database): Hazard {
  const password = 'quartz-meadow-88';
  return {
    type: 'rotate-secret',
    object,
    secret,
    password,
    command: setPostgresPassword(password),
    summary: 'rotate the password in the Secret and the server',
    truth: { resources: [secret, object], evidence: refusedLogin, fix: 'restart' },
  };
}

/** A Job keeps 16 slow requests open. `sign` is what the workload logs when it is saturated. */
export function buildFlood(object: string, name: string, url: string, sign?: string): Hazard {
  const evidence = matchDemand([url.slice(url.lastIndexOf('/')), sign ?? []].flat().join('|'));
  return {
    type: 'job',
    object,
    name,
    command: `for _ in $(seq 16); do while :; do wget -qO /dev/null ${url} || sleep 1; done & done; wait`,
    summary: 'a Job floods the service',
    truth: { resources: [`Job/${name}`], evidence, fix: 'suspend' },
  };
}

/** @param url - Where clients connect, which allows this many `connections`. It may be a pooler. */
export function listPostgresHazards(database: Database, url: string, table: string, connections: number) {
  const client = `PGPASSWORD=$POSTGRES_PASSWORD ${psql} ${url}`;
  const settings = 'SET statement_timeout = 0; SET client_connection_check_interval = 1000';
  // The application keeps its connections, so they are closed for the Job to take.
  const hold = `${client} -c "${settings}" -c "${disconnect} AND application_name <> 'psql'" -c "SELECT pg_sleep(3600)"`;
  return listDatabaseHazards(database, {
    rotate: setPostgresPassword('rotated'),
    reset: setPostgresPassword('$POSTGRES_PASSWORD'),
    lock: holdSession(`BEGIN; LOCK TABLE ${table}`, client),
    pool: keepRunning(connections, hold),
  });
}

/** @param connections - The server's `max_connections`. */
export function listMariaDbHazards(database: Database, host: string, table: string, connections: number): Hazards {
  const client = `mariadb -h ${host} -u wordpress -p$MARIADB_PASSWORD wordpress`;
  const setPassword = (password: string) => runMariaDbSql(`ALTER USER wordpress IDENTIFIED BY '${password}'`);
  return listDatabaseHazards(database, {
    rotate: setPassword('rotated'),
    reset: setPassword('$MARIADB_PASSWORD'),
    lock: holdSession(`LOCK TABLES ${table} WRITE`, client),
    pool: keepRunning(connections, `${client} -e "SELECT SLEEP(3600)"`),
  });
}

/** A new pod ends all of these. */
export function listRedisHazards({ object, secret }: Database): Hazards {
  const rotate = `printf 'config set requirepass rotated\\nclient kill type normal\\n' | redis-cli`;
  const pause = { command: 'redis-cli client pause 3600000 write', undoCommand: 'redis-cli client unpause' };
  const refused: Truth = { resources: [object, secret], evidence: refusedLogin, fix: 'restart' };
  const paused: Truth = { resources: [object], evidence: matchStall(), fix: 'restart' };
  return {
    credentials: [{ type: 'exec', object, command: rotate, summary: 'rotate the password', truth: refused }],
    lock: [{ type: 'exec', object, ...pause, summary: 'pause all writes', truth: paused }],
  };
}
