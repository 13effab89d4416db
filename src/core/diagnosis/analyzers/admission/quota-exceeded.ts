import { formatQuotaShortage, parseQuotaShortages } from '../../model/admission/rejection-messages.ts';
import { analyzeRejection, toRejectionEvidence } from '../../model/admission/rejections.ts';
import { createFinding } from '../../model/finding.ts';
import type { Analyzer } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';

/** Detects pods that are rejected because they would exceed a ResourceQuota. */
export const quotaExceeded: Analyzer & { id: 'workload.quota-exceeded' } = {
  id: 'workload.quota-exceeded',
  title: 'FailedCreate: ResourceQuota exceeded',
  version: 1,
  failureModes: [50, 61, 111],
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  recommendations: ['workload.scale', 'workload.set-resources', 'escalate', 'quota.set-limits'],
  analyze: analyzeRejection(['quota-exceeded'], (cluster, view, rejection) => {
    const { name: quota, detail } = rejection.error;
    const shortages = parseQuotaShortages(detail);
    const resources = shortages.map((item) => item.resource).sort();
    const resourceList = resources.join(', ') || 'the limited resources';
    // Lowering requests helps with compute and storage quotas, but not with object counts.
    const isObjectCount =
      resources.length > 0 && !resources.some((item) => /cpu|memory|storage|^requests\./.test(item));
    return createFinding(quotaExceeded, cluster, {
      view,
      confidence: 0.94,
      evidence: [
        toRejectionEvidence(rejection),
        ...shortages.map((item) => ({
          from: `resourcequota/${view.namespace ?? ''}/${quota ?? ''}`,
          message: `quota exceeded for ${formatQuotaShortage(item)}`,
        })),
      ],
      facts: { quota: quota ?? null, resources },
      recommendations: [
        {
          id: 'workload.scale',
          message: `Scale down this or another workload in ${view.namespace ?? 'the namespace'}`,
        },
        ...(isObjectCount
          ? resources
              .filter((item) => !/^(?:count\/)?pods$/.test(item))
              .map((item) => ({
                id: 'escalate' as const,
                message: `Or check which ${item} in the namespace can be deleted`,
              }))
          : [
              {
                id: 'workload.set-resources' as const,
                message: `Reduce ${resourceList} per pod if actual usage allows`,
              },
            ]),
        {
          id: 'quota.set-limits',
          message:
            quota === undefined
              ? `Or create the quota that these pods require: it must ${detail}`
              : `Or raise ${resourceList} in quota ${quota}`,
        },
      ],
      causedBy:
        quota === undefined
          ? []
          : [
              {
                kind: 'ResourceQuota',
                name: quota,
                ...(view.namespace === undefined ? {} : { namespace: view.namespace }),
              },
            ],
    });
  }),
};
