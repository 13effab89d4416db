import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { findControllersForKey } from '../../../evidence/cluster/scheduling/key-controllers.ts';
import { isWorkloadDown } from '../../../evidence/cluster/workloads/operators.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/**
 * Finds unavailable injectors for a pod that requests a sidecar (for example with `vault.hashicorp.com/agent-inject`)
 * but has none. With `failurePolicy: Ignore`, the pod is admitted without the sidecar while the webhook is down.
 */
export function findUnavailableInjectors(cluster: ClusterState, { template }: WorkloadView, pod: Pod): Target[] {
  const countContainers = ({
    containers,
    initContainers = [],
  }: Pick<Pod['spec'], 'containers' | 'initContainers'>): number => containers.length + initContainers.length;
  if (countContainers(pod.spec) > countContainers(template.spec)) return [];
  return Object.entries(pod.metadata.annotations ?? {})
    .filter(([key, value]) => /inject/.test(key) && value !== 'false' && value !== 'disabled')
    .flatMap(([key]) => findControllersForKey(cluster, key, isWorkloadDown));
}
