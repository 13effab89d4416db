import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { processExits as analyzer } from '../../../../../../src/core/diagnosis/causes/container/process-exits.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  event,
  pod,
  replicaSetName,
  running,
  terminatedState,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictEvidence } from '../../../../../support/builders/verdicts.ts';

const probed = container({ livenessProbe: { tcpSocket: { port: 'http' } }, args: ['--help'] });
const buildPod = (
  status: Record<string, unknown>,
  spec = container({ args: ['--help'] }),
  overrides = {},
): KubeObject =>
  pod('cart-b', { set: replicaSetName('cart', 2), containers: [spec], statuses: [status], ...overrides });
const done = crashLoopStatus('app', 0, 'Completed');
const stopped = buildPod(done, probed);

const cases: [string, KubeObject[], string][] = [
  ['detects: repeated exits with code 0', [buildPod(done)], 'finding'],
  ['ignores: a non-zero exit code', [buildPod(crashLoopStatus('app', 1, 'Error'))], 'healthy'],
  [
    'ignores: an exit after a failed probe',
    [stopped, event(stopped, 'Unhealthy', 'Liveness probe failed: x')],
    'healthy',
  ],
  [
    'ignores: a single restart',
    [buildPod(running('app', { restartCount: 1, lastState: terminatedState(0, 'Completed') }))],
    'healthy',
  ],
  [
    'ignores: an init container',
    [
      buildPod(running('app'), undefined, {
        initContainers: [container({ name: 'migrate' })],
        initStatuses: [crashLoopStatus('migrate', 0, 'Completed')],
      }),
    ],
    'healthy',
  ],
];
const objects = cartWithNewRevision([container({ args: ['--help'] })]);

test.each(cases)('%s', (_, podObjects, expected) => {
  expect(analyzeFixture(analyzer, clusterRecord([...objects, ...podObjects])).is).toBe(expected);
});

test('shows the command, and returns unknown if a probe failure cannot be ruled out', () => {
  expect(verdictEvidence(analyzeFixture(analyzer, clusterRecord([...objects, buildPod(done)])))).toContain(
    'command: --help',
  );
  expect(
    analyzeFixture(analyzer, clusterRecord([...objects, stopped], { unreadable: { Event: 'forbidden' } })).is,
  ).toBe('unknown');
});
