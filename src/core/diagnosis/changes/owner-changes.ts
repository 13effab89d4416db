// Traces a rollout that an operator has made back to the change of its custom resource.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import { isOperatedBy } from '../../evidence/cluster/workloads/operated-workloads.ts';
import type { Difference } from './differences.ts';
import { toWords } from './field-weight.ts';
import { maxGapSeconds } from './grouping.ts';

/**
 * Finds the last change to the owner of a workload that came shortly before a change to the workload itself.
 *
 * @param changes - Those of the workload's namespace.
 */
export function findOwnerChange<T extends { difference: Difference }>(
  changes: readonly T[],
  { object, at: rolledOutAt }: Difference,
): T | undefined {
  const isShortlyBefore = ({ at, notBefore = at }: Difference) =>
    secondsBetween(rolledOutAt, notBefore) <= maxGapSeconds.apply &&
    secondsBetween(at, rolledOutAt) <= maxGapSeconds.pipeline;
  return changes
    .filter(({ difference: { target, fields } }) => object && isOperatedBy(object, target) && fields.some(isContent))
    .filter(({ difference }) => isShortlyBefore(difference))
    .toSorted((a, b) => secondsBetween(b.difference.at, a.difference.at))
    .at(-1);
}

const isContent = ({ path }: FieldDiff): boolean => path[0] !== 'metadata';

/** Selects the fields of an owner's change whose values the blamed fields of its workload repeat, or else all its content. */
export function selectOwnerFields({ fields }: Difference, blamed: readonly FieldDiff[]): FieldDiff[] {
  const words = new Set(blamed.flatMap(listChangedWords));
  const repeated = fields.filter((field) => listChangedWords(field).some((word) => words.has(word)));
  return repeated.length > 0 ? repeated : fields.filter(isContent);
}

function listChangedWords({ before, after }: FieldDiff): string[] {
  const [older, newer] = [toWords(before), toWords(after)];
  return [...older, ...newer].filter((word) => older.includes(word) !== newer.includes(word));
}
