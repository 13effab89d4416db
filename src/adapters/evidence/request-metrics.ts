import type { MetricSeries } from '../../contracts/diagnosis/signals.ts';

type Points = [seconds: number, value: number][];

/** Below this rate, a single slow or failed request distorts the result. */
const minRequestsPerSecond = 0.05;

/** Converts what an APM product measures for one service to the metrics that rules use. */
export function toRequestSeries(
  labels: Record<string, string>,
  measured: { requestsPerSecond: Points; errorsPerSecond: Points; p90Milliseconds: Points },
): MetricSeries[] {
  const traffic = new Map(measured.requestsPerSecond.filter(([, rate]) => rate > minRequestsPerSecond));
  // An interval without errors has no point.
  const errors = new Map(measured.errorsPerSecond);
  const metrics: Record<string, Points> = {
    requests_per_second: measured.requestsPerSecond,
    request_success_percent: [...traffic].map(([at, rate]) => [
      at,
      100 * Math.max(0, 1 - (errors.get(at) ?? 0) / rate),
    ]),
    request_latency_p90_milliseconds: measured.p90Milliseconds.filter(([at]) => traffic.has(at)),
  };
  return Object.entries(metrics).flatMap(([name, values]) => (values.length === 0 ? [] : { name, labels, values }));
}

/** Implements `locateRequestMetrics` for a source whose metrics include those of `toRequestSeries`. */
export function locateRequestSeries(series: readonly MetricSeries[]): string[] {
  const rates = series.filter(({ name }) => name === 'request_success_percent');
  return [...new Set(rates.flatMap(({ labels }) => labels.namespace ?? labels.service ?? []))];
}
