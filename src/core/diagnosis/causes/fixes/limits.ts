import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { quantityToNumber } from '../../../../shared/kubernetes/quantity.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { EditableQuota, toAmount } from '../../../actions/objects/limits.ts';
import { getQuotaUsagePerPod } from '../../../evidence/cluster/admission/quotas.ts';
import { parseQuotaShortages } from '../../../evidence/cluster/admission/rejection-messages.ts';
import {
  findAdmissionRejection,
  listRejectedWorkloads,
  type RejectedWorkload,
} from '../../../evidence/cluster/admission/rejections.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { toTarget } from '../../../evidence/finding.ts';
import type { FixContext, FixValues } from '../fix.ts';
import { findSubjectView, toSibling } from './objects.ts';

/** Formats an amount as the API server stores it, rounded up to whole millicores or mebibytes. */
export function formatStoredAmount(resource: string, amount: number): string {
  if (/(?:^|[./])(?:memory|(?:ephemeral-)?storage|hugepages-\w+)$/.test(resource))
    return formatInUnits(Math.ceil(amount / 2 ** 20), 1024, ['Mi', 'Gi', 'Ti']);
  return formatInUnits(Math.ceil(Number((amount * 1000).toFixed(3))), 1000, ['m', '', 'k']);
}

const formatInUnits = (count: number, base: number, [unit, ...larger]: string[]): string =>
  count % base === 0 && larger.length > 0 ? formatInUnits(count / base, base, larger) : `${count}${unit}`;

/** Returns the most additional quota that a workload needs at any point until all its pods run. */
function getPeakDemand({ view, rejection }: RejectedWorkload, resource: string): number {
  const reported = parseQuotaShortages(rejection.error.detail).find((shortage) => shortage.resource === resource);
  const getUsage = (pod: PodTemplate | undefined) => (pod ? quantityToNumber(getQuotaUsagePerPod(pod, resource)) : 0);
  // The rejection and real pods include injected sidecars and LimitRange defaults, which the template lacks.
  const perPod = reported ? toAmount(reported.requested) : getUsage(view.pods[0] ?? view.template);
  const desired = Number(view.object.status?.desiredNumberScheduled ?? view.object.spec.replicas ?? 1);
  const missing = Math.max(1, desired - view.pods.length);
  // A rollout has removed all but one old pod when it creates the last new one.
  const released = Math.max(0, Math.min(missing, view.olderPods.length) - 1) * getUsage(view.olderPods[0]);
  return Math.max(perPod, missing * perPod - released);
}

/** Raises each limit of a quota to its usage plus the demand, if that is higher. */
function raiseToFit(
  quota: EditableQuota,
  getDemand: (resource: string) => number,
  reason: string,
): FixValues | undefined {
  const raised = Object.entries(quota.spec.hard).flatMap(([resource, hard]) => {
    const demand = getDemand(resource);
    const needed = toAmount(quota.status?.used?.[resource]) + demand;
    return demand > 0 && needed > toAmount(hard) ? [[resource, formatStoredAmount(resource, needed)] as const] : [];
  });
  return raised.length === 0
    ? undefined
    : { target: toTarget(quota), params: { hard: Object.fromEntries(raised) }, source: 'calculation', reason };
}

/** Returns the most quota that one pod of any workload in the namespace uses. */
function getLargestPodUsage({ analysis, cluster }: Pick<FixContext, 'analysis' | 'cluster'>, resource: string): number {
  const workloads = listWorkloadSummaries(cluster, analysis.object.namespace).filter(({ hasReplicas }) => hasReplicas);
  return Math.max(0, ...workloads.map(({ template }) => quantityToNumber(getQuotaUsagePerPod(template, resource))));
}

/**
 * Raises a quota until the pods that it rejects fit.
 *
 * @param needsSurge - Also leaves room for a rollout. Otherwise the quota would block the next one.
 */
export function admitRejectedPods(context: FixContext, name: string, needsSurge: boolean): FixValues | undefined {
  const { analysis, cluster } = context;
  const quota = readObject(cluster, toSibling(analysis, 'ResourceQuota', name), EditableQuota);
  const job = analysis.object.kind.endsWith('Job') ? findSubjectView(context) : undefined;
  const jobRejection = job && findAdmissionRejection(cluster, job, ['quota-exceeded']);
  const rejected = [
    ...listRejectedWorkloads(cluster, analysis.object.namespace),
    ...(job && jobRejection ? [{ view: job, rejection: jobRejection }] : []),
  ].filter(({ rejection }) => rejection.error.name === name);
  if (quota === undefined) return undefined;
  const shortages = rejected.flatMap(({ rejection }) => parseQuotaShortages(rejection.error.detail));
  const used = { ...Object.fromEntries(shortages.map((item) => [item.resource, item.used])), ...quota.status?.used };
  const getDemand = (resource: string) => {
    const missing = rejected.reduce((sum, workload) => sum + getPeakDemand(workload, resource), 0);
    const surge = needsSurge ? getLargestPodUsage(context, resource) : 0;
    const ceiling = toAmount(quota.spec.hard[resource]) * context.guardrails.maxQuotaFactor;
    return toAmount(used[resource]) + missing + surge <= ceiling ? missing + surge : missing;
  };
  return raiseToFit(
    { ...quota, status: { used } },
    getDemand,
    `This is the current usage plus the missing pods of ${rejected.map(({ view }) => view.name).join(', ')}${needsSurge ? ', and one for rollouts if the guardrail allows' : ''}.`,
  );
}
