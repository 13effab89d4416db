// The emulator has no SQS redrive and no node group updates. test/integration/server/alerts/aws-alarms.test.ts covers those.
import { AutoScaling } from '@aws-sdk/client-auto-scaling';
import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { CloudWatchLogs } from '@aws-sdk/client-cloudwatch-logs';
import { EC2 } from '@aws-sdk/client-ec2';
import { ECS } from '@aws-sdk/client-ecs';
import { ElasticLoadBalancingV2 } from '@aws-sdk/client-elastic-load-balancing-v2';
import { ElastiCache } from '@aws-sdk/client-elasticache';
import { Lambda } from '@aws-sdk/client-lambda';
import { RDS } from '@aws-sdk/client-rds';
import { SQS } from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { AwsActionId, type AwsChange } from '../../../src/contracts/aws/changes.ts';
import { type AwsRef, awsKinds } from '../../../src/contracts/aws/resources.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { account, region, type Stack, startMiniStack } from '../../../tools/stack/up.ts';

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
  const { state } = (await read(ref)) ?? expect.unreachable();
  await expect((await open()).apply(ref, state, change)).rejects.toMatchObject({ code: 'Forbidden' });
  await (await open('executor')).apply(ref, state, change);
  return read(ref);
}

test.each(Object.values(awsKinds))('a missing %s is reported as absent', async (kind) => {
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
  await new AutoScaling(config()).createAutoScalingGroup({ AutoScalingGroupName: 'web', MinSize: 1, MaxSize: 1 });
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
  expect(JSON.stringify(after)).not.toContain('private-value');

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
  expect(await reader.searchLogs({ group: '/ecs/api' }, ['FATAL'], range)).toMatchObject([
    { message: 'FATAL no route' },
  ]);
});
