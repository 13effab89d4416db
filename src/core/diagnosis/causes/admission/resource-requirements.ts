import * as z from 'zod';
import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { listKnown } from '../../../actions/edit.ts';
import { EditableLimitRange, toAmount } from '../../../actions/objects/limits.ts';
import { getAmount } from '../../../actions/workloads/resources.ts';
import { listAllContainers } from '../../../actions/workloads/workload.ts';
import {
  analyzeRejection,
  findAdmissionRejection,
  toRejectionEvidence,
} from '../../../evidence/cluster/admission/rejections.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { pickOnly } from '../fix.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { addMissingResources } from '../fixes/resources.ts';
import { getLimitRangeBound, getPeakUsage, maxAmount, resizeContainers, sortAmounts } from '../fixes/sizing.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { named } from '../wording.ts';

/** Matches the stable part of a violation, such as `maximum memory usage per Container is 512Mi`. */
const limitRangeViolation =
  /((?:minimum|maximum) \S{1,100} usage|\S{1,100} max limit to request ratio) per (Container|Pod|PersistentVolumeClaim) is ([\w.]{1,40})/gi;

/** Detects pods that are rejected by the namespace's LimitRange. */
export const outsideLimitRange = defineCause({
  id: 'workload.outside-limit-range',
  title: 'FailedCreate: requests or limits violate a LimitRange',
  summary: 'cannot create pods because its requests or limits break a LimitRange',
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  facts: { bounds: z.array(z.string()) },
  recommendations: ['workload.set-resources', 'quota.set-limits'],
  followUpQueries(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    const isRejected = result.is === 'found' && findAdmissionRejection(cluster, result.view, ['out-of-range']);
    return isRejected ? [{ verb: 'list', kind: 'LimitRange', namespace: candidate.metadata.namespace }] : [];
  },
  detect: analyzeRejection(['out-of-range'], (_, view, rejection) => {
    const bounds = [...rejection.error.detail.matchAll(limitRangeViolation)].map(
      ([, constraint = '', scope = '', value = '']) => `${constraint} per ${scope} ${value.replace(/\.$/, '')}`,
    );
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [toRejectionEvidence(rejection)],
      facts: { bounds: [...new Set(bounds.map((bound) => bound.toLowerCase()))].sort() },
      recommendations: [
        {
          id: 'workload.set-resources',
          message:
            bounds.length > 0
              ? `Set requests and limits within the LimitRange: ${bounds.join(', ')}`
              : "Set an explicit limit for each request: the namespace's default limit is lower than the request",
        },
        { id: 'quota.set-limits', message: 'Widen the LimitRange if it should not restrict this workload' },
      ],
    });
  }),
  fixes: [
    {
      action: 'workload.set-resources',
      derive: onWorkload((context) => {
        const view = findSubjectView(context);
        const rejection = view && findAdmissionRejection(context.cluster, view, ['out-of-range']);
        const getBound = (bound: 'min' | 'max', resource: string) =>
          getLimitRangeBound(context, bound, resource) ??
          parseQuantity(
            new RegExp(
              `${RegExp.escape(bound)}imum ${RegExp.escape(resource)} usage per Container is (\\w{1,20})`,
            ).exec(rejection?.error.detail ?? '')?.[1],
          );
        const maxMemory = getBound('max', 'memory');
        const needsMore = ({ name }: Container) =>
          maxMemory !== undefined && getPeakUsage(context, name, 'memory') > maxMemory;
        if (listAllContainers(context.template).some(needsMore)) return undefined;
        return resizeContainers(context, (container, field) => {
          const value = getAmount(container, field);
          if (value === undefined) return undefined;
          const [amount = value] = sortAmounts([
            maxAmount(value, getBound('min', field.resource)),
            getBound('max', field.resource),
          ]);
          return amount === value ? undefined : { amount, source: 'linked', basis: 'the bounds of the LimitRange' };
        });
      }),
    },
    {
      action: 'limit-range.set-bounds',
      derive: (context) => {
        const { analysis, facts, cluster } = context;
        const spec = findSubjectView(context)?.template.spec;
        const range = EditableLimitRange.safeParse(
          pickOnly(listKnown(cluster, 'LimitRange', analysis.object.namespace)),
        ).data;
        const bounds = range?.spec.limits.find(({ type }) => type === 'Container');
        if (!spec || !range || !bounds || facts.bounds.some((bound) => /ratio|per p/.test(bound))) return undefined;
        const lists = [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ resources }) => [
          resources?.requests,
          resources?.limits,
        ]);
        const min: Record<string, string> = {};
        const max: Record<string, string> = {};
        for (const [resource, value] of lists.flatMap((list) => Object.entries(list ?? {}))) {
          if (toAmount(value) < toAmount(min[resource] ?? bounds.min?.[resource] ?? value))
            min[resource] = String(value);
          if (toAmount(value) > toAmount(max[resource] ?? bounds.max?.[resource] ?? value))
            max[resource] = String(value);
        }
        if (Object.keys({ ...min, ...max }).length === 0) return undefined;
        return {
          target: toTarget(range),
          params: { min, max },
          source: 'calculation',
          reason: `These are the narrowest bounds that admit ${analysis.object.name} unchanged.`,
        };
      },
    },
  ],
});

const computeResource = /\b(?:(?:requests|limits)\.)?(?:cpu|memory|ephemeral-storage)\b/g;

/** Detects pods that are rejected because they omit a request or limit that a quota tracks. */
export const resourcesRequired = defineCause({
  id: 'workload.resources-required',
  title: 'FailedCreate: ResourceQuota requires requests or limits',
  summary: 'cannot create pods because a ResourceQuota requires requests or limits',
  describe: ({ quota, resources }) => ({
    title: named`ResourceQuota ${quota} requires ${resources}`,
    summary: named`cannot create pods because they do not set ${resources}, which ResourceQuota ${quota} requires`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  facts: { quota: z.string(), resources: z.array(z.string()) },
  recommendations: ['workload.set-resources', 'quota.set-limits'],
  detect: analyzeRejection(['resources-required'], (_, view, rejection) => {
    const { name: quota = '', detail } = rejection.error;
    const resources = [...new Set(detail.match(computeResource) ?? [])].sort();
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [toRejectionEvidence(rejection)],
      facts: { quota, resources },
      recommendations: [
        {
          id: 'workload.set-resources',
          message: `Set ${resources.join(', ') || 'requests and limits'} on every container, as required by quota ${quota}`,
        },
        { id: 'quota.set-limits', message: 'Add a LimitRange with defaults to the namespace' },
      ],
    });
  }),
  fixes: [
    {
      action: 'workload.set-resources',
      derive: onWorkload((context) => addMissingResources(context, context.facts.resources)),
    },
  ],
});
