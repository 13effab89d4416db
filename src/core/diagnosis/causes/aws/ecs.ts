import * as z from 'zod';
import { isViolation } from '../../../../contracts/alerts/query.ts';
import type { AwsEvent, AwsEvidence } from '../../../../contracts/aws/evidence.ts';
import type { AwsStateOf } from '../../../../contracts/aws/resources.ts';
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import { formatMetricHistory, formatRecent, median } from '../../../evidence/aws/metrics.ts';
import { listMovedSignals } from '../../../evidence/aws/signals.ts';
import { formatMetricValue } from '../../../evidence/aws/units.ts';
import {
  type AwsView,
  findRecent,
  formatEvent,
  getEarlierView,
  isSustained,
  listRelated,
} from '../../../evidence/aws/view.ts';
import { reportsFailedCheck } from '../../../evidence/failed-checks.ts';
import { toMessageShape } from '../../../platform/common/variable-words.ts';
import type { FixContext } from '../fix.ts';
import { type AwsCause, canExhaust, defineAwsCause, editsSetting, saturationPercent } from './define.ts';
import { countTargets } from './load-balancers.ts';
import { restoreSize, sizeForCpu } from './sizing.ts';
import { findStatedReason } from './stated-reasons.ts';
import { describeGracePeriod, findLastLogLine, findLastStop, findStartupProgress } from './stopped-tasks.ts';

type Service = AwsView<AwsStateOf<'service'>>;

/** Matches the event of a task that did not stop on request. */
export const taskFailure = /^Task stopped/;
/** Matches the event of a task that AWS stopped for reasons of its own, such as the price of Spot capacity. */
export const taskInterruption = /^Task interrupted/;
/** Matches an event of the scheduler, which begins with the service. */
export const schedulerEvent = /^\(service /;
const describeTasks = ({ state: { running, desired } }: Service): string =>
  running > desired
    ? `${running} tasks are running, and the desired count is ${desired}`
    : `${running} of ${desired} tasks are running`;

/** Finds an earlier deployment whose tasks run and have not failed, while those of the latest one have. */
export function findWorkingDeployment({ state }: Service): Service['state']['deployments'][number] | undefined {
  const [latest, ...earlier] = state.deployments;
  return latest?.failed ? earlier.find(({ running, failed }) => running > 0 && failed === 0) : undefined;
}

/** Says that the failure of new tasks leaves the earlier ones at work. */
function describeEarlierTasks(view: Service): string | undefined {
  const earlier = findWorkingDeployment(view);
  if (earlier === undefined) return undefined;
  const isServing = listRelated(view, 'targetGroup').some(({ state }) => countTargets(state, 'healthy') > 0);
  const name = earlier.taskDefinition.split('/').at(-1);
  const tasks = earlier.running === 1 ? '1 task' : `${earlier.running} tasks`;
  return `the earlier task definition ${name} still ${isServing ? 'serves' : 'runs'} with ${tasks}`;
}

/** Returns a text that is equal for tasks which have stopped in the same way. */
export const toStopSignature = ({ task, message }: AwsEvent): string =>
  JSON.stringify([task?.stage, task?.exitCodes, toMessageShape(message)]);

/** Says what the tasks of several task definitions share, if they stop as the last one did. */
function describeSharedStop(view: Service): string | undefined {
  const stops = findRecent(view, 'events', taskFailure);
  const [last] = stops;
  const alike = stops.filter((stop) => last && toStopSignature(stop) === toStopSignature(last));
  const definitions = [...new Set(alike.flatMap(({ task }) => task?.definition ?? []))].sort();
  if (definitions.length < 2) return undefined;
  const subnets = [view.settings?.subnets ?? []].flat().join(', ');
  const shared =
    last?.task?.stage === 'running'
      ? 'their load and what they call'
      : `their cluster, roles and subnets${subnets && ` (${subnets})`}`;
  return `Tasks of ${definitions.join(' and ')} stop in the same way, so check what they share: ${shared}`;
}

/** The event of a task says only that it has failed a health check. That of the scheduler has the answer to the check. */
function findCheckResult(view: Service, stop: AwsEvent | undefined): AwsEvent | undefined {
  if (stop === undefined || !reportsFailedCheck(stop.message)) return undefined;
  return findRecent(view, 'events', schedulerEvent).find(({ message }) => reportsFailedCheck(message));
}

/** Quotes the last log line of the task that failed last. Without an error, a task that failed its checks may have needed more time. */
function describeLastStop(view: Service): { evidence: string[]; advice?: string } | undefined {
  const stop = findLastStop(view);
  if (stop === undefined) return undefined;
  const { line, isError } = findLastLogLine(view) ?? {};
  // The lines that the search for errors has found are observations already.
  const quote = line && !view.logs.some(({ message }) => message === line.message) ? [formatEvent(line)] : [];
  if (isError || !stop.isEarlyCheckFailure) return { evidence: quote };
  return {
    evidence: [`${describeGracePeriod(view, stop)}, which may be too short for a start`, ...quote],
    advice:
      'If the tasks are still starting when they are stopped, raise healthCheckGracePeriodSeconds. Otherwise, check the port and path of the health check',
  };
}

/** Whether all tasks run, no deployment is in progress and no target is unhealthy. */
export function isSteady(view: Service): boolean {
  const { desired, running, deployments } = view.state;
  const groups = listRelated(view, 'targetGroup').filter(
    ({ state }) => countTargets(state, 'unhealthy', 'initial') === 0,
  );
  return desired > 0 && running >= desired && deployments.length <= 1 && groups.length === view.related.length;
}

/** An event shows in a metric within this time, and their timestamps can differ by as much. */
const effectSeconds = 120;
/** An alert without a history is assumed to measure this period. */
const alertWindowSeconds = 600;

/** Whether something happened in the period in which an alarm's metric began to violate its threshold. */
function isAtAlertStart({ alarms, alertedAt }: AwsEvidence, time: Instant): boolean {
  if (alertedAt === undefined) return false;
  const starts = alarms.flatMap(({ history, metric }) => {
    const { periodSeconds: seconds = 0, threshold } = metric ?? {};
    const violations = history.filter(({ at, value }) => at <= alertedAt && threshold && isViolation(value, threshold));
    const first = violations.findLast(({ at }, index) => (violations[index - 1]?.at ?? '') < addSeconds(at, -seconds));
    return first ? { from: first.at, seconds } : [];
  });
  if (starts.length === 0)
    starts.push({ from: addSeconds(alertedAt, -alertWindowSeconds), seconds: alertWindowSeconds });
  return starts.some(
    ({ from, seconds }) =>
      time >= addSeconds(from, -effectSeconds) && time <= addSeconds(from, seconds + effectSeconds),
  );
}

const isShortOfCpu = (view: AwsView) => isSustained(view, 'CPUUtilization', (value) => value >= saturationPercent);

/** A service that has replaced its tasks still fails if they have stopped this often. */
const minRepeatedEvents = 3;

/** Creates a rule for a failure that ECS reports. An event that the service got over counts only if it began the alert. */
const defineEventRule = (
  { pastSummary, ...names }: Pick<AwsCause, 'id' | 'title' | 'summary' | 'isProducedBy'> & { pastSummary?: string },
  pattern: RegExp,
  advice: string,
  isSymptom = false,
): AwsCause =>
  defineAwsCause('service', {
    ...names,
    ...(isSymptom && { isSymptom }),
    detect(view) {
      const events = view.events.filter(({ message }) => pattern.test(message));
      const isOngoing = findRecent(view, 'events', pattern).length >= (isSteady(view) ? minRepeatedEvents : 1);
      // Tasks that were short of CPU before the first one stopped fail their health checks for that reason.
      const firstStop = isSymptom ? findRecent(view, 'events', pattern).at(-1) : undefined;
      const before = firstStop && getEarlierView(view, addSeconds(firstStop.at, -effectSeconds));
      if (before && view.state.deployments.length <= 1 && isShortOfCpu(before) && isShortOfCpu(view)) return undefined;
      // One stop without a known reason can be an effect of what the alert is about, such as a saturated CPU.
      const first = isSymptom ? undefined : events.find(({ at }) => isAtAlertStart(view.evidence, at));
      if (!isOngoing && first === undefined) return undefined;
      const best = isSymptom ? findCheckResult(view, events[0]) : first;
      const quoted = [...new Set([best ?? [], events].flat())].slice(0, 2);
      const stated = findStatedReason(quoted[0]?.message ?? '');
      const lines = quoted.map(formatEvent);
      const evidence = isOngoing
        ? lines.toSpliced(1, 0, describeTasks(view))
        : [...lines, `${describeTasks(view)} now, but ECS reported this in the minutes in which the alert began`];
      // ECS says how a task failed, and only the task can say why.
      const own = isSymptom ? describeLastStop(view) : undefined;
      return {
        confidence: isSymptom ? 'possible' : isOngoing ? 'confirmed' : 'likely',
        evidence: [...(own?.evidence ?? []), ...evidence],
        note: describeEarlierTasks(view),
        summary: isOngoing ? stated?.summary : pastSummary,
        advice: [stated?.advice ?? own?.advice ?? advice, describeSharedStop(view) ?? []].flat().join('. '),
      };
    },
  });

const stoppedWhileStarting = defineAwsCause('service', {
  id: 'ecs.stopped-while-starting',
  title: 'ECS stops tasks that are still starting',
  summary: 'has tasks that are stopped while they start',
  detect(view) {
    const stop = findLastStop(view);
    const progress = stop?.isEarlyCheckFailure && !isSteady(view) ? findStartupProgress(view, stop) : undefined;
    if (stop === undefined || progress === undefined) return undefined;
    return {
      confidence: 'likely',
      evidence: [formatEvent(progress), describeGracePeriod(view, stop), formatEvent(stop), describeTasks(view)],
      note: ['the task was still starting', describeEarlierTasks(view) ?? []].flat().join('; '),
      advice: `Raise healthCheckGracePeriodSeconds of the service from ${view.state.gracePeriodSeconds ?? 0} to more than a start takes, which is over ${stop.ranSeconds} s. Any release that starts as slowly would fail in the same way`,
    };
  },
});

const sizeService = (view: AwsView<AwsStateOf<'service'>>, context: FixContext) =>
  sizeForCpu(view, view.state.desired, context) ?? restoreSize(view, 'RunningTasks', view.state.desired);

const floodAdvice =
  'If the new requests are not wanted, block or limit their source, as with a rate-based rule in AWS WAF';

/** Ordinary peaks of demand stay below this multiple of the usual requests. */
const floodFactor = 4;

/** Describes the first API, load balancer or target group in the evidence that gets many times its usual requests. */
function describeFlood(view: AwsView): string | undefined {
  const entries = view.evidence.resources
    .filter(({ ref }) => /^AWS::(?:ApiGateway|ElasticLoadBalancing)/.test(ref.kind))
    .map((entry): AwsView => ({ ...view, ...entry }));
  for (const entry of entries)
    for (const { name, role, before, after, ended } of listMovedSignals(entry))
      if (role === 'traffic' && !ended && before > 0 && after >= floodFactor * before) {
        const [from, to] = [before, after].map((value) => formatMetricValue(entry, name, value));
        return `${entry.ref.name} gets ${Math.round(after / before)} times its usual requests: ${name} rose from ${from} to ${to}`;
      }
  return undefined;
}

const scaledToZero = defineAwsCause('service', {
  id: 'ecs.scaled-to-zero',
  title: 'ECS service is scaled to zero',
  summary: 'is scaled to zero',
  isProducedBy: (field) => editsSetting(field, 'desiredCount'),
  fix: { action: 'ecs.scale', derive: sizeService },
  detect(view) {
    if (view.state.desired > 0) return undefined;
    return {
      confidence: 'confirmed',
      evidence: [`the desired count is 0; running tasks: ${formatMetricHistory(view, 'RunningTasks')}`],
      advice: 'Raise the desired count, unless the service was stopped on purpose',
    };
  },
  isRecovered: isSteady,
});

const cpuSaturated = defineAwsCause('service', {
  id: 'ecs.cpu-saturated',
  title: 'ECS service is short of CPU',
  summary: 'needs more CPU than its tasks have',
  isProducedBy: canExhaust('cpu', 'desiredCount'),
  levels: ['CPUUtilization', 'CpuUtilized'],
  facts: { desired: z.number() },
  fix: {
    action: 'ecs.scale',
    derive(view, context) {
      const size = sizeService(view, context);
      return size && describeFlood(view)
        ? { ...size, reason: `A saturated CPU does not show how much more is needed. ${floodAdvice}.` }
        : size;
    },
  },
  detect(view) {
    if (!isShortOfCpu(view)) return undefined;
    const flood = describeFlood(view);
    const otherwise = flood ? floodAdvice : 'If the load has not grown, profile the application';
    return {
      confidence: 'likely',
      evidence: [flood ?? [], `CPUUtilization: ${formatRecent(view, 'CPUUtilization')}`, describeTasks(view)].flat(),
      note: flood && 'more tasks may not be enough, so these requests may have to be blocked',
      advice: `Add tasks or raise the limit of the scaling policy. ${otherwise}`,
      facts: { desired: view.state.desired },
    };
  },
  isRecovered: (view) => isSteady(view) && isSustained(view, 'CPUUtilization', (value) => value < saturationPercent),
});

const memoryLeak = defineAwsCause('service', {
  id: 'ecs.memory-leak',
  title: 'ECS service uses more and more memory',
  summary: 'uses more and more memory',
  isProducedBy: canExhaust('memory'),
  levels: ['MemoryUtilization', 'MemoryUtilized'],
  facts: { deployment: z.string().nullable() },
  fix: {
    action: 'ecs.redeploy',
    derive: () => ({
      params: {},
      source: 'estimate',
      reason: 'Memory use has grown steadily. New tasks release it until the leak is fixed.',
    }),
  },
  detect(view) {
    const [primary] = view.state.deployments;
    const points = (view.metrics.MemoryUtilization ?? []).filter(({ at }) => at >= (primary?.createdAt ?? ''));
    if (points.length < 60 || !isSustained(view, 'MemoryUtilization', (value) => value >= saturationPercent))
      return undefined;
    // Growth in every quarter of the period rules out a warm-up or a single step in load.
    const quarters = [...Map.groupBy(points, (_, index) => Math.floor((4 * index) / points.length)).values()];
    const levels = quarters.map((quarter) => median(quarter) ?? 0);
    if (!levels.every((level, index) => level >= (levels[index - 1] ?? 0) + 2)) return undefined;
    return {
      confidence: 'possible',
      evidence: [`MemoryUtilization: ${formatMetricHistory(view, 'MemoryUtilization', { points })}`],
      advice: 'Take a heap profile and fix the leak. Replacing the tasks helps only for a while',
      facts: { deployment: primary?.id ?? null },
    };
  },
  isRecovered: (view) => isSteady(view) && isSustained(view, 'MemoryUtilization', (value) => value < saturationPercent),
});

/** The causes for ECS services. */
export const ecsCauses = [
  scaledToZero,
  defineEventRule(
    {
      id: 'ecs.image-pull-failed',
      title: 'CannotPullContainerError: ECS cannot pull the image',
      summary: 'cannot pull the image of its tasks',
      pastSummary: 'could not pull the image of its tasks',
      isProducedBy: (field) =>
        field.path.at(-2) === 'containers' ||
        editsSetting(field, 'image', 'executionRole', 'subnets', 'securityGroups'),
    },
    /CannotPullContainer/,
    'Check the image tag, the task execution role and the route to the registry',
  ),
  defineEventRule(
    {
      id: 'ecs.tasks-unplaceable',
      title: 'ECS cannot place tasks',
      summary: 'has no capacity on which to place its tasks',
      pastSummary: 'had no capacity on which to place its tasks',
      isProducedBy: (field) => !editsSetting(field, 'image', 'env', 'secrets', 'command', 'entryPoint'),
    },
    /unable to place a task/,
    'Correct what the event gives as the reason',
  ),
  defineEventRule(
    {
      id: 'ecs.out-of-memory',
      title: 'OutOfMemoryError: ECS tasks exceed their memory',
      summary: 'has tasks that run out of memory',
      pastSummary: 'had tasks that ran out of memory',
      isProducedBy: canExhaust('memory'),
    },
    /OutOfMemory/,
    'Raise the memory in the task definition',
  ),
  stoppedWhileStarting,
  defineEventRule(
    {
      id: 'ecs.tasks-failing',
      title: 'ECS tasks keep stopping',
      summary: 'has tasks that keep stopping',
    },
    taskFailure,
    'Correct the error in the stop reason or the logs',
    true,
  ),
  memoryLeak,
  cpuSaturated,
];
