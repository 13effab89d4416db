// How an AWS resource fails, and since when.

import { addSeconds } from '../../../contracts/common/time.ts';
import { sum } from '../../evidence/aws/metrics.ts';
import { findRecent, isViewOf } from '../../evidence/aws/view.ts';
import { hasKind, outageKinds } from '../../evidence/logs/error-kinds.ts';
import { dropUrlPaths } from '../../evidence/logs/matcher.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { taskFailure, taskInterruption } from '../causes/aws/ecs.ts';
import { type AwsComponent, listSymptoms } from './aws-component.ts';
import { isCertainlyFailing } from './component.ts';
import type { Condition } from './condition.ts';

/** Describes a resource, given the start of the failure. */
export function describeAwsCondition(component: AwsComponent, onset: Onset): Condition {
  const { view } = component;
  return {
    sign: isOnlySlow(component) ? 'latency' : isCertainlyFailing(component) ? 'errors' : 'nothing',
    stages: new Set(['requests']),
    // A datapoint does not say when in its minute a resource began to fail.
    workedUntil: onset.earliest,
    failingSince: onset.latest,
    hasWorkingPredecessor: isViewOf(view, 'service') && view.state.deployments.length > 1,
    demand: compareDemand(component, onset),
    isThrottled: listSymptoms(component).some(({ role }) => role === 'throttles'),
    wasInterrupted: wasInterrupted(component, onset),
    isIdle: isIdle(component, onset),
    errorText: listErrorLines(component).join('\n').toLowerCase(),
    usualText: (view.usualLogs ?? []).map(({ message }) => message.toLowerCase()).join('\n'),
  };
}

function isOnlySlow({ errors, results, signals }: AwsComponent): boolean {
  const worse = signals.filter(({ isWorse }) => isWorse);
  return errors.length + results.length === 0 && worse.length > 0 && worse.every(({ role }) => role === 'latency');
}

/** Source: a Spot task gets its notice two minutes before it is stopped. */
const noticeSeconds = 120;

const wasInterrupted = ({ view }: AwsComponent, { earliest, latest }: Onset): boolean =>
  view.events.some(
    ({ at, message }) =>
      taskInterruption.test(message) &&
      at >= addSeconds(earliest, -noticeSeconds) &&
      at <= addSeconds(latest, noticeSeconds),
  );

function compareDemand({ signals }: AwsComponent, { latest }: Onset): Condition['demand'] {
  const traffic = signals.filter(({ role }) => role === 'traffic');
  if (traffic.some(({ before, after, since }) => after >= 2 * before && since <= latest)) return 'risen';
  return traffic.some(({ before, after }) => after < before / 2) ? 'lost' : undefined;
}

function isIdle(component: AwsComponent, { latest }: Onset): boolean {
  const { view } = component;
  const work = isViewOf(view, 'queue') ? view.metrics.NumberOfMessagesReceived : view.metrics.Invocations;
  const isQuiet = component.errors.length === 0 && listSymptoms(component).every(({ role }) => role === 'backlog');
  return isQuiet && work !== undefined && work.length > 0 && sum(work.filter(({ at }) => at >= latest)) === 0;
}

const listErrorLines = ({ errors, view }: AwsComponent): string[] => [
  // A server that is at fault fails any request, so what was requested says nothing.
  ...errors.map((error) => (hasKind(error, ...outageKinds) ? dropUrlPaths(error.entry.line) : error.entry.line)),
  ...findRecent(view, 'events', taskFailure).map(({ message }) => message),
];
