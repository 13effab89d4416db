import { isContainer } from '../../../contracts/common/json.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { asRecord } from '../../evidence/state/parse.ts';

/** A single value that differs. `path` joins the keys with dots, and names list elements by their `name`. */
export interface ValueChange {
  path: string;
  before: unknown;
  after: unknown;
}

/** Maps the path of each single value in an object to that value. */
export function flattenValues(value: unknown, path = '', values = new Map<string, unknown>()): Map<string, unknown> {
  if (typeof value !== 'object' || value === null) return values.set(path, value ?? undefined);
  if (Object.keys(value).length === 0) return values.set(path, JSON.stringify(value));
  for (const [key, inner] of Object.entries(value)) {
    const name = Array.isArray(value) ? String(asRecord(inner).name ?? key) : key;
    flattenValues(inner, path === '' ? name : `${path}.${name}`, values);
  }
  return values;
}

/** Several rules compare the same two objects. */
const flattenOnce = memoizeByObject((value: object) => flattenValues(value));
const flatten = (value: unknown) => (isContainer(value) ? flattenOnce(value) : flattenValues(value));

/** Lists the single values that differ, however a patch has grouped them. */
export function listValueChanges(before: unknown, after: unknown): ValueChange[] {
  const [old, updated] = [flatten(before), flatten(after)];
  return [...new Set([...old.keys(), ...updated.keys()])]
    .map((path) => ({ path, before: old.get(path), after: updated.get(path) }))
    .filter((change) => change.before !== change.after);
}
