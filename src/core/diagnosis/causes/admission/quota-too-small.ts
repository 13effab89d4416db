import * as z from 'zod';
import { parseInstant } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getQuotaUsagePerPod, listQuotaUsage } from '../../../evidence/cluster/admission/quotas.ts';
import { formatQuotaShortage, parseQuotaShortages } from '../../../evidence/cluster/admission/rejection-messages.ts';
import { listRejectedWorkloads, type RejectedWorkload } from '../../../evidence/cluster/admission/rejections.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { findRecentFieldChange } from '../../../evidence/state/recent-changes.ts';
import { defineCause } from '../cause.ts';
import { admitRejectedPods } from '../fixes/limits.ts';
import { named } from '../wording.ts';

/**
 * Reports the quota as the cause if it is newer than the workload it blocks, is below current usage, or blocks several
 * workloads. Otherwise the rejection is attributed to the workload.
 */
export const quotaTooSmall = defineCause({
  id: 'quota.too-small',
  title: 'ResourceQuota is too small for the namespace',
  summary: 'is too small for the workloads in its namespace',
  describe: ({ resources }) => ({
    summary: named`allows too little of ${resources} for the workloads in its namespace`,
  }),
  kinds: ['ResourceQuota'],
  requiredKinds: ['Event'],
  facts: { resources: z.array(z.string()) },
  recommendations: ['quota.set-limits', 'workload.scale'],
  detect(cluster, quota) {
    const rejected = listRejectedWorkloads(cluster, quota.metadata.namespace).filter(
      ({ rejection: { error } }) => error.is === 'quota-exceeded' && error.name === quota.metadata.name,
    );
    const [first] = rejected;
    if (first === undefined) return { is: 'healthy' };
    const reason =
      describeOverusedQuota(quota) ??
      findRecentFieldChange(cluster, quota, 'spec.hard')?.message ??
      describeNewerQuota(quota, rejected) ??
      describeSharedImpact(rejected);
    if (reason === undefined) return { is: 'healthy' };
    const shortages = parseQuotaShortages(first.rejection.error.detail);
    const resources = shortages.map((shortage) => shortage.resource).sort();
    return createFinding({
      view: quota,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(quota), message: reason },
        ...rejected.slice(0, 3).map(({ view, rejection: { message } }) => ({
          from: citeObject(view),
          message: `pod creation failed: ${shortenAround(message, 300)}`,
        })),
      ],
      facts: { resources },
      recommendations: [
        {
          id: 'quota.set-limits',
          message: `Raise the exceeded quota limits: ${shortages.map(formatQuotaShortage).join('; ') || 'see its status'}`,
        },
        { id: 'workload.scale', message: 'Run fewer pods in this namespace' },
      ],
    });
  },
  fixes: [
    { action: 'quota.set-limits', derive: (context) => admitRejectedPods(context, context.analysis.object.name, true) },
  ],
});

/** Admission never lets usage exceed a quota, so this state means that the quota was lowered. */
function describeOverusedQuota(quota: KubeObject): string | undefined {
  const exceeded = listQuotaUsage(quota).filter(({ remaining }) => remaining < 0n);
  if (exceeded.length === 0) return undefined;
  return `is below current usage (${exceeded.map(({ evidence }) => evidence.message).join(', ')})`;
}

/** Finds a revision from before the quota that needed as much. A restart creates a revision but changes no requests. */
function describeNewerQuota(quota: KubeObject, rejected: readonly RejectedWorkload[]): string | undefined {
  const createdAt = parseInstant(quota.metadata.creationTimestamp);
  const older = rejected.find(({ view, rejection }) => {
    const [previous] = view.earlier;
    const isUnchanged =
      previous !== undefined &&
      parseQuotaShortages(rejection.error.detail).every(
        ({ resource }) =>
          getQuotaUsagePerPod(view.template, resource) <= getQuotaUsagePerPod(previous.template, resource),
      );
    const since =
      (isUnchanged ? previous : view.current)?.createdAt ?? parseInstant(view.object.metadata.creationTimestamp);
    return createdAt !== undefined && since !== undefined && since < createdAt;
  });
  return older && `created at ${createdAt}, after ${older.view.name} was deployed with its current requests`;
}

const describeSharedImpact = (rejected: readonly RejectedWorkload[]): string | undefined =>
  rejected.length < 2
    ? undefined
    : `blocks ${rejected.length} workloads: ${rejected
        .slice(0, 5)
        .map(({ view }) => view.name)
        .join(', ')}`;
