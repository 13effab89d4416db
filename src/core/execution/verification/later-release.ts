import type { Instant } from '../../../contracts/common/time.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { findSubject } from '../../diagnosis/revalidate.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { CheckContext } from './context.ts';
import { inspect } from './readers/round.ts';

/** Whether the target or a watched workload was released after a time. A failure after that is another fault. */
export async function hasLaterRelease(
  context: CheckContext,
  { workloads }: Verification,
  at: Instant,
): Promise<boolean> {
  if (context.proposal.cluster === undefined || context.proposal.plan.verification.type === 'aws') return false;
  const affected = workloads.filter(({ relation }) => relation === 'affected').map(({ object }) => object);
  for (const object of [context.proposal.plan.target, ...affected])
    if (await inspect(context, object, (cluster) => hasReleaseAfter(cluster, object, at))) return true;
  return false;
}

function hasReleaseAfter(cluster: ClusterState, target: Target, at: Instant): boolean {
  const subject = findSubject(cluster, target);
  const result = subject.is === 'found' ? getWorkloadView(cluster, subject.object) : undefined;
  return result?.is === 'found' && (result.view.current?.createdAt ?? at) > at;
}
