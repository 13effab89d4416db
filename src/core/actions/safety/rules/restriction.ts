// Limits that do harm when they are restored, because the cluster has changed since.
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { listKnown } from '../../edit.ts';
import { listItems } from '../../workloads/workload.ts';
import type { PlanEffect } from '../effect.ts';
import { adviseAgainst, type Objection, refuse, type SafetyRule, warn } from '../rule.ts';

/** `before` is undefined for an object that is created. */
function checkRestriction({ cluster }: PlanEffect, before: KubeObject | undefined, after: KubeObject): Objection[] {
  const { name, namespace } = after.metadata;
  const [old, spec] = [asRecord(before?.spec), asRecord(after.spec)];
  const listAdded = (from: unknown, to: unknown) =>
    listItems(to).filter((item) => !listItems(from).some((other) => isJsonEqual(other, item)));
  switch (after.kind) {
    case 'Node':
      return listAdded(old.taints, spec.taints).flatMap(({ key, effect }) =>
        effect === 'NoExecute'
          ? adviseAgainst(`taint ${key} would evict pods from ${name} without regard to PodDisruptionBudgets`)
          : warn(`taint ${key} keeps new pods away from ${name}`),
      );
    case 'ResourceQuota':
      return Object.entries(asRecord(spec.hard)).flatMap(([resource, limit]) => {
        const [was, hard, used] = [
          asRecord(old.hard)[resource],
          limit,
          asRecord(asRecord(before?.status).used)[resource],
        ].map(parseQuantity);
        if (hard === undefined || (was !== undefined && hard >= was)) return [];
        return used !== undefined && used > hard
          ? adviseAgainst(
              `more ${resource} is in use than ResourceQuota ${name} would allow, so no pod could be replaced`,
            )
          : warn(`ResourceQuota ${name} may reject pods that are admitted now`);
      });
    case 'NetworkPolicy': {
      const isolatesMore =
        !isJsonEqual(old.podSelector, spec.podSelector) ||
        [spec.policyTypes].flat().some((type) => ![old.policyTypes].flat().includes(type));
      // An edited rule is what the plan is about. Only one that is gone takes something away.
      const losesRule = ['ingress', 'egress'].some((key) => listItems(spec[key]).length < listItems(old[key]).length);
      return isolatesMore || losesRule ? warn(`NetworkPolicy ${name} may block traffic that is allowed now`) : [];
    }
    case 'HorizontalPodAutoscaler': {
      const other = listKnown(cluster, 'HorizontalPodAutoscaler', namespace).find(
        (item) => item.metadata.name !== name && isJsonEqual(asRecord(item.spec).scaleTargetRef, spec.scaleTargetRef),
      );
      if (other !== undefined && !isJsonEqual(old.scaleTargetRef, spec.scaleTargetRef))
        return refuse(
          `HorizontalPodAutoscaler ${other.metadata.name} scales the same workload, and two would both stop working`,
        );
      const replicas = Number(asRecord(before?.status).currentReplicas);
      return replicas > Number(spec.maxReplicas)
        ? warn(`HorizontalPodAutoscaler ${name} scales down from ${replicas} to ${spec.maxReplicas} replicas`)
        : [];
    }
    default:
      return [];
  }
}

/** Objects to a change that adds a limit, or brings one back. */
export const restriction: SafetyRule = {
  id: 'restriction',
  check: (effect) => [
    ...effect.objects.flatMap(({ before, after }) => checkRestriction(effect, before, after)),
    ...(effect.isRevert ? effect.created : []).flatMap((object) => checkRestriction(effect, undefined, object)),
  ],
};
