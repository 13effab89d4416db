// Compares the failure after a fix with the one before it, so that neither chance nor its phase looks like a change.
import type { Indicator, Measurement } from '../../../contracts/remediation/verification.ts';
import { getMeanValue, isBad, listRuns, selectBefore, sumFailures, sumSeconds, sumTotals } from './timeline.ts';

type Timeline = readonly Measurement[];

/** A fault would spare requests that should have had this many failures less than once in a hundred times. */
const minExpectedFailures = 5;
/** A share that rests on fewer failed requests than this is mostly chance. */
const minSample = 8;
/** A failure is worse if its share has risen by this much, and reduced if it has less than this part of its size. */
const margins = { worse: 0.15, reduced: 0.7 };
/** Requests that failed only in bursts of up to this length have got worse once they fail this many times as long. */
const bursts = { maxSeconds: 60, factor: 2 };

/** Selects the measurements from the first failure to the last. */
export const selectFailure = (timeline: Timeline): Measurement[] =>
  timeline.slice(Math.max(0, timeline.findIndex(isBad)), timeline.findLastIndex(isBad) + 1);

/** Selects the measurements from the first failure before the fix to the last. */
export const selectFault = ({ measurements }: Indicator): Measurement[] => selectFailure(selectBefore(measurements));

/** Whether so few requests have succeeded that a fault which fails this share of them could have spared them all. */
export const isLuck = (good: Timeline, share: number): boolean =>
  Math.round(sumTotals(good)) < minExpectedFailures / share;

/**
 * Says how a failure compares with the fault before the fix. Only shares can get worse: a rate or a metric also rises
 * with traffic, and while its window fills.
 *
 * @returns Undefined if it is too early to tell.
 */
export function compareWithFault(
  indicator: Indicator,
  failure: Timeline,
): 'reduced' | 'unchanged' | 'worse' | undefined {
  const { kind } = indicator;
  const fault = selectFault(indicator);
  if (kind === 'requests' && sumTotals(fault) > 0 && sumTotals(failure) > 0)
    return compareRequests(indicator, fault, failure);
  const before = getSize(fault.filter(isBad));
  // Pods are counted exactly, so only their present number matters.
  const after = getSize(kind === 'availability' ? failure.slice(-1) : failure.filter(isBad));
  if (before === undefined || after === undefined) return 'unchanged';
  const isShare = kind === 'requests' || kind === 'availability';
  if (isShare && after.mean >= before.peak + margins.worse) return 'worse';
  return after.peak < margins.reduced * before.mean ? 'reduced' : 'unchanged';
}

function compareRequests({ stepSeconds = 0 }: Indicator, fault: Timeline, failure: Timeline) {
  const [earlier, later] = [listBursts(fault), listBursts(failure)];
  const { mean = 0, peak = 0 } = getSize(earlier.flat()) ?? {};
  const share = getMeanValue(later.flat()) ?? 0;
  // A burst that is shorter than a step has half the share if it falls into two, so such bursts are compared as a whole.
  const areBrief = earlier.length > 1 && [...earlier, ...later].every((burst) => sumSeconds(burst) <= 2 * stepSeconds);
  const remaining = areBrief ? getLargestBurst(later) / getLargestBurst(earlier) : share / mean;
  if (remaining < margins.reduced) return 'reduced';
  if (Math.round(sumFailures(failure)) < minSample) return undefined;
  // This is at least two standard deviations of a share among so many requests.
  const chance = 1 / Math.sqrt(sumTotals(later.flat()));
  if (share >= Math.max(peak + margins.worse, mean + chance)) return 'worse';
  const longest = Math.max(...earlier.map(sumSeconds));
  const awaitsPause = earlier.length > 1 && later.length === 1 && longest <= bursts.maxSeconds + stepSeconds;
  if (!awaitsPause) return 'unchanged';
  return sumSeconds(failure) - stepSeconds > bursts.factor * longest ? 'worse' : undefined;
}

/** Returns the seconds of a full outage that the largest burst amounts to. */
const getLargestBurst = (found: readonly Timeline[]): number =>
  Math.max(...found.map((burst) => sumSeconds(burst) * (getMeanValue(burst) ?? 0)));

/** Divides failing requests at their pauses. A few requests that succeed by luck are no pause. */
function listBursts(failure: Timeline): Measurement[][] {
  const share = getMeanValue(failure) ?? 1;
  const found: Measurement[][] = [];
  let start = 0;
  for (const pause of listRuns(failure, 'good').filter((run) => !isLuck(run, share))) {
    const index = failure.findIndex((item) => pause.includes(item));
    found.push(failure.slice(start, index));
    start = index + pause.length;
  }
  return [...found, failure.slice(start)];
}

function getSize(failure: Timeline): { mean: number; peak: number } | undefined {
  const mean = getMeanValue(failure);
  if (mean === undefined) return undefined;
  const reliable = failure.filter(({ total = minSample }) => total >= minSample);
  return { mean, peak: Math.max(mean, ...reliable.map(({ value = 0 }) => value)) };
}
