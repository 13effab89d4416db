// A plan that adds replicas, tasks, concurrency or resources is routine only if what its target depends on has room.

import { listAwsGrowths } from '../headroom/aws.ts';
import type { Growth } from '../headroom/growth.ts';
import { listWorkloadGrowths } from '../headroom/kubernetes.ts';
import { adviseAgainst, noteLimit, type Objection, type SafetyRule, warn } from '../rule.ts';

function checkGrowth({ name, unit, after, rooms, saturation }: Growth): Objection[] {
  if (saturation) return adviseAgainst(`more ${unit} of ${name} would overload a dependency further: ${saturation}`);
  return rooms.flatMap(({ dependency, count, basis }) => {
    if (count === undefined) return noteLimit(`whether ${dependency} has room for more ${unit} is not known: ${basis}`);
    return count < after
      ? warn(`${dependency} has room for only ${count} of the ${after} ${unit} of ${name}: ${basis}`)
      : [];
  });
}

/** Warns of growth beyond a limit, and advises against more clients for a dependency that is saturated already. */
export const headroom: SafetyRule = {
  id: 'saturation',
  check: (effect) => [...listWorkloadGrowths(effect), ...listAwsGrowths(effect)].flatMap(checkGrowth),
};
