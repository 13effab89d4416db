import { AnyKind } from '../../../contracts/kubernetes/core.ts';
import type { Precondition, Target } from '../../../contracts/remediation/plan.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { findTarget } from '../../actions/edit.ts';
import { isInEffect } from '../../evidence/changes/revert.ts';
import { findStages, hasFailingPods } from '../../evidence/cluster/workloads/stages.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { ChangeFacts } from '../causes/changes/suspect-change.ts';
import { showsNewFailure } from '../graph/cluster-condition.ts';

/** Checks that a change is still in effect, and that the workloads that it broke have not recovered without a fix. */
export function revalidateChange({ object: target, facts }: Precondition, cluster: ClusterState) {
  const { fields = [], isDeleted, failing = [] } = ChangeFacts.parse(facts);
  if (failing.length > 0 && failing.every((workload) => hasRecovered(cluster, workload)))
    return { is: 'gone', state: 'healthy', message: `${failing.map(formatResource).join(', ')} recovered` } as const;
  const kind = AnyKind.safeParse(target.kind).data;
  const found = kind && cluster.get({ kind, namespace: target.namespace, name: target.name });
  // The write itself tests each field, and a creation fails if the object exists.
  if (found === undefined || found.is === 'unknown') return { is: 'valid' } as const;
  const isUnchanged = isDeleted
    ? found.is === 'absent'
    : fields.every((field) => found.is === 'found' && isInEffect(found.object, field));
  if (isUnchanged) return { is: 'valid' } as const;
  return { is: 'changed', message: `${formatResource(target)} has changed again since the diagnosis` } as const;
}

/**
 * Whether a workload has only ready pods of its current revision.
 *
 * @param by - With `pods`, errors that they log do not count.
 */
export function hasRecovered(cluster: ClusterState, target: Target, by?: 'pods'): boolean {
  const found = findTarget({ cluster, target });
  const workload = 'object' in found ? findStages(cluster, found.object) : undefined;
  if (workload === undefined || (by ? hasFailingPods(workload) : showsNewFailure(cluster, workload))) return false;
  const { pods, unready, olderPods } = workload.view;
  return pods.length > 0 && unready.length + olderPods.length === 0;
}
