import { expect, test } from 'vitest';
import type { MetricSeries } from '../../../../../src/contracts/diagnosis/signals.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { buildApps, metricPair, stateWithTelemetry, stepSeries, tracedCalls } from '../../evidence/metrics/fixtures.ts';

/** web calls cart, which calls db. */
const shop = buildApps({ name: 'web', calls: ['cart'] }, { name: 'cart', calls: ['db'] }, { name: 'db' });
const latency = 'request_latency_p90_milliseconds';
const serviceLabels = (service: string) => ({ service });

test.each<[string, MetricSeries[]]>([
  ['latency triples but stays negligible', [stepSeries(latency, serviceLabels('cart'), 12, 34)]],
  [
    'the latency of callers also rises but stays negligible',
    [...metricPair(latency, serviceLabels('web'), 15, 40), ...metricPair(latency, serviceLabels('cart'), 12, 34)],
  ],
  [
    'a few requests fail on a low-traffic service',
    [
      ...metricPair('request_success_percent', serviceLabels('cart'), 100, 60),
      ...metricPair('requests_per_second', serviceLabels('cart'), 0.01, 0.01),
    ],
  ],
  [
    'a low-traffic service receives no requests',
    [
      ...metricPair('request_latency_absent', serviceLabels('cart'), 0, 1),
      ...metricPair('requests_per_second', serviceLabels('cart'), 0.01, 0),
    ],
  ],
  ['failed calls increase from one to five', metricPair('http_client_errors', serviceLabels('cart'), 1, 5)],
])('reports no findings when %s', (_, metrics) => {
  const record = stateWithTelemetry(shop, { metrics, calls: tracedCalls(['web', 'cart'], ['cart', 'db']) });
  const { findings } = diagnose(record, { namespace: 'shop' });
  expect(findings.map(({ object, cause, evidence }) => [object.name, cause.id, evidence[0]?.message])).toEqual([]);
});
