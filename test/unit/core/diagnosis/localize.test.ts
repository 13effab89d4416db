import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { addPathEvidence, findRequestPath } from '../../../../src/core/diagnosis/collect/path-evidence.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { suggestFixes } from '../../../../src/core/planning/suggestions.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { loadConfig } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { object } from '../../../support/builders/network.ts';
import { ago, collectedAt, container, owner, pod, running, template } from '../../../support/builders/objects.ts';
import { metricPair } from '../evidence/metrics/fixtures.ts';
import { createFakeCluster } from './scenarios/fake-cluster.ts';
import {
  type Fixture,
  isObject,
  serviceFixture,
  type WorkloadOptions,
  workloadFixtures,
} from './scenarios/fixtures.ts';

const config = loadConfig(undefined);
/** The failure began this many seconds ago, and its alert waited for a minute. */
const onset = 120;

/** A log entry that is repeated every `every` seconds, from `from` to `to` seconds ago. */
interface Repeat {
  text: string;
  from: number;
  to: number;
  every: number;
}
const earlier = (text: string, every = 4, to = onset): Repeat => ({ text, from: to + 200, to, every });
const lately = (text: string, every = 4, from = onset): Repeat => ({ text, from, to: 0, every });
const always = (text: string, every = 4): Repeat => ({ text, from: onset + 200, to: 0, every });

interface App extends Omit<WorkloadOptions, 'logs'> {
  port?: number;
  log?: Repeat[];
  secret?: string;
  startedAgo?: number;
  /** The share of its requests that a metric shows to succeed now. */
  successPercent?: number;
}

const secretVariable = (name: string) => ({ name: 'PASSWORD', valueFrom: { secretKeyRef: { name, key: 'password' } } });

function toFixtures(
  name: string,
  { port, log: _, successPercent: __, secret, startedAgo = 90_000, env = {}, ...options }: App,
): Fixture[] {
  const variables = [
    ...Object.entries(env).map(([key, value]) => ({ name: key, value })),
    ...(secret ? [secretVariable(secret)] : []),
  ];
  const spec = { env: variables, ports: [{ name: 'http', containerPort: port ?? 8080 }] };
  const containerStatuses = [running('app', { state: { running: { startedAt: ago(startedAgo) } } })];
  const fixtures = workloadFixtures(`shop/${name}`, { ...options, container: spec, age: startedAgo })
    .filter(isObject)
    .map((item) =>
      item.kind === 'Pod' ? { ...item, status: { ...(item.status as object), containerStatuses } } : item,
    );
  return [...fixtures, ...(port ? [serviceFixture(`shop/${name}`, port)] : [])];
}

/** Serves logs as the kubelet does: the last lines, or those of a period. */
const serveLogs =
  (apps: Record<string, App>): Cluster['logs'] =>
  async ({ pod: name, lines, period }) =>
    (apps[name.split('-')[0] ?? '']?.log ?? [])
      .flatMap(({ text, from, to, every }) =>
        Array.from({ length: Math.ceil((from - to) / every) }, (_, index) => ({ age: from - index * every, text })),
      )
      .filter(({ age }) => age <= (period?.sinceSeconds ?? age) && age > (period?.untilSeconds ?? 0))
      .sort((a, b) => b.age - a.age)
      .flatMap(({ age, text }) =>
        text.split('\n').map((line) => `${addSeconds(collectedAt, -age).replace('Z', '000000Z')} ${line}\n`),
      )
      .slice(-lines)
      .join('');

/** Diagnoses an alert on the Service `front`. */
async function investigate(apps: Record<string, App>, others: KubeObject[] = [], alertedAgo = onset - 60) {
  const fixtures = [...Object.entries(apps).flatMap(([name, app]) => toFixtures(name, app)), ...others];
  const metrics = Object.entries(apps).flatMap(([service, { successPercent }]) =>
    successPercent === undefined ? [] : metricPair('request_success_percent', { service }, 100, successPercent),
  );
  const options = {
    cluster: { ...createFakeCluster({ fixtures, signals: { metrics } }), logs: serveLogs(apps) },
    settings: config.diagnosis,
  };
  const resource = { kind: 'Service', namespace: 'shop', name: 'front' };
  const alerts = [{ resource, severity: 'low' as const, startedAt: addSeconds(collectedAt, -alertedAgo) }];
  const first = await collectClusterState({
    ...options,
    source: 'test',
    at: collectedAt,
    scope: { namespace: 'shop' },
  });
  const path = findRequestPath(first, { alerts });
  const record = path ? await addPathEvidence(options, first, path) : first;
  const { findings } = suggestFixes(diagnose(record, { alerts }), record, config.guardrails);
  return {
    title: findings[0]?.cause.title,
    evidence: findings[0]?.evidence
      .slice(0, 3)
      .map(({ message }) => message)
      .join('\n'),
    fixes: findings.flatMap(({ object: subject, actions }) =>
      actions.flatMap(({ id, executable, target = subject }) => (executable ? `${id} ${target.name}` : [])),
    ),
  };
}

const access = (status: number, path = '/pay') => `10.0.0.1 - - "GET ${path} HTTP/1.1" ${status} 12`;
const front = (env: Record<string, string>, ...log: Repeat[]): App => ({
  port: 80,
  env,
  log: log.length > 0 ? log : [earlier(access(200)), lately(access(500))],
});
const toOrders = { ORDERS_URL: 'http://orders:8080' };
const javaTrace = (cause: string) =>
  `ERROR o.a.c.DispatcherServlet : request processing failed\njava.lang.IllegalStateException: failed\n\tat shop.Orders.pay(Orders.java:41)\nCaused by: ${cause}\n\tat shop.Client.send(Client.java:9)\n\t... 12 more`.replace(
    /^/,
    '2026-03-03 10:00:00 ',
  );
const orders = (env: Record<string, string>, error: string, more: App = {}): App => ({
  port: 8080,
  env,
  log: [earlier('INFO order stored'), lately(error)],
  ...more,
});
const toDatabase = { DATABASE_URL: 'postgres://db:5432/shop' };
const database: App = { port: 5432 };
const bug = javaTrace('java.lang.NullPointerException: coupon is null');

describe('what the errors say', () => {
  test('the exception of the innermost workload is quoted, and not the access line of the alerting one', async () => {
    const error = javaTrace('java.lang.ArithmeticException: Rounding necessary');
    expect(await investigate({ front: front(toOrders), orders: orders(toDatabase, error), db: database })).toEqual({
      title: 'orders is failing for an unknown reason',
      evidence: expect.stringContaining('ArithmeticException: Rounding necessary'),
      fixes: [],
    });
  });

  test.for([
    [
      '.NET',
      'fail: Middleware[1]\n      An unhandled exception has occurred.\n      System.FormatException: ledger is sealed\n         at Shop.Pay()',
    ],
    [
      'Rails',
      'F, [2026-03-03T10:00:00 #1] FATAL -- : [abc-123]\n[abc-123] NoMethodError (ledger is sealed):\n[abc-123] app/order.rb:41',
    ],
    [
      'Python',
      'Traceback (most recent call last):\n  File "pay.py", line 4\n    pay()\nshop.Refused: FATAL:  ledger is sealed',
    ],
    [
      'a long JSON line',
      JSON.stringify({ 'log.level': 'ERROR', logger: 'shop.'.repeat(70), message: 'ledger is sealed' }),
    ],
  ] as const)('the message of %s is quoted', async ([, error]) => {
    expect((await investigate({ front: front(toOrders), orders: orders({}, error) })).evidence).toContain(
      'ledger is sealed',
    );
  });

  test.for([
    [
      'an exhausted pool',
      javaTrace('java.sql.SQLTransientConnectionException: Connection is not available, request timed out'),
    ],
    [
      'a frame that mentions a timeout',
      'TypeError: id is undefined\n    at pay (/app/pay.js:4:1)\n    at listOnTimeout (node:internal/timers:573:17)',
    ],
    ['a word of its name', 'ERROR api: nil pointer dereference'],
    ['a rejected request', 'ERROR POST https://api.psp.example/v1/charges: 400 Bad Request'],
  ] as const)('an external dependency is not blamed for %s', async ([, error]) => {
    const app = orders({ ...toDatabase, GATEWAY: 'https://api.psp.example/v1' }, error);
    expect((await investigate({ front: front(toOrders), orders: app, db: database })).title).toMatch(
      /^(orders is failing for an unknown reason|Calls from orders)/,
    );
  });

  test.for([
    ['ERROR body is too large, request: "POST /orders/7 HTTP/1.1"', 'front is failing for an unknown reason'],
    ['ERROR GET /v1/order?page=2: template is missing', 'front is failing for an unknown reason'],
    ['ERROR client: GET /orders/7 returned 401 Unauthorized', 'Calls from front to orders fail'],
    ['ERROR GET /orders/7: connection reset by peer', 'Calls from front to orders fail'],
  ] as const)('the path of a request names a dependency only for a failed call: %s', async ([error, title]) => {
    const caller = front(toOrders, earlier('INFO served'), lately(error));
    const callee = { port: 8080, log: [always('INFO order stored')] };
    expect((await investigate({ front: caller, orders: callee })).title).toBe(title);
  });

  test('of two dependencies with new errors, the one that logs more is followed', async () => {
    const db = { ...database, log: [earlier('LOG: checkpoint'), lately('ERROR: duplicate key value', 25)] };
    const result = await investigate({ front: front({ ...toDatabase, ...toOrders }), db, orders: orders({}, bug) });
    expect(result.title).toBe('orders is failing for an unknown reason');
  });

  test('an error that began before the log window is still shown', async () => {
    const app = { port: 8080, log: [lately('level=error msg="ledger is sealed"', 0.5, 1500)] };
    const result = await investigate({ front: front(toOrders, lately(access(500), 0.5, 1500)), orders: app }, [], 600);
    expect(result.evidence).toContain('ledger is sealed');
  });

  test('an error that was always there is no cause', async () => {
    const noisy = { ...database, log: [always('ERROR:  duplicate key value violates unique constraint "carts_pkey"')] };
    const result = await investigate({
      front: front(toOrders),
      orders: orders(toDatabase, 'ERROR out of coupons'),
      db: noisy,
    });
    expect(result.title).toBe('orders is failing for an unknown reason');
  });

  test.for([
    [
      'a status',
      javaTrace('shop.HttpException: server returned 503'),
      'An external dependency, probably api.psp.example, is failing',
    ],
    [
      'a timeout',
      javaTrace('java.net.SocketTimeoutException: Read timed out'),
      'An external dependency, probably api.psp.example, does not answer in time',
    ],
    [
      'a certificate',
      'ERROR pay: x509: certificate has expired',
      'The TLS certificate of a dependency, probably api.psp.example, is refused: expired',
    ],
  ] as const)(
    '%s without a host is laid on the only address that fits, and nothing is planned',
    async ([, error, title]) => {
      const app = orders({ ...toDatabase, GATEWAY: 'https://api.psp.example/v1' }, error);
      expect(await investigate({ front: front(toOrders), orders: app, db: database })).toMatchObject({
        title,
        fixes: [],
      });
    },
  );

  test('no address is named if two fit', async () => {
    const env = { GATEWAY: 'https://api.psp.example', MAILER: 'https://api.mail.example' };
    const app = orders(env, javaTrace('java.net.SocketTimeoutException: Read timed out'));
    expect((await investigate({ front: front(toOrders), orders: app })).title).toBe(
      'orders is failing for an unknown reason',
    );
  });

  test('the expired certificate of a pooler is named, although its address shows no TLS', async () => {
    const app = orders({ DB_HOST: 'pooler' }, 'ERROR search: x509: certificate has expired or is not yet valid');
    const result = await investigate({ front: front(toOrders), orders: app, pooler: { port: 6432 } });
    expect(result.title).toBe('The TLS certificate of a dependency, probably pooler, is refused: expired');
  });
});

describe('a refused password', () => {
  const refusal = 'ERROR redis: WRONGPASS invalid username-password pair';
  const run = (client: App, server: App) =>
    investigate({
      front: front(toOrders),
      orders: orders({ CACHE: 'redis://cache:6379' }, refusal, { secret: 'cache-auth', ...client }),
      cache: { port: 6379, secret: 'cache-auth', ...server },
    });

  test('the client is restarted if only the server has read the Secret since', async () => {
    expect(await run({}, { startedAgo: onset })).toMatchObject({
      title: 'cache refuses the password that orders read from Secret cache-auth',
      fixes: ['workload.restart orders'],
    });
  });

  test('another client is restarted if only the server still logs refusals', async () => {
    const env = { DATABASE_URL: 'postgres://db:5432/shop' };
    const log = [
      always('LOG: checkpoint complete', 30),
      lately('FATAL: password authentication failed for user "shop"'),
    ];
    const { fixes } = await investigate({
      front: { ...front(env, lately(access(500), 4, 30)), secret: 'db-auth', startedAgo: 40 },
      mailer: { env, secret: 'db-auth' },
      db: {
        ...database,
        log,
        secret: 'db-auth',
        spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }] },
      },
    });
    expect(fixes).toEqual(['workload.restart mailer']);
  });

  test('the server is restarted if only the client has', async () => {
    expect((await run({ startedAgo: onset, log: [lately(refusal)] }, {})).fixes).toEqual(['workload.restart cache']);
  });

  test('nothing is restarted if both have', async () => {
    expect((await run({ startedAgo: onset, log: [lately(refusal)] }, { startedAgo: onset })).fixes).toEqual([]);
  });

  test.for([
    ['for a user', { LDAP_URL: 'ldap://db:389' }, 'ERROR login: [LDAP: error code 49 - Invalid Credentials]'],
    ['for its origin', toDatabase, 'ERROR pq: no pg_hba.conf entry for host "10.1.0.13", user "shop", database "shop"'],
  ] as const)('nothing is restarted for a login that is refused %s', async ([, env, error]) => {
    const db = { port: 'LDAP_URL' in env ? 389 : 5432 };
    const result = await investigate({ front: front(toOrders), orders: orders(env, error, { secret: 'auth' }), db });
    expect(result.fixes).toEqual([]);
  });

  test.for([
    ['10.1.0.12', ['workload.restart front']],
    ['203.0.113.9', []],
  ] as const)('if only the server logs it, the client at %s gets %j', async ([address, fixes]) => {
    const log = [lately(`[Warning] Access denied for user 'shop'@'${address}' (using password: YES)`)];
    const result = await investigate({
      front: { ...front({ DB_HOST: 'db' }), secret: 'db-auth' },
      db: { port: 3306, log },
    });
    expect(result).toMatchObject({ evidence: expect.stringContaining('Access denied'), fixes });
  });
});

describe('a Job that has just started', () => {
  function job(startedAgo: number, env: Record<string, string> = toDatabase): KubeObject[] {
    const containers = [container({ env: Object.entries(env).map(([name, value]) => ({ name, value })), ports: [] })];
    const spec = { template: template('backfill', containers, { restartPolicy: 'Never' }) };
    const { uid } = owner('Job', 'backfill') as { uid: string };
    const metadata = { creationTimestamp: ago(startedAgo) };
    const statuses = [running('app', { state: { running: { startedAt: ago(startedAgo) } } })];
    return [
      object('Job', 'backfill', { metadata: { ...metadata, uid }, spec, status: { active: 1 } }),
      pod('backfill-x7k2p', { owner: owner('Job', 'backfill'), containers, statuses, ready: true, metadata }),
    ];
  }
  const run = (objects: KubeObject[], error = 'ERROR pq: canceling statement due to lock timeout') =>
    investigate({ front: front(toOrders), orders: orders(toDatabase, error), db: database }, objects);

  test('is suspended if it uses the database that requests wait for', async () => {
    expect(await run(job(onset + 5))).toMatchObject({
      title: 'Job backfill is probably holding up db',
      fixes: ['job.suspend backfill'],
    });
  });

  test('is evicted instead if it is a bare pod', async () => {
    const pods = job(onset + 5).slice(1);
    const bare = pods.map((item) => ({ ...item, metadata: { ...item.metadata, ownerReferences: [] } }));
    expect((await run(bare)).fixes).toEqual(['pod.evict backfill-x7k2p']);
  });

  test.for([
    ['started long before', () => run(job(5000))],
    ['started afterwards', () => run(job(30))],
    ['uses something else', () => run(job(onset + 5, {}))],
    ['runs beside a bug', () => run(job(onset + 5), bug)],
    ['cannot cause the error', () => run(job(onset + 5), 'ERROR pq: relation "carts" does not exist')],
  ] as const)('is left alone if it %s, and the database is not restarted', async ([, start]) => {
    expect((await start()).fixes).toEqual([]);
  });
});

describe('demand and capacity', () => {
  const timeout = 'ERROR Get "http://orders:8080/pay": context deadline exceeded';
  const busy = [earlier(access(200)), lately(access(200), 2), lately(access(504), 0.5), lately(timeout, 0.5)];
  const working: App = { port: 8080, env: toDatabase, log: [always('INFO order stored')] };

  test('more requests get more replicas, although the last lines of the log are all from after the onset', async () => {
    const log = busy.map((item) => (item.to === 0 ? item : { ...item, from: 2400 }));
    expect(await investigate({ front: front(toOrders, ...log), orders: working, db: database })).toEqual({
      title: 'orders gets more requests than it can serve',
      evidence: expect.stringMatching(/requests rose to 1\d\d a minute, 15 before/),
      fixes: ['workload.scale orders'],
    });
  });

  test('retries against a silent server are no demand', async () => {
    const log = [earlier(access(200)), lately(access(504), 1.4), lately(timeout, 1.4)];
    const result = await investigate({
      front: front(toOrders, ...log),
      orders: { port: 8080, log: [earlier('INFO order stored')] },
    });
    expect(result.fixes).toEqual(['workload.restart orders']);
  });

  test('a workload that waits for an unknown server gets no more replicas', async () => {
    const log = busy.map((item) => (item.to === 0 ? item : { ...item, from: 2400 }));
    const waiting = orders(toDatabase, 'ERROR canceling statement due to statement timeout');
    expect((await investigate({ front: front(toOrders, ...log), orders: waiting, db: database })).fixes).toEqual([]);
  });

  const toQueue = { BROKER: 'amqp://broker:5672' };
  const producer = front(
    toQueue,
    earlier('INFO GET /render 200'),
    lately('ERROR GET /render 500: no result after 30 s'),
  );
  const run = (...log: Repeat[]) =>
    investigate({ front: producer, broker: { port: 5672 }, renderer: { env: toQueue, log } });

  test('a consumer that works harder and falls behind gets more replicas', async () => {
    expect((await run(earlier('INFO rendered page'), lately('INFO rendered page', 1))).fixes).toEqual([
      'workload.scale renderer',
    ]);
  });

  test('a consumer that has stopped is restarted', async () => {
    expect((await run(earlier('INFO rendered page'))).fixes).toEqual(['workload.restart renderer']);
  });

  test.for<[string, Partial<Record<'front' | 'broker' | 'renderer', App>>]>([
    ['its producer throws', { front: front(toQueue, earlier(access(200)), lately(access(500)), lately(bug)) }],
    ['its broker has raised an alarm', { broker: { port: 5672, log: [lately('[warning] memory alarm set', 1000)] } }],
    [
      'it only retries',
      { renderer: { env: toQueue, log: [always('INFO rendered page'), lately('INFO retry in 1s: SMTPError', 1)] } },
    ],
  ])('a consumer is left alone if %s', async ([, apps]) => {
    const renderer = { env: toQueue, log: [earlier('INFO rendered page')] };
    expect((await investigate({ front: producer, broker: { port: 5672 }, renderer, ...apps })).fixes).toEqual([]);
  });

  test('a consumer that works as usual is left alone', async () => {
    expect(await run(always('INFO rendered page'))).toMatchObject({
      title: 'front is failing for an unknown reason',
      fixes: [],
    });
  });
});

describe('a server that has stopped logging', () => {
  const silent = front(toDatabase, earlier(access(200)));

  test('is restarted if its requests fail, and what it may be waiting for is named', async () => {
    expect(await investigate({ front: { ...silent, successPercent: 10 }, db: database })).toEqual({
      title: 'front may be hung',
      evidence: expect.stringMatching(/stopped logging.*may only be waiting for db/s),
      fixes: ['workload.restart front'],
    });
  });

  test('is left alone if it may only get no requests', async () => {
    expect((await investigate({ front: silent, db: database })).fixes).toEqual([]);
  });
});

test('an alert with no errors behind it has no finding', async () => {
  const result = await investigate({ front: front(toOrders, always(access(200))), orders: { port: 8080 } });
  expect(result.title).toBeUndefined();
});

test.each([
  ['is not healthy if it does nothing else', [], false],
  ['is healthy if it does its work as well', [always('INFO job done', 1)], true],
])('a worker that has thrown the same exception since it started %s', async (_, work, isHealthy) => {
  const worker = { log: [always(bug, 20), ...work] };
  const record = await collectClusterState({
    cluster: { ...createFakeCluster({ fixtures: toFixtures('worker', worker) }), logs: serveLogs({ worker }) },
    settings: config.diagnosis,
    source: 'test',
    at: collectedAt,
    scope: { namespace: 'shop' },
  });
  expect(diagnose(record, { namespace: 'shop' }).healthy).toBe(isHealthy);
});
