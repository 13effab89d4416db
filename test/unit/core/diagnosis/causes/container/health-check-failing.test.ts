import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { healthCheckFailing as analyzer } from '../../../../../../src/core/diagnosis/causes/container/health-check-failing.ts';
import {
  clusterRecord,
  container,
  event,
  pod,
  replicaSetName,
  running,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision } from '../../../../../support/builders/verdicts.ts';

const buildPod = (ready = false): KubeObject =>
  pod('cart-b', { set: replicaSetName('cart', 2), ready, statuses: [running('app', { ready })] });
const failed = (text: string, overrides = {}): KubeObject =>
  event(buildPod(), 'Unhealthy', `Readiness probe failed: ${text}`, overrides);
const unhealthy = 'HTTP probe failed with statuscode: 503';

test.each([
  ['detects: HTTP 503', [buildPod(), failed(unhealthy)], 'finding'],
  ['detects: gRPC NOT_SERVING', [buildPod(), failed('service unhealthy (responded with "NOT_SERVING")')], 'finding'],
  [
    'ignores: connection refused',
    [buildPod(), failed('dial tcp 10.1.0.7:8080: connect: connection refused')],
    'healthy',
  ],
  ['ignores: failures during startup', [buildPod(true), failed(unhealthy)], 'healthy'],
  ['edge case: a single failure', [buildPod(), failed(unhealthy, { count: 1 })], 'healthy'],
])('%s', (_, objects, expected) => {
  expect(analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([container()]), ...objects])).is).toBe(
    expected,
  );
});

test('returns unknown without events', () => {
  expect(
    analyzeFixture(
      analyzer,
      clusterRecord([...cartWithNewRevision([container()]), buildPod()], { unreadable: { Event: 'forbidden' } }),
    ).is,
  ).toBe('unknown');
});
