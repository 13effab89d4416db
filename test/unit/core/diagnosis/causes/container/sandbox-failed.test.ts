import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { sandboxFailed as analyzer } from '../../../../../../src/core/diagnosis/causes/container/sandbox-failed.ts';
import {
  ago,
  clusterRecord,
  container,
  event,
  pod,
  replicaSetName,
  running,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const creating = (overrides = {}): KubeObject =>
  pod('cart-b', {
    set: replicaSetName('cart', 2),
    phase: 'Pending',
    statuses: [waiting('app', 'ContainerCreating', '')],
    status: { podIP: undefined, startTime: ago(400), ...overrides },
  });
const failed = (text: string, overrides = {}): KubeObject =>
  event(
    creating(),
    'FailedCreatePodSandBox',
    `Failed to create pod sandbox: rpc error: code = Unknown desc = ${text}`,
    overrides,
  );

const cases: [string, KubeObject[], unknown][] = [
  [
    'detects: IP exhaustion',
    [
      creating(),
      failed(
        'failed to setup network for sandbox "0a": failed to allocate for range 0: no IP addresses available in range set: 10.1.0.1-10.1.0.254',
      ),
    ],
    { problem: 'addresses' },
  ],
  [
    'detects: IP exhaustion with the AWS VPC CNI',
    [
      creating(),
      failed('plugin type="aws-cni" name="aws-cni" failed (add): add cmd: failed to assign an IP address to container'),
    ],
    { problem: 'addresses' },
  ],
  [
    'detects: a CNI plugin error',
    [
      creating(),
      failed(
        'failed to setup network for sandbox "0a": plugin type="flannel" failed (add): open /run/flannel/subnet.env: no such file or directory',
      ),
    ],
    { problem: 'network' },
  ],
  [
    'detects: a runtime class the node lacks',
    [creating(), failed('no runtime for "gvisor" is configured')],
    { problem: 'runtime-class' },
  ],
  [
    'detects: a runtime error',
    [creating(), failed('failed to start sandbox container task "0a": cgroups: cannot find cgroup mount destination')],
    { problem: 'runtime' },
  ],
  [
    'ignores: a limit too small even for the sandbox',
    [creating(), failed('container init was OOM-killed (memory limit too low?)')],
    'healthy',
  ],
  [
    'ignores: a successful retry',
    [pod('cart-b', { set: replicaSetName('cart', 2), ready: true, statuses: [running('app')] }), failed('cni')],
    'healthy',
  ],
  [
    'edge case: the node has only just joined',
    [creating({ startTime: ago(20) }), failed('cni plugin not initialized')],
    'healthy',
  ],
];

test.each(cases)('%s', (_, objects, expected) => {
  expect(
    verdictFacts(analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([container()]), ...objects]))),
  ).toEqual(expected);
});

test('lists the node as a possible root cause, and returns unknown for a stuck pod without events', () => {
  const objects = [...cartWithNewRevision([container()]), creating()];
  expect(analyzeFixture(analyzer, clusterRecord([...objects, failed('cni')]))).toMatchObject({
    causedBy: [{ kind: 'Node', name: 'node-1' }],
  });
  const stuckPod = pod('cart-b', {
    set: replicaSetName('cart', 2),
    phase: 'Pending',
    statuses: [waiting('app', 'ContainerCreating', '')],
    status: { podIP: undefined },
  });
  expect(
    analyzeFixture(
      analyzer,
      clusterRecord([...cartWithNewRevision([container()]), stuckPod], { unreadable: { Event: 'forbidden' } }),
    ).is,
  ).toBe('unknown');
});
