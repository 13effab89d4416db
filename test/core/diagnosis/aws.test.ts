import { expect, test } from 'vitest';
import guardrails from '../../../layers/default-config/guardrails.json' with { type: 'json' };
import { AwsActionId } from '../../../src/contracts/aws/changes.ts';
import type { AwsResourceEvidence } from '../../../src/contracts/aws/evidence.ts';
import { AwsState, awsKinds } from '../../../src/contracts/aws/resources.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import { Guardrails } from '../../../src/contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { filterPlannable, suggestRemediations } from '../../../src/core/planning/suggestions.ts';

const at = '2026-03-01T08:00:00.000Z';
const minutesAgo = (minutes: number) => addSeconds(at, -60 * minutes);

/** A constant, or a function of the datapoint's age in minutes. */
type Series = number | ((age: number) => number | undefined);
const toDatapoints = (series: Series) =>
  Array.from({ length: 120 }, (_, index) => 120 - index).flatMap((age) => {
    const value = typeof series === 'number' ? series : series(age);
    return value === undefined ? [] : [{ at: minutesAgo(age), value }];
  });
const stepAt =
  (age: number, before: number | undefined, after: number | undefined): Series =>
  (minutes) =>
    minutes > age ? before : after;

const createBuilder =
  (kind: keyof typeof awsKinds, healthy: object) =>
  (state: object = {}, metrics: Record<string, Series> = {}, message?: string): AwsResourceEvidence => ({
    ref: { kind: awsKinds[kind], name: 'orders' },
    state: AwsState.parse({ kind: awsKinds[kind], arn: 'arn', ...healthy, ...state }),
    metrics: Object.fromEntries(Object.entries(metrics).map(([name, series]) => [name, toDatapoints(series)])),
    events: message ? [{ at: minutesAgo(1), message }] : [],
    logs: message ? [{ at: minutesAgo(1), message }] : [],
    changes: [],
    related: [],
    logSources: [],
  });

const deployment = { id: 'd1', taskDefinition: 'web:1', running: 4, failed: 0 };
const database = createBuilder('database', {
  status: 'available',
  engine: 'postgres',
  instanceClass: 'db.t3.micro',
  storageGiB: 90,
  pendingChanges: [],
});
const queue = createBuilder('queue', { url: '', visible: 40, inFlight: 0, redrives: [] });
const lambda = createBuilder('function', { timeoutSeconds: 3, memoryMb: 128, modifiedAt: minutesAgo(40) });
const targetGroup = createBuilder('targetGroup', { healthCheck: 'HTTP 80 /', targets: [] });
const service = createBuilder('service', {
  desired: 4,
  running: 4,
  isDaemon: false,
  controller: 'ECS',
  hasTargetTracking: false,
  deployments: [deployment],
});
const group = createBuilder('autoScalingGroup', { desired: 2, min: 1, max: 2, inService: 2, isLaunchSuspended: false });

const traffic = (received: Series, deleted: Series, age = 900) => ({
  NumberOfMessagesSent: 600,
  NumberOfMessagesReceived: received,
  NumberOfMessagesDeleted: deleted,
  ApproximateAgeOfOldestMessage: age,
});

/** Returns the top cause and the parameters of its executable fix. */
function analyze(subject: AwsResourceEvidence, ...related: AwsResourceEvidence[]) {
  const resources = [{ ...subject, related: related.map(({ ref }) => ref) }, ...related];
  const location = { account: '111122223333', region: 'eu-west-1' };
  const aws = {
    subject: { ...subject.ref, ...location },
    resources,
    alertMetrics: [],
    alarms: [],
    gaps: [],
    enabledActions: AwsActionId.options,
  };
  const record: ClusterStateRecord = { schema: 'mendgate.cluster-state/1', source: 'test', at, reads: [], aws };
  const { diagnosis } = diagnose(record, {}, (analysis) =>
    suggestRemediations(analysis, Guardrails.parse(guardrails), record),
  );
  expect(diagnosis.healthy).toBe(false);
  const [finding] = diagnosis.findings;
  return { cause: finding?.cause.id, fix: filterPlannable(finding?.actions ?? [])[0]?.params };
}

const cases: [cause: string, resource: AwsResourceEvidence, fix?: object][] = [
  ['rds.storage-full', database({ status: 'storage-full' }), { storageGiB: 120 }],
  ['rds.storage-full', database({ status: 'storage-full', storageGiB: 9000 })],
  ['rds.storage-low', database({}, { FreeStorageSpace: (age) => age * 2 ** 28 }), { storageGiB: 180 }],
  ['rds.storage-low', database({ status: 'storage-optimization' }, { FreeStorageSpace: 1 })],
  ['rds.unavailable', database({ status: 'stopped' })],
  ['rds.connections-exhausted', database({ maxConnections: 'default' }, { DatabaseConnections: 76 })],
  ['rds.connections-exhausted', database({}, {}, 'FATAL: sorry, too many clients already')],
  ['sqs.consumer-stopped', queue({}, traffic(stepAt(20, 600, 0), 0))],
  ['sqs.consumer-stopped', queue({ consumers: [{ function: 'worker', mapping: '1', state: 'Disabled' }] })],
  ['sqs.consumer-failing', queue({}, traffic(600, 10))],
  ['sqs.consumer-too-slow', queue({}, traffic(200, 200))],
  ['lambda.throttled', lambda({ reservedConcurrency: 0 }, { Throttles: 9 })],
  ['lambda.errors-since-deployment', lambda({}, { Invocations: 50, Errors: stepAt(40, 0, 20) })],
  ['lambda.timeout', lambda({}, { Invocations: 50, Errors: 9, Duration: 3000 })],
  ['lambda.out-of-memory', lambda({}, { Invocations: 50, Errors: 9 }, 'Error Type: Runtime.OutOfMemory')],
  ['elb.unhealthy-targets', targetGroup({ targets: [{ state: 'unhealthy', reason: 'Target.Timeout', count: 2 }] })],
  ['elb.no-targets', targetGroup()],
  [
    'ecs.scaled-to-zero',
    service({ desired: 0, running: 0 }, { RunningTasks: stepAt(9, 3, undefined) }),
    { desired: 3 },
  ],
  ['ecs.scaled-to-zero', service({ desired: 0, running: 0 })],
  ['ecs.cpu-saturated', service({}, { CPUUtilization: 90 }), { desired: 6 }],
  ['ecs.cpu-saturated', service({ hasTargetTracking: true }, { CPUUtilization: 90 })],
  ['ecs.memory-leak', service({}, { MemoryUtilization: (age) => 95 - age / 4 }), {}],
  ['ecs.image-pull-failed', service({ running: 1 }, { CPUUtilization: 99 }, 'Task stopped: CannotPullContainerError')],
  ['ecs.tasks-unplaceable', service({ running: 1 }, {}, '(service web) was unable to place a task')],
  ['ecs.out-of-memory', service({ running: 1 }, {}, 'Task stopped: exited; app: OutOfMemoryError')],
  ['ecs.tasks-failing', service({ running: 1 }, {}, 'Task stopped: exited; app: exit code 1')],
  [
    'ecs.errors-since-deployment',
    service({ deployments: [{ ...deployment, taskDefinition: 'web:2', failed: 3 }, deployment] }),
  ],
  ['autoscaling.group-too-small', group({}, { CPUUtilization: 90 }), { desired: 3 }],
  ['autoscaling.group-too-small', group({ managedBy: 'ECS' }, { CPUUtilization: 90 })],
  ['autoscaling.launch-failing', group({ inService: 1 }, { CPUUtilization: 99 }, 'Failed: no capacity')],
];
test.for(cases)('detects %s (case %#)', ([cause, resource, fix]) => {
  expect(analyze(resource)).toEqual({ cause, fix });
});

test.each([
  ['stale storage metrics', database({}, { FreeStorageSpace: stepAt(60, 1, undefined) })],
  ['many connections below the limit', database({ maxConnections: '500' }, { DatabaseConnections: 400 })],
  ['a backlog without metrics', queue()],
  ['a backlog that is draining', queue({}, traffic(900, 900))],
  ['errors that began long after a deployment', lambda({}, { Invocations: 50, Errors: stepAt(10, 0, 20) })],
  ['errors that began before a deployment', lambda({}, { Invocations: 50, Errors: stepAt(50, 0, 20) })],
  ['targets that are starting', targetGroup({ targets: [{ state: 'initial', reason: '', count: 2 }] })],
  ['one CPU spike', service({}, { CPUUtilization: stepAt(1, 20, 99) })],
  ['memory that rose once', service({}, { MemoryUtilization: stepAt(50, 40, 92) })],
  ['one task that was replaced', service({}, {}, 'Task stopped: exited')],
])('names no cause for %s', (_, resource) => {
  expect(analyze(resource).cause).toBeUndefined();
});

test.each([
  ['the consumer has recovered', stepAt(20, 0, 600), {}, true],
  ['the consumer still fails', 0, {}, false],
  ['only single messages failed', 599, {}, false],
  ['messages are still arriving', stepAt(20, 0, 600), { visible: 41 }, false],
  [
    'it was tried before',
    stepAt(20, 0, 600),
    { redrives: [{ startedAt: minutesAgo(30), status: 'COMPLETED' }] },
    false,
  ],
])('decides on a redrive if %s', (_, deleted, state, isOffered) => {
  const source = { ...queue({}, traffic(600, deleted, 1)), ref: { kind: awsKinds.queue, name: 'source' } };
  const deadLetters = queue({ sourceQueues: ['source'], ...state }, { ApproximateNumberOfMessagesVisible: 40 });
  expect(analyze(deadLetters, source)).toEqual({
    cause: 'sqs.dead-letters',
    fix: isOffered ? { messagesPerSecond: 5 } : undefined,
  });
});
