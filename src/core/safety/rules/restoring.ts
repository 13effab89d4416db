// Earlier states that do harm when they are restored, because the cluster has changed since.
import { type Deployment, type KubeObject, LabelSelector } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../contracts/kubernetes/quantity.ts';
import { listKnown } from '../../actions/edit.ts';
import { listItems } from '../../actions/workloads/workload.ts';
import { isJsonEqual } from '../../common/json.ts';
import { asRecord } from '../../model/cluster-state/parse.ts';
import { findOtherOwner, listIdentities } from '../../model/configuration/identities.ts';
import { listWorkloadSummaries } from '../../model/network/services.ts';
import { matchesLabelSelector } from '../../model/workloads/label-selector.ts';
import { normalizeWorkload } from '../../model/workloads/normalize.ts';
import type { PlanEffect } from '../effect.ts';
import { getStoreType } from '../images.ts';
import { type Objection, refuse, refuseUnlessChosen, type SafetyRule, warn } from '../rule.ts';
import { listMissing } from './replacement.ts';

function checkRecreated({ cluster, getAfter }: PlanEffect, workload: Deployment): Objection[] {
  const { metadata, spec } = workload;
  const { namespace, name } = metadata;
  const [missing] = listMissing(getAfter, namespace, spec.template);
  if (missing !== undefined) return refuse(`${name} needs ${missing}, which no longer exists`);
  if (asRecord(spec.persistentVolumeClaimRetentionPolicy).whenDeleted === 'Delete')
    return refuse(`${name} deletes its PVCs when it is deleted, as a rollback would do: recreate it manually`);
  const firstPod = `${name}-${asRecord(spec.ordinals).start ?? 0}`;
  for (const template of listItems(spec.volumeClaimTemplates)) {
    const claim = `${asRecord(template.metadata).name}-${firstPod}`;
    const found = cluster.get({ kind: 'PersistentVolumeClaim', namespace, name: claim });
    if (found.is !== 'found' || found.object.metadata.deletionTimestamp)
      return refuseUnlessChosen(
        `PVC ${claim} ${found.is === 'unknown' ? 'could not be read' : 'is gone'}, so ${name} may start without its data`,
      );
  }
  const selector = LabelSelector.safeParse(spec.selector).data ?? {};
  const hasSelector = Object.keys(selector).length > 0;
  const successor = listWorkloadSummaries(cluster, namespace).find(
    ({ object, template }) =>
      hasSelector && object.metadata.name !== name && matchesLabelSelector(selector, template.metadata?.labels),
  );
  if (successor !== undefined)
    return refuseUnlessChosen(
      `${name} selects the pods of ${successor.object.metadata.name}, which has replaced it or was left running`,
    );
  const claims = listIdentities(spec.template).filter(({ kind }) => kind === 'PersistentVolumeClaim');
  const shared = claims.flatMap((claim) => {
    const owner = findOtherOwner(cluster, workload, claim);
    return owner === undefined ? [] : warn(`${name} would mount PVC ${claim.name}, which ${owner} uses`);
  });
  const hasVolume = claims.length > 0 || listItems(spec.volumeClaimTemplates).length > 0;
  const startsEmpty = !hasVolume && spec.template.spec.containers.some((container) => getStoreType(container));
  return startsEmpty ? warn(`${name} has no PVC, so it may start without its data`) : shared;
}

const recreation: SafetyRule = {
  id: 'recreation',
  check: (effect) =>
    (effect.isRevert ? effect.created : []).flatMap((object) => {
      const parsed = normalizeWorkload(object);
      return 'value' in parsed ? checkRecreated(effect, parsed.value) : [];
    }),
};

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
          ? refuseUnlessChosen(`taint ${key} would evict pods from ${name} without regard to PodDisruptionBudgets`)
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
          ? refuseUnlessChosen(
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

const restriction: SafetyRule = {
  id: 'restriction',
  check: (effect) =>
    effect.isRevert
      ? [
          ...effect.objects.flatMap(({ before, after }) => checkRestriction(effect, before, after)),
          ...effect.created.flatMap((object) => checkRestriction(effect, undefined, object)),
        ]
      : [],
};

/** The rules about what only a revert can do: create any workload, or bring back a limit. */
export const restoringRules = [recreation, restriction];
