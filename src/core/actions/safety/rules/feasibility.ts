// Templates whose pods would not be admitted or scheduled. A dry run sees only one pod, and no scheduler.

import type { FieldDiff } from '../../../../contracts/changes/change.ts';
import type { Deployment, Pod } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { joinPath, listValueChanges } from '../../../evidence/changes/fields.ts';
import { getQuotaUsagePerPod, listQuotaUsage } from '../../../evidence/cluster/admission/quotas.ts';
import { getPodConstraints } from '../../../evidence/cluster/scheduling/constraints.ts';
import { type FilterFailure, filterNodes } from '../../../evidence/cluster/scheduling/filters.ts';
import { getPodRequests, listNodeInfos } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { runsOnVirtualNodes } from '../../../evidence/cluster/scheduling/placement.ts';
import { diffTemplates, isOneOf } from '../../../evidence/cluster/workloads/template-diff.ts';
import { toObjectKey } from '../../../evidence/format.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { listKnown } from '../../edit.ts';
import { listItems } from '../../workloads/workload.ts';
import type { PlanEffect, WorkloadChange } from '../effect.ts';
import { adviseAgainst, noteLimit, refuse, type SafetyRule, warn } from '../rule.ts';

/** Lists the objects of a kind in a workload's namespace, as they are after the plan. */
const listAfter = (effect: PlanEffect, kind: 'LimitRange' | 'ResourceQuota', { before }: WorkloadChange) =>
  listKnown(effect.cluster, kind, before.metadata.namespace).map(
    (object) => effect.objects.find((change) => change.before === object)?.after ?? object,
  );

const limitRange: SafetyRule = {
  id: 'limit-range',
  check: (effect) =>
    effect.workloads.flatMap((change) => {
      const values = change.containers.flatMap(({ before, after }) =>
        listValueChanges(before.resources, after.resources).map((value) => ({ ...value, container: after.name })),
      );
      return listAfter(effect, 'LimitRange', change).flatMap(({ metadata, spec }) =>
        listItems(asRecord(spec).limits)
          .filter(({ type }) => type === 'Container')
          .flatMap(({ min, max }) =>
            values.flatMap(({ path, after, container }) => {
              const resource = joinPath(path.slice(1));
              const [amount, low, high] = [after, asRecord(min)[resource], asRecord(max)[resource]].map(parseQuantity);
              if (amount === undefined || (amount >= (low ?? amount) && amount <= (high ?? amount))) return [];
              return refuse(
                `LimitRange ${metadata.name} does not allow ${after} for ${joinPath(path)} of container ${container}`,
              );
            }),
          ),
      );
    }),
};

const quota: SafetyRule = {
  id: 'quota',
  check: (effect) =>
    effect.workloads.flatMap((change) =>
      listAfter(effect, 'ResourceQuota', change).flatMap((object) => {
        const { scopes, scopeSelector, hard } = asRecord(object.spec);
        if (scopes || scopeSelector) return [];
        return listQuotaUsage(object).flatMap((usage) => {
          const { resource } = usage;
          const getTotal = ({ spec }: Deployment) =>
            getQuotaUsagePerPod(spec.template, resource) * BigInt(spec.replicas ?? Math.max(1, change.pods.length));
          const own = change.pods.reduce((sum, pod) => sum + getQuotaUsagePerPod(pod, resource), 0n);
          const room = usage.remaining + own + (parseQuantity(asRecord(hard)[resource]) ?? usage.hard) - usage.hard;
          const needed = getTotal(change.after);
          const usedNow = getTotal(change.before);
          // A lower request that still does not fit cannot end the fault. Pods that run already may exceed a new quota.
          if (needed <= room || needed === usedNow || (needed < usedNow && needed <= own)) return [];
          // For a workload that is stopped, some of the pods are better than none.
          const fitsOne = getQuotaUsagePerPod(change.after.spec.template, resource) <= room;
          return (fitsOne && usedNow === 0n ? warn : refuse)(
            `ResourceQuota ${object.metadata.name} has too little ${resource} left for the pods of ${change.name} after the change: raise it first`,
          );
        });
      }),
    ),
};

const placementFields = ['resources', 'nodeSelector', 'affinity', 'tolerations', 'topologySpreadConstraints'];

/** A node's pods come and go, but its labels, taints and size stay. */
const isPermanent = (failure: FilterFailure): boolean =>
  failure.is === 'resources'
    ? failure.shortages.some(({ requested, allocatable }) => requested > allocatable)
    : ['node-affinity', 'taint', 'cordon', 'volume'].includes(failure.is);

/** Returns a new pod of a workload, and the nodes once its own pods are gone. They are undefined if they were not read. */
export function preparePlacement(cluster: ClusterState, { pods, after: { metadata, spec } }: WorkloadChange) {
  const { template } = spec;
  const name = `${metadata.name}-0`;
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...template.metadata, namespace: metadata.namespace, name },
    spec: template.spec,
  };
  const own = new Set(pods.map(toObjectKey));
  const nodes = listNodeInfos(cluster)?.map((info) => ({
    ...info,
    pods: info.pods?.filter((other) => !own.has(toObjectKey(other))),
  }));
  return { pod, nodes };
}

/** Says whether a node accepts a new pod. */
function findRoom(cluster: ClusterState, change: WorkloadChange) {
  const { pod, nodes } = preparePlacement(cluster, change);
  const constraints = getPodConstraints(pod);
  if (nodes === undefined || constraints === undefined || runsOnVirtualNodes(change.pods, nodes)) return 'unknown';
  const results = filterNodes(cluster, pod, constraints, nodes);
  if (results.some(({ failures }) => failures.length === 0)) return 'now';
  return results.some(({ failures }) => !failures.some(isPermanent)) ? 'later' : 'never';
}

/** Whether the new pods request more of anything. The scheduler ignores limits. */
export function hasLargerRequests({ before, after }: WorkloadChange): boolean {
  const earlier = getPodRequests(before.spec.template);
  return [...getPodRequests(after.spec.template)].some(([resource, amount]) => amount > (earlier.get(resource) ?? 0n));
}

/** A pod with the same constraints, whose requests have not grown, fits wherever the old one did. */
const needsOtherRoom = (change: WorkloadChange, fields: readonly FieldDiff[]): boolean =>
  fields.some((field) => isOneOf(field, placementFields) && !isOneOf(field, ['resources'])) ||
  hasLargerRequests(change);

const nodeFit: SafetyRule = {
  id: 'node-fit',
  check: ({ cluster, workloads }) =>
    workloads.flatMap((change) => {
      const { name, before, after, restored } = change;
      const fields = diffTemplates(before.spec.template, after.spec.template);
      if (restored?.availability === 'now' || !fields.some((field) => isOneOf(field, placementFields))) return [];
      const room = findRoom(cluster, change);
      if (room === 'now') return [];
      if (room === 'unknown' && !needsOtherRoom(change, fields)) return [];
      if (room === 'unknown') return noteLimit(`whether a node accepts the new pods of ${name} is not known`);
      if (room === 'later' && restored === undefined)
        return warn(`no node has room for a pod of ${name} after the change, unless a node is added`);
      return (room === 'later' ? adviseAgainst : refuse)(`no node would accept a pod of ${name} after the change`);
    }),
};

/** The rules about the pods that the changed template would create. */
export const feasibilityRules = [limitRange, quota, nodeFit];
