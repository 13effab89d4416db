import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import mysql from 'mysql2/promise';
import pg from 'pg';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { createEvidenceClient } from '../../../src/adapters/evidence/client.ts';
import { parseStoredConfig } from '../../../src/adapters/evidence/setup.ts';
import { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { addPathEvidence } from '../../../src/core/diagnosis/collect/path-evidence.ts';
import { findContention } from '../../../src/core/evidence/databases/contention.ts';
import { listDatabaseGaps } from '../../../src/core/evidence/databases/servers.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { addresses, databaseClients, databasePath } from '../../support/builders/databases.ts';
import { cluster } from '../../support/builders/network.ts';
import { collectedAt } from '../../support/builders/objects.ts';
import { startMariaDb, startPostgres } from '../../support/connectors/servers.ts';
import { createFakeCluster } from '../../unit/core/diagnosis/scenarios/fake-cluster.ts';

const [postgres, mariadb] = await Promise.all([startPostgres(), startMariaDb()]);
afterAll(() => Promise.all([postgres.stop(), mariadb.stop()]));
const servers = { postgres, mysql: mariadb };
type Engine = keyof typeof servers;

const password = 'cedar-lantern-52';
const users = ['app', 'monitor', 'ungranted'];
const tables = "CREATE TABLE orders (id int PRIMARY KEY, card text); INSERT INTO orders VALUES (1, 'a'), (2, 'b')";
await postgres.sql(`${tables}; ${users.map((user) => `CREATE USER ${user} PASSWORD '${password}'`).join(';')};
  GRANT ALL ON orders TO app; GRANT pg_read_all_stats TO monitor`);
await mariadb.sql(`${tables}; ${users.map((user) => `CREATE USER ${user} IDENTIFIED BY '${password}'`).join(';')};
  GRANT ALL ON shop.* TO app; GRANT PROCESS ON *.* TO monitor; SET GLOBAL max_connections = 40`);

const { diagnosis: settings } = loadConfig(undefined);
const patience = { timeout: 30_000, interval: 500 };

function openSource(type: Engine, user = 'monitor', route: object = {}) {
  const { port, certificate: ca } = servers[type];
  const options = {
    host: 'localhost',
    port,
    ca,
    ...route,
    service: 'shop/db',
    ...(type === 'postgres' && { database: 'shop' }),
  };
  return createEvidenceClient(type, parseStoredConfig({ type, ...options }), {
    readCredential: async () => `${user}:${password}`,
  });
}

async function investigate(type: Engine, user?: string) {
  const reader = { ...createFakeCluster({ fixtures: [] }), evidenceSources: [openSource(type, user)] };
  const before = cluster(databaseClients);
  const path = { cluster: createClusterState(before), firing: [], workloads: databasePath };
  const stored = JSON.stringify(await addPathEvidence({ cluster: reader, settings }, before, path));
  expect(stored).not.toContain('4111-1111');
  const state = createClusterState(ClusterStateRecord.parse(JSON.parse(stored)));
  const found = findContention(state, databasePath).map(
    ({ type, holder, evidence }) =>
      `${type} of ${holder?.metadata.name}: ${evidence.map(({ message }) => message).join('; ')}`,
  );
  const gaps = listDatabaseGaps(state, databasePath).filter(({ source }) => source === 'database shop/db');
  return [...found, ...gaps.map(({ reason }) => reason)].join('\n');
}

/** Connects from the address of a workload's pod, until the test ends. */
async function openSession(type: Engine, workload: keyof typeof addresses) {
  const { host, port, database } = servers[type];
  const route = { host, port, localAddress: addresses[workload] };
  const socket = type === 'mysql' ? connect(route) : new Socket();
  const close = () => void socket.destroy();
  onTestFinished(close);
  const account = { user: 'app', password, database };
  if (type === 'mysql') {
    const connection = await mysql.createConnection({ ...account, stream: socket, multipleStatements: true });
    connection.on('error', () => undefined);
    return { close, run: (text: string) => connection.query(text).catch(() => undefined) };
  }
  const open = socket.connect.bind(socket);
  socket.connect = () => open(route);
  const client = new pg.Client({ ...account, stream: () => socket }).on('error', () => undefined);
  await client.connect();
  return { close, run: (text: string) => client.query(text).catch(() => undefined) };
}

/** Reads a server through a proxy that holds back the first request with some text, as an overloaded server would. */
async function readSlowly(type: Engine, text: string, delayMs: number, seconds: number) {
  const proxy = createServer((client) => {
    const server = connect(servers[type].port, servers[type].host);
    server.on('error', () => client.destroy()).pipe(client);
    client.on('error', () => undefined).on('close', () => server.destroy());
    let isHeld = false;
    client.on('data', (data) => {
      if (isHeld || !data.includes(text)) return void server.write(data);
      isHeld = true;
      setTimeout(() => server.write(data), delayMs).unref();
    });
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void proxy.close());
  const route = { host: '127.0.0.1', port: (proxy.address() as AddressInfo).port, tls: 'disable', ca: undefined };
  return openSource(type, 'monitor', route).readDatabase?.({ budget: { calls: 1, bytes: 1e6, seconds } });
}

test('a statement that PostgreSQL cancels does not keep the later ones from running', async () => {
  const { host, port, database, username: user, password } = postgres;
  const owner = new pg.Client({ host, port, database, user, password });
  await owner.connect();
  onTestFinished(() => owner.end());
  // The lock is on the view alone, which only the statement for limits uses.
  await owner.query('BEGIN; ALTER VIEW pg_catalog.pg_roles OWNER TO monitor');
  expect(await openSource('postgres').readDatabase?.({ budget: { calls: 1, bytes: 1e6, seconds: 15 } })).toMatchObject({
    sessions: [{ state: 'idle in transaction' }],
    unread: ['connection limits (timed out)'],
    readOnly: false,
  });
});

describe.each([
  {
    type: 'postgres',
    grant: 'GRANT pg_read_all_stats TO ungranted',
    lock: 'BEGIN; LOCK orders',
    configure: {
      apply: 'ALTER DATABASE shop SET default_transaction_read_only = on',
      undo: 'BEGIN READ WRITE; ALTER DATABASE shop RESET ALL; COMMIT',
      shown: 'default_transaction_read_only=on',
    },
    wait: /a lock held by .*AccessShareLock on public.orders in shop\/db/,
  },
  {
    type: 'mysql',
    grant: 'GRANT PROCESS ON *.* TO ungranted',
    lock: 'LOCK TABLES orders WRITE',
    configure: { apply: 'SET GLOBAL read_only = ON', undo: 'SET GLOBAL read_only = OFF', shown: 'read_only=ON' },
    wait: /a lock probably held by .*table metadata lock in shop\/db/,
  },
] as const)('$type', ({ type, grant, lock, wait, configure }) => {
  test('finds nothing on a quiet server, and names a missing grant', async () => {
    const sample = { namespace: 'shop', at: collectedAt, budget: { calls: 1, bytes: 1e6, seconds: 15 } };
    expect(await openSource(type).test?.(sample)).toEqual([expect.stringMatching(/^sessions: 0/)]);
    expect(await investigate(type)).toBe('');
    await expect(openSource(type, 'ungranted').test?.(sample)).rejects.toMatchObject({ hint: `Run: ${grant}` });
    expect(await investigate(type, 'ungranted')).toContain(grant);
  });

  test('reads the settings, and whether the server is read-only', async () => {
    const read = () => openSource(type).readDatabase?.({ budget: { calls: 1, bytes: 1e6, seconds: 15 } });
    expect(await read()).toMatchObject({ readOnly: false });
    onTestFinished(async () => void (await servers[type].sql(configure.undo)));
    await servers[type].sql(configure.apply);
    const expected = {
      readOnly: expect.stringContaining('read_only'),
      settings: expect.arrayContaining([configure.shown]),
    };
    expect(await read()).toMatchObject(expected);
  });

  test('waits for a slow server, and keeps its clients if a later statement does not end in time', async () => {
    await openSession(type, 'report');
    const clients = expect.arrayContaining([expect.objectContaining({ address: addresses.report })]);
    const [sessions, settings] = ['connectedSeconds', 'read_only'];
    const [slow, partial] = await Promise.all([
      readSlowly(type, sessions, 6000, 30),
      readSlowly(type, settings, 60_000, 5),
      expect(readSlowly(type, sessions, 60_000, 5)).rejects.toThrow(
        'accepted a connection, but did not list its sessions within 5 s',
      ),
      expect(readSlowly(type, 'monitor', 60_000, 5)).rejects.toThrow('did not accept a connection within 5 s'),
    ]);
    expect(slow).toMatchObject({ clients, slowSeconds: expect.any(Number), readOnly: false });
    expect(partial).toMatchObject({ clients, unread: ['settings (timed out)'] });
  });

  test('says that a server refuses connections', () =>
    expect(
      openSource(type, 'monitor', { port: 1 }).readDatabase?.({ budget: { calls: 1, bytes: 1e6, seconds: 15 } }),
    ).rejects.toThrow('the server refuses connections'));

  test('follows a chain of row locks to its head', async () => {
    const update = (id: number) => `UPDATE orders SET card = '4111-1111' WHERE id = ${id}`;
    await (await openSession(type, 'report')).run(`BEGIN; ${update(1)}`);
    const middle = await openSession(type, 'web');
    await middle.run(`BEGIN; ${update(2)}`);
    void middle.run(update(1));
    void (await openSession(type, 'web')).run(update(2));
    await expect
      .poll(() => investigate(type), patience)
      .toMatch(
        /^lock of report: 2 sessions wait .* job\/shop\/report .* idle in transaction.* deployment\/shop\/web have waited .* a row/,
      );
  });

  test('finds the holder of a table lock', async () => {
    await (await openSession(type, 'report')).run(lock);
    void (await openSession(type, 'web')).run('SELECT * FROM orders');
    await expect.poll(() => investigate(type), patience).toMatch(new RegExp(`^lock of report: .*${wait.source}`));
  });

  test('reports a refused connection, and the client that has the connections', async () => {
    const first = await openSession(type, 'report');
    async function fillAndInvestigate() {
      while (await openSession(type, 'report').catch(() => undefined));
      return investigate(type);
    }
    // The sessions of earlier tests may still be ending.
    await expect
      .poll(fillAndInvestigate, patience)
      .toMatch(/^connections of undefined: shop\/db has no free connection/);
    first.close();
    await expect
      .poll(() => investigate(type), patience)
      .toMatch(/^connections of report: In shop\/db, (\d+) of \1 connections are in use, and job\/shop\/report holds/);
  });
});
