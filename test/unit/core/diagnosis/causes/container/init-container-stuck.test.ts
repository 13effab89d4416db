import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { initContainerStuck as analyzer } from '../../../../../../src/core/diagnosis/causes/container/init-container-stuck.ts';
import {
  ago,
  clusterRecord,
  container,
  crashLoopStatus,
  pod,
  replicaSetName,
  running,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision } from '../../../../../support/builders/verdicts.ts';

const wait = container({ name: 'wait', command: ['sh', '-c', 'until nc -z db 5432; do sleep 2; done'] });
const buildPod = (since: number, init = wait, status = running('wait', { ready: false })): KubeObject =>
  pod('cart-b', {
    set: replicaSetName('cart', 2),
    phase: 'Pending',
    readySince: since,
    metadata: { creationTimestamp: ago(since) },
    initContainers: [init],
    initStatuses: [status],
    statuses: [waiting('app', 'PodInitializing', '')],
  });

test.each([
  ['detects: running for half an hour', buildPod(1800), 'finding'],
  ['detects: repeated failures', buildPod(100, wait, crashLoopStatus('wait', 1, 'Error')), 'finding'],
  ['detects: no ready pod for eight minutes', buildPod(500), 'finding'],
  [
    'ignores: a slow migration',
    buildPod(200, wait, running('wait', { ready: false, state: { running: { startedAt: ago(200) } } })),
    'healthy',
  ],
  ['ignores: a native sidecar', buildPod(1800, { ...wait, restartPolicy: 'Always' }), 'healthy'],
  ['ignores: a ready pod', pod('cart-b', { set: replicaSetName('cart', 2), ready: true }), 'healthy'],
])('%s', (_, subject, expected) => {
  expect(analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([container()]), subject])).is).toBe(expected);
});

test('returns unknown without pods', () => {
  expect(
    analyzeFixture(analyzer, clusterRecord(cartWithNewRevision([container()]), { unreadable: { Pod: 'forbidden' } }))
      .is,
  ).toBe('unknown');
});
