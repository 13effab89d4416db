import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeQuery } from '../../../../views/diagnosis/provenance.ts';
import { listPodsOnNode } from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode } from '../../../evidence/cluster/nodes/node-view.ts';
import { buildLogQueries, isActivePod } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

/** Errors returned for a log request when the API server does not trust the kubelet. */
const certificateError =
  /x509: |tls: (?:failed to verify|internal error)|certificate (?:has expired|signed by unknown)/i;

/** A new node's certificate signing request may still be waiting for approval. */
const joiningSeconds = 300;

/**
 * Detects a kubelet serving certificate that the API server rejects. Pods keep running, but logs, exec, port-forward
 * and metrics fail. `kubectl cluster-info dump` writes the error in place of the log.
 */
export const kubeletCertificateInvalid = defineCause({
  id: 'node.kubelet-certificate-invalid',
  title: 'Kubelet certificate is expired or untrusted',
  summary: 'has a kubelet certificate that is expired or not trusted',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod'],
  facts: {},
  recommendations: ['secret.rotate', 'escalate'],
  detect: forNode((cluster, view) => {
    if ((view.age ?? joiningSeconds) < joiningSeconds) return { is: 'healthy' };
    const nodePods = listPodsOnNode(cluster, view.name);
    if (nodePods.is === 'unknown') return { is: 'healthy' };
    const [error] = nodePods.pods
      .filter((pod) => cluster.hasLogQuery(pod.metadata) && isActivePod(pod))
      .flatMap((pod) => findCertificateErrors(cluster, pod));
    if (error === undefined) return { is: 'healthy' };
    return createFinding({
      view: view.candidate,
      confidence: 'confirmed',
      evidence: [error],
      facts: {},
      recommendations: [
        {
          id: 'secret.rotate',
          message: `Renew the kubelet serving certificate on ${view.name}: approve its pending request (\`kubectl get csr\`), or restart the kubelet`,
        },
      ],
    });
  }),
});

function findCertificateErrors(cluster: ClusterState, pod: Pod): Evidence[] {
  return buildLogQueries(pod, true).flatMap((query) => {
    const log = cluster.logs(query);
    const text =
      log.is === 'unknown'
        ? log.reason
        : log.is === 'found' && log.text.startsWith('Request log error:')
          ? log.text
          : '';
    return certificateError.test(text.slice(0, 1000))
      ? [{ from: citeQuery({ verb: 'logs', ...query }), message: shortenAround(text, 300) }]
      : [];
  });
}
