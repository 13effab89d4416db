import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import { writeSnapshot } from '../../../../src/adapters/snapshot/writer.ts';
import { ClusterStateRecord } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { DatabaseIdentity, DatabaseRead, DatabaseSession } from '../../../../src/contracts/diagnosis/databases.ts';
import type { Project } from '../../../../src/contracts/tenancy/project.ts';
import { extractAlertContext } from '../../../../src/core/alerts/labels.ts';
import { collectForAlerts } from '../../../../src/core/diagnosis/on-demand.ts';
import { findContention } from '../../../../src/core/evidence/databases/contention.ts';
import { listDatabaseGaps } from '../../../../src/core/evidence/databases/servers.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { collectInitialObservations } from '../../../../src/core/llm/investigation/context.ts';
import { createEvidenceRedactor } from '../../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { loadConfig } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { formatDatabase } from '../../../../src/views/diagnosis/databases.ts';
import { activity, addresses, databaseClients, databasePath } from '../../../support/builders/databases.ts';
import { app, cluster } from '../../../support/builders/network.ts';
import { collectedAt as at } from '../../../support/builders/objects.ts';
import { openReads } from '../../../support/llm/reads-fixture.ts';
import { createFakeCluster } from '../diagnosis/scenarios/fake-cluster.ts';

type Client = keyof typeof addresses;
const db = { engine: 'postgres', host: '10.0.0.1', service: { namespace: 'shop', name: 'db' } } as const;
const toState = (...databases: DatabaseRead[]) => createClusterState({ ...cluster(databaseClients), databases });
const find = (result: DatabaseRead['result']) => findContention(toState({ ...db, result }), databasePath);

const session = (
  id: number,
  client: Client,
  seconds: number,
  rest: Partial<DatabaseSession> = {},
): DatabaseSession => ({ id, address: addresses[client], state: 'active', seconds, ...rest });
const waiter = (id: number, client: Client, seconds: number, ...blockedBy: number[]) =>
  session(id, client, seconds, { wait: { lock: 'a row lock', seconds, blockedBy } });
const chain = activity([
  session(1, 'report', 240, { statement: 'LOCK orders' }),
  waiter(2, 'web', 90, 1),
  waiter(3, 'web', 8, 2),
]);

test('names the head of a lock queue and its waiters', () => {
  const [contention] = find(chain);
  expect(contention).toMatchObject({
    type: 'lock',
    database: { name: 'shop/db', workload: { metadata: { name: 'db' } } },
    holder: { kind: 'Job' },
  });
  expect(contention?.evidence.slice(0, 2).map(({ message }) => message)).toEqual([
    '2 sessions wait for a lock held by session 1 of job/shop/report, active for 4 min: LOCK orders',
    '2 sessions of deployment/shop/web have waited up to 1 min 30 s for a row lock in shop/db',
  ]);
});

test('does not name a pooler as the holder of a lock', () => {
  const [contention] = find(activity([session(1, 'pooler', 60), waiter(2, 'web', 9, 1)]));
  expect(contention?.evidence[0]?.message).toContain('held by session 1 of a client behind deployment/shop/pooler');
});

const usage = (limit: object, counts: Partial<Record<Client, number>>) =>
  activity([], {
    limits: [{ max: 100, used: Object.values(counts).reduce((a, b) => a + b), ...limit }],
    clients: Object.entries(counts).map(([name, connections]) => ({
      address: addresses[name as Client],
      user: 'a',
      connections,
      idle: 0,
      seconds: 60,
    })),
  });
const idle = { state: 'idle' } as const;

test.each<[string, DatabaseRead['result'], string[]]>([
  ['a short wait', activity([session(1, 'report', 2), waiter(2, 'web', 1, 1)]), []],
  [
    'a short wait for an old transaction',
    activity([session(1, 'report', 60), waiter(2, 'web', 1, 1)]),
    ['lock report'],
  ],
  ['a wait off the path', activity([session(1, 'web', 60), waiter(2, 'report', 50, 1)]), []],
  ['a lock behind a pooler', activity([session(1, 'pooler', 60), waiter(2, 'pooler', 9, 1)]), ['lock unknown']],
  ['a deadlock', activity([waiter(1, 'report', 9, 2), waiter(2, 'web', 9, 1)]), ['lock unknown']],
  [
    'one possible holder',
    activity([session(1, 'report', 60, idle), session(2, 'web', 99, idle), waiter(3, 'web', 9)]),
    ['lock report (inferred)'],
  ],
  [
    'two possible holders',
    activity([session(1, 'report', 60), session(2, 'pooler', 99, idle), waiter(3, 'web', 9)]),
    ['lock unknown'],
  ],
  ['a well used server', usage({}, { web: 85 }), []],
  ['a client with most connections', usage({}, { report: 80, web: 19 }), ['connections report']],
  ['evenly used connections', usage({}, { report: 40, web: 30, pooler: 30 }), ['connections unknown']],
  ['the limit of a shared user', usage({ user: 'a', max: 10 }, { report: 9, web: 1 }), ['connections report']],
  ["the limit of another application's user", usage({ user: 'a', max: 10 }, { report: 10 }), []],
  ['a refused connection', { is: 'full', message: 'too many clients' }, ['connections unknown']],
])('judges %s', (_, result, expected) => {
  const found = find(result).map(
    ({ type, holder, isHolderInferred }) =>
      `${type} ${holder?.metadata.name ?? 'unknown'}${isHolderInferred ? ' (inferred)' : ''}`,
  );
  expect(found).toEqual(expected);
});

test('lists failed sources and unread servers as gaps, but not a pooler', () => {
  const list = (...reads: DatabaseRead[]) =>
    listDatabaseGaps(toState(...reads), databasePath).map(({ reason }) => reason);
  expect(list()).toEqual([
    expect.stringMatching(/who blocks whom.*type mysql with host=old.rds.example.com/),
    expect.stringContaining('type postgres with service=shop/db'),
  ]);
  const failed = { is: 'unknown', cause: 'source_failed', reason: 'source a failed: no answer.' } as const;
  expect(list({ ...db, result: chain }, { engine: 'mysql', host: 'old.rds.example.com', result: failed })).toEqual([
    expect.stringMatching(/^source a failed: no answer\. .*who blocks whom/),
  ]);
});

test('a snapshot keeps its databases, and an alert shows a model only those on its path', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const databases = [db, { engine: 'mysql', host: 'other.example.com' } as const].map((item) => ({
    ...item,
    result: chain,
  }));
  const { cluster: empty } = await loadSnapshot(folder);
  await writeSnapshot({ ...empty, ...createFakeCluster({ fixtures: databaseClients }) }, folder, {
    at,
    databases,
    redactor: createEvidenceRedactor(),
  });
  const { diagnosis: settings } = loadConfig(undefined);
  const labels = { namespace: 'shop', deployment: 'web' };
  const alert = {
    source: 'manual',
    senderId: 'a',
    status: 'firing',
    title: 'a',
    labels,
    isResolved: false,
    ...extractAlertContext(labels),
  } as const;
  const options = {
    cluster: (await loadSnapshot(folder)).cluster,
    source: 'test',
    at,
    scope: { namespace: 'shop' },
    settings,
  };
  const clusterState = ClusterStateRecord.parse(await collectForAlerts(options, [alert]));
  expect(clusterState.databases).toEqual([databases[0]]);

  const { context } = await openReads({ cluster: options.cluster, at });
  const overview = await collectInitialObservations({ ...context, subject: { ...context.subject, clusterState } }, {});
  expect(overview.find(({ from }) => from === 'database shop/db')?.text).toContain(
    'job/shop/report, active for 4 min: LOCK orders',
  );
});

test('the first request says how to run a statement, without the value of a password', async () => {
  const env = { POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'plain', PGDATA: '/data' };
  const server = app('db', { env, container: { image: 'postgres:18' } });
  const others = databaseClients.filter(({ kind, metadata }) => kind === 'Service' || !metadata.name.startsWith('db'));
  const { context, getOverview } = await openReads({
    cluster: createFakeCluster({ fixtures: [...others, ...server] }) as Cluster,
    at,
  });
  context.subject.clusterState.databases = [{ ...db, result: activity([]) }];
  expect((await getOverview())['database shop/db']).toMatch(
    /Run SQL with psql in pod db-\S+, container app, which sets POSTGRES_USER=shop, \$POSTGRES_PASSWORD$/m,
  );
});

describe('the catalog of a database', () => {
  const external = { engine: 'mysql', host: 'old.rds.example.com' } as const;
  const entry = (type: 'grants' | 'trigger', name: string, count = 1) => ({
    type,
    count,
    entries: Array.from({ length: Math.min(count, 5) }, () => ({ name, definition: 'SET a = 1; '.repeat(99) })),
  });
  const catalog = { sections: [entry('trigger', 'audit', 40), entry('grants', 'invoices')] };

  /** Opens the reads of an incident. The rules have read only the external database. */
  async function open(identity: DatabaseIdentity, options: Partial<Parameters<typeof openReads>[0]> = {}, rest = {}) {
    const source: EvidenceClient = {
      name: 'orders',
      type: identity.engine,
      database: identity,
      readDatabase: async () => activity([]),
      readCatalog: async () => catalog,
      queryCatalog: async () => ({ is: 'rows', columns: [{ name: 'a' }], rows: [['a row']], isCut: false }),
      ...rest,
    };
    const reader = createFakeCluster({ fixtures: databaseClients }) as Cluster;
    const { context, run, getOverview } = await openReads({ cluster: reader, at, sources: [source], ...options });
    if (identity === external)
      context.subject.clusterState.databases = [{ ...external, result: activity([]), catalog }];
    const overview = (await getOverview())[`database ${formatDatabase(identity)}`] ?? '';
    return { overview, read: await run('database'), queried: await run('database', { sql: 'SELECT 1' }) };
  }

  test('is in the first request, within its share, and without what a log names if logs are withheld', async () => {
    const { overview } = await open(db);
    expect(overview).toMatch(/Grants on invoices.*\nTrigger audit.*\nNot shown: more triggers \(37\)/s);
    expect(overview.length).toBeLessThan(1400);
    expect(JSON.stringify(await open(db, { sendLogs: false }))).not.toContain('invoices');
  });

  test("is withheld from a project unless the server is known to be the project's", async () => {
    const projects = [{ id: 'shop', scopes: [{ cluster: 'a', namespace: 'shop' }] }] as Project[];
    const ownership = { projects, cluster: 'a', project: 'shop' };
    expect((await open(db, { ownership })).queried).toContain('a row');
    expect((await open(external, { ownership }, { isProjectSource: true })).queried).toContain('a row');
    expect((await open(external, { ownership })).read).toContain('No session waits');
    const foreign = { ...db, service: { namespace: 'payroll', name: 'db' } };
    for (const identity of [external, foreign])
      expect(JSON.stringify(await open(identity, { ownership }))).not.toMatch(/audit|a row/);
  });
});
