import { lease, node } from '../../../../support/builders/nodes.ts';
import { ago, event, terminatedState } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  controlPlanePod,
  coreDnsFixtures,
  type Fixture,
  repeatEveryMinute,
  serviceFixture,
  workloadFixtures,
} from './fixtures.ts';

const slowApplyLog = (took: string, times: number) =>
  Array.from(
    { length: times },
    (_, index) =>
      `{"level":"warn","ts":"${ago(60 * (times - index))}","msg":"apply request took too long","took":"${took}","expected-duration":"100ms"}\n`,
  ).join('');
const lostLease = {
  status: { restartCount: 11, lastState: terminatedState(1, 'Error', 1400) },
  previousLogs: `${ago(1401)} E0303 leaderelection.go:285] failed to renew lease kube-system/kube-scheduler: timed out waiting\n`,
};
const controlPlane = (options: Record<string, Parameters<typeof controlPlanePod>[1]>): Fixture[] => [
  ...coreDnsFixtures(),
  ...['etcd', 'kube-apiserver', 'kube-scheduler', 'kube-controller-manager'].flatMap((name) =>
    controlPlanePod(name, options[name]),
  ),
  ...['kube-scheduler', 'kube-controller-manager'].map((name) => lease(name, 'node-1_x', 5)),
  ...['node-1', 'node-2', 'node-3'].map((name) => lease(name, name, 4, 'kube-node-lease')),
];
const leader = lease('kube-controller-manager', 'ip-10-0-3-4_x', 5);
const api = serviceFixture('default/kubernetes', 443, 6443, { selector: undefined });

describeScenarios('slow control plane with all pods ready', {
  'etcd logs slow requests': {
    expected: ['Pod/etcd-node-1 etcd.slow'],
    fixtures: controlPlane({ etcd: { logs: slowApplyLog('1.4s', 20) } }),
  },
  'two slow etcd requests cause the scheduler to lose its lease': {
    expected: ['Pod/etcd-node-1 etcd.slow'],
    fixtures: controlPlane({ etcd: { logs: slowApplyLog('2.1s', 2) }, 'kube-scheduler': lostLease }),
  },
  'only the API server logs etcd timeouts': {
    expected: ['Pod/etcd-node-1 etcd.slow'],
    fixtures: controlPlane({
      'kube-apiserver': { logs: repeatEveryMinute('E0303 status.go:71] etcdserver: request timed out') },
    }),
  },
  'etcd is out of space but still ready': {
    expected: ['Pod/etcd-node-1 etcd.out-of-space'],
    fixtures: controlPlane({
      etcd: { logs: repeatEveryMinute('{"level":"warn","msg":"alarm raised","alarm":"NOSPACE"}') },
    }),
  },
  'only the scheduler logs a lost lease': {
    expected: ['Pod/kube-scheduler-node-1 control-plane.lease-lost'],
    fixtures: controlPlane({ 'kube-scheduler': lostLease }),
  },
  'managed control plane with repeated leader elections': {
    expected: ['Lease/kube-controller-manager control-plane.lease-lost'],
    fixtures: [
      ...coreDnsFixtures(),
      leader,
      event(leader, 'LeaderElection', 'ip-10-0-3-4_x became leader', { type: 'Normal', count: 7 }),
    ],
  },
  'managed control plane with errors in operator logs': {
    expected: ['Service/kubernetes api-server.slow'],
    fixtures: [
      ...coreDnsFixtures(),
      api,
      ...workloadFixtures('ops/cert-manager', {
        logs: repeatEveryMinute('E0303 error retrieving resource lock ops/cert-manager: context deadline exceeded'),
      }),
      ...workloadFixtures('ops/argocd', { logs: repeatEveryMinute('level=error msg="etcdserver: leader changed"') }),
    ],
  },
  'one client is throttled and only control plane nodes are visible': {
    expected: ['Node/node-1 api-server.slow'],
    fixtures: [
      ...coreDnsFixtures(),
      node('node-1', [], { labels: { 'node-role.kubernetes.io/control-plane': '' } }),
      ...workloadFixtures('ops/sync', {
        logs: repeatEveryMinute('E0303 Failed to watch: the server has received too many requests'),
      }),
    ],
  },
  'healthy: sub-second etcd latency': {
    expected: [],
    fixtures: controlPlane({ etcd: { logs: slowApplyLog('312.5ms', 20) } }),
  },
  'healthy: a single slow request': {
    expected: [],
    fixtures: controlPlane({ etcd: { logs: slowApplyLog('1.4s', 1) } }),
  },
  'healthy: only one operator loses its lease': {
    expected: [],
    fixtures: [
      ...coreDnsFixtures(),
      api,
      ...workloadFixtures('ops/argocd', {
        logs: repeatEveryMinute('level=error msg="failed to renew lease ops/argocd: timed out waiting"'),
      }),
    ],
  },
});
