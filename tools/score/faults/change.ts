import { createHash } from 'node:crypto';
import * as z from 'zod';
import { Json } from '../../../src/contracts/common/json.ts';
import { getField, getId, isServer, listReferences, type Manifest, setField } from './manifests.ts';

/** A change to one field of an application's manifests. */
export const Change = z.strictObject({
  /** `Kind/name`. */
  object: z.string(),
  /** Empty for the whole object. */
  path: z.array(z.string()),
  /** Absent if the field or object is removed. */
  value: Json.optional(),
  /** Whether the workloads that refer to the object are rolled out again, as with a Helm checksum annotation. */
  restartsConsumers: z.boolean().optional(),
  /** The image that must be built first. */
  build: z.strictObject({ image: z.string(), file: z.string(), source: z.string() }).optional(),
  summary: z.string(),
});
export type Change = z.infer<typeof Change>;

/** Returns a short hash of JSON data. */
export const hashJson = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);

/** The annotation that rolls out a workload when its configuration changes. */
export const checksumPath = ['spec', 'template', 'metadata', 'annotations', 'checksum/config'];

function addChecksum(workload: Manifest, changes: readonly Change[]): Manifest {
  const consumed = changes.filter(
    ({ object, restartsConsumers }) => restartsConsumers && listReferences(workload, object).length > 0,
  );
  return setField(workload, checksumPath, hashJson(consumed)) as Manifest;
}

/** Returns the manifests after the changes, by ID. */
export function applyChanges(manifests: readonly Manifest[], changes: readonly Change[]): Map<string, Manifest> {
  const objects = new Map(manifests.map((manifest) => [getId(manifest), manifest]));
  for (const { object, path, value } of changes) {
    const changed = setField(objects.get(object), path, value);
    if (changed === undefined) objects.delete(object);
    else objects.set(object, changed as Manifest);
  }
  for (const [id, manifest] of objects) if (isServer(manifest)) objects.set(id, addChecksum(manifest, changes));
  return objects;
}

/** Returns the value that a change replaces. */
export function getOriginalValue(manifests: readonly Manifest[], { object, path }: Change): Json | undefined {
  return getField(
    manifests.find((manifest) => getId(manifest) === object),
    path,
  );
}

/** Renaming or removing a list item changes how its siblings are selected, so such a change covers the whole list. */
function getCoveredPath({ path }: Change): string[] {
  const index = path.findIndex((segment) => /^\d+$/.test(segment));
  if (index >= 0) return path.slice(0, index);
  return path.at(-1) === 'name' ? path.slice(0, -2) : path;
}

/** Whether one change could overwrite or displace the other. */
export function isOverlapping(a: Change, b: Change): boolean {
  const [left, right] = [getCoveredPath(a), getCoveredPath(b)];
  return a.object === b.object && left.slice(0, right.length).every((segment, index) => segment === right[index]);
}
