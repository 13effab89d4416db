import { describe, expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { memoryLeak, memoryNearLimit } from '../../../../../../src/core/diagnosis/causes/metrics/memory.ts';
import {
  ago,
  container,
  deployment,
  pod,
  replicaSetName,
  running,
  template,
  terminatedState,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictEvidence } from '../../../../../support/builders/verdicts.ts';
import {
  buildApps,
  metricPair,
  stateWithTelemetry,
  stepSeries,
  timeSeries,
} from '../../../evidence/metrics/fixtures.ts';

const mib = 2 ** 20;
const limits = { memory: '512Mi' };
const linearGrowth = (perMinute: number) =>
  timeSeries(
    'memory_bytes',
    { workload: 'cart' },
    Array.from({ length: 90 }, (_, minute) => (200 + minute * perMinute) * mib),
  );
const sawtooth = timeSeries(
  'memory_bytes',
  { workload: 'cart' },
  Array.from({ length: 160 }, (_, minute) => (100 + (minute % 45) * 9) * mib),
);
const killed = [running('app', { restartCount: 1, lastState: terminatedState(137, 'OOMKilled', 9000) })];
/** Builds a workload whose pods started `age` seconds ago. */
const cart = (overrides = {}, age = 86_400): KubeObject[] =>
  buildApps({ name: 'cart', limits, ...overrides }).map((object) =>
    object.kind === 'Pod' ? { ...object, status: { ...(object.status as object), startTime: ago(age) } } : object,
  );

test('ignores heap growth after startup', () => {
  expect(analyzeFixture(memoryLeak, stateWithTelemetry(cart({}, 2400), { metrics: [linearGrowth(3)] }))).toEqual({
    is: 'healthy',
  });
});

test.each([
  ['an old release', 90_000, 86_400, 'finding'],
  ['a recent release', 90_000, 900, 'healthy'],
  ['a recent rollback', 86_400, 90_000, 'healthy'],
])('fits a trend only to the current revision, after %s', (_, firstAge, secondAge, is) => {
  const objects = [
    ...deployment('cart', [
      { number: 1, template: template('cart', [container({ image: 'cart:1' })]), age: firstAge },
      { number: 2, template: template('cart'), available: 1, age: secondAge },
    ]),
    pod('cart-a', { set: replicaSetName('cart', 2), ready: true, statuses: [running('app')] }),
  ];
  expect(analyzeFixture(memoryLeak, stateWithTelemetry(objects, { metrics: [sawtooth] })).is).toBe(is);
});

test.each([
  [
    'forecasts when the limit is reached',
    stateWithTelemetry(cart(), { metrics: [linearGrowth(1)] }),
    0.6,
    'memory grows by 61Mi an hour, now 289Mi of 512Mi, full in 4 h',
  ],
  [
    'supports usage as a percentage of the limit',
    stateWithTelemetry(cart(), {
      metrics: [
        timeSeries(
          'memory_percent',
          { workload: 'cart' },
          Array.from({ length: 90 }, (_, minute) => 40 + minute * 0.5),
        ),
      ],
    }),
    0.6,
    'of 512Mi',
  ],
  [
    'raises confidence after an OOM kill',
    stateWithTelemetry(cart({ statuses: killed }), { metrics: [linearGrowth(0.6)] }),
    0.85,
    'last terminated with OOMKilled',
  ],
  [
    'detects a sawtooth pattern without a limit',
    stateWithTelemetry(cart({ limits: {} }), { metrics: [sawtooth] }),
    0.75,
    'dropped 3 times and grew again',
  ],
])('%s', (_, record, confidence, line) => {
  const verdict = analyzeFixture(memoryLeak, record);
  expect(verdict).toMatchObject({ is: 'finding', analysis: { confidence, facts: {} } });
  expect(verdictEvidence(verdict)).toContain(line);
});

test.each([
  [
    'steady',
    stateWithTelemetry(cart(), { metrics: [stepSeries('memory_bytes', { workload: 'cart' }, 200 * mib, 200 * mib)] }),
  ],
  [
    'a sawtooth pattern without restarts',
    stateWithTelemetry(
      cart({ limits: {}, statuses: [running('app', { state: { running: { startedAt: ago(90_000) } } })] }),
      {
        metrics: [sawtooth],
      },
    ),
  ],
  [
    'growth that takes days to reach the limit',
    stateWithTelemetry(cart({ limits: { memory: '8Gi' } }), { metrics: [linearGrowth(0.8)] }),
  ],
  [
    'growth that follows traffic',
    stateWithTelemetry(cart(), {
      metrics: [linearGrowth(1), stepSeries('requests_per_second', { service: 'cart' }, 5, 20)],
    }),
  ],
  ['no metrics', stateWithTelemetry(cart(), {})],
])('healthy: %s', (_, record) => expect(analyzeFixture(memoryLeak, record)).toEqual({ is: 'healthy' }));

test('returns unknown if the metrics query fails', () => {
  expect(analyzeFixture(memoryLeak, stateWithTelemetry(cart(), { metricsError: 'forbidden' }))).toMatchObject({
    is: 'unknown',
    cause: 'forbidden',
    reason: 'forbidden',
  });
});

describe('sudden memory increase', () => {
  const jump = (now: number) => metricPair('memory_bytes', { workload: 'cart' }, 100 * mib, now * mib);
  // Fixture pods are ten minutes old by default.
  const withLongUptime = (objects: KubeObject[]) =>
    objects.map((object) =>
      object.kind === 'Pod' ? { ...object, status: { ...(object.status as object), startTime: ago(90000) } } : object,
    );
  test.each<[string, ClusterStateRecord, string]>([
    ['near the limit', stateWithTelemetry(withLongUptime(cart()), { metrics: jump(490) }), 'finding'],
    ['far below the limit', stateWithTelemetry(withLongUptime(cart()), { metrics: jump(300) }), 'healthy'],
    ['just started', stateWithTelemetry(cart({}, 600), { metrics: jump(490) }), 'healthy'],
    ['without a limit', stateWithTelemetry(withLongUptime(cart({ limits: {} })), { metrics: jump(490) }), 'healthy'],
  ])('%s', (_, record, expected) => expect(analyzeFixture(memoryNearLimit, record).is).toBe(expected));
});
