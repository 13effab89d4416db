import { expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { cluster, node } from '../../../../../support/builders/nodes.ts';
import { crashLoopStatus, log, pod } from '../../../../../support/builders/objects.ts';

const unhealthy = pod('web-node-1', {
  namespace: 'kube-system',
  owner: { kind: 'Node', name: 'node-1', controller: true },
  ready: false,
  statuses: [crashLoopStatus('app', 1, 'Error')],
});
const causes = (objects: readonly KubeObject[], reads: readonly RecordedQuery[]) =>
  diagnose(cluster([node('node-1'), ...objects], { reads }), {}).findings.map(
    ({ object, cause }) => `${object.name} ${cause.id}`,
  );

test('detects an invalid kubelet certificate from failed log requests', () => {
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
