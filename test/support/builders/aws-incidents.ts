// Builds small reports: an application behind a load balancer, and what goes wrong with it.
import type { Report } from '../aws-reports.ts';

const at = '2026-03-01T08:01:00Z';
type Level = Report['account']['series'][number]['value'];
type Dimensions = Record<string, string>;

export const toArn = (service: string, resource: string) => `arn:aws:${service}:eu-west-1:111122223333:${resource}`;
/** Returns a time in epoch seconds, as the JSON protocols of AWS have it. */
export const secondsAgo = (seconds: number) => Date.parse(at) / 1000 - seconds;
export const step = (before: number, during: number, from = 14, to = 0): Level => ({
  before,
  during,
  minutesAgo: [from, to],
});

/** One part of an account. */
export type Part = (report: Report, name: string) => void;

/** Builds the report about an application. */
export function buildReport(name: string, ...parts: Part[]): Report {
  const report: Report = { payload: {}, account: { at, series: [], operations: { FilterLogEvents: { events: [] } } } };
  for (const part of parts) part(report, name);
  return report;
}

export const operations =
  (responses: object): Part =>
  ({ account }) =>
    void Object.assign(account.operations, responses);

/** Responds only to the requests that contain a text. */
const answer = (text: string, then: object) => ({ when: [text], then });

export const metrics =
  (namespace: string, dimensions: Dimensions, levels: Record<string, Level>): Part =>
  ({ account }) =>
    void account.series.push(
      ...Object.entries(levels).map(([name, value]) => ({ namespace, name, dimensions, value })),
    );

/** Writes lines to a log group, at a fixed interval up to `lastAgo` seconds before the alarm. */
export const log =
  (group: string, lines: readonly string[], { lastAgo = 20, interval = 30 } = {}): Part =>
  ({ account }) =>
    void account.operations.FilterLogEvents.events.push(
      ...lines.map((message, index) => {
        const timestamp = 1000 * secondsAgo(lastAgo + interval * (lines.length - 1 - index));
        return { group, message, timestamp };
      }),
    );

/** An alarm that fires while a metric is above a threshold. */
export const alarm =
  (namespace: string, metric: string, dimensions: Dimensions, Threshold: number): Part =>
  (report, name) => {
    const alarmName = `${name}-alarm`;
    const metricStat = { metric: { namespace, name: metric, dimensions }, period: 60, stat: 'Maximum' };
    report.payload = {
      'detail-type': 'CloudWatch Alarm State Change',
      ...{ source: 'aws.cloudwatch', account: '111122223333', region: 'eu-west-1', time: at },
      resources: [toArn('cloudwatch', `alarm:${alarmName}`)],
      detail: {
        alarmName,
        state: { value: 'ALARM', reason: 'Threshold Crossed', timestamp: at },
        configuration: { metrics: [{ id: 'm1', returnData: true, metricStat }] },
      },
    };
    const Dimensions = Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value }));
    const condition = { Period: 60, Statistic: 'Maximum', ComparisonOperator: 'GreaterThanThreshold', Threshold };
    const definition = { AlarmName: alarmName, StateValue: 'ALARM', Namespace: namespace, MetricName: metric };
    const MetricAlarms = [{ ...definition, Dimensions, ...condition, EvaluationPeriods: 1 }];
    operations({ DescribeAlarms: [answer('AlarmNames', { MetricAlarms })] })(report, name);
  };

const getGroupArn = (name: string) => toArn('elasticloadbalancing', `targetgroup/${name}/01`);

/** A load balancer with one target group, and an alarm on the first of its `moved` metrics. */
export const loadBalancer =
  (moved: Record<string, Level>, targets = ['10.0.0.1']): Part =>
  (report, name) => {
    const dimensions = { LoadBalancer: `app/${name}/01`, TargetGroup: `targetgroup/${name}/01` };
    const LoadBalancerArns = { member: toArn('elasticloadbalancing', `loadbalancer/app/${name}/01`) };
    const member = targets.map((Id) => ({ Target: { Id }, TargetHealth: { State: 'healthy' } }));
    const [metric] = Object.keys(moved);
    const parts = [
      operations({
        DescribeTargetGroups: { TargetGroups: { member: { TargetGroupArn: getGroupArn(name), LoadBalancerArns } } },
        DescribeTargetHealth: { TargetHealthDescriptions: { member } },
      }),
      metrics('AWS/ApplicationELB', dimensions, { RequestCount: 600, TargetResponseTime: 0.1, ...moved }),
      ...(metric ? [alarm('AWS/ApplicationELB', metric, dimensions, 0.5)] : []),
    ];
    for (const part of parts) part(report, name);
  };

interface ServiceOptions {
  /** Revision 2 is released this many seconds before the alarm. Revision 1 has another image. */
  releasedAgo?: number;
  /** Set if the tasks of revision 2 fail, while one of revision 1 still runs. */
  isStuck?: boolean;
  cpu?: Level;
  container?: object;
  /** Further fields of the service. */
  fields?: object;
  /** A task of revision 2 that stopped a minute before the alarm, after it had run for `ranSeconds`. */
  stop?: { stoppedReason: string; ranSeconds: number; stopCode?: string };
}

/** An ECS service with two tasks. It logs to `/ecs/NAME`. */
export const ecsService =
  ({ releasedAgo = 864_000, isStuck, cpu = 20, container, fields, stop }: ServiceOptions = {}): Part =>
  (report, name) => {
    const [serviceArn, createdAt] = [toArn('ecs', `service/prod/${name}`), secondsAgo(releasedAgo)];
    const revisions = [2, 1].map((number) => ({
      number,
      serviceRevisionArn: `${serviceArn}/${number}`,
      taskDefinition: toArn('ecs', `task-definition/${name}:${number}`),
    }));
    const [taskDefinition, earlier] = revisions.map((revision) => revision.taskDefinition);
    const primary = { id: 'd2', status: 'PRIMARY', taskDefinition, createdAt };
    const deployments = isStuck
      ? [
          { ...primary, runningCount: 0, failedTasks: 3 },
          { id: 'd1', status: 'ACTIVE', taskDefinition: earlier, createdAt: createdAt - 86_400, runningCount: 1 },
        ]
      : [{ ...primary, runningCount: 2 }];
    const options = { 'awslogs-group': `/ecs/${name}`, 'awslogs-region': 'eu-west-1' };
    const service = { serviceName: name, serviceArn, status: 'ACTIVE', taskDefinition, deployments };
    const loadBalancers = [{ targetGroupArn: getGroupArn(name) }];
    const task = stop && { ...stop, startedAt: secondsAgo(60 + stop.ranSeconds), stoppedAt: secondsAgo(60) };
    operations({
      ListClusters: { clusterArns: [toArn('ecs', 'cluster/prod')] },
      ListServices: { serviceArns: [serviceArn] },
      DescribeServices: {
        services: [{ ...service, loadBalancers, desiredCount: 2, runningCount: isStuck ? 1 : 2, ...fields }],
      },
      DescribeTaskDefinition: revisions.map(({ number }) => {
        const app = { name: 'app', image: `${name}:${number}`, logConfiguration: { options }, ...container };
        return answer(`${name}:${number}`, { taskDefinition: { status: 'ACTIVE', containerDefinitions: [app] } });
      }),
      ListServiceDeployments: {
        serviceDeployments: revisions.map(({ serviceRevisionArn }, age) => ({
          status: 'SUCCESSFUL',
          createdAt: createdAt - 86_400 * age,
          targetServiceRevisionArn: serviceRevisionArn,
        })),
      },
      DescribeServiceRevisions: { serviceRevisions: revisions },
      ListTasks: { taskArns: task ? ['task'] : [] },
      DescribeTasks: { tasks: [{ taskDefinitionArn: taskDefinition, ...task }] },
    })(report, name);
    metrics('AWS/ECS', { ClusterName: 'prod', ServiceName: name }, { CPUUtilization: cpu })(report, name);
  };

export const getEndpoint = (database: string) => `${database}.abcdefghijkl.eu-west-1.rds.amazonaws.com`;

/** A DB instance that is named `NAME-db`. */
export const database =
  (levels: Record<string, Level>, { engine = 'postgres', event = '' } = {}): Part =>
  (report, name) => {
    const id = `${name}-db`;
    const DBInstance = {
      ...{ DBInstanceIdentifier: id, DBInstanceArn: toArn('rds', `db:${id}`), DBInstanceStatus: 'available' },
      ...{ DBInstanceClass: 'db.m6g.large', Engine: engine, AllocatedStorage: 100 },
      Endpoint: { Address: getEndpoint(id) },
      EnabledCloudwatchLogsExports: { member: 'postgresql' },
      DBParameterGroups: { DBParameterGroup: { DBParameterGroupName: 'default.x', ParameterApplyStatus: 'in-sync' } },
    };
    const Event = event ? [{ Date: new Date(1000 * secondsAgo(900)).toISOString(), Message: event }] : [];
    operations({ DescribeDBInstances: { DBInstances: { DBInstance } }, DescribeEvents: { Events: { Event } } })(
      report,
      name,
    );
    metrics('AWS/RDS', { DBInstanceIdentifier: id }, levels)(report, name);
  };

/** Burstable instances. Only the first has the `levels`. */
export const instances =
  (ids: readonly string[], cpuCredits: string, levels: Record<string, Level>): Part =>
  (report, name) => {
    const item = { instanceType: 't3.small', instanceState: { name: 'running' } };
    operations({
      DescribeInstances: { reservationSet: { item: { instancesSet: { item } } } },
      DescribeInstanceCreditSpecifications: { instanceCreditSpecificationSet: { item: { cpuCredits } } },
    })(report, name);
    for (const [index, InstanceId] of ids.entries())
      metrics(
        'AWS/EC2',
        { InstanceId },
        { CPUUtilization: 15, CPUCreditBalance: 200, ...(index === 0 && levels) },
      )(report, name);
  };

/** A Lambda function. It logs to `/aws/lambda/NAME`. */
export const lambda =
  (levels: Record<string, Level>, { Variables = {}, concurrency = 0 } = {}): Part =>
  (report, name) => {
    const FunctionArn = toArn('lambda', `function:${name}`);
    const settings = { Timeout: 30, MemorySize: 512, Environment: { Variables } };
    operations({
      [`GET /functions/${name}/configuration`]: { FunctionArn, LastModified: '2026-02-01T08:00:00Z', ...settings },
      [`GET /functions/${name}/concurrency`]: concurrency ? { ReservedConcurrentExecutions: concurrency } : {},
    })(report, name);
    metrics('AWS/Lambda', { FunctionName: name }, { Invocations: 600, Duration: 200, ...levels })(report, name);
  };
