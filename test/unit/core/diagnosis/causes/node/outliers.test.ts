import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { clockSkewed } from '../../../../../../src/core/diagnosis/causes/node/clock-skew.ts';
import { localizedPodFailures } from '../../../../../../src/core/diagnosis/causes/node/localized-failures.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import { cluster, kubeletStoppedCondition, lease, node } from '../../../../../support/builders/nodes.ts';
import { ago, event, pod } from '../../../../../support/builders/objects.ts';

const analyze = (analyzer: typeof clockSkewed | typeof localizedPodFailures, objects: readonly KubeObject[]) => {
  const [candidate] = objects;
  if (candidate === undefined) throw new Error('The fixture has no node');
  const verdict = analyzer.analyze(createClusterState(cluster(objects)), candidate);
  return verdict.is === 'finding' ? verdict.analysis.facts : verdict.is;
};
const [n1, n2, n3] = ['n1', 'n2', 'n3'].map((name) => node(name)) as [KubeObject, KubeObject, KubeObject];

describe('clock skew', () => {
  const nodeLease = (name: string, renewed: number, version?: number) => {
    const base = lease(name, name, renewed, 'kube-node-lease');
    return version === undefined ? base : { ...base, metadata: { ...base.metadata, resourceVersion: String(version) } };
  };
  /** Builds events from a kubelet whose clock is ahead by `offsetSeconds`. */
  const kubeletEvents = (host: string, offsetSeconds: number, count = 5) =>
    Array.from({ length: count }, (_, index) => {
      const base = event(pod(`${host}-${index}`), 'Pulled', `image ${index}`, {
        count: 1,
        first: 300 - offsetSeconds,
        source: { component: 'kubelet', host },
      });
      return { ...base, metadata: { ...base.metadata, name: `${host}.${index}`, creationTimestamp: ago(300) } };
    });
  const others = [nodeLease('n2', 4, 900), nodeLease('n3', 8, 905), nodeLease('n4', 2, 910), nodeLease('n5', 2, 912)];

  test.each<[string, KubeObject[], unknown]>([
    ['unhealthy: the heartbeat is in the future', [n1, nodeLease('n1', -600), ...others], { direction: 'ahead' }],
    [
      'unhealthy: a recently written heartbeat has an old timestamp',
      [n1, nodeLease('n1', 900, 911), ...others],
      { direction: 'behind' },
    ],
    [
      'healthy: the heartbeat is old because the kubelet stopped',
      [n1, nodeLease('n1', 900, 500), ...others],
      'healthy',
    ],
    [
      'healthy: the node is unreachable',
      [node('n1', [kubeletStoppedCondition()]), nodeLease('n1', 900), ...others],
      'healthy',
    ],
    ['healthy: all clocks agree', [n1, nodeLease('n1', 9), ...others], 'healthy'],
    ['borderline: one minute of skew', [n1, nodeLease('n1', -60), ...others], 'healthy'],
    [
      'unhealthy: event timestamps are ahead',
      [n1, ...kubeletEvents('n1', 400), ...kubeletEvents('n2', 0)],
      { direction: 'ahead' },
    ],
    [
      'unhealthy: all event timestamps are behind',
      [n1, ...kubeletEvents('n1', -400), ...kubeletEvents('n2', 0)],
      { direction: 'behind' },
    ],
    [
      'healthy: most events arrived late after a network partition',
      [n1, ...kubeletEvents('n1', -900).slice(1), ...kubeletEvents('n1', 0, 1), ...kubeletEvents('n2', 0)],
      'healthy',
    ],
    [
      'healthy: all nodes have the same offset',
      [n1, ...kubeletEvents('n1', 400), ...kubeletEvents('n2', 400)],
      'healthy',
    ],
    ['borderline: too few events', [n1, ...kubeletEvents('n1', 400, 2), ...kubeletEvents('n2', 0)], 'healthy'],
    ['healthy: no Leases or events are available', [n1], 'healthy'],
  ])('%s', (_, objects, expected) => expect(analyze(clockSkewed, objects)).toEqual(expected));
});

describe('localized pod failures', () => {
  const replica = (app: string, nodeName: string, ready: boolean): KubeObject => {
    const base = pod(`${app}-${nodeName}`, { set: `${app}-5c9`, ready, labels: { 'pod-template-hash': '5c9' } });
    return { ...base, spec: { ...(base.spec as object), nodeName } };
  };
  const replicas = (apps: string[], unhealthyOn: string[]) =>
    apps.flatMap((app) =>
      ['n1', 'n2', 'n3'].map((nodeName) => replica(app, nodeName, !unhealthyOn.includes(nodeName))),
    );

  test.each<[string, KubeObject[], unknown]>([
    ['unhealthy: three workloads fail only on this node', [n1, n2, n3, ...replicas(['a', 'b', 'c'], ['n1'])], {}],
    [
      'unhealthy: two of three workloads fail only on this node',
      [n1, n2, n3, ...replicas(['a', 'b'], ['n1']), ...replicas(['c'], [])],
      {},
    ],
    [
      'borderline: two of five workloads may be a coincidence',
      [n1, ...replicas(['a', 'b'], ['n1']), ...replicas(['c', 'd', 'e'], [])],
      'healthy',
    ],
    ['healthy: the workloads also fail on another node', [n1, ...replicas(['a', 'b', 'c'], ['n1', 'n2'])], 'healthy'],
    ['healthy: the failures are on a different node', [n1, ...replicas(['a', 'b', 'c'], ['n2'])], 'healthy'],
    [
      'healthy: the workloads have no replicas on other nodes',
      [n1, replica('a', 'n1', false), replica('b', 'n1', false), replica('c', 'n1', false)],
      'healthy',
    ],
    [
      'healthy: the node is NotReady, which another analyzer reports',
      [node('n1', [kubeletStoppedCondition()]), ...replicas(['a', 'b', 'c'], ['n1'])],
      'healthy',
    ],
    ['healthy: no pods at all', [n1], 'healthy'],
  ])('%s', (_, objects, expected) => expect(analyze(localizedPodFailures, objects)).toEqual(expected));

  test('lists the affected Deployments instead of their ReplicaSets', () => {
    const objects = [n1, ...replicas(['a', 'b', 'c'], ['n1'])];
    const verdict = localizedPodFailures.analyze(createClusterState(cluster(objects)), n1);
    expect(verdict).toMatchObject({
      affects: [{ kind: 'Deployment', namespace: 'shop', name: 'a' }, { name: 'b' }, { name: 'c' }],
    });
  });
});
