import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findQuotaWithoutRoom } from '../../../evidence/cluster/admission/quotas.ts';
import { parseQuotaShortages } from '../../../evidence/cluster/admission/rejection-messages.ts';
import {
  findAdmissionRejection,
  findPodRejection,
  getDesiredPodCount,
  toRejectionEvidence,
} from '../../../evidence/cluster/admission/rejections.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import {
  createFinding,
  type Evidence,
  filterApplicable,
  type Recommendation,
  toTarget,
} from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { admitRejectedPods } from '../fixes/limits.ts';
import { restoreResources } from '../fixes/resources.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { named } from '../wording.ts';

/** Detects pods that are rejected because they would exceed a ResourceQuota. */
export const quotaExceeded = defineCause({
  id: 'workload.quota-exceeded',
  title: 'FailedCreate: ResourceQuota exceeded',
  summary: 'cannot create pods because a ResourceQuota is used up',
  describe: ({ quota, resources }) => ({
    title: named`ResourceQuota ${quota} is used up`,
    summary: named`cannot create pods because ResourceQuota ${quota} has too little left of ${resources}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  facts: { quota: z.string().nullable(), resources: z.array(z.string()) },
  recommendations: ['workload.scale', 'workload.set-resources', 'escalate', 'quota.set-limits'],
  detect: forWorkload((cluster, view) => {
    const exceeded = findExceededQuota(cluster, view);
    if (exceeded === undefined) return { is: 'healthy' };
    const { quota, resources, evidence, confidence } = exceeded;
    return createFinding({
      view,
      confidence,
      evidence,
      facts: { quota: quota ?? null, resources },
      recommendations: filterApplicable(view, recommend(view, exceeded)),
      ...(quota !== undefined && {
        causedBy: [toTarget({ kind: 'ResourceQuota', namespace: view.namespace, name: quota })],
        groupKey: `${view.namespace}/${quota}`,
      }),
    });
  }),
  faultyFields: ['resources'],
  fixes: [
    {
      action: 'workload.set-resources',
      derive: onWorkload((context) => restoreResources(context, context.facts.resources)),
    },
    {
      action: 'quota.set-limits',
      derive: (context) =>
        context.facts.quota === null ? undefined : admitRejectedPods(context, context.facts.quota, false),
    },
  ],
});

interface ExceededQuota {
  /** Undefined if the pods need a quota for their scope and none exists. */
  quota: string | undefined;
  resources: string[];
  evidence: Evidence[];
  confidence: Grade;
}

function findExceededQuota(cluster: ClusterState, view: WorkloadView): ExceededQuota | undefined {
  const rejection = findAdmissionRejection(cluster, view, ['quota-exceeded']);
  if (rejection !== undefined) {
    const resources = parseQuotaShortages(rejection.error.detail).map(({ resource }) => resource);
    return {
      quota: rejection.error.name,
      resources: resources.sort(),
      evidence: [toRejectionEvidence(rejection)],
      confidence: 'confirmed',
    };
  }
  const full = findPodRejection(cluster, view) ? undefined : findQuotaWithoutRoom(cluster, view);
  if (full === undefined) return undefined;
  const message = `has ${view.pods.length + view.olderPods.length} of ${getDesiredPodCount(view)} pods`;
  return {
    quota: full.name,
    resources: full.usage.map(({ resource }) => resource),
    evidence: [{ from: citeObject(view.object), message }, ...full.usage.map(({ evidence }) => evidence)],
    confidence: 'likely',
  };
}

function recommend({ namespace }: WorkloadView, { quota, resources }: ExceededQuota): Recommendation[] {
  if (quota === undefined)
    return [
      { id: 'quota.set-limits', message: 'Create a quota for the scope in the error, or change the priority class' },
    ];
  const list = resources.join(', ') || 'the limited resources';
  return [
    { id: 'workload.scale', message: `Scale down this or another workload in ${namespace ?? 'the namespace'}` },
    // Lowering requests helps with compute and storage quotas, but not with object counts.
    /cpu|memory|storage\b(?!\.)|requests\./.test(list)
      ? { id: 'workload.set-resources', message: `Reduce ${list} per pod if actual usage allows` }
      : { id: 'escalate', message: `Check which ${list} in the namespace can be deleted` },
    { id: 'quota.set-limits', message: `Raise ${list} in quota ${quota}` },
  ];
}
