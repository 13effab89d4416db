// The diff of a request that is about undoing some steps of a plan.

import type { DiffPart, Plan } from '../../contracts/remediation/plan.ts';

/**
 * Returns what undoing some steps changes, or nothing if the plan's diff does not tell. It does tell for a plan of patches.
 *
 * @param positions - The positions of the steps, in the order in which they are undone.
 */
export function deriveUndoDiff(
  { diffParts = [], steps }: Pick<Plan, 'diffParts' | 'steps'>,
  positions: readonly number[],
): DiffPart[] {
  if (steps.some(({ type }) => type !== 'kubernetes.patch')) return [];
  return positions
    .flatMap((position) => diffParts.filter(({ step }) => step === position))
    .map((part) => ({ ...part, lines: reverseLines(part.lines) }));
}

/** Swaps the added and the removed lines. In each run of changed lines, the removed ones still come first. */
function reverseLines(lines: readonly string[]): string[] {
  const reversed: string[] = [];
  let runStart = 0;
  for (const line of lines) {
    if (line.startsWith('+')) reversed.splice(runStart++, 0, `-${line.slice(1)}`);
    else if (line.startsWith('-')) reversed.push(`+${line.slice(1)}`);
    else runStart = reversed.push(line);
  }
  return reversed;
}
