import type { FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import { isRecord } from '../../../contracts/common/json.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { asRecord } from '../state/parse.ts';
import { optionalMaps } from './diff.ts';
import { findHunk, getSettingName, listEdits, revertHunks, splitLines } from './lines.ts';

/** Stands for a value that was edited again after the change. */
const conflict = Symbol('conflict');

export type RevertResult<T> =
  | { readonly is: 'reverted'; readonly object: T }
  /** `field` no longer has its `after` value. */
  | { readonly is: 'overwritten'; readonly field: FieldDiff };

/** Whether an object still has the `after` value of a difference, so that it can be reverted. */
export const isInEffect = (object: unknown, field: FieldDiff): boolean =>
  revertFields(object, [field]).is === 'reverted';

/**
 * Returns a copy of an object in which the fields of one change have their `before` values. Later edits of other fields,
 * list elements and lines stay. To revert several changes, call this for each, newest first.
 */
export function revertFields<T>(object: T, fields: readonly FieldDiff[]): RevertResult<T> {
  // An index counts the elements that the list had before, so removed ones go back last, and from the front.
  const ordered = fields.toSorted((a, b) => (a.index ?? -1) - (b.index ?? -1));
  const done = new Set<FieldDiff>();
  let result: unknown = object;
  for (const field of ordered) {
    if (done.has(field)) continue;
    let failed = field;
    result = update(
      result,
      field.path,
      (current, siblings) => {
        if (field.context === undefined) return revertValue(field, current, siblings);
        if (typeof current !== 'string') return conflict;
        // Hunks are context for each other, so all are found before any is reverted.
        const lines = splitLines(current);
        const hunks = [];
        for (const other of fields) {
          if (other.context === undefined || !isJsonEqual(other.path, field.path)) continue;
          const hunk = { before: String(other.before ?? ''), after: String(other.after ?? ''), context: other.context };
          const start = findHunk(lines, hunk);
          failed = other;
          if (start === undefined) return conflict;
          hunks.push({ ...hunk, start });
          done.add(other);
        }
        return revertHunks(lines, hunks);
      },
      field.index,
    );
    if (result === conflict) return { is: 'overwritten', field: failed };
  }
  return { is: 'reverted', object: result as T };
}

/** Returns the value at a path, or undefined. */
export const getField = (object: unknown, path: FieldPath): unknown =>
  path.reduce<unknown>((node, part) => {
    if (typeof part === 'string') return getOwn(asRecord(node), part);
    return Array.isArray(node) ? node.find((element) => asRecord(element)[part.key] === part.value) : undefined;
  }, object);

function revertValue({ path, before, after }: FieldDiff, current: unknown, siblings: readonly unknown[]): unknown {
  const last = path.at(-1);
  if (typeof last === 'object' && before !== undefined) {
    // The old name of a renamed element may be in use again.
    const id = asRecord(before)[last.key];
    if (siblings.some((element) => element !== current && asRecord(element)[last.key] === id)) return conflict;
  }
  return merge(before, after, current);
}

/** Replaces the value at a path, without changing `node`. Undefined removes it. A new element goes to `index`. */
function update(
  node: unknown,
  [part, ...rest]: FieldPath,
  edit: (current: unknown, siblings: readonly unknown[]) => unknown,
  index: number | undefined,
): unknown {
  if (part === undefined) return edit(node, []);
  if (typeof part === 'object') {
    const list = node ?? [];
    if (!Array.isArray(list)) return conflict;
    const matches = list.filter((element) => asRecord(element)[part.key] === part.value);
    const [current] = matches;
    if (matches.length > 1 || (current === undefined && rest.length > 0)) return conflict;
    const value = rest.length === 0 ? edit(current, list) : update(current, rest, edit, index);
    if (value === conflict) return conflict;
    const position = current === undefined ? (index ?? list.length) : list.indexOf(current);
    const edited = list.toSpliced(position, current === undefined ? 0 : 1, ...(value === undefined ? [] : [value]));
    return edited.length === 0 ? undefined : edited;
  }
  if (!isRecord(node)) return conflict;
  const isOptionalMap = optionalMaps.has(part) && typeof rest[0] === 'string';
  const value = update(getOwn(node, part) ?? (isOptionalMap ? {} : undefined), rest, edit, index);
  if (value === conflict) return conflict;
  if (value !== undefined && !(isOptionalMap && isJsonEqual(value, {}))) return { ...node, [part]: value };
  return Object.fromEntries(Object.entries(node).filter(([key]) => key !== part));
}

/** Undoes in `current` what differs between `before` and `after`. */
function merge(before: unknown, after: unknown, current: unknown): unknown {
  if (isJsonEqual(before, after)) return current;
  if (isJsonEqual(current, after)) return before;
  if (isRecord(before) && isRecord(after) && isRecord(current)) {
    const entries = Object.keys({ ...current, ...before, ...after }).map(
      (key) => [key, merge(getOwn(before, key), getOwn(after, key), getOwn(current, key))] as const,
    );
    if (entries.some(([, value]) => value === conflict)) return conflict;
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  }
  const [older, newer] = [before ?? [], after ?? []];
  if (!Array.isArray(older) || !Array.isArray(newer) || !Array.isArray(current)) return conflict;
  return mergeLists(older, newer, current);
}

/** Merges lists whose elements have no key, such as arguments or the rules of a NetworkPolicy. */
function mergeLists(before: unknown[], after: unknown[], current: unknown[]): unknown {
  const edits = listEdits(before, after, isJsonEqual);
  const later = listEdits(after, current, isJsonEqual);
  if (edits === undefined || later === undefined) return conflict;
  // Where each element of `after` is now. One that was edited in place keeps its position.
  const positions: (number | undefined)[] = [];
  let position = 0;
  for (const { start, removed, added } of [...later, { start: current.length, removed: [], added: [] }]) {
    while (position < start) positions.push(position++);
    positions.push(...removed.map((_, index) => (removed.length === added.length ? start + index : undefined)));
    position += added.length;
  }
  const toName = (element: unknown) => (typeof element === 'string' && getSettingName(element)) || element;
  const addedLater = later.flatMap(({ added }) => added.map(toName));
  const result = current.map((element) => [element]);
  const front: unknown[] = [];
  for (const { start, removed, added } of edits) {
    const isInPlace = removed.length === added.length;
    for (const [index, element] of added.entries()) {
      const at = positions[start + index];
      if (at === undefined) return conflict;
      const value = merge(isInPlace ? removed[index] : undefined, element, current[at]);
      if (value === conflict) return conflict;
      result[at] = value === undefined ? [] : [value];
    }
    if (isInPlace) continue;
    if (removed.some((element) => addedLater.some((name) => isJsonEqual(name, toName(element))))) return conflict;
    const previous = positions.slice(0, start + added.length).findLast((at) => at !== undefined);
    (result[previous ?? -1] ?? front).push(...removed);
  }
  const merged = [...front, ...result.flat()];
  return merged.length === 0 ? undefined : merged;
}

const getOwn = (object: Record<string, unknown>, key: string): unknown =>
  Object.hasOwn(object, key) ? (object[key] ?? undefined) : undefined;
