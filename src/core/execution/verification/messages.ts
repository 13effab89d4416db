// The sentences that explain a verdict.

import type { Indicator, Measurement } from '../../../contracts/remediation/verification.ts';
import { formatCount } from '../../../text/text.ts';
import { formatDuration } from '../../../views/common/time.ts';
import type { Disturbance } from './controls.ts';
import { type Course, isUnreadable } from './course.ts';
import { hasPassed, type Run } from './rule.ts';
import { getMeanValue, isBad, selectFailure, selectSince } from './timeline.ts';

const maxListed = 3;

/** Says in clauses why some indicators are not good. */
export function describeProblems(courses: readonly Course[]): string {
  // A source that is down gives all indicators of a reader the same long error, so only the first is described.
  const isNew = (course: Course) =>
    !isUnreadable(course) ||
    course === courses.find((other) => other.indicator.reader === course.indicator.reader && isUnreadable(other));
  // That an indicator has yet to be measured is worth saying only if nothing else is.
  const measured = courses.filter(({ indicator }) => selectSince(indicator.measurements, 0).length > 0);
  const problems = (measured.length > 0 ? measured : courses)
    .filter(isNew)
    .map(({ indicator, after }) =>
      describeProblem(indicator, after.length > 0 ? after : selectSince(indicator.measurements, 0)),
    );
  return [...new Set(problems)].slice(0, maxListed).join('; ') || 'the change has not taken effect';
}

/** Says in a clause what the latest problem in some measurements of an indicator was. */
export function describeProblem({ name, kind }: Indicator, timeline: readonly Measurement[]): string {
  const latest = timeline.findLast(({ is }) => is !== 'good');
  if (latest === undefined) return `there is no measurement of ${name} since the fix took effect`;
  if (latest.omitsName) return `${name} ${latest.message}`;
  if (latest.is === 'unknown') return latest.message ?? `${name} could not be read`;
  const isCounted = kind === 'requests' && isBad(latest);
  return (
    latest.message ?? (isCounted ? `${formatFailedShare(timeline)} of ${name} failed` : `${name} did not stay healthy`)
  );
}

const formatFailedShare = (timeline: readonly Measurement[]): string =>
  `${Math.max(1, Math.round(100 * (getMeanValue(selectFailure(timeline)) ?? 1)))} %`;

/** Says why a failure does not count against the fix. */
export const describeDisturbance = ({ control }: Disturbance): string =>
  `The cause may lie elsewhere, because ${describeProblem(control, selectSince(control.measurements, 0))}`;

/** Says what a verdict waits for. */
export const describeWait = (problems: readonly Course[], isInEffect: boolean): string =>
  problems.length === 0 && isInEffect ? 'Nothing has failed so far.' : `No verdict yet: ${describeProblems(problems)}.`;

/** Says what a recovery rests on. */
export function describeRecovery({ course: { indicator, before }, seconds, requests }: Run): string {
  const { name, kind } = indicator;
  if (kind !== 'requests')
    return `The fault showed in ${name} before the fix, and has not for ${formatDuration(seconds)}.`;
  const since = `${formatCount(Math.round(requests), 'request')} in ${formatDuration(seconds)}`;
  return `Before the fix, ${formatFailedShare(before)} of ${name} failed. The last ${since} had no unusual failures.`;
}

const healthy = 'Nothing fails now.';

/** Names what is missing if `measuresWork` is false. It quotes nothing, so any reader may see it. */
export const noWorkMeasured = 'No requests were measured, so the recovery is not confirmed.';

/** Whether anything measures the requests or other work of the service that a fix is for. */
export const measuresWork = (indicators: readonly Indicator[]): boolean =>
  indicators.some(({ relation, isWork, kind }) => relation === 'affected' && (isWork || kind === 'requests'));

/** Says why no indicator can confirm a recovery. */
export function describeMissingWork(affected: readonly Course[]): string {
  const counted = affected.find(
    ({ indicator, before }) => indicator.kind === 'requests' && before.at(-1)?.is === 'good',
  );
  const lack = measuresWork(affected.map(({ indicator }) => indicator))
    ? 'To confirm a recovery, Mendgate needs to see requests fail before a fix. Give it'
    : `${noWorkMeasured} Give Mendgate`;
  return counted
    ? `${healthy} There is no recovery to confirm, because ${counted.indicator.name} were not failing before the fix.`
    : `${healthy} ${lack} the service's request metrics, access log or address, or your own queries.`;
}

/**
 * Says what is missing to confirm a recovery.
 *
 * @param run - The indicator of work that is closest to passing, if any showed the fault.
 * @param trends - The leaks and similar faults that could still return.
 */
export function describeProgress(run: Run | undefined, trends: readonly Course[]): string {
  if (run === undefined || hasPassed(run))
    return `${healthy} It is too early to confirm a recovery, because ${describeProblems(trends)}.`;
  const { course, seconds, requests, requiredSeconds, requiredRequests } = run;
  const need =
    requests < requiredRequests
      ? `${formatCount(requiredRequests, 'good request')} in a row, and ${course.indicator.name} have had ${Math.round(requests)}`
      : `${formatDuration(requiredSeconds)} without a failure in ${course.indicator.name}, and ${formatDuration(seconds)} have passed`;
  return `${healthy} To confirm a recovery, Mendgate needs ${need}.`;
}
