import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { probeChanged as analyzer } from '../../../../../src/core/causes/container/probe-changed.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  event,
  pod,
  replicaSetName,
  running,
} from '../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../support/builders/verdicts.ts';

const ready = { httpGet: { path: '/readyz', port: 'http' } };
const changed = container({ readinessProbe: ready });
const aggressive = container({ livenessProbe: { httpGet: { path: '/healthz', port: 'http' }, periodSeconds: 1 } });
const buildPod = (spec: Record<string, unknown>, status: Record<string, unknown>, isReady = false): KubeObject =>
  pod('cart-b', { set: replicaSetName('cart', 2), ready: isReady, containers: [spec], statuses: [status] });
const unreadyPod = buildPod(changed, running('app', { ready: false }));
const upgraded = container({ readinessProbe: ready, image: 'registry.example/shop/cart:2' });

const cases: [string, KubeObject[], unknown][] = [
  [
    'detects: unready after a readiness probe change',
    [...cartWithNewRevision([changed]), unreadyPod],
    { container: 'app', probe: 'readinessProbe' },
  ],
  [
    'detects: killed after a liveness probe change',
    [...cartWithNewRevision([aggressive]), buildPod(aggressive, crashLoopStatus('app', 137, 'Error'))],
    { container: 'app', probe: 'livenessProbe' },
  ],
  [
    'ignores: the image changed as well',
    [...cartWithNewRevision([upgraded]), buildPod(upgraded, running('app', { ready: false }))],
    'healthy',
  ],
  [
    'ignores: an application exit',
    [...cartWithNewRevision([aggressive]), buildPod(aggressive, crashLoopStatus('app', 1, 'Error'))],
    'healthy',
  ],
  [
    'ignores: a changed probe that passes',
    [...cartWithNewRevision([changed]), buildPod(changed, running('app'), true)],
    'healthy',
  ],
  [
    'ignores: a failure that a more specific analyzer explains',
    [
      ...cartWithNewRevision([changed]),
      unreadyPod,
      event(unreadyPod, 'Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 404'),
    ],
    'healthy',
  ],
];

test.each(cases)('%s', (_, objects, expected) => {
  expect(verdictFacts(analyzeFixture(analyzer, clusterRecord(objects)))).toEqual(expected);
});

test('requires pods but not events', () => {
  expect(
    analyzeFixture(
      analyzer,
      clusterRecord([...cartWithNewRevision([changed]), unreadyPod], { unreadable: { Event: 'forbidden' } }),
    ).is,
  ).toBe('finding');
  expect(
    analyzeFixture(
      analyzer,
      clusterRecord([...cartWithNewRevision([changed]), unreadyPod], { unreadable: { Pod: 'forbidden' } }),
    ).is,
  ).toBe('unknown');
});
