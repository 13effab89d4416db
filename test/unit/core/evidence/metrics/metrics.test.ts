import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { MetricSeries } from '../../../../../src/contracts/diagnosis/signals.ts';
import { detectMetricChange, formatMetricChange } from '../../../../../src/core/evidence/metrics/changes.ts';
import { detectGrowth } from '../../../../../src/core/evidence/metrics/memory.ts';
import { summarizeSeries } from '../../../../../src/core/evidence/metrics/metric.ts';
import { collectedAt } from '../../../../support/builders/objects.ts';
import { metricPair, stepSeries, timeSeries } from './fixtures.ts';

const latency = 'request_latency_p90_milliseconds';
const describeChanges = (input: readonly MetricSeries[]) =>
  summarizeSeries(input, collectedAt).map((metric) => {
    const change = detectMetricChange(metric);
    return change === undefined ? 'unchanged' : `${change.direction}: ${formatMetricChange(change)}`;
  });

describe('detectMetricChange', () => {
  test.each<[string, MetricSeries[], string[]]>([
    [
      'detects an increase between baseline and current values',
      metricPair(latency, { service: 'a' }, 12, 1240),
      ['up: p90 latency 1240 ms, 12 ms before'],
    ],
    [
      'parses Kubernetes quantities',
      metricPair('memory_bytes', { pod: 'a' }, '100Mi' as never, '400Mi' as never),
      ['up: memory 400Mi, 100Mi before'],
    ],
    [
      'detects an increase within a series',
      [stepSeries(latency, { service: 'a' }, 20, 200)],
      ['up: p90 latency 208 ms, 20.8 ms before'],
    ],
    ['ignores a small absolute change', metricPair(latency, { service: 'a' }, 2, 9), ['unchanged']],
    [
      'ignores variation in a noisy series',
      [
        timeSeries(
          latency,
          { service: 'a' },
          Array.from({ length: 40 }, (_, index) => (index % 2 ? 30 : 300)),
        ),
      ],
      ['unchanged'],
    ],
    ['ignores a metric with no baseline', metricPair(latency, { service: 'a' }, 12, 1240).slice(1), ['unchanged']],
    [
      'uses the default baseline for absent latency',
      metricPair('request_latency_absent', { service: 'a' }, 0, 1).slice(1),
      ['up: latency data missing 1'],
    ],
    [
      'compares a pod with its replicas if there is no history',
      ['a', 'b', 'c'].flatMap((suffix, index) =>
        metricPair(latency, { pod: `cart-1-${suffix}` }, 0, index === 1 ? 900 : 20).slice(1),
      ),
      ['unchanged', 'up: p90 latency 900 ms, 20 ms for its peers', 'unchanged'],
    ],
    [
      'does not compare CPU usage between replicas',
      ['a', 'b', 'c'].flatMap((suffix, index) =>
        metricPair('cpu_cores', { pod: `db-${suffix}` }, 0, index === 1 ? 3 : 0.1).slice(1),
      ),
      ['unchanged', 'unchanged', 'unchanged'],
    ],
    ['skips an unknown metric', metricPair('mood', { service: 'a' }, 1, 100), []],
    [
      'ignores the stale series of a deleted pod',
      [
        stepSeries(latency, { pod: 'a' }, 20, 200),
        {
          ...stepSeries(latency, { pod: 'b' }, 20, 900),
          values: [
            [1, 20],
            [2, 900],
          ],
        },
      ],
      ['up: p90 latency 208 ms, 20.8 ms before', 'unchanged'],
    ],
  ])('%s', (_, input, expected) => expect(describeChanges(input)).toEqual(expected));

  test('returns a factor of at least 1 for any input', async () => {
    const numbers = fc.array(fc.double({ noNaN: true, noDefaultInfinity: true }), { maxLength: 30 });
    await fc.assert(
      fc.property(numbers, (input) => {
        for (const metric of summarizeSeries([timeSeries('cpu_cores', { pod: 'a' }, input)], collectedAt)) {
          const { factor } = detectMetricChange(metric) ?? { factor: 1 };
          expect(factor).toBeGreaterThanOrEqual(1);
        }
      }),
    );
  });
});

describe('detectGrowth', () => {
  const minutes = (length: number, getValue: (minute: number) => number) =>
    Array.from({ length }, (_, minute): [number, number] => [minute * 60, getValue(minute)]);
  test.each([
    ['steady', minutes(60, (index) => 100 + index * 5), 0],
    ['sawtooth with three resets', minutes(160, (index) => 100 + (index % 45) * 5), 3],
  ])('%s', (_, samples, resets) => {
    expect(detectGrowth(samples)).toMatchObject({ resets });
    expect((detectGrowth(samples)?.slope ?? 0) * 60).toBeCloseTo(5, 0);
  });
  test.each([
    ['flat', minutes(60, () => 300)],
    ['fluctuating', minutes(60, (index) => 300 + 60 * Math.sin(index / 3))],
    ['warming up', minutes(60, (index) => 500 - 400 * Math.exp(-index / 10))],
    ['too short', minutes(9, (index) => 100 + index * 50)],
    ['empty', []],
  ])('detects no growth: %s', (_, samples) => expect(detectGrowth(samples as [number, number][])).toBeUndefined());
});
