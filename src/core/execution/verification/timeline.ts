// The measurements of one indicator: how they are recorded, selected and kept within a size.

import { sum } from 'simple-statistics';
import type { Measurement } from '../../../contracts/remediation/verification.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import type { Count } from './significance.ts';

type Timeline = readonly Measurement[];

/** The verdict depends most on the latest measurements, so they are never merged to save space. */
const keptMeasurements = 3;
/**
 * When two measurements must be merged, the state that is later in the list wins. A symptom from before the fix must not
 * be forgotten, and a failed read after it must not count against the fix.
 */
const precedence = { before: ['good', 'pending', 'unknown', 'bad'], after: ['good', 'pending', 'bad', 'unknown'] };

/** Whether a measurement shows a problem. */
export const isBad = ({ is }: Measurement): boolean => is === 'bad';

/** Whether a measurement tells good from bad. */
export const isConclusive = ({ is }: Measurement): boolean => is === 'good' || is === 'bad';

/** Adds up the observed time. Times have millisecond precision, which rounding errors must not undercut. */
export const sumSeconds = (timeline: Timeline): number => roundTime(sum(timeline.map(({ from, to }) => to - from)));

/** Adds up the counted requests or log entries. */
export const sumTotals = (timeline: Timeline): number => sum(timeline.map(({ total = 0 }) => total));

/** Adds up the requests that failed. */
export const sumFailures = (timeline: Timeline): number =>
  sum(timeline.map(({ total = 0, value = 0 }) => total * value));

/** Counts the requests, and those that failed. */
export const count = (timeline: Timeline): Count => ({ total: sumTotals(timeline), failed: sumFailures(timeline) });

/** Returns the mean of the values, weighted by their counts if they have any. */
export function getMeanValue(timeline: Timeline): number | undefined {
  const values = timeline.flatMap(({ value }) => value ?? []);
  if (values.length === 0) return undefined;
  const total = sumTotals(timeline);
  return total > 0 ? sumFailures(timeline) / total : sum(values) / values.length;
}

/** Selects what was measured before a time, which by default is the start of the plan. */
export const selectBefore = (timeline: Timeline, time = 0): Measurement[] =>
  timeline.filter(({ from }) => from < time).map((item) => resize(item, item.from, Math.min(item.to, time)));

/** Selects what was measured from a time on. */
export const selectSince = (timeline: Timeline, time: number): Measurement[] =>
  timeline
    .filter(({ from, to }) => to > time || from >= time)
    .map((item) => resize(item, Math.max(item.from, time), item.to));

/** Selects the measurements from the first failure to the last. */
export const selectFailure = (timeline: Timeline): Measurement[] =>
  timeline.slice(Math.max(0, timeline.findIndex(isBad)), timeline.findLastIndex(isBad) + 1);

/** Selects the unbroken run of measurements with one state at the end. */
export const selectLastRun = (timeline: Timeline, state: Measurement['is']): Measurement[] =>
  timeline.slice(timeline.findLastIndex(({ is }) => is !== state) + 1);

/** Lists the unbroken runs of measurements with one state. */
export function listRuns(timeline: Timeline, state: Measurement['is']): Measurement[][] {
  const runs: Measurement[][] = [];
  for (const [index, item] of timeline.entries()) {
    if (item.is !== state) continue;
    if (timeline[index - 1]?.is !== state) runs.push([]);
    runs.at(-1)?.push(item);
  }
  return runs;
}

/** Adds measurements. They replace what was recorded for their period, such as a read that had failed. */
export function addMeasurements(timeline: Timeline, added: Timeline): Measurement[] {
  const [first, last] = [added[0], added.at(-1)];
  if (first === undefined || last === undefined) return [...timeline];
  const later = selectSince(timeline, last.to).filter(({ to }) => to > last.to);
  return [...selectBefore(timeline, first.from), ...added, ...later];
}

/**
 * Merges equal neighbors, and then the shortest ones until at most `limit` measurements are left. That never makes a
 * period look better than it was, and keeps the long pauses that the rule depends on.
 */
export function compact(timeline: Timeline, limit: number, messageLength = Infinity): Measurement[] {
  return [selectBefore(timeline), selectSince(timeline, 0)].flatMap((side) => {
    const merged = mergeEqual(side);
    while (merged.length > Math.max(limit / 2, keptMeasurements + 1)) mergeShortest(merged);
    return merged.map((item) => trim(item, merged.findLast(({ is }) => is === item.is) === item ? messageLength : 0));
  });
}

function mergeEqual(timeline: Timeline): Measurement[] {
  const merged: Measurement[] = [];
  for (const item of timeline) {
    const last = merged.at(-1);
    if (last !== undefined && continues(last, item)) merged.splice(-1, 1, merge(last, item));
    else merged.push(item);
  }
  return merged;
}

const continues = (earlier: Measurement, later: Measurement): boolean =>
  roundTime(earlier.to) === roundTime(later.from) &&
  earlier.is === later.is &&
  earlier.value === later.value &&
  Boolean(earlier.total) === Boolean(later.total);

function mergeShortest(timeline: Measurement[]): void {
  const pairs = timeline.slice(0, -keptMeasurements).flatMap((later, index) => {
    const earlier = timeline[index - 1];
    if (earlier === undefined) return [];
    const seconds = earlier.to - earlier.from + later.to - later.from;
    return { start: index - 1, isMixed: earlier.is !== later.is, seconds, earlier, later };
  });
  const [pair] = pairs.sort((a, b) => Number(a.isMixed) - Number(b.isMixed) || a.seconds - b.seconds);
  if (pair) timeline.splice(pair.start, 2, merge(pair.earlier, pair.later));
}

function merge(earlier: Measurement, later: Measurement): Measurement {
  const both = [earlier, later];
  const order = earlier.from < 0 ? precedence.before : precedence.after;
  return {
    ...(order.indexOf(earlier.is) > order.indexOf(later.is) ? earlier : later),
    // The time between the two was not observed, so it must not become part of the result.
    from: later.to - sumSeconds(both),
    to: later.to,
    value: getMeanValue(both),
    total: (earlier.total ?? later.total) === undefined ? undefined : sumTotals(both),
  };
}

function resize(item: Measurement, from: number, to: number): Measurement {
  if (from === item.from && to === item.to) return item;
  return { ...item, from, to, total: item.total && (item.total * (to - from)) / (item.to - item.from) };
}

const trim = ({ from, to, is, value, total, message, omitsName }: Measurement, messageLength: number): Measurement => ({
  from: roundTime(from),
  to: roundTime(to),
  is,
  ...(value !== undefined && { value: Number(value.toPrecision(4)) }),
  ...(total !== undefined && { total: roundTime(total) }),
  ...(messageLength > 0 &&
    message !== undefined && { message: shortenAround(message, messageLength), ...(omitsName && { omitsName }) }),
});

/** Rounds a time to milliseconds. */
export const roundTime = (value: number): number => Math.round(1000 * value) / 1000 || 0;
