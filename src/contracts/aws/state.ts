import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The types of resource that have a state of their own, which rules and actions read. */
export const awsKinds = {
  database: 'AWS::RDS::DBInstance',
  databaseCluster: 'AWS::RDS::DBCluster',
  databaseProxy: 'AWS::RDS::DBProxy',
  queue: 'AWS::SQS::Queue',
  function: 'AWS::Lambda::Function',
  loadBalancer: 'AWS::ElasticLoadBalancingV2::LoadBalancer',
  targetGroup: 'AWS::ElasticLoadBalancingV2::TargetGroup',
  service: 'AWS::ECS::Service',
  autoScalingGroup: 'AWS::AutoScaling::AutoScalingGroup',
  nodeGroup: 'AWS::EKS::Nodegroup',
  instance: 'AWS::EC2::Instance',
  cache: 'AWS::ElastiCache::CacheCluster',
  cacheGroup: 'AWS::ElastiCache::ReplicationGroup',
} as const;

const identity = {
  arn: z.string(),
  /** Differs after a resource is deleted and created again under the same ARN, if the service reveals that. */
  uid: z.string().optional(),
};
/** The hostnames at which clients reach it. */
const endpoints = z.array(z.string()).optional();
const port = z.int().optional();
const groupSize = { desired: z.int(), min: z.int(), max: z.int() };

/**
 * The fields of a resource that rules and actions use. It has no free text or environment variables, and of the tags only
 * names that controllers write, so it needs no redaction. An optional list is absent if it could not be read.
 */
export const AwsState = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal(awsKinds.database),
    ...identity,
    endpoints,
    port,
    status: z.string(),
    engine: z.string(),
    instanceClass: z.string(),
    cluster: z.string().optional(),
    storageGiB: z.int(),
    pendingStorageGiB: z.int().optional(),
    /** The limit of storage autoscaling. */
    maxStorageGiB: z.int().optional(),
    /** Set for the storage types whose IOPS must be repeated when they grow. */
    provisionedIops: z.int().optional(),
    /** The names of the modifications that wait for the maintenance window. */
    pendingChanges: z.array(z.string()),
    /** A number, a formula or `default`. */
    maxConnections: z.string().optional(),
  }),
  z.object({ kind: z.literal(awsKinds.databaseCluster), ...identity, endpoints, port, status: z.string() }),
  z.object({ kind: z.literal(awsKinds.databaseProxy), ...identity, endpoints, status: z.string().optional() }),
  z.object({
    kind: z.literal(awsKinds.queue),
    ...identity,
    url: z.string(),
    visible: z.int(),
    inFlight: z.int(),
    /** The queues whose dead-letter queue this is. */
    sourceQueues: z.array(z.string()).optional(),
    consumers: z.array(z.object({ function: z.string(), mapping: z.string(), state: z.string() })).optional(),
    /** The latest redrive, if there was one. */
    redrives: z.array(z.object({ startedAt: Instant, status: z.string() })).optional(),
  }),
  z.object({
    kind: z.literal(awsKinds.function),
    ...identity,
    modifiedAt: Instant.optional(),
    revision: z.string().optional(),
    /** `UPDATING` while the function or one of its event source mappings is being changed. */
    status: z.string().optional(),
    timeoutSeconds: z.int(),
    memoryMb: z.int(),
    reservedConcurrency: z.int().optional(),
    aliases: z
      .array(
        z.object({
          name: z.string(),
          version: z.string(),
          revision: z.string().optional(),
          splitsTraffic: z.boolean(),
          /** The deleted or edited version in whose place Mendgate has published the present one. */
          copyOf: z.string().optional(),
          /** The preceding versions that can still be invoked, newest first. */
          earlierVersions: z.array(z.string()),
          /** Those of them that Lambda must reactivate first. */
          idleVersions: z.array(z.string()).optional(),
        }),
      )
      .optional(),
  }),
  z.object({ kind: z.literal(awsKinds.loadBalancer), ...identity, status: z.string() }),
  z.object({
    kind: z.literal(awsKinds.targetGroup),
    ...identity,
    loadBalancer: z.string().optional(),
    healthCheck: z.string(),
    /** The number of targets in each state, by the reason that Elastic Load Balancing gives. */
    targets: z.array(z.object({ state: z.string(), reason: z.string(), count: z.int() })),
    vpc: z.string().optional(),
    /** Some of the targets, the unhealthy ones first. An ID is an IP address, an instance ID or an ARN. */
    members: z.array(z.object({ id: z.string(), port: z.int().optional() })).optional(),
    /** The Kubernetes cluster that a controller created it for. `ingressBackend` is `NAMESPACE/INGRESS-SERVICE`. */
    createdFor: z
      .object({ cluster: z.string(), service: z.string().optional(), ingressBackend: z.string().optional() })
      .optional(),
  }),
  z.object({
    kind: z.literal(awsKinds.service),
    ...identity,
    desired: z.int(),
    running: z.int(),
    isDaemon: z.boolean(),
    controller: z.string(),
    hasTargetTracking: z.boolean().optional(),
    /** For how long ECS ignores the health checks of a new task. */
    gracePeriodSeconds: z.int().optional(),
    /** The task definition that it last ran, if that is deregistered. */
    deregistered: z.string().optional(),
    /** The deregistered task definition of which the present one is Mendgate's exact copy. */
    copyOf: z.string().optional(),
    /** The volumes that a container can write to, and that end with their task. */
    temporaryVolumes: z.array(z.string()).optional(),
    /** The primary deployment is first. */
    deployments: z.array(
      z.object({
        id: z.string(),
        taskDefinition: z.string(),
        createdAt: Instant.optional(),
        rollout: z.string().optional(),
        running: z.int(),
        failed: z.int(),
      }),
    ),
  }),
  z.object({
    kind: z.literal(awsKinds.autoScalingGroup),
    ...identity,
    ...groupSize,
    inService: z.int(),
    isLaunchSuspended: z.boolean(),
    hasTargetTracking: z.boolean().optional(),
    /** The service that sets the group's size. */
    managedBy: z.enum(['EKS', 'ECS']).optional(),
  }),
  z.object({ kind: z.literal(awsKinds.nodeGroup), ...identity, ...groupSize, status: z.string() }),
  z.object({
    kind: z.literal(awsKinds.instance),
    ...identity,
    status: z.string(),
    /** The code of the last change of status, such as `Server.SpotInstanceTermination`. */
    statusReason: z.string().optional(),
    vpc: z.string().optional(),
    instanceType: z.string().optional(),
    /** For a burstable type: `standard`, or `unlimited` if it can exceed its baseline without credits. */
    cpuCredits: z.string().optional(),
    /** The status checks that fail: `system`, `instance` or `EBS`. */
    failedChecks: z.array(z.string()).optional(),
  }),
  z.object({ kind: z.literal(awsKinds.cache), ...identity, endpoints, status: z.string() }),
  z.object({ kind: z.literal(awsKinds.cacheGroup), ...identity, endpoints, status: z.string() }),
  z.object({
    kind: z.literal('Other'),
    ...identity,
    endpoints,
    status: z.string().optional(),
    hasTargetTracking: z.boolean().optional(),
    /** For an API, the functions that authorize its requests. */
    authorizers: z.array(z.string()).optional(),
  }),
]);
export type AwsState = z.infer<typeof AwsState>;
/** The state of one kind of resource. */
export type AwsStateOf<K extends keyof typeof awsKinds> = Extract<AwsState, { kind: (typeof awsKinds)[K] }>;
