// The emulator has no SQS redrive and no node group updates. test/integration/server/alerts/aws-alarms.test.ts covers those.
import { APIGateway } from '@aws-sdk/client-api-gateway';
import { ApiGatewayV2 } from '@aws-sdk/client-apigatewayv2';
import { CloudControl } from '@aws-sdk/client-cloudcontrol';
import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { CloudWatchLogs } from '@aws-sdk/client-cloudwatch-logs';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { EC2 } from '@aws-sdk/client-ec2';
import { ECS } from '@aws-sdk/client-ecs';
import { ElasticLoadBalancingV2 } from '@aws-sdk/client-elastic-load-balancing-v2';
import { ElastiCache } from '@aws-sdk/client-elasticache';
import { Lambda } from '@aws-sdk/client-lambda';
import { RDS } from '@aws-sdk/client-rds';
import { SFN } from '@aws-sdk/client-sfn';
import { SNS } from '@aws-sdk/client-sns';
import { SQS } from '@aws-sdk/client-sqs';
import { STS } from '@aws-sdk/client-sts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import guardrails from '../../../layers/default-config/guardrails.json' with { type: 'json' };
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { AwsActionId, type AwsChange } from '../../../src/contracts/aws/changes.ts';
import { awsResourceTypes } from '../../../src/contracts/aws/resource-types/registry.ts';
import { type AwsRef, awsKinds } from '../../../src/contracts/aws/resources.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { Guardrails } from '../../../src/contracts/config/settings.ts';
import type { AwsStep } from '../../../src/contracts/remediation/step.ts';
import { revertChange } from '../../../src/core/actions/changes/release.ts';
import { collectAwsState } from '../../../src/core/diagnosis/aws/collect.ts';
import { diffSettings } from '../../../src/core/evidence/aws/settings.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import { awsExecutor } from '../../../src/core/execution/executors/aws.ts';
import type { ExecutionContext } from '../../../src/core/execution/executors/executor.ts';
import {
  AwsActionResources,
  buildExecutorPolicy,
  buildReaderPolicy,
  type IamPolicy,
} from '../../../src/shared/aws/permissions.ts';
import { account, region, type Stack, startMiniStack } from '../../../tools/stack/up.ts';
import { createAutoScalingGroup } from './auto-scaling.ts';
import { readIamResults } from './iam-results.ts';

let stack: Stack;
beforeAll(async () => {
  stack = await startMiniStack();
});
afterAll(() => stack.close());

const config = () => ({
  endpoint: stack.endpoint,
  region,
  credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
});
const aws = createAws({ regions: [region], actions: AwsActionId.options, connect: async () => config() });
const open = (identity: 'reader' | 'executor' = 'reader') => aws.open({ account, region }, identity);
const read = async (ref: AwsRef) => (await open()).describe(ref);

/** Checks that only the executor can apply a change, and returns the description afterwards. */
async function apply(ref: AwsRef, change: AwsChange) {
  const resource = (await read(ref)) ?? expect.unreachable();
  await expect((await open()).apply(ref, resource, change)).rejects.toMatchObject({ code: 'Forbidden' });
  await (await open('executor')).apply(ref, resource, change);
  return read(ref);
}

let roleCount = 0;

/** Connects as a new role. The emulator serves all requests, and records which of them the policy would deny. */
async function connectWith(policy: IamPolicy) {
  const RoleName = `role-${++roleCount}`;
  const callIam = async (parameters: Record<string, string>) => {
    const headers = { authorization: `AWS4-HMAC-SHA256 Credential=test/20260101/${region}/iam/aws4_request` };
    const body = new URLSearchParams({ Version: '2010-05-08', RoleName, ...parameters });
    expect((await fetch(stack.endpoint, { method: 'POST', headers, body })).status).toBe(200);
  };
  const trust = {
    Version: policy.Version,
    Statement: [{ Effect: 'Allow', Principal: { AWS: '*' }, Action: 'sts:AssumeRole' }],
  };
  await callIam({ Action: 'CreateRole', AssumeRolePolicyDocument: JSON.stringify(trust) });
  await callIam({ Action: 'PutRolePolicy', PolicyName: 'generated', PolicyDocument: JSON.stringify(policy) });
  const { Credentials } = await new STS(config()).assumeRole({
    RoleArn: toRoleArn(RoleName),
    RoleSessionName: RoleName,
  });
  const {
    AccessKeyId: accessKeyId = '',
    SecretAccessKey: secretAccessKey = '',
    SessionToken: sessionToken = '',
  } = Credentials ?? {};
  const connection = { ...config(), credentials: { accessKeyId, secretAccessKey, sessionToken } };
  function listDenied() {
    const results = readIamResults(stack).filter(({ caller }) => caller === RoleName);
    expect(results).not.toEqual([]);
    return results.filter(({ allowed }) => !allowed).map(({ action }) => action);
  }
  return {
    connection,
    listDenied,
    aws: createAws({ regions: [region], actions: AwsActionId.options, connect: async () => connection }),
  };
}

const toRoleArn = (name: string) => `arn:aws:iam::${account}:role/${name}`;
const readSettings = async (ref: AwsRef) => (await read(ref))?.settings ?? expect.unreachable();
const toContext = (access: { aws: typeof aws }) =>
  ({ ports: { aws: access.aws }, attribution: { session: 'test' }, attempt: 'first', output: {} }) as ExecutionContext;

/** Makes a change, and plans the one step that undoes it. */
async function planRestore(ref: AwsRef, change: () => Promise<unknown>) {
  const before = await readSettings(ref);
  await change();
  const after = await readSettings(ref);
  const target = { ...ref, account, region };
  const record = await collectAwsState(aws, { resource: target, at: toInstant(Date.now()), session: 'test' });
  const draft = revertChange.build(
    { fields: diffSettings(before, after) },
    { target, cluster: createClusterState(record), guardrails: Guardrails.parse(guardrails) },
  );
  if ('refused' in draft) expect.unreachable(draft.refused);
  expect(draft.steps).toHaveLength(1);
  return { before, after, step: draft.steps?.[0] as AwsStep };
}

/** Repeats a call while the resource is being updated, as the workflow does. */
const expectOutcome = (call: () => Promise<{ outcome: string }> | undefined, outcome: string) =>
  expect.poll(call, { timeout: 30_000 }).toMatchObject({ outcome });

/**
 * Undoes a change with the policy of its opt-in, and rolls that back with the policy for other resources.
 *
 * @returns The actions that the second policy denies.
 */
async function restore(ref: AwsRef, change: () => Promise<unknown>, roles: string[] = []) {
  const { before, after, step } = await planRestore(ref, change);
  const connect = (arns: string[]) =>
    connectWith(buildExecutorPolicy(AwsActionResources.parse({ [step.change.action]: arns })));
  const [allowed, other] = [await connect([step.arn, ...roles]), await connect([`${step.arn}-other`])];
  await expectOutcome(() => awsExecutor.execute(step, toContext(allowed)), 'done');
  expect(await readSettings(ref)).toEqual(before);
  expect(allowed.listDenied()).toEqual([]);
  await expectOutcome(() => awsExecutor.rollBack?.(step, toContext(other)), 'done');
  expect(await readSettings(ref)).toEqual(after);
  return other.listDenied();
}

async function createFunction(FunctionName: string) {
  const lambda = new Lambda(config());
  const { FunctionArn = '' } = await lambda.createFunction({
    FunctionName,
    Role: toRoleArn('worker'),
    PackageType: 'Image',
    Code: { ImageUri: 'worker:1' },
    Environment: { Variables: { PASSWORD: 'Zq81xLw0pTv4', TABLE: 'orders' } },
  });
  return { lambda, FunctionName, FunctionArn, ref: { kind: awsKinds.function, name: FunctionName } };
}

test('rolls an ECS service back, and passes only the named role', async () => {
  const ecs = new ECS(config());
  const service = { cluster: 'shop', service: 'basket' };
  await ecs.createCluster({ clusterName: 'shop' });
  for (const image of ['basket:1', 'basket:2', 'basket:3'])
    await ecs.registerTaskDefinition({
      family: 'basket',
      taskRoleArn: toRoleArn('basket'),
      containerDefinitions: [{ name: 'app', image }],
    });
  await ecs.createService({ cluster: 'shop', serviceName: 'basket', taskDefinition: 'basket:1', desiredCount: 0 });
  const deploy = () => ecs.updateService({ ...service, taskDefinition: 'basket:3' });
  const ref = { kind: awsKinds.service, namespace: 'shop', name: 'basket' };
  expect(await restore(ref, deploy, [toRoleArn('basket')])).toEqual(['ecs:UpdateService', 'iam:PassRole']);
});

test.for([
  ['Shop-*', 'Shop*', []],
  ['Other-*', 'Other*', ['ecs:RegisterTaskDefinition', 'ecs:TagResource', 'ecs:UpdateService', 'iam:PassRole']],
] as const)(
  'deploys a copy of a deregistered task definition, with the roles %s and the families %s',
  async ([roles, families, denied]) => {
    const ecs = new ECS(config());
    const [cluster, family] = [`copies-${denied.length}`, `ShopTask${denied.length}`];
    await ecs.createCluster({ clusterName: cluster });
    for (const image of ['cart:1', 'cart:2'])
      await ecs.registerTaskDefinition({
        family,
        taskRoleArn: toRoleArn('Shop-TaskRole1A2B-x7'),
        containerDefinitions: [{ name: 'app', image }],
      });
    await ecs.createService({ cluster, serviceName: 'cart', taskDefinition: `${family}:1`, desiredCount: 0 });
    const ref = { kind: awsKinds.service, namespace: cluster, name: 'cart' };
    const { before, after, step } = await planRestore(ref, async () => {
      await ecs.updateService({ cluster, service: 'cart', taskDefinition: `${family}:2` });
      await ecs.deregisterTaskDefinition({ taskDefinition: `${family}:1` });
    });
    const services = denied.length > 0 ? `${step.arn}-other` : step.arn;
    const arns = [services, toRoleArn(roles), `arn:aws:ecs:${region}:${account}:task-definition/${families}`];
    const access = await connectWith(buildExecutorPolicy(AwsActionResources.parse({ 'ecs.roll-back': arns })));
    await expectOutcome(() => awsExecutor.execute(step, toContext(access)), 'done');
    expect(await readSettings(ref)).toEqual({ ...before, taskDefinition: `${family}:3` });
    expect([...new Set(access.listDenied())].sort()).toEqual(denied);
    await expectOutcome(() => awsExecutor.rollBack?.(step, toContext(access)), 'done');
    expect(await readSettings(ref)).toEqual(after);
  },
);

test("restores a function's configuration and concurrency", async () => {
  const { lambda, FunctionName, ref } = await createFunction('orders');
  const Environment = { Variables: { PASSWORD: 'Zq81xLw0pTv4', TABLE: 'order', DEBUG: '1' } };
  expect(
    await restore(ref, () => lambda.updateFunctionConfiguration({ FunctionName, Environment, Timeout: 1 })),
  ).toEqual(['lambda:UpdateFunctionConfiguration']);
  expect(
    await restore(ref, () => lambda.putFunctionConcurrency({ FunctionName, ReservedConcurrentExecutions: 1 })),
  ).toEqual(['lambda:PutFunctionConcurrency']);
});

test('keeps a newer edit of another variable, and refuses if its own was edited again', async () => {
  const { lambda, FunctionName, ref } = await createFunction('billing');
  const set = (TABLE: string, PASSWORD = 'Zq81xLw0pTv4') =>
    lambda.updateFunctionConfiguration({ FunctionName, Environment: { Variables: { PASSWORD, TABLE } } });
  const { step } = await planRestore(ref, () => set('order'));
  expect(JSON.stringify(step)).not.toContain('Zq81xLw0pTv4');
  await set('other');
  await expectOutcome(() => awsExecutor.execute(step, toContext({ aws })), 'refused');
  await set('order', 'Rotated7hGt52');
  await expectOutcome(() => awsExecutor.execute(step, toContext({ aws })), 'done');
  expect((await readSettings(ref)).env).toMatchObject([{ value: 'Rotated7hGt52' }, { value: 'orders' }]);
});

test("restores an event source mapping and a queue's settings", async () => {
  const { lambda, FunctionName, ref } = await createFunction('mailer');
  const sqs = new SQS(config());
  const { QueueUrl } = await sqs.createQueue({ QueueName: 'mail' });
  const queue = { kind: awsKinds.queue, name: 'mail' };
  const { UUID } = await lambda.createEventSourceMapping({
    FunctionName,
    EventSourceArn: `arn:aws:sqs:${region}:${account}:mail`,
  });
  expect((await read(ref))?.related).toEqual([queue]);
  expect(await restore(ref, () => lambda.updateEventSourceMapping({ UUID, Enabled: false, BatchSize: 1 }))).toEqual([
    'lambda:UpdateEventSourceMapping',
  ]);
  await sqs.createQueue({ QueueName: 'mail-dead' });
  const RedrivePolicy = JSON.stringify({
    deadLetterTargetArn: `arn:aws:sqs:${region}:${account}:mail-dead`,
    maxReceiveCount: 1,
  });
  const Attributes = { DelaySeconds: '900', RedrivePolicy };
  expect(await restore(queue, () => sqs.setQueueAttributes({ QueueUrl, Attributes }))).toEqual([
    'sqs:SetQueueAttributes',
  ]);
});

test("restores a table's capacity", async () => {
  const dynamoDb = new DynamoDB(config());
  const toTable = (WriteCapacityUnits: number) => ({
    TableName: 'orders',
    ProvisionedThroughput: { ReadCapacityUnits: 10, WriteCapacityUnits },
  });
  await dynamoDb.createTable({
    ...toTable(500),
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
  });
  const ref = { kind: 'AWS::DynamoDB::Table', name: 'orders' };
  expect(await restore(ref, () => dynamoDb.updateTable(toTable(5)))).toEqual(['dynamodb:UpdateTable']);
});

test("lists APIs, topics, state machines and other types with the reader's policy, and finds what they call", async () => {
  const { FunctionArn, ref: callee } = await createFunction('checkout');
  const rest = new APIGateway(config());
  const { id: restApiId } = await rest.createRestApi({ name: 'shop' });
  const method = { restApiId, resourceId: (await rest.getResources({ restApiId })).items?.[0]?.id, httpMethod: 'GET' };
  const uri = `arn:aws:apigateway:${region}:lambda:path/2015-03-31/functions/${FunctionArn}/invocations`;
  const authorizerUri = uri.replace(callee.name, 'tokens');
  const { id: authorizerId } = await rest.createAuthorizer({ restApiId, name: 'tokens', type: 'TOKEN', authorizerUri });
  await rest.putMethod({ ...method, authorizationType: 'CUSTOM', authorizerId });
  await rest.putIntegration({ ...method, type: 'AWS_PROXY', integrationHttpMethod: 'POST', uri });
  const http = new ApiGatewayV2(config());
  const { ApiId = '' } = await http.createApi({ Name: 'shop', ProtocolType: 'HTTP' });
  await http.createIntegration({
    ApiId,
    IntegrationType: 'AWS_PROXY',
    IntegrationUri: FunctionArn,
    PayloadFormatVersion: '2.0',
  });
  await http.createAuthorizer({
    ApiId,
    Name: 'tokens',
    AuthorizerType: 'REQUEST',
    AuthorizerUri: authorizerUri,
    IdentitySource: [],
  });
  const sns = new SNS(config());
  await sns.subscribe({
    TopicArn: (await sns.createTopic({ Name: 'shop' })).TopicArn,
    Protocol: 'lambda',
    Endpoint: FunctionArn,
  });
  const definition = JSON.stringify({
    StartAt: 'Run',
    States: { Run: { Type: 'Task', Resource: FunctionArn, End: true } },
  });
  await new SFN(config()).createStateMachine({ name: 'shop', roleArn: toRoleArn('worker'), definition });
  // The emulator's Cloud Control API knows only what was created through it.
  const DesiredState = JSON.stringify({ Id: 'shop', DomainName: 'shop', Hook: FunctionArn });
  await new CloudControl(config()).createResource({ TypeName: 'AWS::OpenSearchService::Domain', DesiredState });

  const { aws, connection, listDenied } = await connectWith(buildReaderPolicy(['/aws/*']));
  const reader = await aws.open({ account, region }, 'reader');
  const callers: string[] = [];
  for (const { kind } of awsResourceTypes)
    for (const ref of (await reader.list(kind)).refs) {
      const { related } = (await reader.describe(ref)) ?? expect.unreachable(kind);
      if (related.some(({ name }) => name === callee.name)) callers.push(kind.split('::')[2] ?? '');
    }
  expect(callers).toEqual(['RestApi', 'Api', 'Topic', 'Domain', 'StateMachine']);
  for (const api of [
    { kind: 'AWS::ApiGateway::RestApi', name: 'shop' },
    { kind: 'AWS::ApiGatewayV2::Api', name: ApiId },
  ])
    expect(await reader.describe(api)).toMatchObject({ state: { authorizers: ['tokens'] }, gaps: [] });
  expect(listDenied()).toEqual([]);
  await new APIGateway(connection).getApiKeys({ includeValues: true });
  expect(listDenied()).toEqual(['apigateway:GET']);
});

test("reads the error and the state of a failed execution with the reader's policy", async () => {
  const sfn = new SFN(config());
  const States = {
    Load: { Type: 'Pass', Next: 'Reject' },
    Reject: { Type: 'Fail', Error: 'NoRows', Cause: 'It is empty' },
  };
  const definition = JSON.stringify({ StartAt: 'Load', States });
  const { stateMachineArn } = await sfn.createStateMachine({
    name: 'import',
    roleArn: toRoleArn('worker'),
    definition,
  });
  await sfn.startExecution({ stateMachineArn, input: '{"customer":"Ada"}' });
  const { aws, listDenied } = await connectWith(buildReaderPolicy(['/aws/*']));
  const reader = await aws.open({ account, region }, 'reader');
  const range = { from: toInstant(Date.now() - 600_000), to: toInstant(Date.now() + 600_000) };
  await expect
    .poll(() => reader.searchLogs({ type: 'executions', group: 'import' }, [], range), { timeout: 10_000 })
    .toMatchObject({ events: [{ message: 'Execution failed in state Reject: NoRows: It is empty' }] });
  expect(listDenied()).toEqual([]);
});

test.each(awsResourceTypes.map(({ kind }) => kind))('a missing %s is reported as absent', async (kind) => {
  expect(await read({ kind, namespace: 'missing', name: 'missing' })).toBeUndefined();
});

test('grows the storage of a DB instance', async () => {
  await new RDS(config()).createDBInstance({
    DBInstanceIdentifier: 'orders',
    Engine: 'postgres',
    DBInstanceClass: 'db.t3.micro',
    AllocatedStorage: 20,
    MasterUsername: 'app',
    MasterUserPassword: 'only-for-this-test',
  });
  const after = await apply(
    { kind: awsKinds.database, name: 'orders' },
    { action: 'rds.grow-storage', before: 20, after: 30 },
  );
  expect(after).toMatchObject({ state: { storageGiB: 30, engine: 'postgres', pendingChanges: [] }, gaps: [] });
});

test('scales and redeploys an ECS service', async () => {
  const ecs = new ECS(config());
  const options = { 'awslogs-group': '/ecs/web', 'awslogs-region': region, 'awslogs-stream-prefix': 'ecs' };
  await ecs.createCluster({ clusterName: 'prod' });
  await ecs.registerTaskDefinition({
    family: 'web',
    containerDefinitions: [{ name: 'app', image: 'web', logConfiguration: { logDriver: 'awslogs', options } }],
  });
  await ecs.createService({ cluster: 'prod', serviceName: 'web', taskDefinition: 'web', desiredCount: 0 });
  const ref = { kind: awsKinds.service, namespace: 'prod', name: 'web' };
  const scaled = await apply(ref, { action: 'ecs.scale', before: 0, after: 2 });
  expect(scaled).toMatchObject({
    state: { desired: 2, hasTargetTracking: false },
    logSources: [{ group: '/ecs/web', streamPrefix: 'ecs/app/' }],
    gaps: [],
  });
  const before = (scaled?.state.kind === awsKinds.service && scaled.state.deployments[0]?.id) || expect.unreachable();
  expect(await apply(ref, { action: 'ecs.redeploy', before })).not.toHaveProperty('state.deployments.0.id', before);
});

test('resizes an Auto Scaling group', async () => {
  await createAutoScalingGroup(config(), 'web');
  const after = { desired: 2, max: 2 };
  const change = { action: 'autoscaling.set-size', before: { desired: 1, max: 1 }, after } as const;
  expect(await apply({ kind: awsKinds.autoScalingGroup, name: 'web' }, change)).toMatchObject({
    state: after,
    gaps: [],
  });
});

test('moves a Lambda alias, and finds the function as the consumer of a queue', async () => {
  const lambda = new Lambda(config());
  const FunctionName = 'worker';
  await lambda.createFunction({
    FunctionName,
    Role: `arn:aws:iam::${account}:role/worker`,
    PackageType: 'Image',
    Code: { ImageUri: 'worker:1' },
    Environment: { Variables: { KEY: 'private-value' } },
    Publish: true,
  });
  await lambda.updateFunctionCode({ FunctionName, ImageUri: 'worker:2', Publish: true });
  await lambda.createAlias({ FunctionName, Name: 'live', FunctionVersion: '2' });
  const ref = { kind: awsKinds.function, name: FunctionName };
  const after = await apply(ref, { action: 'lambda.roll-back-alias', alias: 'live', before: '2', after: '1' });
  expect(after).toMatchObject({ state: { aliases: [{ name: 'live', version: '1' }] }, gaps: [] });
  expect(JSON.stringify(after?.state)).not.toContain('private-value');

  const sqs = new SQS(config());
  const { QueueUrl } = await sqs.createQueue({ QueueName: 'jobs' });
  await sqs.sendMessage({ QueueUrl, MessageBody: 'job' });
  await lambda.createEventSourceMapping({
    FunctionName,
    EventSourceArn: `arn:aws:sqs:${region}:${account}:jobs`,
    Enabled: false,
  });
  expect(await read({ kind: awsKinds.queue, name: 'jobs' })).toMatchObject({
    state: { visible: 1, consumers: [{ state: 'Disabled' }] },
    related: [ref],
  });
});

test('follows a load balancer to its targets', async () => {
  const elb = new ElasticLoadBalancingV2(config());
  const { LoadBalancerArn = '' } = (await elb.createLoadBalancer({ Name: 'web' })).LoadBalancers?.[0] ?? {};
  const { TargetGroupArn } =
    (await elb.createTargetGroup({ Name: 'web', Protocol: 'HTTP', Port: 80, TargetType: 'ip' })).TargetGroups?.[0] ??
    {};
  await elb.createListener({
    LoadBalancerArn,
    Port: 80,
    Protocol: 'HTTP',
    DefaultActions: [{ Type: 'forward', TargetGroupArn }],
  });
  await elb.registerTargets({ TargetGroupArn, Targets: [{ Id: '10.0.0.1' }, { Id: '10.0.0.2' }] });
  const name = LoadBalancerArn.split(':loadbalancer/')[1] ?? '';
  const group = (await read({ kind: awsKinds.loadBalancer, name }))?.related[0] ?? expect.unreachable();
  expect((await read(group))?.state).toMatchObject({ loadBalancer: name, targets: [{ count: 2 }] });

  const tags = { 'elbv2.k8s.aws/cluster': 'prod', 'ingress.k8s.aws/resource': 'shop/public-web:80' };
  await elb.addTags({
    ResourceArns: [TargetGroupArn ?? ''],
    Tags: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })),
  });
  expect((await read(group))?.state).toMatchObject({
    members: [{ id: '10.0.0.1', port: 80 }, { id: '10.0.0.2' }],
    createdFor: { cluster: 'prod', ingressBackend: 'shop/public-web' },
  });
});

test('reads the state and VPC of an instance', async () => {
  const ec2 = new EC2(config());
  const { Instances } = await ec2.runInstances({ ImageId: 'ami-12345678', MinCount: 1, MaxCount: 1 });
  const { InstanceId = '', VpcId } = Instances?.[0] ?? {};
  await ec2.stopInstances({ InstanceIds: [InstanceId] });
  expect(await read({ kind: awsKinds.instance, name: InstanceId })).toMatchObject({
    state: { status: expect.stringMatching(/^stopp/), vpc: VpcId, failedChecks: [] },
    gaps: [],
  });
});

test('follows a replication group to its nodes', async () => {
  await new ElastiCache(config()).createReplicationGroup({
    ReplicationGroupId: 'sessions',
    ReplicationGroupDescription: 'Sessions',
    Engine: 'redis',
    NumCacheClusters: 2,
  });
  const group = await read({ kind: awsKinds.cacheGroup, name: 'sessions' });
  expect(group).toMatchObject({ state: { endpoints: expect.arrayContaining([expect.any(String)]) }, gaps: [] });
  expect(await read(group?.related[0] ?? expect.unreachable())).toMatchObject({ state: { kind: awsKinds.cache } });
});

test('reads the history of an alarm and searches logs', async () => {
  const now = Date.now();
  const range = { from: toInstant(now - 600_000), to: toInstant(now + 60_000) };
  const cloudWatch = new CloudWatch(config());
  const metric = { MetricName: 'Errors', Dimensions: [{ Name: 'FunctionName', Value: 'worker' }] };
  await cloudWatch.putMetricData({
    Namespace: 'AWS/Lambda',
    MetricData: [1, 3].map((Value) => ({ ...metric, Value, Timestamp: new Date(now - Value * 60_000) })),
  });
  await cloudWatch.putMetricAlarm({
    ...metric,
    Namespace: 'AWS/Lambda',
    AlarmName: 'errors',
    Statistic: 'Sum',
    Period: 60,
    EvaluationPeriods: 1,
    Threshold: 0,
    ComparisonOperator: 'GreaterThanThreshold',
  });
  const reader = await open();
  expect(await reader.readAlarm('errors', range)).toMatchObject({
    metricNames: ['Errors'],
    history: [{ value: 3 }, { value: 1 }],
  });

  const logs = new CloudWatchLogs(config());
  const stream = { logGroupName: '/ecs/api', logStreamName: 'ecs/app/1' };
  await logs.createLogGroup(stream);
  await logs.createLogStream(stream);
  await logs.putLogEvents({
    ...stream,
    logEvents: ['started', 'FATAL no route'].map((message) => ({ message, timestamp: now })),
  });
  expect((await reader.searchLogs({ group: '/ecs/api' }, ['FATAL'], range)).events).toMatchObject([
    { message: 'FATAL no route' },
  ]);
});
