import { awsKinds } from '../state.ts';
import { type AwsActions, check, equals, request } from './action.ts';
import type { AwsResourceType } from './resource-type.ts';

const common = {
  namespaces: ['AWS/RDS', 'AWS/DocDB'],
  reads: ['rds:DescribeDBClusters', 'rds:DescribeDBInstances', 'rds:DescribeDBParameters', 'rds:DescribeEvents'],
} satisfies Partial<AwsResourceType>;
const prefixes = ['aws.rds', 'aws.docdb'];

/** The actions on a DB instance. */
export const databaseActions = {
  'rds.grow-storage': {
    permissions: ['rds:ModifyDBInstance'],
    findObstacle: (_, { state }) =>
      state.kind === awsKinds.database && state.pendingChanges.length > 0
        ? `RDS would also apply these pending modifications: ${state.pendingChanges.join(', ')}`
        : undefined,
    valueName: 'allocatedStorageGiB',
    readValue: (_, state) =>
      state.kind === awsKinds.database ? (state.pendingStorageGiB ?? state.storageGiB) : undefined,
    buildRequest: ({ after }, { name, state }) =>
      request('rds', 'ModifyDBInstance', {
        DBInstanceIdentifier: name,
        AllocatedStorage: after,
        Iops: state.kind === awsKinds.database ? state.provisionedIops : undefined,
        ApplyImmediately: true,
      }),
    repeats: ['provisionedIops'],
    listCommandCalls: ({ before }, { name }) => [
      check(
        request('rds', 'DescribeDBInstances', { DBInstanceIdentifier: name }),
        equals('DBInstances[0].AllocatedStorage', before),
        '!(DBInstances[0].PendingModifiedValues)',
      ),
    ],
  },
} satisfies AwsActions;

/** A DB instance of RDS, Aurora or DocumentDB. */
export const database: AwsResourceType = {
  ...common,
  kind: 'AWS::RDS::DBInstance',
  dimensions: { name: 'DBInstanceIdentifier', isDistinct: true },
  datadog: { prefixes, nameTags: ['name'] },
  arn: /^rds:db:(?<name>.+)$/,
  logGroup: /^\/aws\/rds\/instance\/(?<name>[^/]+)\//,
  signals: {
    FreeStorageSpace: { role: 'capacity', statistic: 'Minimum', unit: 'bytes' },
    FreeableMemory: { role: 'capacity', statistic: 'Minimum', unit: 'bytes' },
    DatabaseConnections: { role: 'usage', statistic: 'Maximum' },
    CPUUtilization: { role: 'usage', statistic: 'Average' },
    DiskQueueDepth: { role: 'usage', statistic: 'Average' },
    ReplicaLag: { role: 'backlog', statistic: 'Maximum', unit: 's' },
  },
  otherUnits: [
    [/^BurstBalance$|HitRatio$/, '%'],
    [/^(Read|Write)Latency$|^AuroraBinlogReplicaLag$|^CheckpointLag$|^EngineUptime$/, 's'],
    [/Latency$|^AuroraReplicaLag/, 'ms'],
    [/^(Read|Write|(Storage)?Network\w*)Throughput$|^TransactionLogsGeneration$/, 'bytes/s'],
    [/Throughput$/, '/s'],
    [/(Swap|Disk)Usage$|^Free\w*Storage$|SlotLag$/, 'bytes'],
    [/Credit/, 'credits'],
  ],
  settings: { instanceClass: {}, engineVersion: {}, parameterGroups: {}, securityGroups: {} },
  actions: databaseActions,
  inspect: { command: 'rds describe-db-instances --db-instance-identifier' },
};

/** A DB cluster. Its instances have the signals. */
export const databaseCluster: AwsResourceType = {
  ...common,
  kind: 'AWS::RDS::DBCluster',
  dimensions: { name: 'DBClusterIdentifier', isDistinct: true },
  datadog: { prefixes },
  arn: /^rds:cluster:(?<name>.+)$/,
  logGroup: /^\/aws\/rds\/cluster\/(?<name>[^/]+)\//,
  signals: {},
  inspect: { command: 'rds describe-db-clusters --db-cluster-identifier' },
};

/** An RDS Proxy. Its databases are related resources. */
export const databaseProxy: AwsResourceType = {
  kind: 'AWS::RDS::DBProxy',
  namespaces: ['AWS/RDS'],
  dimensions: { name: 'ProxyName' },
  logGroup: /^\/aws\/rds\/proxy\/(?<name>[^/]+)$/,
  signals: {
    QueryRequests: { role: 'traffic', statistic: 'Sum' },
    ClientConnections: { role: 'usage', statistic: 'Sum', unit: 'count' },
    DatabaseConnectionsBorrowLatency: { role: 'latency', statistic: 'Average', unit: 'µs' },
    DatabaseConnectionsSetupFailed: { role: 'errors', statistic: 'Sum' },
  },
  reads: ['rds:DescribeDBProxies', 'rds:DescribeDBProxyTargets'],
  inspect: { command: 'rds describe-db-proxy-targets --db-proxy-name' },
};
