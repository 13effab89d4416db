import type { FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import { isRecord } from '../../../contracts/common/json.ts';
import { diffValues, diffWhole } from '../../platform/common/diff.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { asRecord } from '../state/parse.ts';
import { diffLines } from './lines.ts';

/** The fields that identify list elements, most specific first. Source: the patch merge keys of the Kubernetes API. */
export const elementKeys = [
  'mountPath',
  'name',
  'containerPort',
  'port',
  'host',
  'path',
  'key',
  'ip',
  'topologyKey',
  'type',
];
/** Deeper values are compared as a whole. */
const maxDepth = 24;

/**
 * Lists the smallest differences between two versions of an object, so that each can be undone without the others.
 * Lists are compared by element where a key identifies the elements, and texts line by line.
 */
export const diffObjects = (before: unknown, after: unknown, path: FieldPath = []): FieldDiff[] =>
  diffValues(before, after, path, diffParts);

function diffParts(before: unknown, after: unknown, path: FieldPath): FieldDiff[] | undefined {
  if (before === null || after === null) return diffObjects(before ?? undefined, after ?? undefined, path);
  if (path.length >= maxDepth) return diffWhole(before, after, path);
  if (typeof before === 'string' && typeof after === 'string')
    return diffLines(before, after)?.map((hunk) => ({ path, ...hunk }));
  // Kubernetes drops a map with its last entry, but one entry is all that changed.
  if (
    optionalMaps.has(String(path.at(-1))) &&
    (before === undefined || after === undefined) &&
    isRecord(before ?? after)
  )
    return diffObjects(before ?? {}, after ?? {}, path);
  return diffElements(before ?? [], after ?? [], path);
}

/** The maps for which being empty and being absent mean the same. That is not so for `emptyDir` or a selector. */
export const optionalMaps = new Set([
  'annotations',
  'labels',
  'data',
  'limits',
  'requests',
  'resources',
  'nodeSelector',
]);

function diffElements(before: unknown, after: unknown, path: FieldPath): FieldDiff[] | undefined {
  if (!Array.isArray(before) || !Array.isArray(after)) return undefined;
  const key = elementKeys.find((name) => identifies(name, before) && identifies(name, after));
  if (key === undefined) return undefined;
  const getId = (element: unknown) => asRecord(element)[key] as string | number;
  const toPath = (element: unknown): FieldPath => [...path, { key, value: getId(element) }];
  const older = new Map(before.map((element, index) => [getId(element), index]));
  const newer = new Set(after.map(getId));
  const removed = new Map([...before.entries()].filter(([, element]) => !newer.has(getId(element))));
  let next = 0;
  let isReordered = false;
  const kept = after.flatMap((element) => {
    const position = older.get(getId(element));
    if (position !== undefined) {
      isReordered ||= position < next;
      next = position + 1;
      return diffObjects(before[position], element, toPath(element));
    }
    // An element that took the place of another and shares a value with it was renamed.
    const replaced = removed.get(next);
    if (replaced === undefined || !sharesValue(replaced, element))
      return diffWhole(undefined, element, toPath(element));
    removed.delete(next++);
    return diffWhole(replaced, element, toPath(element));
  });
  const fields = [
    ...kept,
    ...[...removed].map(([index, element]) => ({ path: toPath(element), before: element, index })),
  ];
  // Only the whole list can show a new order. That would hide the edits in it, which matter more in most lists.
  return isReordered && (fields.length === 0 || path.at(-1) === 'initContainers') ? undefined : fields;
}

function identifies(key: string, list: readonly unknown[]): boolean {
  const ids = list.map((element) => asRecord(element)[key]);
  return ids.every((id) => typeof id === 'string' || typeof id === 'number') && new Set(ids).size === ids.length;
}

const sharesValue = (a: unknown, b: unknown): boolean =>
  Object.entries(asRecord(a)).some(([key, value]) => isJsonEqual(value, asRecord(b)[key]));
