// Turns counts of requests into measurements, whether they come from a log, a metrics source or Mendgate itself.
import type { Measurement } from '../../../contracts/remediation/verification.ts';
import { type Count, getChanceOfFailures } from './significance.ts';
import { selectBefore, selectSince, sumSeconds, sumTotals } from './timeline.ts';

/** Requests are counted in slots of this length, unless their source has a longer step. */
export const slotSeconds = 15;
/** Every service fails a request now and then, so fewer failures than this are no pattern. */
export const minFailures = 3;
/** An answer usually takes as long as this quantile of the earlier ones. */
export const usualQuantile = 0.95;

/** An answer is far slower than usual if it takes this many times as long, and users notice that. */
const slow = { factor: 5, minMilliseconds: 1000 };
/** New pods can be slow for this long, while they compile code and fill caches. */
const slowStartSeconds = 120;
/** A slot is bad if the usual share of failures explains it less often than this. */
const badChance = 0.05;
/** The usual share is an estimate, so it may double, up to `maxRise`. Even at `min`, one failure in 15 requests is bad. */
const allowance = { min: 0.003, maxRise: 0.1 };
/** A higher share of failures long before an alert is not usual. It is an outage that began early. */
const maxUsualShare = 0.25;
/** Chance leaves out this many expected requests in a row about once in 3,000 times. */
const missedRequests = 8;
/** What is left if traffic has fallen to this part may be only health checks, while the other requests hang. */
const collapsedPart = 0.1;

/** The requests of one slot. */
export type RequestCount = Count & Pick<Measurement, 'from' | 'to'>;

/** What is normal for a resource's requests. */
export interface Norm {
  /** The share of failures from before the incident, from 0 to 1. */
  usualShare: number;
  /** The requests per second before the incident. They set what is expected if there were none just before the fix. */
  usualRate?: number | undefined;
  /** What a time without requests means once it is too long to be chance, if it means anything. */
  silence?: Pick<Measurement, 'is' | 'message' | 'omitsName'> | undefined;
}

/** Returns the share of failures that counts as usual, given a count from before the incident. */
export const getUsualShare = ({ failed, total }: Count): number =>
  total > 0 && failed / total <= maxUsualShare ? failed / total : 0;

/** Returns the duration above which an answer is a failure. */
export const getSlowMilliseconds = (usualMilliseconds: number): number =>
  Math.max(slow.minMilliseconds, slow.factor * usualMilliseconds);

/** Whether more requests have failed than the usual share explains. */
export const hasUnusualFailures = (count: Count, usualShare: number): boolean =>
  getChanceOfFailures(count, Math.max(allowance.min, usualShare + Math.min(usualShare, allowance.maxRise))) < badChance;

/** Continues a timeline with consecutive slots, and returns their measurements. */
export function measureRequests(
  earlier: readonly Measurement[],
  counts: readonly RequestCount[],
  norm: Norm,
): Measurement[] {
  const timeline = selectBefore(earlier, counts[0]?.from);
  const known = timeline.length;
  for (const count of counts) {
    const slot = count.total > 0 ? measureSlot(count, norm) : undefined;
    const isTelling = slot !== undefined && (slot.is === 'bad' || !hasCollapsed(timeline, count, norm));
    timeline.push(isTelling ? slot : measureSilence(timeline, count, norm));
  }
  return timeline.slice(known);
}

/**
 * Explains the slots that are bad only because of slow answers. They are pending while the pods may still be starting.
 *
 * @param byErrors - The same slots, measured without regard to the time that answers took.
 */
export const excuseSlowStart = (
  measured: readonly Measurement[],
  byErrors: readonly Measurement[],
  effectAt: number,
  label: string,
): Measurement[] =>
  measured.map((item, index) => {
    const { from, to, is } = item;
    if (is !== 'bad' || byErrors[index]?.is === 'bad') return item;
    const message = `${label} answers far more slowly than usual`;
    return from < effectAt + slowStartSeconds ? { from, to, is: 'pending', message } : { ...item, message };
  });

function measureSlot(count: RequestCount, { usualShare }: Norm): Measurement {
  const { from, to, total, failed } = count;
  return { from, to, is: hasUnusualFailures(count, usualShare) ? 'bad' : 'good', value: failed / total, total };
}

/** A request that hangs is not counted, and neither is one that a stale source has missed. */
function measureSilence(timeline: readonly Measurement[], { from, to }: RequestCount, norm: Norm): Measurement {
  const idle = { from, to, is: 'good', total: 0 } as const;
  if (norm.silence === undefined || from < 0) return idle;
  const after = selectSince(timeline, 0);
  const seconds = sumSeconds([...after.slice(after.findLastIndex(({ total }) => total) + 1), idle]);
  const rate = getEarlierRate(timeline, norm);
  return seconds > slotSeconds && seconds * rate > missedRequests ? { from, to, ...norm.silence } : idle;
}

/** Retries and peaks raise the traffic of an incident, so the usual rate counts if it is lower. */
function hasCollapsed(timeline: readonly Measurement[], { from, to, total }: RequestCount, norm: Norm): boolean {
  const rate = Math.min(getEarlierRate(timeline, norm), norm.usualRate || Infinity);
  return norm.silence !== undefined && from >= 0 && Math.max(1, total) < collapsedPart * rate * (to - from);
}

/** Returns the requests per second before the fix, or the usual rate if there were hardly any. */
function getEarlierRate(timeline: readonly Measurement[], { usualRate = 0 }: Norm): number {
  const before = selectBefore(timeline).filter(({ total }) => total !== undefined);
  return sumTotals(before) < minFailures ? usualRate : sumTotals(before) / sumSeconds(before);
}
