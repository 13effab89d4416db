import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { parsePods } from '../../model/cluster-state/parse.ts';
import { createFinding, type Evidence, toTarget } from '../../model/finding.ts';
import { findRecentLogLines } from '../../model/logs/search.ts';
import { listPodsWithLogs } from '../../model/logs/workload-signals.ts';
import { listWorkloadSummaries } from '../../model/network/services.ts';
import type { ClusterState } from '../../model/types.ts';
import { getWorkloadView } from '../../model/workloads/workload-view.ts';
import { defineCause } from '../cause.ts';
import { isControlPlanePod } from './components.ts';

/**
 * Errors from a slow or overloaded API server. "Too many requests, please try again later" is excluded because many web
 * servers return it too. Sources: kube-apiserver, etcd, client-go.
 */
const serverError =
  /etcdserver: (?:request timed out|too many requests|leader changed)|unable to return a response in the time allotted|request did not complete within|the server has received too many requests/i;
/** Client-side timeouts, which in a single client may have a local cause. Source: client-go. */
const clientTimeout =
  /resource lock\b.{0,200}(?:deadline exceeded|timed? ?out)|failed to renew lease\b.{0,200}timed out/i;
const minOccurrences = { serverError: 2, clientTimeout: 3 } as const;
const minClients = 2;

interface AffectedClient {
  workload: KubeObject;
  line: Evidence;
  /** The API server itself returned the error. */
  isServerError: boolean;
}

/** Detects a slow API server from the logs of its clients, which also works with a managed control plane. */
export const apiServerSlow = defineCause({
  id: 'api-server.slow',
  title: 'API server is slow',
  kinds: ['Pod', 'Service', 'Node'],
  requiredKinds: ['Service', 'Pod', 'Node'],
  facts: {},
  recommendations: ['escalate'],
  detect(cluster, candidate) {
    const clients = representsApiServer(cluster, candidate) ? findAffectedClients(cluster) : [];
    if (clients.length < minClients && !clients.some(({ isServerError }) => isServerError)) return { is: 'healthy' };
    const listResult = cluster.list('Pod', 'kube-system');
    const systemPods = listResult.is === 'found' ? parsePods(listResult.objects).valid : [];
    return createFinding({
      view: candidate,
      confidence: 0.65 + Math.min(0.2, 0.05 * clients.length),
      evidence: clients.slice(0, 4).map(({ line }) => line),
      facts: {},
      causedBy: systemPods.filter((pod) => isControlPlanePod(pod, /^etcd/)).map((pod) => toTarget(pod)),
      affects: clients.map(({ workload }) => toTarget(workload)),
      recommendations: [
        {
          id: 'escalate',
          message:
            'Check the load on the API server and etcd, starting with the busiest clients. For a managed cluster, contact the provider',
        },
      ],
    });
  },
});

/** The finding is attached to the API server pod, else the `kubernetes` Service, else the first control plane node. */
function representsApiServer(cluster: ClusterState, candidate: KubeObject): boolean {
  if (candidate.kind === 'Pod') return findApiServerPod(cluster)?.metadata.name === candidate.metadata.name;
  if (findApiServerPod(cluster) !== undefined) return false;
  const { name, namespace } = candidate.metadata;
  if (candidate.kind === 'Service') return namespace === 'default' && name === 'kubernetes';
  const service = cluster.get({ kind: 'Service', namespace: 'default', name: 'kubernetes' });
  const nodes = cluster.list('Node', undefined);
  if (service.is !== 'absent' || nodes.is === 'unknown') return false;
  const [first] = nodes.objects.filter(({ metadata }) => metadata.labels?.[controlPlaneLabel] !== undefined);
  return first?.metadata.name === name;
}
const controlPlaneLabel = 'node-role.kubernetes.io/control-plane';

function findApiServerPod(cluster: ClusterState): KubeObject | undefined {
  const listResult = cluster.list('Pod', 'kube-system');
  return listResult.is === 'found'
    ? listResult.objects.find((pod) => isControlPlanePod(pod, /^kube-apiserver/))
    : undefined;
}

const findAffectedClients = (cluster: ClusterState): AffectedClient[] =>
  listWorkloadSummaries(cluster, undefined).flatMap(({ object, hasReplicas }): AffectedClient[] => {
    const viewResult = hasReplicas ? getWorkloadView(cluster, object) : undefined;
    const pods = viewResult?.is === 'found' ? listPodsWithLogs(cluster, viewResult.view) : [];
    const clientPods = pods.filter((pod) => !isControlPlanePod(pod, /^/));
    for (const pattern of [serverError, clientTimeout]) {
      const matches = clientPods.flatMap(
        (pod) => findRecentLogLines(cluster, pod, ({ line }) => pattern.test(line)) ?? [],
      );
      const occurrences = matches.reduce((sum, { count }) => sum + count, 0);
      if (
        matches[0] !== undefined &&
        occurrences >= (pattern === serverError ? minOccurrences.serverError : minOccurrences.clientTimeout)
      )
        return [{ workload: object, line: matches[0].line, isServerError: pattern === serverError }];
    }
    return [];
  });
