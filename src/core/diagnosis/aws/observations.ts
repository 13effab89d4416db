// What the errors say and which metrics moved, for an alert on AWS resources that no rule explains.

import type { AwsEvidence, Datapoints } from '../../../contracts/aws/evidence.ts';
import { formatAwsRef } from '../../../contracts/aws/resources.ts';
import { addSeconds, type Instant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import { listMetricQueries, median } from '../../evidence/aws/metrics.ts';
import { type AwsView, formatEvent } from '../../evidence/aws/view.ts';
import { parseLogEntries } from '../../evidence/logs/entries.ts';
import { toLogTemplate } from '../../evidence/logs/template.ts';
import { compareWithBaseline } from '../../evidence/metrics/changes.ts';
import { computeBaseline } from '../../evidence/metrics/metric.ts';
import { findViolationPeriod, listViolations } from '../alert-query/series.ts';

const limits = { errorsOfSubject: 3, errors: 6, metrics: 5 };
const minutes = { before: 30, after: 10, publishingDelay: 5 };
/** The metrics have any unit, so only their own variation and their ratio decide. */
const significance = { minFactor: 1.5, minDelta: Number.MIN_VALUE };

/** Quotes the most frequent errors of the first resource, and the most frequent one of each of the others. */
export const describeDominantErrors = (views: readonly AwsView[]): CitedLine[] =>
  views
    .flatMap(({ ref, logs, at }, index) => {
      const groups = Map.groupBy(logs, ({ message }) => parseLogEntries(message, at).map(toLogTemplate).join());
      return [...groups.values()]
        .sort((a, b) => b.length - a.length)
        .slice(0, index === 0 ? limits.errorsOfSubject : 1)
        .flatMap((events) =>
          events.slice(0, 1).map((newest) => ({
            from: `logs of ${formatAwsRef(ref)}`,
            ref: { type: 'log' as const, kind: ref.kind, name: ref.name },
            message: `${formatEvent(newest)} (${events.length} of the last ${logs.length} errors)`,
          })),
        );
    })
    .slice(0, limits.errors);

/** Compares the metrics before and after the onset of the alarms, or the recent ones if that is not known. */
export function describeMovedMetrics(views: readonly AwsView[]): CitedLine[] {
  return views
    .flatMap((view) => {
      const onset = findOnset(view.evidence, view.at);
      const split = onset ?? addSeconds(view.at, -60 * minutes.after);
      const queries = listMetricQueries(view.ref, view.state);
      return Object.entries(view.metrics).flatMap(([name, read]) => {
        const points = queries.get(name)?.statistic === 'Sum' ? fillWithZeros(read, split, view.at) : read;
        const select = (from: number, to: number) =>
          points.filter(({ at }) => at >= addSeconds(split, 60 * from) && at < addSeconds(split, 60 * to));
        const before = computeBaseline(select(-minutes.before, 0).map(({ value }) => value));
        const after = median(select(0, minutes.after));
        if (before === undefined || after === undefined) return [];
        const change = compareWithBaseline(before, after, significance);
        if (change === undefined) return [];
        const [from, to] = [before.median, after].map((value) => Number(value.toPrecision(4)));
        const time = onset ? `at the alarm's onset, ${onset.slice(11, 16)}Z` : `in the last ${minutes.after} minutes`;
        const message = `${name} ${change.direction === 'up' ? 'rose' : 'fell'} from ${from} to ${to} ${time}`;
        return { factor: change.factor, line: { from: formatAwsRef(view.ref), message } };
      });
    })
    .sort((a, b) => b.factor - a.factor)
    .slice(0, limits.metrics)
    .map(({ line }) => line);
}

/** Returns the earliest time at which the latest violation of an alarm began. */
function findOnset({ alarms }: AwsEvidence, now: Instant): Instant | undefined {
  const starts = alarms.flatMap(({ history, metric }) => {
    const values = history.map(({ at, value }): [number, number] => [toMillis(at) / 1000, value]);
    const times = listViolations([{ labels: {}, values }], metric?.threshold).map(([time]) => time);
    return findViolationPeriod(times, toMillis(now) / 1000, 2 * (metric?.periodSeconds ?? 0))?.from ?? [];
  });
  return starts.length === 0 ? undefined : toInstant(Math.min(...starts) * 1000);
}

/** CloudWatch omits a count for a minute without events, so errors that begin and traffic that stops have no zeros. */
function fillWithZeros(points: Datapoints, split: Instant, now: Instant): Datapoints {
  const toMinute = (at: Instant) => Math.floor(toMillis(at) / 60_000);
  const present = new Set(points.map(({ at }) => toMinute(at)));
  const zeros = Array.from({ length: minutes.before + minutes.after }, (_, index) =>
    addSeconds(split, 60 * (index - minutes.before)),
  )
    .filter((at) => !present.has(toMinute(at)) && toMinute(now) - toMinute(at) >= minutes.publishingDelay)
    .map((at) => ({ at, value: 0 }));
  return [...points, ...zeros];
}
