// @module-tag slow
import { describe, expect, onTestFinished, test } from 'vitest';
import { buildAppTemplate, type Scenario } from '../../../../src/adapters/demo/index.ts';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { getDefaultWebhooks, upsertWebhook } from '../../../../src/runtime/local/bootstrap.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { account, type FakeAccount, region } from '../../../support/fakes/fake-aws.ts';
import { answerWith, scriptAgent } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import {
  buildNode,
  type ClusterExtras,
  describeInstance,
  startedAt,
  startGraph,
} from '../../../support/server/graph.ts';
import { administer } from '../../../support/server/tenancy.ts';

const LoadBalancer = 'app/public/50dc6c495c0c9188';
const TargetGroup = 'targetgroup/k8s-shop-cart-0a1b2c3d4e/73e2d6bc24d8a067';
const toArn = (name: string) => `arn:aws:elasticloadbalancing:${region}:${account}:${name}`;
const toMetric = (dimensions: object) => ({
  namespace: 'AWS/ApplicationELB',
  name: 'HTTPCode_Target_5XX_Count',
  dimensions,
});
const alarm = toMetric({ LoadBalancer, TargetGroup });
const errorsSince = startedAt - 840;

/** An account whose target group has healthy targets that fail requests. */
function createAccount({ target = { Id: '10.0.1.7', Port: 8080 }, tags = {}, operations = {} } = {}): FakeAccount {
  const healthy = { Target: target, TargetHealth: { State: 'healthy' } };
  const Tags = { member: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })) };
  const group = { VpcId: 'vpc-1', LoadBalancerArns: { member: toArn(`loadbalancer/${LoadBalancer}`) } };
  const names = ['targetgroup/quiet/1', TargetGroup];
  return {
    metric(name, time, dimensions) {
      if (name === 'RequestCount') return 1200;
      if (name !== 'HTTPCode_Target_5XX_Count') return undefined;
      return time >= errorsSince && dimensions.TargetGroup === TargetGroup ? 430 : 2;
    },
    operations: {
      DescribeLoadBalancers: () => ({ LoadBalancers: { member: { State: { Code: 'active' } } } }),
      DescribeTargetGroups: () => ({
        TargetGroups: { member: names.map((name) => ({ ...group, TargetGroupArn: toArn(name) })) },
      }),
      DescribeTargetHealth: () => ({ TargetHealthDescriptions: { member: healthy } }),
      DescribeTags: () => ({ TagDescriptions: { member: { Tags } } }),
      DescribeInstances: (input) => describeInstance({ vpcId: input['InstanceId.1'] === 'i-0a' ? 'vpc-1' : 'vpc-2' }),
      DescribeInstanceStatus: () => ({}),
      ListClusters: () => ({}),
      ...operations,
    },
  };
}

const bind = (name = TargetGroup, service = 'cart'): KubeObject => ({
  apiVersion: 'elbv2.k8s.aws/v1beta1',
  kind: 'TargetGroupBinding',
  metadata: { name: service, namespace: 'shop' },
  spec: { targetGroupARN: toArn(name), serviceRef: { name: service, port: 80 } },
});

/** Both clusters use the same pod address and node port for cart. */
const onInstance = (instance: string, ...objects: KubeObject[]): ClusterExtras => ({
  objects: [buildNode('demo-node', instance), ...objects],
  edit({ kind, metadata, spec, status }) {
    if (!metadata.name.startsWith('cart')) return {};
    if (kind === 'Pod') return { status: { ...(status as object), podIP: '10.0.1.7' } };
    return kind === 'Service'
      ? { spec: { ...(spec as object), ports: [{ port: 80, targetPort: 8080, nodePort: 31080 }] } }
      : {};
  },
});
const inVpcs = { demo: onInstance('i-0b'), prod: onInstance('i-0a') };
const bound = { prod: { objects: [bind()] } };

describe('an alarm on a load balancer', () => {
  const eks = { name: 'shop-eu', account, region };
  test.each([
    ['a TargetGroupBinding', {}, bound, 'TargetGroupBinding cart'],
    ['a pod address in its VPC', {}, inVpcs, 'in vpc-1'],
    ['an instance and a node port', { target: { Id: 'i-0a', Port: 31080 } }, inVpcs, 'node port 31080'],
    [
      'the tags of an Ingress',
      { tags: { 'elbv2.k8s.aws/cluster': 'shop-eu', 'ingress.k8s.aws/resource': 'shop/public-web-cart:80' } },
      { demo: { eks: { ...eks, account: '444455556666' } }, prod: { eks } },
      'tags',
    ],
    [
      'the tags of a Service',
      { tags: { 'kubernetes.io/cluster/prod': 'owned', 'kubernetes.io/service-name': 'shop/cart' } },
      inVpcs,
      'tags',
    ],
    [
      'its targets, if a binding was copied',
      {},
      { demo: onInstance('i-0b', bind()), prod: onInstance('i-0a', bind()) },
      'in vpc-1',
    ],
    ['its targets, if only a copy is bound', {}, { ...inVpcs, demo: onInstance('i-0b', bind()) }, 'in vpc-1'],
    [
      'a binding, although a cluster in another account has a copy',
      {},
      { ...bound, demo: { ...bound.prod, eks: { ...eks, account: '444455556666' } } },
      'TargetGroupBinding cart',
    ],
    [
      'the binding whose Service exists',
      {},
      { prod: { objects: [bind(TargetGroup, 'basket'), bind()] } },
      'TargetGroupBinding cart',
    ],
  ])('leads to the right cluster by %s', async (_, fields, clusters, proof) => {
    const server = await startGraph({ ...createAccount(fields), clusters });
    await server.sendAlarm(alarm);
    const incident = await server.investigate();
    expect(incident).toMatchObject({ status: 'waiting', cluster: 'prod', namespace: 'shop', workload: 'cart' });
    expect(JSON.stringify(incident.diagnosis?.findings[0]?.evidence)).toContain(proof);
    expect(server.listWrites('demo')).toEqual([]);
  });

  test('gets a fix there, which is no recovery while the alarm fires', async () => {
    const server = await startGraph({ ...createAccount(), clusters: bound });
    await server.sendAlarm(alarm);
    await server.investigate();
    expect(new Set(server.listWrites('prod'))).toEqual(new Set(['dry-run']));
    await server.approve();
    expect(await server.finish()).toMatchObject({ status: 'escalated' });
    expect(server.listWrites('prod')).toContain('applied');
    expect(server.listWrites('demo')).toEqual([]);
  });

  test.each([
    ['recovered', 2],
    ['escalated', 430],
  ])('ends %s if its own metric is %i after the fix', async (status, errorsAfter) => {
    const definition = {
      AlarmName: 'shop',
      StateValue: 'ALARM',
      Namespace: alarm.namespace,
      MetricName: alarm.name,
      Dimensions: Object.entries(alarm.dimensions).map(([Name, Value]) => ({ Name, Value })),
      Statistic: 'Sum',
      Period: 60,
      Threshold: 50,
      ComparisonOperator: 'GreaterThanThreshold',
    };
    const { operations, metric } = createAccount({
      operations: { DescribeAlarms: () => ({ MetricAlarms: [definition] }) },
    });
    const server = await startGraph({
      operations,
      clusters: bound,
      metric: (name, time, dimensions) =>
        name === alarm.name && time > startedAt ? errorsAfter : metric(name, time, dimensions),
    });
    await server.sendAlarm(alarm);
    await server.investigate();
    await server.approve();
    await server.sendAlarm(alarm, 'OK');
    expect(await server.finish()).toMatchObject({ status });
  });

  test('blames the release of a workload whose pods are ready, behind the only group with new errors', async () => {
    const images = ['1.4.2', '1.5.0'].map((tag) => ({ image: `registry.example/shop/cart:${tag}` }));
    const revisions = images.map((image, index) => ({
      secondsAgo: index === 0 ? 800_000 : 300,
      template: buildAppTemplate('cart', image),
    }));
    const scenario: Scenario = {
      namespace: 'shop',
      workloads: [{ name: 'cart', replicas: 2, revisions, requirements: {} }],
    };
    const clusters = { ...bound, demo: { objects: [bind('targetgroup/quiet/1')] } };
    const server = await startGraph({ ...createAccount(), scenario, clusters });
    await server.sendAlarm(toMetric({ LoadBalancer }));
    const { diagnosis, cluster } = await server.investigate();
    expect(cluster).toBe('prod');
    expect(JSON.stringify(diagnosis?.findings[0]?.evidence)).toMatch(/1\.5\.0.*430 requests a minute/);
    await server.approve();
    await server.sendAlarm(toMetric({ LoadBalancer }), 'OK');
    expect(await server.finish()).toMatchObject({ status: 'recovered' });
  });

  test('reports failing health checks if the pods show no cause', async () => {
    const member = { TargetHealth: { State: 'unhealthy', Reason: 'Target.Timeout' } };
    const operations = { DescribeTargetHealth: () => ({ TargetHealthDescriptions: { member } }) };
    const server = await startGraph({ ...createAccount({ operations }), scenario: 'demo-healthy', clusters: bound });
    await server.sendAlarm(alarm);
    expect((await server.investigate()).diagnosis?.findings).toMatchObject([
      { cause: { id: 'elb.unhealthy-targets' } },
    ]);
  });

  test.each([
    ['an equal address in another VPC', {}, { demo: onInstance('i-0b') }, 'TargetGroupBinding'],
    [
      'a cluster that is not connected',
      { tags: { 'elbv2.k8s.aws/cluster': 'edge' } },
      { prod: { ...bound.prod, eks } },
      'created for cluster edge',
    ],
    ['two clusters', {}, { ...bound, demo: bound.prod }, 'several clusters serve it (demo, prod)'],
  ])('gets no plan, but a gap with a remedy, for %s', async (_, fields, clusters, remedy) => {
    const server = await startGraph({ ...createAccount(fields), clusters });
    await server.sendAlarm(alarm);
    const incident = await server.investigate();
    expect(incident.status).toBe('escalated');
    expect(incident.cluster).toBeUndefined();
    expect(JSON.stringify(incident.diagnosis?.evidenceGaps)).toContain(remedy);
  });

  test.each(['webhook', 'tenant'])('does not lead to a cluster that its %s cannot use', async (limit) => {
    const server = await startGraph({ ...createAccount(), clusters: bound });
    if (limit === 'tenant')
      await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' }, clusters: ['prod'] });
    else
      for (const webhook of getDefaultWebhooks('demo'))
        await upsertWebhook(server.ports.store, { ...webhook, clusters: ['demo'] });
    await server.sendAlarm(alarm);
    const incident = await server.investigate();
    expect(incident.status).toBe('escalated');
    expect(JSON.stringify(incident)).not.toContain('prod');
  });

  test('is merged with an alert that has the same cause', async () => {
    const server = await startGraph({ ...createAccount(), clusters: { demo: bound.prod } });
    await server.sendAlarm(alarm);
    await server.investigate();
    await server.sendAlert();
    const isMerged = async () => (await server.incidents()).find(({ alerts }) => alerts > 1);
    await server.until('the merge', isMerged);
    expect((await server.approvalRequest()).incident).toBe((await isMerged())?.id);
  });

  test('gives the agent the tools of both the cluster and the account', async () => {
    const reads = [{ tool: 'aws_describe', kind: awsKinds.targetGroup, name: TargetGroup }];
    const model = await startScriptedServer(scriptAgent(reads, () => answerWith()));
    onTestFinished(model.close);
    const overrides = { llm: createLocalLlm(model.env) };
    const server = await startGraph({ ...createAccount(), scenario: 'demo-healthy', clusters: bound, overrides });
    await server.sendAlarm(alarm);
    await server.investigate();
    const request = model.requests.findLast(({ tools }) => tools.includes('aws_logs'));
    expect(request?.tools).toContain('logs');
    expect(JSON.stringify(request?.messages)).toContain('leads to Service shop/cart');
    expect(JSON.stringify(request?.messages)).not.toContain('Refused');
  });
});

test('a composite alarm leads to the workload of its firing child', async () => {
  const dimensions = { ClusterName: 'prod', Namespace: 'shop', PodName: 'cart' };
  const child = {
    AlarmName: 'child',
    StateValue: 'ALARM',
    Namespace: 'ContainerInsights',
    MetricName: 'pod_number_of_container_restarts',
    Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
  };
  const composite = { CompositeAlarms: [{ AlarmName: 'shop', StateValue: 'ALARM' }] };
  const server = await startGraph({
    operations: {
      DescribeAlarms: ({ AlarmNames }) => (String(AlarmNames) === 'shop' ? composite : { MetricAlarms: [child] }),
    },
  });
  await server.sendAlarm(undefined);
  expect(await server.investigate()).toMatchObject({ status: 'waiting', cluster: 'prod', workload: 'cart' });
});

describe('errors behind the healthy targets of an ECS service', () => {
  const readOnly =
    '{"level":"error","err":"save device: Error 1290 (HY000): The MySQL server is running with the --read-only option"}';
  test.each([
    ['a read-only database', 400_000, [readOnly], 'workload.failure-starts-here', '--read-only option'],
    [
      'the most frequent error',
      400_000,
      ['ERROR favicon is missing', 'PoolTimeoutException: lease 17 expired', 'PoolTimeoutException: lease 204 expired'],
      'workload.failure-starts-here',
      'PoolTimeoutException',
    ],
    [
      'a deployment just before them',
      240,
      ['panic: nil map'],
      'change.preceded-failure',
      'A change at 2026-03-01 07:43 UTC',
    ],
    ['a read-only database, despite a deployment', 240, [readOnly], 'workload.failure-starts-here', '--read-only'],
    ['a deployment without any log', 30, [], 'change.preceded-failure', 'it was updated'],
    ['the log, if the deployment came later', -400, ['panic: nil map'], 'workload.failure-starts-here', 'nil map'],
  ])('are explained by %s', async (_, leadSeconds, lines, id, quote) => {
    const service = {
      serviceName: 'devices',
      serviceArn: `arn:aws:ecs:${region}:${account}:service/prod/devices`,
      status: 'ACTIVE',
      desiredCount: 2,
      runningCount: 2,
      loadBalancers: [{ targetGroupArn: toArn(TargetGroup) }],
      deployments: [
        { id: 'ecs-svc/1', status: 'PRIMARY', taskDefinition: 'devices:41', createdAt: errorsSince - leadSeconds },
      ],
    };
    const logConfiguration = { options: { 'awslogs-group': '/ecs/devices', 'awslogs-region': region } };
    const operations = {
      ListClusters: () => ({ clusterArns: [`arn:aws:ecs:${region}:${account}:cluster/prod`] }),
      ListServices: () => ({ serviceArns: ['devices'] }),
      ListTasks: () => ({}),
      ListServiceDeployments: () => ({}),
      DescribeServices: () => ({ services: [service] }),
      DescribeTaskDefinition: () => ({ taskDefinition: { containerDefinitions: [{ name: 'app', logConfiguration }] } }),
      FilterLogEvents: () => ({
        events: lines.map((message, index) => ({ message, timestamp: (startedAt - 30 * (index + 1)) * 1000 })),
      }),
    };
    const server = await startGraph(createAccount({ operations }));
    await server.sendAlarm(alarm);
    const { diagnosis } = await server.investigate();
    expect(diagnosis).toMatchObject({ findings: [{ cause: { id }, object: { name: 'devices' } }], evidenceGaps: [] });
    expect(diagnosis?.findings[0]?.evidence[0]?.message).toContain(quote);
  });
});
