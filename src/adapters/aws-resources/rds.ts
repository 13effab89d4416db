import {
  type DBInstance,
  DescribeDBClustersCommand,
  DescribeDBInstancesCommand,
  DescribeDBParametersCommand,
  DescribeDBProxiesCommand,
  DescribeDBProxyTargetsCommand,
  DescribeEventsCommand,
  ModifyDBInstanceCommand,
  paginateDescribeDBClusters,
  paginateDescribeDBInstances,
  paginateDescribeDBProxies,
  RDSClient,
  type SourceType,
} from '@aws-sdk/client-rds';
import type { RequestOf } from '../../contracts/aws/resource-types/action.ts';
import type { databaseActions } from '../../contracts/aws/resource-types/rds.ts';
import { type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { normalizeLine } from '../../text/text.ts';
import { maskLiterals } from '../shared/sql-literals.ts';
import { type Described, type Listing, readPages, type Session, toEvents } from './session.ts';

const eventMinutes = 24 * 60;
/** The lines that report problems. General and audit logs are left out, because they consist of application data. */
const problemLogs: readonly { log: string; pattern?: string }[] = [
  { log: 'error' },
  { log: 'alert' },
  { log: 'postgresql' },
  { log: 'postgresql', pattern: '"duration:"' },
  { log: 'slowquery', pattern: '"Query_time:"' },
];
const maxEntryLength = 4000;

/** Where errors of PostgreSQL and MySQL quote the values of a row. Source: their messages for violated constraints and for COPY. */
const rowValues = /(Failing row contains |Key \(.{1,500}?\)=|CONTEXT: +COPY [^:]{1,300}: |Duplicate entry ).*/s;

/** Masks the literals of statements and the values of rows in an entry of a database's log. Others are returned as they are. */
export function maskStatements(group: string, entry: string): string {
  const log = /^\/aws\/rds\/.+\/(postgresql|slowquery|error)$/.exec(group)?.[1];
  if (log === undefined) return entry;
  const text = entry.slice(0, maxEntryLength).replace(rowValues, '$1(values masked)');
  if (log === 'error') return text;
  if (log === 'slowquery') {
    const timing = normalizeLine(/Query_time:[\w .:]*/.exec(text)?.[0] ?? '', 200);
    return `${timing} ${maskLiterals(text, 'mysql').replace(/SET timestamp=\?; /, '')}`.trim();
  }
  // The plan that auto_explain logs has several formats, in which literals cannot be told from names.
  const [, head, sql = ''] =
    /^(.*?\b(?:statement|parameters|plan|(?:execute|parse|bind) \S{1,200}):)\s(.*)$/is.exec(text) ?? [];
  if (head === undefined) return text;
  return head.endsWith('plan:') ? head : `${head} ${maskLiterals(sql, 'postgres')}`;
}

/** Describes a DB instance, its connection limit, and its events. Those include the events of its cluster, such as a failover. */
export async function describeDatabase({ config, optional }: Session, { name }: AwsRef): Promise<Described> {
  const client = new RDSClient(config);
  const instance = (await client.send(new DescribeDBInstancesCommand({ DBInstanceIdentifier: name }))).DBInstances?.[0];
  if (instance === undefined) return undefined;
  const { DBClusterIdentifier: cluster, PendingModifiedValues: pending = {} } = instance;
  const readEvents = (SourceType: SourceType, SourceIdentifier: string) =>
    optional(
      'events',
      client.send(new DescribeEventsCommand({ SourceType, SourceIdentifier, Duration: eventMinutes })),
    );
  const [maxConnections, ...pages] = await Promise.all([
    optional('parameters', readMaxConnections(client, instance)),
    readEvents('db-instance', name),
    cluster ? readEvents('db-cluster', cluster) : undefined,
  ]);
  return {
    state: {
      kind: awsKinds.database,
      arn: instance.DBInstanceArn,
      uid: instance.DbiResourceId,
      endpoints: [instance.Endpoint?.Address ?? []].flat(),
      port: instance.Endpoint?.Port,
      status: instance.DBInstanceStatus,
      engine: instance.Engine,
      instanceClass: instance.DBInstanceClass,
      cluster: cluster || undefined,
      storageGiB: instance.AllocatedStorage,
      pendingStorageGiB: pending.AllocatedStorage,
      maxStorageGiB: instance.MaxAllocatedStorage,
      provisionedIops: hasProvisionedIops(instance) ? instance.Iops : undefined,
      pendingChanges: Object.keys(pending),
      maxConnections,
    },
    settings: {
      instanceClass: instance.DBInstanceClass,
      engineVersion: instance.EngineVersion,
      parameterGroups: instance.DBParameterGroups?.map((group) => group.DBParameterGroupName).sort(),
      securityGroups: instance.VpcSecurityGroups?.map((group) => group.VpcSecurityGroupId).sort(),
    },
    events: pages.flatMap((page) => page?.Events ?? []).flatMap((event) => toEvents(event.Date, event.Message)),
    logSources: problemLogs
      .filter(({ log }) => instance.EnabledCloudwatchLogsExports?.includes(log))
      .map(({ log, pattern }) =>
        cluster
          ? { group: `/aws/rds/cluster/${cluster}/${log}`, streamPrefix: name, pattern }
          : { group: `/aws/rds/instance/${name}/${log}`, pattern },
      ),
  };
}

/** A small gp3 volume reports its baseline of 3,000 IOPS, which RDS does not accept as a parameter. */
const hasProvisionedIops = ({ StorageType = '', Iops = 0 }: DBInstance): boolean =>
  StorageType.startsWith('io') || (StorageType === 'gp3' && Iops > 3000);

async function readMaxConnections(client: RDSClient, instance: DBInstance): Promise<string | undefined> {
  const group = instance.DBParameterGroups?.[0];
  // The group's values are not in effect until a pending reboot.
  if (group?.ParameterApplyStatus !== 'in-sync') return undefined;
  const { DBParameterGroupName } = group;
  if (DBParameterGroupName?.startsWith('default.')) return 'default';
  const page = await client.send(new DescribeDBParametersCommand({ DBParameterGroupName, Source: 'user' }));
  const value = page.Parameters?.find(({ ParameterName }) => ParameterName === 'max_connections')?.ParameterValue;
  return value ?? (page.Marker ? undefined : 'default');
}

/** Describes a DB cluster. Its instances are related resources, with the writer first. */
export async function describeDatabaseCluster({ config }: Session, { name }: AwsRef): Promise<Described> {
  const response = await new RDSClient(config).send(new DescribeDBClustersCommand({ DBClusterIdentifier: name }));
  const cluster = response.DBClusters?.[0];
  if (cluster === undefined) return undefined;
  const members = cluster.DBClusterMembers?.toSorted((a, b) => Number(b.IsClusterWriter) - Number(a.IsClusterWriter));
  return {
    state: {
      kind: awsKinds.databaseCluster,
      arn: cluster.DBClusterArn,
      endpoints: [cluster.Endpoint ?? [], cluster.ReaderEndpoint ?? []].flat(),
      port: cluster.Port,
      status: cluster.Status,
    },
    related: members?.map((member) => ({ kind: awsKinds.database, name: member.DBInstanceIdentifier })),
  };
}

/** Describes an RDS Proxy. Its databases are related resources. */
export async function describeDatabaseProxy({ config, optional }: Session, { name }: AwsRef): Promise<Described> {
  const client = new RDSClient(config);
  const { Targets = [] } = await client.send(new DescribeDBProxyTargetsCommand({ DBProxyName: name }));
  const described = await optional('endpoint', client.send(new DescribeDBProxiesCommand({ DBProxyName: name })));
  const { DBProxyArn: arn = '', Endpoint, Status: status } = described?.DBProxies?.[0] ?? {};
  return {
    state: { kind: awsKinds.databaseProxy, arn, endpoints: Endpoint ? [Endpoint] : undefined, status },
    related: Targets.map(({ Type, RdsResourceId }) => ({
      kind: Type === 'TRACKED_CLUSTER' ? awsKinds.databaseCluster : awsKinds.database,
      name: RdsResourceId,
    })),
    logSources: [{ group: `/aws/rds/proxy/${name}` }],
  };
}

/** Lists the names of the proxies. */
export const listDatabaseProxies = ({ config }: Session): Promise<Listing> =>
  readPages(paginateDescribeDBProxies({ client: new RDSClient(config) }, {}), (page) =>
    page.DBProxies?.map((item) => item.DBProxyName),
  );

/** Lists the names of the DB instances. */
export const listDatabases = ({ config }: Session): Promise<Listing> =>
  readPages(paginateDescribeDBInstances({ client: new RDSClient(config) }, {}), (page) =>
    page.DBInstances?.map((item) => item.DBInstanceIdentifier),
  );

/** Lists the names of the DB clusters. */
export const listDatabaseClusters = ({ config }: Session): Promise<Listing> =>
  readPages(paginateDescribeDBClusters({ client: new RDSClient(config) }, {}), (page) =>
    page.DBClusters?.map((item) => item.DBClusterIdentifier),
  );

/** Sends the request of an action. */
export const writeDatabase = ({ config }: Session, { input }: RequestOf<typeof databaseActions>) =>
  new RDSClient(config).send(new ModifyDBInstanceCommand(input));
