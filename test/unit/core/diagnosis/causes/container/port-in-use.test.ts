import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { portInUse as analyzer } from '../../../../../../src/core/diagnosis/causes/container/port-in-use.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  log,
  pod,
  replicaSetName,
  running,
} from '../../../../../support/builders/objects.ts';
import {
  analyzeFixture,
  cartWithNewRevision,
  verdictEvidence,
  verdictFacts,
} from '../../../../../support/builders/verdicts.ts';

const proxy = container({ name: 'proxy', readinessProbe: undefined });
const other = container({ name: 'proxy', ports: [{ containerPort: 9901 }] });
const buildPod = (sidecar: Record<string, unknown>, code = 1): KubeObject =>
  pod('cart-b', {
    set: replicaSetName('cart', 2),
    containers: [container(), sidecar],
    statuses: [running('app'), crashLoopStatus('proxy', code, 'Error')],
  });
const bindError = 'FATAL listen tcp :8080: bind: address already in use\n';
const proxyLogs = (target: KubeObject, message: string): RecordedQuery[] => [
  log(target, message, true, 'proxy'),
  log(target, message, false, 'proxy'),
];

test.each([
  ['detects: a bind error in the log', other, bindError, 1, { container: 'proxy', port: 8080 }],
  ['detects: a crash with a duplicate port and no logged error', proxy, 'bye\n', 1, { container: 'proxy', port: 8080 }],
  [
    'ignores: a crash with another error',
    proxy,
    'FATAL open /etc/proxy.yaml: no such file or directory\n',
    1,
    'healthy',
  ],
  ['ignores: a crash with distinct ports and no logged error', other, 'bye\n', 1, 'healthy'],
  ['ignores: a killed container', proxy, 'bye\n', 137, 'healthy'],
])('%s', (_, sidecar, message, code, expected) => {
  const failingPod = buildPod(sidecar, code);
  const record = clusterRecord([...cartWithNewRevision([container(), sidecar]), failingPod], {
    reads: proxyLogs(failingPod, message),
  });
  expect(verdictFacts(analyzeFixture(analyzer, record))).toEqual(expected);
});

test('names the conflicting container, and returns unknown without logs', () => {
  const failingPod = buildPod(proxy);
  const objects = [...cartWithNewRevision([container(), proxy]), failingPod];
  expect(
    verdictEvidence(analyzeFixture(analyzer, clusterRecord(objects, { reads: proxyLogs(failingPod, bindError) }))),
  ).toContain('containers proxy and app both declare port 8080');
  const withoutConflict = buildPod(other);
  const refused = proxyLogs(withoutConflict, '').map((item) => ({
    ...item,
    result: { is: 'unknown' as const, cause: 'forbidden' as const, reason: 'forbidden' },
  }));
  expect(
    analyzeFixture(
      analyzer,
      clusterRecord([...cartWithNewRevision([container(), other]), withoutConflict], { reads: refused }),
    ).is,
  ).toBe('unknown');
});
