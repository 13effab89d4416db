// Deleted workloads that do harm when they are created again, because the cluster has changed since.

import { type Deployment, LabelSelector } from '../../../../contracts/kubernetes/core.ts';
import { listPatches, type PatchStep } from '../../../../contracts/remediation/step.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { findOtherOwner, listIdentities } from '../../../evidence/cluster/configuration/identities.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { isDeletingPvcs } from '../../../evidence/cluster/storage/pvcs.ts';
import { isWorkloadKind } from '../../../evidence/cluster/workloads/kinds.ts';
import { matchesLabelSelector } from '../../../evidence/cluster/workloads/label-selector.ts';
import { getStoreType } from '../../../evidence/graph/data-stores.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { listItems } from '../../workloads/workload.ts';
import { listRecreatedWorkloads, type PlanEffect } from '../effect.ts';
import { adviseAgainst, confirmDanger, type Objection, refuse, type SafetyRule, warn } from '../rule.ts';
import { listMissing } from './replacement.ts';

function checkRecreated({ cluster, getAfter }: PlanEffect, workload: Deployment): Objection[] {
  const { metadata, spec } = workload;
  const { namespace, name } = metadata;
  const [missing] = listMissing(getAfter, namespace, spec.template);
  if (missing !== undefined) return refuse(`${name} needs ${missing}, which no longer exists`);
  if (isDeletingPvcs(spec, 'whenDeleted'))
    return refuse(`${name} deletes its PVCs when it is deleted, as a rollback would do: recreate it manually`);
  const firstPod = `${name}-${asRecord(spec.ordinals).start ?? 0}`;
  for (const template of listItems(spec.volumeClaimTemplates)) {
    const claim = `${asRecord(template.metadata).name}-${firstPod}`;
    const found = cluster.get({ kind: 'PersistentVolumeClaim', namespace, name: claim });
    if (found.is !== 'found' || found.object.metadata.deletionTimestamp)
      return adviseAgainst(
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
    return adviseAgainst(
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

function checkReplaced({ ref, isReplacement }: PatchStep): Objection[] {
  if (!isReplacement) return [];
  const loss = isWorkloadKind(ref.kind) ? 'all its pods stop at once' : 'it is missing for a moment';
  return confirmDanger(`this deletes ${formatResource(ref)} and creates it again, so ${loss}`);
}

/** Objects to recreating a workload that lacks what it had, or that has a successor, and to replacing any object. */
export const recreation: SafetyRule = {
  id: 'recreation',
  check: (effect) => [
    ...listRecreatedWorkloads(effect).flatMap((workload) => checkRecreated(effect, workload)),
    ...listPatches(effect.plan).flatMap(checkReplaced),
  ],
};
