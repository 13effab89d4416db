// Gives an application's database a monitoring user, with the statements of docs/reference/databases.md.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setInterval } from 'node:timers/promises';
import mysql from 'mysql2/promise';
import pg from 'pg';
import type { Application } from './applications/application.ts';
import { applyChanges, type Change } from './change.ts';
import { startDisruption } from './disruptions.ts';
import type { Installation } from './installation.ts';
import { getField, getId } from './manifests.ts';
import type { MendgateServer } from './responders/mendgate-server.ts';

const password = 'linen-beacon-35';

/** The section of the reference for each type of server, and the administrator's client in its pod. */
const servers = {
  postgres: { heading: '### PostgreSQL', client: 'psql -h /tmp -U shop -v ON_ERROR_STOP=1 postgres' },
  mysql: { heading: '### MariaDB', client: 'mariadb -S /tmp/mysql.sock' },
};

/** Returns the statements with which the reference creates the user. */
function readStatements(type: keyof typeof servers): string {
  const reference = readFileSync(join(import.meta.dirname, '../../../docs/reference/databases.md'), 'utf8');
  const statements = reference.split(servers[type].heading)[1]?.match(/```sql\n(.*?)```/s)?.[1];
  if (statements === undefined) throw new Error(`The reference has no statements under "${servers[type].heading}".`);
  return statements.replace("'PASSWORD'", `'${password}'`);
}

/** Tells a model what the user can read. */
export function describeMonitoringUser(): string {
  const views = [...readStatements('mysql').matchAll(/CREATE VIEW mendgate\.(\w+)/g)].map(([, name]) => name);
  return `Its user can read the catalog, sessions and statistics, but no data. On MariaDB, the catalog is in these views of the schema mendgate, which have the main columns of their namesakes: ${views.join(', ')}.`;
}

/** Lists the changes to the first release with which the server accepts the user. */
export function listAccessChanges({ manifests }: Application, setup: readonly Change[]): Change[] {
  const path = ['data', 'pg_hba.conf'];
  return [...applyChanges(manifests, setup).values()].flatMap((manifest) => {
    const rules = getField(manifest, path);
    const value = `${rules}host postgres mendgate 10.0.0.0/8 scram-sha-256\n`;
    return rules ? { object: getId(manifest), path, value, summary: 'accept the monitoring user' } : [];
  });
}

/** Creates the user, if the application has a database. */
export async function createMonitoringUser(installation: Installation): Promise<void> {
  if (installation.application.database === undefined) return;
  const { type, name } = installation.application.database;
  const object = `StatefulSet/${name}`;
  const command = `${servers[type].client} <<'END'\n${readStatements(type)}END`;
  await startDisruption(installation, { type: 'exec', object, command, summary: '' });
}

/** Responders do not use the cluster's DNS, and the address behind a headless Service changes with its pod. */
function findHost(installation: Installation): string | undefined {
  const { application, cluster, namespaces } = installation;
  const name = application.database?.name;
  const address = cluster.list('Service', namespaces).find(({ metadata }) => metadata?.name === name)?.spec?.clusterIP;
  const pod = installation.listPods().find(({ metadata }) => metadata?.name === `${name}-0`);
  return address === 'None' ? pod?.status?.podIP : address;
}

/**
 * Runs a statement as the user, and returns its rows.
 *
 * @throws Error if the server cannot be reached, refuses the statement or takes too long.
 */
export async function queryDatabase(installation: Installation, sql: string, timeoutMs: number): Promise<unknown> {
  const host = findHost(installation);
  if (host === undefined) throw new Error('The database has no address. Check its Service and its pod.');
  const login = { host, user: 'mendgate', password };
  await using cleanups = new AsyncDisposableStack();
  if (installation.application.database?.type === 'mysql') {
    const connection = await mysql.createConnection({ ...login, connectTimeout: timeoutMs });
    cleanups.defer(() => connection.destroy());
    return (await connection.query({ sql, timeout: timeoutMs }))[0];
  }
  const limits = { connectionTimeoutMillis: timeoutMs, query_timeout: timeoutMs };
  // Without a listener, a lost connection would end this process. The query fails with the same error.
  const client = new pg.Client({ ...login, ...limits, database: 'postgres' }).on('error', () => undefined);
  cleanups.defer(() => client.end());
  await client.connect();
  return [await client.query(sql)].flat().flatMap(({ rows }) => rows);
}

/** Creates the user, and keeps the database connected as an evidence source until the installation ends. */
export async function connectDatabase(
  { api, setDatabase }: Pick<MendgateServer, 'api' | 'setDatabase'>,
  installation: Installation,
): Promise<void> {
  const { application, namespaces, cleanups } = installation;
  if (application.database === undefined) return;
  const { type, name } = application.database;
  const [source = ''] = namespaces;
  await createMonitoringUser(installation);

  let connected: string | undefined;
  async function updateSource(): Promise<void> {
    const host = findHost(installation);
    if (host === undefined || host === connected) return;
    const config = { type, host, service: `${source}/${name}`, tls: 'disable' };
    await setDatabase(source, { config, credential: `mendgate:${password}` });
    connected = host;
  }
  await updateSource();
  const stop = new AbortController();
  const updating = (async () => {
    for await (const _ of setInterval(2000)) {
      if (stop.signal.aborted) return;
      await updateSource().catch(() => undefined);
    }
  })();
  cleanups.defer(async () => {
    stop.abort();
    await updating;
    await setDatabase(source);
  });
  const test = await api.call('test-evidence-source', { params: { source } });
  if (!test.ok) throw new Error(`Mendgate cannot read the database: ${JSON.stringify(test)}`);
}
