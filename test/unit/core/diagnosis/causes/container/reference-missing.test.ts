import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { referenceMissing as analyzer } from '../../../../../../src/core/diagnosis/causes/container/reference-missing.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import {
  ago,
  clusterRecord,
  container,
  deployment,
  event,
  pod,
  replicaSetName,
  running,
  template,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const withReference = container({
  env: [{ name: 'LIMITS', valueFrom: { configMapKeyRef: { name: 'cart-limits', key: 'limits' } } }],
});
const mounts = template('cart', [container()], {
  volumes: [{ name: 'conf', configMap: { name: 'cart-conf', items: [{ key: 'app.yaml', path: 'app.yaml' }] } }],
});
const waitingPod = (message: string, reason = 'CreateContainerConfigError', overrides = {}) =>
  pod('cart-b', {
    set: replicaSetName('cart', 2),
    phase: 'Pending',
    statuses: [waiting('app', reason, message)],
    ...overrides,
  });
const creating = waitingPod('', 'ContainerCreating');
const failed = (message: string, overrides = {}) =>
  event(creating, 'FailedMount', `MountVolume.SetUp failed for volume "conf" : ${message}`, overrides);
const configMaps = (...named: [string, string[]][]): RecordedQuery => ({
  query: { verb: 'list', kind: 'ConfigMap', namespace: 'shop' },
  result: {
    is: 'objects',
    objects: named.map(([name, keys]) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: 'shop' },
      data: Object.fromEntries(keys.map((key) => [key, 'x'])),
    })),
  },
});
const mounted = deployment('cart', [{ number: 2, template: mounts }]);

const cases: [string, KubeObject[], RecordedQuery[], unknown][] = [
  [
    'detects: ConfigMap',
    [...cartWithNewRevision([withReference]), waitingPod('configmap "cart-limits" not found')],
    [],
    { kind: 'ConfigMap', name: 'cart-limits' },
  ],
  [
    'detects: Secret',
    [...cartWithNewRevision([withReference]), waitingPod('secret "db" not found')],
    [],
    { kind: 'Secret', name: 'db' },
  ],
  [
    'detects: key',
    [...cartWithNewRevision([withReference]), waitingPod("couldn't find key limits in ConfigMap shop/cart-limits")],
    [],
    { kind: 'ConfigMap', name: 'cart-limits', key: 'limits' },
  ],
  [
    'detects: mounted Secret',
    [...mounted, creating, failed('secret "tls" not found')],
    [],
    { kind: 'Secret', name: 'tls' },
  ],
  [
    'detects: a projected volume source',
    [...mounted, creating, failed('[configmaps "a" not found, secrets "b" not found]')],
    [],
    { kind: 'ConfigMap', name: 'a' },
  ],
  [
    'detects: a mounted key, with the ConfigMap name taken from the template',
    [...mounted, creating, failed('configmap references non-existent config key: app.yaml')],
    [],
    { kind: 'ConfigMap', name: 'cart-conf', key: 'app.yaml' },
  ],
  [
    'detects: a service account that was deleted',
    [...mounted, creating, failed('failed to fetch token: serviceaccounts "cart" not found')],
    [],
    { kind: 'ServiceAccount', name: 'cart' },
  ],
  [
    'detects: a ConfigMap absent from the list, without events',
    [...mounted, creating],
    [configMaps(['other', []])],
    { kind: 'ConfigMap', name: 'cart-conf' },
  ],
  [
    'detects: a listed ConfigMap without the key',
    [...mounted, creating],
    [configMaps(['cart-conf', ['app.yml']])],
    { kind: 'ConfigMap', name: 'cart-conf', key: 'app.yaml' },
  ],
  [
    'ignores: a pending pod whose references exist',
    [...mounted, creating],
    [configMaps(['cart-conf', ['app.yaml']])],
    'healthy',
  ],
  [
    'ignores: a stale event on a ready pod',
    [
      ...mounted,
      pod('cart-b', { set: replicaSetName('cart', 2), ready: true }),
      failed('configmap "cart-conf" not found'),
    ],
    [],
    'healthy',
  ],
  [
    'ignores: a stale event on a pod that is pulling its image',
    [...mounted, waitingPod('Back-off', 'ImagePullBackOff'), failed('configmap "cart-conf" not found')],
    [],
    'healthy',
  ],
  [
    'ignores: an old mount failure of an object that now exists',
    [...mounted, creating, failed('configmap "cart-conf" not found', { last: 1200 })],
    [configMaps(['cart-conf', ['app.yaml']])],
    'healthy',
  ],
  [
    'ignores: a pod created seconds ago',
    [
      ...mounted,
      waitingPod('', 'ContainerCreating', { status: { startTime: ago(5) } }),
      failed('configmap "cart-conf" not found'),
    ],
    [],
    'healthy',
  ],
  ['ignores: a missing PVC', [...mounted, creating, failed('persistentvolumeclaim "data" not found')], [], 'healthy'],
  [
    'ignores: an object not yet in the kubelet cache',
    [...mounted, creating, failed('object "shop"/"cart-conf" not registered')],
    [],
    'healthy',
  ],
  [
    'ignores: optional and absent',
    [...cartWithNewRevision([container({ envFrom: [{ configMapRef: { name: 'extra', optional: true } }] })]), creating],
    [configMaps()],
    'healthy',
  ],
];

describe('reference-missing', () => {
  test.each(cases)('%s', (_, objects, reads, expected) => {
    expect(verdictFacts(analyzeFixture(analyzer, clusterRecord(objects, { reads })))).toEqual(expected);
  });

  test('lists ConfigMaps only for stuck pods that reference one', () => {
    const getFollowUps = (objects: KubeObject[]) =>
      analyzer.followUpQueries?.(createClusterState(clusterRecord(objects)), objects[0] as KubeObject);
    expect(getFollowUps([...mounted, creating])).toEqual([{ verb: 'list', kind: 'ConfigMap', namespace: 'shop' }]);
    expect(
      getFollowUps([
        ...mounted,
        pod('cart-b', { set: replicaSetName('cart', 2), ready: true, statuses: [running('app')] }),
      ]),
    ).toEqual([]);
    expect(getFollowUps([...cartWithNewRevision([container()]), creating])).toEqual([]);
  });

  test('recommends a similar name, then a rollback, then creating the object', () => {
    const objects = [...cartWithNewRevision([withReference]), waitingPod('configmap "cart-limits" not found')];
    const verdict = analyzeFixture(
      analyzer,
      clusterRecord(objects, { reads: [configMaps(['cart-limit', []], ['web', []])] }),
    );
    expect(verdict.is === 'finding' && verdict.analysis.recommendations).toEqual([
      { id: 'workload.set-env', message: 'Reference the existing cart-limit instead of cart-limits' },
      { id: 'workload.roll-back', message: 'Roll back to revision 1, which ran without ConfigMap cart-limits' },
      {
        id: 'reference.create',
        message: 'Create ConfigMap cart-limits in namespace shop with the values that the application expects',
      },
    ]);
  });

  test('returns unknown if pods are waiting for volumes and events are forbidden', () => {
    const verdict = analyzeFixture(
      analyzer,
      clusterRecord([...mounted, creating], { unreadable: { Event: 'forbidden' } }),
    );
    expect(verdict).toMatchObject({ is: 'unknown', source: 'list Event in shop' });
  });
});
