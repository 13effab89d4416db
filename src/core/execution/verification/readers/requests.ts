// Turns counts of requests into measurements, whether they come from a log, a metrics source or CloudWatch.
import { sum } from 'simple-statistics';
import type { Measurement } from '../../../../contracts/remediation/verification.ts';
import { minFailures, minSample } from '../chance.ts';
import {
  getMeanValue,
  isBad,
  selectBefore,
  selectFailure,
  selectSince,
  sumFailures,
  sumSeconds,
  sumTotals,
} from '../timeline.ts';
import { patience } from '../window.ts';
import type { Period, Sample } from './round.ts';

/** The requests of one period. */
export interface RequestCount extends Period {
  total: number;
  failed: number;
}

/** What is normal for a resource's requests. Shares are from 0 to 1. */
interface Norm {
  usualShare: number;
  toleratedShare: number;
  /** What a time without requests means once it is too long to be chance, if it means anything. */
  silence?: (Sample & { minSeconds: number }) | undefined;
  /** The requests per second before the incident. They set what is expected if there were none just before the fix. */
  usualRate?: number;
}

/** A higher share of failures long before an alert is no baseline. It is an outage that began early. */
export const maxUsualShare = 0.25;
const maxToleratedRise = 0.1;
/** A fault goes on above this share, or this part of its earlier one. If some requests usually fail, it takes both. */
const maxLeftover = { share: 0.03, part: 0.25 };
/** A few failures are judged together with the requests of this time before them. */
const contextSeconds = 60;
/** Chance leaves out this many expected requests in a row about once in 3,000 times. */
const missedRequests = 8;
/** Among fewer requests, a handful of failures are a large share. */
const manyRequests = 100;
/** Traffic has collapsed below this part of both its usual rate and its rate before the fix. */
const collapsedPart = 0.05;

/** Returns the share of failures that counts as a baseline. */
export const getUsualShare = ({ failed, total }: Pick<RequestCount, 'failed' | 'total'>): number =>
  total > 0 && failed / total <= maxUsualShare ? failed / total : 0;

/** Returns the share of failures that is still good: twice the usual one within a limit, and at least `floor`. */
export const getToleratedShare = (usualShare: number, floor: number): number =>
  Math.max(floor, usualShare + Math.min(usualShare, maxToleratedRise));

/** Returns for how many seconds chance can keep requests away, given their earlier rate. */
function getMaxSilence(timeline: readonly Measurement[], usualRate = 0): number {
  const before = selectBefore(timeline).filter(({ total }) => total !== undefined);
  const total = sumTotals(before);
  return missedRequests / (total < minFailures ? usualRate : total / sumSeconds(before));
}

/** Continues a timeline with consecutive counts, and returns their measurements. */
export function measureRequests(
  earlier: readonly Measurement[],
  counts: readonly RequestCount[],
  norm: Norm,
): Measurement[] {
  const timeline = selectBefore(earlier, counts[0]?.from);
  const known = timeline.length;
  const wasUsual = hasOnlyUsualFailures(
    counts.filter(({ from }) => from < 0),
    norm,
  );
  for (const count of counts) {
    const measured = count.total > 0 ? measureCount(timeline, count, norm) : measureSilence(timeline, count, norm);
    timeline.push(wasUsual && count.from < 0 ? { ...measured, is: 'good' } : measured);
  }
  return timeline.slice(known);
}

/** Whether many requests had only a few single failures, which the usual share explains however close together they came. */
function hasOnlyUsualFailures(counts: readonly RequestCount[], { usualShare }: Norm): boolean {
  const total = sum(counts.map((count) => count.total));
  const failed = sum(counts.map((count) => count.failed));
  const areSingle = counts.every((count) => Math.round(count.failed) <= 1);
  return total >= manyRequests && areSingle && failed < Math.min(minSample, getMaxUsualFailures(total, usualShare));
}

/** Returns the expected number of failures plus three standard deviations. */
const getMaxUsualFailures = (total: number, usualShare: number): number =>
  usualShare * total + 3 * Math.sqrt(usualShare * total);

function measureCount(timeline: readonly Measurement[], { failed, ...count }: RequestCount, norm: Norm): Measurement {
  const good = { ...count, is: 'good', value: failed / count.total } as const;
  if (good.value <= norm.toleratedShare && hasCollapsed(timeline, count, norm))
    return { ...good, is: 'unknown', message: 'nearly all requests have stopped arriving since the fix' };
  if (failed === 0) return good;
  const toleratedShare = count.from < 0 ? norm.toleratedShare : getLeftoverShare(timeline, norm);
  if (good.value <= toleratedShare) return good;
  const sameSide = count.from < 0 ? timeline : selectSince(timeline, 0);
  if (areUsualFailures([...sameSide, good], Math.min(toleratedShare, 2 * norm.usualShare))) return good;
  const isBeyondChance = failed >= getMaxUsualFailures(count.total, norm.usualShare) + minFailures;
  const recent = [...selectSince(sameSide, count.to - contextSeconds), good];
  // A usual failure must not weigh more because it is among the first requests that were measured.
  const weight = norm.usualShare > 0 ? Math.min(1, sumSeconds(recent) / contextSeconds) : 1;
  const recentShare = weight * (getMeanValue(recent) ?? 0);
  return isBeyondChance || recentShare > toleratedShare ? { ...good, is: 'bad' } : good;
}

/** Whether so little traffic is left after a fix that it may be only health checks. The end of a peak does not count. */
function hasCollapsed(
  timeline: readonly Measurement[],
  { from, to, total }: Omit<RequestCount, 'failed'>,
  { usualRate = 0 }: Norm,
): boolean {
  const isLittle = (rate: number) => Math.max(1, total) < collapsedPart * rate * (to - from);
  if (from < 0 || !isLittle(usualRate)) return false;
  const before = selectBefore(timeline);
  return isLittle(sumTotals(before) / sumSeconds(before));
}

/** Returns the share that is good after a fix. What is left of a small fault must not pass as noise. */
function getLeftoverShare(timeline: readonly Measurement[], { usualShare, toleratedShare }: Norm): number {
  const fault = selectFailure(selectBefore(timeline));
  if (sumFailures(fault.filter(isBad)) < minFailures) return toleratedShare;
  // A failure that hovers around the limit must not end each time that it dips below.
  const limit = mayHover(timeline, toleratedShare) ? (usualShare + toleratedShare) / 2 : toleratedShare;
  const leftover = maxLeftover.part * (getMeanValue(fault) ?? 1);
  if (usualShare === 0) return Math.min(limit, maxLeftover.share, leftover);
  return Math.min(limit, Math.max(leftover, getToleratedShare(usualShare, maxLeftover.share)));
}

/** Whether requests have just failed near the limit, or have recently been a little above it although the fix had run. */
function mayHover(timeline: readonly Measurement[], limit: number): boolean {
  const last = timeline.at(-1);
  const recent = selectSince(timeline, Math.max(0, (last?.to ?? 0) - patience.lingering));
  // Neither stray failures nor those below the limit count, or the usual ones would keep the limit low forever.
  const isJustAbove = ({ value = 0, total = 0 }: Measurement) =>
    value > limit && value < 2 * limit && Math.round(value * total) >= minFailures;
  const hasJustFailed = last?.is === 'bad' && maxLeftover.part * (last.value ?? 0) < limit;
  return hasJustFailed || recent.filter(isBad).some(isJustAbove);
}

/**
 * Whether the latest failures are strays among so many requests that their share is at most `maxShare`. With little
 * traffic, a minute has too few requests to show that.
 */
function areUsualFailures(timeline: readonly Measurement[], maxShare: number): boolean {
  let [requests, failures] = [0, 0];
  for (const { total = 0, value = 0 } of timeline.toReversed()) {
    requests += total;
    failures += total * value;
    if (Math.round(failures) >= minFailures) return false;
    if (Math.max(1, Math.round(failures)) <= maxShare * requests) return true;
  }
  return false;
}

/** A request that hangs is not counted, and neither is one that a stale source has missed. */
function measureSilence(
  timeline: readonly Measurement[],
  { from, to }: Period,
  { silence, usualRate }: Norm,
): Measurement {
  const idle = { from, to, is: 'good', total: 0 } as const;
  if (silence === undefined || from < 0) return idle;
  const { minSeconds, ...sample } = silence;
  const after = selectSince(timeline, 0);
  const seconds = sumSeconds([...after.slice(after.findLastIndex(({ total }) => total) + 1), idle]);
  return seconds > Math.max(minSeconds, getMaxSilence(timeline, usualRate)) ? { from, to, ...sample } : idle;
}
