import * as z from 'zod';
import { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { Autoscaler, PodDisruptionBudget } from '../../../contracts/kubernetes/workloads.ts';
import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import { listAutoscalers } from '../../evidence/cluster/scaling/autoscalers.ts';
import type { Action } from '../action.ts';
import { defineObjectEdit, formatPairs, ObjectName, PositiveQuantity } from './define.ts';

const updateAutoscaler = defineObjectEdit({
  id: 'autoscaler.update',
  title: 'Update the autoscaler target or replica limit',
  risk: 'high',
  group: 'scaling',
  kinds: ['HorizontalPodAutoscaler'],
  reads: ['Deployment', 'StatefulSet'],
  schema: Autoscaler,
  params: z.strictObject({
    minReplicas: z.int().min(1).optional(),
    maxReplicas: z.int().min(1).optional(),
    kind: z.enum(['Deployment', 'StatefulSet']).default('Deployment'),
    workload: ObjectName.optional(),
  }),
  edit({ metadata, spec }, { minReplicas, maxReplicas, kind, workload }, { cluster }) {
    if (workload !== undefined) {
      const ref = { kind, namespace: metadata.namespace, name: workload };
      if (cluster.get(ref).is !== 'found') return { refused: `${kind} ${workload} does not exist` };
      if (listAutoscalers(cluster, ref).some((other) => other.metadata.name !== metadata.name))
        return { refused: `${kind} ${workload} already has an autoscaler` };
      spec.scaleTargetRef = { apiVersion: 'apps/v1', kind, name: workload };
    }
    if (maxReplicas !== undefined) spec.maxReplicas = maxReplicas;
    if (minReplicas !== undefined) spec.minReplicas = minReplicas;
    if ((spec.minReplicas ?? 1) > (spec.maxReplicas ?? Number.POSITIVE_INFINITY))
      return { refused: `the minimum of HPA ${metadata.name} would exceed its maximum of ${spec.maxReplicas}` };
    const scaled = `${spec.scaleTargetRef.kind} ${spec.scaleTargetRef.name}`;
    return {
      title:
        minReplicas === undefined
          ? `Let HPA ${metadata.name} scale ${scaled} up to ${spec.maxReplicas} replicas`
          : `Make HPA ${metadata.name} keep at least ${minReplicas} replicas of ${scaled}`,
      solution: `The autoscaler keeps between ${spec.minReplicas ?? 1} and ${spec.maxReplicas} replicas. Check that the nodes and dependencies can support that many.`,
    };
  },
});

const updateDisruptionBudget = defineObjectEdit({
  id: 'pdb.update',
  title: 'Let a PodDisruptionBudget allow one disruption',
  risk: 'high',
  group: 'scaling',
  kinds: ['PodDisruptionBudget'],
  schema: PodDisruptionBudget,
  params: z.strictObject({}),
  edit({ metadata, spec, status }) {
    const expected = status?.expectedPods ?? 0;
    if (expected === 0 || status?.disruptionsAllowed !== 0 || (status.currentHealthy ?? 0) < expected)
      return { refused: `PodDisruptionBudget ${metadata.name} already allows a disruption or protects unhealthy pods` };
    // Keep the field in use: applying the original manifest again would otherwise set both, which is invalid.
    const rule = spec.minAvailable === undefined ? { maxUnavailable: 1 } : { minAvailable: expected - 1 };
    Object.assign(spec, rule);
    return {
      title: `Set ${formatPairs(rule)} on PodDisruptionBudget ${metadata.name}`,
      solution:
        expected === 1
          ? 'The only pod can then be evicted, which causes downtime until it is rescheduled.'
          : `One of the ${expected} pods can then be evicted at a time.`,
    };
  },
});

const Amounts = z.record(z.string().max(317), PositiveQuantity);
const StoredAmounts = z.record(z.string(), z.union([z.string(), z.number()]));
/** The editable fields of a ResourceQuota, and its usage. */
export const EditableQuota = KubeObject.extend({
  spec: z.looseObject({ hard: StoredAmounts }),
  status: z.looseObject({ used: StoredAmounts.optional() }).optional(),
});
export type EditableQuota = z.infer<typeof EditableQuota>;

/** Converts a quantity to base units. A missing or invalid quantity is zero. */
export const toAmount = (value: unknown): number => quantityToNumber(parseQuantity(value) ?? 0n);

const retryNote = 'Controllers retry rejected pods with a backoff of up to 17 minutes.';

const raiseQuota = defineObjectEdit({
  id: 'quota.set-limits',
  title: 'Raise a ResourceQuota',
  risk: 'high',
  group: 'quotas',
  kinds: ['ResourceQuota'],
  schema: EditableQuota,
  params: z.strictObject({ hard: Amounts }),
  edit({ metadata, spec, status }, { hard }, { guardrails }) {
    for (const [resource, value] of Object.entries(hard)) {
      const current = spec.hard[resource];
      if (current === undefined || toAmount(value) <= toAmount(current))
        return { refused: `${value} does not raise ${resource} of ResourceQuota ${metadata.name}` };
      if (toAmount(value) > Math.max(toAmount(current), toAmount(status?.used?.[resource])) * guardrails.maxQuotaFactor)
        return {
          refused: `raising ${resource} from ${current} to ${value} exceeds the guardrail maxQuotaFactor (${guardrails.maxQuotaFactor})`,
        };
      spec.hard[resource] = value;
    }
    return {
      title: `Raise ResourceQuota ${metadata.name} to ${formatPairs(hard)}`,
      solution: `Any workload in the namespace can use the added quota. ${retryNote}`,
    };
  },
});

/** The editable fields of a LimitRange. */
export const EditableLimitRange = KubeObject.extend({
  spec: z.looseObject({
    limits: z.array(z.looseObject({ type: z.string(), min: StoredAmounts.optional(), max: StoredAmounts.optional() })),
  }),
});

const widenLimitRange = defineObjectEdit({
  id: 'limit-range.set-bounds',
  title: 'Widen the container bounds of a LimitRange',
  risk: 'high',
  group: 'quotas',
  kinds: ['LimitRange'],
  schema: EditableLimitRange,
  params: z.strictObject({ min: Amounts, max: Amounts }),
  edit({ metadata, spec }, { min, max }, { guardrails }) {
    const bounds = spec.limits.find(({ type }) => type === 'Container');
    if (bounds === undefined) return { refused: `LimitRange ${metadata.name} has no container bounds` };
    for (const [resource, value] of Object.entries(max))
      if (toAmount(value) > toAmount(bounds.max?.[resource]) * guardrails.maxQuotaFactor)
        return {
          refused: `raising the maximum ${resource} to ${value} exceeds the guardrail maxQuotaFactor (${guardrails.maxQuotaFactor})`,
        };
    Object.assign(bounds.min ?? {}, min);
    Object.assign(bounds.max ?? {}, max);
    return {
      title: `Widen LimitRange ${metadata.name} to admit ${formatPairs({ ...min, ...max })}`,
      solution: `The new bounds apply to every container in the namespace. ${retryNote}`,
    };
  },
});

/** The actions on objects that limit scaling, disruption and resource use. */
export const limitActions: readonly Action[] = [updateAutoscaler, updateDisruptionBudget, raiseQuota, widenLimitRange];
