import { MendgateError } from '../../contracts/common/errors.ts';
import type { PatchOp } from '../../contracts/common/json.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../text/excerpt.ts';
import type { HttpResponse } from './request.ts';
import { parseStatus } from './response.ts';

/**
 * Serializes a JSON Patch with the escapes that Go's `encoding/json` adds. The API server evaluates `test` by comparing
 * each scalar with its own encoding byte for byte, so `"&"` does not match the `"\u0026"` that it writes.
 *
 * @see `lazyNode.equal` in gopkg.in/evanphx/json-patch.v4.
 */
export const encodePatch = (ops: readonly PatchOp[]): string =>
  JSON.stringify(ops).replace(
    /[&<>\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/**
 * Replaces the `test` operations with a test of the object's version. The result is equivalent if `object` passes them.
 *
 * Some values cannot be encoded as the server does: integers above 2^53, and `\b` and `\f` before Go 1.22.
 */
export const pinToVersion = (ops: readonly PatchOp[], { metadata }: KubeObject): PatchOp[] => [
  { op: 'test', path: '/metadata/resourceVersion', value: metadata.resourceVersion ?? '' },
  ...ops.filter(({ op }) => op !== 'test'),
];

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
 *
 * @returns Undefined if the patch applies to this object.
 */
export async function explainPatchFailure(
  resource: string,
  object: KubeObject,
  ops: readonly PatchOp[],
): Promise<MendgateError | undefined> {
  // Loaded lazily because it is rarely needed.
  const { applyPatch } = await import('rfc6902');
  const hint = 'The plan refers to a path that does not exist in this object. Create a new plan.';
  let results: (Error | null)[];
  try {
    results = applyPatch(structuredClone(object), structuredClone([...ops]));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return new MendgateError('Unprocessable', `patch ${resource}: ${shortenAround(reason, 300)}`, hint);
  }
  const failedIndex = ops.findIndex((op, index) => {
    const result = results[index];
    return result && !isAbsenceTest(op, result);
  });
  const op = ops[failedIndex];
  if (op === undefined) return undefined;
  if (op.op === 'test') return createConflictError(resource, `${op.path} does not have the expected value`);
  return new MendgateError('Unprocessable', `patch ${resource}: cannot ${op.op} ${op.path}`, hint);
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
