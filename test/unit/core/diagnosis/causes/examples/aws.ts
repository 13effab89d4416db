import { AwsActionId } from '../../../../../../src/contracts/aws/changes.ts';
import type { AwsMetricQuery, AwsResourceEvidence } from '../../../../../../src/contracts/aws/evidence.ts';
import { type AwsRef, awsKinds } from '../../../../../../src/contracts/aws/resources.ts';
import { collectAwsState } from '../../../../../../src/core/diagnosis/aws/collect.ts';
import type { AwsAccount, AwsReader } from '../../../../../../src/core/platform/ports/aws.ts';
import {
  at,
  cache,
  cacheGroup,
  database,
  group,
  instance,
  lambda,
  minutesAgo,
  nodeGroup,
  queue,
  service,
  stepAt,
  targetGroup,
  traffic,
} from '../../../../../support/builders/aws.ts';
import type { Evidence, Example } from './example.ts';

/** A metric is keyed by its name, followed by the statistic if that is `SampleCount`. */
const toMetricKey = ({ name, statistic }: AwsMetricQuery): string =>
  statistic === 'SampleCount' ? `${name} ${statistic}` : name;

/** Collects a resource and its related resources from an account that has only those. */
const account =
  (subject: AwsResourceEvidence, ...related: AwsResourceEvidence[]): Evidence =>
  async () => {
    const resources = [{ ...subject, related: related.map(({ ref }) => ref) }, ...related];
    const find = (ref: AwsRef) => resources.find((item) => item.ref.kind === ref.kind && item.ref.name === ref.name);
    const findMetric = (query: AwsMetricQuery) =>
      resources.find(
        ({ ref, metrics }) => Object.values(query.dimensions).includes(ref.name) && toMetricKey(query) in metrics,
      )?.metrics[toMetricKey(query)] ?? [];
    const reader: AwsReader = {
      async describe(ref) {
        const found = find(ref);
        return found && { ...found, logSources: [{ group: `/aws/${ref.name}` }], gaps: [] };
      },
      readMetrics: async (queries) => queries.map(findMetric),
      searchLogs: async (_, terms) => ({
        events: subject.logs.filter(
          ({ message }) => terms.length === 0 || terms.some((term) => message.includes(term)),
        ),
        isPartial: false,
      }),
      readAlarm: async () => undefined,
      list: async () => ({ refs: [], isPartial: false }),
      listWorkloads: async () => ({ workloads: [], isPartial: false }),
      sampleAlarms: async () => ({ source: 'cloudwatch', payloads: [] }),
      listMetrics: async () => [],
      listMetricFilters: async () => [],
    };
    const aws = { actions: AwsActionId.options, regions: ['eu-west-1'], open: async () => reader as AwsAccount };
    const resource = { ...subject.ref, account: '111122223333', region: 'eu-west-1' };
    return { record: await collectAwsState(aws, { resource, at, session: 'test', alerts: [] }) };
  };

const stoppedTask = (reason: string) => account(service({ running: 1 }, {}, `Task stopped: ${reason}`));

export const awsExamples: Example[] = [
  {
    cause: 'rds.storage-full',
    evidence: account(database({ status: 'storage-full' })),
    action: 'rds.grow-storage',
    params: { storageGiB: 120 },
  },
  {
    cause: 'rds.storage-low',
    evidence: account(database({}, { FreeStorageSpace: (age) => age * 2 ** 28 })),
    action: 'rds.grow-storage',
    params: { storageGiB: 180 },
  },
  { cause: 'rds.unavailable', evidence: account(database({ status: 'stopped' })) },
  {
    cause: 'rds.connections-exhausted',
    evidence: account(database({ maxConnections: 'default' }, { DatabaseConnections: 76 })),
  },
  { cause: 'rds.restarted', evidence: account(database({}, {}, 'Multi-AZ instance failover completed.')) },
  { cause: 'elasticache.unavailable', evidence: account(cache({ status: 'incompatible-network' })) },
  { cause: 'elasticache.memory-full', evidence: account(cache({}, { DatabaseMemoryUsagePercentage: 100 })) },
  { cause: 'elasticache.restarted', evidence: account(cache({}, {}, 'Cache node 0001 restarted')) },
  {
    cause: 'elasticache.failed-over',
    evidence: account(cacheGroup({}, {}, 'Failover from primary node orders-001 to replica node orders-002 completed')),
  },
  { cause: 'instance.down', evidence: account(instance({ failedChecks: ['system'] })) },
  { cause: 'sqs.consumer-stopped', evidence: account(queue({}, traffic(stepAt(20, 600, 0), 0))) },
  { cause: 'sqs.consumer-failing', evidence: account(queue({}, traffic(600, 10))) },
  { cause: 'sqs.consumer-too-slow', evidence: account(queue({}, traffic(200, 200))) },
  {
    cause: 'sqs.dead-letters',
    evidence: account(queue({ sourceQueues: ['source'] }, { ApproximateNumberOfMessagesVisible: 40 }), {
      ...queue({}, traffic(600, stepAt(20, 0, 600), 1)),
      ref: { kind: awsKinds.queue, name: 'source' },
    }),
    action: 'sqs.redrive',
    params: { messagesPerSecond: 5 },
  },
  { cause: 'lambda.throttled', evidence: account(lambda({ reservedConcurrency: 0 }, { Throttles: 9 })) },
  {
    cause: 'lambda.throttled',
    evidence: account({
      ...lambda({ reservedConcurrency: 5 }, { Invocations: 50, Throttles: 9 }),
      settings: { reservedConcurrency: 5 },
    }),
    action: 'aws.set',
  },
  {
    cause: 'lambda.throttled',
    evidence: account({
      ...lambda({ reservedConcurrency: 800 }, { Invocations: 50, Throttles: 9 }),
      settings: { reservedConcurrency: 800 },
    }),
    action: 'aws.set',
    params: { edits: [{ path: 'reservedConcurrency', value: 1000, from: 800 }] },
  },
  { cause: 'lambda.timeout', evidence: account(lambda({}, { Invocations: 50, Errors: 9, Duration: 3000 })) },
  {
    cause: 'lambda.out-of-memory',
    evidence: account({
      ...lambda(
        {},
        { Invocations: 50, Errors: 9 },
        'REPORT RequestId: 6f1c Duration: 812.40 ms Memory Size: 128 MB Max Memory Used: 128 MB Status: error Error Type: Runtime.OutOfMemory',
      ),
      settings: { memorySize: 128 },
    }),
    action: 'aws.set',
  },
  {
    cause: 'elb.unhealthy-targets',
    evidence: account(targetGroup({ targets: [{ state: 'unhealthy', reason: 'Target.Timeout', count: 2 }] })),
  },
  { cause: 'elb.no-targets', evidence: account(targetGroup()) },
  {
    cause: 'ecs.scaled-to-zero',
    evidence: account(service({ desired: 0, running: 0 }, { 'CPUUtilization SampleCount': stepAt(9, 3, undefined) })),
    action: 'ecs.scale',
    params: { desired: 3 },
  },
  {
    cause: 'ecs.cpu-saturated',
    evidence: account(service({}, { CPUUtilization: 90 })),
    action: 'ecs.scale',
    params: { desired: 6 },
  },
  {
    cause: 'ecs.memory-leak',
    evidence: account(service({}, { MemoryUtilization: (age) => 95 - age / 4 })),
    action: 'ecs.redeploy',
  },
  {
    cause: 'ecs.image-pull-failed',
    evidence: account(
      service(
        { running: 1 },
        { CPUUtilization: 99 },
        'Task stopped: CannotPullContainerError: pull image manifest has been retried 5 time(s): failed to resolve ref',
      ),
    ),
  },
  {
    cause: 'ecs.out-of-memory',
    evidence: stoppedTask(
      'Essential container in task exited; app: OutOfMemoryError: Container killed due to memory usage',
    ),
  },
  {
    cause: 'ecs.stopped-while-starting',
    evidence: account({
      ...service({ running: 1, gracePeriodSeconds: 30 }),
      events: [
        {
          at: minutesAgo(1),
          message: 'Task stopped: Task failed ELB health checks',
          task: { startedAt: minutesAgo(4), stage: 'running', containers: [], exitCodes: [143] },
        },
      ],
      logs: [1, 2, 3].map((age) => ({ at: minutesAgo(age), message: `INFO loaded ${100 - 20 * age}% of the index` })),
    }),
  },
  { cause: 'ecs.tasks-failing', evidence: stoppedTask('Essential container in task exited; app: exit code 1') },
  {
    cause: 'ecs.tasks-unplaceable',
    evidence: account(
      service(
        { running: 1 },
        {},
        '(service orders) was unable to place a task because no container instance met all of its requirements.',
      ),
    ),
  },
  {
    cause: 'autoscaling.group-too-small',
    evidence: account(group({}, { CPUUtilization: 90 })),
    action: 'autoscaling.set-size',
    params: { desired: 3 },
  },
  {
    cause: 'autoscaling.launch-failing',
    evidence: account(
      group(
        { inService: 1 },
        { CPUUtilization: 99 },
        'Failed: We currently do not have sufficient m5.large capacity in the Availability Zone you requested (eu-west-1a).',
      ),
    ),
  },
  {
    cause: 'eks.node-group-too-small',
    evidence: account(
      nodeGroup(),
      group(
        { managedBy: 'EKS', desired: 1, inService: 1, max: 6 },
        { CPUUtilization: 95, GroupDesiredCapacity: stepAt(15, 2, 1) },
      ),
    ),
    action: 'eks.set-node-group-size',
    params: { desired: 2 },
  },
];
