// The fields that the steps of a fix have changed in one resource.
import { listChangedValues } from '../../contracts/aws/changes.ts';
import type { FieldDiff, FieldPath } from '../../contracts/changes/change.ts';
import { type PatchStep, type PlanStep, unwrapGitStep } from '../../contracts/remediation/step.ts';
import { readExcerpt } from '../actions/patch-excerpt.ts';
import { diffObjects } from '../evidence/changes/diff.ts';
import { readField } from '../planning/source-changes.ts';
import { isJsonEqual, parsePointer } from '../platform/common/json.ts';

/** Masks the secrets in an object. */
type Mask = (object: unknown) => unknown;

/** Lists the smallest differences that steps make together. A field that a later step has set back is left out. */
export function listFields(steps: readonly PlanStep[], mask: Mask = (object) => object): FieldDiff[] {
  const edits = steps.flatMap((step) => listEdits(step, mask));
  return [...Map.groupBy(edits, ({ path }) => JSON.stringify(path)).values()]
    .flatMap(([first, ...later]) => (first ? diffObjects(first.before, (later.at(-1) ?? first).after, first.path) : []))
    .filter(({ path }) => !isJsonEqual(path.at(-1), 'kubectl.kubernetes.io/restartedAt'));
}

function listEdits(planned: PlanStep, mask: Mask): FieldDiff[] {
  const step = unwrapGitStep(planned);
  if (step.type === 'kubernetes.patch') return listPatchEdits(step, mask);
  // The settings in the plan for an AWS resource are already masked.
  if (step.type === 'aws.change') return listChangedValues(step.change);
  if (step.type !== 'docker.change' || step.change.action !== 'set-memory') return [];
  return [{ path: ['memory'], before: step.change.before, after: step.change.after }];
}

/** A deployment can move the elements of a list, so the path selects each by its name if it has one. */
function listPatchEdits(step: PatchStep, mask: Mask): FieldDiff[] {
  const excerpt = readExcerpt(step);
  const [before, after] = [mask(excerpt.before), mask(excerpt.after)];
  return step.changes.map((change) => {
    const keys = parsePointer(change.path) ?? [];
    const path = keys.map((key, depth): FieldPath[number] => {
      const isElement = Array.isArray(readField(before, keys.slice(0, depth)));
      const name = isElement && readField(before, [...keys.slice(0, depth + 1), 'name']);
      return typeof name === 'string' ? { key: 'name', value: name } : key;
    });
    return { path, before: readField(before, keys), after: readField(after, keys) };
  });
}
