import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { memoryLimitExceeded as analyzer } from '../../../../../../src/core/diagnosis/causes/container/memory-limit-exceeded.ts';
import {
  ago,
  clusterRecord,
  container,
  crashLoopStatus,
  deployment,
  event,
  owner,
  pod,
  podMetrics,
  replicaSetName,
  running,
  template,
  terminatedState,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictEvidence, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const small = container({ resources: { limits: { memory: '64Mi' } } });
const wrongUnit = container({ resources: { limits: { memory: '512m' } } });
const unlimited = container({ resources: { requests: { memory: '64Mi' } } });
const set = replicaSetName('cart', 1);
const cart = (containers = [small]) => deployment('cart', [{ number: 1, template: template('cart', containers) }]);
const buildPod = (status: Record<string, unknown>, overrides: Parameters<typeof pod>[1] = {}) =>
  pod('cart-a', { set, containers: [small], statuses: [status], ...overrides });
const expectedFacts = { container: 'app', memoryLimit: '64Mi' };
const creating = buildPod(waiting('app', 'ContainerCreating', ''));

const cases: [string, KubeObject[], unknown][] = [
  ['detects: back-off after OOMKilled', [...cart(), buildPod(crashLoopStatus('app', 137, 'OOMKilled'))], expectedFacts],
  [
    'detects: a terminated container',
    [
      ...cart(),
      buildPod(running('app', { ready: false, restartCount: 2, state: terminatedState(137, 'OOMKilled', 3) })),
    ],
    expectedFacts,
  ],
  [
    'detects: a running container killed two minutes ago',
    [
      ...cart(),
      buildPod(running('app', { restartCount: 3, lastState: terminatedState(137, 'OOMKilled', 120) }), { ready: true }),
    ],
    expectedFacts,
  ],
  [
    'detects: killed with another exit code',
    [...cart(), buildPod(crashLoopStatus('app', 1, 'OOMKilled'))],
    expectedFacts,
  ],
  [
    'detects: the limit kills the first process',
    [
      ...cart(),
      buildPod(
        crashLoopStatus('app', 128, 'StartError', 3, {
          lastState: terminatedState(128, 'StartError', 9, {
            message: 'failed to create containerd task: container init was OOM-killed (memory limit too low?)',
          }),
        }),
      ),
    ],
    expectedFacts,
  ],
  [
    'detects: a limit rejected by the runtime',
    [
      ...cart(),
      buildPod(waiting('app', 'CreateContainerError', 'set memory limit 4194304 too low; should be at least 12582912')),
    ],
    expectedFacts,
  ],
  [
    'detects: too low even for the sandbox',
    [
      ...cart(),
      creating,
      event(
        creating,
        'FailedCreatePodSandBox',
        'runc create failed: container init was OOM-killed (memory limit too low?)',
      ),
    ],
    expectedFacts,
  ],
  [
    'detects: a limit of 512m, regardless of the runtime error',
    [
      ...cart([wrongUnit]),
      pod('cart-a', {
        set,
        containers: [wrongUnit],
        statuses: [waiting('app', 'CreateContainerError', 'cannot set memory.max')],
      }),
    ],
    { container: 'app', memoryLimit: '512m' },
  ],
  [
    'detects: a sidecar, not the app',
    [
      ...cart([small, container({ name: 'proxy', resources: { limits: { memory: '32Mi' } } })]),
      buildPod(running('app'), {
        containers: [small, container({ name: 'proxy', resources: { limits: { memory: '32Mi' } } })],
        statuses: [running('app'), crashLoopStatus('proxy', 137, 'OOMKilled')],
      }),
    ],
    { container: 'proxy', memoryLimit: '32Mi' },
  ],
  [
    'detects: an init container',
    [
      ...cart(),
      buildPod(waiting('app', 'PodInitializing', ''), {
        phase: 'Pending',
        initContainers: [container({ name: 'migrate', resources: { limits: { memory: '16Mi' } } })],
        initStatuses: [crashLoopStatus('migrate', 137, 'OOMKilled')],
      }),
    ],
    { container: 'migrate', memoryLimit: '16Mi' },
  ],
  [
    'detects: a numeric limit',
    [
      ...cart([container({ resources: { limits: { memory: 67108864 } } })]),
      buildPod(crashLoopStatus('app', 137, 'OOMKilled'), {
        containers: [container({ resources: { limits: { memory: 67108864 } } })],
      }),
    ],
    { container: 'app', memoryLimit: '67108864' },
  ],
  [
    'edge case: killed 29 minutes ago, ready',
    [
      ...cart(),
      buildPod(running('app', { restartCount: 1, lastState: terminatedState(137, 'OOMKilled', 1740) }), {
        ready: true,
      }),
    ],
    expectedFacts,
  ],
  [
    'edge case: killed 31 minutes ago, ready',
    [
      ...cart(),
      buildPod(running('app', { restartCount: 1, lastState: terminatedState(137, 'OOMKilled', 1860) }), {
        ready: true,
      }),
    ],
    'healthy',
  ],
  [
    'edge case: killed days ago, now unready for another reason',
    [
      ...cart(),
      buildPod(running('app', { ready: false, restartCount: 1, lastState: terminatedState(137, 'OOMKilled', 200000) })),
    ],
    'healthy',
  ],
  [
    'edge case: no termination timestamp, ready',
    [
      ...cart(),
      buildPod(running('app', { restartCount: 1, lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }), {
        ready: true,
      }),
    ],
    'healthy',
  ],
  ['ignores: exit 137 without OOMKilled', [...cart(), buildPod(crashLoopStatus('app', 137, 'Error'))], 'healthy'],
  [
    'ignores: OOMKilled without a limit',
    [...cart([unlimited]), buildPod(crashLoopStatus('app', 137, 'OOMKilled'), { containers: [unlimited] })],
    'healthy',
  ],
  ['ignores: crash with exit 1', [...cart(), buildPod(crashLoopStatus('app', 1, 'Error'))], 'healthy'],
  [
    'ignores: a finished init container that was killed once',
    [
      ...cart(),
      buildPod(running('app'), {
        ready: true,
        initContainers: [container({ name: 'migrate', resources: { limits: { memory: '16Mi' } } })],
        initStatuses: [
          running('migrate', {
            restartCount: 1,
            state: terminatedState(0, 'Completed'),
            lastState: terminatedState(137, 'OOMKilled', 60),
          }),
        ],
      }),
    ],
    'healthy',
  ],
  [
    'ignores: a terminating pod',
    [...cart(), buildPod(crashLoopStatus('app', 137, 'OOMKilled'), { metadata: { deletionTimestamp: ago(5) } })],
    'healthy',
  ],
  [
    'ignores: scaled to zero',
    [
      ...deployment('cart', [{ number: 1, template: template('cart', [small]) }], { spec: { replicas: 0 } }),
      buildPod(crashLoopStatus('app', 137, 'OOMKilled')),
    ],
    'healthy',
  ],
  [
    'ignores: a pod without an owner',
    [...cart(), buildPod(crashLoopStatus('app', 137, 'OOMKilled'), { metadata: { ownerReferences: [] } })],
    'healthy',
  ],
  [
    'ignores: a pod of an older revision',
    [
      ...deployment('cart', [
        { number: 1, template: template('cart', [small]), available: 0 },
        { number: 2, template: template('cart') },
      ]),
      buildPod(crashLoopStatus('app', 137, 'OOMKilled')),
      pod('cart-b', { set: replicaSetName('cart', 2), ready: true }),
    ],
    'healthy',
  ],
  [
    'ignores: finished pod',
    [
      ...cart(),
      buildPod(running('app', { ready: false, state: terminatedState(137, 'OOMKilled') }), { phase: 'Failed' }),
    ],
    'healthy',
  ],
];

describe('memory-limit-exceeded', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(verdictFacts(analyzeFixture(analyzer, clusterRecord(objects)))).toEqual(expected);
  });

  test('also analyzes StatefulSets and DaemonSets', () => {
    for (const kind of ['StatefulSet', 'DaemonSet']) {
      const objects = [
        { ...(cart()[0] as KubeObject), kind },
        buildPod(crashLoopStatus('app', 137, 'OOMKilled'), { owner: owner(kind, 'cart') }),
      ];
      const verdict = analyzeFixture(analyzer, clusterRecord(objects), kind);
      expect(verdict).toMatchObject({ is: 'finding', analysis: { object: { kind, name: 'cart', container: 'app' } } });
    }
  });

  test('requires pods but not metrics or events', () => {
    const objects = [...cart(), buildPod(crashLoopStatus('app', 137, 'OOMKilled'))];
    expect(analyzeFixture(analyzer, clusterRecord(objects, { unreadable: { Pod: 'forbidden' } }))).toMatchObject({
      is: 'unknown',
      source: 'list Pod in shop',
      cause: 'forbidden',
      reason: 'forbidden',
    });
    expect(
      analyzeFixture(analyzer, clusterRecord(objects, { unreadable: { Event: 'forbidden', PodMetrics: 'forbidden' } }))
        .is,
    ).toBe('finding');
    // Without ReplicaSets, pods are matched against the current template.
    const restricted = { unreadable: { ReplicaSet: 'not in the snapshot' } };
    expect(verdictFacts(analyzeFixture(analyzer, clusterRecord(objects, restricted)))).toEqual(expectedFacts);
    const older = [...cart([container()]), buildPod(crashLoopStatus('app', 137, 'OOMKilled'))];
    expect(analyzeFixture(analyzer, clusterRecord(older, restricted)).is).toBe('healthy');
  });

  test('includes usage in the evidence', () => {
    const failingPod = buildPod(crashLoopStatus('app', 137, 'OOMKilled', 4));
    const record = clusterRecord([...cart(), failingPod, podMetrics(failingPod, '61Mi')]);
    const evidence = verdictEvidence(analyzeFixture(analyzer, record));
    expect(evidence).toContain('was OOMKilled');
    expect(evidence).toContain('with a limit of 64Mi, and has had 4 restarts');
    expect(evidence).toContain('memory 61Mi of 64Mi (95 %), cpu 12m');
  });

  test('records the container lifetime as the longest gap between failures', () => {
    const terminated = { exitCode: 137, reason: 'OOMKilled', startedAt: ago(1230), finishedAt: ago(30) };
    const leaking = buildPod(running('app', { restartCount: 1, lastState: { terminated } }), { ready: true });
    expect(analyzeFixture(analyzer, clusterRecord([...cart(), leaking]))).toMatchObject({
      analysis: { failureStats: { restarts: 1, longestGapSeconds: 1200 } },
    });
  });

  test('records the highest restart count, and no pause for a pod that stayed unready', () => {
    const crashing = buildPod(
      running('app', {
        ready: false,
        restartCount: 5,
        state: terminatedState(137, 'OOMKilled', 10),
        lastState: terminatedState(137, 'OOMKilled', 95),
      }),
    );
    const verdict = analyzeFixture(analyzer, clusterRecord([...cart(), crashing]));
    expect(verdict).toMatchObject({
      analysis: { failureStats: { restarts: 5, longestGapSeconds: 0, since: `${ago(95).slice(0, -1)}.000Z` } },
    });
  });
});
