import type { AwsMetricQuery, Datapoints } from '../../../contracts/aws/evidence.ts';
import { type AwsKind, type AwsRef, type AwsState, awsKinds } from '../../../contracts/aws/resources.ts';

/** The related metrics of each kind, and the statistic to read. */
const statistics: Record<AwsKind, Record<string, string>> = {
  [awsKinds.database]: {
    FreeStorageSpace: 'Minimum',
    DatabaseConnections: 'Maximum',
    CPUUtilization: 'Average',
    FreeableMemory: 'Minimum',
    DiskQueueDepth: 'Average',
    ReplicaLag: 'Maximum',
  },
  [awsKinds.databaseCluster]: {},
  [awsKinds.queue]: {
    ApproximateNumberOfMessagesVisible: 'Maximum',
    ApproximateAgeOfOldestMessage: 'Maximum',
    NumberOfMessagesSent: 'Sum',
    NumberOfMessagesReceived: 'Sum',
    NumberOfMessagesDeleted: 'Sum',
    NumberOfEmptyReceives: 'Sum',
  },
  [awsKinds.function]: {
    Invocations: 'Sum',
    Errors: 'Sum',
    Throttles: 'Sum',
    Duration: 'Maximum',
    ConcurrentExecutions: 'Maximum',
  },
  [awsKinds.loadBalancer]: { RequestCount: 'Sum', HTTPCode_ELB_5XX_Count: 'Sum', HTTPCode_Target_5XX_Count: 'Sum' },
  [awsKinds.targetGroup]: {
    RequestCount: 'Sum',
    HealthyHostCount: 'Minimum',
    HTTPCode_Target_5XX_Count: 'Sum',
    TargetResponseTime: 'Average',
  },
  [awsKinds.service]: { CPUUtilization: 'Average', MemoryUtilization: 'Average' },
  [awsKinds.autoScalingGroup]: { CPUUtilization: 'Average', GroupDesiredCapacity: 'Maximum' },
  [awsKinds.nodeGroup]: {},
  [awsKinds.instance]: { CPUUtilization: 'Average' },
  [awsKinds.cache]: {
    DatabaseMemoryUsagePercentage: 'Maximum',
    Evictions: 'Sum',
    EngineCPUUtilization: 'Average',
    CurrConnections: 'Maximum',
  },
  [awsKinds.cacheGroup]: {},
};

/** Returns the query for any metric of a resource, or undefined if the resource publishes none. */
export function buildMetricQuery(
  ref: AwsRef,
  state: AwsState,
  name: string,
  statistic: string,
): AwsMetricQuery | undefined {
  const query = (namespace: string, dimensions: Record<string, string>) => ({ namespace, dimensions, name, statistic });
  switch (state.kind) {
    case awsKinds.database:
      return query('AWS/RDS', { DBInstanceIdentifier: ref.name });
    case awsKinds.databaseCluster:
      return query('AWS/RDS', { DBClusterIdentifier: ref.name });
    case awsKinds.queue:
      return query('AWS/SQS', { QueueName: ref.name });
    case awsKinds.function:
      return query('AWS/Lambda', { FunctionName: ref.name });
    case awsKinds.loadBalancer:
      return query(getElbNamespace(ref.name), { LoadBalancer: ref.name });
    case awsKinds.targetGroup:
      if (state.loadBalancer === undefined) return undefined;
      return query(getElbNamespace(state.loadBalancer), { LoadBalancer: state.loadBalancer, TargetGroup: ref.name });
    case awsKinds.service:
      return query('AWS/ECS', { ClusterName: ref.namespace ?? '', ServiceName: ref.name });
    case awsKinds.autoScalingGroup:
      return query(name.startsWith('Group') ? 'AWS/AutoScaling' : 'AWS/EC2', { AutoScalingGroupName: ref.name });
    case awsKinds.instance:
      return query('AWS/EC2', { InstanceId: ref.name });
    case awsKinds.cache:
      return query('AWS/ElastiCache', { CacheClusterId: ref.name });
    case awsKinds.cacheGroup:
    case awsKinds.nodeGroup:
      return undefined;
  }
}

const getElbNamespace = (loadBalancer: string): string =>
  loadBalancer.startsWith('net/') ? 'AWS/NetworkELB' : 'AWS/ApplicationELB';

/** Returns the suffix of the metric keys for the invocations of one Lambda version through one alias. */
export const toVersionSuffix = (alias: string, version: string): string => ` of ${alias}, version ${version}`;

/** Lists the metrics to collect for a resource, by their key in the evidence. */
export function listMetricQueries(ref: AwsRef, state: AwsState): Map<string, AwsMetricQuery> {
  const queries = new Map<string, AwsMetricQuery>();
  const add = (key: string, name: string, statistic: string, dimensions = {}) => {
    const query = buildMetricQuery(ref, state, name, statistic);
    if (query !== undefined) queries.set(key, { ...query, dimensions: { ...query.dimensions, ...dimensions } });
  };
  for (const [name, statistic] of Object.entries(statistics[ref.kind])) add(name, name, statistic);
  // Each running task reports one sample a minute, so this needs no Container Insights.
  if (state.kind === awsKinds.service) add('RunningTasks', 'CPUUtilization', 'SampleCount');
  const aliases = state.kind === awsKinds.function ? (state.aliases ?? []) : [];
  for (const alias of aliases)
    for (const version of [alias.version, ...alias.earlierVersions]) {
      const dimensions = { Resource: `${ref.name}:${alias.name}`, ExecutedVersion: version };
      for (const name of ['Invocations', 'Errors'])
        add(name + toVersionSuffix(alias.name, version), name, 'Sum', dimensions);
    }
  return queries;
}

/** Adds up the values. */
export const sum = (points: Datapoints): number => points.reduce((total, { value }) => total + value, 0);

/** Returns the median, or undefined without datapoints. */
export const median = (points: Datapoints): number | undefined =>
  points.map(({ value }) => value).sort((a, b) => a - b)[Math.floor(points.length / 2)];

/** Formats evenly spaced datapoints, including the first and the last. */
export function formatHistory(points: Datapoints, samples = 6): string {
  if (points.length === 0) return 'no datapoints';
  const step = Math.ceil(points.length / (samples - 1));
  return points
    .filter((_, index) => index % step === 0 || index === points.length - 1)
    .map(({ at, value }) => `${Number(value.toPrecision(4))} at ${at.slice(11, 16)}Z`)
    .join(', ');
}
