// Lists the lines that a plan changes, and compares them with what is wrong in a case.
import { diffArrays } from 'diff';
import * as z from 'zod';
import type { Json } from '../../../src/contracts/common/json.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import { hasLastingEffect, type PlanStep, unwrapGitStep } from '../../../src/contracts/remediation/step.ts';
import type { Place } from './case.ts';
import { isContainer, suffixPlaceholder } from './manifests.ts';
import { formatResource } from './truth.ts';

/** A line, value or object that a plan removes or adds. */
export const Edit = z.strictObject({
  /** `Kind/name`. */
  object: z.string(),
  /** A JSON Pointer, which is empty for the whole object. */
  field: z.string(),
  /** Starts with `-` or `+`. */
  line: z.string(),
});
export type Edit = z.infer<typeof Edit>;

const listLines = (value: Json | undefined): string[] =>
  typeof value === 'string'
    ? value.split('\n').filter((line) => line.trim() !== '')
    : [value ?? []].flat().map((item) => JSON.stringify(item));

/** Whether two values can be compared key by key. In lists of different lengths, the positions do not correspond. */
function haveSameShape(before: Json, after: Json): boolean {
  if (Array.isArray(before) && Array.isArray(after)) return before.length === after.length;
  return [before, after].every((value) => isContainer(value) && !Array.isArray(value));
}

function compareValues(field: string, before: Json | undefined, after: Json | undefined): Omit<Edit, 'object'>[] {
  if (!haveSameShape(before ?? {}, after ?? {}))
    return diffArrays(listLines(before), listLines(after)).flatMap(({ added, removed, value }) =>
      added || removed ? value.map((line) => ({ field, line: `${added ? '+' : '-'} ${line.trim()}` })) : [],
    );
  const [left, right] = [new Map(Object.entries(before ?? {})), new Map(Object.entries(after ?? {}))];
  return [...new Set([...left.keys(), ...right.keys()])].flatMap((key) =>
    compareValues(`${field}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`, left.get(key), right.get(key)),
  );
}

/** These annotations only make a workload replace its pods. */
const rolloutField = /\/template\/metadata\/annotations\/(checksum~1config|mendgate~1config-checksum|.*restartedAt)$/;

/** Whether a Git step only follows from another, as the new name of a generated ConfigMap does. */
const isGenerated = (step: PlanStep): boolean => step.type === 'git.change' && step.changes.length === 0;

/** Lists what the typed steps of a plan change. Restarts are left out, and what a command changes is not known. */
export function listEdits({ steps }: Pick<Plan, 'steps'>): Edit[] {
  return steps
    .filter((step) => hasLastingEffect(step) && !isGenerated(step))
    .map(unwrapGitStep)
    .flatMap((step) => {
      const object = formatResource(step.ref);
      if (step.type === 'kubernetes.create') return [{ object, field: '', line: '+ the object' }];
      if (step.type === 'kubernetes.delete') return [{ object, field: '', line: '- the object' }];
      if (step.type !== 'kubernetes.patch') return [];
      return step.changes
        .flatMap(({ path, before, after }) => compareValues(path, before, after))
        .filter(({ field }) => !rolloutField.test(field))
        .map((edit) => ({ object, ...edit }));
    });
}

const isIn = (edit: Edit, { object, field = '', lines = '' }: Place): boolean =>
  edit.object.replace(/-\d{5}$/, `-${suffixPlaceholder}`) === object &&
  `${edit.field}/`.startsWith(`${field}/`) &&
  new RegExp(lines).test(edit.line);

/** Lists the edits that lie outside the places that are wrong. */
export const listExcessEdits = (edits: readonly Edit[], wrong: readonly Place[]): Edit[] =>
  edits.filter((edit) => !wrong.some((place) => isIn(edit, place)));
