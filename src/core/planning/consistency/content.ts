// Whether the parts of one step agree with what it sends.

import type { PatchOp } from '../../../contracts/common/json.ts';
import { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { CreateStep, DeleteStep, PatchStep, PlanStep } from '../../../contracts/remediation/step.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { buildGuardedPatch, passesPatchTests } from '../../actions/patch.ts';
import { isTest, isTested, readExcerpt } from '../../actions/patch-excerpt.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { toViolation, type Violation } from './violation.ts';

/** Checks that a step writes only the content of the object that it names, and that its undo does no more than undo that. */
export function findContentViolation(step: PlanStep): Violation | undefined {
  switch (step.type) {
    case 'kubernetes.patch':
      return findForbiddenField(step) ?? findPatchMismatch(step);
    case 'kubernetes.create':
    case 'kubernetes.delete':
      return findOtherManifest(step);
    case 'git.change':
      return toTargetKey(step.equivalent.ref) === toTargetKey(step.ref)
        ? findContentViolation(step.equivalent)
        : toViolation('equivalent.ref', formatResource(step.equivalent.ref), 'the object that the step names');
    default:
      return undefined;
  }
}

/** Many kinds have their content at the top level. No patch may change identity, ownership, finalizers or status. */
const contentField = /^\/(?!(?:apiVersion|kind|status|metadata(?!\/(?:labels|annotations)(?:\/|$)))(?:\/|$))/;

function findForbiddenField({ changes }: PatchStep): Violation | undefined {
  const forbidden = changes.find(({ path }) => !contentField.test(path));
  return forbidden && toViolation('changes', forbidden.path, 'only content, labels and annotations');
}

function findOtherManifest({ ref, manifest }: CreateStep | DeleteStep): Violation | undefined {
  if (manifest === undefined) return undefined;
  const object = KubeObject.safeParse(manifest).data;
  const key = object && toObjectKey(object);
  return key === toTargetKey(ref) ? undefined : toViolation('manifest', key, 'the object that the step names');
}

/** Builds the patch and its inverse again from the step's `changes`, and compares them with those that would run. */
function findPatchMismatch(step: PatchStep): Violation | undefined {
  const directions = ['patch', 'inverse'] as const;
  const uidTest: PatchOp = { op: 'test', path: '/metadata/uid', value: step.uid };
  const unguarded = directions.find((field) => !isJsonEqual(step[field][0], uidTest));
  if (unguarded) return toViolation(unguarded, 'missing the uid test', 'a patch that tests the uid first');
  const { before, after } = readExcerpt(step);
  const expected = rebuildPatch(before, step);
  if (expected === undefined) return toViolation('changes', 'not what the patch tests', 'only the tested values');
  const field = directions.find((name) => findDifference(step[name], expected[name]) !== undefined);
  if (field) return toViolation(field, findDifference(step[field], expected[field]), 'exactly the fields of `changes`');
  return passesPatchTests(before, step.patch) && passesPatchTests(after, step.inverse)
    ? undefined
    : toViolation('inverse', 'testing values that the patch does not leave', 'only an undo that can run');
}

function rebuildPatch(object: KubeObject, { changes }: PatchStep) {
  try {
    // Every object has a version, although most patches do not test it.
    return buildGuardedPatch({ ...object, metadata: { resourceVersion: '0', ...object.metadata } }, changes);
  } catch {
    return undefined;
  }
}

/** Names the first write that differs, or a missing test. A further test can only stop the patch. */
function findDifference(ops: readonly PatchOp[], expected: readonly PatchOp[]): string | undefined {
  const tests = ops.filter(isTest);
  const ordered = [...tests, ...expected.filter((op) => !isTest(op))];
  const other = ops.find((op, index) => !isJsonEqual(op, ordered[index]));
  const missing = ordered[ops.length] ?? expected.find((op) => isTest(op) && !isTested(tests, op.path));
  return other?.path ?? (missing && `missing ${missing.path}`);
}
