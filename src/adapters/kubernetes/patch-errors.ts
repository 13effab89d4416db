import { MendgateError } from '../../contracts/common/errors.ts';
import type { PatchOp } from '../../contracts/common/json.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { HttpResponse } from './request.ts';
import { parseStatus } from './response.ts';

/**
 * Whether the JSON Patch itself could not be applied. For a failed `test`, a missing path or a malformed operation,
 * Kubernetes 1.36 returns 422 Invalid without details. A validation error includes the object name or causes.
 */
export function isPatchFailure(response: HttpResponse): boolean {
  const status = parseStatus(response);
  return (
    response.status === 422 && status?.reason === 'Invalid' && !status.details?.name && !status.details?.causes?.length
  );
}

/**
 * Applies the patch to a copy of the current object to find the failing operation, which the server does not report.
 */
export async function explainPatchFailure(
  resource: string,
  object: KubeObject,
  ops: readonly PatchOp[],
): Promise<MendgateError> {
  // Loaded lazily because it is rarely needed.
  const { applyPatch } = await import('rfc6902');
  const hint = 'The plan refers to a path that does not exist in this object. Create a new plan.';
  let results: (Error | null)[];
  try {
    results = applyPatch(structuredClone(object), structuredClone([...ops]));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return new MendgateError('Unprocessable', `patch ${resource}: ${reason.slice(0, 300)}`, hint);
  }
  const failedIndex = ops.findIndex((op, index) => {
    const result = results[index];
    return result && !isAbsenceTest(op, result);
  });
  const op = ops[failedIndex];
  const replanHint = 'The object was modified by another client. Create a new plan.';
  if (op === undefined)
    return new MendgateError(
      'PreconditionFailed',
      `patch ${resource}: the object was modified concurrently`,
      replanHint,
    );
  if (op.op === 'test')
    return new MendgateError(
      'PreconditionFailed',
      `patch ${resource}: ${op.path} does not have the expected value`,
      replanHint,
    );
  return new MendgateError('Unprocessable', `patch ${resource}: cannot ${op.op} ${op.path}`, hint);
}

// The API server lets `test` with null match a missing field. RFC 6902 and the library do not.
const isAbsenceTest = (op: PatchOp, result: Error): boolean =>
  op.op === 'test' && op.value === null && 'actual' in result && result.actual === undefined;
