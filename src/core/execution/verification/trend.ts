// Compares what one indicator shows after a fix with what it showed before. The rules are the same for every source.
import type { Indicator, Measurement, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import {
  getMeanValue,
  isBad,
  listRuns,
  selectBefore,
  selectLastRun,
  selectSince,
  sumSeconds,
  sumTotals,
} from './timeline.ts';
import { getLongestPause, getMeasuredPause, getWindow, isStray, minFailures } from './window.ts';

/** How an indicator has developed since the fix took effect. */
export interface Trend {
  indicator: Indicator;
  before: 'good' | 'bad' | 'unknown';
  /** Its measurements since the fix took effect. */
  after: Measurement[];
  /** For how long it has been good without a break. */
  goodSeconds: number;
  /** Whether it has been good for the whole window. */
  isGood: boolean;
  /**
   * - `ended`: it was bad, and has been good for longer than the fault's pauses.
   * - `paused`: it was bad, and has been good for less than that.
   * - `reduced`, `unchanged` and `worse`: it is bad, and this is how it compares with the time before.
   */
  change: 'ended' | 'paused' | 'reduced' | 'unchanged' | 'worse' | undefined;
  /** Whether it had ended after the fix, and is bad again. */
  hasRelapsed: boolean;
  /** For how long its present failure has been observed. It is zero for stray failures and for a falling metric. */
  badSeconds: number;
}

/** A fault that never paused has ended once it is absent for this long. */
const minEndedSeconds = 10;
/** A fault would spare requests that should have had this many failures less than once in a hundred times. */
const minExpectedFailures = 5;
/** The share of failures among fewer requests than this is mostly chance. */
const minSample = 8;
/** A failure is worse if its share has risen by this much, and reduced if it has less than this part of its size. */
const margins = { worse: 0.15, reduced: 0.7 };
/** A metric is falling if its excess has shrunk to this part within this time. */
const fall = { part: 0.9, seconds: 60 };

/** Returns the trend of each indicator. */
export function listTrends(evidence: RecoveryEvidence): Trend[] {
  const { indicators, rollout, settings } = evidence;
  const windowSeconds = getWindow(evidence);
  const faultPause = Math.max(0, ...indicators.filter(({ relation }) => relation === 'affected').map(getMeasuredPause));
  return indicators.map((indicator) => {
    // Ready pods are an improvement at once. The window and the rollout show whether they last.
    const pause = indicator.kind === 'availability' ? 0 : Math.max(faultPause, getLongestPause(indicator));
    const endedSeconds = Math.min(windowSeconds, Math.max(minEndedSeconds, settings.gapFactor * pause));
    return getTrend(indicator, { effectAt: rollout.effectAt ?? 0, windowSeconds, endedSeconds });
  });
}

/** Whether an indicator has waited by itself, so that only its latest measurement must be good. */
export const hasOwnPeriod = ({ kind }: Indicator): boolean => kind === 'alert' || kind === 'trend';

type Timing = Record<'effectAt' | 'windowSeconds' | 'endedSeconds', number>;

function getTrend(indicator: Indicator, timing: Timing): Trend {
  const { measurements, kind, stepSeconds = 0 } = indicator;
  const before = getStateBefore(indicator);
  const after = selectSince(measurements, timing.effectAt);
  const good = selectLastRun(after, 'good');
  const goodSeconds = sumSeconds(good);
  const isGood = hasOwnPeriod(indicator)
    ? good.length > 0
    : goodSeconds >= timing.windowSeconds && hasEnoughRequests(indicator, good);
  const common = { indicator, before, after, goodSeconds, isGood };
  const showsEnd = (run: Measurement[]) =>
    sumSeconds(run) >= timing.endedSeconds && (kind !== 'requests' || sumTotals(run) >= minFailures);

  const failure = selectPresentFailure(indicator, timing);
  if (failure.length > 0)
    return {
      ...common,
      change: before === 'good' ? 'worse' : compareFailures(indicator, failure),
      hasRelapsed: before !== 'good' && listRuns(after, 'good').some(showsEnd),
      badSeconds:
        isStray(indicator, failure) || isFalling(indicator, failure)
          ? 0
          : Math.max(0, sumSeconds(failure) - stepSeconds),
    };
  const improvement = showsEnd(good) ? 'ended' : 'paused';
  const change = before === 'bad' && good.length > 0 ? improvement : undefined;
  return { ...common, change, hasRelapsed: false, badSeconds: 0 };
}

/** Says whether an indicator showed a problem before the fix. Without any request, it showed nothing. */
export function getStateBefore({ measurements, kind }: Indicator): Trend['before'] {
  const before = selectBefore(measurements);
  if (before.some(isBad)) return 'bad';
  return before.some(({ is, total }) => is === 'good' && (kind !== 'requests' || total)) ? 'good' : 'unknown';
}

/** Whether the fault would have shown in some good measurements, if it went on. */
export function hasEnoughRequests(indicator: Indicator, good: readonly Measurement[]): boolean {
  const fault = selectFault(indicator);
  if (indicator.kind !== 'requests' || fault.length === 0) return true;
  // A fault that failed only a few requests cannot be expected to fail more of them now.
  const needed = isStray(indicator, fault) ? minFailures : minExpectedFailures / (getMeanValue(fault) ?? 1);
  return Math.round(sumTotals(good)) >= needed;
}

/** Selects the measurements from the first failure before the fix to the last. */
function selectFault({ measurements }: Indicator): Measurement[] {
  const before = selectBefore(measurements);
  return before.slice(Math.max(0, before.findIndex(isBad)), before.findLastIndex(isBad) + 1);
}

/** Selects the failure that goes on, with its pauses. A good window separates it from an earlier one. */
function selectPresentFailure({ measurements, lagSeconds = 0 }: Indicator, timing: Timing): Measurement[] {
  const timeline = selectSince(measurements, timing.effectAt + lagSeconds);
  const bad = timeline.filter(isBad);
  const last = bad.at(-1);
  if (last === undefined || (timeline.at(-1)?.to ?? 0) - last.to >= timing.endedSeconds) return [];
  const first = bad.findLast(({ from }, index) => from - (bad[index - 1]?.to ?? -Infinity) >= timing.windowSeconds);
  return timeline.slice(timeline.indexOf(first ?? last), timeline.indexOf(last) + 1);
}

/**
 * Compares the mean of one failure with the peak of the other, so that neither noise nor the phase of a fault looks like
 * a change. Only shares can get worse: a rate or a metric also rises with traffic, and while its window fills.
 */
function compareFailures(indicator: Indicator, failure: readonly Measurement[]): 'reduced' | 'unchanged' | 'worse' {
  const { kind } = indicator;
  const before = getSize(selectFault(indicator));
  // Pods are counted exactly, so only their present number matters.
  const after = getSize(kind === 'availability' ? failure.slice(-1) : failure);
  if (before === undefined || after === undefined) return 'unchanged';
  const isShare = kind === 'requests' || kind === 'availability';
  if (isShare && after.mean >= before.peak + margins.worse) return 'worse';
  return after.peak < margins.reduced * before.mean ? 'reduced' : 'unchanged';
}

/** A metric can have risen since it was last read before the fix, so a high value that falls says nothing yet. */
function isFalling({ kind }: Indicator, failure: readonly Measurement[]): boolean {
  const last = failure.at(-1);
  if (kind !== 'metric' || last?.value === undefined) return false;
  const earlier = failure.find(({ to }) => to >= last.to - fall.seconds);
  return last.value < fall.part * (earlier?.value ?? 0);
}

/** Measures a failure without its pauses. A few requests that succeed between failures are no pause. */
function getSize(failure: readonly Measurement[]): { mean: number; peak: number } | undefined {
  const bad = failure.filter(isBad);
  const lucky = listRuns(failure, 'good').filter((run) => sumTotals(run) > 0 && sumTotals(run) < minSample);
  const mean = getMeanValue([...bad, ...lucky.flat()]);
  if (mean === undefined) return undefined;
  const reliable = bad.filter(({ total = minSample }) => total >= minSample);
  return { mean, peak: Math.max(mean, ...reliable.map(({ value = 0 }) => value)) };
}
