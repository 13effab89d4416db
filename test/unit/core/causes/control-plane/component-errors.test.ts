import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { cluster, node } from '../../../../support/builders/nodes.ts';
import { crashLoopStatus, log, pod, running } from '../../../../support/builders/objects.ts';

const component = (name: string, unhealthy = true): KubeObject => {
  const staticPod = pod(name, {
    namespace: 'kube-system',
    owner: { kind: 'Node', name: 'node-1', controller: true },
    ready: !unhealthy,
    statuses: [unhealthy ? crashLoopStatus('app', 1, 'Error') : running('app')],
  });
  return staticPod;
};
const causes = (objects: readonly KubeObject[], reads: readonly RecordedQuery[]) =>
  diagnose(cluster([node('node-1'), ...objects], { reads }), {}).findings.map(
    ({ object, cause }) => `${object.name} ${cause.id}`,
  );

const etcd = component('etcd-node-1');
const server = component('kube-apiserver-node-1');

test.each<[string, KubeObject, string, string]>([
  ['etcd is full', etcd, '{"level":"warn","msg":"alarm raised","alarm":"NOSPACE"}', 'etcd.out-of-space'],
  [
    'the API server logs that etcd is full',
    server,
    'E0101 rpc error: code = ResourceExhausted desc = etcdserver: mvcc: database space exceeded',
    'etcd.out-of-space',
  ],
  [
    'etcd has no leader',
    etcd,
    '{"level":"info","msg":"8e9e05c52164694d is starting a new election at term 12"}',
    'etcd.no-leader',
  ],
  [
    'a certificate expired',
    server,
    'E0101 authentication.go:73] x509: certificate has expired or is not yet valid',
    'control-plane.certificate-expired',
  ],
  [
    'etcd is unreachable',
    server,
    'W0101 grpc: addrConn.createTransport failed to connect to {Addr: "127.0.0.1:2379"}. Err: dial tcp 127.0.0.1:2379: connect: connection refused',
    'api-server.etcd-unreachable',
  ],
])('%s', (_, unhealthy, text, cause) => {
  expect(causes([unhealthy], [log(unhealthy, text)])).toContain(`${unhealthy.metadata.name} ${cause}`);
});

test('healthy: the same message in a ready pod or an unrelated pod', () => {
  const healthy = component('etcd-node-1', false);
  expect(causes([healthy], [log(healthy, 'alarm:NOSPACE')])).toEqual([]);
  const other = component('web-node-1');
  expect(causes([other], [log(other, 'alarm:NOSPACE')]).join()).not.toContain('etcd');
});

test('detects an invalid kubelet certificate from failed log requests', () => {
  const unhealthy = component('web-node-1');
  const tlsError =
    'unavailable: Get "https://10.0.0.4:10250/containerLogs/x": tls: failed to verify certificate: x509: certificate has expired';
  const query = log(unhealthy, '').query;
  expect(causes([unhealthy], [{ query, result: { is: 'unknown', reason: tlsError } }])).toContain(
    'node-1 node.kubelet-certificate-invalid',
  );
  expect(causes([unhealthy], [log(unhealthy, `Request log error: ${tlsError}`)])).toContain(
    'node-1 node.kubelet-certificate-invalid',
  );
  expect(causes([unhealthy], [log(unhealthy, 'x509: certificate has expired')]).join()).not.toContain(
    'node.kubelet-certificate-invalid',
  );
});
