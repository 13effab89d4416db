import {
  DescribeServiceRevisionsCommand,
  DescribeServicesCommand,
  DescribeTaskDefinitionCommand,
  DescribeTasksCommand,
  ECSClient,
  ListClustersCommand,
  ListServiceDeploymentsCommand,
  ListServicesCommand,
  ListTasksCommand,
  paginateListServices,
  type Service,
  type TaskDefinition,
} from '@aws-sdk/client-ecs';
import type { AwsEvent, AwsLogSource } from '../../contracts/aws/evidence.ts';
import { type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { hasScalingAlarms } from './scaling.ts';
import {
  type ClientConfig,
  type Described,
  type Listing,
  readPages,
  type Session,
  sortByName,
  toEvents,
  toRevisions,
} from './session.ts';

const searchLimits = { clusters: 20, services: 200 };

/** Describes an ECS service. Its events include the tasks that failed. */
export async function describeService({ config, optional }: Session, ref: AwsRef): Promise<Described> {
  // ECS would look in the cluster named "default".
  if (ref.namespace === undefined)
    throw new MendgateError(
      'InvalidInput',
      'the alert does not name the ECS cluster',
      'Add the ClusterName dimension.',
    );
  const client = new ECSClient(config);
  const service = (await client.send(new DescribeServicesCommand({ cluster: ref.namespace, services: [ref.name] })))
    .services?.[0];
  if (service?.status !== 'ACTIVE') return undefined;
  const [failedTasks = [], definition, hasTargetTracking, release] = await Promise.all([
    optional('stopped tasks', listFailedTasks(client, ref)),
    optional('task definition', readDefinition(client, service.taskDefinition)),
    optional('scaling alarms', hasScalingAlarms(config, [`service/${ref.namespace}/${ref.name}-Alarm`])),
    optional('earlier deployments', findLastRelease(client, ref, service)),
  ]);
  const earlier = release?.arn
    ? await optional('earlier task definition', readDefinition(client, release.arn))
    : undefined;
  const network = service.networkConfiguration?.awsvpcConfiguration;
  const { deployments = [], events = [], loadBalancers = [] } = service;
  return {
    state: {
      kind: awsKinds.service,
      arn: service.serviceArn,
      uid: service.createdAt?.toISOString(),
      desired: service.desiredCount,
      running: service.runningCount,
      isDaemon: service.schedulingStrategy === 'DAEMON',
      controller: service.deploymentController?.type ?? 'ECS',
      hasTargetTracking,
      deregistered: earlier?.status && earlier.status !== 'ACTIVE' ? toRevisionName(release?.arn) : undefined,
      deployments: deployments
        .toSorted((a, b) => Number(b.status === 'PRIMARY') - Number(a.status === 'PRIMARY'))
        .map((deployment) => ({
          id: deployment.id,
          taskDefinition: toRevisionName(deployment.taskDefinition),
          createdAt: deployment.createdAt?.toISOString(),
          rollout: deployment.rolloutState,
          running: deployment.runningCount ?? 0,
          failed: deployment.failedTasks ?? 0,
        })),
    },
    settings: definition && {
      ...toSettings(service.taskDefinition, definition),
      desiredCount: service.desiredCount,
      subnets: network?.subnets?.toSorted(),
      securityGroups: network?.securityGroups?.toSorted(),
    },
    revisions: toRevisions(
      release?.at ?? deployments.find(({ status }) => status === 'PRIMARY')?.createdAt,
      Object.keys(toSettings(undefined, {})),
      earlier && toSettings(release?.arn, earlier),
    ),
    events: [...failedTasks, ...events.flatMap((event) => toEvents(event.createdAt, event.message))],
    related: loadBalancers.flatMap(({ targetGroupArn: arn }) =>
      arn ? [{ kind: awsKinds.targetGroup, name: arn.split(':')[5] }] : [],
    ),
    logSources: listLogSources(definition, config.region),
  };
}

async function listFailedTasks(client: ECSClient, { namespace: cluster, name }: AwsRef): Promise<AwsEvent[]> {
  const { taskArns = [] } = await client.send(
    new ListTasksCommand({ cluster, serviceName: name, desiredStatus: 'STOPPED' }),
  );
  if (taskArns.length === 0) return [];
  const { tasks = [] } = await client.send(new DescribeTasksCommand({ cluster, tasks: taskArns }));
  return tasks.flatMap(({ stopCode, stoppedReason = '', stoppedAt, containers = [] }) => {
    const hasFailed =
      stopCode === 'TaskFailedToStart' ||
      stopCode === 'EssentialContainerExited' ||
      stoppedReason.includes('health check');
    if (!hasFailed) return [];
    const exits = containers
      .filter(({ exitCode, reason }) => exitCode || reason)
      .map((container) => `${container.name}: ${container.reason ?? `exit code ${container.exitCode}`}`);
    return toEvents(stoppedAt, [`Task stopped: ${stoppedReason}`, ...exits].join('; '));
  });
}

const toRevisionName = (arn: string | undefined) => arn?.split('/').at(-1);

const readDefinition = async (client: ECSClient, taskDefinition: string | undefined) =>
  (await client.send(new DescribeTaskDefinitionCommand({ taskDefinition }))).taskDefinition;

const toSettings = (arn: string | undefined, definition: TaskDefinition) => ({
  taskDefinition: toRevisionName(arn),
  containers: definition.containerDefinitions?.map((container) => ({
    name: container.name,
    image: container.image,
    entryPoint: omitEmpty(container.entryPoint),
    command: omitEmpty(container.command),
    user: container.user,
    privileged: container.privileged || undefined,
    addedCapabilities: omitEmpty(container.linuxParameters?.capabilities?.add),
    env: sortByName(container.environment ?? []),
    secrets: sortByName(container.secrets ?? []),
    cpu: container.cpu,
    memory: container.memory,
  })),
  size: { cpu: definition.cpu, memory: definition.memory },
  role: definition.taskRoleArn,
  executionRole: definition.executionRoleArn,
  hostAccess: omitEmpty([
    ...(['networkMode', 'pidMode', 'ipcMode'] as const).filter((mode) => definition[mode] === 'host'),
    ...(definition.volumes ?? []).flatMap(({ host }) => host?.sourcePath ?? []),
  ]),
});

const omitEmpty = (items: string[] | undefined) => (items?.length ? items : undefined);

/**
 * Finds the other task definition that the service last ran successfully, and when the present one replaced it.
 * The preceding revision number proves nothing: that revision may never have run.
 */
async function findLastRelease(client: ECSClient, { namespace: cluster, name }: AwsRef, service: Service) {
  const { deployments = [], taskDefinition: current } = service;
  let at = deployments.find(({ status }) => status === 'PRIMARY')?.createdAt;
  // Of several deployments that still run, only the oldest can have been completed.
  const [oldest] = deployments
    .filter(({ runningCount, rolloutState }) => runningCount && rolloutState !== 'FAILED')
    .sort((a, b) => Number(a.createdAt) - Number(b.createdAt));
  if (oldest !== undefined && oldest.status !== 'PRIMARY' && oldest.taskDefinition !== current)
    return { at, arn: oldest.taskDefinition };
  const { serviceDeployments = [] } = await client.send(
    new ListServiceDeploymentsCommand({ cluster, service: name, status: ['SUCCESSFUL'], maxResults: 20 }),
  );
  const history = serviceDeployments
    .filter(({ status }) => status === 'SUCCESSFUL')
    .sort((a, b) => Number(b.createdAt) - Number(a.createdAt));
  if (history.length === 0) return { at };
  const serviceRevisionArns = [...new Set(history.flatMap((item) => item.targetServiceRevisionArn ?? []))];
  const { serviceRevisions = [] } = await client.send(new DescribeServiceRevisionsCommand({ serviceRevisionArns }));
  for (const { targetServiceRevisionArn: revision, createdAt } of history) {
    const arn = serviceRevisions.find(({ serviceRevisionArn }) => serviceRevisionArn === revision)?.taskDefinition;
    if (arn !== current) return { at, arn };
    at = createdAt;
  }
  return { at };
}

function listLogSources(definition: TaskDefinition | undefined, region: string): AwsLogSource[] {
  return (definition?.containerDefinitions ?? []).flatMap(({ name, logConfiguration }) => {
    const options = logConfiguration?.options ?? {};
    const { 'awslogs-group': group, 'awslogs-stream-prefix': prefix } = options;
    if (group === undefined || options['awslogs-region'] !== region) return [];
    return [{ group, ...(prefix && { streamPrefix: `${prefix}/${name}/` }) }];
  });
}

/** Lists the services of all clusters. */
export async function listServices({ config }: Session): Promise<Listing> {
  const client = new ECSClient(config);
  const { clusterArns = [], nextToken } = await client.send(
    new ListClustersCommand({ maxResults: searchLimits.clusters }),
  );
  const listing: Listing = { items: [], isPartial: Boolean(nextToken) };
  for (const cluster of clusterArns) {
    const pages = paginateListServices({ client }, { cluster, maxResults: 100 });
    const { items, isPartial } = await readPages(pages, (page) => page.serviceArns);
    // An ARN in the old format does not name the cluster.
    const [kind, namespace] = [awsKinds.service, cluster.split('/').at(-1)];
    listing.items.push(...items.map((arn) => ({ kind, namespace, name: arn.split('/').at(-1) ?? '' })));
    listing.isPartial ||= isPartial;
  }
  return listing;
}

/**
 * Finds the services that register their tasks in the target groups. AWS has no such lookup, so services are scanned.
 *
 * @throws MendgateError `TooLarge` if none was found within the limits.
 */
export async function findServices(config: ClientConfig, targetGroupArns: readonly string[]): Promise<AwsRef[]> {
  const client = new ECSClient(config);
  const clusters = await client.send(new ListClustersCommand({ maxResults: searchLimits.clusters }));
  const found: AwsRef[] = [];
  let isPartial = Boolean(clusters.nextToken);
  let remaining = searchLimits.services;
  for (const cluster of clusters.clusterArns ?? []) {
    const { serviceArns = [], nextToken } = await client.send(new ListServicesCommand({ cluster, maxResults: 100 }));
    isPartial ||= Boolean(nextToken) || serviceArns.length > remaining;
    const services = await describeServices(client, cluster, serviceArns.slice(0, remaining));
    remaining -= services.length;
    for (const { serviceName = '', loadBalancers = [] } of services)
      if (loadBalancers.some(({ targetGroupArn = '' }) => targetGroupArns.includes(targetGroupArn)))
        found.push({ kind: awsKinds.service, namespace: cluster.split('/').at(-1), name: serviceName });
  }
  if (found.length > 0 || !isPartial) return found;
  throw new MendgateError('TooLarge', 'there are too many ECS services to search', 'Add an alarm on the service.');
}

/** One request describes at most 10 services. */
async function describeServices(client: ECSClient, cluster: string, arns: readonly string[]): Promise<Service[]> {
  const batches = [...Map.groupBy(arns, (_, index) => Math.floor(index / 10)).values()];
  const requests = batches.map((services) => client.send(new DescribeServicesCommand({ cluster, services })));
  return (await Promise.all(requests)).flatMap(({ services = [] }) => services);
}
