import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { quantityToNumber } from '../../../../contracts/kubernetes/quantity.ts';
import { Autoscaler } from '../../../../contracts/kubernetes/workloads.ts';
import type { Derivation, DerivationContext } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { readObject } from '../../../actions/objects/define.ts';
import { EditableLimitRange, EditableQuota, toAmount } from '../../../actions/objects/limits.ts';
import { getQuotaUsagePerPod } from '../../../model/admission/quotas.ts';
import { parseQuotaShortages } from '../../../model/admission/rejection-messages.ts';
import {
  findAdmissionRejection,
  listRejectedWorkloads,
  type RejectedWorkload,
} from '../../../model/admission/rejections.ts';
import { asRecord } from '../../../model/cluster-state/parse.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { toTarget } from '../../../model/finding.ts';
import { listWorkloadSummaries } from '../../../model/network/services.ts';
import { listAutoscalers } from '../../../model/scaling/autoscalers.ts';
import { askInteger, askText, defineFix, type Fix, findSubjectView, pickOnly, toSibling } from './define.ts';

/** Lists the values of an HPA's metric targets or statuses, keyed by metric and field. */
function listMetricValues(metrics: unknown, side: 'target' | 'current'): [string, number][] {
  return (Array.isArray(metrics) ? metrics : [])
    .flatMap((metric) => Object.values(asRecord(metric)).map(asRecord))
    .flatMap((source) =>
      Object.entries(asRecord(source[side])).map(([field, value]): [string, number] => [
        `${source.name ?? asRecord(source.metric).name}/${source.container}/${field}`,
        toAmount(value),
      ]),
    );
}

/** Returns the highest ratio of a metric to its target, by which the HPA multiplies the replica count. */
function getLoadRatio({ spec, status }: Autoscaler): number {
  const current = new Map(listMetricValues(status?.currentMetrics, 'current'));
  const targets = listMetricValues(spec.metrics, 'target').filter(([, target]) => target > 0);
  return Math.max(0, ...targets.map(([key, target]) => (current.get(key) ?? 0) / target));
}

const raiseMaxReplicas = defineFix(['autoscaler.at-maximum'], 'autoscaler.update', ({ analysis, cluster }) => {
  const autoscaler = readObject(cluster, analysis.object, Autoscaler);
  if (autoscaler === undefined) return undefined;
  const current = Number(analysis.facts.maxReplicas);
  const ratio = getLoadRatio(autoscaler);
  if (ratio <= 1)
    return {
      params: {},
      inputs: [askInteger('maxReplicas', `The new maximum, above ${current}`)],
      reason: 'The HPA status does not show how many replicas the load needs.',
    };
  const needed = Math.ceil(current * ratio);
  return {
    params: { maxReplicas: needed + 1 },
    reason: `The load is ${ratio.toFixed(1)} times the target, which needs ${needed} replicas. One more leaves headroom.`,
  };
});

const correctScaleTarget = defineFix(['autoscaler.target-missing'], 'autoscaler.update', ({ analysis, cluster }) => {
  const { namespace, name: ownName } = analysis.object;
  const [oldKind = '', missing = ''] = String(analysis.facts.target).split('/');
  if (!/^(?:deployment|statefulset|replicaset)s?$/i.test(oldKind)) return undefined;
  const unscaled = (['Deployment', 'StatefulSet'] as const)
    .flatMap((kind) => listKnown(cluster, kind, namespace).map(({ metadata: { name } }) => ({ kind, namespace, name })))
    .filter((workload) => listAutoscalers(cluster, workload).every(({ metadata }) => metadata.name === ownName));
  if (unscaled.length === 0) return undefined;
  const names = [
    missing,
    findSimilarName(
      missing,
      unscaled.map(({ name }) => name),
    ),
    ownName.replace(/-(?:hpa|autoscaler)$/, ''),
  ];
  const [match] = names.flatMap((name) => pickOnly(unscaled.filter((workload) => workload.name === name)) ?? []);
  if (match !== undefined)
    return {
      params: { kind: match.kind, workload: match.name },
      reason: `${match.name} has no other autoscaler and matches the name of the HPA or its target.`,
    };
  const kind = oldKind === 'StatefulSet' ? oldKind : 'Deployment';
  return {
    params: { kind },
    inputs: [askText('workload', `The ${kind} to scale`)],
    reason: 'No workload has a similar name.',
  };
});

const allowDisruption = defineFix(['pdb.blocks-drain'], 'pdb.update', ({ analysis }) => ({
  params: {},
  reason: `All pods are healthy, but ${analysis.facts.rule} allows no eviction.`,
}));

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

function raiseToFit(quota: EditableQuota, getDemand: (resource: string) => number, reason: string): Fix | undefined {
  const raised = Object.entries(quota.spec.hard).flatMap(([resource, hard]) => {
    const demand = getDemand(resource);
    const needed = toAmount(quota.status?.used?.[resource]) + demand;
    return demand > 0 && needed > toAmount(hard) ? [[resource, formatStoredAmount(resource, needed)] as const] : [];
  });
  return raised.length === 0
    ? undefined
    : { target: toTarget(quota), params: { hard: Object.fromEntries(raised) }, reason };
}

function getLargestPodUsage(
  { analysis, cluster }: Pick<DerivationContext, 'analysis' | 'cluster'>,
  resource: string,
): number {
  const workloads = listWorkloadSummaries(cluster, analysis.object.namespace).filter(({ hasReplicas }) => hasReplicas);
  return Math.max(0, ...workloads.map(({ template }) => quantityToNumber(getQuotaUsagePerPod(template, resource))));
}

const admitRejectedPods = defineFix(['quota.too-small', 'workload.quota-exceeded'], 'quota.set-limits', (context) => {
  const { analysis, cluster } = context;
  const name = String(analysis.facts.quota ?? analysis.object.name);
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
  // Raised only to fit, a quota that is too small would next be reported as nearly full.
  const needsSurge = analysis.cause.id === 'quota.too-small';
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
});

const leaveRolloutRoom = defineFix(['quota.nearly-full'], 'quota.set-limits', ({ analysis, cluster }) => {
  const quota = readObject(cluster, analysis.object, EditableQuota);
  const getDemand = (resource: string) => getLargestPodUsage({ analysis, cluster }, resource);
  return quota && raiseToFit(quota, getDemand, 'This leaves room for one more pod of the largest workload.');
});

const widenBounds = defineFix(['workload.outside-limit-range'], 'limit-range.set-bounds', (context) => {
  const { analysis, cluster } = context;
  const spec = findSubjectView(context)?.template.spec;
  const range = EditableLimitRange.safeParse(
    pickOnly(listKnown(cluster, 'LimitRange', analysis.object.namespace)),
  ).data;
  const bounds = range?.spec.limits.find(({ type }) => type === 'Container');
  if (!spec || !range || !bounds || /ratio|per p/.test(String(analysis.facts.bounds))) return undefined;
  const lists = [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ resources }) => [
    resources?.requests,
    resources?.limits,
  ]);
  const min: Record<string, string> = {};
  const max: Record<string, string> = {};
  for (const [resource, value] of lists.flatMap((list) => Object.entries(list ?? {}))) {
    if (toAmount(value) < toAmount(min[resource] ?? bounds.min?.[resource] ?? value)) min[resource] = String(value);
    if (toAmount(value) > toAmount(max[resource] ?? bounds.max?.[resource] ?? value)) max[resource] = String(value);
  }
  if (Object.keys({ ...min, ...max }).length === 0) return undefined;
  return {
    target: toTarget(range),
    params: { min, max },
    reason: `These are the narrowest bounds that admit ${analysis.object.name} unchanged.`,
  };
});

/** Derives new limits from observed demand. */
export const limitDerivations: readonly Derivation[] = [
  raiseMaxReplicas,
  correctScaleTarget,
  allowDisruption,
  admitRejectedPods,
  leaveRolloutRoom,
  widenBounds,
];
