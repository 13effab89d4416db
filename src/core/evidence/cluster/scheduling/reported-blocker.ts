import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { memoizeByLists } from '../../state/list-cache.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { getPodOwner } from '../nodes/node-pods.ts';
import { isActivePod } from '../pods/pod-state.ts';
import { getPvcsByName, listPvcReferences, type PvcBlocker } from '../storage/pvcs.ts';
import type { SchedulingBlocker } from './blockers.ts';
import { getPodConstraints } from './constraints.ts';
import { findHostPortConflict, listHostPorts } from './host-ports.ts';
import { getRequiredTerms } from './pod-affinity.ts';
import { getReportedTaint, type SchedulerReason, type SchedulerReasonType } from './scheduler-messages.ts';
import { isConditionTaint } from './taints.ts';

type Blocker = SchedulingBlocker | PvcBlocker;

/** Builds a blocker from a reason in the scheduler's message and the pod's own spec, without reading nodes. */
export function toReportedBlocker(cluster: ClusterState, pod: Pod, reason: SchedulerReason): Blocker {
  const { is, subject } = reason;
  const constraints = getPodConstraints(pod);
  switch (is) {
    case 'cordon':
      return { is: 'nodes-unavailable', nodes: [] };
    case 'taint': {
      const taint = getReportedTaint(reason);
      return taint && isConditionTaint(taint) ? { is: 'nodes-unavailable', nodes: [] } : { is, taint };
    }
    case 'node-affinity': {
      const hasAffinity = constraints?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
      return { is, unmet: { where: hasAffinity ? 'nodeAffinity' : 'nodeSelector', availableValues: [] } };
    }
    case 'resources':
      return { is: 'insufficient-resources', shortage: subject === undefined ? {} : { resource: subject } };
    case 'port': {
      const { kind, name } = getPodOwner(pod);
      // The other pods of a DaemonSet run on other nodes.
      const pods = listHostPortUsers(cluster, undefined).filter(
        (other) => kind !== 'DaemonSet' || getPodOwner(other).name !== name,
      );
      const conflict = findHostPortConflict(listHostPorts(pod), { pods });
      return { is, ...(conflict && { port: conflict.port, holder: conflict.pod }) };
    }
    case 'pod-affinity': {
      // Before Kubernetes 1.22, one message covers both affinity and anti-affinity.
      const isAmbiguous = !/pod affinity rules/.test(reason.message);
      return isAmbiguous && getRequiredTerms(constraints, 'podAffinity').length === 0
        ? { is: 'anti-affinity' }
        : { is };
    }
    case 'claim':
    case 'claim-missing':
      return toPvcBlocker(cluster, pod, reason);
    default:
      return { is };
  }
}

const listHostPortUsers = memoizeByLists((cluster, _: undefined) => {
  const listed = cluster.list('Pod', undefined);
  const pods = listed.is === 'found' ? parsePods(listed.objects).valid : [];
  return pods.filter((pod) => pod.spec.nodeName !== undefined && isActivePod(pod) && listHostPorts(pod).length > 0);
});

function toPvcBlocker(cluster: ClusterState, pod: Pod, { is, subject, message }: SchedulerReason): PvcBlocker {
  const pvcs = getPvcsByName(cluster, pod.metadata.namespace);
  const isBound = (claim: string) => pvcs.is === 'found' && pvcs.claims.get(claim)?.status?.phase === 'Bound';
  const reference = listPvcReferences(pod).find(({ claim }) => (subject ? claim === subject : !isBound(claim)));
  const missing = message.includes('being deleted') ? 'deleted' : 'absent';
  return {
    is: 'claim',
    ...(reference ?? { volume: 'unknown', claim: subject ?? 'unknown', ephemeral: false }),
    state: is === 'claim' ? 'unbound' : missing,
  };
}

/** Whether the scheduler's message contains the reason that the blocker would produce. */
export function isConfirmedBy(blocker: Blocker, reasons: readonly SchedulerReason[]): boolean {
  const expected: readonly string[] = reasonsByBlocker[blocker.is] ?? [blocker.is];
  return reasons.some(({ is }) => expected.includes(is));
}

const reasonsByBlocker: Partial<Record<Blocker['is'], readonly SchedulerReasonType[]>> = {
  'nodes-unavailable': ['cordon', 'taint'],
  'exceeds-allocatable': ['resources'],
  'insufficient-resources': ['resources'],
  // No volume can be bound if the matching ones are on other nodes.
  volume: ['volume', 'claim'],
  claim: ['claim', 'claim-missing'],
};
