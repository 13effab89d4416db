import { cpus, loadavg } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';

/** A benchmark result, with an optional target and a baseline from the same run. */
export interface Measurement {
  id: string;
  description: string;
  /** The median of `values`. */
  value: number;
  unit: Unit;
  values: number[];
  baseline?: { description: string; value: number; values: number[] };
  /** Median of the per-run ratios to the baseline, which cancels out variation in system load. */
  ratio?: number;
  target?: { label: string; met: boolean };
  load: SystemLoad;
  notes: string[];
}
export type Unit = 'ms' | 'MB' | 'KB' | 'per s' | '%' | 'items';

/** System load sampled before the benchmark started. */
export interface SystemLoad {
  /** CPU utilization across all cores over 500 ms. */
  busyPercent: number;
  oneMinute: number;
}

/** A limit on the value or on its ratio to the baseline. */
export type Target = { max: number } | { maxRatio: number } | { minRatio: number };

interface MeasurementInput {
  id: string;
  description: string;
  unit: Unit;
  values: readonly number[];
  /** One baseline value per run. */
  baseline?: { description: string; values: readonly number[] };
  target?: Target;
  load: SystemLoad;
  notes?: readonly string[];
}

/**
 * Summarizes the runs and checks the target.
 *
 * @throws Error if there are no runs.
 */
export function createMeasurement(input: MeasurementInput): Measurement {
  const { id, description, unit, load } = input;
  const value = median(input.values);
  const baseline = input.baseline && {
    description: input.baseline.description,
    value: median(input.baseline.values),
    values: [...input.baseline.values],
  };
  const ratio = baseline && median(computeRatios(input.values, baseline.values));
  const target = input.target && checkTarget(input.target, value, ratio, unit);
  return {
    id,
    description,
    value,
    unit,
    values: [...input.values],
    ...(baseline && ratio !== undefined && { baseline, ratio }),
    ...(target && { target }),
    load,
    notes: [...(input.notes ?? [])],
  };
}

function computeRatios(values: readonly number[], baseline: readonly number[]): number[] {
  if (values.length !== baseline.length)
    throw new Error(`Got ${values.length} runs but ${baseline.length} baseline runs`);
  return values.map((value, run) => value / (baseline[run] ?? 0));
}

function checkTarget(
  target: Target,
  value: number,
  ratio: number | undefined,
  unit: Unit,
): { label: string; met: boolean } {
  if ('max' in target) return { label: `<= ${target.max} ${unit}`, met: value <= target.max };
  if (ratio === undefined) throw new Error('A ratio target requires a baseline');
  if ('minRatio' in target) return { label: `>= ${target.minRatio} x baseline`, met: ratio >= target.minRatio };
  return { label: `<= ${target.maxRatio} x baseline`, met: ratio <= target.maxRatio };
}

/** Returns the median. Throws if the list is empty or contains a non-finite value. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  if (low === undefined || high === undefined || sorted.some((value) => !Number.isFinite(value)))
    throw new Error(`Cannot compute the median of [${values.join(', ')}]`);
  return (low + high) / 2;
}

/** Samples the system load. Call it before the benchmark starts any work. */
export async function sampleSystemLoad(): Promise<SystemLoad> {
  const before = readCpuTimes();
  await wait(500);
  const after = readCpuTimes();
  const total = after.total - before.total;
  return {
    busyPercent: total > 0 ? Math.round((100 * (after.busy - before.busy)) / total) : 0,
    oneMinute: Math.round((loadavg()[0] ?? 0) * 100) / 100,
  };
}

function readCpuTimes(): { busy: number; total: number } {
  let [busy, total] = [0, 0];
  for (const { times } of cpus()) {
    const sum = times.user + times.nice + times.sys + times.idle + times.irq;
    total += sum;
    busy += sum - times.idle;
  }
  return { busy, total };
}
