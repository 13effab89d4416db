import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { controlPlaneCauses } from '../../../../../../src/core/diagnosis/causes/control-plane/registry.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import { cluster, condition, lease, node } from '../../../../../support/builders/nodes.ts';
import {
  ago,
  crashLoopStatus,
  deployment,
  pod,
  replicaSetName,
  service,
  template,
} from '../../../../../support/builders/objects.ts';

function listCauses(objects: readonly KubeObject[], reads: readonly RecordedQuery[] = []): string[] {
  const clusterState = createClusterState(cluster(objects, { reads }));
  return objects.flatMap((object) =>
    controlPlaneCauses
      .filter(({ kinds }) => kinds.some((kind) => kind === object.kind))
      .flatMap((analyzer) => {
        const verdict = analyzer.analyze(clusterState, object);
        return verdict.is === 'healthy'
          ? []
          : [`${object.metadata.name}: ${verdict.is === 'finding' ? verdict.analysis.cause.id : verdict.reason}`];
      }),
  );
}

const api = (
  name: string,
  available: Record<string, unknown>,
  overrides: Record<string, unknown> = {},
): KubeObject => ({
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  metadata: { name },
  spec: { group: name.slice(name.indexOf('.') + 1), service: { namespace: 'shop', name: 'adapter' }, ...overrides },
  status: { conditions: [available] },
});
const unavailable = (since = 600) =>
  condition('Available', 'False', 'MissingEndpoints', 'endpoints for service/adapter have no addresses', since);

const nodeLease = (name: string, renewed = 4) => lease(name, name, renewed, 'kube-node-lease');
const nodes = [nodeLease('n1'), nodeLease('n2', 7), nodeLease('n3', 9)];
const scheduler = (renewed: number, definedIn = 'control-1_a') => lease('kube-scheduler', definedIn, renewed);
const manager = (renewed: number) => lease('kube-controller-manager', 'control-1_b', renewed);
const waiting = pod('web-x', {
  set: 'web-1',
  phase: 'Pending',
  conditions: [],
  status: { podIP: undefined },
  statuses: [],
});
const unscheduled = { ...waiting, spec: { containers: [] } };
const scheduledPod = (seconds: number) =>
  pod('web-y', {
    set: 'web-1',
    conditions: [{ type: 'PodScheduled', status: 'True', lastTransitionTime: ago(seconds) }],
  });

const rows: [string, KubeObject[], string[]][] = [
  [
    'unhealthy: the APIService has no endpoints',
    [api('v1.metrics.example', unavailable())],
    ['v1.metrics.example: api.unavailable'],
  ],
  ['healthy: the APIService is available', [api('v1.metrics.example', condition('Available', 'True', 'Passed'))], []],
  ['healthy: local APIService', [api('v1.', condition('Available', 'True', 'Local'), { service: null })], []],
  ['borderline: its backend is being rolled out', [api('v1.metrics.example', unavailable(20))], []],
  [
    'unhealthy: the scheduler lease is stale',
    [...nodes, scheduler(400), manager(2)],
    ['kube-scheduler: scheduler.stopped'],
  ],
  [
    'unhealthy: the lease is days old and pods are pending',
    [...nodes, scheduler(200_000), unscheduled],
    ['kube-scheduler: scheduler.stopped'],
  ],
  [
    'unhealthy: the controller manager lease is stale',
    [...nodes, scheduler(2), manager(400)],
    ['kube-controller-manager: controller-manager.stopped'],
  ],
  ['healthy: both leases are current', [...nodes, scheduler(2), manager(3)], []],
  ['borderline: failover in progress', [...nodes, scheduler(30)], []],
  ['healthy: leader election is disabled and pods are scheduled', [...nodes, scheduler(9000), scheduledPod(600)], []],
  ['healthy: leader election was disabled long ago in an idle cluster', [...nodes, scheduler(200_000)], []],
  [
    'healthy: the snapshot took ten minutes',
    [nodeLease('n1', 600), nodeLease('n2', 602), nodeLease('n3', 601), scheduler(603)],
    [],
  ],
  ['healthy: clock skew on one node', [nodeLease('n1'), nodeLease('n2', 5), nodeLease('n3', -900), scheduler(2)], []],
  ['healthy: leftover lease of a removed operator', [...nodes, lease('old-operator', 'x', 900_000)], []],
];

const apiServerPod = pod('kube-apiserver-n1', {
  namespace: 'kube-system',
  owner: { kind: 'Node', name: 'n1' },
  ready: true,
});
const server = { ...apiServerPod, spec: { ...(apiServerPod.spec as object), nodeName: 'n1' } };
const check = (service: string, ok: boolean): RecordedQuery => ({
  query: { verb: 'signals', of: 'checks' },
  result: { is: 'checks', items: [{ type: 'node-service', target: { kind: 'Node', name: 'n1', service }, ok }] },
});

test.each<[string, KubeObject[], RecordedQuery[], string[]]>([
  [
    'unhealthy: pods are pending and the control plane node has no scheduler',
    [node('n1'), node('n2'), server, unscheduled],
    [],
    ['n1: scheduler.stopped'],
  ],
  ['healthy: no pending pods', [node('n1'), server], [], []],
  ['healthy: managed control plane', [node('n1'), unscheduled], [], []],
  ['unhealthy: the host service is down', [node('n1')], [check('kube-scheduler', false)], ['n1: scheduler.stopped']],
  ['healthy: the host service is up', [node('n1')], [check('kube-scheduler', true)], []],
])('%s', (_, objects, reads, expected) => expect(listCauses(objects, reads)).toEqual(expected));

describe('control plane', () => {
  test.each(rows)('%s', (_, objects, expected) => expect(listCauses(objects)).toEqual(expected));

  test('reports the failing backend of an APIService as the root cause', () => {
    const adapter = deployment('adapter', [{ number: 1, template: template('adapter') }]);
    const unhealthy = pod('adapter-a', {
      set: replicaSetName('adapter', 1),
      statuses: [crashLoopStatus('app', 137, 'OOMKilled')],
    });
    const objects = [api('v1.metrics.example', unavailable()), service('adapter'), ...adapter, unhealthy];
    const { findings } = diagnose(cluster(objects), {});
    expect(findings.map(({ object, affected }) => [object.name, affected.map((workload) => workload.name)])).toEqual([
      ['adapter', ['v1.metrics.example']],
    ]);
  });
});
