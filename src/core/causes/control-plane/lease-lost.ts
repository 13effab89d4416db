import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { getObjectEvents } from '../../model/cluster-state/events.ts';
import { parsePods } from '../../model/cluster-state/parse.ts';
import { createFinding, type Evidence, formatObjectRef, toTarget } from '../../model/finding.ts';
import { findRecentLogLines } from '../../model/logs/search.ts';
import { ageSeconds } from '../../model/pods/pod-state.ts';
import type { ClusterState } from '../../model/types.ts';
import { defineCause } from '../cause.ts';
import { controlPlaneComponents, isControlPlanePod } from './components.ts';

/** An occasional leader change is normal, for example during a node upgrade. */
const minOccurrences = 3;
const recentSeconds = 3600;
const leaseLostPattern = /leader ?election lost|failed to renew lease|leaderelection lost/i;

/** Returns evidence that a pod restarts repeatedly because it cannot renew its leader lease. */
export function findLeaseLoss(cluster: ClusterState, pod: Pod): Evidence | undefined {
  const restarts = Math.max(0, ...(pod.status?.containerStatuses ?? []).map((container) => container.restartCount));
  const match =
    restarts < minOccurrences ? undefined : findRecentLogLines(cluster, pod, ({ line }) => leaseLostPattern.test(line));
  return match === undefined
    ? undefined
    : { from: match.line.from, message: `${match.line.message} (${restarts} restarts of ${pod.metadata.name})` };
}

/** Detects frequent leader changes in a control plane component, usually caused by a slow API server. */
export const leaseLost = defineCause({
  id: 'control-plane.lease-lost',
  title: 'Control plane component repeatedly loses its leader lease',
  kinds: ['Pod', 'Lease'],
  requiredKinds: ['Pod', 'Lease', 'Event'],
  facts: {},
  recommendations: ['escalate'],
  detect(cluster, candidate) {
    const evidence = candidate.kind === 'Pod' ? detectFromPod(cluster, candidate) : detectFromLease(cluster, candidate);
    if (evidence.length === 0) return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 0.78,
      evidence: [
        ...evidence,
        { from: formatObjectRef(candidate), message: 'does no work until a new leader is elected' },
      ],
      facts: {},
      causedBy: listPossibleCauses(cluster, candidate),
      groupKey: 'lease',
      recommendations: [
        {
          id: 'escalate',
          message:
            'Check why the API server is slow: etcd, its disk, or the load on the control plane nodes. For a managed cluster, contact the provider',
        },
      ],
    });
  },
});

function detectFromPod(cluster: ClusterState, candidate: KubeObject): Evidence[] {
  const [pod] = isControlPlanePod(candidate, /^kube-/) ? parsePods([candidate]).valid : [];
  const line = pod === undefined ? undefined : findLeaseLoss(cluster, pod);
  return line === undefined ? [] : [line];
}

/** Counts LeaderElection events, which are also visible in managed clusters. */
function detectFromLease(cluster: ClusterState, candidate: KubeObject): Evidence[] {
  const { name, namespace } = candidate.metadata;
  if (namespace !== 'kube-system' || !controlPlaneComponents.some((component) => component.name === name)) return [];
  const result = getObjectEvents(cluster, candidate);
  const changes = (result.is === 'found' ? result.events : []).filter(
    ({ reason, last }) => reason === 'LeaderElection' && (ageSeconds(last, cluster.at) ?? 0) < recentSeconds,
  );
  const electionCount = changes.reduce((sum, { count }) => sum + count, 0);
  const last = changes.at(-1);
  // During a control plane upgrade, each node may become the leader once.
  const leaders = new Set(changes.map(({ message }) => message.replace(/_[^_]{0,100}$/, '')));
  return electionCount < minOccurrences || electionCount <= leaders.size || last === undefined
    ? []
    : [{ from: last.from, message: `${electionCount} leader elections in the past hour; ${last.message}` }];
}

/** Returns the etcd and API server pods and, for a Lease, the component's own pods. */
function listPossibleCauses(cluster: ClusterState, candidate: KubeObject): Target[] {
  const listResult = cluster.list('Pod', 'kube-system');
  const pods = listResult.is === 'found' ? parsePods(listResult.objects).valid : [];
  const componentPodName = candidate.kind === 'Lease' ? new RegExp(`^${candidate.metadata.name}-`) : /^$/;
  return pods
    .filter((pod) => isControlPlanePod(pod, /^(?:etcd|kube-apiserver)/) || isControlPlanePod(pod, componentPodName))
    .map((pod) => toTarget(pod));
}
