// An autoscaler whose bound is lowered removes pods, as an edit of its workload's replicas does.

import { asRecord } from '../../evidence/state/parse.ts';
import { applyChanges } from '../patch.ts';
import { type PlanEffect, toWorkloadChange, type WorkloadChange } from './effect.ts';
import { findScaled } from './headroom/kubernetes.ts';

/** Lists the scale-downs to a bound that a plan lowers. A maximum forces one, and a minimum only allows it. */
export function listAutoscaledWorkloads(
  { cluster, getAfter, objects }: PlanEffect,
  bound: 'minReplicas' | 'maxReplicas',
): WorkloadChange[] {
  return objects
    .filter(({ after }) => after.kind === 'HorizontalPodAutoscaler')
    .flatMap((autoscaler) => {
      const [from, to] = [autoscaler.before, autoscaler.after].map(({ spec }) => Number(asRecord(spec)[bound] ?? 1));
      if (from === undefined || to === undefined || to >= from) return [];
      return findScaled(cluster, autoscaler.after).flatMap((before) => {
        if (to >= Number(asRecord(before.spec).replicas ?? 1)) return [];
        const changes = [{ path: '/spec/replicas', after: to }];
        return toWorkloadChange(cluster, getAfter, { before, after: applyChanges(before, changes), changes });
      });
    });
}
