// @module-tag slow
import { expect, test } from 'vitest';
import { createAws } from '../../../../../src/adapters/aws-resources/accounts.ts';
import type { AwsDescription, AwsSettings } from '../../../../../src/contracts/aws/evidence.ts';
import { type AwsRef, awsKinds } from '../../../../../src/contracts/aws/resources.ts';
import { isOwnManager } from '../../../../../src/contracts/changes/change.ts';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import type { AwsStep } from '../../../../../src/contracts/remediation/step.ts';
import { createAwsEvidence } from '../../../../../src/core/diagnosis/aws/collect.ts';
import { maskSettings } from '../../../../../src/core/evidence/aws/settings.ts';
import { createOwnWriteItem, describeWrite } from '../../../../../src/core/evidence/history/aws/calls.ts';
import { keepReads } from '../../../../../src/core/evidence/history/aws/collected-reads.ts';
import { addAwsChanges, listRegionChanges } from '../../../../../src/core/evidence/history/aws/evidence.ts';
import { addStackUpdates } from '../../../../../src/core/evidence/history/aws/stacks.ts';
import { meterAws } from '../../../../../src/core/platform/access/evidence-sources/scan-budget.ts';
import type { Aws, AwsAccount } from '../../../../../src/core/platform/ports/aws.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { lambda } from '../../../../support/builders/aws.ts';
import { createRecorder, start } from '../../../../support/change-recorder.ts';
import { account, region, startFakeAws } from '../../../../support/fakes/fake-aws.ts';

const tenant = 'default';
const location = { account, region };
const orders = { kind: awsKinds.function, name: 'orders' };
const basket = { kind: awsKinds.service, namespace: 'prod', name: 'basket' };
const role = `arn:aws:iam::${account}:role/service/orders`;
const after = (seconds: number) => addSeconds(start, seconds);
const toEnv = (TABLE: string, PASSWORD = 'Zq81xLw0pTv4') =>
  Object.entries({ PASSWORD, TABLE }).map(([name, value]) => ({ name, value }));

/** An account in memory. `call` adds an event to CloudTrail. */
function createAccount() {
  const recorder = createRecorder();
  const { ports, state } = recorder;
  const resources = new Map<AwsRef, AwsDescription>();
  const events: (Parameters<typeof describeWrite>[0] & { region: string; arrivesAt?: string })[] = [];
  const trail = { reads: [] as string[], isDenied: false, lookups: 0 };
  const reader: Partial<AwsAccount> = {
    id: account,
    list: async (kind) => ({ refs: [...resources.keys()].filter((ref) => ref.kind === kind), isPartial: false }),
    async describe({ name }) {
      trail.reads.push(name);
      return [...resources].find(([ref]) => ref.name === name)?.[1];
    },
    async listWrites(where, { from, to }, next = '0') {
      if (trail.isDenied) throw new MendgateError('Forbidden', 'cloudtrail:LookupEvents was denied', '');
      trail.lookups += 1;
      const found = events
        .filter(
          ({ region, at, arrivesAt = at }) => region === where && at >= from && at <= to && arrivesAt <= state.now,
        )
        .sort((a, b) => b.at.localeCompare(a.at));
      const end = Number(next) + 50;
      return { writes: found.slice(Number(next), end), next: end < found.length ? `${end}` : undefined };
    },
    readMetrics: async () => [],
    findStack: async () => undefined,
  };
  const aws: Aws = {
    actions: [],
    regions: [region],
    getRedactionKey: async () => 'key',
    open: async () => reader as AwsAccount,
  };
  const eks = { name: 'live', ...location };
  Object.assign(ports, { aws, inventory: { clusters: [{ id: 'prod', eks }] } });
  return {
    ...{ ...recorder, trail, resources, events },
    set(ref: AwsRef, settings: AwsSettings, revisions: AwsDescription['revisions'] = []) {
      const lists = { events: [], related: [], logSources: [], gaps: [] };
      resources.set(ref, { state: { kind: 'Other', arn: ref.name }, settings, revisions, ...lists });
    },
    call(action: string, seconds: number, by: string, parameters: Record<string, string>, isAutomatic = false) {
      const [service = '', name = ''] = action.split(':');
      const identifiers = Object.entries(parameters).map(([key, value]) => ({ key, value }));
      const where = service === 'iam' ? 'us-east-1' : region;
      events.push({
        id: `${events.length}`,
        service,
        name,
        at: after(seconds),
        by,
        identifiers,
        isAutomatic,
        region: where,
      });
    },
    /** `meanwhile` runs between the read of the resource and its comparison with the history. */
    async investigate(ref: AwsRef, meanwhile?: () => Promise<unknown>) {
      const reads = keepReads(ports, tenant);
      const opened = await reads.aws.open(location, 'reader');
      const { settings = {}, ...description } = (await opened.describe(ref)) as AwsDescription;
      await meanwhile?.();
      const resource = {
        ...description,
        ref,
        settings: maskSettings(ref.kind, settings, 'key'),
        metrics: {},
        changes: [],
        logs: [],
      };
      const evidence = { ...createAwsEvidence(aws, { ...ref, ...location }), resources: [resource] };
      const record = {
        schema: 'mendgate.cluster-state/1' as const,
        source: 'AWS',
        at: state.now,
        reads: [],
        aws: evidence,
      };
      const result = (await addAwsChanges(ports, record, { tenant, session: 'test', clock: ports.clock, reads })).aws;
      return { changes: result?.resources[0]?.changes ?? [], gaps: result?.changeGaps };
    },
  };
}

test('an incident finds a change at once, and late events add its time and author without repeating it', async () => {
  const { set, call, record, advance, investigate, dump, ports, state } = createAccount();
  set(orders, { env: toEnv('orders'), reservedConcurrency: 50, role });
  await record();
  set(orders, { env: toEnv('ordres', 'Hn52kPq7vXc9'), reservedConcurrency: 1, role }, [
    { at: after(100), keys: ['env', 'role'] },
  ]);
  advance(120);
  const env = [{ before: expect.stringMatching(/^secret:/) }, { before: 'orders', after: 'ordres' }];
  const concurrency = [{ path: ['reservedConcurrency'], before: 50, after: 1 }];
  expect((await investigate(orders)).changes).toMatchObject([
    { notBefore: after(60), at: after(180), diff: concurrency },
    // AWS dates only the last edit of the two variables.
    { notBefore: after(60), at: after(100), diff: env },
  ]);

  call('lambda:UpdateFunctionConfiguration', 99, 'ada', { functionName: 'orders' });
  call('lambda:PutFunctionConcurrency', 80, 'bob', {
    functionName: `arn:aws:lambda:${region}:${account}:function:orders`,
  });
  call('iam:DeleteRolePolicy', 70, 'eve', { roleName: 'orders', policyName: 'tables' });
  await record();
  await record();
  const { changes, gaps } = await investigate(orders);
  expect(changes).toMatchObject([
    { at: after(100), by: 'ada', diff: env },
    { at: after(80), by: 'bob', diff: concurrency },
    { by: 'eve', object: { kind: 'AWS::IAM::Role', name: 'orders' }, message: 'DeleteRolePolicy (tables)' },
  ]);
  expect(changes.filter((change) => 'notBefore' in change)).toEqual([]);
  expect(gaps?.[0]).toMatch(/searched in aws:eu-west-1 up to .*09:05 UTC.*late/);
  expect(dump()).not.toMatch(/Zq81xLw0pTv4|Hn52kPq7vXc9/);
  const listed = await listRegionChanges(ports.store, { tenant, cluster: `aws:${region}`, from: start, to: state.now });
  expect(listed.changes.map(({ by }) => by)).toEqual(['ada', 'bob']);
});

test('an incident records a change without a second read of the resource', async () => {
  const { set, record, advance, investigate, trail } = createAccount();
  set(orders, { timeout: 30 });
  await record();
  set(orders, { timeout: 1 });
  advance(60);
  trail.reads.length = 0;
  expect((await investigate(orders)).changes).toMatchObject([{ diff: [{ before: 30, after: 1 }] }]);
  expect(trail.reads).toEqual(['orders']);
});

test('what an incident has read does not replace a newer state that was recorded meanwhile', async () => {
  const { set, record, advance, investigate } = createAccount();
  set(orders, { timeout: 30 });
  await record();
  set(orders, { timeout: 1 });
  advance(60);
  const { changes } = await investigate(orders, async () => {
    set(orders, { timeout: 2 });
    advance(5);
    await investigate(orders);
  });
  expect(changes).toMatchObject([{ diff: [{ before: 30, after: 2 }] }]);
});

test.each([false, true])('a revision says what ran before, once (with a history: %s)', async (hasHistory) => {
  const { set, record, advance, investigate } = createAccount();
  set(basket, { taskDefinition: 'basket:40' });
  if (hasHistory) await record();
  set(basket, { taskDefinition: 'basket:41' }, [
    { at: after(70), keys: ['taskDefinition'], before: { taskDefinition: 'basket:39' } },
  ]);
  advance(90);
  expect((await investigate(basket)).changes).toMatchObject([
    { at: after(70), diff: [{ before: 'basket:39', after: 'basket:41' }] },
  ]);
});

test("recognizes Mendgate's own write without CloudTrail, and not a user's right after it", async () => {
  const { set, record, investigate, ports } = createAccount();
  set(orders, { timeout: 1 });
  await record();
  const change = { action: 'lambda.set-configuration', fields: [{ path: ['timeout'], before: 1, after: 30 }] };
  const operation = { tenant, proposal: 'a'.repeat(20), id: 'id', isRollback: false, at: after(110) };
  await ports.store.write([
    createOwnWriteItem({ ref: { ...orders, ...location }, change } as unknown as AwsStep, operation),
  ]);
  set(orders, { timeout: 30 });
  await record();
  set(orders, { timeout: 2 });
  await record();
  expect((await investigate(orders)).changes.map(({ by, diff }) => [isOwnManager(by), diff?.[0]?.before])).toEqual([
    [false, 30],
    [true, 1],
  ]);
});

test('has the events of what a resource uses and of a cluster, and leaves out what an autoscaler set', async () => {
  const { set, call, record, investigate, list } = createAccount();
  const uses = {
    kmsKey: `arn:aws:kms:${region}:${account}:key/1234abcd-12ab-34cd-56ef-1234567890ab`,
    securityGroups: ['sg-0a1b2c3d4e5f67890'],
  };
  set(basket, { desiredCount: 4, ...uses });
  await record();
  set(basket, { desiredCount: 2, ...uses });
  call('kms:DisableKey', 80, 'eve', { keyId: '1234abcd-12ab-34cd-56ef-1234567890ab' });
  call('ec2:RevokeSecurityGroupEgress', 70, 'eve', { groupId: 'sg-0a1b2c3d4e5f67890' });
  call('ecs:UpdateService', 90, 'AutoScaling', { cluster: 'prod', service: 'basket' }, true);
  call('eks:UpdateClusterVersion', 90, 'ada', { name: 'live' });
  call('eks:UpdateClusterVersion', 90, 'bob', { name: 'other' });
  await record();
  expect((await investigate(basket)).changes).toMatchObject([
    { message: 'DisableKey' },
    { message: 'RevokeSecurityGroupEgress' },
  ]);
  expect((await list('shop')).changes).toMatchObject([{ by: 'ada', object: { kind: 'Cluster', name: 'live' } }]);
});

test('reads all new resources and then a bounded number in turn, and reports what it cannot read', async () => {
  const { set, record, trail, investigate, resources } = createAccount();
  set(orders, {});
  for (let index = 1; index < 90; index++) set({ kind: awsKinds.queue, name: `queue-${index}` }, {});
  const counts = [];
  for (const seconds of [60, 60, 60, 420]) {
    await record(seconds);
    counts.push(trail.reads.splice(0).length);
  }
  expect(counts).toEqual([90, 0, 0, 60]);

  trail.isDenied = true;
  delete resources.get(orders)?.settings;
  for (const seconds of [600, 600]) await record(seconds);
  expect((await investigate(orders)).gaps?.join('\n')).toMatch(
    /^CloudTrail could not be read .* 09:10 UTC: \S+ was denied\n.*could not be read/s,
  );
});

test.for([
  { perMinute: 400, lateSeconds: 840, hasGap: false },
  { perMinute: 900, lateSeconds: 300, hasGap: false },
  { perMinute: 1200, lateSeconds: 300, hasGap: true },
])('with $perMinute events a minute, one that is $lateSeconds seconds late is found or in a gap', async (row) => {
  const { set, record, call, events, trail, investigate } = createAccount();
  set(orders, {});
  await record(60);
  call('lambda:PutFunctionConcurrency', 65, 'ada', { functionName: 'orders' });
  Object.assign(events[0] ?? {}, { arrivesAt: after(65 + row.lateSeconds) });
  for (let minute = 1; minute <= 17; minute++) {
    for (let index = 0; index < row.perMinute; index++)
      call('logs:CreateLogStream', 60 * (minute + index / row.perMinute), 'app', {});
    trail.lookups = 0;
    await record(60);
    // Two Regions are read, because only one has the events of IAM.
    expect(trail.lookups).toBeLessThanOrEqual(31);
  }
  const { changes, gaps = [] } = await investigate(orders);
  expect(gaps.some((gap) => gap.includes('too many events'))).toBe(row.hasGap);
  if (!row.hasGap) expect(changes).toMatchObject([{ by: 'ada' }]);
});

test('finds the resources in CloudTrail records, and keeps no other parameter', async () => {
  const toEvent = (action: string, requestParameters: object, record = {}) => ({
    EventName: action.split(':')[1],
    EventTime: 0,
    CloudTrailEvent: JSON.stringify({
      eventSource: `${action.split(':')[0]}.amazonaws.com`,
      requestParameters,
      ...record,
    }),
  });
  const functionArn = `arn:aws:lambda:${region}:${account}:function:worker`;
  const Events = [
    toEvent('lambda:UpdateFunctionConfiguration20150331v2', {
      functionName: 'orders',
      environment: { DB_NAME: 'hunter2' },
    }),
    toEvent('lambda:UpdateEventSourceMapping20150331', { uUID: '1' }, { responseElements: { functionArn } }),
    toEvent('sqs:SetQueueAttributes', { queueUrl: `https://sqs.${region}.amazonaws.com/${account}/jobs` }),
    toEvent('rds:ModifyDBInstance', { dBInstanceIdentifier: 'db', masterUserPassword: 'hunter2' }),
    toEvent('ec2:ModifySecurityGroupRules', { ModifySecurityGroupRulesRequest: { GroupId: 'sg-1' } }),
    toEvent('kms:CreateGrant', { keyId: 'key-1' }),
    toEvent('dynamodb:DeleteTable', { tableName: 'orders' }, { errorCode: 'AccessDenied' }),
  ];
  const { connection } = await startFakeAws({ operations: { LookupEvents: () => ({ Events }) }, metric: () => 0 });
  const reader = await createAws({ regions: [region], actions: [], connect: async () => connection }).open(
    location,
    'reader',
  );
  const { writes } = await reader.listWrites(region, { from: start, to: start });
  expect(JSON.stringify(writes)).not.toContain('hunter2');
  expect(
    writes.flatMap((write) => describeWrite(write, location)).map(({ object, message }) => `${message} ${object.name}`),
  ).toEqual([
    'UpdateFunctionConfiguration orders',
    'UpdateEventSourceMapping worker',
    'SetQueueAttributes jobs',
    'ModifyDBInstance db',
    'ModifySecurityGroupRules sg-1',
  ]);
});

test("an incident's metrics count in its cost, up to a limit", async () => {
  const { ports } = createAccount();
  const reader = await meterAws(ports, { tenant, id: 'incident' }).open(location, 'reader');
  const read = () => reader.readMetrics(new Array(15_000), { from: start, to: start });
  await read();
  await expect(read()).rejects.toMatchObject({ code: 'Throttled' });
  expect(
    (await loadItem(ports.store, schemas.scanUsage, keys.scanUsage(tenant, 'incident')))?.value.costUsd,
  ).toBeCloseTo(0.15);
});

test('a detail that was not recorded before is no change', async () => {
  const { set, record, advance, investigate } = createAccount();
  const aliases = [{ name: 'live', version: '2' }];
  set(orders, { aliases });
  await record();
  set(orders, { aliases, published: [{ name: 'live', timeout: 3 }] });
  advance(120);
  expect((await investigate(orders)).changes).toEqual([]);
});

test('the copy that Mendgate deploys is its own change', async () => {
  const { set, record, advance, investigate, ports, state } = createAccount();
  set(basket, { taskDefinition: 'basket:41' });
  await record();
  advance(60);
  const change = {
    action: 'ecs.roll-back',
    fields: [{ path: ['taskDefinition'], before: 'basket:41', after: 'basket:39' }],
  };
  const operation = { tenant, proposal: 'a'.repeat(20), id: 'op', isRollback: false, at: state.now };
  await ports.store.write([createOwnWriteItem({ ref: { ...basket, ...location }, change } as AwsStep, operation)]);
  set(basket, { taskDefinition: 'basket:42' });
  advance(60);
  expect((await investigate(basket)).changes.map(({ by }) => isOwnManager(by))).toEqual([true]);
});

test('changes get the update of their stack as their author, unless someone else made them', async () => {
  const event = (seconds: number, ResourceStatus: string, PhysicalResourceId = 'id') => ({
    ...{ StackId: 'id', Timestamp: after(seconds), ResourceStatus, PhysicalResourceId },
  });
  const events = [
    ...[event(100, 'UPDATE_IN_PROGRESS'), event(110, 'UPDATE_COMPLETE', 'arn:live'), event(130, 'UPDATE_COMPLETE')],
    ...[event(700, 'UPDATE_IN_PROGRESS'), event(710, 'UPDATE_COMPLETE', 'other'), event(730, 'UPDATE_COMPLETE')],
    ...[event(900, 'UPDATE_IN_PROGRESS'), event(910, 'UPDATE_IN_PROGRESS', 'orders')],
  ];
  const member = { StackName: 'Shop', ResourceType: orders.kind, PhysicalResourceId: 'orders' };
  const { connection, calls } = await startFakeAws({
    metric: () => undefined,
    operations: {
      DescribeStackResources: () => ({ StackResources: { member } }),
      DescribeStackEvents: () => ({ StackEvents: { member: events.toReversed() } }),
    },
  });
  const aws = createAws({ regions: [region], actions: [], connect: async () => connection });
  const changes = [
    { at: after(600), notBefore: after(0) },
    { at: after(110), by: 'ada' },
    { at: after(110), by: 'ada', isFromStack: true },
    { at: after(710) },
    { at: after(950) },
  ].map((change) => ({ ...change, message: 'updated' }));
  const resource = { ...lambda(), changes };
  const namesake = { ...resource, ref: { kind: 'AWS::DynamoDB::Table', name: 'orders' } };
  const { resources } = await addStackUpdates(
    () => aws.open(location, 'reader'),
    [resource, resource, namesake],
    start,
  );
  expect(resources[0]?.changes.map(({ by }) => by)).toEqual([
    'CloudFormation stack Shop',
    'ada',
    'CloudFormation stack Shop, deployed by ada',
    undefined,
    'CloudFormation stack Shop',
  ]);
  expect(resources[0]?.changes[0]).toMatchObject({ stack: 'Shop', notBefore: after(100), at: after(132) });
  expect(resources[2]?.changes).toEqual(changes);
  expect(calls.filter(({ operation }) => operation === 'DescribeStackEvents')).toHaveLength(1);
});
