import { lease } from '../../../../support/builders/nodes.ts';
import { ago, terminatedState } from '../../../../support/builders/objects.ts';
import {
  controlPlanePod,
  type Fixture,
  serviceFixture,
  timestampedLog,
  workloadFixtures,
} from '../../diagnosis/scenarios/fixtures.ts';
import type { Example } from './example.ts';

type PodOptions = Parameters<typeof controlPlanePod>[1];

/** A kubeadm control plane on node-1, with overrides by component. */
const controlPlane = (components: Record<string, PodOptions>): Fixture[] =>
  ['etcd', 'kube-apiserver', 'kube-scheduler', 'kube-controller-manager'].flatMap((name) =>
    controlPlanePod(name, components[name]),
  );
const etcdWarning = (fields: string): PodOptions => ({
  logs: timestampedLog((time) => `{"level":"warn","ts":"${time}",${fields}}`),
});
const toKlog = (time: string) => `0303 ${time.slice(11, 19)}.104211       1`;
const klog = (line: string, level = 'E') => timestampedLog((time) => `${level}${toKlog(time)} ${line}`);

/** A managed cluster, in which only the Leases show the control plane. */
const staleLease = (name: string): Fixture[] => [
  ...workloadFixtures('shop/cart'),
  lease(name, 'ip-10-0-3-4_7d1c', 300),
  ...['node-1', 'node-2', 'node-3'].map((node) => lease(node, node, 4, 'kube-node-lease')),
];

export const controlPlaneExamples: Example[] = [
  {
    cause: 'etcd.slow',
    evidence: controlPlane({
      etcd: etcdWarning('"msg":"apply request took too long","took":"1.412s","expected-duration":"100ms"'),
    }),
  },
  {
    cause: 'etcd.out-of-space',
    evidence: controlPlane({
      etcd: etcdWarning('"msg":"failed to apply request","took":"4.1µs","error":"etcdserver: no space"'),
      'kube-apiserver': {
        logs: klog(
          'status.go:71] apiserver received an error that is not an metav1.Status: rpctypes.EtcdError{code:0x8, desc:"etcdserver: mvcc: database space exceeded"}: etcdserver: mvcc: database space exceeded',
        ),
      },
    }),
  },
  {
    cause: 'etcd.no-leader',
    evidence: controlPlane({
      etcd: etcdWarning(
        '"msg":"prober detected unhealthy status","round-tripper-name":"ROUND_TRIPPER_RAFT_MESSAGE","error":"dial tcp 10.0.0.12:2380: connect: no route to host"',
      ),
    }),
  },
  {
    cause: 'api-server.etcd-unreachable',
    evidence: controlPlane({
      'kube-apiserver': {
        logs: klog(
          'logging.go:55] [core] grpc: addrConn.createTransport failed to connect to {Addr: "10.0.0.21:2379", ServerName: "10.0.0.21:2379", }. Err: connection error: desc = "transport: Error while dialing: dial tcp 10.0.0.21:2379: connect: connection refused"',
          'W',
        ),
      },
    }),
  },
  {
    cause: 'control-plane.certificate-expired',
    evidence: controlPlane({
      'kube-scheduler': {
        logs: klog(
          'reflector.go:150] Failed to watch *v1.Node: Get "https://10.0.0.11:6443/api/v1/nodes": tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time 2026-03-03T09:59:00Z is after 2026-03-03T09:30:00Z',
        ),
      },
    }),
  },
  {
    cause: 'control-plane.lease-lost',
    evidence: controlPlane({
      'kube-scheduler': {
        status: { restartCount: 11, lastState: terminatedState(1, 'Error', 600) },
        previousLogs: `I${toKlog(ago(601))} leaderelection.go:285] failed to renew lease kube-system/kube-scheduler: timed out waiting for the condition\n`,
      },
    }),
  },
  {
    cause: 'api-server.slow',
    evidence: [
      serviceFixture('default/kubernetes', 443, 6443, { selector: undefined }),
      ...workloadFixtures('ops/cert-manager', {
        logs: klog(
          'leaderelection.go:332] error retrieving resource lock ops/cert-manager-controller: etcdserver: request timed out',
        ),
      }),
    ],
  },
  { cause: 'scheduler.stopped', evidence: staleLease('kube-scheduler') },
  { cause: 'controller-manager.stopped', evidence: staleLease('kube-controller-manager') },
];
