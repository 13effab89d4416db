import {
  DescribeServiceRevisionsCommand,
  DescribeServicesCommand,
  DescribeTasksCommand,
  ECSClient,
  ListClustersCommand,
  ListServiceDeploymentsCommand,
  ListTasksCommand,
  paginateListServices,
  type Service,
  type Task,
  type TaskDefinition,
  type Volume,
} from '@aws-sdk/client-ecs';
import pMap from 'p-map';
import type { AwsEvent, AwsLogSource, AwsWorkload, StoppedTask } from '../../contracts/aws/evidence.ts';
import { type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sortByLikeness } from '../../text/text.ts';
import { hasScalingAlarms } from './scaling.ts';
import {
  type ClientConfig,
  type Described,
  readPages,
  type Session,
  sortByName,
  toEvents,
  toRevisions,
  toUnifiedTags,
} from './session.ts';
import { findOriginal, isDeregistered, readDefinition } from './task-definitions.ts';

/** ECS allows a burst of 50 reads of task definitions, and describing a service takes two. */
const searchLimits = { clusters: 20, services: 200, definitions: 40 };

/** Describes an ECS service. Its events include the tasks that failed. */
export async function describeService({ config, optional, settingsRead }: Session, ref: AwsRef): Promise<Described> {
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
  const needsDetails = settingsRead?.needsDetails ?? true;
  const [stoppedTasks = [], definition, hasTargetTracking, release] = await Promise.all([
    settingsRead ? undefined : optional('stopped tasks', listStoppedTasks(client, ref)),
    needsDetails ? optional('task definition', readDefinition(client, service.taskDefinition)) : undefined,
    settingsRead
      ? undefined
      : optional('scaling alarms', hasScalingAlarms(config, [`service/${ref.namespace}/${ref.name}-Alarm`])),
    needsDetails ? optional('earlier deployments', findLastRelease(client, ref, service)) : undefined,
  ]);
  const earlier = release?.arn
    ? await optional('earlier task definition', readDefinition(client, release.arn))
    : undefined;
  const copyOf = definition && (await optional('original task definition', findOriginal(client, definition)));
  const details = needsDetails ? definition : {};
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
      gracePeriodSeconds: service.healthCheckGracePeriodSeconds ?? 0,
      deregistered: earlier && isDeregistered(earlier) ? toRevisionName(release?.arn) : undefined,
      copyOf,
      temporaryVolumes: definition && omitEmpty(listTemporaryVolumes(definition)),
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
    settings: details && {
      ...toSettings(service.taskDefinition, details),
      desiredCount: service.desiredCount,
      subnets: network?.subnets?.toSorted(),
      securityGroups: network?.securityGroups?.toSorted(),
    },
    revisions: toRevisions(
      release?.at ?? deployments.find(({ status }) => status === 'PRIMARY')?.createdAt,
      Object.keys(toSettings(undefined, {})),
      earlier && toSettings(release?.arn, earlier),
    ),
    events: [
      ...toTaskEvents(stoppedTasks, definition),
      ...events.flatMap((event) => toEvents(event.createdAt, event.message)),
    ],
    related: loadBalancers.flatMap(({ targetGroupArn: arn }) =>
      arn ? [{ kind: awsKinds.targetGroup, name: arn.split(':')[5] }] : [],
    ),
    logSources: listLogSources(definition, config.region),
    mounts: definition?.volumes?.flatMap((volume) => volume.efsVolumeConfiguration?.fileSystemId ?? []),
  };
}

async function listStoppedTasks(client: ECSClient, { namespace: cluster, name }: AwsRef): Promise<Task[]> {
  const { taskArns = [] } = await client.send(
    new ListTasksCommand({ cluster, serviceName: name, desiredStatus: 'STOPPED' }),
  );
  if (taskArns.length === 0) return [];
  const { tasks = [] } = await client.send(new DescribeTasksCommand({ cluster, tasks: taskArns }));
  return tasks;
}

/** Describes the tasks that did not stop on request. */
function toTaskEvents(tasks: readonly Task[], definition: TaskDefinition | undefined): AwsEvent[] {
  return tasks.flatMap((task) => {
    const { stopCode, stoppedReason = '', executionStoppedAt, stoppedAt, containers = [] } = task;
    if (stopCode === 'SpotInterruption' || stopCode === 'TerminationNotice')
      return toEvents(executionStoppedAt ?? stoppedAt, `Task interrupted: ${stoppedReason}`);
    const hasFailed =
      stopCode === 'TaskFailedToStart' ||
      stopCode === 'EssentialContainerExited' ||
      stoppedReason.includes('health check');
    if (!hasFailed) return [];
    const exits = containers
      .filter(({ exitCode, reason }) => exitCode || reason)
      .map((container) => `${container.name}: ${container.reason ?? `exit code ${container.exitCode}`}`);
    // A task counts as stopped only after its targets have drained, which can take minutes.
    const events = toEvents(executionStoppedAt ?? stoppedAt, [`Task stopped: ${stoppedReason}`, ...exits].join('; '));
    return events.map((event) => ({ ...event, task: describeStop(task, definition) }));
  });
}

/**
 * The type of an error that ECS has as it pulls, creates or starts a container.
 *
 * @see https://docs.aws.amazon.com/AmazonECS/latest/developerguide/stopped-task-error-codes.html
 */
const containerError = /^Cannot\w+Container/;

/** Says how far a task got, and which containers have a reason of their own or an image that the task's reason names. */
function describeStop(task: Task, definition: TaskDefinition | undefined): StoppedTask {
  const { stopCode, stoppedReason = '', containers = [] } = task;
  const named = [...containers, ...(definition?.containerDefinitions ?? [])].filter(
    (item) => ('reason' in item && item.reason) || (item.image && stoppedReason.includes(item.image)),
  );
  const exitCodes = containers.flatMap(({ exitCode }) => exitCode || []).sort();
  const isAboutContainer = named.length > 0 || containerError.test(stoppedReason);
  const hasRun = stopCode !== 'TaskFailedToStart' || exitCodes.length > 0;
  return {
    id: task.taskArn?.split('/').at(-1),
    startedAt: task.startedAt?.toISOString(),
    definition: toRevisionName(task.taskDefinitionArn),
    stage: hasRun ? 'running' : isAboutContainer ? 'creation' : 'provisioning',
    containers: [...new Set(named.flatMap(({ name }) => name ?? []))],
    exitCodes,
  };
}

const toRevisionName = (arn: string | undefined) => arn?.split('/').at(-1);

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
  volumes: omitEmpty(definition.volumes?.filter(isPersistent).map(({ name = '' }) => name)),
  hostAccess: omitEmpty([
    ...(['networkMode', 'pidMode', 'ipcMode'] as const).filter((mode) => definition[mode] === 'host'),
    ...(definition.volumes ?? []).flatMap(({ host }) => host?.sourcePath ?? []),
  ]),
});

function listTemporaryVolumes({ volumes = [], containerDefinitions = [] }: TaskDefinition): string[] {
  const writable = containerDefinitions.flatMap(({ mountPoints = [] }) =>
    mountPoints.filter(({ readOnly }) => !readOnly),
  );
  // A Docker volume has the scope of its task by default, and ECS deletes the EBS volume of a service's task with it.
  const endsWithTask = (volume: Volume) =>
    !isPersistent(volume) ||
    volume.configuredAtLaunch === true ||
    (volume.dockerVolumeConfiguration !== undefined && volume.dockerVolumeConfiguration.scope !== 'shared');
  return volumes
    .filter((volume) => endsWithTask(volume) && writable.some(({ sourceVolume }) => sourceVolume === volume.name))
    .map(({ name = '' }) => name);
}

/** A volume without any configuration is scratch space that ends with its task. */
const isPersistent = ({ name: _name, host, ...configurations }: Volume): boolean =>
  host?.sourcePath !== undefined || Object.values(configurations).some(Boolean);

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
export async function listServices({ config }: Pick<Session, 'config'>) {
  const client = new ECSClient(config);
  const { clusterArns = [], nextToken } = await client.send(
    new ListClustersCommand({ maxResults: searchLimits.clusters }),
  );
  const listing = { items: [] as AwsRef[], isPartial: Boolean(nextToken) };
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

/** Scans the services, because AWS has no lookup by target group, task family, log group or variable. */
export async function listServiceWorkloads(config: ClientConfig, near: string | undefined) {
  const client = new ECSClient(config);
  const { items, isPartial } = await listServices({ config });
  const sorted = sortByLikeness(items, near ?? '', ({ namespace, name }) => `${namespace} ${name}`);
  const detailed = near === undefined ? [] : sorted.slice(0, searchLimits.definitions);
  const workloads = await pMap(
    await describeServices(client, sorted.slice(0, searchLimits.services)),
    async ({ ref, taskDefinition, loadBalancers = [], tags = [] }): Promise<AwsWorkload> => {
      const definition = detailed.includes(ref) ? await readDefinition(client, taskDefinition) : undefined;
      const containers = definition?.containerDefinitions ?? [];
      const env = containers.flatMap(({ environment = [] }) => environment);
      return {
        ref,
        targetGroups: loadBalancers.flatMap(({ targetGroupArn }) => targetGroupArn ?? []),
        values: env.flatMap(({ value }) => value ?? []),
        logSources: listLogSources(definition, config.region),
        tags: [
          ['task_family', toRevisionName(taskDefinition)?.split(':')[0] ?? ''],
          ...containers.map(({ name = '' }): [string, string] => ['ecs_container_name', name]),
          ...tags.map(({ key = '', value = '' }): [string, string] => [key, value]),
          ...toUnifiedTags(env),
        ],
      };
    },
    { concurrency: 5 },
  );
  const limit = near === undefined ? searchLimits.services : searchLimits.definitions;
  return { workloads, isPartial: isPartial || items.length > limit };
}

/** Lists the ARNs of the services that register their tasks in some services of Cloud Map, directly or through Service Connect. */
export async function listRegisteredServices(config: ClientConfig, registries: readonly string[]): Promise<string[]> {
  const { items } = await listServices({ config });
  const services = await describeServices(new ECSClient(config), items.slice(0, searchLimits.services));
  return services.flatMap(({ serviceArn, serviceRegistries = [], deployments = [] }) => {
    const own = [
      ...serviceRegistries.map(({ registryArn }) => registryArn),
      ...deployments.flatMap(({ serviceConnectResources = [] }) =>
        serviceConnectResources.map((item) => item.discoveryArn),
      ),
    ];
    return serviceArn && registries.some((arn) => own.includes(arn)) ? serviceArn : [];
  });
}

/** One request describes at most 10 services of one cluster. */
async function describeServices(client: ECSClient, refs: readonly AwsRef[]) {
  const batches = Map.groupBy(refs, ({ namespace }, index) => `${namespace} ${Math.floor(index / 10)}`);
  const describe = async (batch: AwsRef[]) => {
    const input = { cluster: batch[0]?.namespace, services: batch.map(({ name }) => name) };
    const { services = [] } = await client.send(new DescribeServicesCommand({ ...input, include: ['TAGS'] }));
    return batch.flatMap((ref) => {
      const service = services.find(({ serviceName }) => serviceName === ref.name);
      return service ? { ...service, ref } : [];
    });
  };
  return (await pMap(batches.values(), describe, { concurrency: 5 })).flat();
}
