// The pods that are not replaced, because a node that is down cannot finish their deletion.

import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { blocksReplacement, listStuckPods } from '../../../evidence/cluster/nodes/node-pods.ts';
import { describeTermination } from '../../../evidence/cluster/pods/terminating.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';

const maxQuotedPods = 3;

const listBlockedPods = (cluster: ClusterState, node: string) => listStuckPods(cluster, node).filter(blocksReplacement);

/** Says for how long each of a node's pods has kept its replacement from running. */
export const describeBlockedPods = (cluster: ClusterState, node: string): Evidence[] =>
  listBlockedPods(cluster, node)
    .slice(0, maxQuotedPods)
    .map((pod) => ({
      from: citeObject(pod),
      message: `${describeTermination(pod, cluster.at)}, and no replacement can run until it is deleted`,
    }));

/** Says what ends the wait of those pods, if the node stays down. */
export function adviseOnBlockedPods(cluster: ClusterState, node: string): string | undefined {
  const [first, ...others] = listBlockedPods(cluster, node);
  if (first === undefined) return undefined;
  const pods = `pod ${first.metadata.name}${others.length > 0 ? ` and ${others.length} more` : ''}`;
  return `If the node stays down, terminate its instance, or make sure that the host is off and delete ${pods} by force. A drain does not help`;
}
