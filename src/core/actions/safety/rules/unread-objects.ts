import { isFailedRead } from '../../../../contracts/diagnosis/evidence.ts';
import { kinds } from '../../../../contracts/kubernetes/core.ts';
import { targetsCluster } from '../../../../contracts/remediation/step.ts';
import type { PlanEffect } from '../effect.ts';
import type { Effect } from '../effects/effects.ts';
import { listRelatedKinds, listSafetyKinds } from '../evidence.ts';
import { type Objection, type SafetyRule, warn } from '../rule.ts';

function checkNamespace({ cluster }: PlanEffect, namespace: string, effects: readonly Effect[]): Objection[] {
  const changed = [...new Set(effects.map(({ resource }) => resource.kind))];
  const needed = new Set(changed.flatMap((kind) => [...listRelatedKinds(kind), ...listSafetyKinds(kind)]));
  const unread = [...needed].filter((kind) => {
    // A team's own credentials often cannot list nodes or volumes, which must not make all of its plans suspect.
    if (!kinds[kind].namespaced) return false;
    const listed = cluster.list(kind, namespace);
    return listed.is === 'unknown' && isFailedRead(listed);
  });
  if (unread.length === 0) return [];
  const names = unread.map((kind) => kinds[kind].plural).join(', ');
  return warn(`the check is incomplete until Mendgate's reader can list ${names} in namespace ${namespace}`);
}

/** Warns of the lists that could not be read. The other rules treat those as empty, and so find no harm in them. */
export const unreadObjects: SafetyRule = {
  id: 'unread-objects',
  check(plan) {
    const inCluster = plan.effects.filter(({ step }) => targetsCluster(step));
    return [...Map.groupBy(inCluster, ({ resource }) => resource.namespace)].flatMap(([namespace, effects]) =>
      namespace === undefined ? [] : checkNamespace(plan, namespace, effects),
    );
  },
};
