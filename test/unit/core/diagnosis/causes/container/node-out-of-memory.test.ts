import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { nodeOutOfMemory as analyzer } from '../../../../../../src/core/diagnosis/causes/container/node-out-of-memory.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  event,
  pod,
  replicaSetName,
  running,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const unlimited = container({ resources: {} });
const buildPod = (status: Record<string, unknown>, spec = unlimited): KubeObject =>
  pod('cart-b', { set: replicaSetName('cart', 2), containers: [spec], statuses: [status] });
const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' } };
const oomEvent = (last: number) => ({
  ...event(node, 'SystemOOM', 'System OOM encountered, victim process: java, pid: 4711', { first: last, last }),
});

const cases: [string, KubeObject[], unknown][] = [
  ['detects: OOMKilled without a limit', [buildPod(crashLoopStatus('app', 137, 'OOMKilled'))], { container: 'app' }],
  [
    'detects: exit 137 with a matching node OOM event',
    [buildPod(crashLoopStatus('app', 137, 'Error')), oomEvent(35)],
    { container: 'app' },
  ],
  ['ignores: OOMKilled with a limit', [buildPod(crashLoopStatus('app', 137, 'OOMKilled'), container())], 'healthy'],
  ['ignores: exit 137 without a node event', [buildPod(crashLoopStatus('app', 137, 'Error'))], 'healthy'],
  [
    'edge case: a node OOM event at another time',
    [buildPod(crashLoopStatus('app', 137, 'Error')), oomEvent(3000)],
    'healthy',
  ],
  ['ignores: a running container', [buildPod(running('app')), oomEvent(35)], 'healthy'],
];

test.each(cases)('%s', (_, objects, expected) => {
  const record = clusterRecord([...cartWithNewRevision([unlimited]), ...objects], { allNamespaces: true });
  expect(verdictFacts(analyzeFixture(analyzer, record))).toEqual(expected);
});

test('lists the node as a possible root cause', () => {
  const verdict = analyzeFixture(
    analyzer,
    clusterRecord([...cartWithNewRevision([unlimited]), buildPod(crashLoopStatus('app', 137, 'OOMKilled'))]),
  );
  expect(verdict).toMatchObject({ causedBy: [{ kind: 'Node', name: 'node-1' }] });
});

test('returns unknown without pods', () => {
  expect(
    analyzeFixture(analyzer, clusterRecord(cartWithNewRevision([unlimited]), { unreadable: { Pod: 'forbidden' } })).is,
  ).toBe('unknown');
});
