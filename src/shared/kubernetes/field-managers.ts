// A server-side apply fails if it changes a field that another manager owns. Mendgate therefore gives up the fields that
// it has written. Source: https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts
import * as z from 'zod';
import { isRecord, Json } from '../../contracts/common/json.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';

const ManagedFields = z
  .array(
    z.object({
      manager: z.string(),
      operation: z.string(),
      subresource: z.string().optional(),
      time: z.string().optional(),
      fieldsV1: Json.default({}),
    }),
  )
  .catch([]);

/** Lists the entries of `metadata.managedFields`, in their order. */
export const listFieldManagers = ({ metadata }: KubeObject) => ManagedFields.parse(metadata.managedFields);

/** Names the field manager that deploys an object with server-side apply, as Helm 4 does. Of several, it owns the most. */
export function findApplier(object: KubeObject): string | undefined {
  const size = (fields: Json) => JSON.stringify(fields).length;
  return listFieldManagers(object)
    .filter(({ operation, subresource }) => operation === 'Apply' && !subresource)
    .toSorted((a, b) => size(b.fieldsV1) - size(a.fieldsV1))[0]?.manager;
}

/**
 * Mendgate's entry keeps the fields that it has given up under this key. No object has such a field, so they conflict
 * with nothing, and the history still shows who wrote them.
 */
export const releasedKey = 'f:released';

/**
 * Most fields are left without an owner, so that the applier gets them only by deploying them. Those that replace others,
 * such as another handler of a probe, go to the applier at once. It could not add its own again without removing them.
 * These never do, because their removal would scale down or restart a workload.
 */
export const unownedKeys = ['f:replicas', 'f:annotations'];

/** Is added to the applier's fields together with Mendgate's. Its next apply drops it, even if that changes no value. */
export const handoverKey = 'f:handed-over';

/** Whether the fields of a manager include some that Mendgate has given it since it last applied the object. */
export const hasHandoverMark = (fields: unknown): boolean => isRecord(fields) && handoverKey in fields;

/** Returns the fields that the manager of an entry wrote last, even if it has given them up. */
export function readWrittenFields(fields: unknown): unknown {
  if (!isRecord(fields)) return fields;
  const { [releasedKey]: released, ...owned } = fields;
  return Object.keys(owned).length > 0 ? owned : released;
}
