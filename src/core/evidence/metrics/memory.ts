import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import { computeBaseline } from './metric.ts';

type Samples = readonly (readonly [seconds: number, value: number])[];

/** Sustained growth of a metric. */
export interface Growth {
  /** Growth per second since the last reset. */
  slope: number;
  current: number;
  /** The number of times the value dropped and started growing again. */
  resets: number;
}

const minSamples = 12;
const minDurationSeconds = 1800;
/** A drop below this fraction of the peak counts as a reset, such as a process restart. */
const resetRatio = 0.6;
/** Minimum growth from one third of a segment to the next. */
const minGrowthFactor = 1.06;
/** Growth that slows to less than this fraction is leveling off, as caches and heaps do after startup. */
const minSustainedRatio = 0.5;

/**
 * Detects steady or sawtooth growth in a time series.
 *
 * @returns Undefined if the series is flat, fluctuating or too short.
 */
export function detectGrowth(samples: Samples): Growth | undefined {
  const segments = splitAtResets(samples);
  const last = segments.at(-1) ?? [];
  const resets = segments.length - 1;
  const growth = measureGrowth(last);
  if (growth !== undefined) return { ...growth, resets };
  // The last segment may have just started, so check the earlier ones.
  const earlierGrowth = segments.slice(0, -1).flatMap((segment) => measureGrowth(segment) ?? []);
  const slope = earlierGrowth.at(-1)?.slope;
  const current = last.at(-1)?.[1];
  return slope === undefined || current === undefined || earlierGrowth.length < 2
    ? undefined
    : { slope, current, resets };
}

function splitAtResets(samples: Samples): Samples[] {
  const segments: (readonly [number, number])[][] = [[]];
  let peak = 0;
  for (const sample of samples) {
    if (sample[1] < peak * resetRatio) {
      segments.push([]);
      peak = 0;
    }
    peak = Math.max(peak, sample[1]);
    segments.at(-1)?.push(sample);
  }
  return segments;
}

function measureGrowth(segment: Samples): Omit<Growth, 'resets'> | undefined {
  const [first, last] = [segment[0], segment.at(-1)];
  if (first === undefined || last === undefined || segment.length < minSamples) return undefined;
  if (last[0] - first[0] < minDurationSeconds) return undefined;
  const third = Math.floor(segment.length / 3);
  const getMedian = (from: number, to?: number) =>
    computeBaseline(segment.slice(from, to).map(([, value]) => value))?.median ?? 0;
  const [low, middle, high] = [getMedian(0, third), getMedian(third, 2 * third), getMedian(2 * third)];
  if (
    middle < low * minGrowthFactor ||
    high < middle * minGrowthFactor ||
    high - middle < minSustainedRatio * (middle - low)
  )
    return undefined;
  // The medians of the first and last thirds are two thirds of the duration apart.
  return { slope: (high - low) / ((last[0] - first[0]) * (2 / 3)), current: last[1] };
}

/** Returns the sum of the container memory limits in bytes, or undefined if any container has no limit. */
export function getPodMemoryLimit({ template }: WorkloadView): number | undefined {
  const limits = template.spec.containers.map(({ resources }) => parseQuantity(resources?.limits?.memory));
  return limits.reduce<number | undefined>(
    (sum, limit) => (sum === undefined || limit === undefined ? undefined : sum + quantityToNumber(limit)),
    0,
  );
}
