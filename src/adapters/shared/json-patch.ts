import { applyPatch } from 'rfc6902';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { PatchOp } from '../../contracts/common/json.ts';
import { shortenAround } from '../../text/excerpt.ts';

/**
 * Returns a copy of an object with a JSON Patch applied, as the Kubernetes API server would apply it.
 *
 * @throws MendgateError `PreconditionFailed` if a `test` fails, or `Unprocessable` if another operation does.
 */
export function applyJsonPatch(resource: string, object: object, ops: readonly PatchOp[]): object {
  const hint = 'The plan refers to a path that does not exist in this object. Create a new plan.';
  const draft = structuredClone(object);
  let results: (Error | null)[];
  try {
    results = applyPatch(draft, structuredClone([...ops]));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new MendgateError('Unprocessable', `patch ${resource}: ${shortenAround(reason, 300)}`, hint);
  }
  const failed = ops.find((op, index) => {
    const result = results[index];
    return result && !isAbsenceTest(op, result);
  });
  if (failed === undefined) return draft;
  if (failed.op === 'test') throw createConflictError(resource, `${failed.path} does not have the expected value`);
  throw new MendgateError('Unprocessable', `patch ${resource}: cannot ${failed.op} ${failed.path}`, hint);
}

/** Reports that another client changed the object. */
export const createConflictError = (resource: string, detail: string): MendgateError =>
  new MendgateError(
    'PreconditionFailed',
    `patch ${resource}: ${detail}`,
    'The object was modified by another client. Create a new plan.',
  );

// The API server lets `test` with null match a missing field. RFC 6902 and the library do not.
const isAbsenceTest = (op: PatchOp, result: Error): boolean =>
  op.op === 'test' && op.value === null && 'actual' in result && result.actual === undefined;
