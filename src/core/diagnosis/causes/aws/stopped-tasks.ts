// What the task of an ECS service that failed last says about its failure.

import type { AwsEvent } from '../../../../contracts/aws/evidence.ts';
import type { AwsStateOf } from '../../../../contracts/aws/resources.ts';
import { addSeconds, secondsBetween } from '../../../../contracts/common/time.ts';
import type { AwsView } from '../../../evidence/aws/view.ts';
import { reportsFailedCheck } from '../../../evidence/failed-checks.ts';
import { isFatal, isMonitoring, parseLogEntries } from '../../../evidence/logs/entries.ts';
import { findLastStep } from '../../../evidence/logs/progress.ts';

type Service = AwsView<AwsStateOf<'service'>>;

/** The event of a task that ran and failed. */
interface Stop extends AwsEvent {
  /** Infinite if its start is not known. */
  ranSeconds: number;
  /** Set if it failed its health checks so soon after the grace period that it may never have passed one. */
  isEarlyCheckFailure: boolean;
}

/** With AWS's defaults, the checks take up to 150 s to fail, and the target then drains for 300 s. */
const failingSeconds = 480;
/** By default, ECS waits this long after it has told a task to stop. */
const stopTimeoutSeconds = 30;
const shutdown = /SIGTERM|shut(?:ting)? ?down|\bstopping\b/i;

/** Finds the recent task that ran and failed last. */
export function findLastStop({ events, since, state }: Service): Stop | undefined {
  const event = events.find(({ task }) => task?.stage === 'running');
  if (event?.task === undefined || event.at < since) return undefined;
  const { startedAt } = event.task;
  const ranSeconds = startedAt === undefined ? Infinity : Math.round(secondsBetween(startedAt, event.at));
  const isEarly = ranSeconds <= (state.gracePeriodSeconds ?? 0) + failingSeconds;
  return { ...event, ranSeconds, isEarlyCheckFailure: isEarly && reportsFailedCheck(event.message) };
}

/** Compares the life of a task with the time that it gets to start. */
export const describeGracePeriod = ({ state }: Service, { ranSeconds }: Stop): string =>
  `ECS stopped a task for failed health checks ${ranSeconds} s after its start, and healthCheckGracePeriodSeconds is ${state.gracePeriodSeconds ?? 0}`;

/** Parses the last lines of the task, oldest first. Each entry keeps its event. */
const listLastEntries = ({ lastLines = [] }: Service) =>
  lastLines
    .toReversed()
    .flatMap((event) => parseLogEntries(event.message, event.at).map((entry) => ({ ...entry, at: event.at, event })));

/** Finds the last error of the task or, without one, its last line that is not about its shutdown. */
export function findLastLogLine(view: Service): { line: AwsEvent; isError: boolean } | undefined {
  const entries = listLastEntries(view).filter((entry) => !isMonitoring(entry) && !shutdown.test(entry.line));
  const error = entries.findLast((entry) => entry.level === 'error' || isFatal(entry));
  const last = error ?? entries.at(-1);
  return last && { line: last.event, isError: error !== undefined };
}

/** Finds the line that shows that a task without errors was still advancing when it was stopped. */
export function findStartupProgress(view: Service, stop: Stop): AwsEvent | undefined {
  if (findLastLogLine(view)?.isError) return undefined;
  const entries = listLastEntries(view);
  const step = findLastStep(entries, addSeconds(stop.at, -stopTimeoutSeconds));
  return entries.find((entry) => entry === step)?.event;
}
