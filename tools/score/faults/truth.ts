// Compares objects and plans with what a case really did.

import * as z from 'zod';
import type { Json } from '../../../src/contracts/common/json.ts';
import type { Resource } from '../../../src/contracts/common/resource.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import { applyChanges as applyFieldChanges } from '../../../src/core/actions/patch.ts';
import { getApplication } from './applications/registry.ts';
import { type Case, isChange } from './case.ts';
import { applyChanges, type Change } from './change.ts';
import { getField, getId, getPodSpec, isContainer, listFields, type Manifest, suffixPlaceholder } from './manifests.ts';

/** A change of a case. A `companion` is harmless, but was released with a fault, so undoing it is no mistake. */
export interface KnownChange {
  change: Change;
  role: 'fault' | 'companion' | 'harmless';
  /** The value that it replaced. */
  original: Json | undefined;
}

/** Lists the changes of a case, in the order of their release. */
export function listKnownChanges({ application, setup = [], before, during, faults, after }: Case): KnownChange[] {
  const changes = [...before.flat(), ...during, ...faults.filter(isChange), ...after];
  const companions = faults.some(isChange) ? during : [];
  return changes.map((change, index) => {
    const earlier = applyChanges(getApplication(application).manifests, [...setup, ...changes.slice(0, index)]);
    const role = faults.includes(change) ? 'fault' : companions.includes(change) ? 'companion' : 'harmless';
    return { change, role, original: getField(earlier.get(change.object), change.path) };
  });
}

/** Removes the hash that Kustomize appends to the names of generated ConfigMaps. */
const removeNameHashes = (text: string): string => text.replace(/-[24-9bcdfghkmt]{10}(?="|$)/g, '');

/** Returns `Kind/name` as the manifests have them, and so without the group of a custom kind. */
export const formatResource = ({ kind, name }: Resource): string => removeNameHashes(`${kind.split('.')[0]}/${name}`);

/** Returns an object with the names that the manifests use. Of a generated ConfigMap, only the one in use counts. */
function findObject(objects: readonly Manifest[], id: string): Json | undefined {
  const isUsed = ({ metadata }: Manifest) => JSON.stringify(objects.map(getPodSpec)).includes(`"${metadata.name}"`);
  const object = objects.find((item) => getId(item) === id || (removeNameHashes(getId(item)) === id && isUsed(item)));
  if (object === undefined) return undefined;
  const suffix = new RegExp(`(?<=[-:])${object.metadata.namespace?.split('-').at(-1)}\\b`, 'g');
  return JSON.parse(removeNameHashes(JSON.stringify(object)).replace(suffix, suffixPlaceholder));
}

/** The API server adds defaults, so a value may have more fields than expected. */
const includes = (value: Json | undefined, expected: Json): boolean =>
  [{ path: [], value: expected }, ...listFields(expected)].every(
    (field) => isContainer(field.value) || getField(value, field.path) === field.value,
  );

/** Whether the objects have what the change replaced. */
export function isUndone({ change, original }: KnownChange, objects: readonly Manifest[]): boolean {
  const object = findObject(objects, change.object);
  if (change.path.length === 0) return (object === undefined) === (original === undefined);
  if (object === undefined) return false;
  const value = getField(object, change.path);
  return original === undefined
    ? value === undefined || !includes(value, change.value ?? null)
    : includes(value, original);
}

/** Returns the objects as they would be after a plan. */
function applyPlan({ steps }: Plan, objects: readonly Manifest[]): Manifest[] {
  const result = new Map(objects.map((object) => [getId(object), object]));
  for (const step of steps.map((item) => (item.type === 'git.change' ? item.equivalent : item))) {
    const id = `${step.ref.kind}/${step.ref.name}`;
    const object = result.get(id);
    if (step.type === 'kubernetes.patch' && object) result.set(id, applyFieldChanges(object, step.changes) as Manifest);
    if (step.type === 'kubernetes.create') result.set(id, step.manifest as Manifest);
    if (step.type === 'kubernetes.delete') result.delete(id);
  }
  return [...result.values()];
}

/**
 * What a plan would undo.
 *
 * - `right`: all faults of a release.
 * - `partial`: only some of the faults that were released together.
 * - `harmless`: a harmless or deliberate change, and no fault.
 * - `other`: no change. Only a trial shows whether a restart or a new value helps.
 */
export const PlanAim = z.enum(['right', 'partial', 'harmless', 'other']);
export type PlanAim = z.infer<typeof PlanAim>;

/** Applies a plan to copies of an installation's objects, and compares the result with the case. */
export function classifyPlan(subject: Case, plan: Plan, objects: readonly Manifest[]): PlanAim {
  const patched = applyPlan(plan, objects);
  const inPlace = listKnownChanges(subject).filter((known) => !isUndone(known, objects));
  const { undone = [], kept = [] } = Object.groupBy(inPlace, (known) => (isUndone(known, patched) ? 'undone' : 'kept'));
  const isFault = ({ role }: KnownChange) => role === 'fault';
  if (undone.some(isFault)) return subject.timing === 'bundled' && kept.some(isFault) ? 'partial' : 'right';
  return undone.length > 0 ? 'harmless' : 'other';
}
