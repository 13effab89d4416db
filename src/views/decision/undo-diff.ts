// The diff of a request that is about undoing some steps of a plan.

import type { Plan } from '../../contracts/remediation/plan.ts';
import { objectHeader, splitByObject } from './short-diff.ts';

/**
 * Returns what undoing some steps changes, or an empty text if the plan's diff does not tell. It does tell for a plan of
 * patches, which has one part for each step.
 *
 * @param positions - The positions of the steps, in the order in which they are undone.
 */
export function deriveUndoDiff({ diff, steps }: Pick<Plan, 'diff' | 'steps'>, positions: readonly number[]): string {
  const parts = splitByObject(diff);
  if (parts.length !== steps.length || steps.some(({ type }) => type !== 'kubernetes.patch')) return '';
  return positions.map((position) => reversePart(parts[position] ?? '')).join('');
}

function reversePart(part: string): string {
  const [header = ''] = objectHeader.exec(part) ?? [];
  const body = part
    .slice(header.length)
    .replace(
      /^((?:-.*\n)*)((?:\+.*\n)*)/gm,
      (_, removed: string, added: string) => added.replace(/^\+/gm, '-') + removed.replace(/^-/gm, '+'),
    );
  return (header + body).replace(/^@@ -(\S+) \+(\S+) @@$/gm, '@@ -$2 +$1 @@');
}
