import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import { formatMillicores } from '../format.ts';

const formatNumber = (value: number): string =>
  value >= 100 ? String(Math.round(value)) : String(Math.round(value * 100) / 100);
const formatPercent = (value: number): string => `${formatNumber(value)} %`;
const formatRate = (value: number): string => `${formatNumber(value)}/s`;
const formatMebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)}Mi`;
const formatMilliseconds = (value: number): string => `${formatNumber(value)} ms`;

interface MetricDefinition {
  label: string;
  format(value: number): string;
  /** A change is significant only if it reaches both this factor and the absolute difference `minDelta`. */
  minFactor: number;
  minDelta: number;
}

/** The metrics that analyzers evaluate, with their significance thresholds. Each name includes the unit. */
export const metricDefinitions = {
  request_latency_p90_milliseconds: { label: 'p90 latency', format: formatMilliseconds, minFactor: 2, minDelta: 15 },
  request_latency_absent: { label: 'latency data missing', format: formatNumber, minFactor: 1, minDelta: 0.5 },
  requests_per_second: { label: 'requests', format: formatRate, minFactor: 2, minDelta: 0.2 },
  request_success_percent: { label: 'success rate', format: formatPercent, minFactor: 1, minDelta: 3 },
  http_client_errors: { label: 'failed calls', format: formatNumber, minFactor: 3, minDelta: 10 },
  log_error_lines: { label: 'log errors', format: formatNumber, minFactor: 5, minDelta: 20 },
  network_packets_per_second: { label: 'packets', format: formatRate, minFactor: 2, minDelta: 5 },
  network_errors_per_second: { label: 'packet errors', format: formatRate, minFactor: 3, minDelta: 1 },
  network_retransmissions_per_second: { label: 'retransmissions', format: formatRate, minFactor: 3, minDelta: 0.5 },
  cpu_cores: { label: 'CPU', format: formatMillicores, minFactor: 2, minDelta: 0.1 },
  cpu_percent: { label: 'CPU', format: formatPercent, minFactor: 1.5, minDelta: 25 },
  cpu_throttled_seconds: {
    label: 'CPU throttled time',
    format: (value) => `${formatNumber(value)} s`,
    minFactor: 3,
    minDelta: 0.05,
  },
  cpu_throttled_percent: { label: 'CPU throttled periods', format: formatPercent, minFactor: 1.5, minDelta: 15 },
  memory_bytes: { label: 'memory', format: formatMebibytes, minFactor: 1.5, minDelta: 32 * 2 ** 20 },
  memory_percent: { label: 'memory', format: formatPercent, minFactor: 1.3, minDelta: 15 },
  volume_used_percent: { label: 'volume used', format: formatPercent, minFactor: 1, minDelta: 3 },
  volume_inodes_used_percent: { label: 'inodes used', format: formatPercent, minFactor: 1, minDelta: 3 },
  connections_used_percent: { label: 'connections in use', format: formatPercent, minFactor: 1.3, minDelta: 20 },
  connections_waiting: { label: 'clients waiting for a connection', format: formatNumber, minFactor: 2, minDelta: 1 },
} as const satisfies Readonly<Record<string, MetricDefinition>>;
/** The canonical name of a supported metric. */
export type MetricName = keyof typeof metricDefinitions;
/** Whether `name` is the canonical name of a supported metric. */
export const isKnownMetric = (name: string): name is MetricName => Object.hasOwn(metricDefinitions, name);

interface MetricAlias {
  name: MetricName;
  pattern: RegExp;
  /** Converts a value to the canonical unit. */
  convert?(value: number, unit: string): number;
}

const toMilliseconds = (value: number, unit: string): number =>
  /^(?:ms|milli)/.test(unit) ? value : /^(?:us|µs|micro)/.test(unit) ? value / 1000 : value * 1000;
const toPercent = (value: number, unit: string): number => (/ratio|fraction/.test(unit) ? value * 100 : value);

const units = new Set('seconds s milliseconds millis ms microseconds us ratio fraction percent'.split(' '));

/** Maps names used by monitoring systems to canonical metrics. The first match wins. */
const metricAliases: readonly MetricAlias[] = [
  { name: 'log_error_lines', pattern: /log.{0,12}(?:error|exception)|(?:error|exception).{0,8}log/ },
  { name: 'cpu_throttled_percent', pattern: /throttl.{0,20}(?:percent|ratio)/, convert: toPercent },
  { name: 'cpu_percent', pattern: /^(?:\w{1,20}_)?cpu(?:_\w{1,20})?_(?:percent|ratio)$/, convert: toPercent },
  { name: 'memory_percent', pattern: /^(?:\w{1,20}_)?memory(?:_\w{1,20})?_(?:percent|ratio)$/, convert: toPercent },
  { name: 'memory_bytes', pattern: /memory.{0,20}(?:working_set|used|usage|rss).{0,8}bytes/ },
  {
    name: 'request_success_percent',
    pattern: /(?:success|availability).{0,16}(?:percent|ratio)/,
    convert: toPercent,
  },
  {
    name: 'request_success_percent',
    pattern: /(?:error|fail\w{0,4}|5xx).{0,16}(?:percent|ratio)/,
    convert: (value, unit) => 100 - toPercent(value, unit),
  },
  {
    name: 'http_client_errors',
    pattern:
      /(?:request|response|http|grpc|rpc|call).{0,20}(?:error|fail|5xx)|(?:error|failed|5xx)_(?:request|response|call)/,
  },
  {
    name: 'request_latency_p90_milliseconds',
    pattern:
      /(?:request|response|http|grpc|rpc|call|query).{0,24}(?:duration|latency|time)|^latency|latency$|latency_(?:p\d|m|s|u|avg)/,
    convert: toMilliseconds,
  },
];
/** Raw counters, histogram components, configured limits and 4xx client errors do not indicate workload health. */
const ignoredNames =
  /_(?:total|bucket|count|sum|created|absent)$|scrape|timeout|limit(?:_[a-z]{1,12})?$|uptime|timestamp|_since_|_4(?:xx|\d\d)(?:_|$)/;

/** Converts a series to its canonical name and unit. Returns undefined if the name is not recognized. */
export function normalizeSeries(series: MetricSeries): MetricSeries | undefined {
  if (isKnownMetric(series.name)) return series;
  const name = series.name.toLowerCase();
  const alias = ignoredNames.test(name) ? undefined : metricAliases.find(({ pattern }) => pattern.test(name));
  if (alias === undefined) return undefined;
  const unit = series.unit?.toLowerCase() ?? name.split('_').findLast((word) => units.has(word)) ?? '';
  const { value, values, ...rest } = series;
  const convert = (sample: number): number => alias.convert?.(sample, unit) ?? sample;
  const quantity = parseQuantity(value);
  return {
    ...rest,
    name: alias.name,
    ...(values !== undefined && { values: values.map(([at, sample]): [number, number] => [at, convert(sample)]) }),
    ...(quantity !== undefined && { value: convert(quantityToNumber(quantity)) }),
  };
}
