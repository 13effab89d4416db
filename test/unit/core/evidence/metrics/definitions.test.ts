import { expect, test } from 'vitest';
import { normalizeSeries } from '../../../../../src/core/evidence/metrics/definitions.ts';

/** Metric names from exporters, service meshes and cloud providers. */
test.each<[string, number, string | undefined, number?]>([
  ['http_request_duration_seconds_p99', 2.4, 'request_latency_p90_milliseconds', 2400],
  ['istio_request_duration_milliseconds_p95', 80, 'request_latency_p90_milliseconds', 80],
  ['grpc_server_latency_microseconds', 2000, 'request_latency_p90_milliseconds', 2],
  ['http_5xx_percent', 34, 'request_success_percent', 66],
  ['http_error_ratio', 0.25, 'request_success_percent', 75],
  ['availability_ratio', 0.9, 'request_success_percent', 90],
  ['http_server_errors_per_second', 12, 'http_client_errors', 12],
  ['application_log_errors', 40, 'log_error_lines', 40],
  ['container_cpu_usage_ratio', 0.5, 'cpu_percent', 50],
  ['container_memory_working_set_bytes', 1024, 'memory_bytes', 1024],
  ['cpu_cores', 2, 'cpu_cores', 2],
  ['http_requests_total', 9000, undefined],
  ['http_request_duration_seconds_bucket', 9, undefined],
  ['scrape_duration_seconds', 9, undefined],
  ['k8s_pod_memory_limit_utilization_ratio', 0.5, 'memory_percent', 50],
  ['http_4xx_error_ratio', 0.3, undefined],
  ['http_response_time_limit_seconds', 90, undefined],
  ['http_server_uptime_seconds', 9000, undefined],
  ['queue_messages_ready', 9, undefined],
])('normalizes %s with value %d', (name, value, expectedName, expectedValue) => {
  const series = normalizeSeries({ name, labels: {}, value });
  expect([series?.name, series?.value === undefined ? undefined : Number(series.value)]).toEqual([
    expectedName,
    expectedValue,
  ]);
});

test('converts samples using the declared unit', () => {
  const series = { name: 'latency', unit: 's', labels: {}, values: [[1, 0.5]] as [number, number][] };
  expect(normalizeSeries(series)?.values).toEqual([[1, 500]]);
});
