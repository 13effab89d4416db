import { parseInstant } from '../../../../contracts/common/time.ts';
import { ResourceQuota } from '../../../../contracts/kubernetes/cluster.ts';
import { parseQuantity } from '../../../../contracts/kubernetes/quantity.ts';
import { formatQuotaShortage, parseQuotaShortages } from '../../model/admission/rejection-messages.ts';
import { listRejectedWorkloads, type RejectedWorkload } from '../../model/admission/rejections.ts';
import { createListParser } from '../../model/cluster-state/parse.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import type { Analyzer } from '../../model/types.ts';

const readQuotas = createListParser(ResourceQuota);

/**
 * Reports the quota as the cause if it is newer than the workload it blocks, is below current usage, or blocks several
 * workloads. Otherwise the rejection is attributed to the workload.
 */
export const quotaTooSmall: Analyzer & { id: 'quota.too-small' } = {
  id: 'quota.too-small',
  title: 'ResourceQuota is too small for the namespace',
  version: 1,
  failureModes: [61],
  kinds: ['ResourceQuota'],
  requiredKinds: ['Event'],
  recommendations: ['quota.set-limits', 'workload.scale'],
  analyze(cluster, candidate) {
    const quota = readQuotas([candidate]).valid[0];
    if (quota === undefined) return { is: 'healthy' };
    const rejected = listRejectedWorkloads(cluster, quota.metadata.namespace).filter(
      ({ rejection: { error } }) => error.is === 'quota-exceeded' && error.name === quota.metadata.name,
    );
    const [first] = rejected;
    if (first === undefined) return { is: 'healthy' };
    const reason = describeLoweredQuota(quota) ?? describeNewerQuota(quota, rejected) ?? describeSharedImpact(rejected);
    if (reason === undefined) return { is: 'healthy' };
    const shortages = parseQuotaShortages(first.rejection.error.detail);
    const resources = shortages.map((shortage) => shortage.resource).sort();
    return createFinding(quotaTooSmall, cluster, {
      view: quota,
      confidence: 0.92,
      evidence: [
        { from: formatObjectRef(quota), message: reason },
        ...rejected.slice(0, 3).map(({ view, rejection: { message } }) => ({
          from: `${view.kind.toLowerCase()}/${view.namespace ?? ''}/${view.name}`,
          message: `pod creation failed: ${message.slice(0, 300)}`,
        })),
      ],
      facts: { resources },
      recommendations: [
        {
          id: 'quota.set-limits',
          message: `Raise the exceeded quota limits: ${shortages.map(formatQuotaShortage).join('; ') || 'see its status'}`,
        },
        { id: 'workload.scale', message: 'Or run fewer pods in this namespace' },
      ],
    });
  },
};

/** Admission never lets usage exceed a quota, so this state means that the quota was lowered. */
function describeLoweredQuota({ status }: ResourceQuota): string | undefined {
  const hard = status?.hard ?? {};
  const exceeded = Object.entries(status?.used ?? {}).flatMap(([resource, used]) => {
    const [inUse, limit] = [parseQuantity(used), parseQuantity(hard[resource])];
    return inUse !== undefined && limit !== undefined && inUse > limit
      ? [`${resource} ${used} of ${hard[resource]}`]
      : [];
  });
  return exceeded.length === 0 ? undefined : `was lowered below current usage: ${exceeded.sort().join(', ')}`;
}

function describeNewerQuota(quota: ResourceQuota, rejected: readonly RejectedWorkload[]): string | undefined {
  const createdAt = parseInstant(quota.metadata.creationTimestamp);
  const olderWorkload = rejected.find(({ view }) => {
    const since = view.current?.createdAt ?? parseInstant(view.object.metadata.creationTimestamp);
    return createdAt !== undefined && since !== undefined && since < createdAt;
  });
  return olderWorkload === undefined
    ? undefined
    : `created at ${createdAt}, after the current revision of ${olderWorkload.view.name}`;
}

const describeSharedImpact = (rejected: readonly RejectedWorkload[]): string | undefined =>
  rejected.length < 2
    ? undefined
    : `blocks ${rejected.length} workloads: ${rejected
        .slice(0, 5)
        .map(({ view }) => view.name)
        .join(', ')}`;
