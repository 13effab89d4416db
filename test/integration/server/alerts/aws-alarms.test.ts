// @module-tag slow

import { expect, onTestFinished, test } from 'vitest';
import { createAws } from '../../../../src/adapters/aws-resources/accounts.ts';
import { formatRequest } from '../../../../src/cli/output/plan.ts';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { AwsActionId } from '../../../../src/contracts/aws/changes.ts';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import { compareByTime } from '../../../../src/contracts/common/time.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import type { EvidenceScope } from '../../../../src/core/platform/ports/evidence-sources.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { createLocalClusters } from '../../../../src/runtime/local/clusters.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { readReport } from '../../../support/aws-reports.ts';
import { account, type FakeAccount, region, startFakeAws } from '../../../support/fakes/fake-aws.ts';
import { answerWith, buildFinding, scriptAgent } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { buildLogStore } from '../../../support/llm/source-clients.ts';
import { startReportServer } from '../../../support/server/aws-report.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { expectExportToMatch } from '../../../support/server/snapshot.ts';
import { findEndedIncident, findPendingApproval, webhookSecret } from '../../../support/server/test-server.ts';

/** Twenty minutes before the test server's clock starts, in epoch seconds. */
const changedAt = Date.parse('2026-03-01T07:41:00Z') / 1000;

interface Scenario extends FakeAccount {
  /** Undefined for a composite alarm. */
  alarm: { namespace: string; name: string; dimensions: object } | undefined;
}

/** Starts a server that has no cluster, and sends it the scenario's alarm. */
async function start(
  scenario: Scenario,
  { actions = AwsActionId.options, from = { account, region }, overrides = {} as Partial<Ports>, hasAlarm = true } = {},
) {
  const { calls, connection } = await startFakeAws(scenario);
  const aws = createAws({ regions: [region], actions, connect: async () => connection });
  const server = await startTestServer({
    usersWithEmail: ['ada'],
    config: (config) => ({ ...config, recovery: { ...config.recovery, alertResolveSeconds: 900 } }),
    wrapPorts: (ports) => ({
      ...ports,
      aws,
      inventory: { ...ports.inventory, clusters: [], aws: { regions: [region] } },
      clusters: createLocalClusters(undefined, []),
      ...overrides,
    }),
  });
  const sendAlarm = (value: string, reason = 'Threshold Crossed') =>
    server.send('POST', '/webhooks/cloudwatch/cloudwatch', {
      headers: { 'x-mendgate-key': webhookSecret },
      body: {
        ...from,
        source: 'aws.cloudwatch',
        'detail-type': 'CloudWatch Alarm State Change',
        resources: [`arn:aws:cloudwatch:${from.region}:${from.account}:alarm:orders`],
        detail: {
          alarmName: 'orders',
          state: { value, reason, timestamp: server.now() },
          configuration: scenario.alarm
            ? { metrics: [{ metricStat: { metric: scenario.alarm } }] }
            : { alarmRule: 'ALARM(nested)' },
        },
      },
    });
  if (hasAlarm) expect((await sendAlarm('ALARM')).status).toBe(202);
  const finish = () => server.until('the incident to end', () => findEndedIncident(server));
  const listInputs = (name: string) => calls.filter(({ operation }) => operation === name).map(({ input }) => input);
  async function approve(beforeApproval = () => {}, fields = {}) {
    const request = await server.until('an approval request', async () => {
      expect((await findEndedIncident(server))?.reason).toBeUndefined();
      return findPendingApproval(server);
    });
    const { body } = await server.send('GET', `/api/v1/approvals/${formatApprovalName(request)}`, { as: 'ada' });
    beforeApproval();
    // A plan with high risk needs two approvers.
    for (const as of ['ada', 'bob'] as const)
      await server.decide(request, { as, body: { verdict: 'approved', planHash: request.planHash, ...fields } });
    server.advance(1);
    await server.drain();
    expect((await findPendingApproval(server))?.id).not.toBe(request.id);
    return (body as ApprovalDetails).plan;
  }
  return { ...server, calls, listInputs, sendAlarm, finish, approve };
}

function createDatabase(metric = 'FreeStorageSpace') {
  const instance = {
    DBInstanceArn: `arn:aws:rds:${region}:${account}:db:orders`,
    DBInstanceIdentifier: 'orders',
    DbiResourceId: 'db-1',
    DBInstanceStatus: 'available',
    DBInstanceClass: 'db.m6g.large',
    Engine: 'postgres',
    AllocatedStorage: 90,
    EnabledCloudwatchLogsExports: { member: 'postgresql' },
  };
  const message = 'ERROR: autovacuum stalled on postgres://app:Zq81xLw0pTv4@replica/orders';
  const scenario: Scenario = {
    alarm: { namespace: 'AWS/RDS', name: metric, dimensions: { DBInstanceIdentifier: 'orders' } },
    metric: (name) => (name === 'FreeStorageSpace' ? (instance.AllocatedStorage - 88) * 2 ** 30 : 7),
    operations: {
      DescribeDBInstances: () => ({ DBInstances: { DBInstance: instance } }),
      FilterLogEvents: () => ({ events: [{ timestamp: (changedAt + 900) * 1000, message }] }),
      ModifyDBInstance(input) {
        instance.AllocatedStorage = Number(input.AllocatedStorage);
        return 'drop';
      },
    },
  };
  return { ...scenario, instance };
}

test.for([
  [200, 'looks_healthy'],
  [90, 'escalated'],
] as const)('a fix that a user reports with %i GiB of storage ends as %s', async ([storage, status]) => {
  const database = createDatabase();
  const server = await start(database);
  const { incident } = await server.until('an approval request', () => findPendingApproval(server));
  database.instance.AllocatedStorage = storage;
  server.advance(600);
  const body = { command: 'report_fix', note: 'Added storage' };
  await server.send('POST', `/api/v1/incidents/${incident}/commands`, { as: 'ada', body });
  await server.sendAlarm('OK');
  expect((await server.finish()).status).toBe(status);
  expect([server.listInputs('ModifyDBInstance'), server.errors]).toEqual([[], []]);
});

test('an RDS storage alarm reaches a verified fix with one write, although its response is lost', async () => {
  const server = await start(createDatabase());
  const plan = await server.approve();
  expect(plan).toMatchObject({
    pattern: 'rds.storage-low',
    steps: [{ effect: 'irreversible' }],
    diff: expect.stringContaining('120'),
  });
  await server.sendAlarm('OK');
  const { status, diagnosis } = await server.finish();
  expect(status).toBe('looks_healthy');
  expect(server.listInputs('ModifyDBInstance')).toMatchObject([{ AllocatedStorage: '120', ApplyImmediately: 'true' }]);
  expect(diagnosis?.evidenceGaps).toMatchObject([{ source: 'events of RDS DBInstance orders' }]);
  expect(JSON.stringify(diagnosis)).toMatch(/autovacuum stalled/);
  expect(JSON.stringify(diagnosis)).not.toMatch(/Zq81xLw0pTv4/);
  expect((await expectExportToMatch(server)).plans).toMatchObject([{ plan: { pattern: 'rds.storage-low' } }]);
});

test.each([
  ['its alarm on storage resolves', true],
  ['no alarm shows the problem', false],
])('a runbook with an AWS action and no checks only looks healthy if %s', async (_, hasAlarm) => {
  const server = await start(createDatabase(), { hasAlarm: false });
  const post = async (path: string, body: object) => {
    const { status, bytes } = await server.send('POST', `/api/v1/${path}`, { as: 'owner', body });
    expect(status, bytes.toString()).toBeLessThan(300);
  };
  const steps = [{ name: 'Grow', uses: 'rds.grow-storage', with: { storageGiB: 150 } }];
  await post('runbooks', { source: JSON.stringify({ name: 'grow', title: 'Grow', steps }) });
  await post('runbooks/grow/active', { version: 1 });
  await server.sendAlarm('ALARM');
  const { incident } = await server.until('an approval request', () => findPendingApproval(server));
  if (!hasAlarm) {
    server.advance(1);
    await server.sendAlarm('OK');
    await server.finish();
  }
  server.advance(1);
  await post('executions', { runbook: 'grow', incident });
  expect((await server.approve()).runbook?.name).toBe('grow');
  if (hasAlarm) await server.sendAlarm('OK');
  await server.finish();
  const { body } = await server.send('GET', '/api/v1/executions', { as: 'ada' });
  expect(body.items).toMatchObject([{ outcome: 'looks_healthy' }]);
});

test('an edit that leaves out the AWS action of a runbook also changes how it is verified', async () => {
  const server = await start(createDatabase());
  const post = async (path: string, body: object) => {
    server.advance(1);
    const { status, bytes } = await server.send('POST', `/api/v1/${path}`, { as: 'owner', body });
    expect(status, bytes.toString()).toBeLessThan(300);
  };
  async function readRequest() {
    const request = await server.until('an approval request', () => findPendingApproval(server));
    const path = `approvals/${formatApprovalName(request)}`;
    const { plan } = (await server.send('GET', `/api/v1/${path}`, { as: 'ada' })).body as ApprovalDetails;
    return { ...request, path, plan };
  }
  const parameters = { remedy: { default: 'grow', pattern: 'grow|delete' } };
  const steps = [
    { name: 'Grow', if: "params.remedy == 'grow'", uses: 'rds.grow-storage', with: { storageGiB: 150 } },
    { name: 'Delete', if: "params.remedy == 'delete'", manual: 'Delete the old orders.' },
  ];
  await post('runbooks', { source: JSON.stringify({ name: 'space', title: 'Free space', parameters, steps }) });
  await post('runbooks/space/active', { version: 1 });
  await post('executions', { runbook: 'space', incident: (await readRequest()).incident });
  await server.drain();
  const original = await readRequest();
  await post(`${original.path}/edit`, {
    planHash: original.planHash,
    params: { remedy: 'delete' },
    notes: 'No budget',
  });
  const edited = await readRequest();
  expect([original, edited].map(({ plan }) => plan.verification.type)).toEqual(['aws', 'runbook']);
});

test('the details of a request say that AWS has no dry run', async () => {
  const server = await start(createDatabase());
  const { code } = await server.until('an approval request', () => findPendingApproval(server));
  const { body } = await server.send('GET', `/api/v1/approvals/${code}`, { as: 'ada' });
  expect(formatRequest(body as ApprovalDetails, 'mendgate', true)).toContain(
    'Current state checked. AWS has no dry run.',
  );
});

test.each([
  [{ account: '999988887777', region }, 'account 999988887777'],
  [{ account, region: 'us-east-2' }, 'us-east-2'],
])('an alarm from %o reads no resource here', async (from, reason) => {
  const server = await start(createDatabase(), { from });
  expect(await server.finish()).toMatchObject({ status: 'escalated', reason: expect.stringContaining(reason) });
  expect(server.calls.filter(({ operation }) => operation !== 'GetCallerIdentity')).toEqual([]);
});

test.for([
  ['2026-03-01T07:59:00.000+0000', [expect.stringContaining('updated Lambda Function orders')]],
  ['2026-01-01T00:00:00.000+0000', []],
])('an empty history rules out no change to a function modified at %s', async ([LastModified, changes]) => {
  const Configuration = {
    FunctionArn: `arn:aws:lambda:${region}:${account}:function:orders`,
    Timeout: 3,
    MemorySize: 128,
    LastModified,
  };
  const server = await start({
    alarm: { namespace: 'AWS/Lambda', name: 'Errors', dimensions: { FunctionName: 'orders' } },
    metric: () => 7,
    operations: { 'GET /functions/orders/configuration': () => Configuration },
  });
  const { body } = await server.send('GET', `/api/v1/incidents/${(await server.finish()).id}`, { as: 'ada' });
  expect(body.overview).toMatchObject({
    changes,
    ruledOut: expect.not.arrayContaining([expect.stringContaining('change')]),
    notChecked: expect.arrayContaining([expect.stringMatching(/CloudTrail .* have not been recorded/)]),
  });
});

test.for(['rules', 'the LLM'])('after an alarm has lost its data, a fix by %s only looks healthy', async (origin) => {
  const object = { kind: awsKinds.database, namespace: null, name: 'orders' };
  const plan = [{ action: 'rds.grow-storage', target: null, params: { storageGiB: 120 } }];
  const model = await startScriptedServer(
    scriptAgent([{ tool: 'stored_logs' }], (input) =>
      answerWith(buildFinding(input, { object, plan }, 'ERROR: disk full in pg_wal')),
    ),
  );
  onTestFinished(model.close);
  const open = async () => [
    buildLogStore([{ text: 'ERROR: disk full in pg_wal', namespace: undefined, pod: undefined }]),
  ];
  const database = createDatabase(origin === 'rules' ? 'FreeStorageSpace' : 'CPUUtilization');
  const alarm = { Namespace: 'Shop', MetricName: 'Errors', Statistic: 'Sum', Period: 60, StateValue: 'ALARM' };
  database.operations.DescribeAlarms = () => ({
    MetricAlarms: [{ ...alarm, ComparisonOperator: 'GreaterThanThreshold', Threshold: 5 }],
  });
  const metric: Scenario['metric'] = (name, ...rest) =>
    name === 'Errors' && database.instance.AllocatedStorage > 90 ? undefined : database.metric(name, ...rest);
  const overrides = origin === 'rules' ? {} : { llm: createLocalLlm(model.env), evidence: { open } };
  const server = await start({ ...database, metric }, { overrides });
  await server.approve();
  await server.sendAlarm('INSUFFICIENT_DATA');
  expect(await server.finish()).toMatchObject({ status: 'looks_healthy' });
});

test('a Datadog monitor without an account or Region leads to a plan that says what was assumed', async () => {
  const server = await start(createDatabase(), { hasAlarm: false });
  const monitor = { title: '[Triggered on {name:orders}] Disk', alert_metric: 'aws.rds.free_storage_space' };
  await server.deliver(monitor, { path: '/webhooks/datadog/datadog' });
  const plan = await server.approve();
  expect(plan).toMatchObject({ pattern: 'rds.storage-low', target: { name: 'orders', account, region } });
  expect((await server.incident()).located?.assumption).toMatch(/does not state the account or Region/);
  expect(server.listInputs('ModifyDBInstance')).toHaveLength(1);
});

test('a log alarm is checked before it fires, and then leads to the lines of its filter', async () => {
  const scenario = { ...createDatabase(), alarm: { namespace: 'App', name: 'Stalls', dimensions: {} } };
  const alarm = { AlarmName: 'orders', StateValue: 'ALARM', Namespace: 'App', MetricName: 'Stalls' };
  const filter = { logGroupName: '/aws/rds/instance/orders/postgresql', filterPattern: '"stalled"' };
  scenario.operations.DescribeAlarms = () => ({ MetricAlarms: [alarm] });
  scenario.operations.DescribeMetricFilters = () => ({ metricFilters: [filter] });
  const server = await start(scenario, { hasAlarm: false });
  const { body } = await server.send('POST', '/api/v1/diagnoses/coverage', { as: 'owner', body: {} });
  expect(body).toMatchObject({ items: [{ name: 'orders', resource: 'RDS DBInstance orders', missing: [] }] });
  await server.sendAlarm('ALARM');
  await server.until('a diagnosis', async () => (await findPendingApproval(server)) ?? findEndedIncident(server));
  expect((await server.incident()).located).toEqual({ resource: expect.objectContaining({ kind: awsKinds.database }) });
  expect(server.listInputs('FilterLogEvents')).toContainEqual(expect.objectContaining(filter));
});

test.for([
  [
    'deletes its versions',
    [{ Name: 'live', FunctionVersion: '2' }],
    'missing',
    [/Alias live has no earlier version.*RemovalPolicy.RETAIN/],
  ],
  ['has no alias', [], 'missing', [/has no alias.*RemovalPolicy.RETAIN/]],
  ['retains its versions', [{ Name: 'live', FunctionVersion: '2' }], { State: 'Active' }, []],
] as const)('doctor checks a function in a stack that %s', async ([, Aliases, earlier, warnings]) => {
  const Dimensions = [{ Name: 'FunctionName', Value: 'orders' }];
  const alarm = { AlarmName: 'orders', StateValue: 'OK', Namespace: 'AWS/Lambda', MetricName: 'Errors', Dimensions };
  const operations: Scenario['operations'] = {
    DescribeAlarms: () => ({ MetricAlarms: [alarm] }),
    DescribeStackResources: () => ({ StackResources: { member: { StackName: 'Shop' } } }),
    'GET /functions/orders/configuration': (_, query) =>
      query.get('Qualifier') === '1' ? earlier : { FunctionArn: 'arn', Timeout: 3, MemorySize: 128 },
    'GET /functions/orders/aliases': () => ({ Aliases }),
  };
  const server = await start({ alarm: undefined, metric: () => 0, operations }, { hasAlarm: false });
  const { body } = await server.send('POST', '/api/v1/diagnoses/coverage', { as: 'owner', body: {} });
  expect(body).toMatchObject({ items: [{ missing: warnings.map((pattern) => expect.stringMatching(pattern)) }] });
});

test.for([
  ['ManagedBy', 'Terraform', { tool: 'terraform' }],
  ['aws:cloudformation:stack-name', 'Shop', { tool: 'cloudformation', stack: 'Shop' }],
  ['Terraform', 'false', undefined],
] as const)('the request names what deploys an instance with the tag %s=%s', async ([Key, Value, deployer]) => {
  const database = createDatabase();
  Object.assign(database.instance, { TagList: { Tag: { Key, Value } } });
  const server = await start(database);
  const request = await server.until('a request', () => findPendingApproval(server));
  const { body } = await server.send('GET', `/api/v1/approvals/${formatApprovalName(request)}`, { as: 'ada' });
  expect((body as ApprovalDetails).plan.overwrittenBy?.[0]?.deployer).toEqual(deployer);
});

test('without an executor role, a fix is suggested with the action that it needs', async () => {
  const server = await start(createDatabase(), { actions: [] });
  const request = await server.until('a suggestion', () => findPendingApproval(server));
  const path = `/api/v1/approvals/${formatApprovalName(request)}`;
  // Mendgate would need two approvers for it.
  await server.send('POST', `${path}/take`, {
    as: 'ada',
    body: { planHash: request.planHash, acknowledged: request.objections },
  });
  const { body } = await server.send('GET', path, { as: 'ada' });
  expect(body).toMatchObject({
    kind: 'suggestion',
    plan: { steps: [{ byUser: { reason: 'the action rds.grow-storage is not enabled' } }] },
    dryRun: { missingGrants: expect.stringContaining('"rds.grow-storage"') },
  });
});

test('the deletion of the target of a suggestion is not verified as a fix', async () => {
  const database = createDatabase();
  const server = await start(database, { actions: [] });
  await server.until('a suggestion', () => findPendingApproval(server));
  Object.assign(database.operations, { DescribeDBInstances: () => ({ DBInstances: {} }) });
  expect((await server.finish()).status).toBe('escalated');
  expect(server.published.filter(({ event }) => event === 'remediation_opened')).toHaveLength(1);
});

test.each([{ DbiResourceId: 'db-2' }, { PendingModifiedValues: { EngineVersion: '17' } }, { AllocatedStorage: 500 }])(
  'nothing is written if the instance changes to %o before approval',
  async (change) => {
    const database = createDatabase();
    const server = await start(database);
    await server.approve(() => void Object.assign(database.instance, change));
    await server.until('an outcome', async () => (await findEndedIncident(server)) ?? findPendingApproval(server));
    expect(server.listInputs('ModifyDBInstance')).toEqual([]);
  },
);

test("the agent reads the evidence sources of an alarm's account, and a finding can rest on them", async () => {
  const object = { kind: awsKinds.database, namespace: null, name: 'orders' };
  const text = 'LOG: checkpoints are occurring too frequently';
  const model = await startScriptedServer(
    scriptAgent([{ tool: 'stored_logs' }], (input) => answerWith(buildFinding(input, { object, plan: [] }, text))),
  );
  onTestFinished(model.close);
  const store = buildLogStore([{ text, namespace: undefined, pod: undefined }]);
  const open = async ({ aws }: EvidenceScope) => (aws?.account === account && aws.region === region ? [store] : []);
  const overrides = { llm: createLocalLlm(model.env), evidence: { open } };
  const { diagnosis } = await (await start(createDatabase('CPUUtilization'), { overrides })).finish();
  expect(diagnosis?.findings).toMatchObject([{ origin: 'llm', evidence: [{ from: 'stored logs from logs' }] }]);
});

test.each([
  { errors: 0, status: 'recovered' },
  { errors: 100, status: 'escalated' },
])('a Lambda alias rollback that leaves $errors errors ends $status', async ({ errors, status }) => {
  const alias = { Name: 'live', FunctionVersion: '2', RevisionId: 'r1' };
  const restoredAt = changedAt + 1200;
  const update = 'PUT /functions/orders/aliases/live';
  const server = await start({
    alarm: { namespace: 'AWS/Lambda', name: 'Errors', dimensions: { FunctionName: 'orders' } },
    metric(name, time, { ExecutedVersion }) {
      const version = time < changedAt ? '1' : time < restoredAt ? '2' : alias.FunctionVersion;
      if ((ExecutedVersion ?? version) !== version || !['Invocations', 'Errors'].includes(name)) return undefined;
      if (name === 'Invocations' || version === '2') return 100;
      return time < changedAt ? 0 : errors;
    },
    operations: {
      'GET /functions/orders/configuration': () => ({
        FunctionArn: `arn:aws:lambda:${region}:${account}:function:orders`,
        State: 'Active',
        Timeout: 3,
        MemorySize: 128,
      }),
      'GET /functions/orders/aliases': () => ({ Aliases: [alias] }),
      'GET /functions/orders/concurrency': () => ({}),
      'GET /event-source-mappings': () => ({}),
      [update]: (input) => Object.assign(alias, input),
    },
  });
  await server.approve();
  if (errors === 0) await server.sendAlarm('OK');
  expect((await server.finish()).status).toBe(status);
  // The earlier version has worked, so it stays even if it does not end the failure.
  expect(server.listInputs(update)).toEqual([{ FunctionVersion: '1', RevisionId: 'r1' }]);
});

test('a rollback that ends a stop of three minutes is a recovery, if the function had never been idle', async () => {
  const alias = { Name: 'live', FunctionVersion: '2', RevisionId: 'r1' };
  const [stoppedAt, restoredAt] = [changedAt + 1140, changedAt + 1320];
  const server = await start({
    alarm: { namespace: 'AWS/Lambda', name: 'Invocations', dimensions: { FunctionName: 'orders' } },
    metric: (name, time, { ExecutedVersion }) =>
      name === 'Invocations' && !ExecutedVersion && (time < stoppedAt || time >= restoredAt) ? 100 : undefined,
    operations: {
      'GET /functions/orders/configuration': () => ({
        FunctionArn: 'arn',
        State: 'Active',
        Timeout: 3,
        MemorySize: 128,
      }),
      'GET /functions/orders/aliases': () => ({ Aliases: [alias] }),
      'GET /functions/orders/concurrency': () => ({}),
      'GET /event-source-mappings': () => ({}),
      'PUT /functions/orders/aliases/live': (input) => Object.assign(alias, input),
    },
  });
  const { id: incident } = await server.finish();
  const steps = [{ name: 'Roll back', uses: 'lambda.roll-back-alias', with: { alias: 'live', version: '1' } }];
  for (const [path, body] of Object.entries({
    runbooks: { source: JSON.stringify({ name: 'back', title: 'Roll back', steps }) },
    'runbooks/back/active': { version: 1 },
    executions: { runbook: 'back', incident },
  }))
    expect((await server.send('POST', `/api/v1/${path}`, { as: 'owner', body })).status).toBeLessThan(300);
  await server.approve(() => server.advance(restoredAt - Date.parse(server.now()) / 1000), { confirm: true });
  await server.sendAlarm('OK');
  expect((await server.finish()).status).toBe('recovered');
});

/** A dead-letter queue whose oldest message has an age in seconds, and whose source queue is consumed again. */
function createDeadLetters({ isLost = false, age = 40 }): Scenario {
  let deadLetters = 40;
  return {
    alarm: { namespace: 'AWS/SQS', name: 'ApproximateNumberOfMessagesVisible', dimensions: { QueueName: 'dlq' } },
    metric: (name, time, { QueueName }) =>
      QueueName === 'dlq'
        ? name === 'ApproximateAgeOfOldestMessage'
          ? deadLetters && age
          : deadLetters
        : { NumberOfMessagesReceived: 600, NumberOfMessagesDeleted: time < changedAt ? 0 : 600 }[name],
    operations: {
      GetQueueUrl: ({ QueueName }) => ({ QueueUrl: QueueName }),
      GetQueueAttributes: ({ QueueUrl }) => ({
        Attributes: {
          ApproximateNumberOfMessages: QueueUrl === 'dlq' ? `${deadLetters}` : '0',
          ApproximateNumberOfMessagesNotVisible: '0',
        },
      }),
      ListDeadLetterSourceQueues: ({ QueueUrl }) => ({ queueUrls: QueueUrl === 'dlq' ? ['orders'] : [] }),
      ListMessageMoveTasks: () => ({}),
      StartMessageMoveTask() {
        deadLetters = 0;
        return isLost ? 'drop' : {};
      },
    },
  };
}

const noDatapoints = 'Threshold Crossed: 1 missing datapoint was treated as [NonBreaching].';

test.each([
  ['an alarm on a queue that resolves by its data', 'recovered', 40, undefined, /the alert "orders"/],
  ['an alarm that resolves for lack of data', 'looks_healthy', 40, noDatapoints, /Nothing fails now/],
  ['a backlog that has drained', 'recovered', 900, noDatapoints, /the backlog of/],
])('%s ends a redrive as %s', async (_, status, age, alarmReason, reason) => {
  const server = await start(createDeadLetters({ age }));
  await server.approve();
  await server.sendAlarm('OK', alarmReason);
  expect(await server.finish()).toMatchObject({ status, reason: expect.stringMatching(reason) });
});

test.each([false, true])('a redrive is sent once (response lost: %s)', async (isLost) => {
  const server = await start(createDeadLetters({ isLost }));
  await server.approve();
  await server.sendAlarm('OK');
  const outcome = await server.until(
    'an outcome',
    async () => (await findEndedIncident(server)) ?? findPendingApproval(server),
  );
  expect(outcome.status === 'recovered').toBe(!isLost);
  expect(server.listInputs('StartMessageMoveTask')).toEqual([
    { SourceArn: `arn:aws:sqs:${region}:${account}:dlq`, MaxNumberOfMessagesPerSecond: 5 },
  ]);
});

test('an alarm on the Auto Scaling group of a shrunken node group restores its size through EKS', async () => {
  const scalingConfig = { minSize: 0, maxSize: 2, desiredSize: 1 };
  const describeGroup = () => ({
    AutoScalingGroupARN: `arn:aws:autoscaling:${region}:${account}:autoScalingGroup:1`,
    MinSize: 0,
    MaxSize: scalingConfig.maxSize,
    DesiredCapacity: scalingConfig.desiredSize,
    Instances: {
      member: Array(scalingConfig.desiredSize).fill({ LifecycleState: 'InService', HealthStatus: 'Healthy' }),
    },
    Tags: {
      member: [
        { Key: 'eks:cluster-name', Value: 'prod' },
        { Key: 'eks:nodegroup-name', Value: 'main' },
      ],
    },
  });
  const server = await start({
    alarm: { namespace: 'AWS/EC2', name: 'CPUUtilization', dimensions: { AutoScalingGroupName: 'eks-main' } },
    metric(name, time) {
      const size = time < changedAt ? 3 : scalingConfig.desiredSize;
      return name === 'CPUUtilization' ? 99 / size : size;
    },
    operations: {
      DescribeAutoScalingGroups: () => ({ AutoScalingGroups: { member: describeGroup() } }),
      'GET /clusters/prod/node-groups/main': () => ({
        nodegroup: {
          nodegroupArn: `arn:aws:eks:${region}:${account}:nodegroup/prod/main/1`,
          status: 'ACTIVE',
          scalingConfig,
          resources: { autoScalingGroups: [{ name: 'eks-main' }] },
        },
      }),
      'POST /clusters/prod/node-groups/main/update-config': (input) =>
        Object.assign(scalingConfig, input.scalingConfig),
    },
  });
  await server.approve();
  await server.sendAlarm('OK');
  expect((await server.finish()).status).toBe('looks_healthy');
  expect(scalingConfig).toEqual({ minSize: 0, maxSize: 3, desiredSize: 3 });
});

test('a composite alarm is followed to the resources of its firing children', async () => {
  const database = createDatabase();
  const firing = (AlarmName: string) => ({ AlarmName, StateValue: 'ALARM' });
  const disk = {
    ...firing('disk'),
    Namespace: 'AWS/RDS',
    MetricName: 'FreeStorageSpace',
    Dimensions: [{ Name: 'DBInstanceIdentifier', Value: 'orders' }],
  };
  const table = { ...firing('table'), Namespace: 'AWS/DynamoDB', MetricName: 'ThrottledRequests' };
  const responses: Record<string, object> = {
    orders: { CompositeAlarms: [firing('orders')] },
    'children of orders': {
      CompositeAlarms: [firing('nested')],
      MetricAlarms: [{ AlarmName: 'quiet', StateValue: 'OK' }],
    },
    nested: { CompositeAlarms: [firing('nested')] },
    'children of nested': { CompositeAlarms: [firing('orders')], MetricAlarms: [firing('disk'), firing('table')] },
    disk: { MetricAlarms: [disk] },
    table: { MetricAlarms: [table] },
  };
  database.operations.DescribeAlarms = (input) =>
    responses[String(input.AlarmNames ?? `children of ${input.ChildrenOfAlarmName}`)] ?? {};
  database.operations.ListMetrics = () => undefined;
  const server = await start({ ...database, alarm: undefined });
  expect((await server.approve()).pattern).toBe('rds.storage-low');
  await server.sendAlarm('OK');
  const { status, diagnosis } = await server.finish();
  expect(status).toBe('looks_healthy');
  expect(diagnosis?.evidenceGaps.map(({ source }) => source)).toContain('DynamoDB Table *');
  expect(JSON.stringify(server.calls)).not.toContain('quiet');
});

test('an empty target group is followed to the ECS service behind it', async () => {
  const TargetGroup = 'targetgroup/web/1';
  const targetGroupArn = `arn:aws:elasticloadbalancing:${region}:${account}:${TargetGroup}`;
  let count = 0;
  const describeService = (serviceName: string) => ({
    serviceName,
    serviceArn: `arn:aws:ecs:${region}:${account}:service/prod/${serviceName}`,
    status: 'ACTIVE',
    createdAt: changedAt,
    desiredCount: count,
    runningCount: count,
    loadBalancers: serviceName === 'web' ? [{ targetGroupArn }] : [],
  });
  const server = await start({
    alarm: {
      namespace: 'AWS/ApplicationELB',
      name: 'HealthyHostCount',
      dimensions: { TargetGroup, LoadBalancer: 'app/web/1' },
    },
    metric: (_, time) => (time < changedAt ? 2 : count),
    operations: {
      DescribeTargetGroups: () => ({ TargetGroups: { member: { HealthCheckProtocol: 'HTTP' } } }),
      DescribeTargetHealth: () => ({}),
      ListClusters: () => ({ clusterArns: [`arn:aws:ecs:${region}:${account}:cluster/prod`] }),
      ListServices: () => ({ serviceArns: ['batch', 'web'] }),
      ListTasks: () => ({}),
      DescribeServices: ({ services }) => ({ services: (services as string[]).map(describeService) }),
      UpdateService({ desiredCount }) {
        count = Number(desiredCount);
        return {};
      },
    },
  });
  expect(await server.approve()).toMatchObject({ pattern: 'ecs.scaled-to-zero', target: { name: 'web' } });
  await server.sendAlarm('OK');
  expect(await server.finish()).toMatchObject({ status: 'looks_healthy' });
  expect(count).toBe(2);
});

test.each([
  ['Errors', 'lambda.out-of-memory', { MemorySize: 256, ReservedConcurrentExecutions: 10 }],
  ['Throttles', 'lambda.throttled', { MemorySize: 128, ReservedConcurrentExecutions: 20 }],
])('the limit behind the %s of a function is raised', async (failures, pattern, limits) => {
  const configuration = { FunctionArn: 'arn', Timeout: 3, MemorySize: 128, ReservedConcurrentExecutions: 10 };
  let fixedAt = Infinity;
  const update = (input: object) => {
    fixedAt = Date.parse(server.now()) / 1000;
    return Object.assign(configuration, input);
  };
  const event = { timestamp: Date.parse('2026-03-01T08:00:00Z'), message: 'Error Type: Runtime.OutOfMemory' };
  const server = await start({
    alarm: { namespace: 'AWS/Lambda', name: failures, dimensions: { FunctionName: 'orders' } },
    metric: (name, time) =>
      name === 'Invocations' ? 100 : name === failures && time > changedAt && time < fixedAt ? 40 : 0,
    operations: {
      'GET /functions/orders/configuration': () => configuration,
      'GET /functions/orders/concurrency': () => configuration,
      'GET /functions/orders/aliases': () => ({}),
      'GET /event-source-mappings': () => ({}),
      'PUT /functions/orders/configuration': update,
      'PUT /functions/orders/concurrency': update,
      FilterLogEvents: () => ({ events: failures === 'Errors' ? [event] : [] }),
    },
  });
  expect(await server.approve()).toMatchObject({ pattern, action: { id: 'aws.set' } });
  await server.sendAlarm('OK');
  expect(await server.finish()).toMatchObject({ status: 'recovered' });
  expect(configuration).toMatchObject(limits);
});

test.each([
  ['recovered', 0],
  ['still_failing', 40],
])('a raised timeout is %s if %i invocations a minute reach the new one', async (verdict, failures) => {
  const configuration = { FunctionArn: 'arn', Timeout: 400, MemorySize: 128 };
  let fixedAt = Infinity;
  const event = { timestamp: Date.parse('2026-03-01T08:00:00Z'), message: 'Task timed out after 400.00 seconds' };
  function countErrors(time: number): number {
    if (time < fixedAt) return time > changedAt ? 40 : 0;
    return time < fixedAt + configuration.Timeout ? 0 : failures;
  }
  const server = await start({
    alarm: { namespace: 'AWS/Lambda', name: 'Errors', dimensions: { FunctionName: 'orders' } },
    metric: (name, time) =>
      ({ Invocations: 100, Errors: countErrors(time), Duration: countErrors(time) && 1000 * configuration.Timeout })[
        name
      ],
    operations: {
      'GET /functions/orders/configuration': () => configuration,
      'GET /functions/orders/concurrency': () => ({}),
      'GET /functions/orders/aliases': () => ({}),
      'GET /event-source-mappings': () => ({}),
      'PUT /functions/orders/configuration'(input) {
        fixedAt = Date.parse(server.now()) / 1000;
        return Object.assign(configuration, input);
      },
      FilterLogEvents: () => ({ events: [event] }),
    },
  });
  const { id: incident } = await server.finish();
  const steps = [{ name: 'Wait longer', uses: 'aws.set', with: { edits: [{ path: 'timeout', value: 800 }] } }];
  for (const [path, body] of Object.entries({
    runbooks: { source: JSON.stringify({ name: 'wait', title: 'Wait longer', steps }) },
    'runbooks/wait/active': { version: 1 },
    executions: { runbook: 'wait', incident },
  }))
    expect((await server.send('POST', `/api/v1/${path}`, { as: 'owner', body })).status).toBeLessThan(300);
  await server.approve(undefined, { confirm: true });
  await server.sendAlarm('OK');
  await server.finish();
  const { detail } = (await server.log(incident)).find(({ event }) => event === 'verification_completed') ?? {};
  expect([detail?.verdict, configuration.Timeout]).toEqual([verdict, 800]);
});

test('a redrive is proposed although the first finding, an outage that has ended, has no fix', async () => {
  const server = await startReportServer(readReport('dead-letters-after-an-outage'), { env: {} });
  const { incident, proposals } = await server.investigate();
  expect(incident.status).toBe('waiting');
  expect(proposals.map(({ plan }) => plan.action.id)).toEqual(['sqs.redrive']);
});

test('a worker that only a model links to a database is stopped, and the fix is verified', async () => {
  const object = { kind: awsKinds.service, namespace: 'prod', name: 'batch' };
  const plan = [{ action: 'ecs.scale', target: null, params: { desired: 0 } }];
  const model = await startScriptedServer(
    scriptAgent([{ tool: 'aws_describe', kind: object.kind, name: 'prod/batch' }], (input) =>
      answerWith(buildFinding(input, { object, plan }, 'desired: 4')),
    ),
  );
  onTestFinished(model.close);
  const database = createDatabase('CPUUtilization');
  const service = { serviceArn: 'batch', status: 'ACTIVE', desiredCount: 4, runningCount: 4, deployments: [] };
  const operations: Scenario['operations'] = {
    ...database.operations,
    DescribeServices: () => ({ services: [service] }),
    ListTasks: () => ({}),
    UpdateService: ({ desiredCount }) => Object.assign(service, { desiredCount, runningCount: desiredCount }),
  };
  const server = await start({ ...database, operations }, { overrides: { llm: createLocalLlm(model.env) } });
  expect(await server.approve(undefined, { confirm: true })).toMatchObject({ unlinked: [object] });
  await server.sendAlarm('OK');
  expect(await server.finish()).toMatchObject({ status: expect.stringMatching(/looks_healthy|mitigated/) });
  expect(service.desiredCount).toBe(0);
});

test('a failing ECS release is rolled back to the task definition that last ran', async () => {
  const TargetGroup = 'targetgroup/web/1';
  const prefix = `arn:aws:ecs:${region}:${account}:`;
  const releasedAt = changedAt + 300;
  const toRevision = (number: string) => ({
    serviceRevisionArn: number,
    taskDefinition: `${prefix}task-definition/web:${number}`,
  });
  let current = '41';
  const server = await start({
    alarm: {
      namespace: 'AWS/ApplicationELB',
      name: 'HTTPCode_Target_5XX_Count',
      dimensions: { TargetGroup, LoadBalancer: 'app/web/1' },
    },
    metric(name, time) {
      if (name === 'HTTPCode_Target_5XX_Count') return time > releasedAt && current === '41' ? 900 : 0;
      return name === 'RequestCount' ? 1200 : 2;
    },
    operations: {
      DescribeTargetGroups: () => ({
        TargetGroups: {
          member: { HealthCheckProtocol: 'HTTP', LoadBalancerArns: { member: ':loadbalancer/app/web/1' } },
        },
      }),
      DescribeTargetHealth: () => ({}),
      ListClusters: () => ({ clusterArns: [`${prefix}cluster/prod`] }),
      ListServices: () => ({ serviceArns: ['web'] }),
      ListTasks: () => ({}),
      DescribeServices() {
        const { taskDefinition } = toRevision(current);
        const state = { taskDefinition, createdAt: releasedAt, desiredCount: 2, runningCount: 2 };
        const targetGroupArn = `arn:aws:elasticloadbalancing:${region}:${account}:${TargetGroup}`;
        const deployments = [{ ...state, id: current, status: 'PRIMARY' }];
        const identity = { serviceName: 'web', serviceArn: `${prefix}service/prod/web`, status: 'ACTIVE' };
        return { services: [{ ...state, ...identity, deployments, loadBalancers: [{ targetGroupArn }] }] };
      },
      DescribeTaskDefinition: ({ taskDefinition }) => ({
        taskDefinition: { containerDefinitions: [{ name: 'app', image: String(taskDefinition).split('/').at(-1) }] },
      }),
      ListServiceDeployments: () => ({
        serviceDeployments: [
          { status: 'SUCCESSFUL', createdAt: releasedAt, targetServiceRevisionArn: '41' },
          { status: 'STOPPED', createdAt: releasedAt - 3600, targetServiceRevisionArn: '40' },
          { status: 'SUCCESSFUL', createdAt: releasedAt - 86_400, targetServiceRevisionArn: '39' },
        ],
      }),
      DescribeServiceRevisions: () => ({ serviceRevisions: ['41', '40', '39'].map(toRevision) }),
      UpdateService({ taskDefinition }) {
        current = String(taskDefinition).slice(-2);
        return {};
      },
    },
  });
  expect(await server.approve()).toMatchObject({
    action: { id: 'change.revert' },
    diff: expect.stringContaining('+containers[app].image: web:39'),
  });
  await server.sendAlarm('OK');
  expect(await server.finish()).toMatchObject({ status: 'recovered' });
  expect(server.listInputs('UpdateService')).toEqual([{ cluster: 'prod', service: 'web', taskDefinition: 'web:39' }]);
});

test.each(['diagnosed', 'submitted'])('a %s plan runs with an edit that the guardrails allow', async (origin) => {
  const hasAlarm = origin === 'diagnosed';
  const server = await start(createDatabase(), { hasAlarm });
  const post = async (path: string, body: object) => {
    server.advance(1);
    const { status, bytes } = await server.send('POST', `/api/v1/${path}`, { as: 'owner', body });
    expect(status, bytes.toString()).toBeLessThan(300);
  };
  const target = { kind: 'AWS::RDS::DBInstance', name: 'orders', region, account };
  const proposal = {
    action: 'rds.grow-storage',
    target,
    params: { storageGiB: 120 },
    cause: 'rds.storage-low',
    reason: 'Full',
  };
  if (!hasAlarm) await post('proposals', { proposals: [proposal] });
  for (const storageGiB of [130, 60_000]) {
    const request = await server.until('an approval request', () => findPendingApproval(server));
    await post(`approvals/${formatApprovalName(request)}/edit`, { planHash: request.planHash, params: { storageGiB } });
  }
  await server.approve();
  if (hasAlarm) await server.sendAlarm('OK');
  expect(await server.finish()).toMatchObject({ status: 'looks_healthy' });
  expect(server.listInputs('ModifyDBInstance')).toMatchObject([{ AllocatedStorage: '130' }]);
});

test.each([
  ['is back above its threshold', 12 * 2 ** 30, 'looks_healthy', /Nothing fails now/],
  ['stays below its threshold', 2 ** 30, 'escalated', /returns 1070000000/],
  ['is no longer reported', undefined, 'escalated', /returns no data/],
])("verifies a fix with the alarm's own metric, which %s", async (_, valueAfter, status, reason) => {
  const database = createDatabase();
  const alarm = { Namespace: 'Shop', MetricName: 'Headroom', Statistic: 'Minimum', Period: 60, StateValue: 'ALARM' };
  database.operations.DescribeAlarms = () => ({
    MetricAlarms: [{ ...alarm, ComparisonOperator: 'LessThanThreshold', Threshold: 5 * 2 ** 30 }],
  });
  const getHeadroom = (time: number) =>
    database.instance.AllocatedStorage > 90 ? valueAfter : (time < changedAt ? 9 : 2) * 2 ** 30;
  const server = await start({
    ...database,
    metric: (name, time, dimensions) =>
      name === 'Headroom' ? getHeadroom(time) : database.metric(name, time, dimensions),
  });
  await server.approve();
  await server.sendAlarm('OK');
  const incident = await server.finish();
  const { body } = await server.send('GET', `/api/v1/incidents/${incident.id}`, { as: 'ada' });
  expect({ ...body, evidence: (body as IncidentDetails).evidence.toSorted(compareByTime).slice(0, 1) }).toMatchObject({
    incident: { status },
    remediations: expect.arrayContaining([expect.objectContaining({ reason: expect.stringMatching(reason) })]),
    evidence: [
      {
        alertQueries: [
          {
            result: {
              rule: { measures: [{ query: 'Minimum of Shop Headroom', threshold: { operator: '<' } }] },
              violation: { from: '2026-03-01T07:42:00.000Z' },
              link: 'https://console.aws.amazon.com/cloudwatch/home?region=eu-west-1#alarmsV2:alarm/orders',
            },
          },
        ],
      },
    ],
  });
});
