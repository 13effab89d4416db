// Each case is set up twice. Mendgate changes one copy, and a user changes the other with the rendered commands.

import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { ECS } from '@aws-sdk/client-ecs';
import { Lambda } from '@aws-sdk/client-lambda';
import { RDS } from '@aws-sdk/client-rds';
import { SQS } from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { AwsActionId, type AwsChange, invertChange } from '../../../src/contracts/aws/changes.ts';
import { type AwsRef, awsKinds } from '../../../src/contracts/aws/resources.ts';
import type { FieldDiff } from '../../../src/contracts/changes/change.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { type AwsStep, hasRollback } from '../../../src/contracts/remediation/step.ts';
import { toAwsStep } from '../../../src/core/actions/aws/define.ts';
import { setSettings } from '../../../src/core/actions/aws/set.ts';
import { revertChange } from '../../../src/core/actions/changes/release.ts';
import { collectAwsState } from '../../../src/core/diagnosis/aws/collect.ts';
import { diffSettings } from '../../../src/core/evidence/aws/settings.ts';
import { findAwsView } from '../../../src/core/evidence/aws/view.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import { awsExecutor } from '../../../src/core/execution/executors/aws.ts';
import type { ExecutionContext } from '../../../src/core/execution/executors/executor.ts';
import { lookUpReferences } from '../../../src/core/planning/aws-references.ts';
import { toSteps } from '../../../src/core/planning/build-plan.ts';
import { redactStep } from '../../../src/core/platform/common/masking.ts';
import { renderCommand } from '../../../src/views/commands/render.ts';
import { ensureClient } from '../../../tools/clients/install.ts';
import { account, region, type Stack, startMiniStack } from '../../../tools/stack/up.ts';
import { guardrails } from '../../support/builders/actions.ts';
import * as fake from '../../support/fakes/fake-aws.ts';
import { createFakeFunction } from '../../support/fakes/fake-lambda.ts';
import { awkwardText, paste } from '../../support/process/shell.ts';
import { createAutoScalingGroup } from './auto-scaling.ts';

let stack: Stack;
let bin: string;
beforeAll(async () => {
  bin = ensureClient('aws');
  stack = await startMiniStack();
});
afterAll(() => stack.close());

const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
const config = () => ({ endpoint: stack.endpoint, region, credentials });

/** Connects Mendgate and a user's terminal to an endpoint. The terminal has no default Region. */
function connect(endpoint: string, place: { account: string; region: string }) {
  const connection = { endpoint, credentials };
  const aws = createAws({ regions: [place.region], actions: AwsActionId.options, connect: async () => connection });
  const env = { AWS_ENDPOINT_URL: endpoint, AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test', HOME: stack.dir };
  const context = {
    ports: { aws },
    proposal: { id: 'test' },
    attempt: 'first',
    output: {},
  } as unknown as ExecutionContext;
  async function collect(ref: AwsRef, fields: readonly FieldDiff[] = []) {
    const target = { ...ref, ...place };
    const record = await collectAwsState(aws, { resource: target, at: toInstant(Date.now()), session: 'test' });
    if (record.aws) await lookUpReferences(aws, record.aws, [{ object: ref, fields }], 'test');
    return { target, cluster: createClusterState(record) };
  }
  return {
    collect,
    read: async (ref: AwsRef) => (await (await aws.open(place, 'reader')).describe(ref)) ?? expect.unreachable(),
    /** The call is repeated while the resource is being updated, as the workflow does. */
    execute: (step: AwsStep) =>
      expect.poll(() => awsExecutor.execute(step, context), { timeout: 30_000 }).toMatchObject({ outcome: 'done' }),
    rollBack: (step: AwsStep) =>
      expect.poll(() => awsExecutor.rollBack?.(step, context), { timeout: 30_000 }).toMatchObject({ outcome: 'done' }),
    observe: (step: AwsStep, direction: 'forward' | 'rollback') =>
      awsExecutor.observe?.(step, { ...context, direction }),
    paste: (step: AwsStep, direction: 'forward' | 'rollback') =>
      paste(renderCommand(redactStep(step), direction, {}), direction === 'forward' ? 'zsh' : 'bash', { bin, env }),
    async planChange(ref: AwsRef, change: AwsChange): Promise<AwsStep[]> {
      const { target, cluster } = await collect(ref);
      const effect = invertChange(change) && change.action !== 'rds.grow-storage' ? 'reversible' : 'irreversible';
      const view = findAwsView(cluster, target) ?? expect.unreachable();
      return [{ ...toAwsStep(target, view, change, { title: 'Change', effect, idempotent: true }), source: 'state' }];
    },
  };
}
const emulator = () => connect(stack.endpoint, { account, region });
const planChange = (ref: AwsRef, change: AwsChange) => emulator().planChange(ref, change);

/** Makes a change, and plans the steps that undo it. */
async function planRestore(ref: AwsRef, change: () => Promise<unknown>): Promise<AwsStep[]> {
  const { read, collect } = emulator();
  const { settings: before = {} } = await read(ref);
  await change();
  const { settings: after = {} } = await read(ref);
  const context = await collect(ref, diffSettings(after, before));
  const draft = revertChange.build({ fields: diffSettings(before, after) }, { ...context, guardrails });
  if ('refused' in draft) expect.unreachable(draft.refused);
  return toSteps(draft, 'history').filter((step) => step.type === 'aws.change');
}

/** Plans the steps that give a function more memory, and a new variable. */
async function planSet(name: string, hasAlias: boolean): Promise<AwsStep[]> {
  const { lambda, ref } = await createFunction(name);
  if (hasAlias) {
    await lambda.publishVersion({ FunctionName: name });
    await lambda.createAlias({ FunctionName: name, Name: 'live', FunctionVersion: '1' });
  }
  const edits = [
    { path: 'memorySize', value: 256 },
    { path: 'env[BATCH].value', value: 5 },
  ];
  const draft = setSettings.build({ edits }, { ...(await emulator().collect(ref)), guardrails });
  if ('refused' in draft) expect.unreachable(draft.refused);
  return toSteps(draft, 'submitter').filter((step) => step.type === 'aws.change');
}

const password = 'Zq81xLw0pTv4';
const [awkwardLine = ''] = awkwardText.split('\n');

async function createFunction(FunctionName: string) {
  const lambda = new Lambda(config());
  await lambda.createFunction({
    FunctionName,
    Role: `arn:aws:iam::${account}:role/worker`,
    PackageType: 'Image',
    Code: { ImageUri: 'worker:1' },
    Environment: { Variables: { PASSWORD: password, KEPT: awkwardText, TEXT: awkwardLine } },
  });
  const Environment = { Variables: { PASSWORD: password, KEPT: awkwardText, TEXT: `${awkwardLine}!`, DEBUG: '1' } };
  const misconfigure = () => lambda.updateFunctionConfiguration({ FunctionName, Environment, Timeout: 1 });
  return { lambda, misconfigure, ref: { kind: awsKinds.function, name: FunctionName } };
}

/** Plans the restore of a release that has moved an alias from version 1 to version 2. */
async function release(FunctionName: string, deletesVersion: boolean) {
  const { lambda, misconfigure, ref } = await createFunction(FunctionName);
  await lambda.publishVersion({ FunctionName });
  await lambda.createAlias({ FunctionName, Name: 'live', FunctionVersion: '1' });
  await (deletesVersion ? misconfigure() : lambda.updateFunctionCode({ FunctionName, ImageUri: 'worker:2' }));
  return planRestore(ref, async () => {
    await lambda.publishVersion({ FunctionName });
    await lambda.updateAlias({ FunctionName, Name: 'live', FunctionVersion: '2' });
    if (deletesVersion) await lambda.deleteFunction({ FunctionName, Qualifier: '1' });
  });
}

async function createService(name: string) {
  const ecs = new ECS(config());
  await ecs.createCluster({ clusterName: name });
  for (const image of ['cart:1', 'cart:2'])
    await ecs.registerTaskDefinition({
      family: name,
      containerDefinitions: [{ name: 'app', image, environment: [{ name: 'TEXT', value: awkwardText }] }],
      tags: [{ key: 'team', value: 'shop' }],
    });
  await ecs.createService({ cluster: name, serviceName: name, taskDefinition: `${name}:1`, desiredCount: 0 });
  const deploy = () => ecs.updateService({ cluster: name, service: name, taskDefinition: `${name}:2` });
  return { ecs, deploy, ref: { kind: awsKinds.service, namespace: name, name } };
}

async function createQueue(QueueName: string) {
  const { QueueUrl } = await new SQS(config()).createQueue({ QueueName });
  return { QueueUrl, arn: `arn:aws:sqs:${region}:${account}:${QueueName}` };
}

/** The first word of each name is the ID of the action. Each function is given a name for its resources. */
const cases: Record<string, (name: string) => Promise<AwsStep[]>> = {
  async 'lambda.set-configuration'(name) {
    const { ref, misconfigure } = await createFunction(name);
    return planRestore(ref, misconfigure);
  },
  async 'lambda.set-concurrency'(FunctionName) {
    const { lambda, ref } = await createFunction(FunctionName);
    return planRestore(ref, () => lambda.putFunctionConcurrency({ FunctionName, ReservedConcurrentExecutions: 1 }));
  },
  async 'lambda.set-event-source'(FunctionName) {
    const { lambda, ref } = await createFunction(FunctionName);
    const EventSourceArn = (await createQueue(FunctionName)).arn;
    const { UUID } = await lambda.createEventSourceMapping({ FunctionName, EventSourceArn });
    const FilterCriteria = { Filters: [{ Pattern: '{"body":["a"]}' }] };
    const limits = { BatchSize: 1, MaximumBatchingWindowInSeconds: 5, ScalingConfig: { MaximumConcurrency: 2 } };
    return planRestore(ref, () => lambda.updateEventSourceMapping({ UUID, Enabled: false, FilterCriteria, ...limits }));
  },
  'lambda.set-configuration to new values': (name) => planSet(name, false),
  'lambda.roll-back-alias to a version with new values': (name) => planSet(name, true),
  'lambda.roll-back-alias': (name) => release(name, false),
  'lambda.roll-back-alias to a deleted version': (name) => release(name, true),
  async 'ecs.roll-back'(name) {
    const { ref, deploy } = await createService(name);
    return planRestore(ref, deploy);
  },
  async 'ecs.roll-back to a deregistered task definition'(name) {
    const { ecs, ref, deploy } = await createService(name);
    return planRestore(ref, () => deploy().then(() => ecs.deregisterTaskDefinition({ taskDefinition: `${name}:1` })));
  },
  'ecs.scale': async (name) =>
    planChange((await createService(name)).ref, { action: 'ecs.scale', before: 0, after: 2 }),
  async 'ecs.redeploy'(name) {
    const { ref } = await createService(name);
    const { state } = await emulator().read(ref);
    const before = (state.kind === awsKinds.service && state.deployments[0]?.id) || expect.unreachable();
    return planChange(ref, { action: 'ecs.redeploy', before });
  },
  async 'autoscaling.set-size'(name) {
    await createAutoScalingGroup(config(), name);
    const sizes = { before: { desired: 1, max: 1 }, after: { desired: 2, max: 3 } };
    return planChange({ kind: awsKinds.autoScalingGroup, name }, { action: 'autoscaling.set-size', ...sizes });
  },
  async 'rds.grow-storage'(name) {
    await new RDS(config()).createDBInstance({
      DBInstanceIdentifier: name,
      Engine: 'postgres',
      DBInstanceClass: 'db.t3.micro',
      AllocatedStorage: 20,
      MasterUsername: 'app',
      MasterUserPassword: password,
    });
    return planChange({ kind: awsKinds.database, name }, { action: 'rds.grow-storage', before: 20, after: 30 });
  },
  async 'sqs.set-attributes'(name) {
    const [{ QueueUrl }, { arn }] = [await createQueue(name), await createQueue(`${name}-dead`)];
    const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: arn, maxReceiveCount: '1' });
    const Attributes = { DelaySeconds: '900', RedrivePolicy };
    return planRestore({ kind: awsKinds.queue, name }, () =>
      new SQS(config()).setQueueAttributes({ QueueUrl, Attributes }),
    );
  },
  async 'dynamodb.set-capacity'(TableName) {
    const dynamoDb = new DynamoDB(config());
    const withWrites = (WriteCapacityUnits: number) => ({
      ProvisionedThroughput: { ReadCapacityUnits: 10, WriteCapacityUnits },
    });
    const KeySchema = [{ AttributeName: 'id', KeyType: 'HASH' as const }];
    await dynamoDb.createTable({
      TableName,
      ...withWrites(500),
      KeySchema,
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
      GlobalSecondaryIndexes: [
        { IndexName: 'byId', KeySchema, Projection: { ProjectionType: 'ALL' }, ...withWrites(400) },
      ],
    });
    const GlobalSecondaryIndexUpdates = [{ Update: { IndexName: 'byId', ...withWrites(4) } }];
    return planRestore({ kind: 'AWS::DynamoDB::Table', name: TableName }, () =>
      dynamoDb.updateTable({ TableName, ...withWrites(5), GlobalSecondaryIndexUpdates }),
    );
  },
};

/** Reads what a step can change, without what tells the two copies apart. */
async function readState({ ref }: AwsStep) {
  const { settings, state } = await emulator().read(ref as AwsRef);
  const text = JSON.stringify({ settings, storage: 'storageGiB' in state && state.storageGiB });
  return JSON.parse(text.replaceAll(ref.name, 'own').replace(/[\da-f-]{36}/g, 'id'));
}

const stale = { code: 1, stderr: expect.stringContaining('nothing was changed') };
let copies = 0;

for (const [name, setUp] of Object.entries(cases))
  test(`${name}: the command and its undo do what Mendgate does`, {
    tags: name === 'ecs.roll-back' ? ['smoke'] : [],
  }, async () => {
    const { execute, observe, paste } = emulator();
    const [own, user] = [await setUp(`copy-${copies++}`), await setUp(`copy-${copies++}`)];
    const [ownLast, last] = [own.at(-1), user.at(-1)] as [AwsStep, AwsStep];
    expect(name.split(' ')[0]).toBe(last.change.action);
    const before = await readState(last);

    for (const step of own) await execute(step);
    for (const step of user) {
      const result = await paste(step, 'forward');
      expect(result).toMatchObject({ code: 0, stderr: '' });
      expect(result.command + result.stdout).not.toContain(password);
      expect(await observe(step, 'forward')).toEqual({
        is: 'after' in step.change || 'fields' in step.change ? 'applied' : 'unknown',
      });
    }
    expect(await readState(last)).toEqual(await readState(ownLast));
    expect(await paste(last, 'forward'), 'the second time').toMatchObject(stale);

    if (!hasRollback(last)) return;
    for (const step of user.toReversed()) {
      expect(await paste(step, 'rollback')).toMatchObject({ code: 0, stderr: '' });
      expect(await observe(step, 'rollback')).toEqual({ is: 'applied' });
    }
    expect(await readState(last)).toEqual(before);
  });

test('Mendgate gives the callers of an alias new values, and rolls them back', async () => {
  const { execute, rollBack } = emulator();
  const steps = await planSet('new-values', true);
  const readServed = async () => (await readState(steps[0] ?? expect.unreachable())).settings;
  const before = await readServed();
  for (const step of steps) await execute(step);
  expect(await readServed()).toMatchObject({ published: [{ name: 'live', memorySize: 256 }] });
  for (const step of steps.toReversed()) await rollBack(step);
  expect(await readServed()).toEqual(before);
});

test('a command does nothing in another account', async () => {
  const [step = expect.unreachable()] = (await cases['ecs.scale']?.('elsewhere')) ?? [];
  const result = await emulator().paste({ ...step, ref: { ...step.ref, account: '999999999999' } }, 'forward');
  expect(result).toMatchObject({ code: 1, stderr: 'Sign in to AWS account 999999999999 first.\n' });
  expect(await emulator().observe(step, 'forward')).toEqual({ is: 'waiting' });
});

test('a command publishes no version that would release the edit of somebody else', async () => {
  const [restore, publication] = (await release('edited', true)) as [AwsStep, AwsStep];
  await emulator().execute(restore);
  await new Lambda(config()).updateFunctionConfiguration({ FunctionName: 'edited', MemorySize: 512 });
  expect(await emulator().paste(publication, 'forward')).toMatchObject(stale);
});

test('a command publishes a version that lets the stack deploy the same fix', async () => {
  const now = () => toInstant(Date.now());
  const lambda = createFakeFunction({ Description: 'Takes "new" orders', Timeout: 30 }, { now, versions: 'deleted' });
  lambda.deploy({ Timeout: 1 });
  lambda.update({ Timeout: 30 });
  const { connection } = await fake.startFakeAws({ operations: lambda.operations, metric: () => undefined });
  const { planChange, paste } = connect(connection.endpoint, { account: fake.account, region: fake.region });
  const move = { action: 'lambda.roll-back-alias', alias: 'live', before: '2', after: '1' } as const;
  const change = { ...move, publish: { replaces: '1', settings: ['timeout'] } };
  const [step] = (await planChange({ kind: awsKinds.function, name: 'orders' }, change)) as [AwsStep];
  const { Description } = lambda.latest;
  expect(await paste(step, 'forward')).toMatchObject({ code: 0, stderr: '' });
  expect([lambda.getServed().Timeout, lambda.latest.Description]).toEqual([30, Description]);
  expect(() => lambda.deploy({ Timeout: 30 })).not.toThrow();
});

const queue = { url: 'https://sqs.eu-west-1.amazonaws.com/111122223333/dead' };
const nodeGroup = '/clusters/prod/node-groups/main';

/** The emulator lacks these operations. `isChanged` makes the stand-in report that somebody else has acted. */
const requestCases: [AwsRef, AwsChange, write: string, (isChanged: () => boolean) => fake.FakeAccount['operations']][] =
  [
    [
      { kind: awsKinds.queue, name: 'dead' },
      { action: 'sqs.redrive', before: toInstant(1_700_000_000_123), messagesPerSecond: 10 },
      'StartMessageMoveTask',
      (isChanged) => ({
        GetQueueUrl: () => ({ QueueUrl: queue.url }),
        GetQueueAttributes: () => ({
          Attributes: { ApproximateNumberOfMessages: '5', ApproximateNumberOfMessagesNotVisible: '0' },
        }),
        ListDeadLetterSourceQueues: () => ({ queueUrls: [`${queue.url}-source`] }),
        ListMessageMoveTasks: () => ({
          Results: [{ Status: 'COMPLETED', StartedTimestamp: 1_700_000_000_123 + Number(isChanged()) }],
        }),
      }),
    ],
    [
      { kind: awsKinds.nodeGroup, namespace: 'prod', name: 'main' },
      { action: 'eks.set-node-group-size', before: { desired: 2, max: 2 }, after: { desired: 3, max: 4 } },
      `POST ${nodeGroup}/update-config`,
      (isChanged) => ({
        [`GET ${nodeGroup}`]: () => ({
          nodegroup: {
            nodegroupArn: 'arn:aws:eks:eu-west-1:111122223333:nodegroup/prod/main/1',
            status: 'ACTIVE',
            scalingConfig: isChanged()
              ? { minSize: 1, desiredSize: 3, maxSize: 4 }
              : { minSize: 1, desiredSize: 2, maxSize: 2 },
          },
        }),
      }),
    ],
  ];

for (const [ref, change, write, listOperations] of requestCases)
  test(`${change.action}: the command sends the request that Mendgate sends`, async () => {
    let isChanged = false;
    const operations = { ...listOperations(() => isChanged), [write]: () => ({}) };
    const { calls, connection } = await fake.startFakeAws({ operations, metric: () => undefined });
    const { planChange, execute, paste } = connect(connection.endpoint, { account: fake.account, region: fake.region });
    const [step] = (await planChange(ref, change)) as [AwsStep];
    const listWrites = () =>
      calls
        .filter(({ operation }) => operation === write)
        .map(({ input: { clientRequestToken: _, ...input } }) => input);

    await execute(step);
    expect(await paste(step, 'forward')).toMatchObject({ code: 0, stderr: '' });
    isChanged = true;
    expect(await paste(step, 'forward')).toMatchObject(stale);
    const [sent] = listWrites();
    expect(listWrites()).toEqual([sent, sent]);
    if (!hasRollback(step)) return;
    await execute({ ...step, change: invertChange(change) as AwsChange });
    expect(await paste(step, 'rollback')).toMatchObject({ code: 0, stderr: '' });
    expect(listWrites()[3]).toEqual(listWrites()[2]);
  });

test('every action on AWS has a case', { tags: ['smoke'] }, () => {
  const covered = [
    ...Object.keys(cases).map((name) => name.split(' ')[0]),
    ...requestCases.map(([, { action }]) => action),
  ];
  expect(covered).toEqual(expect.arrayContaining(AwsActionId.options));
});
