import { medianAbsoluteDeviation, median as medianOf } from 'simple-statistics';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import { isKnownMetric, type MetricName, normalizeSeries } from './definitions.ts';
import { findSeriesEnd } from './series-end.ts';

/** Metrics that should be similar across replicas or nodes. CPU and memory usage vary by role. */
const comparableMetrics: ReadonlySet<MetricName> = new Set([
  'request_latency_p90_milliseconds',
  'request_success_percent',
  'network_errors_per_second',
  'network_retransmissions_per_second',
]);
/** An outlier cannot be identified with fewer peers. */
const minPeers = 2;

/** Returns the key that groups a pod with its replicas or a node with the other nodes, if the metric is comparable. */
function getPeerGroup({ name, labels }: Pick<Metric, 'name' | 'labels'>): string | undefined {
  if (!comparableMetrics.has(name)) return undefined;
  if (labels.pod !== undefined)
    return `${name} ${labels.namespace ?? ''} ${labels.pod.replace(/-[a-z0-9]{1,16}$/, '')}`;
  return labels.node === undefined ? undefined : `${name} nodes`;
}

/** Gives each metric that has no baseline the median of its peer group as a baseline. */
function applyPeerBaselines(
  metrics: readonly Metric[],
  summarize: (numbers: readonly number[]) => Baseline | undefined,
): Metric[] {
  const groups = new Map<string, number[]>();
  for (const metric of metrics) {
    const group = getPeerGroup(metric);
    if (group === undefined || metric.current === undefined) continue;
    const values = groups.get(group);
    if (values === undefined) groups.set(group, [metric.current]);
    else values.push(metric.current);
  }
  return metrics.map((metric) => {
    const group = metric.baseline === undefined ? getPeerGroup(metric) : undefined;
    const peerValues = group === undefined ? undefined : groups.get(group);
    if (peerValues === undefined || metric.current === undefined || peerValues.length <= minPeers) return metric;
    // Including the metric itself barely moves a median of three or more values. Excluding it would be quadratic.
    return { ...metric, baseline: summarize(peerValues), baselineSource: 'peers' };
  });
}

/** The typical value of a metric and its variability. */
export interface Baseline {
  median: number;
  /** Median absolute deviation. Zero for a single sample. */
  spread: number;
}
/** The baseline and current value of one time series. */
export interface Metric {
  name: MetricName;
  labels: Readonly<Record<string, string>>;
  /** Taken from the history of the series, from comparable pods or nodes, or from a default. */
  baseline: Baseline | undefined;
  baselineSource: 'past' | 'peers' | 'default';
  current: number | undefined;
  /** The time of the last sample, if the series has stopped. Whatever shows `current` must then say so. */
  endedAt?: Instant;
  /** Oldest first. Empty if the series has only an instant value. */
  samples: readonly (readonly [seconds: number, value: number])[];
}

/** Returns the latest value. `current` is smoothed over minutes, so it would still show the time before a fix. */
export const getLatest = ({ current, samples }: Metric): number | undefined =>
  current === undefined ? undefined : (samples.at(-1)?.[1] ?? current);

/** Shorter series do not provide a baseline. */
const minBaselineSamples = 6;
/** A series that ends this long before the newest one belongs to a deleted pod and has no current value. */
const staleSeriesSeconds = 300;
/** A whole source can lag by this much. A series that stopped earlier has no current value either. */
const maxLagSeconds = 600;

/** A change that lasts this long is not a transient spike. */
const sustainedSeconds = 240;
const minSustainedSamples = 3;
/** Deviations by which the start of a series must differ from its first half to become the baseline. */
const baselineDriftDeviations = 3;

/**
 * Reduces time series to a baseline and a current value each. The baseline comes from the series labeled
 * `window="baseline"`, or else from the first part of the series. Unrecognized series are skipped.
 */
export function summarizeSeries(rawSeries: readonly MetricSeries[], now: Instant): Metric[] {
  const series = rawSeries.flatMap((entry) => normalizeSeries(entry) ?? []);
  const pairs = new Map<string, { baseline?: MetricSeries; current?: MetricSeries }>();
  const metrics: Metric[] = [];
  const newest = series.reduce((latest, { values }) => Math.max(latest, values?.at(-1)?.[0] ?? 0), 0);
  for (const entry of series) {
    if (!isKnownMetric(entry.name)) continue;
    const { window, ...labels } = entry.labels;
    if (window !== 'baseline' && window !== 'current') {
      metrics.push(summarizeSingleSeries(entry.name, labels, entry, newest));
      continue;
    }
    const key = JSON.stringify([entry.name, Object.entries(labels).sort()]);
    const pair = pairs.get(key) ?? {};
    pair[window] = entry;
    pairs.set(key, pair);
  }
  for (const { baseline, current } of pairs.values()) {
    const { name, labels: allLabels } = (current ?? baseline) as MetricSeries;
    const { window: _, ...labels } = allLabels;
    if (!isKnownMetric(name)) continue;
    const past =
      baseline === undefined
        ? getDefaultBaseline(name)
        : { baseline: computeBaseline(getValues(baseline)), baselineSource: 'past' as const };
    const currentValue = current && computeBaseline(getValues(current))?.median;
    metrics.push({ name, labels, ...past, current: currentValue, samples: current?.values ?? [] });
  }
  const dated = metrics.map((metric) => addEnd(metric, now));
  return applyPeerBaselines(dated, computeBaseline);
}

function addEnd(metric: Metric, now: Instant): Metric {
  const endedAt = findSeriesEnd(metric.samples, now);
  if (endedAt === undefined) return metric;
  return { ...metric, endedAt, current: secondsBetween(endedAt, now) > maxLagSeconds ? undefined : metric.current };
}

/** Fallback baselines for metrics that can be evaluated without history. */
const defaultBaselines: Readonly<Partial<Record<MetricName, number>>> = {
  request_latency_absent: 0,
  request_success_percent: 90,
  connections_used_percent: 75,
  cpu_percent: 60,
  cpu_throttled_percent: 30,
};
/** Returns the default baseline of a metric. The baseline is undefined if the metric has no default. */
export function getDefaultBaseline(name: MetricName): Pick<Metric, 'baseline' | 'baselineSource'> {
  const median = defaultBaselines[name];
  return median === undefined
    ? { baseline: undefined, baselineSource: 'past' }
    : { baseline: { median, spread: 0 }, baselineSource: 'default' };
}

function summarizeSingleSeries(
  name: MetricName,
  labels: Metric['labels'],
  series: MetricSeries,
  newest: number,
): Metric {
  const samples = series.values ?? [];
  const numbers = getValues(series);
  const last = samples.at(-1)?.[0];
  if (last !== undefined && newest - last > staleSeriesSeconds)
    return { name, labels, baseline: computeBaseline(numbers), baselineSource: 'past', current: undefined, samples };
  if (numbers.length < minBaselineSamples)
    return { name, labels, ...getDefaultBaseline(name), current: numbers.at(-1), samples };
  return {
    name,
    labels,
    baseline: estimateBaseline(numbers),
    baselineSource: 'past',
    // Used space does not fluctuate like a rate, and writes fail from the moment that a volume is full.
    current: name.startsWith('volume_') ? numbers.at(-1) : estimateCurrentValue(samples, numbers),
    samples,
  };
}

/** Uses the first half of the series, or the first eighth if the problem began early enough to distort that half. */
function estimateBaseline(numbers: readonly number[]): Baseline | undefined {
  const half = computeBaseline(numbers.slice(0, Math.floor(numbers.length / 2)));
  const start = computeBaseline(numbers.slice(0, Math.floor(numbers.length / 8)));
  if (half === undefined || start === undefined || numbers.length < 8 * minSustainedSamples) return half;
  return Math.abs(half.median - start.median) > baselineDriftDeviations * half.spread ? start : half;
}

/** Returns the median of the last fifth, clamped to the range of the latest samples to reflect a recent change. */
function estimateCurrentValue(samples: Metric['samples'], numbers: readonly number[]): number | undefined {
  const recentMedian = computeBaseline(numbers.slice(-Math.max(2, Math.floor(numbers.length / 5))))?.median;
  const since = (samples.at(-1)?.[0] ?? 0) - sustainedSeconds;
  const last = samples.filter(([at]) => at >= since).map(([, value]) => value);
  if (recentMedian === undefined || last.length < minSustainedSamples) return recentMedian;
  return Math.min(Math.max(recentMedian, Math.min(...last)), Math.max(...last));
}

function getValues({ value, values }: MetricSeries): number[] {
  if (values !== undefined && values.length > 0) return values.map(([, number]) => number);
  const quantity = parseQuantity(value);
  return quantity === undefined ? [] : [quantityToNumber(quantity)];
}

/** Computes the median and median absolute deviation, which are robust to outliers. Undefined for an empty list. */
export function computeBaseline(numbers: readonly number[]): Baseline | undefined {
  if (numbers.length === 0) return undefined;
  return { median: medianOf(numbers), spread: medianAbsoluteDeviation(numbers) };
}
