import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { NetworkPolicy } from '../../../../contracts/kubernetes/network-policy.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { toTarget } from '../../finding.ts';
import type { ClusterState } from '../../types.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { parseNetworkPolicies } from './blocked-connections.ts';
import { allowsPort, type DestinationPort, getPolicyRules, isInIpBlock, isolatesPod } from './evaluate.ts';

/** Lists the NetworkPolicies that restrict a pod's egress. If there are none, all egress is allowed. */
export function listEgressPolicies(cluster: ClusterState, pod: Pod): readonly NetworkPolicy[] {
  const listResult = cluster.list('NetworkPolicy', pod.metadata.namespace);
  const policies = listResult.is === 'found' ? parseNetworkPolicies(listResult.objects).valid : [];
  return policies.filter((policy) => isolatesPod(policy, pod, 'egress'));
}

/** Returns a workload's egress policies as possible root causes of its connection errors. */
export const listEgressPolicyTargets = (cluster: ClusterState, { pods: [pod] }: WorkloadView): Target[] =>
  pod === undefined ? [] : listEgressPolicies(cluster, pod).map((policy) => toTarget(policy));

/**
 * Whether any policy allows egress to an address outside the pod network on one of the ports.
 *
 * @param ip - The destination. If undefined, every `ipBlock` is assumed to match.
 */
export const allowsExternalEgress = (
  policies: readonly NetworkPolicy[],
  ports: readonly DestinationPort[],
  ip: string | undefined,
): boolean =>
  policies.some((policy) =>
    getPolicyRules(policy, 'egress').some(
      (rule) =>
        ports.some((port) => allowsPort(rule, port)) &&
        (rule.peers.length === 0 || rule.peers.some(({ ipBlock }) => ipBlock && isInIpBlock(ip, ipBlock))),
    ),
  );
