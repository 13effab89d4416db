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
      .slice(0, 4)
      .map(({ message }) => message)
      .join('\n'),
    fixes: findings.flatMap(({ object: subject, actions }) =>
      actions.flatMap(({ id, executable, target = subject }) => (executable ? `${id} ${target.name}` : [])),
    ),
    options: findings.flatMap(({ actions }) =>
      actions.flatMap(({ id, onRequest, target }) => (onRequest && target ? `${id} ${target.name}` : [])),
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
    expect(
      await investigate({ front: front(toOrders), orders: orders(toDatabase, error), db: database }),
    ).toMatchObject({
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
    ['a status', javaTrace('shop.HttpException: server returned 503'), 'orders is failing for an unknown reason'],
    [
      'a timeout',
      javaTrace('java.net.SocketTimeoutException: Read timed out'),
      'orders is failing for an unknown reason',
    ],
    [
      'a certificate',
      'ERROR pay: x509: certificate has expired',
      'The TLS certificate of a dependency is refused: expired',
    ],
  ] as const)('%s without a host shows the only address that fits, but does not blame it', async ([, error, title]) => {
    const app = orders({ ...toDatabase, GATEWAY: 'https://api.psp.example/v1' }, error);
    expect(await investigate({ front: front(toOrders), orders: app, db: database })).toMatchObject({
      title,
      evidence: expect.stringContaining('api.psp.example'),
      fixes: [],
    });
  });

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
    expect(result.title).toBe('The TLS certificate of a dependency is refused: expired');
    expect(result.evidence).toContain('points to pooler');
  });
});

describe('a refused login', () => {
  test.for([
    'ERROR pq: password authentication failed for user "shop"',
    'ERROR pq: FATAL: role "shop" is not permitted to log in',
  ])('is quoted, and a restart is only an option: %s', async (error) => {
    const apps = { front: front(toOrders), orders: orders(toDatabase, error, { secret: 'db-auth' }), db: database };
    expect(await investigate(apps)).toMatchObject({
      title: expect.not.stringContaining('password'),
      evidence: expect.stringContaining(error),
      fixes: [],
      options: expect.arrayContaining(['workload.restart orders']),
    });
  });

  test('shows when each side has read its Secret', async () => {
    const refusal = 'ERROR redis: WRONGPASS invalid username-password pair';
    const result = await investigate({
      front: front(toOrders),
      orders: orders({ CACHE: 'redis://cache:6379' }, refusal, { secret: 'cache-auth' }),
      cache: { port: 6379, secret: 'cache-auth', startedAgo: onset },
    });
    expect(result.evidence?.match(/read Secret cache-auth when it started/g)).toHaveLength(2);
    expect(result.options).toEqual(['workload.restart orders', 'workload.restart cache']);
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

  test('is shown if it uses the database that requests wait for, and can be suspended', async () => {
    expect(await run(job(onset + 5))).toMatchObject({
      title: 'Calls from orders to db fail',
      evidence: expect.stringMatching(/lock timeout.*is still running, and connects to .*db/s),
      fixes: [],
      options: expect.arrayContaining(['job.suspend backfill']),
    });
  });

  test('can be evicted instead if it is a bare pod', async () => {
    const pods = job(onset + 5).slice(1);
    const bare = pods.map((item) => ({ ...item, metadata: { ...item.metadata, ownerReferences: [] } }));
    expect((await run(bare)).options).toContain('pod.evict backfill-x7k2p');
  });

  test.for([
    ['started long before', job(5000)],
    ['started afterwards', job(30)],
    ['uses something else', job(onset + 5, {})],
  ] as const)('is not offered if it %s', async ([, objects]) => {
    expect((await run(objects)).options).not.toContain('job.suspend backfill');
  });
});

describe('what is only seen around a failure is shown, and its remedy is an option', () => {
  const timeout = 'ERROR Get "http://orders:8080/pay": context deadline exceeded';
  const stopped = [earlier('INFO order stored')];
  const busy = [earlier(access(200)), lately(access(200), 2), lately(access(504), 0.5), lately(timeout, 0.5)];
  const toQueue = { BROKER: 'amqp://broker:5672' };
  const producer = front(toQueue, earlier('INFO GET /render 200'), lately('ERROR GET /render 500: no result'));

  test.for<[string, Record<string, App>, RegExp, string]>([
    [
      'more requests',
      { front: front(toOrders, ...busy), orders: { port: 8080, log: [always('INFO order stored')] } },
      /requests rose to 1\d\d a minute, from 15/,
      'workload.scale orders',
    ],
    [
      'a server that has stopped logging',
      { front: front(toOrders, earlier(access(200)), lately(timeout)), orders: { port: 8080, log: stopped } },
      /deadline exceeded.*stopped logging/s,
      'workload.restart orders',
    ],
    [
      'a consumer that has stopped logging',
      { front: producer, broker: { port: 5672 }, renderer: { env: toQueue, log: stopped } },
      /stopped logging/,
      'workload.restart renderer',
    ],
    [
      'a source that has stopped logging',
      { front: { ...front({}, earlier(access(200))), successPercent: 10 } },
      /success rate fell.*stopped logging/s,
      'workload.restart front',
    ],
  ])('%s', async ([, apps, evidence, option]) => {
    expect(await investigate(apps)).toMatchObject({
      evidence: expect.stringMatching(evidence),
      fixes: [],
      options: expect.arrayContaining([option]),
    });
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
