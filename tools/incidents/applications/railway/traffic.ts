import type { MetricSeries, TraceEdge } from '../../../../src/contracts/diagnosis/signals.ts';

/** The observation time: a Wednesday morning rush hour. */
export const observedAt = '2026-05-20T07:40:00Z';

interface WorkloadMetrics {
  /** Milliseconds. */
  p90?: number;
  /** Percent of requests. */
  success?: number;
  rps?: number;
  cpu?: number;
  /** Percent of the limit. */
  memory?: number;
  throttled?: number;
  connectionsWaiting?: number;
  lostPackets?: number;
}
/** Prometheus metric names. */
const metricNames: Readonly<Record<keyof WorkloadMetrics, string>> = {
  p90: 'request_latency_p90_milliseconds',
  success: 'request_success_percent',
  rps: 'requests_per_second',
  cpu: 'cpu_cores',
  memory: 'memory_percent',
  throttled: 'cpu_throttled_percent',
  connectionsWaiting: 'connections_waiting',
  lostPackets: 'network_errors_per_second',
};
const baselines: Readonly<Record<string, WorkloadMetrics>> = {
  'front/gateway': { p90: 41, success: 99.9, rps: 420, cpu: 0.31, memory: 38 },
  'front/portal': { p90: 63, success: 99.9, rps: 180, cpu: 0.52, memory: 61 },
  'ticketing/booking': { p90: 84, success: 99.8, rps: 55, cpu: 0.44, memory: 72 },
  'ticketing/fares': { p90: 9, success: 100, rps: 140, cpu: 0.35, memory: 22, throttled: 0.4 },
  'ticketing/seats': { p90: 14, success: 100, rps: 70, cpu: 0.12, memory: 31 },
  'ticketing/payment': { p90: 215, success: 99.7, rps: 12, cpu: 0.08, memory: 54 },
  'ticketing/documents': { p90: 130, success: 99.9, rps: 10, cpu: 0.21, memory: 58 },
  'ticketing/refunds': { cpu: 0.02, memory: 47 },
  'fleet/timetable': { p90: 18, success: 100, rps: 160, cpu: 0.27, memory: 66 },
  'fleet/positions': { p90: 6, success: 100, rps: 90, cpu: 0.18, memory: 29 },
  'fleet/boards': { p90: 22, success: 99.9, rps: 40, cpu: 0.09, memory: 44 },
  'stores/pooler': { cpu: 0.06, memory: 18, lostPackets: 0 },
  'stores/ticket-db': { cpu: 0.85, memory: 71, lostPackets: 0 },
  'stores/broker': { cpu: 0.22, memory: 49 },
  'stores/cache': { cpu: 0.05, memory: 63 },
};

const calls: readonly (readonly [from: string, to: string, callsPerSecond: number, p90Milliseconds: number])[] = [
  ['gateway', 'front/portal', 180, 63],
  ['gateway', 'ticketing/booking', 30, 84],
  ['gateway', 'fleet/boards', 40, 22],
  ['gateway', 'fleet/timetable', 90, 18],
  ['portal', 'ticketing/booking', 25, 84],
  ['portal', 'ticketing/fares', 85, 9],
  ['portal', 'fleet/timetable', 45, 18],
  ['booking', 'ticketing/seats', 70, 14],
  ['booking', 'ticketing/fares', 55, 9],
  ['booking', 'ticketing/payment', 12, 215],
  ['booking', 'ticketing/documents', 10, 130],
  ['booking', 'stores/pooler', 160, 5],
  ['seats', 'stores/pooler', 140, 4],
  ['refunds', 'ticketing/payment', 0.2, 220],
  ['refunds', 'stores/pooler', 1, 4],
  ['pooler', 'stores/ticket-db', 300, 3],
  ['fares', 'stores/cache', 280, 1],
  ['timetable', 'stores/cache', 210, 1],
  ['boards', 'fleet/positions', 90, 6],
  ['boards', 'fleet/timetable', 25, 18],
];

const stepSeconds = 120;
const samples = 60;
/**
 * Builds a two-hour series with deterministic jitter that steps from `before` to `current` for the last `minutes`. If
 * `current` is null, the samples stop instead.
 */
export function timeSeries(
  name: string,
  labels: Record<string, string>,
  before: number,
  current: number | null = before,
  minutes = 18,
): MetricSeries {
  const end = Date.parse(observedAt) / 1000;
  const seed = [...`${name}${Object.values(labels).join()}`].reduce((sum, char) => sum + char.charCodeAt(0), 0);
  const values = Array.from({ length: samples }, (_, index): [number, number][] => {
    const time = end - (samples - 1 - index) * stepSeconds;
    const level = time > end - minutes * 60 ? current : before;
    if (level === null) return [];
    const varied = level * (1 + 0.05 * Math.sin(index * 1.7 + seed) + 0.03 * Math.sin(index * 0.6 + 2 * seed));
    const value = name.endsWith('_percent') && level > 90 ? Math.min(100, level + (varied - level) / 100) : varied;
    return [[time, Number(value.toPrecision(3))]];
  });
  return { name, labels, values: values.flat() };
}

/** Builds series that step from a workload's baseline to the given values. Null means that a metric stops reporting. */
export function workloadMetrics(
  ref: string,
  current: { readonly [F in keyof WorkloadMetrics]: number | null },
  minutes?: number,
): MetricSeries[] {
  const [namespace = '', workload = ''] = ref.split('/');
  return (Object.entries(current) as [keyof WorkloadMetrics, number | null][]).map(([metric, value]) =>
    timeSeries(metricNames[metric], { namespace, workload }, baselines[ref]?.[metric] ?? 0, value, minutes),
  );
}

/** Builds a traced call, using baseline values as defaults. `to` has the form `namespace/name`. */
export function tracedCall(from: string, to: string, current: Partial<TraceEdge> = {}): TraceEdge {
  const [namespace = '', name = ''] = to.split('/');
  const found = calls.find((call) => call[0] === from && call[1] === to);
  const [, , callsPerSecond = 1, p90Milliseconds = 5] = found ?? [];
  return { from, to: name, namespace, callsPerSecond, errorPercent: 0.1, p90Milliseconds, ...current };
}

/** Metrics of the healthy cluster. */
export const baselineMetrics: readonly MetricSeries[] = Object.entries(baselines).flatMap(([ref, metrics]) =>
  workloadMetrics(ref, metrics),
);
/** Traced calls of the healthy cluster. */
export const baselineCalls: readonly TraceEdge[] = calls.map(([from, to]) => tracedCall(from, to));
