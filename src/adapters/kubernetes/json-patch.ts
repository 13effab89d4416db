import type { PatchOp } from '../../contracts/common/json.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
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
