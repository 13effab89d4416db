import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { localStorageExceeded as analyzer } from '../../../../../../src/core/diagnosis/causes/container/local-storage-exceeded.ts';
import {
  ago,
  clusterRecord,
  container,
  pod,
  replicaSetName,
  running,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const evicted = (message: string, since = 600): KubeObject =>
  pod('cart-a', {
    set: replicaSetName('cart', 2),
    phase: 'Failed',
    statuses: [],
    conditions: [{ type: 'DisruptionTarget', status: 'True', lastTransitionTime: ago(since) }],
    status: { reason: 'Evicted', message },
  });
const healthyPod = pod('cart-b', { set: replicaSetName('cart', 2), ready: true, statuses: [running('app')] });

const cases: [string, KubeObject[], unknown][] = [
  [
    'detects: a container above its limit',
    [evicted('Container app exceeded its local ephemeral storage limit "1Gi". ')],
    { bound: '1Gi', container: 'app' },
  ],
  [
    'detects: a pod above its total limit',
    [evicted('Pod ephemeral local storage usage exceeds the total limit of containers 2Gi. ')],
    { bound: '2Gi' },
  ],
  [
    'detects: a volume above its size',
    [evicted('Usage of EmptyDir volume "cache" exceeds the limit "500Mi". ')],
    { bound: '500Mi', volume: 'cache' },
  ],
  [
    'detects: usage far above the request under disk pressure',
    [
      evicted(
        'The node was low on resource: ephemeral-storage. Threshold quantity: 10Gi, available: 8Gi. Container app was using 31Gi, request is 0, has larger consumption of ephemeral-storage. ',
      ),
    ],
    { bound: '0', container: 'app' },
  ],
  [
    'ignores: an eviction caused by other pods',
    [
      evicted(
        'The node was low on resource: ephemeral-storage. Container app was using 24Ki, request is 0, has larger consumption of ephemeral-storage. ',
      ),
    ],
    'healthy',
  ],
  [
    'ignores: disk pressure with no container named',
    [evicted('The node was low on resource: ephemeral-storage. ')],
    'healthy',
  ],
  [
    'ignores: an eviction from yesterday',
    [evicted('Container app exceeded its local ephemeral storage limit "1Gi". ', 90000), healthyPod],
    'healthy',
  ],
  ['ignores: no evictions', [healthyPod], 'healthy'],
];

test.each(cases)('%s', (_, objects, expected) => {
  expect(
    verdictFacts(analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([container()]), ...objects]))),
  ).toEqual(expected);
});

test('returns unknown without pods', () => {
  expect(
    analyzeFixture(analyzer, clusterRecord(cartWithNewRevision([container()]), { unreadable: { Pod: 'forbidden' } }))
      .is,
  ).toBe('unknown');
});
