import { type Change, isOwnManager } from '../../../contracts/changes/change.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { findSubject } from '../../diagnosis/revalidate.ts';
import { findAwsView } from '../../evidence/aws/view.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { addAwsChanges } from '../../evidence/history/aws/evidence.ts';
import { getHistoryNamespace, listChanges } from '../../evidence/history/list-changes.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isSameObject } from '../executors/kubernetes/client.ts';
import type { CheckContext } from './context.ts';
import { inspect } from './readers/round.ts';

/** Whether the target or a watched workload was released after a time. A failure after that is another fault. */
export async function hasLaterRelease(
  context: CheckContext,
  { workloads }: Verification,
  at: Instant,
): Promise<boolean> {
  const { ports, proposal, now } = context;
  const { tenant, cluster, plan } = proposal;
  if (plan.verification.type === 'aws') {
    const state = await addAwsChanges(ports, await context.readAwsState(), { tenant, session: proposal.id });
    const changes = findAwsView(state, plan.target)?.changes ?? [];
    return changes.some((change) => change.at >= at && isRelease(change));
  }
  if (cluster === undefined) return false;
  const affected = workloads.filter(({ relation }) => relation === 'affected').map(({ object }) => object);
  for (const target of [plan.target, ...affected]) {
    if (await inspect(context, target, (state) => hasReleaseAfter(state, target, at))) return true;
    // Only the history shows the edit of a ConfigMap, or a return to the ReplicaSet of an earlier revision.
    const query = { tenant, cluster, namespace: getHistoryNamespace(target), from: at, to: now };
    const { changes } = await listChanges(ports.store, query);
    if (changes.some((change) => isSameObject(change.object, target) && isRelease(change))) return true;
  }
  return false;
}

/** An autoscaler's changes are no release. */
const isRelease = ({ by, diff }: Pick<Change, 'by' | 'diff'>): boolean =>
  !isOwnManager(by) && !diff?.every(({ path }) => ['replicas', 'desiredCount'].includes(String(path.at(-1))));

function hasReleaseAfter(cluster: ClusterState, target: Target, at: Instant): boolean {
  const subject = findSubject(cluster, target);
  const result = subject.is === 'found' ? getWorkloadView(cluster, subject.object) : undefined;
  return result?.is === 'found' && (result.view.current?.createdAt ?? at) > at;
}
