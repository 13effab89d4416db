// The limits of a Lambda function at which AWS reports no error of their own, unlike a throttle or a killed process.

import { toRecords } from '../../../contracts/aws/resource-types/action.ts';
import type { FieldPath } from '../../../contracts/changes/change.ts';
import { minLimitShare } from '../../../contracts/diagnosis/observation.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import {
  canUseConcurrency,
  describeUsedMemory,
  type FunctionView,
  findUsedMemory,
  hasWorsenedCallee,
} from '../../evidence/aws/functions.ts';
import { formatRecent, median } from '../../evidence/aws/metrics.ts';
import { isSustained, isViewOf } from '../../evidence/aws/view.ts';
import { hasKind } from '../../evidence/logs/error-kinds.ts';
import { getMaximum } from '../causes/aws/sizing.ts';
import { overloaded } from '../causes/requests/registry.ts';
import { type AwsComponent, isAwsComponent } from '../graph/aws-component.ts';
import type { Component } from '../graph/component.ts';
import { type Explainer, type Explanation, quoteFailure, type RunningFailure } from './explanation.ts';

/** A limit that a function has reached. */
interface ReachedLimit {
  path: FieldPath;
  value: number;
  /** What users call it. */
  name: string;
  unit: string;
  /** What shows the use, unless the error does. */
  use: string[];
}

/** The runtime needs some memory of its own, so a function stalls just below its size. */
const fullMemoryShare = 0.97;
/** The duration before a failure is taken from this many datapoints. */
const precedingPoints = 15;

/** Explains a failing function, or the backlog of its queue, by the limit that it has reached. */
export const explainByFunctionLimit: Explainer<Component> = (failure) => {
  const { source, callee, backlog } = failure;
  if (!isAwsComponent(source)) return undefined;
  const { view } = source;
  if (isViewOf(view, 'function')) {
    // A function that waits for a dependency reaches its limits too.
    if (callee !== undefined || hasWorsenedCallee(view)) return undefined;
    const limit = findFullStorage(view, source) ?? findFullMemory(view, source) ?? findOutgrownTimeout(view, source);
    return limit && toExplanation(failure, source, limit);
  }
  const [explanation] = (backlog ? source.callees : []).flatMap((consumer) => {
    const limit = isViewOf(consumer.view, 'function') ? findFullMapping(consumer.view, view.state.arn) : undefined;
    return limit ? toExplanation(failure, consumer, limit) : [];
  });
  return explanation;
};

function toExplanation(failure: RunningFailure, { resource }: AwsComponent, limit: ReachedLimit): Explanation {
  const { path, value, name, unit, use } = limit;
  const advice =
    value < getMaximum(resource.kind, path)
      ? `Raise the ${name} of ${resource.name}, or make its work need less`
      : `Make the work of ${resource.name} need less, because Lambda allows no higher ${name}`;
  return {
    cause: overloaded,
    object: resource,
    title: `${resource.name} has reached the ${name} of ${value}${unit}`,
    confidence: 'possible',
    evidence: [
      ...use.map((message) => ({ from: { label: formatAwsRef(resource) }, message })),
      ...(failure.backlog ? [failure.backlog] : quoteFailure(failure, failure.source)),
    ],
    facts: { demandFactor: 1, limit: { path, value } },
    recommendations: [{ id: 'escalate', message: advice }],
  };
}

const findTimeouts = ({ signals }: AwsComponent) =>
  signals.find(({ limit, failsAtLimit, ended }) => limit?.path[0] === 'timeout' && failsAtLimit && !ended);

function findFullStorage({ settings }: FunctionView, { errors }: AwsComponent): ReachedLimit | undefined {
  const value = settings?.ephemeralStorage;
  if (typeof value !== 'number' || !errors.some((error) => hasKind(error, 'disk-full'))) return undefined;
  return { path: ['ephemeralStorage'], value, name: 'ephemeral storage', unit: ' MB', use: [] };
}

/** A process without free memory spends its time on reclaiming some, until it times out. */
function findFullMemory(view: FunctionView, component: AwsComponent): ReachedLimit | undefined {
  const value = view.state.memoryMb;
  if (findTimeouts(component) === undefined || (findUsedMemory(view) ?? 0) < fullMemoryShare * value) return undefined;
  return { path: ['memorySize'], value, name: 'memory size', unit: ' MB', use: describeUsedMemory(view) };
}

/** Work that took nearly all its time before it failed needs more time. After a sudden rise, it waits for something. */
function findOutgrownTimeout(view: FunctionView, component: AwsComponent): ReachedLimit | undefined {
  const failedAt = component.signals.find(({ role, isWorse }) => role === 'errors' && isWorse)?.since;
  if (failedAt === undefined || findTimeouts(component) === undefined) return undefined;
  const value = view.state.timeoutSeconds;
  const millis = median((view.metrics.Duration ?? []).filter(({ at }) => at < failedAt).slice(-precedingPoints)) ?? 0;
  // A timeout that is shorter than the earlier duration was lowered. A caller or a queue has a time limit of its own.
  const isOutgrown = millis >= minLimitShare * 1000 * value && millis < 1000 * value;
  if (!isOutgrown || component.callers.length > 0) return undefined;
  const use = [`invocations already took ${Math.round(millis / 1000)} of ${value} s before they began to time out`];
  return { path: ['timeout'], value, name: 'timeout', unit: ' s', use: [...use, ...describeUsedMemory(view)] };
}

/** An event source mapping at its maximum concurrency leaves messages in the queue, and throttles nothing. */
function findFullMapping(view: FunctionView, queueArn: string): ReachedLimit | undefined {
  const mappings = toRecords(view.settings?.eventSources);
  const { name, maximumConcurrency: value } = mappings.find(({ source }) => source === queueArn) ?? {};
  if (typeof value !== 'number' || (view.state.reservedConcurrency ?? Infinity) <= value) return undefined;
  if (!isSustained(view, 'ConcurrentExecutions', (count) => count >= value) || !canUseConcurrency(view))
    return undefined;
  return {
    path: ['eventSources', { key: 'name', value: String(name) }, 'maximumConcurrency'],
    value,
    name: "event source's maximum concurrency",
    unit: '',
    use: [`ConcurrentExecutions: ${formatRecent(view, 'ConcurrentExecutions')}`],
  };
}
