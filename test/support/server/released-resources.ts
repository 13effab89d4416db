// Resources that a team releases again and again. Each has its own test server and its own alert.
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { resolvePayload } from '../../../src/adapters/demo/alerts.ts';
import { buildAppTemplate, type Scenario } from '../../../src/adapters/demo/index.ts';
import { AwsActionId } from '../../../src/contracts/aws/changes.ts';
import { addSeconds, secondsBetween, toInstant, toMillis } from '../../../src/contracts/common/time.ts';
import { withRedactionKey } from '../../../src/core/platform/common/evidence-redactor.ts';
import { recordChanges } from '../../../src/core/steps/record-changes.ts';
import { createLocalClusters } from '../../../src/runtime/local/clusters.ts';
import { recordDemoChanges } from '../../../src/runtime/local/demo/run.ts';
import { account, type FakeAccount, region, startFakeAws } from '../fakes/fake-aws.ts';
import { createFakeFunction } from '../fakes/fake-lambda.ts';
import { type HttpTestServer, startTestServer } from './http.ts';
import { type TestServerOptions, tenant, webhookSecret } from './test-server.ts';

/** What is wrong with a release. `first` and `second` are two values of one field, and `other` is in another field. */
export type Fault = 'first' | 'second' | 'other';

/** How a fault shows. Only `errors` are logged. */
type Symptom = 'errors' | 'slow' | 'rejections';

export interface ReleasedResource {
  server: HttpTestServer;
  /** Releases the healthy configuration with a fault, or without one. */
  release(fault?: Fault): void;
  /** Whether the resource has its healthy configuration. */
  isRestored(): Promise<boolean>;
  setAlert(isFiring: boolean): Promise<unknown>;
  /** Runs a scheduled read of the change history. */
  record(): Promise<unknown>;
}

/** Lets time pass, while the history is recorded each minute or, in a long period, about ten times. */
export async function pass({ server, record }: ReleasedResource, minutes: number): Promise<void> {
  const end = addSeconds(server.now(), 60 * minutes);
  while (server.now() < end) {
    server.advance(Math.min(secondsBetween(server.now(), end), 60 * Math.ceil(minutes / 10)));
    await record();
    await server.drain();
  }
}

const headers = { 'x-mendgate-key': webhookSecret, authorization: `Bearer ${webhookSecret}` };
const config: NonNullable<TestServerOptions['config']> = (defaults) => ({
  ...defaults,
  recovery: { ...defaults.recovery, alertResolveSeconds: 900, watchSeconds: 1800, checkIntervalSeconds: 30 },
});

/** A resource in the stand-in for AWS. `S` is what it serves at one time. */
interface AwsResource<S> extends Pick<FakeAccount, 'operations'> {
  alarm: { namespace: string; name: string; dimensions: object };
  /** What CloudTrail records for each write to it. */
  call: { service: string; names: string[]; requestParameters: object };
  release(fault?: Fault): void;
  symptom?: Symptom;
  getServed(): S;
  isHealthy(served: S): boolean;
  /** Returns a metric for one second in which it serves something. */
  measure(name: string, served: S, dimensions: Record<string, string>): number | undefined;
}

const trailDelaySeconds = 120;

/** @param inStack - Its physical ID, if each release is an update of the CloudFormation stack `Shop`. */
async function startAwsResource<S>(
  create: (now: () => string) => AwsResource<S>,
  inStack?: string,
): Promise<ReleasedResource> {
  let now = () => '2026-02-01T00:00:00.000Z';
  const resource = create(() => now());
  const timeline = [{ from: 0, served: resource.getServed(), by: '' }];
  function noting<A extends unknown[], R>(by: string, change: (...args: A) => R) {
    return (...args: A): R => {
      const result = change(...args);
      timeline.push({ from: toMillis(now()) / 1000, served: resource.getServed(), by });
      return result;
    };
  }
  const findServed = (second: number) => timeline.findLast(({ from }) => from <= second)?.served as S;
  const { service, names, requestParameters } = resource.call;
  const describeCall = (by: string) =>
    JSON.stringify({
      eventSource: `${service}.amazonaws.com`,
      requestParameters,
      ...(inStack && by === 'pipeline' && { userIdentity: { invokedBy: 'cloudformation.amazonaws.com' } }),
    });
  const listStackEvents = () =>
    timeline
      .filter(({ by }) => by === 'pipeline')
      .flatMap(({ from }) =>
        [
          ['stack', 'UPDATE_IN_PROGRESS'],
          [inStack, 'UPDATE_COMPLETE'],
          ['stack', 'UPDATE_COMPLETE'],
        ].map(([PhysicalResourceId, ResourceStatus]) => ({
          StackId: 'stack',
          PhysicalResourceId,
          ResourceStatus,
          Timestamp: toInstant(from * 1000),
        })),
      )
      .toReversed();
  const listEvents = () =>
    timeline
      .flatMap(({ from, by }) =>
        names.map((EventName) => ({ EventName, EventTime: from, Username: by, CloudTrailEvent: describeCall(by) })),
      )
      .map((event, index) => ({ ...event, EventId: `${index}` }))
      .filter(({ EventTime }) => EventTime > 0 && EventTime + trailDelaySeconds <= toMillis(now()) / 1000)
      .toReversed();
  const listLogEvents = (from: number, to: number) =>
    Array.from({ length: (to - from) / 20_000 }, (_, index) => from + index * 20_000)
      .filter(() => (resource.symptom ?? 'errors') === 'errors')
      .filter((timestamp) => !resource.isHealthy(findServed(timestamp / 1000)))
      .map((timestamp) => ({ timestamp, message: 'ERROR Invoke Error TypeError: Invalid URL' }));
  const { connection } = await startFakeAws({
    operations: {
      FilterLogEvents: ({ startTime, endTime }) => ({ events: listLogEvents(Number(startTime), Number(endTime)) }),
      ...(inStack && {
        DescribeStackResources: () => ({ StackResources: { member: { StackName: 'Shop' } } }),
        DescribeStackEvents: () => ({ StackEvents: { member: listStackEvents() } }),
      }),
      LookupEvents: () => ({ Events: listEvents() }),
      ...Object.fromEntries(
        Object.entries(resource.operations).map(([name, run]) => [
          name,
          /^(?:PUT|Update)/.test(name) ? noting('executor', run) : run,
        ]),
      ),
    },
    metric(name, minute, dimensions) {
      const seconds = [5, 15, 25, 35, 45, 55].map((offset) => minute + offset);
      const values = seconds.flatMap((second) => resource.measure(name, findServed(second), dimensions) ?? []);
      return values.length === 0 ? undefined : 10 * values.reduce((total, value) => total + value);
    },
  });
  const aws = createAws({
    regions: [region],
    actions: AwsActionId.options,
    connect: async () => connection,
    getRedactionKey: async () => 'key',
  });
  const server = await startTestServer({
    config,
    wrapPorts: (ports) => ({
      ...ports,
      aws,
      inventory: { ...ports.inventory, clusters: [], aws: { regions: [region] } },
      clusters: createLocalClusters(undefined, []),
    }),
  });
  now = server.now;
  return {
    server,
    release: noting('pipeline', resource.release),
    isRestored: async () => resource.isHealthy(resource.getServed()),
    record: () => recordChanges.run(server.ports, { tenant, periodSeconds: 60 }),
    setAlert: (isFiring) =>
      server.send('POST', '/webhooks/cloudwatch/cloudwatch', {
        headers,
        body: {
          ...{ account, region, source: 'aws.cloudwatch', 'detail-type': 'CloudWatch Alarm State Change' },
          resources: [`arn:aws:cloudwatch:${region}:${account}:alarm:orders`],
          detail: {
            alarmName: 'orders',
            state: { value: isFiring ? 'ALARM' : 'OK', reason: 'Threshold Crossed', timestamp: now() },
            configuration: { metrics: [{ metricStat: { metric: resource.alarm } }] },
          },
        },
      }),
  };
}

const healthyVariables = { PAYMENTS_URL: 'https://payments.example.com', TABLE: 'orders' };
const faultyVariables = {
  first: { PAYMENTS_URL: 'payments.example.com' },
  second: { PAYMENTS_URL: 'https//payments' },
  other: { TABLE: 'ordres' },
};
const toVariables = (fault?: Fault) => ({ ...healthyVariables, ...(fault && faultyVariables[fault]) });
const areHealthy = (variables: Record<string, string> = {}) =>
  Object.entries(healthyVariables).every(([name, value]) => variables[name] === value);

/** Starts a function. With `versions`, it is served through an alias. */
export const startFunction = (versions?: 'deleted' | 'retained', symptom: Symptom = 'errors') =>
  startAwsResource((now) => {
    // With an unchanged template, CloudFormation would not bring back a fault that Mendgate has fixed.
    const toTemplate = (fault?: Fault) => ({
      Description: `Built at ${now()}`,
      Environment: { Variables: toVariables(fault) },
    });
    const { operations, deploy, alias, getServed } = createFakeFunction(toTemplate(), { now, versions });
    return {
      operations,
      symptom,
      call: {
        service: 'lambda',
        names: ['UpdateFunctionConfiguration', ...(versions ? ['UpdateAlias'] : [])],
        requestParameters: { functionName: 'orders' },
      },
      alarm: { namespace: 'AWS/Lambda', name: 'Errors', dimensions: { FunctionName: 'orders' } },
      release: (fault) => deploy(toTemplate(fault)),
      getServed: () => ({ version: alias.FunctionVersion, variables: getServed().Environment?.Variables }),
      isHealthy: ({ variables }) => areHealthy(variables),
      measure(name, { version, variables }, { ExecutedVersion = version }) {
        if (ExecutedVersion !== version) return undefined;
        if (symptom === 'slow') return { Invocations: 5, Errors: 0, Duration: areHealthy(variables) ? 2 : 30 }[name];
        return { Invocations: 5, Errors: areHealthy(variables) ? 0 : 5 }[name];
      },
    };
  });

/** Starts an ECS service behind a load balancer. Each release registers a task definition. */
export const startService = (symptom: Symptom = 'errors') =>
  startAwsResource<Record<string, string> | undefined>((now) => {
    const prefix = `arn:aws:ecs:${region}:${account}:`;
    const TargetGroup = 'targetgroup/web/1';
    const definitions = [toVariables()];
    const getVariables = (name: unknown) => definitions[Number(String(name).split(':').at(-1)) - 1];
    /** Newest first. */
    const deployments: { id: string; taskDefinition: string; createdAt: number }[] = [];
    const deploy = (name: string) =>
      deployments.unshift({
        id: `${deployments.length}`,
        taskDefinition: `${prefix}task-definition/${name}`,
        createdAt: toMillis(now()) / 1000,
      });
    deploy('web:1');
    return {
      symptom,
      call: { service: 'ecs', names: ['UpdateService'], requestParameters: { cluster: 'prod', service: 'web' } },
      alarm: {
        namespace: 'AWS/ApplicationELB',
        name: 'HTTPCode_Target_5XX_Count',
        dimensions: { TargetGroup, LoadBalancer: 'app/web/1' },
      },
      release: (fault) => void deploy(`web:${definitions.push(toVariables(fault))}`),
      getServed: () => getVariables(deployments[0]?.taskDefinition),
      isHealthy: areHealthy,
      measure(name, variables) {
        const failed = areHealthy(variables) ? 0 : 15;
        const shown: Record<Symptom, Record<string, number>> = {
          errors: { HTTPCode_Target_5XX_Count: failed },
          slow: { TargetResponseTime: 0.002 * (1 + failed) },
          rejections: { HTTPCode_Target_4XX_Count: 1 + failed },
        };
        return name === 'RequestCount' ? 20 : shown[symptom][name];
      },
      operations: {
        DescribeTargetGroups: () => ({
          TargetGroups: {
            member: { HealthCheckProtocol: 'HTTP', LoadBalancerArns: { member: ':loadbalancer/app/web/1' } },
          },
        }),
        DescribeTargetHealth: () => ({
          TargetHealthDescriptions: { member: { Target: { Id: '10.0.0.1' }, TargetHealth: { State: 'healthy' } } },
        }),
        ListClusters: () => ({ clusterArns: [`${prefix}cluster/prod`] }),
        ListServices: () => ({ serviceArns: [`${prefix}service/prod/web`] }),
        ListTasks: () => ({}),
        DescribeServices() {
          const state = { ...deployments[0], desiredCount: 2, runningCount: 2 };
          const service = {
            ...{
              ...state,
              serviceName: 'web',
              serviceArn: `${prefix}service/prod/web`,
              status: 'ACTIVE',
              createdAt: 1,
            },
            deployments: [{ ...state, status: 'PRIMARY' }],
            loadBalancers: [{ targetGroupArn: `arn:aws:elasticloadbalancing:${region}:${account}:${TargetGroup}` }],
          };
          return { services: [service] };
        },
        DescribeTaskDefinition({ taskDefinition }) {
          const environment = Object.entries(getVariables(taskDefinition) ?? {}).map(([name, value]) => ({
            name,
            value,
          }));
          return { taskDefinition: { containerDefinitions: [{ name: 'app', image: 'web:1.4', environment }] } };
        },
        ListServiceDeployments: () => ({
          serviceDeployments: deployments.map(({ id, createdAt }) => ({
            status: 'SUCCESSFUL',
            createdAt,
            targetServiceRevisionArn: id,
          })),
        }),
        DescribeServiceRevisions: () => ({
          serviceRevisions: deployments.map(({ id, taskDefinition }) => ({ serviceRevisionArn: id, taskDefinition })),
        }),
        UpdateService({ taskDefinition }) {
          deploy(String(taskDefinition));
          return {};
        },
      },
    };
  });

/** Starts a table whose faults are capacities below its demand. */
export const startTable = ({ isInStack = false } = {}) =>
  startAwsResource<Record<'ReadCapacityUnits' | 'WriteCapacityUnits', number>>(
    (now) => {
      const healthy = { ReadCapacityUnits: 100, WriteCapacityUnits: 100 };
      const faults = {
        first: { WriteCapacityUnits: 5 },
        second: { WriteCapacityUnits: 10 },
        other: { ReadCapacityUnits: 5 },
      };
      const demand = 40;
      let capacity = healthy;
      const times: Record<string, number> = {};
      function update(next: typeof healthy): object {
        const getTotal = ({ ReadCapacityUnits, WriteCapacityUnits }: typeof healthy) =>
          ReadCapacityUnits + WriteCapacityUnits;
        const growth = getTotal(next) - getTotal(capacity);
        if (growth !== 0) times[growth > 0 ? 'LastIncreaseDateTime' : 'LastDecreaseDateTime'] = toMillis(now()) / 1000;
        capacity = next;
        return {};
      }
      return {
        call: { service: 'dynamodb', names: ['UpdateTable'], requestParameters: { tableName: 'orders' } },
        alarm: { namespace: 'AWS/DynamoDB', name: 'ThrottledRequests', dimensions: { TableName: 'orders' } },
        release: (fault) => void update({ ...healthy, ...(fault && faults[fault]) }),
        getServed: () => capacity,
        isHealthy: (served) => Object.values(served).every((units) => units === 100),
        measure(name, { ReadCapacityUnits, WriteCapacityUnits }) {
          const [reads, writes] = [Math.min(demand, ReadCapacityUnits), Math.min(demand, WriteCapacityUnits)];
          return {
            ConsumedReadCapacityUnits: reads,
            ConsumedWriteCapacityUnits: writes,
            ReadThrottleEvents: demand - reads,
            WriteThrottleEvents: demand - writes,
          }[name];
        },
        operations: {
          ListTables: () => ({ TableNames: ['orders'] }),
          DescribeTable: () => ({
            Table: {
              TableArn: `arn:aws:dynamodb:${region}:${account}:table/orders`,
              TableStatus: 'ACTIVE',
              ProvisionedThroughput: { ...capacity, ...times },
            },
          }),
          UpdateTable: ({ ProvisionedThroughput }) => update(ProvisionedThroughput as typeof healthy),
        },
      };
    },
    isInStack ? 'orders' : undefined,
  );

const toImage = (version: string) => `registry.example/shop/checkout:${version}`;
const container = '/spec/template/spec/containers/0';
type Edit = Omit<NonNullable<Scenario['edits']>[number], 'by'>;
const editWorkload = (path: string, value: unknown): Edit => ({ kind: 'Deployment', name: 'checkout', path, value });
const editSetting = (value: string): Edit => ({
  kind: 'ConfigMap',
  name: 'checkout-config',
  path: '/data/MODE',
  value,
});

/** Starts a Deployment. Its `first` and `second` faults are in its image, or in the ConfigMap that it reads as it starts. */
export async function startWorkload(faultyKind: Edit['kind']): Promise<ReleasedResource> {
  const template = buildAppTemplate('checkout', {
    command: ['server'],
    envFrom: [{ configMapRef: { name: 'checkout-config' } }],
  });
  const requirements = {
    listensOn: 8080,
    programs: ['server'],
    crashingImages: [toImage('1.5.0'), toImage('1.5.1')],
    setting: { configMap: 'checkout-config', key: 'MODE', accepted: ['capture'] },
  };
  const scenario: Scenario = {
    namespace: 'shop',
    workloads: [{ name: 'checkout', replicas: 2, revisions: [{ secondsAgo: 9 * 86_400, template }], requirements }],
    configMaps: { 'checkout-config': { MODE: 'capture' } },
    alert: { workload: 'checkout', alertname: 'KubePodCrashLooping', summary: '', description: '', secondsAgo: 60 },
  };
  const server = await startTestServer({
    scenario,
    config,
    wrapPorts: (ports) => ({ ...ports, clusters: withRedactionKey(ports.clusters, ports.secrets) }),
  });
  const firing: unknown[] = [];
  const send = (body: unknown) => server.send('POST', '/webhooks/alertmanager/alertmanager', { headers, body });
  return {
    server,
    release(fault) {
      const pick = (healthy: string, first: string, second: string, kind: Edit['kind']) =>
        kind === faultyKind ? { first, second, other: healthy }[fault ?? 'other'] : healthy;
      const restart = editWorkload('/spec/template/metadata/annotations', {
        'kubectl.kubernetes.io/restartedAt': server.now(),
      });
      const edits = [
        editSetting(pick('capture', 'captrue', 'hold', 'ConfigMap')),
        editWorkload(`${container}/image`, toImage(pick('1.4.2', '1.5.0', '1.5.1', 'Deployment'))),
        editWorkload(`${container}/command`, [fault === 'other' ? 'serve' : 'server']),
        ...(faultyKind === 'ConfigMap' ? [restart] : []),
      ];
      server.demo.edit({ ...scenario, edits: edits.map((edit) => ({ ...edit, by: 'deploy-pipeline' })) });
    },
    async isRestored() {
      const cluster = server.demo.cluster('reader');
      const objects = await Promise.all([cluster.list('Deployment', 'shop'), cluster.list('ConfigMap', 'shop')]);
      const state = JSON.stringify(objects.flat().map(({ spec, data }) => spec ?? data));
      return [toImage('1.4.2'), 'server', 'capture'].every((value) => state.includes(`"${value}"`));
    },
    record: () => recordDemoChanges(server.ports),
    async setAlert(isFiring) {
      if (isFiring) firing.push(server.alertPayload());
      const payloads = isFiring ? firing.slice(-1) : firing.splice(0).map((item) => resolvePayload(item, server.now()));
      for (const payload of payloads) await send(payload);
    },
  };
}
