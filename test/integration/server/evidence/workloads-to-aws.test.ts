// @module-tag slow
import { describe, expect, onTestFinished, test } from 'vitest';
import { buildAppTemplate, type Scenario, scenarios } from '../../../../src/adapters/demo/index.ts';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import type { Container, KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { loadClusterState } from '../../../../src/core/diagnosis/collect/load.ts';
import { incidentPartition, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { account, type FakeAccount, region } from '../../../support/fakes/fake-aws.ts';
import { answerWith, buildFinding, scriptAgent } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { buildNode, describeInstance, startedAt, startGraph } from '../../../support/server/graph.ts';
import { administer, shop } from '../../../support/server/tenancy.ts';
import { propose } from '../../../support/submitted-plans.ts';

const host = `orders.c9akciq32xyz.${region}.rds.amazonaws.com`;
const refused = `FATAL: could not connect to ${host}:5432: connection refused`;
const toEvents = (Message: string) => ({
  Events: { Event: { Message, Date: new Date((startedAt - 200) * 1000).toISOString() } },
});

/** cart crashes since its release of 15 minutes ago, so the cluster alone suggests a rollback. */
function crashing(env: Record<string, string> = {}, container: Partial<Container> = {}, earlierEnv = env): Scenario {
  const [good, bad] = ['registry.example/shop/cart:1.4.2', 'registry.example/shop/cart:1.5.0'];
  const revisions = [
    { secondsAgo: 800_000, template: buildAppTemplate('cart', { ...container, image: good }, earlierEnv) },
    { secondsAgo: 900, template: buildAppTemplate('cart', { ...container, image: bad }, env) },
  ];
  const cart = { name: 'cart', replicas: 2, revisions, requirements: { crashingImages: [bad] } };
  return { ...scenarios['demo-revision'], workloads: [cart] };
}

function createDatabase(fields: object = {}, event = 'Backing up DB instance') {
  const instance = {
    DBInstanceArn: `arn:aws:rds:${region}:${account}:db:orders`,
    DBInstanceStatus: 'available',
    DBInstanceClass: 'db.m6g.large',
    Engine: 'postgres',
    AllocatedStorage: 90,
    Endpoint: { Address: host, Port: 5432 },
    ...fields,
  };
  const operations: FakeAccount['operations'] = {
    DescribeDBInstances: () => ({ DBInstances: { DBInstance: instance } }),
    DescribeEvents: () => toEvents(event),
    ModifyDBInstance: () => Object.assign(instance, { AllocatedStorage: 120, DBInstanceStatus: 'available' }),
  };
  return operations;
}
const stopped = { DBInstanceStatus: 'stopped' };

type Setup = Omit<Parameters<typeof startGraph>[0], 'clusters'> & { log?: string; objects?: KubeObject[] };
const start = ({ log = refused, objects = [], scenario = crashing({ DB_HOST: host }), ...rest }: Setup) =>
  startGraph({ ...rest, scenario, clusters: { demo: { objects, logs: { cart: `starting\n${log}\n` } } } });
async function investigate(setup: Setup) {
  const server = await start(setup);
  await server.sendAlert();
  return { ...(await server.investigate()), server };
}
const inShop = (kind: string, name: string, fields: object): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace: 'shop' },
  ...fields,
});

describe('failing pods', () => {
  test.each<[string, Setup, string]>([
    [
      'a variable, and an error with only an IP address',
      { log: 'panic: dial tcp 10.0.4.9:5432: connect: connection refused' },
      'env DB_HOST',
    ],
    [
      'a ConfigMap',
      {
        scenario: crashing({}, { envFrom: [{ configMapRef: { name: 'cart' } }] }),
        objects: [inShop('ConfigMap', 'cart', { data: { JDBC_URL: `jdbc:postgresql://${host}/orders` } })],
        log: 'org.postgresql.util.PSQLException: ERROR: cannot execute INSERT in a read-only transaction',
      },
      'configmap/shop/cart',
    ],
    [
      'an ExternalName Service',
      {
        scenario: crashing({ DATABASE_URL: 'postgres://db:5432/orders' }),
        objects: [inShop('Service', 'db', { spec: { type: 'ExternalName', externalName: host } })],
        log: 'Error: connect ETIMEDOUT db:5432',
      },
      'externalName',
    ],
    ['the log alone', { scenario: crashing() }, 'an error names'],
  ])('lead to an RDS event by %s, and their release is not rolled back', async (_, setup, proof) => {
    const operations = createDatabase({}, 'Multi-AZ instance failover completed.');
    const { status, diagnosis } = await investigate({ ...setup, operations });
    expect(diagnosis?.findings).toMatchObject([
      { cause: { id: 'rds.restarted' }, object: { name: 'orders', account, region }, affected: [{ name: 'cart' }] },
    ]);
    expect(JSON.stringify(diagnosis?.findings[0]?.evidence)).toContain(proof);
    expect(status).toBe('escalated');
  });

  test('lead to the failover of a cache', async () => {
    const Address = 'master.sessions.x1y2z3.euw1.cache.amazonaws.com';
    const ReplicationGroup = {
      ARN: 'arn:aws:elasticache',
      Status: 'available',
      NodeGroups: { NodeGroup: { PrimaryEndpoint: { Address } } },
    };
    const { diagnosis } = await investigate({
      scenario: crashing({ REDIS_URL: `rediss://${Address}:6379` }),
      log: "redis.exceptions.ReadOnlyError: READONLY You can't write against a read only replica.",
      operations: {
        DescribeReplicationGroups: () => ({ ReplicationGroups: { ReplicationGroup } }),
        DescribeEvents: () =>
          toEvents('Failover from primary node sessions-001 to replica node sessions-002 completed'),
      },
    });
    expect(diagnosis?.findings).toMatchObject([{ cause: { id: 'elasticache.failed-over' } }]);
  });

  test('keep their own cause, with the backlog of their queue as evidence', async () => {
    const Attributes = { ApproximateNumberOfMessages: '900', ApproximateNumberOfMessagesNotVisible: '0' };
    const { status, diagnosis } = await investigate({
      scenario: crashing({ QUEUE_URL: `https://sqs.${region}.amazonaws.com/${account}/jobs` }),
      log: 'panic: nil map',
      metric: (name, time) => (name.startsWith('Approximate') || time < startedAt - 900 ? 900 : 0),
      operations: { GetQueueUrl: () => ({ QueueUrl: 'jobs' }), GetQueueAttributes: () => ({ Attributes }) },
    });
    expect(status).toBe('waiting');
    expect(diagnosis?.findings).toMatchObject([{ object: { name: 'cart' } }]);
    expect(JSON.stringify(diagnosis?.findings)).toContain('900 messages are waiting');
  });

  test.each<[string, Setup]>([
    ['the database is healthy', { operations: createDatabase(), log: 'panic: nil map' }],
    ['their error is another one', { operations: createDatabase({}, 'DB instance restarted'), log: 'panic: nil map' }],
    ...['127.0.0.1:5432', '10.9.9.9:3306', `${host}:5433`].map((address): [string, Setup] => [
      `their error names ${address}`,
      {
        operations: createDatabase({}, 'DB instance restarted'),
        log: `panic: dial tcp ${address}: connect: connection refused`,
      },
    ]),
    [
      'their release pointed them to the stopped database',
      {
        operations: createDatabase(stopped),
        scenario: crashing({ DB_HOST: host }, {}, { DB_HOST: `new-${host.replace('orders', 'db')}` }),
      },
    ],
  ])('get a fix of their own if %s', async (_, setup) => {
    const { status, diagnosis } = await investigate(setup);
    expect(status).toBe('waiting');
    expect(diagnosis?.findings.find(({ actions }) => actions[0]?.executable)?.object).toMatchObject({ name: 'cart' });
  });

  test('get a plan for a database that is full', async () => {
    const { server } = await investigate({ operations: createDatabase({ DBInstanceStatus: 'storage-full' }) });
    await server.approve();
    expect(server.calls.filter(({ operation }) => operation === 'ModifyDBInstance')).toHaveLength(1);
    expect(server.listWrites('demo')).toEqual([]);
    // The pods still crash.
    expect(await server.finish()).toMatchObject({ status: 'escalated' });
  });

  test.each<[string, Setup, string]>([
    ['reading is off', { regions: ['us-east-1'] }, 'reads only us-east-1'],
    ['a permission is missing', {}, 'mendgate integrations aws policy'],
    [
      'another account has a database of that name',
      { operations: createDatabase({ ...stopped, Endpoint: { Address: host.replace('xyz', 'abc') } }) },
      'is not its endpoint',
    ],
    [
      'they use a custom endpoint',
      { scenario: crashing({ DB_HOST: host.replace('.c9', '.cluster-custom-c9') }), log: 'panic' },
      'Add an alarm on its resource',
    ],
  ])('have a gap with a remedy if %s', async (_, setup, remedy) => {
    const { diagnosis } = await investigate(setup);
    expect(JSON.stringify(diagnosis?.evidenceGaps)).toContain(remedy);
    expect(diagnosis?.findings.map(({ object }) => object.name)).not.toContain('orders');
  });

  test('of a project lead to no AWS resource', async () => {
    const server = await start({ operations: createDatabase(stopped) });
    await administer(server, 'POST', '/projects', { id: 'shop', scopes: [shop] });
    await server.sendAlert();
    expect(JSON.stringify((await server.investigate()).diagnosis?.evidenceGaps)).toContain('not read for project shop');
    expect(server.calls).toEqual([]);
  });

  test.each([
    ['a setting', crashing({ DB_HOST: host }), true],
    ['only a log', crashing(), false],
  ])('let a model change a database that %s names: %#', async (_, scenario, isLinked) => {
    const object = { kind: awsKinds.database, namespace: null, name: 'orders' };
    const plan = [{ action: 'rds.grow-storage', target: null, params: { storageGiB: 120 } }];
    const model = await startScriptedServer(
      scriptAgent([], (input) => answerWith(buildFinding(input, { object, plan }, 'storageGiB: 90'))),
    );
    onTestFinished(model.close);
    const operations = createDatabase({}, 'DB instance restarted');
    const { status, diagnosis } = await investigate({
      scenario,
      operations,
      overrides: { llm: createLocalLlm(model.env) },
    });
    expect(status).toBe('waiting');
    // The approver confirms a target to which only a log leads.
    const [action] = diagnosis?.findings.find(({ origin }) => origin === 'llm')?.actions ?? [];
    expect(action?.needsConfirmation === true).toBe(!isLinked);
  });
});

test('a submitted plan for more replicas is checked against the connections of their DB instance', async () => {
  const DBParameterGroup = { DBParameterGroupName: 'default.postgres16', ParameterApplyStatus: 'in-sync' };
  const server = await start({
    operations: createDatabase({ DBParameterGroups: { DBParameterGroup } }),
    metric: (name) => (name === 'DatabaseConnections' ? 500 : undefined),
    log: 'ready',
  });
  const body = { cluster: 'demo', namespace: 'shop', proposals: [propose('workload.scale', 'cart', { replicas: 4 })] };
  const { incident } = (await server.send('POST', '/api/v1/proposals', { as: 'owner', body })).body;
  await server.investigate();
  const details = await server.send('GET', `/api/v1/incidents/${incident}`, { as: 'owner' });
  expect(JSON.stringify(details.body.proposals)).toContain('orders has room for only 3 of the 4 replicas of cart');
});

test('a node that is not ready leads to its instance and Auto Scaling group', async () => {
  const group = { AutoScalingGroupARN: 'arn:aws:autoscaling', MinSize: 1, MaxSize: 3, DesiredCapacity: 2 };
  const activity = { StartTime: '2026-03-01T07:58:00Z', StatusCode: 'Failed', StatusMessage: 'no Spot capacity' };
  const server = await start({
    scenario: 'demo-healthy',
    log: 'listening',
    objects: [buildNode('demo-node', 'i-0a', 'Unknown')],
    operations: {
      DescribeInstances: () =>
        describeInstance({
          instanceState: { name: 'terminated' },
          stateReason: { code: 'Server.SpotInstanceTermination' },
          tagSet: { item: { key: 'aws:autoscaling:groupName', value: 'eks-main' } },
        }),
      DescribeInstanceStatus: () => ({}),
      DescribeAutoScalingGroups: () => ({ AutoScalingGroups: { member: group } }),
      DescribeScalingActivities: () => ({ Activities: { member: activity } }),
    },
  });
  const labels = { alertname: 'KubeNodeNotReady', node: 'demo-node', severity: 'warning' };
  await server.post('alertmanager/alertmanager', { alerts: [{ status: 'firing', labels, startsAt: server.now() }] });
  const { diagnosis } = await server.investigate();
  expect(diagnosis?.findings).toMatchObject([{ object: { kind: 'Node' } }]);
  expect(JSON.stringify(diagnosis?.findings)).toMatch(/SpotInstanceTermination.*no Spot capacity/);
});

test.each<[string, Setup]>([
  ['cannot be read', { regions: [] }],
  ['has restarted', { operations: createDatabase({}, 'DB instance restarted') }],
])('a healthy workload has no finding or gap because a database %s, although its neighbor fails', async (_, setup) => {
  const { workloads, alert = expect.unreachable() } = crashing({ DB_HOST: host });
  const revisions = [{ secondsAgo: 800_000, template: buildAppTemplate('web', {}, { DB_HOST: host }) }];
  const web = { name: 'web', replicas: 1, revisions, requirements: {} };
  const scenario = { namespace: 'shop', workloads: [...workloads, web], alert: { ...alert, workload: 'web' } };
  expect((await investigate({ ...setup, scenario })).diagnosis).toMatchObject({ findings: [], evidenceGaps: [] });
});

describe('an alarm', () => {
  const queueUrl = `https://sqs.${region}.amazonaws.com/${account}/jobs`;
  const Attributes = { ApproximateNumberOfMessages: '900', ApproximateNumberOfMessagesNotVisible: '0' };
  const queue = { GetQueueUrl: () => ({ QueueUrl: queueUrl }), GetQueueAttributes: () => ({ Attributes }) };
  const onQueue = { namespace: 'AWS/SQS', name: 'ApproximateAgeOfOldestMessage', dimensions: { QueueName: 'jobs' } };
  const onDatabase = { namespace: 'AWS/RDS', name: 'CPUUtilization', dimensions: { DBInstanceIdentifier: 'orders' } };

  /** Only the cluster `demo` is in the account of the alarm. */
  async function collect(metric: object, { objects = [], ...setup }: Setup) {
    const prod = { eks: { name: 'prod', account: '999988887777', region } };
    const server = await startGraph({ ...setup, clusters: { demo: { objects }, prod } });
    await server.sendAlarm(metric);
    const incident = await server.investigate();
    const { store, objects: objectStore } = server.ports;
    const partition = incidentPartition(incident.tenant, incident.id);
    const [stored] = await loadItems(store, schemas.evidence, partition, prefixes.evidence);
    return { incident, record: await loadClusterState(objectStore, stored?.value.sha256 ?? '') };
  }

  test.each<[string, object, Setup, string]>([
    ['a queue', onQueue, { operations: queue, scenario: crashing({ QUEUE_URL: queueUrl }) }, 'jobs'],
    [
      'a database behind a proxy',
      onDatabase,
      {
        operations: {
          ...createDatabase(),
          DescribeDBProxyTargets: () => ({ Targets: { member: { Type: 'RDS_INSTANCE', RdsResourceId: 'orders' } } }),
        },
        scenario: crashing({}, { envFrom: [{ configMapRef: { name: 'cart' } }] }),
        objects: [inShop('ConfigMap', 'cart', { data: { DB_HOST: host.replace('orders.', 'pool.proxy-') } })],
      },
      'pool',
    ],
  ])('on %s leads to the Deployment whose settings name it', async (_, metric, setup, name) => {
    const { incident, record } = await collect(metric, setup);
    expect(incident).toMatchObject({ cluster: 'demo', namespace: 'shop', workload: 'cart' });
    expect(record.aws?.links).toMatchObject([
      { role: 'dependency', resource: { name }, object: { kind: 'Deployment', name: 'cart' }, isFailing: true },
    ]);
    expect(record.reads).not.toEqual([]);
  });

  async function growStorage(DBInstanceStatus: string) {
    const revisions = [{ secondsAgo: 800_000, template: buildAppTemplate('web', {}, { DB_HOST: host }) }];
    const scenario = { namespace: 'shop', workloads: [{ name: 'web', replicas: 1, revisions, requirements: {} }] };
    const metric = (name: string) => (name === 'FreeStorageSpace' ? 2 ** 30 : undefined);
    const server = await startGraph({ scenario, metric, operations: createDatabase({ DBInstanceStatus }) });
    await server.sendAlarm({ ...onDatabase, name: 'FreeStorageSpace' });
    expect(await server.investigate()).toMatchObject({ status: 'waiting', workload: 'web' });
    await server.approve();
    expect(server.calls.filter(({ operation }) => operation === 'ModifyDBInstance')).toHaveLength(1);
  }

  test('on a full database keeps its plan although it has a client in a cluster', () => growStorage('storage-full'));

  test('on low storage keeps its plan although the database has a client in a cluster', () => growStorage('available'));

  test('on a database does not lead to a Deployment that calls a namesake in another account', async () => {
    const scenario = crashing({ DB_HOST: host.replace('xyz', 'abc') });
    expect((await collect(onDatabase, { operations: createDatabase(), scenario })).record.reads).toEqual([]);
  });

  const [log, pod] = ['card declined', 'cart-7d9f8c6b5d-x2x4z'];
  const classic = ['/aws', { log, kubernetes: { namespace_name: 'shop', pod_name: pod } }] as const;
  const otelLine = { body: log, resource: { attributes: { 'k8s.namespace.name': 'shop', 'k8s.pod.name': pod } } };
  test.each<[string, Record<string, string>, string, object]>([
    ['names', { ClusterName: 'demo', Namespace: 'shop', Service: 'cart' }, ...classic],
    ['does not name', {}, ...classic],
    ['counts OTel records and does not name', {}, '/aws/otel', otelLine],
  ])('on a log metric that %s its workload has the counted lines', async (_, dimensions, prefix, line) => {
    const filter = { logGroupName: `${prefix}/containerinsights/demo/application`, filterPattern: 'declined' };
    const operations = {
      DescribeMetricFilters: () => ({ metricFilters: [filter] }),
      FilterLogEvents: () => ({ events: [{ timestamp: 1000 * (startedAt - 60), message: JSON.stringify(line) }] }),
    };
    const { record } = await collect({ namespace: 'Shop', name: 'Declined', dimensions }, { operations });
    expect(record.aws).toMatchObject({
      resources: [{ logs: [], countedLogs: [{ message: 'card declined' }] }],
      links: [{ role: 'entry', object: { namespace: 'shop', name: 'cart' } }],
    });
  });
});
