import { expect, test } from 'vitest';
import type { MetricSeries } from '../../../../../src/contracts/diagnosis/signals.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { renderSignals } from '../../../../../src/core/llm/investigation/reads/signals.ts';
import { formatObservation } from '../../../../../src/views/diagnosis/observation.ts';
import { collectedAt } from '../../../../support/builders/objects.ts';
import { buildApps, stateWithTelemetry, timeSeries } from './fixtures.ts';

const step = (name: string, before: number, after: number) =>
  timeSeries(name, { workload: 'cart' }, [...Array(40).fill(before), ...Array(20).fill(after)]);
const stop = (series: MetricSeries, minutesAgo: number): MetricSeries => ({
  ...series,
  values: series.values?.map(([at, value]) => [at - 60 * minutesAgo, value]),
});
const latency = step('request_latency_p90_milliseconds', 20, 900);
const mebibyte = 2 ** 20;

function listShown(metrics: MetricSeries[], limits: Record<string, string> = {}): string[] {
  const record = stateWithTelemetry(buildApps({ name: 'cart', limits }), { metrics });
  const alerts = [{ resource: { kind: 'Deployment', namespace: 'shop', name: 'cart' } }];
  const { findings, observations = [] } = diagnose(record, { alerts });
  const evidence = findings.flatMap((finding) => finding.evidence.map(({ message }) => message));
  return [...evidence, ...observations.map(formatObservation)];
}

test.each<[string, MetricSeries, Record<string, string>, string | undefined]>([
  ['CPU that surges', step('cpu_cores', 0.1, 0.49), { cpu: '500m' }, '98 % of the limit of 500m'],
  ['CPU that rises a little', step('cpu_cores', 0.7, 1), { cpu: '1' }, '100 % of the limit of 1000m'],
  ['memory', step('memory_bytes', 200 * mebibyte, 768 * mebibyte), { memory: '1Gi' }, '75 % of the limit of 1024Mi'],
  ['memory that is always high', step('memory_bytes', 950 * mebibyte, 960 * mebibyte), { memory: '1Gi' }, undefined],
  ['CPU without a limit', step('cpu_cores', 0.1, 0.49), { memory: '1Gi' }, undefined],
])('the use of %s is compared with a limit only if it moved toward one', (_, series, limits, expected) => {
  expect(/\d+ % of the limit of \w+/.exec(listShown([latency, series], limits).join('\n'))?.[0]).toBe(expected);
});

test.each([
  [1, true],
  [5, false],
  [9, false],
  [40, false],
])('a series that ended %i minutes ago is shown as current: %s', (minutes, expected) => {
  const items = [stop(latency, minutes)];
  const isCurrent = (line: string) => line.includes('900') && !line.includes('no data after');
  expect(listShown(items).some(isCurrent)).toBe(expected);
  const { abnormal, others } = renderSignals({ is: 'metrics', items }, collectedAt);
  expect([...abnormal, ...others].some(isCurrent)).toBe(expected);
});
